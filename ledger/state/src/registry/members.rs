//! The park's registered nodes, their desired roles and the current Raft membership.
//!
//! Founding nodes come from the genesis and get rows only when they change, so a park that never
//! changes its voters stores no membership rows.

use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::table_number;
use bincode::{Decode, Encode};
use wattle_formats::edition::FIRST_RECORDED;
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::{MEMBERS_MAX, NODES_MAX, VOTERS_MAX};
use wattle_formats::nodes::{MemberChange, Membership, NodeRecord, NodeStanding};
use wattle_formats::registration::NodeId;
use wattle_formats::rejection::Rejection;
use wattle_ordered::Set;

/// A node that was registered after the founding.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct RegisteredNode {
    /// The node and its keys.
    pub record: NodeRecord,
    /// Index of the leaf that registered it.
    pub leaf: u64,
}

/// Registered nodes, the Raft membership and the recorded edition.
#[derive(Debug, Clone)]
pub struct Members {
    founding: Vec<NodeRecord>,
    registered: Table<NodeId, RegisteredNode>,
    wanted: Table<NodeId, NodeStanding>,
    present: Table<(), Membership>,
    edition: Table<(), u32>,
}

parts!(Members { registered, wanted, present, edition } beside { founding });

impl Members {
    pub(crate) fn found(genesis: &Genesis) -> Members {
        Members {
            founding: genesis.body().nodes.clone(),
            registered: Table::new(table_number::REGISTERED_NODES),
            wanted: Table::new(table_number::NODE_STANDINGS),
            present: Table::new(table_number::MEMBERSHIP),
            edition: Table::new(table_number::EDITION),
        }
    }

    /// Checks that there are one to seven voters, that all members are registered, and that node
    /// IDs and keys are unique.
    pub(crate) fn check(&self) -> Result<(), RowError> {
        let Membership {
            voters, learners, ..
        } = self.membership();
        let are_nodes = |ids: &[NodeId]| {
            ids.is_sorted_by(|a, b| a < b) && ids.iter().all(|id| self.node(*id).is_some())
        };
        let in_bounds = (1..=VOTERS_MAX).contains(&voters.len());
        if !in_bounds || !are_nodes(&voters) || !are_nodes(&learners) {
            return Err(RowError::Missing("one to seven registered voters"));
        }
        let few = learners.len() <= MEMBERS_MAX && self.registered.len() <= NODES_MAX;
        require(table_number::MEMBERSHIP, few, "has too many members")?;

        let mut ids: Set<NodeId> = self.founding.iter().map(|record| record.id).collect();
        let mut keys: Set<PublicKey> = Set::new();
        let mut is_new = |record: &NodeRecord| {
            let own = record.keys();
            own.iter().all(|(_, key)| keys.insert(*key))
        };
        let founded = self.founding.iter().all(&mut is_new);
        let table = table_number::REGISTERED_NODES;
        require(table, founded, "has initial nodes that share a key")?;

        for (id, row) in self.registered.iter() {
            let own = row.record.keys();
            let holds = row.record.id == *id
                && ids.insert(*id)
                && own.iter().all(|(_, key)| key.check().is_ok())
                && is_new(&row.record);
            require(table, holds, "has a mismatched ID or duplicate key")?;
        }
        Ok(())
    }

    /// Every node that ever was one of the park's, removed ones included.
    pub fn records(&self) -> impl Iterator<Item = &NodeRecord> {
        let registered = self.registered.iter().map(|(_, row)| &row.record);
        self.founding.iter().chain(registered)
    }

    /// Looks up a node by ID, including removed nodes.
    pub fn node(&self, id: NodeId) -> Option<&NodeRecord> {
        self.records().find(|record| record.id == id)
    }

    /// Nodes that were registered after the founding.
    pub fn registered(&self) -> &Table<NodeId, RegisteredNode> {
        &self.registered
    }

    /// The membership status that the registrar has requested for a node, or `None` for an unknown
    /// ID.
    pub fn wanted(&self, id: NodeId) -> Option<NodeStanding> {
        let unchanged = || {
            if self.registered.contains(&id) {
                return Some(NodeStanding::Learner);
            }
            let is_founding = self.founding.iter().any(|record| record.id == id);
            is_founding.then_some(NodeStanding::Voter)
        };
        self.wanted.get(&id).copied().or_else(unchanged)
    }

    /// The current Raft voters and learners.
    pub fn membership(&self) -> Membership {
        let founding = || Membership {
            voters: self.founding.iter().map(|record| record.id).collect(),
            learners: Vec::new(),
            since: 0,
        };
        self.present.get(&()).cloned().unwrap_or_else(founding)
    }

    /// A node's current standing, unless it is not a member.
    pub fn standing(&self, node: NodeId) -> Option<NodeStanding> {
        match self.present.get(&()) {
            Some(membership) => membership.standing(node),
            None => {
                let is_founder = self.founding.iter().any(|founder| founder.id == node);
                is_founder.then_some(NodeStanding::Voter)
            }
        }
    }

    /// The records of the current voters, sorted by ID.
    pub fn voters(&self) -> Vec<NodeRecord> {
        let voters = self.membership().voters;
        let record = |id: &NodeId| self.node(*id).expect("a voter was registered").clone();
        voters.iter().map(record).collect()
    }

    /// A node's record, if it is currently a voter.
    pub fn voter(&self, id: NodeId) -> Option<&NodeRecord> {
        let votes = self.standing(id) == Some(NodeStanding::Voter);
        if votes { self.node(id) } else { None }
    }

