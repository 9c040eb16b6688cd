//! Pending events, which this node has accepted and promised to get recorded.
//!
//! An event is persisted before it is forwarded, and is resent to each new leader until it is
//! applied or permanently rejected.

use crate::input::ClientId;
use crate::kept::RetainedReceipts;
use crate::limits::{
    CLIENTS_PER_EVENT_MAX, FORWARD_BYTES_MAX, FORWARD_EVENTS_MAX, PENDING_BYTES_MAX,
    PENDING_EVENTS_MAX, RESEND_BYTES_MAX,
};
use std::ops::Bound;
use wattle_formats::event::SignedEvent;
use wattle_formats::hash::Hash;
use wattle_formats::receipt::{RECEIPTS_MAX, Receipt};
use wattle_formats::registration::NodeId;
use wattle_formats::rejection::Rejection;
use wattle_ordered::Map;

/// Pending events and the clients that wait for them.
#[derive(Debug, Default)]
pub(crate) struct PendingEvents {
    events: Map<Hash, PendingEvent>,
    clients: Map<ClientId, Hash>,
    bytes: usize,
    /// The round-robin cursor for resending.
    sent: Option<Hash>,
    /// The round-robin cursor for revalidation.
    judged: Option<Hash>,
    kept: RetainedReceipts,
}

#[derive(Debug)]
struct PendingEvent {
    event: SignedEvent,
    clients: Vec<ClientId>,
    /// This node's receipt first, then the leaders' in order of arrival.
    receipts: Vec<Receipt>,
    /// False until the end of the period in which the event was first sent.
    is_due: bool,
}

impl PendingEvents {
    /// Adds an event that was newly accepted or recovered from storage.
    pub(crate) fn insert(&mut self, event: SignedEvent) {
        let hash = event.hash();
        let bytes = event.bytes().len();
        if self
            .events
            .insert(
                hash,
                PendingEvent {
                    event,
                    clients: Vec::new(),
                    receipts: Vec::new(),
                    is_due: false,
                },
            )
            .is_none()
        {
            self.bytes += bytes;
        }
    }

    /// Whether another event of `bytes` bytes may be promised.
    pub(crate) fn has_room(&self, bytes: usize) -> bool {
        self.events.len() < PENDING_EVENTS_MAX && self.bytes + bytes <= PENDING_BYTES_MAX
    }

    /// Whether the event is promised.
    pub(crate) fn contains(&self, hash: &Hash) -> bool {
        self.events.contains_key(hash)
    }

    /// Looks up an event that is pending, or applied but not yet sealed.
    pub(crate) fn event(&self, hash: &Hash) -> Option<&SignedEvent> {
        let promise = self.events.get(hash).map(|promise| &promise.event);
        promise.or_else(|| self.kept.event(hash))
    }

    /// The receipts for an event that is pending, or applied but not yet sealed. This node's comes
    /// first.
    pub(crate) fn receipts(&self, hash: &Hash) -> &[Receipt] {
        self.events
            .get(hash)
            .map_or(self.kept.receipts(hash), |promise| {
                promise.receipts.as_slice()
            })
    }

    /// Stores a receipt and returns whether it was added. Only each node's first receipt is kept,
    /// and the one issued by `own` goes first.
    pub(crate) fn keep(&mut self, receipt: Receipt, own: NodeId) -> bool {
        let body = *receipt.body();
        let promised = self.events.get_mut(&body.event);
        let promised = promised.map(|promise| &mut promise.receipts);
        let Some(receipts) = promised.or_else(|| self.kept.receipts_mut(&body.event)) else {
            return false;
        };
        let is_known = receipts.iter().any(|known| known.body().node == body.node);
        if is_known || receipts.len() >= RECEIPTS_MAX {
            return false;
        }
        let place = if body.node == own { 0 } else { receipts.len() };
        receipts.insert(place, receipt);
        true
    }

    /// The number of pending events.
    pub(crate) fn len(&self) -> usize {
        self.events.len()
    }

    /// Lets a client wait for a promised event; `false` if too many wait for it already.
    pub(crate) fn wait(&mut self, hash: &Hash, client: ClientId) -> bool {
        let promise = self
            .events
            .get_mut(hash)
            .expect("clients wait for promised events");
        if promise.clients.len() >= CLIENTS_PER_EVENT_MAX {
            return false;
        }
        promise.clients.push(client);
        self.clients.insert(client, *hash);
        true
    }

