//! Tracks the edition that each node supports, to keep rolling upgrades safe.
//!
//! A node drops actions that it does not know, which would make its ledger diverge. An event of a
//! later edition is therefore accepted only once every registered node has announced support for
//! it. A node that announces nothing runs the first release or is offline.
//!
//! Once the ledger has reached an edition, its actions are accepted without asking again. A node
//! that joins later must support it, and a node that does not stops.

use crate::message::PeerMessage;
use crate::output::{Alarm, Output};
use crate::replica::Replica;
use wattle_formats::batch::Batch;
use wattle_formats::edition::{Editions, FIRST_RECORDED, newer_author};
use wattle_formats::event::SignedEvent;
use wattle_formats::nodes::{MemberChange, NodeStanding};
use wattle_formats::registration::{NodeId, Role};
use wattle_ordered::{Map, Set};

/// The editions supported by this node and its peers.
#[derive(Debug)]
pub(crate) struct EditionTracker {
    own: Editions,
    /// The edition that each peer has announced since it last connected.
    announced: Map<NodeId, u32>,
    /// Nodes whose last announcement was at least [`FIRST_RECORDED`].
    upgraded: Set<NodeId>,
    /// Nodes whose membership change awaits an upgrade, with the ticks spent waiting.
    waiting: Map<NodeId, usize>,
}

impl EditionTracker {
    pub(crate) fn new(own: Editions) -> EditionTracker {
        EditionTracker {
            own,
            announced: Map::new(),
            upgraded: Set::new(),
            waiting: Map::new(),
        }
    }

    /// Records a peer's announced edition.
    pub(crate) fn record_edition(&mut self, node: NodeId, edition: u32) {
        self.announced.insert(node, edition);
        if edition >= FIRST_RECORDED {
            self.upgraded.insert(node);
        } else {
            self.upgraded.remove(&node);
        };
    }

    /// Forgets a disconnected peer's edition, because it may return with a different binary.
    pub(crate) fn forget(&mut self, node: NodeId) {
        self.announced.remove(&node);
    }

    fn supports_edition(&self, node: NodeId, edition: u32) -> bool {
        // An offline node may be rolled back, but only by one release.
        let least = if self.upgraded.contains(&node) {
            FIRST_RECORDED - 1
        } else {
            0
        };
        self.announced.get(&node).copied().unwrap_or(least) >= edition
    }
}

impl Replica {
    /// Announces this node's edition, unless the node has been removed. Edition 0 is not announced,
    /// because peers assume it by default.
    pub(crate) fn announce_edition(&mut self) {
        let own = self.programs.own.newest();
        let is_removed =
            self.ledger.node(self.node).is_some() && !self.ledger.members().is_in(self.node);
        if own == 0 || is_removed {
            return;
        }
        let message = PeerMessage::edition(own);
        for peer in &self.peers {
            self.outbox.send(peer.id, &message);
        }
    }

    /// Whether a node is this one, or has announced its edition since it last connected.
    pub fn has_heard(&self, node: NodeId) -> bool {
        node == self.node || self.programs.announced.contains_key(&node)
    }

    /// The registered nodes that are not known to support an event.
    pub(crate) fn too_old_for(&self, event: &SignedEvent) -> Vec<NodeId> {
        let needed = self.programs.own.of_event(event);
        if needed == 0 || needed <= self.edition() {
            return Vec::new();
        }
        if needed > self.programs.own.newest() {
            return vec![self.node];
        }
        let members = self.ledger.members();
        let registered = members.records().map(|record| record.id);
        let others = registered.filter(|id| *id != self.node && members.is_in(*id));
        let old = others.filter(|id| !self.programs.supports_edition(*id, needed));
        old.collect()
    }

    /// Whether the leader may order an event that a peer has promised. The peer checked every node,
    /// so one that went offline since is no objection. Otherwise the event would block its key,
    /// and with it the removal of that node.
    pub(crate) fn may_order(&self, event: &SignedEvent) -> bool {
        self.too_old_for(event)
            .iter()
            .all(|node| !self.has_heard(*node))
    }

    /// The park's edition.
    pub fn edition(&self) -> u32 {
        self.ledger.edition(self.programs.own)
    }

    /// Stops the node if the ledger has recorded an edition that it does not support.
    pub(crate) fn check_edition(&mut self) {
        if self.ledger.members().edition() > self.programs.own.newest() {
            self.stop_as_too_old();
        }
    }

    /// Stops the node if it dropped an office's event that a newer version would record. Other keys
    /// cannot stop it: their new actions follow a rule set that the registrar activates first.
    pub(crate) fn check_dropped(&mut self, batch: &[u8]) {
        let park = self.ledger.genesis().park();
        let keys = self.ledger.state().registry.keys();
        let events = Batch::decode(batch)
            .map(|batch| batch.events)
            .unwrap_or_default();
        let mut newer = events.iter().filter_map(|event| newer_author(event, &park));
        let is_recordable = |(author, sequence)| {
            keys.get(&author).is_some_and(|key| {
                matches!(key.role, Role::Registrar | Role::Treasurer)
                    && key.revoked.is_none()
                    && sequence == key.sequence + 1
            })
        };
        if newer.any(is_recordable) {
            self.stop_as_too_old();
        }
    }

    fn stop_as_too_old(&mut self) {
        let reason = format!(
            "the ledger is too new for this binary, which supports edition {}; upgrade wattled \
             and restart it with the same data",
            self.programs.own.newest()
        );
        self.outbox.push(Output::Stop { reason });
    }

    /// Whether a node that is joining or being promoted supports the park's edition. Called at most
    /// once per tick for each change, and raises an alarm if the wait lasts two election timeouts.
    pub(crate) fn can_follow(&mut self, step: &MemberChange) -> bool {
        let standing = self.ledger.members().standing(step.node);
        let goes_on = standing.is_some() && step.standing != NodeStanding::Voter;
        let can = goes_on
            || step.node == self.node
            || self.programs.supports_edition(step.node, self.edition());
        if can {
            self.programs.waiting.remove(&step.node);
            return true;
        }
        // Nodes announce their edition once per election timeout, so allow two.
        let ticks = self.programs.waiting.entry(step.node).or_default();
        *ticks += 1;
        if *ticks == 2 * self.election_ticks {
            let node = step.node;
            self.outbox.alarm(Alarm::ProgramTooOld { node });
        }
        false
    }
}
