//! What applying batches yields besides their outputs. A node saves work by taking it after each
//! input, and any other caller can ignore it.

use wattle_formats::limits::LOCK_MS;
use wattle_formats::log::tree::HashedLeaf;
use wattle_market::interval::{LocalMonth, Timestamp};
use wattle_ordered::Map;
use wattle_state::ledger::Ledger;

use crate::Replica;

/// Finds the batches that lock a month.
#[derive(Debug, Clone, Copy, Default)]
pub struct LockDetector {
    latest: Option<(LocalMonth, Timestamp)>,
}

#[derive(Debug, Default)]
pub(crate) struct Byproducts {
    detector: LockDetector,
    locked: Map<LocalMonth, Ledger>,
    /// The batches that the latest piece of a catch-up completed, by their first leaf.
    pub(crate) hashed: Map<u64, Vec<HashedLeaf>>,
}

impl LockDetector {
    /// The number of months whose locked states are worth keeping.
    pub const MONTHS_KEPT: usize = 13;

    /// Call it after each batch. Returns the month that the batch has locked, and its closing time.
    pub fn observe(&mut self, ledger: &Ledger) -> Option<(LocalMonth, Timestamp)> {
        let closes = ledger.state().clock().time.plus_millis(LOCK_MS);
        let lock = ledger.state().next_close().filter(|it| it.1 == closes)?;
        (self.latest.replace(lock) != Some(lock)).then_some(lock)
    }
}

impl Byproducts {
    pub(crate) fn observe(&mut self, ledger: &Ledger) {
        if let Some((month, _)) = self.detector.observe(ledger) {
            self.locked.insert(month, ledger.clone());
            if self.locked.len() > LockDetector::MONTHS_KEPT {
                self.locked.pop_first();
            }
        }
    }
}

impl Replica {
    /// The ledger after each batch that has locked a month since the last call, oldest first.
    pub fn take_locked(&mut self) -> Vec<Ledger> {
        std::mem::take(&mut self.byproducts.locked)
            .into_values()
            .collect()
    }

    /// The leaves of a queued `Output::Append` with their hashes, if a catch-up has proven them.
    pub fn take_hashed(&mut self, first: u64) -> Option<Vec<HashedLeaf>> {
        self.byproducts.hashed.remove(&first)
    }
}
