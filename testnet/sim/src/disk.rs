//! A node's simulated disk, on which writes are atomic.

use crate::options::InjectedBug;
use wattle_replica::output::{Durable, WriteBatch};
use wattle_replica::snapshot::Snapshot;

/// A node's durable state, and the writes that a planted bug delays.
#[derive(Debug, Clone, Default)]
pub struct Disk {
    durable: Durable,
    older: Option<Box<Snapshot>>,
    held_back: Vec<WriteBatch>,
}

impl Disk {
    /// Performs a write; a planted mistake makes it incomplete.
    pub(crate) fn persist(&mut self, mut write: WriteBatch, bug: Option<InjectedBug>) {
        for held_back in std::mem::take(&mut self.held_back) {
            self.durable.store(held_back);
        }
        match bug {
            Some(InjectedBug::EntriesNotSynced) if !write.entries.is_empty() => {
                self.held_back.push(write);
                return;
            }
            Some(InjectedBug::VoteNotStored) if write.entries.is_empty() => write.hard_state = None,
            Some(InjectedBug::SignedHeadNotStored) => write.signed = None,
            Some(InjectedBug::PromiseNotStored) => write.pending_added.clear(),
            _ => {}
        }
        self.durable.store(write);
    }

    /// Stores a durable snapshot, and keeps the previous one as a fallback.
    pub(crate) fn keep_snapshot(&mut self, mut snapshot: Box<Snapshot>, bug: Option<InjectedBug>) {
        if bug == Some(InjectedBug::SnapshotOfOtherTerm) {
            snapshot.head.entry.term = self.durable.hard_state.term;
        }
        self.older = self.durable.snapshot.replace(snapshot);
    }

    /// Makes the newest snapshot unreadable, provided that the previous one connects to the stored
    /// entries.
    pub(crate) fn lose_snapshot(&mut self) {
        let start = self.durable.start.index;
        if let Some(older) = self.older.take_if(|older| older.head.entry.index >= start) {
            self.durable.snapshot = Some(older);
        }
    }

    /// Stores a later term, in which the node has not voted.
    pub(crate) fn advance_term(&mut self, term: u64) {
        self.durable.hard_state.term = term;
        self.durable.hard_state.vote = 0;
    }

    /// What is there after a crash.
    pub(crate) fn after_crash(&mut self) -> Durable {
        self.held_back.clear();
        self.durable.clone()
    }

    /// What is durable.
    pub(crate) fn durable(&self) -> &Durable {
        &self.durable
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::event::event_hash;
    use wattle_replica::output::{PendingEvent, StoredEntry, StoredHardState};

    fn entries(indexes: std::ops::RangeInclusive<u64>, term: u64) -> WriteBatch {
        let entries = indexes
            .map(|index| StoredEntry {
                index,
                term,
                data: Vec::new(),
            })
            .collect();
        WriteBatch {
            entries,
            ..WriteBatch::default()
        }
    }

    #[test]
    fn simulated_disk_replaces_conflicting_raft_entries() {
        let mut disk = Disk::default();
        disk.persist(entries(1..=5, 1), None);
        disk.persist(entries(3..=3, 2), None);
        let terms: Vec<u64> = disk
            .after_crash()
            .entries
            .iter()
            .map(|entry| entry.term)
            .collect();
        assert_eq!(terms, [1, 1, 2]);
    }

    #[test]
    fn simulated_disk_adds_and_removes_pending_events() {
        let mut disk = Disk::default();
        let event = b"event".to_vec();
        let added = vec![PendingEvent {
            event: event.clone(),
        }];
        disk.persist(
            WriteBatch {
                pending_added: added,
                ..WriteBatch::default()
            },
            None,
        );
        assert_eq!(disk.durable().pending.len(), 1);
        let pending_removed = vec![event_hash(&event)];
        disk.persist(
            WriteBatch {
                pending_removed,
                ..WriteBatch::default()
            },
            None,
        );
        assert!(disk.durable().pending.is_empty());
    }

    #[test]
    fn injected_disk_bugs_lose_the_intended_writes() {
        let mut disk = Disk::default();
        disk.persist(entries(1..=2, 1), Some(InjectedBug::EntriesNotSynced));
        assert!(disk.clone().after_crash().entries.is_empty());
        disk.persist(WriteBatch::default(), Some(InjectedBug::EntriesNotSynced));
        assert_eq!(disk.after_crash().entries.len(), 2);
        let hard_state = Some(StoredHardState {
            term: 3,
            vote: 1,
            commit: 0,
        });
        let vote = WriteBatch {
            hard_state,
            ..WriteBatch::default()
        };
        disk.persist(vote.clone(), Some(InjectedBug::VoteNotStored));
        assert_eq!(disk.durable().hard_state.vote, 0);
        disk.persist(vote, None);
        assert_eq!(disk.durable().hard_state.vote, 1);
    }
}
