//! Decides when the leader proposes a batch, and with which timestamp.

use crate::replica::Replica;
use wattle_formats::batch::Batch;
use wattle_market::interval::Timestamp;

/// Enough for a park that starts five weeks ago to catch up in a few ticks.
pub(crate) const EMPTY_BATCHES_PER_TICK: u8 = 64;

impl Replica {
    /// True if this node leads, has room in its log and has applied all of it, including this
    /// term's no-op entry. The next batch then sees the current sequence numbers, time and members.
    pub(crate) fn may_propose(&self) -> bool {
        let is_caught_up = self.applied == self.consensus.last_index() && self.catch_up.is_none();
        self.consensus.is_leader() && is_caught_up && !self.is_window_full()
    }

    pub(crate) fn has_no_points(&self) -> bool {
        self.ledger.state().registry.points().is_empty()
    }

    /// Proposes a batch if this node leads, nothing is in flight, and events are queued or
    /// scheduled work is due. Returns whether it proposed one.
    pub(crate) fn propose_if_due(&mut self, now: Timestamp) -> bool {
        if !self.may_propose() {
            return false;
        }

        let Some(mut time) = self.batch_time(now) else {
            return false;
        };
        if self.empty_batches_left == EMPTY_BATCHES_PER_TICK
            && let Some(seal) = self.forced_seal_time(now)
        {
            time = time.max(seal);
        }

        // Work that is due only because the ledger is ahead waits for real time, except for seals.
        let due_by = if time > self.ledger_time() {
            time
        } else {
            time.min(now)
        };
        let ledger = &self.ledger;
        let events = self.queue.pack(|author| ledger.next_sequence(author));
        let is_due = self.empty_batches_left > 0 && ledger.next_due() <= due_by;
        if events.is_empty() && !is_due {
            return false;
        }
        if events.is_empty() {
            // A settlement backlog must not starve other work, so it gets one batch per tick.
            // Without any point, a batch has nothing to settle.
            self.empty_batches_left = if self.has_no_points() {
                self.empty_batches_left - 1
            } else {
                0
            };
        }

        let term = self.consensus.term();
        let leader = (self.node, &self.batch_key);
        let batch = Batch::sign_parsed(ledger.genesis().park(), leader, term, time, &events);
        self.ledger.remember_own(&batch.header);
        self.consensus.propose(batch.encode())
    }
}
