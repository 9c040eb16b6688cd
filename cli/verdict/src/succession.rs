//! Changes of voters, as a regulator reads them before updating a policy.

use tr::tr;
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::NodeId;
use wattle_verify::claim::{Report, Unlinked};
use wattle_verify::voters::{Obstacle, PinnedEntries, SealDoubt, Succession, VoterSet};
use wattle_words::message;

/// The offer of a new policy, if the export needs one or the reader's names too few of its voters.
pub fn offer(report: &Report) -> Option<&Succession> {
    let succession = report.succession().ok()?;
    let is_needed = report.seal_doubt() == Some(SealDoubt::OtherVoters);
    let is_stronger = report.is_ok() && succession.unnamed > 0;
    (is_needed || is_stronger).then_some(succession)
}

/// The name for the file of the next policy: `park.policy` becomes `park-at-SIZE.policy`.
pub fn next_name(name: &str, report: &Report) -> String {
    let (stem, extension) = name.split_at(name.rfind('.').unwrap_or(name.len()));
    let numbered = stem.rsplit_once("-at-");
    let is_other = |size: &str| size.parse().is_ok_and(|size: u64| size != report.size);
    let numbered = numbered.filter(|(_, size)| is_other(size));
    let stem = numbered.map_or(stem, |(stem, _)| stem);
    format!("{stem}-at-{}{extension}", report.size)
}

/// Node IDs as a list.
pub fn nodes_text(nodes: &[NodeId]) -> String {
    let nodes: Vec<String> = nodes.iter().map(NodeId::to_string).collect();
    nodes.join(", ")
}

/// One line for each change that the new policy accepts.
pub fn changes(succession: &Succession) -> Vec<String> {
    let describe = |set: &VoterSet| {
        let what = match set.change {
            Some(change) if change.standing == NodeStanding::Voter => {
                tr!("node {} became a voter", change.node)
            }
            Some(change) => tr!("node {} stopped voting", change.node),
            None => tr!("the park was restored"),
        };
        let voters = nodes_text(&set.voters);
        tr!(
            "Entry {0}: {1}. Voting nodes: {2}.",
            set.entry,
            what,
            voters
        )
    };
    succession.changes.iter().map(describe).collect()
}

/// What the consent to a restore gives up.
pub fn loss(succession: &Succession) -> String {
    match succession.pinned {
        PinnedEntries::Lost(size) => tr!(
            "Pinned entries are LOST: your policy pins {} entries that you verified, and the \
             restored ledger lacks some of them. What else was discarded is unknown.",
            size
        ),
        PinnedEntries::Kept(size) => tr!(
            "The {} entries that your policy pins are kept. What the restore discarded after them \
             is unknown.",
            size
        ),
        _ => tr!("Your policy pins no checkpoint, so what the restore discarded is unknown."),
    }
}

/// Why trust cannot move, as a clause.
pub fn cause(obstacle: Obstacle) -> String {
    match obstacle {
        Obstacle::OtherLedger => tr!("this export is not from the ledger that your policy names"),
        Obstacle::Unsealed => tr!("too few of the ledger's own voting nodes signed this export"),
        Obstacle::Cut => tr!(
            "other nodes signed this cut than your policy names, and only a full export shows how \
             they became voters"
        ),
        Obstacle::NeverVoted => tr!(
            "the nodes in your policy never voted together in these entries, so this export is \
             older than your policy or was rolled back"
        ),
        Obstacle::Older(size) => tr!(
            "this export lacks the checkpoint of {} entries that your policy pins, so it is older \
             than your policy or was rolled back",
            size
        ),
        Obstacle::RolledBack(size) => tr!(
            "the ledger was rolled back: it contradicts the checkpoint of {} entries that your \
             policy pins, and no restore explains that",
            size
        ),
        _ => tr!("this export does not pass verification"),
    }
}

/// The verdict on an export whose signatures leave a doubt, or that ends before the policy's pin.
pub(crate) fn undecided_sentence(report: &Report) -> Option<String> {
    let obstacle = match (report.seal_doubt(), report.succession()) {
        (None, _) if report.unlinked != Some(Unlinked::BelowPin) => return None,
        (Some(SealDoubt::TooFewVoters), _) => Obstacle::Unsealed,
        (_, Err(obstacle)) => obstacle,
        (_, Ok(succession)) => {
            return Some(match succession.restores.last() {
                Some(restore) => message!("verdict.restored", restore.size),
                None => message!("verdict.new-voters"),
            });
        }
    };

    let advice = match obstacle {
        Obstacle::Cut => tr!("Update your policy from a full export."),
        Obstacle::NeverVoted | Obstacle::Older(_) => tr!(
            "Verify a newer, full export, with this one as the earlier export. If the park has \
             none, keep this one as evidence."
        ),
        _ => tr!("Keep it, and download another from a different node."),
    };
    Some(tr!("No verdict: {0}. {1}", cause(obstacle), advice))
}

/// What an intact verdict adds about the reader's policy.
pub(crate) fn notice(report: &Report) -> Option<String> {
    let voters = report.voters.as_ref()?.voters.len();
    Some(tr!(
        "A stronger policy is available: yours names only {0} of the {1} voting nodes.",
        voters - offer(report)?.unnamed,
        voters
    ))
}
