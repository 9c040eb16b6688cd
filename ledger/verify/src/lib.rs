//! Offline verification of an export, by replaying it from raw bytes.
//!
//! Nothing in an export is trusted. Keys come from the caller's own policy, and everything else is
//! recomputed: the root and tiles from the leaves, and every trade, posting, certificate and state
//! root from the signed events, by the same [`Ledger`] that the nodes run. Results are reported per
//! check, with the first offending entry.
//!
//! Verification streams: it holds one bundle and one batch of leaves at a time, beside the state.
//!
//! # What this crate does not do
//!
//! It only checks a log and computes its totals; other analyses are in `wattle-analysis`. Only
//! [`directory`] opens files, and only the signature checks and the replay start threads.
#![cfg_attr(test, allow(clippy::unwrap_used))]

mod authors;
mod balance;
mod certificates;
pub mod claim;
pub mod collector;
pub mod content;
pub mod corrections;
pub mod coverage;
pub mod cut;
pub mod directory;
mod joint;
mod matching;
mod months;
mod parallel;
pub mod prefix;
pub mod previous;
pub mod promise;
pub mod reason;
pub mod recovery;
mod replay;
pub mod resume;
pub mod start;
pub mod summary;
pub mod view;
pub mod voters;
mod walk;
pub mod witnessed;

use crate::reason::reason;
use claim::{Claim, Findings, Report};
use collector::MonthCollector;
use previous::{Subject, VerifiedHistory};
use resume::Resumed;
use start::PriorResults;
use voters::{Obstacle, SignedCheckpoint, pin, seal};
use wattle_formats::export::Source;
use wattle_formats::export::{Progress, START_FILE, checkpoint, is_cut};
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::Note;
use wattle_formats::log::policy::{Policy, PolicyVerdict};
use wattle_formats::log::tiles::{TilePath, partials_of};
use wattle_market::interval::LocalMonth;
use wattle_state::ledger::Ledger;

/// Earlier results that a verification can build on, and an optional snapshot callback.
#[derive(Default)]
pub struct Options<'a> {
    /// A checkpoint that the caller verified earlier. The export must extend it, and a cut export
    /// must not start after it.
    pub earlier: Option<&'a Checkpoint>,
    /// The end of an earlier verification. The export must extend its tree, and is read from there.
    pub resumed: Option<Resumed>,
    /// A log size, and a callback that receives the ledger at that size to take a snapshot.
    pub at: Option<walk::Stop<'a>>,
}

/// What a program adds to [`Options`].
#[derive(Default)]
pub struct Context {
    /// The months that were collected up to [`Options::resumed`].
    pub collected: Option<MonthCollector>,
    /// The month to which the totals are limited.
    pub month: Option<LocalMonth>,
    /// What this computer has verified of the park.
    pub history: VerifiedHistory,
}

/// The outcome of a verification.
#[derive(Debug)]
pub struct Verified {
    /// The findings.
    pub report: Report,
    /// The ledger after the last leaf, if all checks passed.
    pub ledger: Option<Ledger>,
    /// The signed checkpoint, if all checks passed.
    pub note: Option<Note>,
}

/// Verifies an export against a policy that the caller trusts.
pub fn verify(source: &dyn Source, policy: &Policy, progress: &mut dyn FnMut(Progress)) -> Report {
    verify_with(source, policy, Options::default(), progress).report
}

/// Like `verify`, with `Options`, and also returns the resulting ledger.
pub fn verify_with(
    source: &dyn Source,
    policy: &Policy,
    options: Options<'_>,
    progress: &mut dyn FnMut(Progress),
) -> Verified {
    verify_month(source, policy, options, None, progress)
}

/// Like `verify_with`, but limits the totals to one local month. All entries are still verified.
pub fn verify_month(
    source: &dyn Source,
    policy: &Policy,
    options: Options<'_>,
    month: Option<LocalMonth>,
    progress: &mut dyn FnMut(Progress),
) -> Verified {
    let context = Context {
        month,
        ..Context::default()
    };
    verify_in(context, source, policy, options, progress)
}

