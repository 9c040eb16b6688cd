//! The checks of a verification, and their results.

use crate::previous::{Previous, RecordFile, SealsRead};
use crate::reason::{Reason, reason};
use crate::summary::Summary;
use crate::voters::{Obstacle, SealDoubt, Succession, VoterReport};
use serde::Serialize;
use std::collections::BTreeMap;
use wattle_formats::entry::Entry;
use wattle_formats::hash::Hash;
use wattle_ordered::Map;

/// A check, in reporting order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Claim {
    /// All files are present and well-formed.
    Form,
    /// The leaves hash to the checkpoint's root.
    BytesToRoot,
    /// The hash tiles match the leaves.
    Tiles,
    /// A log key of the policy signed the checkpoint.
    LogSignatures,
    /// The policy's quorum cosigned it, and so did the ledger's own.
    Quorum,
    /// Every event is signed by its author, every batch by its leader.
    AuthorSignatures,
    /// Each key's sequence numbers increase by one, so none of its events is missing in between.
    Sequences,
    /// Every key was registered and not revoked when it signed.
    KeyValidity,
    /// A replay of the signed events gives these leaves, outcomes and state roots.
    Replay,
    /// Replay reproduces the clearing prices and fills, and each interval's sales equal its
    /// purchases.
    Trades,
    /// A replay gives these settlements.
    Settlement,
    /// Every interval's postings sum to zero and match its settlements.
    Journal,
    /// Energy is conserved in every point and interval.
    EnergyBalance,
    /// Every certified watt-hour was metered and is in exactly one state.
    Certificates,
    /// The entries before the first one read were verified earlier. Not in [`Claim::ALL`]: it is
    /// reported only if verification did not start at the genesis, or an earlier checkpoint was
    /// supplied.
    History,
}

impl Claim {
    /// All checks of the entries that were read.
    pub const ALL: [Claim; 14] = [
        Claim::Form,
        Claim::BytesToRoot,
        Claim::Tiles,
        Claim::LogSignatures,
        Claim::Quorum,
        Claim::AuthorSignatures,
        Claim::Sequences,
        Claim::KeyValidity,
        Claim::Replay,
        Claim::Trades,
        Claim::Settlement,
        Claim::Journal,
        Claim::EnergyBalance,
        Claim::Certificates,
    ];

    /// The check's display name.
    pub fn name(self) -> &'static str {
        match self {
            Claim::Form => "form",
            Claim::BytesToRoot => "bytes to root",
            Claim::Tiles => "tiles",
            Claim::LogSignatures => "log signatures",
            Claim::Quorum => "quorum",
            Claim::AuthorSignatures => "author signatures",
            Claim::Sequences => "sequences",
            Claim::KeyValidity => "key validity",
            Claim::Replay => "replay",
            Claim::Trades => "trades",
            Claim::Settlement => "settlement",
            Claim::Journal => "journal",
            Claim::EnergyBalance => "energy balance",
            Claim::Certificates => "certificates",
            Claim::History => "history",
        }
    }

    /// Claims that need every leaf to be read.
    pub const ON_LEAVES: [Claim; 11] = [
        Claim::BytesToRoot,
        Claim::Tiles,
        Claim::AuthorSignatures,
        Claim::Sequences,
        Claim::KeyValidity,
        Claim::Replay,
        Claim::Trades,
        Claim::Settlement,
        Claim::Journal,
        Claim::EnergyBalance,
        Claim::Certificates,
    ];

    /// The subset of those that depend on the leaves' content, not only on their hashes.
    pub const ON_MEANING: &'static [Claim] = Claim::ON_LEAVES.split_at(2).1;
}

/// The result of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub enum Status {
    /// The check passed.
    #[serde(rename = "ok")]
    Ok,
    /// The check failed.
    #[serde(rename = "FAILED")]
    Failed,
    /// The check could not be completed.
    #[serde(rename = "not checked")]
    NotChecked,
}

impl Status {
    /// The status as shown in text and JSON.
    pub fn name(self) -> &'static str {
        match self {
            Status::Ok => "ok",
            Status::Failed => "FAILED",
            Status::NotChecked => "not checked",
        }
    }
}

