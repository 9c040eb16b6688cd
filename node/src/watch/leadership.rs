//! Logs leader elections and losses.

use std::time::{Duration, Instant};
use wattle_formats::registration::NodeId;

/// The most changes logged per [`PERIOD`], so that a flapping network cannot fill the disk.
const CHANGES_MAX: usize = 20;
const PERIOD: Duration = Duration::from_secs(3_600);

/// The leadership changes logged so far.
#[derive(Debug, Default)]
pub(super) struct Leadership {
    told: Option<(u64, NodeId)>,
    is_lost: bool,
    /// When the present period began, and how many changes it has had.
    period: Option<(Instant, usize)>,
}

#[derive(Debug, PartialEq, Eq)]
enum LeaderChange {
    Leads(NodeId),
    Lost(NodeId),
}

impl Leadership {
    pub(super) fn observe_leader(&mut self, term: u64, leader: Option<NodeId>, at: Instant) {
        let Some(news) = self.leader_change(term, leader) else {
            return;
        };
        let (began, before) = match self.period {
            Some((began, count)) if at.duration_since(began) < PERIOD => (began, count),
            _ => (at, 0),
        };
        self.period = Some((began, before + 1));
        if before > CHANGES_MAX {
            return;
        }
        if before == CHANGES_MAX {
            tracing::warn!(
                term,
                "frequent leader changes, suppressing further messages this hour; check the \
                 network between the nodes"
            );
            return;
        }
        match news {
            LeaderChange::Leads(node) => tracing::info!(%node, term, "leader elected"),
            LeaderChange::Lost(node) => {
                tracing::info!(%node, term, "leader lost; waiting for an election");
            }
        }
    }

    fn leader_change(&mut self, term: u64, leader: Option<NodeId>) -> Option<LeaderChange> {
        match (leader, self.told) {
            (Some(leader), told) => {
                let is_news = self.is_lost || told != Some((term, leader));
                (self.told, self.is_lost) = (Some((term, leader)), false);
                is_news.then_some(LeaderChange::Leads(leader))
            }
            (None, Some((_, lost))) if !self.is_lost => {
                self.is_lost = true;
                Some(LeaderChange::Lost(lost))
            }
            (None, _) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_election_and_leader_loss_is_logged_once() {
        let mut leadership = Leadership::default();
        let one = NodeId(1);
        let two = NodeId(2);
        let mut news = |term, leader| leadership.leader_change(term, leader);
        assert_eq!(news(0, None), None);
        assert_eq!(news(1, Some(one)), Some(LeaderChange::Leads(one)));
        assert_eq!(news(1, Some(one)), None);
        assert_eq!(news(1, None), Some(LeaderChange::Lost(one)));
        assert_eq!(news(2, None), None);
        assert_eq!(news(2, Some(two)), Some(LeaderChange::Leads(two)));
        // The loss was too short to be seen.
        assert_eq!(news(3, Some(two)), Some(LeaderChange::Leads(two)));
        assert_eq!(news(3, None), Some(LeaderChange::Lost(two)));
        assert_eq!(news(3, Some(two)), Some(LeaderChange::Leads(two)));
    }
}
