//! Holds an export or a view against the checkpoint that its policy pins.

use super::{Obstacle, SignedCheckpoint, is_prefix};
use crate::claim::{Claim, Findings, Unlinked};
use crate::reason::reason;
use crate::recovery::Recovered;

/// What the pin says against a view, which has no offer of other voters.
pub(crate) fn obstacle(signed: &SignedCheckpoint<'_>, restores: &[Recovered]) -> Option<Obstacle> {
    let (size, root) = signed.policy.pin()?;
    if is_prefix(signed.source, signed.checkpoint, size, &root) {
        return None;
    }

    let lacks = |id| restores.iter().all(|restore| restore.id != id);
    let predates_restore = signed.policy.restores().last().is_some_and(|id| lacks(*id));
    if signed.checkpoint.size() < size || predates_restore {
        Some(Obstacle::Older(size))
    } else {
        Some(Obstacle::RolledBack(size))
    }
}

/// The history contradicts the pin of this size.
pub(crate) fn fail(size: u64, findings: &mut Findings) {
    let reason = reason!(
        "the export lacks the checkpoint of {0} entries that the trust policy pins",
        size
    );
    findings.fail(Claim::History, None, reason);
}

/// The history ends before the pin of this size, so it may be older, or rolled back.
pub(crate) fn leave_open(size: u64, findings: &mut Findings) {
    if findings.doubt.is_none() && findings.unlinked.is_none() && !findings.has_failed() {
        let reason = reason!(
            "the export lacks the checkpoint of {0} entries that the trust policy pins",
            size
        );
        findings.unlink(Unlinked::BelowPin, reason);
    }
}
