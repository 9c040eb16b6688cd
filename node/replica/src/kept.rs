//! Receipts of events that are applied, until a seal covers them.
//!
//! An event applied after its deadline still breaks a promise, and the leader's receipt shows which
//! node is responsible. Clients can therefore fetch receipts until the event is sealed.

use crate::limits::{KEPT_BYTES_MAX, KEPT_EVENTS_MAX};
use wattle_formats::event::SignedEvent;
use wattle_formats::hash::Hash;
use wattle_formats::receipt::Receipt;
use wattle_ordered::Map;

/// Applied events with their receipts, by leaf index.
#[derive(Debug, Default)]
pub(crate) struct RetainedReceipts {
    promises: Map<u64, (SignedEvent, Vec<Receipt>)>,
    leaves: Map<Hash, u64>,
    bytes: usize,
}

impl RetainedReceipts {
    /// Keeps the receipts of an event that was applied.
    pub(crate) fn insert(&mut self, leaf: u64, event: SignedEvent, receipts: Vec<Receipt>) {
        self.bytes += event.bytes().len();
        self.leaves.insert(event.hash(), leaf);
        let before = self.promises.insert(leaf, (event, receipts));
        assert!(before.is_none(), "a leaf is of one event");
    }

    pub(crate) fn event(&self, hash: &Hash) -> Option<&SignedEvent> {
        let promise = self.promises.get(self.leaves.get(hash)?)?;
        Some(&promise.0)
    }

    pub(crate) fn receipts(&self, hash: &Hash) -> &[Receipt] {
        let leaf = self.leaves.get(hash);
        let promise = leaf.and_then(|leaf| self.promises.get(leaf));
        promise.map_or(&[], |promise| promise.1.as_slice())
    }

    /// An event's receipts, for adding one that arrived late.
    pub(crate) fn receipts_mut(&mut self, hash: &Hash) -> Option<&mut Vec<Receipt>> {
        let promise = self.promises.get_mut(self.leaves.get(hash)?)?;
        Some(&mut promise.1)
    }

    /// Evicts sealed events, then the oldest while over the limits. Returns their hashes.
    pub(crate) fn take_outdated(&mut self, sealed: u64) -> Vec<Hash> {
        let mut outdated = Vec::new();
        while let Some((leaf, _)) = self.promises.first_key_value() {
            let is_full = self.leaves.len() > KEPT_EVENTS_MAX || self.bytes > KEPT_BYTES_MAX;
            if *leaf >= sealed && !is_full {
                break;
            }
            let Some((_, (event, _))) = self.promises.pop_first() else {
                break;
            };
            self.bytes -= event.bytes().len();
            self.leaves.remove(&event.hash());
            outdated.push(event.hash());
        }
        outdated
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::event;

    #[test]
    fn receipts_are_retained_until_their_event_is_sealed() {
        let mut kept = RetainedReceipts::default();
        for sequence in 1..=3 {
            kept.insert(sequence * 10, event(1, sequence), Vec::new());
        }
        assert!(kept.take_outdated(10).is_empty());
        assert_eq!(
            kept.take_outdated(21),
            [event(1, 1).hash(), event(1, 2).hash()]
        );
        assert_eq!(kept.event(&event(1, 2).hash()), None);
        assert_eq!(kept.event(&event(1, 3).hash()), Some(&event(1, 3)));
        assert_eq!(kept.bytes, event(1, 3).bytes().len());
    }

    #[test]
    fn oldest_receipts_are_evicted_above_the_limit() {
        let mut kept = RetainedReceipts::default();
        let count = KEPT_EVENTS_MAX as u64 + 2;
        for sequence in 1..=count {
            kept.insert(sequence, event(1, sequence), Vec::new());
        }
        assert_eq!(
            kept.take_outdated(0),
            [event(1, 1).hash(), event(1, 2).hash()]
        );
        assert!(kept.take_outdated(0).is_empty());
        assert_eq!(kept.take_outdated(u64::MAX).len(), KEPT_EVENTS_MAX);
        assert_eq!(kept.bytes, 0);
    }
}
