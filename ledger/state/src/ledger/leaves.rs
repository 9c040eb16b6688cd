//! Replays a batch from its leaves, as a node does when it catches up from a peer's history.

use super::{Applied, BatchRefusal, Ledger, Slot};
use crate::settlement::{RunObserver, SettlementRun};
use wattle_formats::batch::SignedHeader;
use wattle_formats::codec::CodecError;
use wattle_formats::entry::{Dropped, Entry};
use wattle_formats::log::tree::HashedLeaf;
use wattle_formats::nodes::MemberChange;
use wattle_ordered::Map;

/// Why replaying a batch does not reproduce its leaves.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LeavesError {
    /// A leaf or the header in the first one does not decode.
    #[error("cannot decode entry {index}: {source}")]
    Malformed {
        /// Index of the leaf.
        index: u64,
        /// The decoding error.
        source: CodecError,
    },
    /// The first leaf is not a batch header.
    #[error("entry {index} is not a batch header")]
    NoBatch {
        /// Index of the leaf.
        index: u64,
    },
    /// The header's list of dropped events is inconsistent with the recorded events.
    #[error("the batch at entry {index} has an inconsistent list of dropped events")]
    Dropped {
        /// Index of its first leaf.
        index: u64,
    },
    /// The batch is refused.
    #[error("the batch at entry {index} was rejected: {source}")]
    Refused {
        /// Index of its first leaf.
        index: u64,
        /// The reason for the rejection.
        source: BatchRefusal,
    },
    /// Applying the batch yields another leaf, or more or fewer of them.
    #[error("replaying the batch does not reproduce entry {index}")]
    Differs {
        /// Index of the first that differs.
        index: u64,
    },
}

/// Whether a leaf is the first one of a batch.
pub fn begins_batch(leaf: &[u8]) -> bool {
    // Match only the variant tag of `Entry::Batch` or `Entry::Recovery`. Replay decodes the rest.
    leaf.starts_with(&[1, 0, 0, 0]) || leaf.starts_with(&[6, 0, 0, 0])
}

impl Ledger {
    /// Replays a batch from its entries, without comparing them with the resulting leaves. Dropped
    /// events are known only by their hashes.
    ///
    /// # Errors
    /// Any [`LeavesError`] but [`LeavesError::Differs`].
    pub fn replay_entries<'a>(
        &mut self,
        entries: impl Iterator<Item = &'a Entry> + Clone,
    ) -> Result<Applied, LeavesError> {
        self.replay_hashed(entries, &[])
    }

    /// Like [`Ledger::replay_entries`], but also returns the inputs of the batch's settlements. An
    /// initial settlement that the final one leaves standing is returned again, as the last.
    ///
    /// # Errors
    /// Any [`LeavesError`] but [`LeavesError::Differs`].
    pub fn replay_settlements<'a>(
        &mut self,
        entries: impl Iterator<Item = &'a Entry> + Clone,
    ) -> Result<(Applied, Vec<SettlementRun>), LeavesError> {
        self.observer = RunObserver::collecting();
        let applied = self.replay_entries(entries);
        let runs = std::mem::take(&mut self.observer).into_runs();
        Ok((applied?, runs))
    }

    /// Like [`Ledger::replay_entries`], but reuses the hash of each recorded leaf that the replay
    /// reproduces. The result does not depend on `recorded`.
    ///
    /// # Errors
    /// Any [`LeavesError`] but [`LeavesError::Differs`].
    pub fn replay_hashed<'a>(
        &mut self,
        entries: impl Iterator<Item = &'a Entry> + Clone,
        recorded: &[&HashedLeaf],
    ) -> Result<Applied, LeavesError> {
        let index = self.size();
        if let Some(Entry::Recovery(request)) = entries.clone().next() {
            let recovered = self.recover(request).map_err(BatchRefusal::Recovery);
            return recovered.map_err(|source| LeavesError::Refused { index, source });
        }
        let Some(Entry::Batch { header, dropped }) = entries.clone().next() else {
            return Err(LeavesError::NoBatch { index });
        };
        let header = SignedHeader::parse(header);
        let header = header.map_err(|source| LeavesError::Malformed { index, source })?;
        let applied = match step(entries.clone()) {
            Some(change) => self.replay_change(&header, change),
            None => {
                let slots = slots(events(entries), dropped);
                let slots = slots.ok_or(LeavesError::Dropped { index })?;
                self.apply_slots(header.body().term, &header, &slots, recorded)
            }
        };
        applied.map_err(|source| LeavesError::Refused { index, source })
    }

    /// Replays a batch from all of its leaves and compares them with the result. After a mismatch
    /// the ledger is already modified and must be discarded.
    ///
    /// # Errors
    /// Any [`LeavesError`].
    pub fn apply_leaves(&mut self, leaves: &[Vec<u8>]) -> Result<Applied, LeavesError> {
        self.apply_compared(&Vec::from_iter(leaves.iter().map(Vec::as_slice)), &[])
    }

    /// Like [`Ledger::apply_leaves`], without hashing the leaves again.
    ///
    /// # Errors
    /// Any [`LeavesError`].
    pub fn apply_hashed(&mut self, leaves: &[HashedLeaf]) -> Result<Applied, LeavesError> {
        self.apply_compared(
            &Vec::from_iter(leaves.iter().map(HashedLeaf::bytes)),
            &Vec::from_iter(leaves),
        )
    }

    fn apply_compared(
        &mut self,
        leaves: &[&[u8]],
        hashed: &[&HashedLeaf],
    ) -> Result<Applied, LeavesError> {
        let first = self.size();
        let entry = |(index, leaf): (u64, &&[u8])| {
            Entry::decode(leaf).map_err(|source| LeavesError::Malformed { index, source })
        };
        let entries = (first..).zip(leaves).map(entry);
        let entries = entries.collect::<Result<Vec<Entry>, LeavesError>>()?;
        let applied = self.replay_hashed(entries.iter(), hashed)?;
        let differs = leaves.iter().zip(&applied.leaves);
        let differs = differs.take_while(|(given, own)| given == own).count();
        if differs < leaves.len().max(applied.leaves.len()) {
            let index = first + differs as u64;
            return Err(LeavesError::Differs { index });
        }
        Ok(applied)
    }
}

/// The batch's membership change, if any.
fn step<'a>(mut entries: impl Iterator<Item = &'a Entry>) -> Option<&'a MemberChange> {
    entries.find_map(|entry| match entry {
        Entry::Voters { change, .. } => Some(change),
        _ => None,
    })
}

/// The recorded events of a batch's entries.
fn events<'a>(entries: impl Iterator<Item = &'a Entry>) -> impl Iterator<Item = Slot<'a>> {
    entries.filter_map(|entry| match entry {
        Entry::Event { signed, .. } => Some(Slot::Event(signed)),
        _ => None,
    })
}

/// Merges recorded and dropped events into batch order. Returns `None` if a dropped event's
/// position is repeated or out of range.
fn slots<'a>(
    mut recorded: impl Iterator<Item = Slot<'a>>,
    dropped: &[Dropped],
) -> Option<Vec<Slot<'a>>> {
    let mut dropped_at: Map<usize, Slot<'a>> = Map::new();
    for one in dropped {
        if dropped_at
            .insert(usize::from(one.place), Slot::Dropped(one.event))
            .is_some()
        {
            return None;
        }
    }
    let mut slots = Vec::new();
    while let Some(slot) = dropped_at.remove(&slots.len()).or_else(|| recorded.next()) {
        slots.push(slot);
    }
    dropped_at.is_empty().then_some(slots)
}
