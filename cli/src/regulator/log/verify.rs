//! `wattle verify`: verifies an export against a policy, offline.

mod earlier;
mod view;

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_formats::log::tiles::TilePath;
use wattle_market::interval::Timestamp;
use wattle_verdict::earlier::Continuity;
use wattle_verdict::told::{self, meaning};
use wattle_verdict::verdict;
use wattle_verdict::verdict::{Verdict, status_text};
use wattle_verdict::{brief, page, succession};
use wattle_verify::claim::{Report, Status};
use wattle_verify::view::is_view;
use wattle_verify::witnessed::{self, IndependentCheckpoint, compare};
use wattle_verify::{Context, Options, verify_in};
use wattle_words::shown;
use wattle_words::terminal::{line, paragraph};
use wattle_words::text::printable;

use super::args::VerifyArgs;
use crate::shared::arguments::witness_view::WitnessViewArgs;
use crate::shared::changes::review;
use crate::shared::exports::policy::export_policy;
use crate::shared::exports::verified::{self, finding_text, progress, read_policy};
use crate::shared::exports::verified::{PolicyFiles, Records};
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// The most files that are listed by name as not covered by the checkpoint.
const NOT_COVERED_SHOWN_MAX: usize = 20;

pub(crate) fn run(
    args: &VerifyArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let given = args.policy.as_deref().map(read_policy).transpose()?;
    let trusted = args.policy.iter().chain(&args.resume).chain(&args.earlier);
    let mut source = verified::open_any(&args.folder, trusted)?;
    verified::check_is_export(&source, &args.folder)?;
    let seen = read_views(&args.witnesses)?;
    let policy = given.map_or_else(|| export_policy(&source, settings), Ok)?;
    let is_full = !args.view && !is_view(&source);
    let Some(policy_path) = args.policy.as_deref().filter(|_| is_full) else {
        if !seen.is_empty() {
            return Err(Failure::usage(
                tr!("a participant view cannot be checked against a witness"),
                tr!("use the full export, or omit --witness"),
            ));
        }
        return view::run(args, &source, &policy, settings, output);
    };

    let policy_text = folder::read(policy_path)?;
    let kept = args.earlier.as_deref().map(earlier::open).transpose()?;
    let continuity = match kept.as_ref().zip(args.earlier.as_deref()) {
        Some((copy, path)) => copy
            .continuity(&source, &policy)
            .map_err(|reason| earlier::invalid(path, &reason))?,
        None => Continuity::default(),
    };
    let resumed = verified::resume(&mut source, args.resume.as_deref())?;
    let collected = verified::months::read(args.resume.as_deref(), resumed.as_ref());
    let options = Options {
        earlier: continuity.checkpoint.as_ref(),
        resumed,
        at: None,
    };
    let month = args.month.map(|month| month.local);
    let records = Records::of(&source, settings);
    let context = Context {
        collected,
        month,
        history: records.read()?,
    };
    let mut progress = progress("verified");
    let mut verified = verify_in(context, &source, &policy, options, &mut progress);
    let report = &mut verified.report;
    if let Some(discarded) = continuity.discarded {
        report.discard(discarded);
    }
    let views = if seen.is_empty() {
        Vec::new()
    } else {
        compare(&source, &policy, &args.witnesses.keys, &seen, report)
    };
    let told = told::diagnostics(report, &source, &args.folder.display().to_string());
    let mut found = Verdict::of(report, &policy_text, told, crate::version())
        .about(report, month)
        .saved(report.is_ok() && records.save(report))
        .under(args.limit.apply_to(Default::default()))
        .with_bills(verdict::BillAccess::Command(format!(
            "--export {} --policy {}",
            shown::argument(args.folder.display()),
            shown::argument(policy_path.display())
        )));
    if let Some((kept, discarded)) = kept.zip(continuity.discarded) {
        match kept.dropped(&source, &policy, &discarded, &mut progress)? {
            Some(dropped) => found.dropped = dropped,
            None => review::warn(&tr!(
                "to list the discarded payments, notes and disputes, set --earlier to the intact \
                 earlier export"
            )),
        }
    }
    let files = PolicyFiles::new(&args.folder, policy_path, args.resume.as_deref());
    let is_verbose = output.is_verbose();
    output.print(&found.among(&report.claims), |writer| {
        paragraph(writer, &(found.opening_lines(report).join("\n") + "\n"))?;
        paragraph(writer, &found.integrity_text(report))?;
        writeln!(writer)?;
        if is_verbose {
            write_details(writer, report, &found)?;
        } else {
            write_brief(writer, report, &found)?;
        }
        views.iter().try_for_each(|view| write_view(writer, view))?;
        if report.is_ok() && succession::offer(report).is_some() {
            paragraph(writer, &tr!("To save the stronger policy, run:"))?;
            writeln!(writer, "  {}", files.next_policy(report, None))?;
        }
        Ok(())
    })?;
    let is_empty = verdict::is_empty_month(report, month);
    if let Some(path) = args.report.as_ref().filter(|_| !is_empty) {
        write_page(path, (report, &found), policy_path, args)?;
    }
    if !report.is_ok() {
        return Err(files.failure(report));
    }
    if is_empty {
        return Err(Failure::new(
            Exit::Verification,
            tr!("the export has no settlement to verify for this month"),
            tr!("choose another --month, or download a newer export"),
        ));
    }
    if let Some(path) = &args.resume {
        verified::keep(path, &mut verified)?;
        inform!(
            "{}",
            tr!(
                "saved the resume point for the next verification to {}",
                path.display()
            )
        );
    }
    Ok(())
}

