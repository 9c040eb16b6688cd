//! The changes stored in write-ahead log records, and the state that they add up to.

use super::Identity;
use std::collections::BTreeMap;
use wattle_formats::codec;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::registration::NodeId;
use wattle_ordered::Map;
use wattle_replica::output::{
    Durable, EntryId, PendingEvent, SignedHead, StoredEntry, StoredHardState, StoredReceipt,
    WriteBatch,
};

/// One state change. Its encoding is stored, so variants may only be appended.
#[derive(Debug, Clone, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub(super) enum Change {
    /// Identifies the park and node. It is followed by the full state except for the entries.
    Begin(Identity),
    /// Discards all entries; the log continues after this one.
    Restart(EntryId),
    /// An entry, which replaces any entries from its index on.
    Entry(StoredEntry),
    /// Discards the entries up to this one.
    Compact(EntryId),
    /// The hard state.
    HardState(StoredHardState),
    /// The last signed head.
    Signed(SignedHead),
    /// An event is promised.
    Promise(PendingEvent),
    /// A node's receipt for a promised event.
    Receipt {
        event: Hash,
        node: NodeId,
        receipt: Vec<u8>,
    },
    /// A promise is kept or void.
    Forget(Hash),
}

impl Change {
    /// The changes in a batch.
    pub(super) fn all(batch: WriteBatch) -> impl Iterator<Item = Change> {
        let before = batch.restarted.map(Change::Restart);
        let entries = batch.entries.into_iter().map(Change::Entry);
        let after = [
            batch.compacted.map(Change::Compact),
            batch.hard_state.map(Change::HardState),
            batch.signed.map(Change::Signed),
        ];
        let promises = batch.pending_added.into_iter().map(Change::Promise);
        let receipts = batch.receipts_added.into_iter().map(Change::from);
        let forgotten = batch.pending_removed.into_iter().map(Change::Forget);
        let steps = before.into_iter().chain(entries);
        let steps = steps.chain(after.into_iter().flatten());
        steps.chain(forgotten).chain(promises).chain(receipts)
    }

    /// Appends the change to a payload: its length (u32), then its encoding.
    pub(super) fn write(&self, payload: &mut Vec<u8>) {
        let start = payload.len();
        payload.extend([0; 4]);
        codec::encode_onto(self, payload);
        let length = u32::try_from(payload.len() - start - 4).expect("an event is far shorter");
        payload[start..start + 4].copy_from_slice(&length.to_le_bytes());
    }

    /// Decodes the changes in a payload.
    pub(super) fn read(mut payload: &[u8]) -> Result<Vec<Change>, String> {
        let mut changes = Vec::new();
        while !payload.is_empty() {
            let step = payload.split_first_chunk::<4>().and_then(|(length, rest)| {
                let length = usize::try_from(u32::from_le_bytes(*length)).ok()?;
                rest.split_at_checked(length)
            });
            let (step, rest) = step.ok_or("a record is truncated")?;
            changes.push(codec::decode(step).map_err(|error| error.to_string())?);
            payload = rest;
        }
        Ok(changes)
    }
}

impl From<StoredReceipt> for Change {
    fn from(stored: StoredReceipt) -> Change {
        let StoredReceipt {
            event,
            node,
            receipt,
        } = stored;
        Change::Receipt {
            event,
            node,
            receipt,
        }
    }
}

/// The durable state, except for the Raft entries.
#[derive(Debug, Default)]
pub(super) struct Metadata {
    pub(super) identity: Option<Identity>,
    hard_state: StoredHardState,
    start: EntryId,
    /// Index of the last entry.
    last: u64,
    signed: Option<SignedHead>,
    /// Promised events, each with the receipts for it.
    promises: Map<Hash, Vec<u8>>,
    receipts: Map<(Hash, NodeId), Vec<u8>>,
}

impl Metadata {
    /// An empty state for this identity.
    pub(super) fn of(identity: Identity) -> Metadata {
        Metadata {
            identity: Some(identity),
            ..Metadata::default()
        }
    }

    /// Applies a change.
    ///
    /// # Panics
    /// Never. Callers check for gaps with `may_follow`.
    pub(super) fn take(&mut self, change: Change) {
        match change {
            Change::Begin(identity) => {
                let last = self.last;
                *self = Metadata::of(identity);
                self.last = last;
            }
            Change::Restart(start) => (self.start, self.last) = (start, start.index),
            Change::Entry(entry) => self.last = entry.index,
            Change::Compact(start) => self.start = start,
            Change::HardState(hard_state) => self.hard_state = hard_state,
            Change::Signed(signed) => self.signed = Some(signed),
            Change::Promise(pending) => self.promise(pending, None),
            Change::Receipt {
                event,
                node,
                receipt,
            } => {
                self.receipts.insert((event, node), receipt);
            }
            Change::Forget(event) => {
                self.promises.remove(&event);
                while let Some(key) = self.first_receipt(event) {
                    self.receipts.remove(&key);
                }
            }
        }
    }

