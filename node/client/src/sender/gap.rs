//! Supplies the events that the park still awaits before a key's queue.
//!
//! The queue is never renumbered across such a gap. A node may hold its first event, which would
//! then be recorded as well as its copy.

use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::keys::SigningKey;

use super::{Progress, SendError, Sender};
use crate::author::Author;
use crate::client::Refusal;
use crate::outbox::OutboxError;

/// No node holds an event that is further ahead, so the sender renumbers that one.
const GAP_MAX: u64 = 64;

impl Sender<'_> {
    /// Lets a key's queued events follow its recorded ones, after one between them was lost.
    ///
    /// # Errors
    /// [`SendError`].
    pub fn fill_gap(&self, key: &SigningKey) -> Result<(), SendError> {
        let _turn = self.take_turn(key)?;
        let first = self.outbox.first_of(&key.public())?;
        first.map_or(Ok(()), |first| self.close_gap(key, &first).map(drop))
    }

    /// Whether the event before this one was set aside, and has no outcome.
    pub(super) fn follows_damage(&self, event: &SignedEvent) -> Result<bool, SendError> {
        let body = event.body();
        let before = body.sequence.saturating_sub(1);
        Ok(before > self.outbox.last_recorded(&body.author)
            && (self.outbox.damaged()?.iter())
                .any(|damaged| (damaged.key, damaged.sequence) == (body.author, before)))
    }

    /// Whether a refused event has left its number unused, and has successors that can take it.
    pub(super) fn has_stranded_successors(&self, refused: &SignedEvent) -> Result<bool, SendError> {
        let body = refused.body();
        let last = self.outbox.last_sequence(&body.author);
        if last.map_err(|error| self.outbox.failed(error))? <= Some(body.sequence) {
            return Ok(false);
        }
        let status = self.client.key(&body.author).map_err(OutboxError::from)?;
        Ok(status.revoked.is_none() && status.next_sequence <= body.sequence)
    }

    /// Has each missing number before `first` recorded. Returns whether there was any.
    pub(super) fn close_gap(
        &self,
        key: &SigningKey,
        first: &SignedEvent,
    ) -> Result<bool, SendError> {
        // The attempt to send reports an outage. A node that is catching up knows too little.
        let Ok(status) = self.client.key(&key.public()) else {
            return Ok(false);
        };
        let gap = status.next_sequence..first.body().sequence;
        let is_current = || (self.client.status()).is_ok_and(|node| node.catches_up_to.is_none());
        if gap.is_empty() || gap.end - gap.start > GAP_MAX || !is_current() {
            return Ok(false);
        }

        let mut events = Vec::new();
        for sequence in gap.clone() {
            events.push(
                match self.outbox.confirmed(self.park, &key.public(), sequence)? {
                    Some(Some(original)) => {
                        self.report_progress(&Progress::Lost(&original));
                        original
                    }
                    Some(None) => {
                        return Err(SendError::Lost {
                            first: gap.start,
                            last: self.outbox.last_recorded(&key.public()).max(sequence),
                        });
                    }
                    // A repeated attempt signs the same bytes, so these need not be stored.
                    None => Author::new(self.park, key.clone(), sequence)
                        .sign(Action::CancelOrders(Vec::new()), first.body().issued_at),
                },
            );
        }
        for event in &events {
            match self.attempt(event) {
                Err(error) if !error.refusal().is_some_and(Refusal::is_final) => return Err(error),
                _ => {}
            }
        }
        Ok(true)
    }
}