/// The result of one check, with its reason.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Finding {
    /// The check's name.
    pub claim: &'static str,
    /// Whether it passed.
    pub status: Status,
    /// The first offending entry, if the failure can be attributed to one.
    pub entry: Option<u64>,
    /// Why the check failed or was not completed, or what a passed history check relies on.
    /// Otherwise empty.
    pub reason: String,
    /// The same reason with its values kept apart, for translation.
    #[serde(skip)]
    pub message: Reason,
}

/// A recorded entry that differs from the result of replaying the signed events.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Difference {
    /// Its index.
    pub entry: u64,
    /// The entry in the export.
    pub found: Entry,
    /// The entry produced by replay.
    pub expected: Entry,
}

/// Why an export cannot be linked to an earlier verification. None of these is evidence of a fork.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Unlinked {
    /// The export ends before the earlier verification did.
    Older,
    /// The export starts after the earlier verification ended.
    Gap,
    /// The export ends before the policy's pin, or lacks the policy's last restore.
    BelowPin,
    /// An accepted restore has replaced the export's history.
    Replaced,
    /// The record of an earlier verification is damaged, or its signers are not trusted.
    UnusableRecord,
}

/// The results of a verification.
#[derive(Debug, Clone, Default)]
pub struct Report {
    /// One finding for each claim, in order.
    pub claims: Vec<Finding>,
    /// The log's origin, as its checkpoint says.
    pub origin: Option<String>,
    /// The checkpoint's tree size.
    pub size: u64,
    /// The checkpoint's root.
    pub root: Option<Hash>,
    /// The first entry verified in this run. Earlier entries are the history.
    pub from: u64,
    /// The number of entries at the start of the log that have never been verified.
    pub unchecked: u64,
    /// Why the export could not be linked to the earlier verification that was supplied.
    pub unlinked: Option<Unlinked>,
    /// The restore that discarded entries which the caller had seen.
    pub discarded: Option<crate::recovery::Discarded>,
    /// The export's relation to what this computer has verified of its park.
    pub previous: Option<Previous>,
    /// What this computer should save for later verifications, if this one passed.
    pub records: Vec<RecordFile>,
    /// The policy's cosigners that cosigned, and when, in seconds since 1970.
    pub cosigners: BTreeMap<String, u64>,
    /// How the voters changed, or `None` if they never did.
    pub voters: Option<VoterReport>,
    /// The first entry that differs from the replay.
    pub difference: Option<Difference>,
    /// Files outside the checkpoint's size, which were not read.
    pub not_covered: Vec<String>,
    /// Totals over the entries from `from` onward.
    pub summary: Summary,
    pub(crate) succession: Option<Result<Succession, Obstacle>>,
    pub(crate) doubt: Option<SealDoubt>,
    /// Whether the park is known to have signed the checkpoint.
    pub(crate) is_signed: bool,
}

impl Report {
    /// Whether the export contradicts something that its park has signed. A missing file does not,
    /// and neither does anything under a checkpoint that no trusted key has signed.
    pub fn is_altered(&self) -> bool {
        let is_forked = self.has_failed(Claim::History) && self.discarded.is_none();
        let mut of_entries = Claim::ON_LEAVES.into_iter();
        self.is_signed && (is_forked || of_entries.any(|claim| self.has_failed(claim)))
    }

    /// Whether a check has failed.
    pub fn has_failed(&self, claim: Claim) -> bool {
        let mut findings = self.claims.iter();
        findings.any(|finding| finding.claim == claim.name() && finding.status == Status::Failed)
    }

    /// Whether what the export says about its voters and restores may be repeated.
    pub fn is_credible(&self) -> bool {
        !Claim::ALL.into_iter().any(|claim| self.has_failed(claim))
    }

