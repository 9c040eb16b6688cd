//! The printable report that a regulator signs: what was verified, the result, and how to repeat
//! it.

use std::io::{self, Write};

use wattle_verify::claim::Report;
use wattle_words::document::{Block, Document};
use wattle_words::message;
use wattle_words::moment;
use wattle_words::table::Table;

use crate::told::meaning;
use crate::verdict::{Verdict, status_text};
use crate::{corrections, coverage, dropped, figures, months, recovery};

/// When and how a verification was run.
#[derive(Debug, Clone, Copy)]
pub struct VerificationRun<'a> {
    /// When, by the park's clock.
    pub on: &'a str,
    /// The command that repeats it.
    pub command: &'a str,
}

/// Writes the page.
///
/// # Errors
/// If `writer` fails.
pub fn write(
    writer: &mut dyn Write,
    (report, verdict): (&Report, &Verdict<'_>),
    run: VerificationRun<'_>,
) -> io::Result<()> {
    document((report, verdict), run).write_html(writer)
}

/// Lays out the page.
pub fn document((report, verdict): (&Report, &Verdict<'_>), run: VerificationRun<'_>) -> Document {
    let mut document = Document::new(message!("report.title"));
    verdict
        .opening_lines(report)
        .into_iter()
        .for_each(|it| document.text(it));
    let has_answer = verdict.has_answer();
    if has_answer {
        document.text(report.summary.park.clone());
        months::add_answer(&mut document, &report.summary, verdict);
        document.heading(tr::tr!("Is the ledger unaltered?"));
    }
    let integrity = verdict.integrity_text(report);
    document.push(if verdict.has_excess() {
        Block::Text(integrity.clone())
    } else {
        Block::Banner(integrity.clone(), verdict.holds())
    });
    if !verdict.findings.is_empty() {
        document.heading(message!("report.findings"));
    }
    for finding in &verdict.findings {
        document.text(finding.sentence.clone());
        document.notes([finding.detail.clone()]);
        if let Some(more) = &finding.more {
            document.push(Block::Command(more.clone()));
        }
    }
    add_evidence(&mut document, report, verdict, run.on);
    document.heading(message!("report.repeat"));
    document.push(Block::Command(run.command.to_owned()));
    let root = report.root.map(|root| root.to_string()).unwrap_or_default();
    document.signature(&message!("report.signed", root, integrity));
    document
}

/// Appends the answer, each month's checks, the export's identity and its results.
pub fn add_details(document: &mut Document, (report, verdict): (&Report, &Verdict<'_>), on: &str) {
    months::add_answer(document, &report.summary, verdict);
    add_evidence(document, report, verdict, on);
}

fn add_evidence(document: &mut Document, report: &Report, verdict: &Verdict<'_>, on: &str) {
    months::add_overviews(document, &report.summary, verdict);
    document.heading(if verdict.holds() {
        message!("report.subject")
    } else {
        message!("report.claimed")
    });
    document.push(Block::Fields(about(report, verdict, on)));
    add_results(document, (report, verdict));
    document.heading(message!("report.checks"));
    let mut table = Table::of([message!("report.check"), message!("report.result")]);
    claims(report)
        .into_iter()
        .for_each(|(check, result)| table.row([check, result]));
    document.table(table);
}

/// Lays out the results for a terminal, which prints the checks itself.
pub fn results((report, verdict): (&Report, &Verdict<'_>)) -> Document {
    let mut document = Document::new(String::new());
    months::add_answer(&mut document, &report.summary, verdict);
    months::add_overviews(&mut document, &report.summary, verdict);
    add_results(&mut document, (report, verdict));
    document
}

/// Appends the totals with their coverage and limits, but only if verification passed.
pub(crate) fn add_results(document: &mut Document, (report, verdict): (&Report, &Verdict<'_>)) {
    add_recoveries(document, report, verdict);
    let (Some(coverage), summary) = (&verdict.coverage, &report.summary) else {
        return;
    };
    let offset = summary.utc_offset_minutes;
    document.heading(message!("coverage.heading"));
    let mut rows = coverage::rows(coverage, report.unchecked, offset);
    rows.extend(
        verdict
            .retracted_identifiers
            .iter()
            .map(|it| corrections::retraction(it, offset)),
    );
    document.push(Block::Fields(rows));
    if verdict.withheld.is_none() {
        document.heading(message!("figures.heading"));
        document.push(Block::Fields(figures::rows(summary)));
        if verdict.green().is_none_or(|it| it.co2_g.value().is_none()) {
            document.notes(figures::carbon(summary));
        }
        months::add_balances(document, summary, verdict);
    }
    coverage::add_limits(document);
}

/// Appends the restores, and the entries that they dropped.
pub(crate) fn add_recoveries(document: &mut Document, report: &Report, verdict: &Verdict<'_>) {
    let records = &report.summary.recovery;
    if !records.is_empty() && (verdict.holds() || recovery::awaits_acceptance(report).is_some()) {
        document.heading(message!("recovery.heading"));
        for record in records {
            document.text(recovery::describe(
                record,
                report.summary.utc_offset_minutes,
            ));
        }
    }
    if !verdict.dropped.is_empty() {
        document.table(dropped::table(&verdict.dropped, &report.summary));
    }
}

/// Labeled rows that identify the export, its signers, the policy and the program.
pub fn about(report: &Report, verdict: &Verdict<'_>, on: &str) -> Vec<(String, String)> {
    let offset = report.summary.utc_offset_minutes;
    let mut rows = vec![
        (message!("about.park"), report.summary.park.clone()),
        (
            message!("about.ledger"),
            report.origin.clone().unwrap_or_default(),
        ),
    ];
    let landlord = report.summary.landlord_name().filter(|_| verdict.holds());
    rows.extend(landlord.map(|it| (tr::tr!("Landlord"), it.to_owned())));
    let entries = match report.from {
        0 => message!("about.size-value", report.size),
        from => message!("about.range", from, report.size),
    };
    rows.push((message!("about.size"), entries));
    rows.push((
        message!("about.root"),
        report.root.map(|root| root.to_string()).unwrap_or_default(),
    ));
    let cosigned = report.cosigners.iter().map(|(name, seconds)| {
        let time = wattle_market::interval::Timestamp(seconds.saturating_mul(1_000));
        format!("{name} ({})", moment::minute_text(time, offset))
    });
    rows.push((
        message!("about.signers"),
        cosigned.collect::<Vec<_>>().join(", "),
    ));
    rows.push((message!("about.policy"), verdict.policy.to_string()));
    rows.push((
        message!("about.program"),
        format!("wattle {}", verdict.version),
    ));
    rows.push((message!("about.date"), on.to_owned()));
    rows
}

/// The description and result of each check.
pub fn claims(report: &Report) -> Vec<(String, String)> {
    let claims = report.claims.iter().map(|finding| {
        let name = meaning(finding.claim).unwrap_or_else(|| finding.claim.to_owned());
        (name, status_text(finding))
    });
    claims.collect()
}