    /// Whether a node has or ever had this key.
    pub(crate) fn has_key(&self, key: &PublicKey) -> bool {
        self.records()
            .any(|record| record.keys().iter().any(|(_, own)| own == key))
    }

    /// Whether a node is a member, or is due to become one.
    pub fn is_in(&self, node: NodeId) -> bool {
        let wanted = self.wanted(node);
        let shall_be = wanted.is_some_and(|wanted| wanted != NodeStanding::Removed);
        shall_be || self.standing(node).is_some()
    }

    /// The changes toward the desired membership that are allowed now. Removals come first, so that
    /// a dead node is gone before it is replaced, then new or demoted learners, then promotions.
    pub fn steps(&self) -> Vec<MemberChange> {
        let now = self.membership();
        let step = |standing| move |node| MemberChange { node, standing };
        let wants = |id: &NodeId, standing| self.wanted(*id) == Some(standing);
        let ids = || self.records().map(|record| record.id);
        let is = |id: &NodeId, standing: Option<NodeStanding>| now.standing(*id) == standing;
        let removed = ids()
            .filter(|id| wants(id, NodeStanding::Removed) && !is(id, None))
            .map(step(NodeStanding::Removed));
        let learners = ids()
            .filter(|id| match now.standing(*id) {
                None => !wants(id, NodeStanding::Removed),
                Some(NodeStanding::Voter) => wants(id, NodeStanding::Learner),
                Some(_) => false,
            })
            .map(step(NodeStanding::Learner));
        let voters = ids()
            .filter(|id| wants(id, NodeStanding::Voter) && is(id, Some(NodeStanding::Learner)))
            .map(step(NodeStanding::Voter));
        let mut steps: Vec<MemberChange> = removed.chain(learners).chain(voters).collect();
        steps.retain(|step| (1..=VOTERS_MAX).contains(&now.after(step, 0).voters.len()));
        steps
    }

    /// Applies a membership change. Returns `None`, and changes nothing, unless `steps` lists it.
    pub(crate) fn take_step(&mut self, change: &MemberChange, leaf: u64) -> Option<Membership> {
        if !self.steps().contains(change) {
            return None;
        }
        let membership = self.membership().after(change, leaf);
        self.present.insert((), membership.clone());
        Some(membership)
    }

    /// Checks that a node ID is in range and unused.
    pub(crate) fn check_id(&self, id: NodeId) -> Result<(), Rejection> {
        if id.0 == 0 || id.0 > NODE_ID_MAX {
            return Err(Rejection::NodeIdInvalid);
        }
        if self.node(id).is_some() {
            return Err(Rejection::NodeIdTaken);
        }
        Ok(())
    }

    /// Registers a node as a learner. Its id is new and its keys are unused, which the caller has
    /// checked.
    pub(crate) fn register(&mut self, record: &NodeRecord, leaf: u64) -> Result<(), Rejection> {
        let distinct: Set<PublicKey> = record.keys().iter().map(|(_, key)| *key).collect();
        if distinct.len() < record.keys().len() {
            return Err(Rejection::KeyTaken);
        }
        let is_in = |record: &&NodeRecord| self.wanted(record.id) != Some(NodeStanding::Removed);
        let in_all = self.records().count();
        if in_all >= NODES_MAX || self.records().filter(is_in).count() >= MEMBERS_MAX {
            return Err(Rejection::TooManyNodes);
        }
        let record = record.clone();
        self.registered
            .insert(record.id, RegisteredNode { record, leaf });
        Ok(())
    }

    /// Removes every node and installs new voters, which the caller has checked.
    pub(super) fn replace_all(&mut self, voters: &[NodeRecord], leaf: u64) {
        for id in self.records().map(|record| record.id).collect::<Vec<_>>() {
            self.wanted.insert(id, NodeStanding::Removed);
        }
        for record in voters.iter().cloned() {
            self.wanted.insert(record.id, NodeStanding::Voter);
            self.registered
                .insert(record.id, RegisteredNode { record, leaf });
        }
        let voters = voters.iter().map(|record| record.id).collect();
        self.present.insert(
            (),
            Membership {
                voters,
                learners: Vec::new(),
                since: leaf,
            },
        );
    }

    /// The last edition that the registrar recorded, or 0.
    pub fn edition(&self) -> u32 {
        self.edition.get(&()).copied().unwrap_or(0)
    }

    pub(crate) fn set_edition(&mut self, edition: u32) -> Result<(), Rejection> {
        if edition <= self.edition() || edition < FIRST_RECORDED {
            return Err(Rejection::EditionNotNewer);
        }
        self.edition.insert((), edition);
        Ok(())
    }

    /// Sets a node's desired role.
    pub(crate) fn set_standing(
        &mut self,
        node: NodeId,
        standing: NodeStanding,
    ) -> Result<(), Rejection> {
        let before = self.wanted(node).ok_or(Rejection::UnknownNode)?;
        if before == NodeStanding::Removed {
            return Err(Rejection::NodeRemoved);
        }
        if before == standing {
            return Err(Rejection::StandingUnchanged);
        }
        let others = self.records().filter(|record| {
            record.id != node && self.wanted(record.id) == Some(NodeStanding::Voter)
        });
        let voters = others.count() + usize::from(standing == NodeStanding::Voter);
        if voters == 0 {
            return Err(Rejection::LastVoter);
        }
        if voters > VOTERS_MAX {
            return Err(Rejection::TooManyVoters);
        }
        self.wanted.insert(node, standing);
        Ok(())
    }
}

/// The largest node ID: exact as a 64-bit float, and far below the IDs that Raft reserves.
const NODE_ID_MAX: u64 = 1 << 53;