    /// Whether all checks passed for the entries that were read. Unchecked history is not a
    /// failure: the export does not contain it, and the report says so.
    pub fn is_ok(&self) -> bool {
        let holds = |finding: &Finding| match finding.status {
            Status::Ok => true,
            Status::Failed => false,
            Status::NotChecked => finding.claim == Claim::History.name() && self.unchecked > 0,
        };
        self.unlinked.is_none() && !self.claims.is_empty() && self.claims.iter().all(holds)
    }
}

/// Collects check results, keeping each check's failure at the earliest entry.
#[derive(Debug, Default)]
pub(crate) struct Findings {
    failed: Map<Claim, (Option<u64>, Reason)>,
    stopped: Map<Claim, Reason>,
    pub(crate) not_covered: Vec<String>,
    /// The first entry that differs from the replay.
    pub(crate) difference: Option<Box<Difference>>,
    /// The first entry that is verified.
    pub(crate) from: u64,
    /// The number of entries at the start of the log that have never been verified.
    pub(crate) unchecked: u64,
    pub(crate) unlinked: Option<Unlinked>,
    /// What a passed history check relies on.
    history: Option<Reason>,
    /// The first entry that this program is too old to read.
    pub(crate) newer: Option<u64>,
    pub(crate) doubt: Option<SealDoubt>,
    /// Whether the earlier verification that was supplied is of another park.
    pub(crate) is_mismatched: bool,
    pub(crate) seals: SealsRead,
}

impl Findings {
    pub(crate) fn reading(seals: SealsRead) -> Findings {
        Findings {
            seals,
            ..Findings::default()
        }
    }

    /// Records that verification starts at `from`, and that the first `unchecked` entries have
    /// never been verified.
    pub(crate) fn begin_after(&mut self, from: u64, unchecked: u64, reason: Reason) {
        (self.from, self.unchecked) = (from, unchecked);
        self.stopped.insert(Claim::History, reason);
    }

    /// The export cannot be compared with the earlier verification.
    pub(crate) fn unlink(&mut self, why: Unlinked, reason: Reason) {
        self.unlinked = Some(why);
        self.stopped.insert(Claim::History, reason);
    }

    /// The export cannot be compared with the `size` entries that this computer has verified.
    pub(crate) fn unlink_from(&mut self, size: u64, why: Unlinked) {
        let reason = reason!(
            "the export cannot be linked to the {0} entries that this computer has verified",
            size
        );
        self.unlink(why, reason);
    }

    /// Other voters than the policy's have sealed the export, but it is a part of a history that
    /// the policy accepts.
    pub(crate) fn accept_signers(&mut self) {
        if self.doubt.take().is_some() {
            self.stopped.remove(&Claim::LogSignatures);
            self.stopped.remove(&Claim::Quorum);
            let reason = "the export is part of a later one that has the policy's signatures";
            self.history = Some(reason.into());
        }
    }

    /// Records that the entries before `from` were verified earlier.
    pub(crate) fn vouch(&mut self, from: u64, reason: Reason) {
        (self.from, self.unchecked) = (from, 0);
        self.stopped.remove(&Claim::History);
        self.history = Some(reason);
    }

    pub(crate) fn fail(&mut self, claim: Claim, entry: Option<u64>, reason: impl Into<Reason>) {
        let is_earlier = match self.failed.get(&claim) {
            None => true,
            Some((Some(known), _)) => entry.is_some_and(|entry| entry < *known),
            Some((None, _)) => false,
        };
        if is_earlier {
            self.failed.insert(claim, (entry, reason.into()));
        }
    }

    /// Records a difference from the replay, unless one is already recorded.
    pub(crate) fn differ(&mut self, entry: u64, found: &Entry, expected: &Entry) {
        self.difference.get_or_insert_with(|| {
            let found = found.clone();
            let expected = expected.clone();
            Box::new(Difference {
                entry,
                found,
                expected,
            })
        });
    }

    /// Adds to the reason of a claim that has failed.
    pub(crate) fn add(&mut self, claim: Claim, reason: Reason) {
        if let Some((_, told)) = self.failed.get_mut(&claim) {
            told.append(reason);
        }
    }

