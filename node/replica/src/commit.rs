//! Applies committed Raft entries, producing leaves, client responses and seals.

use crate::outbox::LeafSink;
use crate::output::{Alarm, Output, Response, StoredEntry};
use crate::pending::is_final;
use crate::replica::Replica;
use wattle_formats::batch::Batch;
use wattle_formats::event::SignedEvent;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;
use wattle_state::ledger::{Applied, EventOutcome};

/// Changed rows are hashed after this many bytes of leaves, instead of all at the next seal.
const FLUSH_BYTES: u64 = 256 * 1024;

impl Replica {
    /// Applies committed entries in order. The same code runs when the log is replayed at start.
    pub(crate) fn apply_committed(
        &mut self,
        now: Timestamp,
        entries: Vec<StoredEntry>,
        sink: &mut Option<&mut LeafSink>,
    ) {
        for entry in entries {
            assert_eq!(
                entry.index,
                self.applied + 1,
                "entries are applied in order"
            );
            self.applied = entry.index;
            self.snapshots.on_applied(&entry);
            if !entry.data.is_empty() {
                self.apply_batch(now, &entry);
            }
            if let Some(sink) = sink {
                self.outbox.take_leaves(sink);
            }
            if self.outbox.is_stopped() {
                return;
            }
        }
    }

    fn apply_batch(&mut self, now: Timestamp, entry: &StoredEntry) {
        let first = self.ledger.size();
        let due = self.ledger.next_due();
        let mut applied = self.ledger.apply(entry.term, &entry.data);
        // A large park's close takes many batches, which all change the same rows.
        if (due..self.ledger.next_due()).contains(&self.ledger.state().clock().time) {
            self.ledger.flush_changes();
        }
        assert_eq!(applied.first, first, "leaves follow those that are there");

        if let Some(refusal) = applied.refused.take()
            && self.is_resumed
        {
            let alarm = Alarm::BatchRefused {
                index: entry.index,
                reason: refusal.to_string(),
            };
            self.outbox.alarm(alarm);
        }
        if applied
            .outcomes
            .iter()
            .any(|outcome| outcome.result == Err(Rejection::MalformedEvent))
        {
            self.check_dropped(&entry.data);
        }

        let changed = applied.changed;
        let used = |outcome: &EventOutcome| outcome.result == Err(Rejection::SequenceUsed);
        let is_used_again = applied.outcomes.iter().any(used);
        let sealed = self.take_applied(applied);

        if let Some(step) = changed {
            self.on_member_change(&step);
        }
        if is_used_again {
            self.report_sequence_reuses(&entry.data);
        }
        if let Some(size) = sealed
            && self.is_resumed
        {
            self.sealing.sign(size, now, &mut self.outbox);
        }
    }

    /// Emits an applied batch's leaves and responses. Returns the size of its seal, if any, without
    /// signing it.
    pub(crate) fn take_applied(&mut self, applied: Applied) -> Option<u64> {
        let flush_bytes = FLUSH_BYTES * self.scale();
        let flushed = self.snapshots.leaf_bytes / flush_bytes;
        self.snapshots.leaf_bytes += applied.leaves.iter().map(Vec::len).sum::<usize>() as u64;
        if self.snapshots.leaf_bytes / flush_bytes > flushed {
            self.ledger.flush_changes();
        }
        self.check_edition();
        if self.outbox.is_stopped() {
            return None;
        }
        if !applied.leaves.is_empty() {
            self.byproducts.observe(&self.ledger);
            self.byproducts.keep_event_hashes(&applied);
            self.outbox.push(Output::Append {
                first: applied.first,
                leaves: applied.leaves,
            });
        }
        for outcome in applied.outcomes {
            self.on_outcome(outcome);
        }
        if applied.sealed.is_some() && self.ledger.members().membership().since >= applied.first {
            self.sealing.set_members(self.ledger.members());
        }
        let checkpoint = applied.sealed?;
        let size = checkpoint.size();
        self.sealing.on_seal(checkpoint, &mut self.outbox);
        Some(size)
    }

    /// Reports double-signing in a committed batch. The leader may have accepted an event before
    /// learning that its sequence number was taken.
    fn report_sequence_reuses(&mut self, data: &[u8]) {
        let batch = Batch::decode(data).expect("events of a batch that decodes have outcomes");
        for bytes in &batch.events {
            if let Ok(event) = SignedEvent::parse(bytes) {
                self.report_sequence_reuse(&event);
            }
        }
    }

    /// Dequeues an event and, if its outcome is final, answers this node's waiting clients.
    fn on_outcome(&mut self, outcome: EventOutcome) {
        self.queue.remove(&outcome.event);
        let response = match outcome.result {
            Ok(recorded) => Response::Committed {
                event: outcome.event,
                leaf: recorded.leaf,
                outcome: recorded.outcome,
            },
            Err(rejection) if is_final(rejection) => Response::Refused(rejection),
            Err(_) => return,
        };
        self.resolve_pending(&outcome.event, &response);
    }
}
