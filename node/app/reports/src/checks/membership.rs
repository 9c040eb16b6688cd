//! What a park's membership needs next. The answer follows from the present state alone, so it is
//! the same after an interruption.

#[cfg(test)]
mod tests;

use tr::tr;
use wattle_client::api::{FaultCode, Registry, Status};
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::NodeId;

use crate::checks::fault::{describe, detect};
use crate::checks::problem::Problem;

/// The fewest voters that tolerate the loss of one.
pub const VOTERS_MIN: usize = 3;

/// One step toward a single voter or at least three, all of which answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// This voter is absent, and no majority answers. It must start, or the park be restored.
    Restore(NodeId),
    /// This voter is absent, and must be started or removed.
    StartOrRemove(NodeId),
    /// With these learners, three machines that answer and are always on would vote.
    Promote(Vec<NodeId>),
    /// This desktop may give up its vote once the other voters have sealed the ledger.
    AwaitSeal(NodeId),
    /// This desktop is no longer needed as a voter.
    DemoteDesktop(NodeId),
    /// This is the newer of two voters, which tolerate no failure.
    DemoteSecond(NodeId),
    /// The trust policy names this node, which no longer votes.
    RenewPolicy(NodeId),
}

/// The next step, as the node with this status sees the park. `desktop` is the office's node if its
/// computer is not always on, and `trusted` are the nodes that the office's trust policy names.
pub fn next_step(
    status: &Status,
    registry: &Registry,
    desktop: Option<NodeId>,
    trusted: &[NodeId],
) -> Option<Step> {
    let is_absent = |node: &NodeId| !answers(*node, status);
    if !has_majority(status) {
        let absent = status.voters.iter().copied().find(is_absent);
        return absent.map(Step::Restore);
    }

    // A change that the registrar has requested counts as made.
    let wanted = |standing| {
        let nodes = registry
            .nodes
            .iter()
            .filter(|node| node.wanted == Some(standing));
        Vec::from_iter(nodes.map(|node| node.id))
    };
    let voters = wanted(NodeStanding::Voter);
    if let Some(absent) = voters.iter().copied().find(is_absent) {
        return Some(Step::StartOrRemove(absent));
    }

    let is_steady = |node: &NodeId| Some(*node) != desktop;
    let steady = Vec::from_iter(voters.iter().copied().filter(is_steady));
    let mut learners = wanted(NodeStanding::Learner);
    learners.retain(|node| is_steady(node) && !is_absent(node));
    let missing = VOTERS_MIN.saturating_sub(steady.len());
    if (1..=learners.len()).contains(&missing) {
        return Some(Step::Promote(learners[..missing].to_vec()));
    }

    // The ledger applies a demotion before any promotion, and a regulator needs a seal by both.
    if let Some(desktop) = desktop.filter(|node| missing == 0 && voters.contains(node)) {
        let signers = status
            .sealed
            .as_ref()
            .map_or(&[][..], |sealed| &sealed.cosigners);
        let has_sealed = |node| status.voters.contains(node) && signers.contains(node);
        return Some(if steady.iter().all(has_sealed) {
            Step::DemoteDesktop(desktop)
        } else {
            Step::AwaitSeal(desktop)
        });
    }
    if let [first, second] = voters[..] {
        return Some(Step::DemoteSecond(first.max(second)));
    }

    let former = trusted.iter().find(|node| !voters.contains(node));
    former.copied().map(Step::RenewPolicy)
}

/// Whether the node is connected to the leader that it names. A learner holds no election, so it
/// names a leader that has long been lost.
pub fn reaches_leader(status: &Status) -> bool {
    status.leader.is_some_and(|leader| answers(leader, status))
}

/// Node IDs for a message.
pub fn list(nodes: &[NodeId]) -> String {
    Vec::from_iter(nodes.iter().map(NodeId::to_string)).join(", ")
}

/// Whether the node reaches enough voters to elect a leader.
pub fn has_majority(status: &Status) -> bool {
    let answering = status.voters.iter().filter(|node| answers(**node, status));
    2 * answering.count() > status.voters.len()
}

fn answers(node: NodeId, status: &Status) -> bool {
    status.unreached.iter().all(|peer| peer.node != node)
}

impl Step {
    /// Whether the nodes list its cause as a fault too.
    pub fn is_fault(&self) -> bool {
        matches!(self, Step::Restore(_) | Step::StartOrRemove(_))
    }

    /// Why the step is needed, and its commands.
    pub fn describe(&self) -> Problem {
        match self {
            Step::Restore(node) => {
                let mut fault = detect::unreachable(*node);
                fault.consequences.push(FaultCode::NoLeader);
                describe(&fault)
            }
            Step::StartOrRemove(node) => describe(&detect::unreachable(*node)),
            Step::Promote(nodes) => {
                let commands = nodes
                    .iter()
                    .map(|node| format!("wattle node promote {node}"));
                Problem::new(
                    tr!(
                        "if these nodes vote too, the park keeps trading when one machine fails: {}",
                        list(nodes)
                    ),
                    tr!(
                        "if they are always on, run: {}",
                        Vec::from_iter(commands).join("; ")
                    ),
                )
            }
            Step::AwaitSeal(node) => Problem::new(
                tr!("the new voters have not sealed the ledger yet"),
                tr!(
                    "once wattle node status shows that they have, run: wattle node demote {}",
                    node
                ),
            ),
            Step::DemoteDesktop(node) => Problem::new(
                tr!("this computer votes, although it is not always on and three others vote"),
                format!("wattle node demote {node}"),
            ),
            Step::DemoteSecond(node) => Problem::new(
                tr!("the park has two voters, so nothing can be recorded while either is off"),
                tr!(
                    "add a third machine that is always on, which the office's computer is with \
                     `wattle setup --service`, or run: wattle node demote {}",
                    node
                ),
            ),
            Step::RenewPolicy(node) => Problem::new(
                tr!(
                    "node {} no longer votes, so the regulator and the tenants need a new trust \
                     policy",
                    node
                ),
                "wattle log next-policy EXPORT --policy FILE",
            ),
        }
    }
}