    /// Records a promise, and hashes its event unless the hash is given.
    pub(super) fn promise(&mut self, pending: PendingEvent, hash: Option<Hash>) {
        let hash = hash.unwrap_or_else(|| sha256(&[&pending.event]));
        self.promises.insert(hash, pending.event);
    }

    fn first_receipt(&self, event: Hash) -> Option<(Hash, NodeId)> {
        let (&(found, node), _) = self.receipts.range((event, NodeId(0))..).next()?;
        (found == event).then_some((event, node))
    }

    /// Whether an entry may come next: it replaces one that is there, or follows the last one.
    pub(super) fn may_follow(&self, entry: &StoredEntry) -> bool {
        (self.start.index + 1..=self.last + 1).contains(&entry.index)
    }

    /// The index of the last compacted entry.
    pub(super) fn start(&self) -> u64 {
        self.start.index
    }

    /// Whether an event is promised.
    pub(super) fn is_promised(&self, event: &Hash) -> bool {
        self.promises.contains_key(event)
    }

    /// Encodes this state as a payload of changes, without entries.
    pub(super) fn payload(&self) -> Vec<u8> {
        let mut payload = Vec::new();
        let identity = self.identity.expect("a log begins with whose it is");
        Change::Begin(identity).write(&mut payload);
        Change::Compact(self.start).write(&mut payload);
        Change::HardState(self.hard_state).write(&mut payload);
        if let Some(signed) = self.signed {
            Change::Signed(signed).write(&mut payload);
        }
        for event in self.promises.values() {
            let event = event.clone();
            Change::Promise(PendingEvent { event }).write(&mut payload);
        }
        for stored in self.receipts() {
            Change::from(stored).write(&mut payload);
        }
        payload
    }

    fn receipts(&self) -> impl Iterator<Item = StoredReceipt> {
        self.receipts
            .iter()
            .map(|(&(event, node), receipt)| StoredReceipt {
                event,
                node,
                receipt: receipt.clone(),
            })
    }
}

/// The state accumulated while the log is replayed.
#[derive(Debug, Default)]
pub(super) struct WalReplay {
    pub(super) known: Metadata,
    entries: BTreeMap<u64, StoredEntry>,
}

impl WalReplay {
    /// Applies a record's changes, and returns the highest entry index among them.
    pub(super) fn take(&mut self, payload: &[u8]) -> Result<u64, String> {
        let mut highest = 0;
        for change in Change::read(payload)? {
            match change {
                Change::Begin(identity) => {
                    if self.known.identity.is_some_and(|known| known != identity) {
                        return Err("its files belong to different nodes".to_owned());
                    }
                    self.known.take(change);
                }
                _ if self.known.identity.is_none() => {
                    return Err("its first file is missing".to_owned());
                }
                Change::Entry(entry) => {
                    highest = highest.max(entry.index);
                    self.known.last = entry.index;
                    self.entries.split_off(&entry.index);
                    self.entries.insert(entry.index, entry);
                }
                change => {
                    if matches!(change, Change::Restart(_)) {
                        self.entries.clear();
                    }
                    self.known.take(change);
                }
            }
        }
        Ok(highest)
    }

    /// Validates and returns the recovered state.
    pub(super) fn finish(mut self) -> Result<(Metadata, Durable), String> {
        let start = self.known.start;
        let entries = self.entries.split_off(&(start.index + 1));
        let durable = Durable {
            snapshot: None,
            start,
            entries: entries.into_values().collect(),
            hard_state: self.known.hard_state,
            signed: self.known.signed,
            pending: self
                .known
                .promises
                .values()
                .map(|event| PendingEvent {
                    event: event.clone(),
                })
                .collect(),
            receipts: self.known.receipts().collect(),
        };
        self.known.last = check(&durable)?;
        Ok((self.known, durable))
    }
}

/// Checks that the recovered state is consistent, and returns the last entry's index.
pub(super) fn check(durable: &Durable) -> Result<u64, String> {
    let mut index = durable.start.index;
    let mut term = durable.start.term;
    for entry in &durable.entries {
        if entry.index != index + 1 {
            return Err(format!("entry {} follows entry {index}", entry.index));
        }
        if entry.term < term {
            return Err(format!("the term decreases at entry {}", entry.index));
        }
        (index, term) = (entry.index, entry.term);
    }
    let commit = durable.hard_state.commit;
    if commit > index {
        return Err(format!(
            "entry {commit} was committed, but the entries end at {index}"
        ));
    }
    Ok(index)
}
