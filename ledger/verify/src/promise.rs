//! Determines from an export whether a receipt's promise was kept.
//!
//! The export must first be verified with [`crate::verify`], so that every batch is sealed and its
//! times and keys can be trusted.

use crate::replay::{Leaf, Replay};
use wattle_formats::batch::SignedHeader;
use wattle_formats::entry::Entry;
use wattle_formats::event::event_hash;
use wattle_formats::export::{Entries, EntriesError, IndexedEntry, Source, genesis};
use wattle_formats::receipt::{Promise, ReceiptError};
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;
use wattle_state::ledger::Ledger;

/// An event's position in the log, and its outcome.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordedEvent {
    /// Index of its leaf.
    pub leaf: u64,
    /// The time of its batch.
    pub time: Timestamp,
    /// For each item, 0 or a rejection code.
    pub outcome: Vec<u16>,
}

/// The status of a promise, according to an export.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// The event was recorded in time.
    Kept(RecordedEvent),
    /// The deadline passed without the event, although nothing prevented recording it.
    Broken {
        /// The last node in the chain of receipts that missed its own deadline.
        by: NodeId,
        /// The index of the first batch after the deadline.
        entry: u64,
        /// Where the event was recorded later.
        late: Option<RecordedEvent>,
    },
    /// The event could not be recorded, so no node is at fault.
    Void(VoidReason),
    /// The export ends before the deadline has passed.
    Open {
        /// The time of its last batch.
        log_ends: Timestamp,
    },
}

/// Why an event could not be recorded by its deadline.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VoidReason {
    /// Its key was not registered.
    UnknownKey,
    /// Its key was revoked or replaced in this entry.
    KeyEnded(u64),
    /// Another event of the key used its sequence number.
    SequenceUsed,
    /// An earlier event of the key was not recorded.
    EarlierMissing,
    /// The key had reached its hourly quota.
    QuotaExceeded,
    /// The restore in this entry discarded it.
    Discarded(u64),
}

/// Why a promise cannot be judged.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum JudgeError {
    /// The export cannot be read.
    #[error(transparent)]
    Entries(#[from] EntriesError),
    /// The receipts are invalid.
    #[error(transparent)]
    Receipt(#[from] ReceiptError),
    /// The export does not replay, and was not verified.
    #[error("cannot replay the export; verify it first: wattle verify EXPORT --policy FILE")]
    Replay,
}

/// The status of one receipt.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ReceiptStatus {
    Open,
    Kept,
    Broken(u64),
    Void(VoidReason),
}

/// Tracks a promise while the log is read.
struct PromiseTracker<'a> {
    promise: &'a Promise,
    fates: Vec<ReceiptStatus>,
    recorded: Option<RecordedEvent>,
    time: Timestamp,
}

/// Judges a promise by an export that was verified.
///
/// # Errors
/// Any [`JudgeError`].
pub fn judge(source: &dyn Source, promise: &Promise) -> Result<Verdict, JudgeError> {
    let genesis = genesis(source)?;
    let mut tracker = PromiseTracker {
        promise,
        fates: vec![ReceiptStatus::Open; promise.receipts.len()],
        recorded: None,
        time: Timestamp(0),
    };
    let mut replay = Replay::found(&genesis);
    let mut batch = Vec::new();
    for entry in Entries::open(source)?.skip(1) {
        let IndexedEntry { index, entry } = entry?;
        let leaf = Leaf::new(index, entry.encode(), entry.clone());
        if entry.begins_batch() {
            replay.batch(&std::mem::take(&mut batch));
        }
        batch.push(leaf);
        tracker.entry(index, &entry, replay.ledger());
    }
    replay.batch(&batch);
    replay.finish();
    if replay.findings.has_failed() {
        return Err(JudgeError::Replay);
    }
    let nodes: Vec<_> = replay.ledger().members().records().cloned().collect();
    promise.verify(genesis.park(), &nodes)?;
    Ok(tracker.verdict())
}

impl PromiseTracker<'_> {
    /// Processes the next entry. `ledger` reflects the preceding batches.
    fn entry(&mut self, index: u64, entry: &Entry, ledger: &Ledger) {
        match entry {
            Entry::Batch { header, .. } => {
                if let Ok(header) = SignedHeader::parse(header) {
                    self.time = header.body().time;
                    self.pass(index, ledger);
                }
            }
            Entry::Event { signed, outcome } if event_hash(signed) == self.promise.event.hash() => {
                self.recorded = Some(RecordedEvent {
                    leaf: index,
                    time: self.time,
                    outcome: outcome.clone(),
                });
                for status in self
                    .fates
                    .iter_mut()
                    .filter(|status| **status == ReceiptStatus::Open)
                {
                    *status = ReceiptStatus::Kept;
                }
            }
            Entry::Recovery(request) => {
                let sequence = self.promise.event.body().sequence;
                if request
                    .operation
                    .restore()
                    .is_some_and(|restore| sequence <= restore.sequence)
                {
                    for status in self
                        .fates
                        .iter_mut()
                        .filter(|status| **status == ReceiptStatus::Open)
                    {
                        *status = ReceiptStatus::Void(VoidReason::Discarded(index));
                    }
                }
            }
            _ => {}
        }
    }

    /// At the start of a batch, decides the open receipts whose deadlines have passed.
    fn pass(&mut self, index: u64, ledger: &Ledger) {
        let passed = |place: &usize| self.promise.receipts[*place].body().deadline < self.time;
        let due: Vec<usize> = (0..self.fates.len())
            .filter(|place| self.fates[*place] == ReceiptStatus::Open)
            .filter(passed)
            .collect();
        for place in due {
            let deadline = self.promise.receipts[place].body().deadline;
            self.fates[place] = match self.void_reason(deadline, ledger) {
                Some(void) => ReceiptStatus::Void(void),
                None => ReceiptStatus::Broken(index),
            };
        }
    }

    /// Why the event could not be recorded at its deadline, if anything prevented it.
    fn void_reason(&self, deadline: Timestamp, ledger: &Ledger) -> Option<VoidReason> {
        let body = self.promise.event.body();
        let keys = ledger.state().registry.keys();
        let Some(record) = keys.get(&body.author) else {
            return Some(VoidReason::UnknownKey);
        };
        if let Some(leaf) = record.revoked {
            return Some(VoidReason::KeyEnded(leaf));
        }
        if record.sequence >= body.sequence {
            return Some(VoidReason::SequenceUsed);
        }
        if record.sequence + 1 < body.sequence {
            return Some(VoidReason::EarlierMissing);
        }
        let is_full = ledger.exceeds_quota(record, &body.action, deadline);
        is_full.then_some(VoidReason::QuotaExceeded)
    }

    fn verdict(self) -> Verdict {
        // The tenant's own receipt determines the verdict. The chain only identifies the node at
        // fault.
        match self.fates[0] {
            ReceiptStatus::Kept => {
                Verdict::Kept(self.recorded.expect("a kept promise has its leaf"))
            }
            ReceiptStatus::Void(void) => Verdict::Void(void),
            ReceiptStatus::Open => Verdict::Open {
                log_ends: self.time,
            },
            ReceiptStatus::Broken(entry) => {
                let broken = |status: &ReceiptStatus| matches!(status, ReceiptStatus::Broken(_));
                let last = self.fates.iter().rposition(broken);
                let last = last.expect("the first is broken");
                Verdict::Broken {
                    by: self.promise.receipts[last].body().node,
                    entry,
                    late: self.recorded,
                }
            }
        }
    }
}
