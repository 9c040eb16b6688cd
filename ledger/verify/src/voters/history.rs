//! The sets of voters that a ledger has had, in order.

use serde::Serialize;
use wattle_formats::entry::Entry;
use wattle_formats::genesis::Genesis;
use wattle_formats::nodes::MemberChange;
use wattle_formats::registration::NodeId;
use wattle_state::ledger::Ledger;

/// The voters from one entry on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct VoterSet {
    /// The entry that established them.
    pub entry: u64,
    /// The step that did so. A restore and the first set have none.
    pub change: Option<MemberChange>,
    /// The voters.
    pub voters: Vec<NodeId>,
}

/// The voters at a starting point, and after each later change. It checks nothing itself.
#[derive(Debug, Clone, Default)]
pub struct VoterHistory(Vec<VoterSet>);

impl VoterHistory {
    pub(crate) fn found(genesis: &Genesis) -> VoterHistory {
        let founders = genesis.body().nodes.iter().map(|node| node.id);
        let mut history = VoterHistory::default();
        history.push(0, None, founders.collect());
        history
    }

    /// Adds the voters that a ledger has now, for a reader that skips its entries.
    pub fn skip_to(&mut self, ledger: &Ledger) {
        let membership = ledger.members().membership();
        self.push(membership.since, None, membership.voters);
    }

    /// Applies the next entry.
    pub fn take(&mut self, index: u64, entry: &Entry) {
        match entry {
            Entry::Genesis(signed) if index == 0 => {
                if let Ok(genesis) = Genesis::parse(signed) {
                    *self = VoterHistory::found(&genesis);
                }
            }
            Entry::Voters { change, voters, .. } => self.push(index, Some(*change), voters.clone()),
            Entry::Recovery(request) => {
                let restore = request.operation.restore();
                if let Some(restore) = restore.filter(|restore| restore.size == index) {
                    let voters = restore.voters.iter().map(|node| node.id);
                    self.push(index, None, voters.collect());
                }
            }
            _ => {}
        }
    }

    fn push(&mut self, entry: u64, change: Option<MemberChange>, voters: Vec<NodeId>) {
        if self.0.last().is_none_or(|last| last.voters != voters) {
            self.0.push(VoterSet {
                entry,
                change,
                voters,
            });
        }
    }

    pub(crate) fn sets(&self) -> &[VoterSet] {
        &self.0
    }

    /// The entry from which all of these nodes first voted at the same time.
    pub(crate) fn first_together(&self, nodes: &[NodeId]) -> Option<u64> {
        let has_all = |set: &&VoterSet| nodes.iter().all(|node| set.voters.contains(node));
        self.0.iter().find(has_all).map(|set| set.entry)
    }
}