/// Like `verify_with`, and builds on what this computer has kept.
pub fn verify_in(
    context: Context,
    source: &dyn Source,
    policy: &Policy,
    options: Options<'_>,
    progress: &mut dyn FnMut(Progress),
) -> Verified {
    let Context {
        collected,
        month,
        history,
    } = context;
    let mut findings = Findings::reading(history.seals_to_read());
    let mut has_trusted_line = false;
    let mut ledger = None;
    let mut checked = None;
    let mut discarded = None;

    let mut report = match read_checkpoint(source, &mut findings) {
        Some((note, checkpoint)) => {
            let is_cut = is_cut(source).unwrap_or(false);
            let verdict = policy.evaluate(&note);
            has_trusted_line = judge_signatures(&verdict, policy, &mut findings);

            let kept = options.resumed.as_ref();
            discarded = kept.and_then(|kept| recovery::discards_ledger(source, &kept.ledger));
            let known = PriorResults {
                earlier: options.earlier,
                resumed: if discarded.is_none() {
                    options.resumed
                } else {
                    None
                },
            };

            let collected =
                collected.zip(known.resumed.as_ref().map(|resumed| resumed.ledger.size()));
            let start = start::find(source, &checkpoint, known, &mut findings);
            let begin = walk::PassOptions {
                start,
                stop: options.at,
                month,
                collected,
            };
            let walked = walk::walk(source, &checkpoint, begin, progress, &mut findings);

            match walked.own_policies.last() {
                Some(own) => seal::judge(&note, own, policy, &verdict, &mut findings),
                None if is_cut => {
                    seal::judge_names(&checkpoint, policy, &verdict, &mut findings);
                }
                None => {}
            }
            let knows_nodes = walked.ledger.is_some() || findings.doubt.is_none();
            if findings.newer.is_none() && knows_nodes {
                judge_unknown_lines(&verdict, &walked.own_policies, &mut findings);
            }
            list_uncovered(source, checkpoint.size(), &mut findings);

            let signed = SignedCheckpoint {
                source,
                note: &note,
                checkpoint: &checkpoint,
                policy,
                verdict: &verdict,
            };
            signed.judge_older(walked.ledger.as_ref(), &mut findings);
            let voters = signed.report(&walked);
            let mut succession = signed.succession(&walked, voters.as_ref(), &mut findings);

            let subject = Subject {
                signed: &signed,
                recovery: &walked.summary.recovery,
                first: if is_cut { findings.from } else { 0 },
            };
            let (previous, is_proven) = match walked.ledger {
                Some(_) if discarded.is_none() => history.judge(&subject, &mut findings),
                _ => (None, false),
            };
            match succession {
                Err(Obstacle::Older(size)) if !is_proven => pin::leave_open(size, &mut findings),
                Ok(_) if !findings.has_sound_entries() => succession = Err(Obstacle::Unverified),
                _ => {}
            }

            (ledger, checked) = (walked.ledger, Some(note));
            Report {
                voters,
                previous,
                succession: Some(succession),
                origin: Some(checkpoint.origin().to_owned()),
                size: checkpoint.size(),
                root: Some(*checkpoint.root()),
                cosigners: verdict.cosigned,
                summary: walked.summary,
                ..Report::default()
            }
        }
        None => {
            findings.stop(&Claim::ALL, "no checkpoint is available for verification");
            Report::default()
        }
    };

    report.summary.is_cut = is_cut(source).unwrap_or(true);
    let seals = std::mem::take(&mut findings.seals);
    findings.conclude(has_trusted_line, &mut report);
    if let Some(discarded) = discarded {
        report.discard(discarded);
    }

    let holds = report.is_ok();
    if let Some(note) = checked.as_ref().filter(|_| holds) {
        report.records =
            history.files_after(&report, note, report.unchecked, seals, options.earlier);
    }
    if holds && let Some(state) = ledger.as_ref().map(Ledger::state) {
        let summary = &mut report.summary;
        let open = LocalMonth::of(state.clock().next_settlement, summary.utc_offset_minutes);
        summary
            .coverage
            .conclude(state, month.is_none_or(|month| month < open));
    }
    Verified {
        report,
        ledger: if holds { ledger } else { None },
        note: if holds { checked } else { None },
    }
}

