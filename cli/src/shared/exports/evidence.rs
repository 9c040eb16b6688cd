//! Judges evidence of double-signing, and prints the verdict.

mod verdict;

use tr::tr;
use wattle_formats::evidence::Evidence;
use wattle_formats::log::policy::Policy;

use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

pub(crate) fn proves_nothing(error: &wattle_formats::evidence::EvidenceError) -> Failure {
    let next = &tr!("this file is not valid evidence, so ask the sender for the original");
    Failure::of(Exit::Verification, error, next)
}

/// Judges a piece of evidence and prints what it proves.
pub(crate) fn print_verdict(
    evidence: &Evidence,
    policy: Option<&Policy>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let verdict = evidence
        .judge(policy)
        .map_err(|error| proves_nothing(&error))?;
    let told = verdict::VerdictReport::of(evidence.id(), &verdict);
    output.print(&told, |writer| told.write(writer))
}
