//! The short form of a verification's results: the problems, and what the answers rest on.

use tr::tr;
use wattle_verify::claim::Report;
use wattle_words::document::{Block, Document};
use wattle_words::message;

use crate::{Verdict, coverage, months, page};

/// What a terminal shows below the verdict, unless it asks for the details.
pub fn document(report: &Report, verdict: &Verdict<'_>) -> Document {
    let mut document = Document::new(String::new());
    let summary = &report.summary;
    page::add_recoveries(&mut document, report, verdict);
    let Some(coverage) = &verdict.coverage else {
        return document;
    };
    months::add_problems(&mut document, summary, verdict);
    let details = coverage::rows(coverage, report.unchecked, summary.utc_offset_minutes);
    let is_warning = |label: &String| {
        *label == message!("coverage.estimated")
            || *label == message!("coverage.opening")
            || *label == message!("correction.unapproved")
            || *label == message!("coverage.stage") && !coverage.held.is_empty()
            || *label == message!("coverage.double-signing") && !coverage.double_signing.is_empty()
    };
    let mut rows = Vec::from_iter(details.into_iter().filter(|(label, _)| is_warning(label)));
    let retractions = verdict.retracted_identifiers.iter();
    rows.extend(
        retractions.map(|it| crate::corrections::retraction(it, summary.utc_offset_minutes)),
    );
    document.push(Block::Fields(rows));
    document.text(tr!(
        "Verification cannot show that meters measured correctly, that no key was stolen, or that \
         this export is the latest."
    ));
    document
}