    /// Moves in the failures, stops and difference of checks that ran apart. Of two failures at
    /// the same entry, the existing failure is kept.
    pub(crate) fn absorb(&mut self, other: &mut Findings) {
        let other = std::mem::take(other);
        for (claim, (entry, reason)) in other.failed {
            self.fail(claim, entry, reason);
        }
        for (claim, reason) in other.stopped {
            self.stop(&[claim], reason);
        }
        self.difference = self.difference.take().or(other.difference);
    }

    /// Whether any claim has failed.
    pub(crate) fn has_failed(&self) -> bool {
        !self.failed.is_empty()
    }

    /// Whether every check of the entries was completed and passed, whoever signed the checkpoint.
    pub(crate) fn has_sound_entries(&self) -> bool {
        let is_of_keys = |claim: &Claim| matches!(claim, Claim::LogSignatures | Claim::Quorum);
        let mut stopped = self.stopped.keys();
        self.unlinked.is_none()
            && self.failed.keys().all(is_of_keys)
            && stopped.all(|claim| is_of_keys(claim) || *claim == Claim::History)
    }

    /// Turns the failures of these checks into checks that could not be completed.
    pub(crate) fn withdraw(&mut self, claims: &[Claim], reason: &str) {
        for claim in claims {
            if self.failed.remove(claim).is_some() {
                self.stop(&[*claim], reason);
            }
        }
    }

    /// Records why checks could not be completed. A failure takes precedence in the report.
    pub(crate) fn stop(&mut self, claims: &[Claim], reason: impl Into<Reason>) {
        let reason = reason.into();
        for claim in claims {
            self.stopped.entry(*claim).or_insert_with(|| reason.clone());
        }
    }

    /// Stops the content checks at an entry that this program is too old to interpret.
    pub(crate) fn stop_at_newer(&mut self, entry: u64) {
        self.newer = Some(entry);
        let reason = reason!(
            "entry {0} was made by a newer program; upgrade Wattle and verify the export again",
            entry
        );
        self.stop(Claim::ON_MEANING, reason);
    }

    /// Moves the results into a report. `has_trusted_line` says whether a key of the policy has
    /// signed the checkpoint.
    pub(crate) fn conclude(mut self, has_trusted_line: bool, report: &mut Report) {
        // Voters that follow from the genesis by valid entries speak for the park too.
        let is_sealed_by_park = self.doubt == Some(SealDoubt::OtherVoters)
            && self.failed.keys().all(|claim| *claim == Claim::History);
        report.is_signed = (has_trusted_line || is_sealed_by_park) && !self.is_mismatched;

        // The link to earlier entries rests on hashes, which only sound entries confirm.
        if self.history.is_some()
            && Claim::ON_LEAVES
                .iter()
                .any(|claim| self.failed.contains_key(claim))
        {
            self.stop(&[Claim::History], "the entries have failed another check");
        }

        report.not_covered = std::mem::take(&mut self.not_covered);
        report.difference = self.difference.take().map(|difference| *difference);
        (report.from, report.unchecked) = (self.from, self.unchecked);
        report.unlinked = self.unlinked;
        report.doubt = self.doubt;
        report.claims = self.into_claims();
    }

    pub(crate) fn into_claims(mut self) -> Vec<Finding> {
        let mut finding = |claim: &Claim| {
            let (status, entry, reason) = match self.failed.remove(claim) {
                Some((entry, reason)) => (Status::Failed, entry, reason),
                None => match self.stopped.remove(claim) {
                    Some(reason) => (Status::NotChecked, None, reason),
                    None => (Status::Ok, None, Reason::default()),
                },
            };
            Finding {
                claim: claim.name(),
                status,
                entry,
                reason: reason.to_string(),
                message: reason,
            }
        };

        let mut claims: Vec<Finding> = Claim::ALL.iter().map(&mut finding).collect();
        let history = finding(&Claim::History);
        match self.history {
            Some(reason) if history.status == Status::Ok => {
                claims.push(Finding {
                    reason: reason.to_string(),
                    message: reason,
                    ..history
                });
            }
            None if history.status == Status::Ok => {}
            _ => claims.push(history),
        }
        claims
    }
}
