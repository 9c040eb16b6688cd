//! Verification in steps, each of which ends at a seal below a signed checkpoint.

use crate::claim::{Finding, Findings, Status};
use crate::resume::Resumed;
use crate::start::{self, PriorResults};
use crate::walk;
use wattle_formats::export::{Progress, Source};
use wattle_formats::log::Checkpoint;
use wattle_state::ledger::Ledger;

/// Runs every check on the entries from `opening`, or the genesis, to `end`. It does NOT check who
/// signed `end`: the caller must prove that it is a prefix of a checkpoint that they trust.
///
/// # Errors
/// The failure at the earliest entry, or else the first check that could not be completed.
pub fn verify_prefix(
    source: &dyn Source,
    opening: Option<Ledger>,
    end: &Checkpoint,
    progress: &mut dyn FnMut(Progress),
) -> Result<Ledger, Finding> {
    let mut findings = Findings::default();
    let resumed = opening.map(|ledger| Resumed {
        ledger: Box::new(ledger),
        unchecked: 0,
    });
    let start = start::find(
        source,
        end,
        PriorResults {
            earlier: None,
            resumed,
        },
        &mut findings,
    );

    let walked = walk::walk(
        source,
        end,
        walk::PassOptions {
            start,
            stop: None,
            month: None,
            collected: None,
        },
        progress,
        &mut findings,
    );

    let open = findings
        .into_claims()
        .into_iter()
        .filter(|claim| claim.status != Status::Ok);
    match open.min_by_key(|claim| {
        (
            claim.status != Status::Failed,
            claim.entry.unwrap_or(u64::MAX),
        )
    }) {
        Some(finding) => Err(finding),
        None => Ok(walked
            .ledger
            .expect("a replay without findings yields a ledger")),
    }
}
