//! Compares an export with witnesses' checkpoints, to detect forks and show which is newer.
//!
//! An export alone cannot prove that it is current, or that nobody was shown a different history. A
//! trusted witness's cosignature can. The witness's key comes from the verifier's policy or is
//! supplied separately, and is never taken from the export.

use crate::claim::{Claim, Finding, Report, Status};
use crate::reason::{Reason, reason};
use serde::Serialize;
use wattle_formats::export::{Source, tile_bytes};
use wattle_formats::hash::Hash;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::{Note, VerifierKey};
use wattle_formats::log::policy::Policy;
use wattle_formats::log::proof::{root, verify_consistency};
use wattle_formats::log::tiles::TileHashes;
use wattle_formats::log::witness::AddCheckpoint;

/// The claim's name in findings.
pub const CLAIM: &str = "witnesses";

/// A checkpoint obtained independently of the export: either a note that a witness serves to
/// monitors, or a witness request, which adds a consistency proof.
#[derive(Debug, Clone)]
pub struct IndependentCheckpoint {
    note: Note,
    checkpoint: Checkpoint,
    /// The older size, and the proof from it.
    proof: Option<(u64, Vec<Hash>)>,
}

/// The result of comparing one witnessed checkpoint with the export.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct View {
    /// The size of the witnessed checkpoint.
    pub size: u64,
    /// Its root.
    pub root: Hash,
    /// The names of trusted cosigners with valid signatures, and their timestamps in Unix seconds.
    pub cosigned: Vec<(String, u64)>,
    /// The export's size minus the witnessed size.
    pub entries_ahead: i64,
    /// The witness's latest cosignature time minus the export's, in seconds.
    pub seconds_behind: i64,
    /// The result of the comparison.
    pub status: Status,
    /// Why it failed or was not checked.
    pub reason: String,
    #[serde(skip)]
    message: Reason,
}

impl IndependentCheckpoint {
    /// Reads a note, or a request to a witness.
    ///
    /// # Errors
    /// If the input is neither a signed note nor a witness request.
    pub fn parse(bytes: &[u8]) -> Result<IndependentCheckpoint, String> {
        if bytes.starts_with(b"old ") {
            let request = AddCheckpoint::parse(bytes).map_err(|error| error.to_string())?;
            return Ok(IndependentCheckpoint {
                note: request.note().clone(),
                checkpoint: request.checkpoint().clone(),
                proof: Some((request.old, request.proof)),
            });
        }
        let note = Note::parse(bytes).map_err(|error| error.to_string())?;
        let checkpoint = Checkpoint::parse(note.text()).map_err(|error| error.to_string())?;
        Ok(IndependentCheckpoint {
            note,
            checkpoint,
            proof: None,
        })
    }
}

/// Compares a verified export with witnessed checkpoints, adds a finding to its report, and returns
/// each result. `keys` are witnesses to trust in addition to the policy's.
pub fn compare(
    source: &dyn Source,
    policy: &Policy,
    keys: &[VerifierKey],
    seen: &[IndependentCheckpoint],
    report: &mut Report,
) -> Vec<View> {
    if let Some(discarded) = seen
        .iter()
        .find_map(|seen| crate::recovery::discards(source, &seen.note))
    {
        report.discard(discarded);
    }
    let views: Vec<View> = seen
        .iter()
        .map(|seen| view(source, policy, keys, seen, report))
        .collect();
    let of = |status| views.iter().find(move |view| view.status == status);
    let worst = of(Status::Failed).or_else(|| of(Status::NotChecked));
    report.claims.push(Finding {
        claim: CLAIM,
        status: worst.map_or(Status::Ok, |view| view.status),
        entry: None,
        reason: worst.map_or_else(String::new, |view| view.reason.clone()),
        message: worst.map(|view| view.message.clone()).unwrap_or_default(),
    });
    views
}

fn view(
    source: &dyn Source,
    policy: &Policy,
    keys: &[VerifierKey],
    independent: &IndependentCheckpoint,
    report: &Report,
) -> View {
    let cosigned = trusted_cosigners(policy, keys, independent);
    let times = |cosigned: &[(String, u64)]| cosigned.iter().map(|(_, time)| *time).max();
    let size = independent.checkpoint.size();
    let own = report.cosigners.values().max().copied();
    let judged = match &cosigned {
        Err(reason) => Err((Status::NotChecked, reason.clone())),
        Ok(_) => check_same_history(source, independent, report),
    };
    let cosigned = cosigned.unwrap_or_default();
    let difference = |a: u64, b: u64| {
        let wide = i128::from(a) - i128::from(b);
        i64::try_from(wide).unwrap_or(if wide < 0 { i64::MIN } else { i64::MAX })
    };
    let (status, reason) = judged.err().unwrap_or((Status::Ok, Reason::default()));
    View {
        size,
        root: *independent.checkpoint.root(),
        entries_ahead: difference(report.size, size),
        seconds_behind: match (times(&cosigned), own) {
            (Some(independent), Some(own)) => difference(independent, own),
            _ => 0,
        },
        cosigned,
        status,
        reason: reason.to_string(),
        message: reason,
    }
}