/// Writes the page that a regulator signs.
fn write_page(
    path: &Path,
    found: (&Report, &Verdict<'_>),
    policy_path: &Path,
    args: &VerifyArgs,
) -> Result<(), Failure> {
    let mut command = format!(
        "wattle verify {} --policy {}",
        shown::argument(args.folder.display()),
        shown::argument(policy_path.display())
    );
    if let Some(month) = args.month {
        command.push_str(&format!(" --month {month}"));
    }
    command += &args.limit.typed_options();
    let mut flag = |name: &str, value: &dyn std::fmt::Display| {
        command += &format!(" --{name} {}", shown::argument(value))
    };
    args.resume
        .iter()
        .for_each(|path| flag("resume", &path.display()));
    args.earlier
        .iter()
        .for_each(|path| flag("earlier", &path.display()));
    args.witnesses
        .views
        .iter()
        .for_each(|path| flag("witness", &path.display()));
    args.witnesses
        .keys
        .iter()
        .for_each(|key| flag("witness-key", key));
    let now = u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap_or_default();
    let offset = found.0.summary.utc_offset_minutes;
    let made = page::VerificationRun {
        on: &wattle_words::moment::minute_text(Timestamp(now), offset),
        command: &command,
    };
    let mut bytes = Vec::new();
    page::write(&mut bytes, found, made)?;
    folder::write_new(path, &bytes, true)?;
    if found.1.holds() {
        let text = tr!("saved the printable report to {}", path.display());
        inform!("{text}");
    }
    Ok(())
}

fn read_views(args: &WitnessViewArgs) -> Result<Vec<IndependentCheckpoint>, Failure> {
    let read = |path: &PathBuf| {
        IndependentCheckpoint::parse(&folder::read_note(path)?).map_err(|reason| {
            let what = tr!(
                "invalid witness checkpoint {0}: {reason}",
                path.display(),
                reason
            );
            Failure::new(
                Exit::Failure,
                what,
                tr!("fetch it again: wattle witness fetch --witness-url URL --out FILE"),
            )
        })
    };
    args.views.iter().map(read).collect()
}

/// Says how far the export is ahead of or behind a witness's checkpoint.
fn write_view(writer: &mut dyn Write, view: &witnessed::View) -> io::Result<()> {
    let times = view.cosigned.iter();
    for (name, seconds) in times {
        let time = wattle_words::moment::seconds_text(*seconds);
        line(
            writer,
            &tr!(
                "witnessed {0} entries at {time} by {1}",
                view.size,
                printable(name),
                time
            ),
        )?;
    }
    let seconds = view.seconds_behind;
    match view.entries_ahead {
        0 => line(
            writer,
            &tr!("  the export ends at the witnessed checkpoint"),
        ),
        ahead @ 1.. => line(
            writer,
            &tr!("  the export is newer by {ahead} entries", ahead),
        ),
        behind => line(
            writer,
            &tr!(
                "  the export is BEHIND by {0} entries, and its cosignatures by {seconds} s",
                -behind,
                seconds
            ),
        ),
    }
}

fn write_details(writer: &mut dyn Write, report: &Report, verdict: &Verdict<'_>) -> io::Result<()> {
    write_claims(writer, report)?;
    write_voters(writer, report)?;
    page::results((report, verdict)).write_text(writer)?;
    write_not_covered(writer, &report.not_covered)?;
    let mut findings = verdict.findings.iter();
    findings.try_for_each(|it| write_finding(writer, it))
}

/// A failure in plain words, with the command that examines it.
fn write_finding(writer: &mut dyn Write, finding: &told::FailureDescription) -> io::Result<()> {
    writeln!(writer)?;
    paragraph(writer, &finding.sentence)?;
    match &finding.more {
        Some(more) => writeln!(writer, "  {}{more}", tr!("details: ")),
        None => Ok(()),
    }
}

/// Leaves out the checks that passed, and the details of the totals.
fn write_brief(writer: &mut dyn Write, report: &Report, verdict: &Verdict<'_>) -> io::Result<()> {
    let passed = report.claims.iter().filter(|it| it.status == Status::Ok);
    let counts = tr!(
        "{0} of {1} integrity checks passed on {2} entries.",
        passed.count(),
        report.claims.len(),
        shown::grouped((report.size - report.from.min(report.size)).into())
    );
    paragraph(writer, &counts)?;
    if report.from > 0 {
        line(writer, &tr!("verified starting at entry {}", report.from))?;
    }
    // The findings explain a failure in plain words, and its cause is also why others did not run.
    // The verdict has explained a doubt about the signatures.
    let has_failed = report.claims.iter().any(|it| it.status == Status::Failed);
    for finding in &report.claims {
        let is_shown = match finding.status {
            Status::Ok => !finding.reason.is_empty(),
            Status::Failed => verdict.findings.is_empty(),
            _ => !has_failed && report.seal_doubt().is_none() && report.unlinked.is_none(),
        };
        if is_shown {
            paragraph(
                writer,
                &format!("{}: {}", finding.claim, finding_text(finding)),
            )?;
        }
    }
    write_voters(writer, report)?;
    brief::document(report, verdict).write_text(writer)?;
    let mut foreign = report.not_covered.clone();
    foreign.retain(|path| !is_of_the_log(path));
    write_not_covered(writer, &foreign)?;
    for told in &verdict.findings {
        if !verdict.reason.contains(&told.sentence) {
            write_finding(writer, told)?;
        }
    }
    let hint = tr!("For the details, add --verbose. For a printable report, add --report FILE.");
    writeln!(writer)?;
    paragraph(writer, &hint)
}

/// The findings, and what was checked.
fn write_claims(writer: &mut dyn Write, report: &Report) -> io::Result<()> {
    let widest = report
        .claims
        .iter()
        .map(|finding| finding.claim.len())
        .max();
    let width = widest.unwrap_or(0);
    for finding in &report.claims {
        let text = match (finding.status, finding.reason.as_str()) {
            (Status::Ok, "") => match meaning(finding.claim) {
                Some(meaning) => format!("{}  {meaning}", status_text(finding)),
                None => status_text(finding),
            },
            _ => finding_text(finding),
        };
        writeln!(writer, "{:width$}  {}", finding.claim, printable(&text))?;
    }
    if let (Some(origin), Some(root)) = (&report.origin, &report.root) {
        line(
            writer,
            &tr!(
                "\nledger {0}\n{1} entries, root {root}",
                printable(origin),
                report.size,
                root
            ),
        )?;
        if report.from > 0 {
            line(writer, &tr!("verified starting at entry {}", report.from))?;
        }
    }
    for (name, seconds) in &report.cosigners {
        let offset = report.summary.utc_offset_minutes;
        let time = Timestamp(seconds.saturating_mul(1_000));
        let time = wattle_words::moment::time_text(time, offset);
        line(
            writer,
            &tr!("cosigned {time} by {0}", printable(name), time),
        )?;
    }
    Ok(())
}

/// Describes the log's current voters, and how many entries the policy still vouches for.
fn write_voters(writer: &mut dyn Write, report: &Report) -> io::Result<()> {
    let is_shown = report.is_credible() && !report.is_altered();
    let Some(voters) = report.voters.as_ref().filter(|_| is_shown) else {
        return Ok(());
    };
    let often = match voters.steps {
        0 => tr!("before these entries"),
        steps => tr!("{steps} times", steps),
    };
    line(
        writer,
        &tr!(
            "\nthe nodes changed {often}, most recently in entry {0}; voting nodes: {1}",
            voters.since,
            succession::nodes_text(&voters.voters),
            often
        ),
    )?;
    let seal = if voters.is_sealed {
        tr!("sealed by the ledger's current voting nodes")
    } else {
        tr!("NOT sealed by the ledger's current voting nodes")
    };
    line(
        writer,
        &tr!(
            "{seal}: {0} of {1} cosigned, {2} needed",
            voters.cosigned.len(),
            voters.voters.len(),
            voters.quorum,
            seal
        ),
    )?;
    match voters.vouched {
        Some(size) => line(
            writer,
            &tr!(
                "the signatures that your policy requires cover {size} entries",
                size
            ),
        ),
        None => Ok(()),
    }
}

fn write_not_covered(writer: &mut dyn Write, paths: &[String]) -> io::Result<()> {
    let (older, paths): (Vec<&String>, Vec<&String>) =
        paths.iter().partition(|path| is_of_the_log(path));
    if !older.is_empty() {
        let count = older.len();
        paragraph(
            writer,
            &tr!(
                "\nskipped {count} files that belong to other checkpoints",
                count
            ),
        )?;
    }
    if paths.is_empty() {
        return Ok(());
    }
    let count = paths.len();
    paragraph(
        writer,
        &tr!(
            "\nskipped {count} files that the checkpoint does not cover:",
            count
        ),
    )?;
    for path in paths.into_iter().take(NOT_COVERED_SHOWN_MAX) {
        writeln!(writer, "  {}", printable(path))?;
    }
    if count > NOT_COVERED_SHOWN_MAX {
        paragraph(writer, &tr!("  and {} more", count - NOT_COVERED_SHOWN_MAX))?;
    }
    Ok(())
}

/// Whether a path belongs in a node's history directory: a tile, or a checkpoint named by its size.
fn is_of_the_log(path: &str) -> bool {
    let size = path.strip_prefix("checkpoints/");
    path.parse::<TilePath>().is_ok() || size.is_some_and(|size| size.parse::<u64>().is_ok())
}
