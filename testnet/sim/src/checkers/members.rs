//! The voters change only as the registrar has signed, one step at a time.
//!
//! This checker derives the membership from the leaves, independently of the ledger.

use crate::failure::Failure;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::genesis::Genesis;
use wattle_formats::limits::VOTERS_MAX;
use wattle_formats::nodes::{MemberChange, NodeStanding};
use wattle_formats::registration::NodeId;
use wattle_ordered::{Map, Set};

/// The membership according to the leaves read so far.
#[derive(Debug)]
pub(crate) struct Members {
    voters: Set<NodeId>,
    learners: Set<NodeId>,
    /// The registrar's latest requested status for each node.
    wanted: Map<NodeId, NodeStanding>,
    read: usize,
}

impl Members {
    /// A checker for a park.
    pub(crate) fn new(genesis: &Genesis) -> Members {
        let voters: Set<NodeId> = genesis.body().nodes.iter().map(|node| node.id).collect();
        Members {
            wanted: voters.iter().map(|id| (*id, NodeStanding::Voter)).collect(),
            voters,
            learners: Set::new(),
            read: 0,
        }
    }

    /// Reads the new leaves.
    ///
    /// # Errors
    /// If the registrar did not request a step, or the recorded voters and learners differ from the
    /// previous ones by anything but that step.
    pub(crate) fn read(&mut self, leaves: &[Vec<u8>]) -> Result<(), Failure> {
        for (index, leaf) in leaves.iter().enumerate().skip(self.read) {
            self.read = index + 1;
            match Entry::decode(leaf) {
                Ok(Entry::Event { signed, outcome }) if outcome == [0] => self.event(&signed),
                Ok(Entry::Voters {
                    change,
                    voters,
                    learners,
                }) => {
                    if let Err(what) = self.step(&change, voters.as_slice(), learners.as_slice()) {
                        return Err(Failure::correctness(
                            "members",
                            format!("leaf {index}: {what}"),
                        ));
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn event(&mut self, signed: &[u8]) {
        let Ok(event) = SignedEvent::parse(signed) else {
            return;
        };
        match &event.body().action {
            Action::RegisterNode(record) => {
                self.wanted.insert(record.id, NodeStanding::Learner);
            }
            Action::SetNodeStanding { node, standing } => {
                self.wanted.insert(*node, *standing);
            }
            _ => {}
        }
    }

    fn step(
        &mut self,
        change: &MemberChange,
        voters: &[NodeId],
        learners: &[NodeId],
    ) -> Result<(), String> {
        let MemberChange { node, standing } = *change;
        let wanted = self.wanted.get(&node).copied();
        // A prospective voter becomes a learner first.
        let is_on_its_way = wanted == Some(NodeStanding::Voter)
            && standing == NodeStanding::Learner
            && !self.voters.contains(&node);
        if wanted != Some(standing) && !is_on_its_way {
            return Err(format!(
                "node {node} becomes {standing:?}, the registrar wants {wanted:?}"
            ));
        }
        self.voters.remove(&node);
        self.learners.remove(&node);
        match standing {
            NodeStanding::Voter => self.voters.insert(node),
            NodeStanding::Learner => self.learners.insert(node),
            NodeStanding::Removed => false,
        };
        let is_said = self.voters.iter().eq(voters) && self.learners.iter().eq(learners);
        if !is_said || !(1..=VOTERS_MAX).contains(&voters.len()) {
            return Err(format!(
                "voters {voters:?} and learners {learners:?}, by the steps they are {:?} and {:?}",
                self.voters, self.learners
            ));
        }
        Ok(())
    }
}