fn read_checkpoint(source: &dyn Source, findings: &mut Findings) -> Option<(Note, Checkpoint)> {
    let read = checkpoint(source);
    read.map_err(|reason| findings.fail(Claim::Form, None, reason))
        .ok()
}

/// Returns whether any of the policy's keys has signed.
fn judge_signatures(verdict: &PolicyVerdict, policy: &Policy, findings: &mut Findings) -> bool {
    for line in &verdict.bad {
        let name = line.signature.name();
        let reason = reason!("invalid signature from {0}: {1}", name, line.reason);
        let by_log = policy
            .logs()
            .iter()
            .any(|log| log.key.is_named_by(&line.signature));
        let claim = if by_log {
            Claim::LogSignatures
        } else {
            Claim::Quorum
        };
        findings.fail(claim, None, reason);
    }
    if verdict.log_signatures.is_empty() {
        let reason = "the checkpoint is not signed by any log key in the trust policy";
        findings.fail(Claim::LogSignatures, None, reason);
    }
    if !policy.is_quorum(|name| verdict.cosigned.contains_key(name)) {
        let reason = reason!(
            "only {0} of the trust policy's {1} cosigners signed, which is below the quorum",
            verdict.cosigned.len(),
            policy.witnesses().len()
        );
        findings.fail(Claim::Quorum, None, reason);
    }
    !verdict.log_signatures.is_empty() || !verdict.cosigned.is_empty()
}

/// An export is stricter than a signed note: a signature by a key that is in neither the policy nor
/// the park's registry fails the form check.
fn judge_unknown_lines(verdict: &PolicyVerdict, own: &[Policy], findings: &mut Findings) {
    for line in &verdict.unknown {
        let known = own.iter().any(|own| {
            own.logs().iter().any(|log| log.key.is_named_by(line))
                || own
                    .witnesses()
                    .iter()
                    .any(|witness| witness.key.is_named_by(line))
        });
        if !known {
            let reason = reason!(
                "a signature attributed to {0} uses an unknown key",
                line.name()
            );
            findings.fail(Claim::Form, None, reason);
        }
    }
}

/// Files outside the checkpoint's size are listed and never read.
fn list_uncovered(source: &dyn Source, size: u64, findings: &mut Findings) {
    // Only a cut export may have a start file and state files.
    let is_cut = is_cut(source).unwrap_or(false);
    let of_the_start = |path: &str| is_cut && (path == START_FILE || path.starts_with("state/"));
    match source.list() {
        Ok(paths) => {
            let extra = paths
                .into_iter()
                .filter(|path| path != "checkpoint" && !is_covered(path, size))
                .filter(|path| !of_the_start(path))
                .filter(|path| voters::older_size(path).is_none_or(|older| older > size));
            findings.not_covered = extra.collect();
        }
        Err(error) => {
            let reason = reason!("cannot list the export's files: {0}", error);
            findings.fail(Claim::Form, None, reason);
        }
    }
}

/// Whether a log of `size` entries has this file. This is computed from the path, because the size
/// is untrusted and the list of its files might not fit in memory.
fn is_covered(path: &str, size: u64) -> bool {
    path.parse::<TilePath>().is_ok_and(|path| {
        (path.is_full() && path.leaves().end <= size)
            || partials_of(size).any(|partial| partial == path)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::log::tiles::files_of;

    #[test]
    fn tile_path_is_covered_only_if_a_log_of_that_size_contains_it() {
        let all: Vec<String> = files_of(70_001).map(|path| path.to_string()).collect();
        for size in [0, 1, 255, 256, 257, 65_536, 65_537, 70_000] {
            let called_for: Vec<String> = files_of(size).map(|path| path.to_string()).collect();
            for path in all.iter().chain(&called_for) {
                assert_eq!(
                    is_covered(path, size),
                    called_for.contains(path),
                    "{path} of {size}"
                );
            }
        }
        assert!(!is_covered("tile/entries/../000", 70_000));
        assert!(is_covered("tile/0/000", wattle_formats::log::MAX_SIZE));
    }
}