    /// Removes a waiting client. Its event stays pending.
    pub(crate) fn leave(&mut self, client: ClientId) {
        let Some(hash) = self.clients.remove(&client) else {
            return;
        };
        let promise = self
            .events
            .get_mut(&hash)
            .expect("clients wait for promised events");
        promise.clients.retain(|waiting| *waiting != client);
    }

    /// Removes an event and returns its waiting clients, or `None` if it was not pending. If it was
    /// applied at `leaf`, its receipts are retained.
    pub(crate) fn remove(&mut self, hash: &Hash, leaf: Option<u64>) -> Option<Vec<ClientId>> {
        let promise = self.events.remove(hash)?;
        self.bytes -= promise.event.bytes().len();
        for client in &promise.clients {
            self.clients.remove(client);
        }
        if let Some(leaf) = leaf {
            self.kept.insert(leaf, promise.event, promise.receipts);
        }
        Some(promise.clients)
    }

    /// Evicts retained events that are within the `sealed` size or over the limits, and returns
    /// their hashes.
    pub(crate) fn take_outdated(&mut self, sealed: u64) -> Vec<Hash> {
        self.kept.take_outdated(sealed)
    }

    /// All promised events.
    pub(crate) fn events(&self) -> impl Iterator<Item = &SignedEvent> {
        self.events.values().map(|promise| &promise.event)
    }

    /// Lets the following rounds resend the events that are pending now.
    pub(crate) fn mark_due(&mut self) {
        for promise in self.events.values_mut() {
            promise.is_due = true;
        }
    }

    /// The next events that are due, grouped into messages within the size limits.
    pub(crate) fn next_round(&mut self) -> Vec<Vec<Vec<u8>>> {
        let mut messages: Vec<Vec<Vec<u8>>> = Vec::new();
        let mut round_bytes = 0;
        let mut message_bytes = 0;
        let mut last = self.sent;
        for (hash, promise) in self
            .iter_after(self.sent)
            .filter(|(_, promise)| promise.is_due)
        {
            let bytes = promise.event.bytes();
            round_bytes += bytes.len();
            if round_bytes > RESEND_BYTES_MAX {
                break;
            }
            let fits = messages.last().is_some_and(|message| {
                message.len() < FORWARD_EVENTS_MAX
                    && message_bytes + bytes.len() <= FORWARD_BYTES_MAX
            });
            if !fits {
                messages.push(Vec::new());
                message_bytes = 0;
            }
            message_bytes += bytes.len();
            messages
                .last_mut()
                .expect("one was just made")
                .push(bytes.to_vec());
            last = Some(*hash);
        }
        self.sent = last;
        messages
    }

    /// The next `count` events to revalidate.
    pub(crate) fn next_to_revalidate(&mut self, count: usize) -> Vec<SignedEvent> {
        let some: Vec<(Hash, SignedEvent)> = self
            .iter_after(self.judged)
            .take(count)
            .map(|(hash, promise)| (*hash, promise.event.clone()))
            .collect();
        self.judged = some.last().map(|(hash, _)| *hash).or(self.judged);
        some.into_iter().map(|(_, event)| event).collect()
    }

    /// Iterates over all events once, starting after `hash` and wrapping around.
    fn iter_after(&self, hash: Option<Hash>) -> impl Iterator<Item = (&Hash, &PendingEvent)> {
        let after = hash.map_or(Bound::Unbounded, Bound::Excluded);
        let until = hash.map_or(Bound::Excluded(Hash::ZERO), Bound::Included);
        let behind = self.events.range((after, Bound::Unbounded));
        behind.chain(self.events.range((Bound::Unbounded, until)))
    }
}

