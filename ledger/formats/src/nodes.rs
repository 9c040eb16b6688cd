//! The park's nodes: their keys and Raft membership.

use crate::keys::PublicKey;
use crate::registration::NodeId;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::point::BuildingId;

/// A node and its five distinct keys.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct NodeRecord {
    /// The Raft id, never reused.
    pub id: NodeId,
    /// The building the node stands in.
    pub building: BuildingId,
    /// Names the peer on the private network (libp2p identity).
    pub transport: PublicKey,
    /// Signs checkpoints as the log (signed-note type 0x01).
    pub log: PublicKey,
    /// Cosigns checkpoints (signed-note type 0x04).
    pub cosigner: PublicKey,
    /// Signs batch headers while the node leads.
    pub batch: PublicKey,
    /// Signs promise receipts.
    pub receipt: PublicKey,
}

impl NodeRecord {
    /// The node's keys with the name of what each is for.
    pub fn keys(&self) -> [(&'static str, PublicKey); 5] {
        [
            ("transport", self.transport),
            ("log", self.log),
            ("cosigner", self.cosigner),
            ("batch", self.batch),
            ("receipt", self.receipt),
        ]
    }
}

/// A node's Raft membership status.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum NodeStanding {
    /// Replicates the ledger without voting or cosigning.
    Learner,
    /// Votes and cosigns.
    Voter,
    /// Permanently removed. Its ID and keys cannot be reused.
    Removed,
}

/// A single-node membership change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct MemberChange {
    /// The node.
    pub node: NodeId,
    /// Its new status.
    pub standing: NodeStanding,
}

/// The Raft voters and learners.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
pub struct Membership {
    /// Voters, ids ascending.
    pub voters: Vec<NodeId>,
    /// Learners, ids ascending.
    pub learners: Vec<NodeId>,
    /// The index of the leaf that established this membership; 0 for the genesis.
    pub since: u64,
}

impl Membership {
    /// A node's status, or `None` if it is not a member.
    pub fn standing(&self, node: NodeId) -> Option<NodeStanding> {
        if self.voters.binary_search(&node).is_ok() {
            return Some(NodeStanding::Voter);
        }
        let learns = self.learners.binary_search(&node).is_ok();
        learns.then_some(NodeStanding::Learner)
    }

    /// Voters and learners.
    pub fn members(&self) -> impl Iterator<Item = NodeId> {
        self.voters.iter().chain(&self.learners).copied()
    }

    /// The membership after a change that is recorded at index `leaf`.
    #[must_use]
    pub fn after(&self, change: &MemberChange, leaf: u64) -> Membership {
        let MemberChange { node, standing } = *change;
        let with = |ids: &[NodeId], is_in: bool| {
            let mut ids: Vec<NodeId> = ids.iter().copied().filter(|id| *id != node).collect();
            if is_in {
                ids.push(node);
                ids.sort_unstable();
            }
            ids
        };
        Membership {
            voters: with(&self.voters, standing == NodeStanding::Voter),
            learners: with(&self.learners, standing == NodeStanding::Learner),
            since: leaf,
        }
    }
}

/// How many of `voters` must cosign a checkpoint: floor(2n/3) + 1.
pub fn seal_quorum(voters: usize) -> usize {
    voters * 2 / 3 + 1
}