/// The trusted cosigners with valid signatures. Either a supplied witness must have signed, or the
/// whole policy must be satisfied, because a single park node could otherwise make a valid export
/// look like a fork. A log key must have signed, and no trusted signature may be invalid.
fn trusted_cosigners(
    policy: &Policy,
    keys: &[VerifierKey],
    independent: &IndependentCheckpoint,
) -> Result<Vec<(String, u64)>, Reason> {
    let verdict = policy.evaluate(&independent.note);
    let text = independent.note.text();
    if let Some(bad) = verdict.bad.first() {
        let name = bad.signature.name();
        return Err(reason!(
            "the witnessed checkpoint has an invalid signature from {0}",
            name
        ));
    }
    if verdict.log_signatures.is_empty() {
        return Err(
            "the witnessed checkpoint is not signed by any log key in the trust policy".into(),
        );
    }

    let mut is_trusted = verdict.satisfied;
    let mut cosigned: Vec<(String, u64)> = verdict.cosigned.into_iter().collect();
    for line in independent.note.signatures() {
        let Some(key) = keys.iter().find(|key| key.is_named_by(line)) else {
            continue;
        };
        match key.verify(text, line) {
            Ok(Some(time)) => {
                is_trusted = true;
                cosigned.push((key.name().to_owned(), time));
            }
            Ok(None) => {}
            Err(error) => {
                let name = key.name();
                return Err(reason!("invalid signature from {0}: {1}", name, error));
            }
        }
    }

    if is_trusted {
        Ok(cosigned)
    } else {
        Err("no trusted witness cosigned the checkpoint: supply the witness's key".into())
    }
}

/// Checks that the witnessed checkpoint and the export belong to the same history.
fn check_same_history(
    source: &dyn Source,
    independent: &IndependentCheckpoint,
    report: &Report,
) -> Result<(), (Status, Reason)> {
    let not_checked = |reason: Reason| (Status::NotChecked, reason);
    let size = independent.checkpoint.size();
    let root = *independent.checkpoint.root();

    let (Some(origin), Some(own)) = (&report.origin, report.root) else {
        return Err(not_checked("the export has no checkpoint".into()));
    };
    if independent.checkpoint.origin() != origin {
        let other = independent.checkpoint.origin();
        return Err(not_checked(reason!(
            "the witnessed checkpoint belongs to {0}",
            other
        )));
    }

    let fork = |at: u64, exported: Hash| {
        let reason = reason!(
            "fork: at size {0} the witness cosigned root {1}, but the export has {2}",
            at,
            root,
            exported
        );
        Err((Status::Failed, reason))
    };
    if size > report.size {
        return check_newer_checkpoint(independent, report.size, own);
    }

    let exported = if size == report.size {
        own
    } else {
        let sound = |claim: Claim| {
            let found = report.claims.iter().find(|one| one.claim == claim.name());
            found.is_some_and(|one| one.status == Status::Ok)
        };
        if !sound(Claim::BytesToRoot) || !sound(Claim::Tiles) {
            let reason = "the export's hash tiles are invalid, so earlier roots cannot be computed";
            return Err(not_checked(reason.into()));
        }
        earlier_root(source, report.size, size).map_err(not_checked)?
    };
    if exported == root {
        Ok(())
    } else {
        fork(size, exported)
    }
}

/// Checks a witnessed checkpoint that is ahead of the export, which needs a consistency proof.
fn check_newer_checkpoint(
    independent: &IndependentCheckpoint,
    size: u64,
    root: Hash,
) -> Result<(), (Status, Reason)> {
    let newer = independent.checkpoint.size();
    let newer_root = independent.checkpoint.root();

    match &independent.proof {
        Some((old, proof)) if *old == size => {
            verify_consistency(size, &root, newer, newer_root, proof).map_err(|error| {
                let reason = reason!(
                    "the proof does not link the witnessed checkpoint (size \
                     {0}, root {1}) to the export (size {2}, root {3}): \
                     {4}",
                    newer,
                    newer_root,
                    size,
                    root,
                    error
                );
                (Status::NotChecked, reason)
            })
        }
        _ => {
            let reason = reason!(
                "the witness cosigned {0} entries, but the export has only {1}; \
                 get a proof from size {2} (wattle witness fetch) or a newer \
                 export",
                newer,
                size,
                size
            );
            Err((Status::NotChecked, reason))
        }
    }
}

/// The root of the export's first leaves, from its tiles, which were compared with the leaves.
fn earlier_root(source: &dyn Source, of: u64, size: u64) -> Result<Hash, Reason> {
    let mut reader = TileHashes::new(of, |path| tile_bytes(source, *path).map(|(_, bytes)| bytes));
    root(&mut reader, size)
        .map_err(|error| reason!("cannot use the export's hash tiles: {0}", error))
}