/// Whether a rejection is permanent. Others may clear: a key may be registered, earlier sequence
/// numbers may arrive, quotas reset hourly, and nodes may be upgraded.
pub(crate) fn is_final(rejection: Rejection) -> bool {
    match rejection {
        Rejection::UnknownKey
        | Rejection::WrongSequence
        | Rejection::QuotaExceeded
        | Rejection::NodesTooOld => false,
        Rejection::MalformedEvent
        | Rejection::EventTooLarge
        | Rejection::BadSignature
        | Rejection::KeyRevoked
        | Rejection::KeyExpired
        | Rejection::SequenceUsed
        | Rejection::OutcomeForgotten => true,
        other => {
            panic!(
                "{} is a refusal of a recorded event, which is an outcome",
                other.name()
            )
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    use wattle_formats::event::{Action, EventBody};
    use wattle_formats::keys::SigningKey;
    use wattle_formats::registration::ParticipantId;
    use wattle_market::interval::Timestamp;
    use wattle_market::units::Money;

    fn event(sequence: u64, reference_bytes: usize) -> SignedEvent {
        let key = SigningKey::from_seed(&[1; 32]);
        let body = EventBody {
            version: 0,
            author: key.public(),
            sequence,
            issued_at: Timestamp(0),
            action: Action::Deposit {
                participant: ParticipantId(1),
                amount: Money(1),
                reference: "x".repeat(reference_bytes),
            },
        };
        SignedEvent::sign(&Hash::ZERO, &body, &key)
    }

    #[test]
    fn resend_rounds_are_bounded_and_cover_every_pending_event() {
        let mut pending = PendingEvents::default();
        for sequence in 1..=30 {
            pending.insert(event(sequence, 40_000));
        }
        pending.mark_due();
        let mut sent = std::collections::BTreeSet::new();
        for _ in 0..3 {
            let round = pending.next_round();
            let bytes: usize = round.iter().flatten().map(Vec::len).sum();
            assert!(bytes <= RESEND_BYTES_MAX && !round.is_empty());
            assert!(round.iter().all(|message| message.len() == 1));
            sent.extend(round.into_iter().flatten());
        }
        assert_eq!(sent.len(), 30);
        let mut judged = std::collections::BTreeSet::new();
        for _ in 0..5 {
            judged.extend(pending.next_to_revalidate(7).iter().map(SignedEvent::hash));
        }
        assert_eq!(judged.len(), 30);
    }

    #[test]
    fn small_pending_events_are_forwarded_in_shared_messages() {
        let mut pending = PendingEvents::default();
        assert!(pending.next_round().is_empty());
        for sequence in 1..=300 {
            pending.insert(event(sequence, 10));
        }
        assert!(pending.next_round().is_empty(), "they were just sent");
        pending.mark_due();
        let round = pending.next_round();
        assert_eq!(round.len(), 2);
        assert_eq!(round[0].len(), FORWARD_EVENTS_MAX);
    }

    #[test]
    fn clients_waiting_for_an_event_are_limited_can_leave_and_are_answered_once() {
        let mut pending = PendingEvents::default();
        let event = event(1, 10);
        pending.insert(event.clone());
        pending.insert(event.clone());
        let room = CLIENTS_PER_EVENT_MAX as u64;
        assert!((0..room).all(|client| pending.wait(&event.hash(), ClientId(client))));
        assert!(!pending.wait(&event.hash(), ClientId(room)));
        pending.leave(ClientId(0));
        pending.leave(ClientId(0));
        pending.leave(ClientId(99));
        assert!(pending.wait(&event.hash(), ClientId(room)));
        let clients = pending.remove(&event.hash(), None).unwrap();
        assert_eq!(clients, (1..=room).map(ClientId).collect::<Vec<_>>());
        assert_eq!(pending.remove(&event.hash(), Some(4)), None);
        assert_eq!(
            (pending.len(), pending.bytes, pending.clients.len()),
            (0, 0, 0)
        );
    }

    #[test]
    fn pending_events_are_limited_by_total_bytes() {
        let mut pending = PendingEvents::default();
        assert!(pending.has_room(PENDING_BYTES_MAX));
        pending.insert(event(1, 10));
        assert!(!pending.has_room(PENDING_BYTES_MAX));
        assert!(pending.has_room(60_000));
    }

    #[test]
    fn every_unrecorded_rejection_is_classified_as_final_or_temporary() {
        let without_leaf = Rejection::ALL
            .iter()
            .filter(|rejection| rejection.code() < 100);
        let open: Vec<_> = without_leaf
            .filter(|rejection| !is_final(**rejection))
            .map(|r| r.name())
            .collect();
        let expected = [
            "unknown_key",
            "wrong_sequence",
            "quota_exceeded",
            "nodes_too_old",
        ];
        assert_eq!(open, expected);
    }
}
