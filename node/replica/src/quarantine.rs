//! A node whose log a leader has shown to be incomplete or contradicted stays out of elections.
//!
//! Raft is safe only if voters remember what they acknowledged. The node still accepts entries, and
//! the quarantine ends if a leader manages to bring it up to date.
//!
//! A voter that forgot a term can help elect a second leader for it. Raft then sees no conflict
//! between the logs, so nodes also compare their root hashes.

use crate::guard::GuardError;
use crate::message::PeerMessage;
use crate::replica::Replica;
use wattle_formats::codec;
use wattle_formats::hash::Hash;
use wattle_formats::registration::NodeId;
use wattle_ordered::Map;

/// Roots travel as introductions, which older nodes ignore.
const ROOT_DOMAIN: &[u8] = b"wattle/root-check/v0\n";
/// No further entries can repair a ledger with a different root.
const DIVERGED: Quarantine = Quarantine {
    is_contradicted: true,
    index: u64::MAX,
    term: u64::MAX,
};

/// The Raft index at which each peer's root last matched this node's, and first differed.
#[derive(Debug, Default)]
pub(crate) struct PeerRoots {
    matched: Map<NodeId, u64>,
    differed: Map<NodeId, u64>,
}

/// Why a node neither votes nor reports itself ready.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Quarantine {
    /// Whether a leader contradicted a committed entry. Otherwise acknowledged entries are missing.
    pub is_contradicted: bool,
    /// It ends when the node has committed this Raft index.
    pub index: u64,
    /// It also ends when the node has committed an entry of a later term than this.
    pub term: u64,
}

impl Replica {
    /// To be stored whenever it has changed.
    pub fn quarantine(&self) -> Option<Quarantine> {
        self.quarantine
    }

    /// Starts comparing roots with peers, and continues the stored [`Replica::quarantine`].
    pub fn guard_log(&mut self, quarantine: Option<Quarantine>) {
        self.quarantine = quarantine;
        self.peer_roots = Some(PeerRoots::default());
        self.leader_commit = None;
    }

    pub(crate) fn report_root(&mut self) {
        if self.peer_roots.is_some() && self.catch_up.is_none() {
            self.announce(
                ROOT_DOMAIN,
                &codec::encode(&(self.applied, self.ledger.root())),
            );
        }
    }

    /// Sends a report to all peers, unless this node is not a member.
    pub(crate) fn announce(&mut self, domain: &[u8], report: &[u8]) {
        if self.ledger.members().is_in(self.node) {
            let message = PeerMessage::Introduction {
                registration: [domain, report].concat(),
            };
            for peer in &self.peers {
                self.outbox.send(peer.id, &message);
            }
        }
    }

    pub(crate) fn on_root_report(&mut self, from: NodeId, introduction: &[u8]) {
        let report = introduction
            .strip_prefix(ROOT_DOMAIN)
            .map(codec::decode::<(u64, Hash)>);
        let (Some(roots), Some(Ok((index, root)))) = (&mut self.peer_roots, report) else {
            return;
        };

        if self.consensus.leader() == Some(from) {
            self.leader_commit = self.leader_commit.max(Some(index));
        }
        if index != self.applied || self.catch_up.is_some() {
            return;
        }

        if root == self.ledger.root() {
            roots.matched.insert(from, index);
            roots.differed.remove(&from);
        } else if !roots.differed.contains_key(&from) {
            roots.differed.insert(from, index);
        }

        let voters = &self.consensus.roster().voters;
        let is_majority = |count: usize| 2 * count > voters.len();
        let since = roots.differed.values().max().unwrap_or(&index);
        let agrees = |id: &&NodeId| **id == self.node || roots.matched.get(id) >= Some(since);
        let differs = |id: &NodeId| roots.differed.contains_key(id);
        let is_contradicted = self.consensus.leader().as_ref().is_some_and(differs)
            || is_majority(voters.iter().filter(|id| differs(id)).count());

        if is_majority(voters.iter().filter(agrees).count()) {
            self.quarantine.take_if(|open| *open == DIVERGED);
        } else if is_contradicted && self.quarantine.replace(DIVERGED).is_none() {
            self.consensus.resign();
        }
    }

    /// The guard has rejected a message of `term`.
    pub(crate) fn on_rejected(&mut self, from: NodeId, term: u64, error: GuardError) {
        let (is_contradicted, index) = match error {
            GuardError::CommitBeyondLog { commit, .. } => (false, commit),
            GuardError::ContradictsCommitted { .. } => (true, self.commit_index() + 1),
            _ => return,
        };
        // One faulty voter must not be able to silence nodes that have a working leader.
        let has_other_leader = self.is_current() && self.leader() != Some(from);
        if !has_other_leader && self.quarantine.is_none() {
            self.quarantine = Some(Quarantine {
                is_contradicted,
                index,
                term,
            });
            self.consensus.resign();
        }
    }

    pub(crate) fn review_quarantine(&mut self) {
        let index = self.commit_index();
        let consensus = &self.consensus;
        self.quarantine
            .take_if(|open| index >= open.index || consensus.entry_term(index) > Some(open.term));
    }
}
