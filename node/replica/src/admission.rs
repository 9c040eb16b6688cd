//! Admission: validates events from clients and peers and forwards them to the leader.
//!
//! Outcomes reported to clients come from the local ledger, never from a leader's message.

use crate::input::{ClientId, UpcomingInput};
use crate::message::PeerMessage;
use crate::output::{Finding, Output, PendingEvent, Response, StoredReceipt, WriteBatch};
use crate::pending::is_final;
use crate::replica::Replica;
use crate::time::ClockAgreement;
use std::borrow::Cow;
use wattle_formats::edition::is_newer;
use wattle_formats::event::SignedEvent;
use wattle_formats::hash::Hash;
use wattle_formats::receipt::{Receipt, deadline};
use wattle_formats::registration::NodeId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;

/// The number of pending events revalidated per round, to catch key revocations. Each costs a
/// signature check.
const JUDGED_PER_ROUND: usize = 16;

impl Replica {
    /// Batch-verifies the event signatures in upcoming inputs. This is only an optimization and
    /// changes no response.
    pub fn look_ahead<'a>(&mut self, inputs: impl IntoIterator<Item = UpcomingInput<'a>>) {
        let is_leader = self.consensus.is_leader();
        let mut events = Vec::new();
        for input in inputs {
            match input {
                UpcomingInput::Submission(event) => events.push(Cow::Borrowed(event)),
                UpcomingInput::PeerMessage(bytes) if is_leader => {
                    events.extend(
                        PeerMessage::forwarded_events(bytes)
                            .into_iter()
                            .map(Cow::Owned),
                    );
                }
                UpcomingInput::PeerMessage(_) => {}
            }
        }
        self.ledger.check_ahead(events.iter().map(|event| &**event));
    }

    /// Answers a submission immediately, or stores its event and answers once the event is applied.
    pub(crate) fn on_submit(
        &mut self,
        now: Timestamp,
        client: ClientId,
        bytes: &[u8],
        wants_receipt: bool,
    ) {
        let event = match self.ledger.parse_event(bytes) {
            Ok(event) => event,
            Err(_) if is_newer(bytes) => {
                let nodes = vec![self.node];
                return self.outbox.reply(client, Response::TooOld { nodes });
            }
            Err(rejection) => return self.outbox.reply(client, Response::Refused(rejection)),
        };
        if let Some(response) = self.first_outcome(&event) {
            self.report_sequence_reuse(&event);
            return self.outbox.reply(client, response);
        }
        let hash = event.hash();
        if !self.pending.contains(&hash) {
            if let Err(response) = self.check_admission(now, &event) {
                return self.outbox.reply(client, response);
            }
            self.promise(&event);
        }
        if !self.pending.wait(&hash, client) {
            return self.outbox.reply(client, Response::Busy);
        }
        let receipt = wants_receipt.then(|| self.own_receipt(now, &event));
        self.outbox.push(Output::Promise { client, receipt });
    }

    /// This node's receipt for a pending event. It is signed and stored on the first request.
    fn own_receipt(&mut self, now: Timestamp, event: &SignedEvent) -> Vec<u8> {
        let first = self.pending.receipts(&event.hash()).first();
        if let Some(own) = first.filter(|receipt| receipt.body().node == self.node) {
            return own.bytes().to_vec();
        }
        let receipt = self.sign_receipt(now, event);
        let bytes = receipt.bytes().to_vec();
        self.outbox.persist(WriteBatch {
            receipts_added: vec![stored_receipt(&receipt)],
            ..WriteBatch::default()
        });
        self.pending.keep(receipt, self.node);
        bytes
    }

    fn sign_receipt(&self, now: Timestamp, event: &SignedEvent) -> Receipt {
        // Deadlines are checked against ledger time, so an earlier one could never be met.
        let now = match self.fit(now) {
            ClockAgreement::Behind => self.ledger_time(),
            _ => now,
        };
        let until = deadline(&event.body().action, now, self.promise_ms);
        let park = self.ledger.genesis().park();
        Receipt::sign(park, (self.node, &self.receipt_key), event, (now, until))
    }

    fn check_admission(&self, now: Timestamp, event: &SignedEvent) -> Result<(), Response> {
        if self.is_window_full() {
            return Err(Response::Full);
        }
        if self.leader().is_none() || self.quarantine.is_some() || self.is_clock_outvoted() {
            return Err(Response::NoLeader);
        }
        if !self.pending.has_room(event.bytes().len()) {
            return Err(Response::Busy);
        }
        let judged = self.ledger.judge_at(event.bytes(), now);
        judged.map_err(Response::Refused)?;
        if self.must_wait(&event.body().action, now) {
            return Err(Response::TimeHeld);
        }
        match self.too_old_for(event) {
            nodes if nodes.is_empty() => Ok(()),
            nodes => Err(Response::TooOld { nodes }),
        }
    }

    fn promise(&mut self, event: &SignedEvent) {
        let stored = PendingEvent {
            event: event.bytes().to_vec(),
        };
        self.outbox.persist(WriteBatch {
            pending_added: vec![stored],
            ..WriteBatch::default()
        });
        self.pending.insert(event.clone());
        match self.leader() {
            Some(leader) if leader == self.node => self.queue.insert(event),
            Some(leader) => {
                let events = vec![event.bytes().to_vec()];
                self.outbox.send(leader, &PeerMessage::Forward { events });
            }
            None => panic!("an event is promised only while a leader is known"),
        }
    }

    /// Queues events forwarded by a peer. Those that cannot be recorded now are dropped, because
    /// the peer resends them while they are pending. The leader issues a receipt only for a resent
    /// event that is still queued: most are recorded before then, and the log is better proof.
    pub(crate) fn on_forward(&mut self, now: Timestamp, from: NodeId, events: &[Vec<u8>]) {
        if !self.consensus.is_leader() {
            return;
        }
        let mut receipts = Vec::new();
        for bytes in events {
            let Ok(event) = self.ledger.parse_event(bytes) else {
                continue;
            };
            if self.first_outcome(&event).is_some() {
                self.report_sequence_reuse(&event);
                continue;
            }
            if self.queue.contains(&event.hash()) {
                receipts.push(self.sign_receipt(now, &event).bytes().to_vec());
            } else if self.ledger.judge_at(bytes, now).is_ok() && self.may_order(&event) {
                self.queue.insert(&event);
            }
        }
        if !receipts.is_empty() {
            self.outbox.send(from, &PeerMessage::Receipts { receipts });
        }
    }

    /// Verifies and stores a leader's receipts, ignoring those for events this node does not hold.
    pub(crate) fn on_receipts(&mut self, from: NodeId, receipts: &[Vec<u8>]) -> Result<(), String> {
        let park = self.ledger.genesis().park();
        for bytes in receipts {
            let receipt = Receipt::parse(bytes).map_err(|error| error.to_string())?;
            if receipt.body().node != from {
                return Err(format!(
                    "the receipt was issued by a different node, {}",
                    receipt.body().node
                ));
            }
            let Some(event) = self.pending.event(&receipt.body().event) else {
                continue;
            };
            if self.ledger.node(from).is_none() {
                // The sender's key is unknown until this node has applied its registration.
                continue;
            }
            receipt
                .verify(park, self.ledger.members().records(), event)
                .map_err(|error| error.to_string())?;
            let stored = stored_receipt(&receipt);
            if self.pending.keep(receipt, self.node) {
                self.outbox.keep_later(stored);
            }
        }
        Ok(())
    }

    /// Forwards the next round of pending events to the leader. A leader queues all of its own.
    pub(crate) fn forward_pending(&mut self) {
        match self.leader() {
            Some(leader) if leader == self.node => {
                for event in self.pending.events() {
                    self.queue.insert(event);
                }
            }
            Some(leader) => {
                for events in self.pending.next_round() {
                    self.outbox.send(leader, &PeerMessage::Forward { events });
                }
            }
            None => {}
        }
    }

    /// Revalidates some pending events and resolves those that are already recorded or never can
    /// be, for example because the sequence number is taken or the key is revoked.
    pub(crate) fn revalidate_pending(&mut self) {
        for event in self.pending.next_to_revalidate(JUDGED_PER_ROUND) {
            self.report_sequence_reuse(&event);
            let response = match self.ledger.judge(event.bytes()) {
                Ok(_) => self.first_outcome(&event),
                Err(rejection) => is_final(rejection).then_some(Response::Refused(rejection)),
            };
            if let Some(response) = response {
                self.queue.remove(&event.hash());
                self.resolve_pending(&event.hash(), &response);
            }
        }
    }

    /// Removes a pending event and answers its clients. If it was applied, its receipts stay
    /// available until it is sealed.
    pub(crate) fn resolve_pending(&mut self, event: &Hash, response: &Response) {
        let leaf = match response {
            Response::Committed { leaf, .. } => Some(*leaf),
            _ => None,
        };
        let Some(clients) = self.pending.remove(event, leaf) else {
            return;
        };
        for client in clients {
            self.outbox.reply(client, response.clone());
        }
        if leaf.is_none() {
            self.outbox.forget_later(*event);
        }
    }

    /// Discards the receipts of applied events that have been sealed.
    pub(crate) fn forget_sealed(&mut self) {
        let sealed = self.sealing.sealed();
        let sealed = sealed.map_or(0, |sealed| sealed.checkpoint.size());
        for event in self.pending.take_outdated(sealed) {
            self.outbox.forget_later(event);
        }
    }

    /// Reports double-signing if a different event is recorded with the same key and sequence
    /// number. The two signatures are the evidence, so the new one is verified first.
    pub(crate) fn report_sequence_reuse(&mut self, event: &SignedEvent) {
        let body = event.body();
        let Some(recorded) = self.ledger.outcome(&body.author, body.sequence) else {
            return;
        };
        let is_other = recorded.event != event.hash();
        if is_other && event.verify(&self.ledger.genesis().park()).is_ok() {
            let finding = Finding::SequenceUsed {
                leaf: recorded.leaf,
                event: Box::new(event.clone()),
            };
            self.outbox.push(Output::Found(finding));
        }
    }

    /// The event's recorded outcome, or a rejection if another event took its sequence number.
    fn first_outcome(&self, event: &SignedEvent) -> Option<Response> {
        let body = event.body();
        let recorded = self.ledger.outcome(&body.author, body.sequence)?;
        if recorded.event != event.hash() {
            return Some(Response::Refused(Rejection::SequenceUsed));
        }
        Some(Response::Committed {
            event: recorded.event,
            leaf: recorded.leaf,
            outcome: recorded.outcome.clone(),
        })
    }
}

fn stored_receipt(receipt: &Receipt) -> StoredReceipt {
    StoredReceipt {
        event: receipt.body().event,
        node: receipt.body().node,
        receipt: receipt.bytes().to_vec(),
    }
}
