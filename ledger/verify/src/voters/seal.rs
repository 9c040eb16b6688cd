//! Holds a checkpoint against the ledger's own voters, as well as against the policy.

use wattle_formats::log::policy::{Policy, PolicyVerdict};
use wattle_formats::log::{Checkpoint, Note};

use super::{accepts_nodes, names_origin, witnesses_of};
use crate::claim::{Claim, Findings};

/// Why the signatures on a checkpoint neither prove it nor show a forgery.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SealDoubt {
    /// Other nodes of the park have signed than the policy names.
    OtherVoters,
    /// The policy is satisfied, but the ledger's own quorum has not signed.
    TooFewVoters,
}

/// Revises the checks of the signatures once the policy of the ledger's `own` voters is known.
pub(crate) fn judge(
    note: &Note,
    own: &Policy,
    policy: &Policy,
    verdict: &PolicyVerdict,
    findings: &mut Findings,
) {
    let is_sealed = own.evaluate(note).satisfied;
    if verdict.satisfied && !is_sealed {
        let reason = "too few of the ledger's own voting nodes signed the checkpoint";
        findings.stop(&[Claim::Quorum], reason);
        findings.doubt = Some(SealDoubt::TooFewVoters);
    }

    let is_voter = |key| own.logs().iter().any(|log| log.key == key);
    let has_same_nodes = policy.logs().len() == own.logs().len()
        && policy.logs().iter().all(|log| is_voter(log.key.clone()));
    let origin = own.logs().first().map_or("", |log| log.key.name());
    if is_sealed && !has_same_nodes {
        excuse(origin, policy, verdict, findings);
    }
}

/// The same for a cut, whose state is not loaded without the policy's signatures. Only the names of
/// its signers are known.
pub(crate) fn judge_names(
    checkpoint: &Checkpoint,
    policy: &Policy,
    verdict: &PolicyVerdict,
    findings: &mut Findings,
) {
    let of_park = format!("{}/node/", checkpoint.origin());
    let is_other_node = |name: &str| {
        let id = name.strip_prefix(&of_park);
        let mut named = policy.witnesses().iter();
        id.is_some_and(|id| id.parse::<u64>().is_ok())
            && named.all(|witness| witness.key.name() != name)
    };
    let mut names = verdict.unknown.iter().map(|line| line.name());
    if names.any(is_other_node) {
        excuse(checkpoint.origin(), policy, verdict, findings);
    }
}

/// Withdraws the failures that a policy for other nodes of the same park explains.
fn excuse(origin: &str, policy: &Policy, verdict: &PolicyVerdict, findings: &mut Findings) {
    let has_nodes = witnesses_of(policy, origin).len() < policy.witnesses().len();
    let is_outdated = names_origin(policy, origin) && !accepts_nodes(policy, origin, verdict);
    if has_nodes && is_outdated && verdict.bad.is_empty() {
        let reason = "the trust policy names other voting nodes than those that signed";
        findings.withdraw(&[Claim::LogSignatures, Claim::Quorum], reason);
        findings.doubt = Some(SealDoubt::OtherVoters);
    }
}
