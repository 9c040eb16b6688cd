//! What applying batches yields besides their outputs. A node saves work by taking it after each
//! input, and any other caller can ignore it.

use std::collections::VecDeque;

use wattle_formats::hash::Hash;
use wattle_formats::limits::LOCK_MS;
use wattle_formats::log::tree::HashedLeaf;
use wattle_market::interval::{LocalMonth, Timestamp};
use wattle_ordered::Map;
use wattle_state::ledger::{Applied, Ledger};

use crate::Replica;

/// The number of recorded events whose hashes are remembered, which covers a node's round.
const EVENTS_KEPT: usize = 4_096;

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
    /// The leaves of the latest events, in ascending order, with the events' hashes.
    events: VecDeque<(u64, Hash)>,
}

impl LockDetector {
    /// The number of months whose locked states are worth keeping.
    pub const MONTHS_KEPT: usize = 13;

    /// Call it after each batch. Returns the month that the batch has locked, and its closing time.
    pub fn observe(&mut self, ledger: &Ledger) -> Option<(LocalMonth, Timestamp)> {
        let closes = ledger.state().clock().time.plus_millis(LOCK_MS);
        let lock = ledger
            .state()
            .next_close()
            .filter(|close| close.1 == closes)?;
        (self.latest.replace(lock) != Some(lock)).then_some(lock)
    }
}

impl Byproducts {
    pub(crate) fn keep_event_hashes(&mut self, applied: &Applied) {
        for recorded in applied.outcomes.iter().flat_map(|outcome| &outcome.result) {
            // A repeated event has the outcome of its earlier leaf.
            if self
                .events
                .back()
                .is_none_or(|(leaf, _)| *leaf < recorded.leaf)
            {
                self.events.push_back((recorded.leaf, recorded.event));
            }
        }
        let excess = self.events.len().saturating_sub(EVENTS_KEPT);
        self.events.drain(..excess);
    }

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

    /// The hash of the event in a leaf, if the event was applied recently.
    pub fn recent_event_hash(&self, leaf: u64) -> Option<Hash> {
        let events = &self.byproducts.events;
        let place = events
            .binary_search_by_key(&leaf, |(known, _)| *known)
            .ok()?;
        events.get(place).map(|(_, hash)| *hash)
    }

    /// Whether a promised event has this hash and these bytes. It hashes nothing.
    pub fn has_promised(&self, hash: &Hash, bytes: &[u8]) -> bool {
        self.pending
            .event(hash)
            .is_some_and(|event| event.bytes() == bytes)
    }
}
