//! `wattle log cut`: extracts a month, or the entries after a given size, from a full export.

use std::io;
use std::path::PathBuf;

use serde::Serialize;
use tr::tr;
use wattle_client::export::Origin;
use wattle_formats::export::{self, Progress};
use wattle_formats::hash::Hash;
use wattle_formats::log::policy::Policy;
use wattle_region::archive::Files;
use wattle_verify::cut::{CutAt, CutError, MonthPart, Sink, cut, cut_month, find_month, find_seal};
use wattle_words::shown;
use wattle_words::terminal::line;

use super::args::CutArgs;
use crate::shared::arguments::time_argument::Month;
use crate::shared::exports::destination::Destination;
use crate::shared::exports::increment::IncrementBase;
use crate::shared::exports::verified::{self, progress, read_policy, verdict};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// A summary of the cut that was written.
#[derive(Debug, Serialize)]
struct CutSummary {
    folder: PathBuf,
    /// The first entry that it contains in full.
    from: u64,
    size: u64,
    root: Option<Hash>,
    files: u64,
    bytes: u64,
}

pub(crate) fn run(args: &CutArgs, output: &mut Output<'_>) -> Result<(), Failure> {
    let policy = read_policy(&args.policy)?;
    let source = verified::open(&args.folder, [&args.policy])?;
    if let Some(since) = &args.since {
        return increment(&IncrementBase::read(since)?, args, &source, &policy, output);
    }
    let genesis = export::genesis(&source)?;
    let offset = genesis.body().utc_offset_minutes;
    match (args.after, args.month) {
        (Some(size), _) => after(size, args, &source, &policy, offset, output),
        (None, Some(month)) => of_month(month, args, &source, &policy, offset, output),
        (None, None) => Err(Failure::usage(
            tr!("no starting point was specified for the cut"),
            tr!("specify --after or --month"),
        )),
    }
}

/// Writes the entries after an earlier checkpoint, without an opening state.
fn increment(
    base: &IncrementBase,
    args: &CutArgs,
    source: &Files,
    policy: &Policy,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let mut out = Destination::create(&args.out)?;
    let report = verified::verify_full_export(source, policy, None, None)?.report;
    let origin = Origin::Files(source);
    let note = origin.checkpoint()?;
    base.check(&note)?;
    base.copy(origin, &note, &mut out, |_, _| {})?;
    let (files, bytes) = out.finish()?;
    let made = CutSummary {
        folder: args.out.clone(),
        from: base.size(),
        size: report.size,
        root: report.root,
        files,
        bytes,
    };
    output.print(&made, |writer| made.write(writer))
}

/// Writes the entries after the last seal at or before `size`.
fn after(
    size: u64,
    args: &CutArgs,
    source: &Files,
    policy: &Policy,
    offset: i16,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let seal = find_seal(source, CutAt::Size(size)).map_err(failure)?;
    let (report, made) = with_atomic_sink(args, |sink, progress| {
        cut(source, policy, &seal, sink, progress)
    })?;
    let made = CutSummary {
        from: seal.size,
        size: report.size,
        root: report.root,
        ..made
    };
    output.print(&made, |writer| {
        made.write(writer)?;
        let time = wattle_words::moment::minute_text(seal.time, offset);
        line(writer, &tr!("The cut starts after the seal at {}.", time))
    })?;
    warn_unchecked(seal.size);
    Ok(())
}

/// Writes the entries that a month's figures depend on.
fn of_month(
    month: Month,
    args: &CutArgs,
    source: &Files,
    policy: &Policy,
    offset: i16,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let part = find_month(source, policy, month.intervals(offset)?).map_err(failure)?;
    let ((_, checkpoint), made) = with_atomic_sink(args, |sink, progress| {
        cut_month(source, policy, &part, sink, progress)
    })?;
    let from = part.begin.as_ref().map_or(0, |seal| seal.size);
    let made = CutSummary {
        from,
        size: checkpoint.size(),
        root: Some(*checkpoint.root()),
        ..made
    };
    output.print(&made, |writer| {
        made.write(writer)?;
        line(writer, &end_text(&part, month))?;
        let folder = args.out.display();
        let policy = args.policy.display();
        let folder = shown::argument(folder);
        let policy = shown::argument(policy);
        let command = format!("wattle verify {folder} --policy {policy} --month {month}");
        writeln!(
            writer,
            "{}{command}",
            tr!("To verify this month's totals: ")
        )
    })?;
    if from > 0 {
        warn_unchecked(from);
    }
    Ok(())
}

/// Where a month's part ends, and whether its figures can still change.
fn end_text(part: &MonthPart, month: Month) -> String {
    match (part.is_over, part.is_final, &part.end) {
        (false, ..) => tr!(
            "{} is incomplete in this export, so the cut runs to the last entry.",
            month
        ),
        (true, is_final, end) => {
            let state = if is_final {
                tr!("Final settlement of {} is complete.", month)
            } else {
                tr!(
                    "{} is settled, but this export has no final settlement for it. Some parks \
                     do not use final settlement.",
                    month
                )
            };
            let end = match end {
                Some(_) => tr!("The cut ends at the next checkpoint."),
                None => tr!(
                    "The export has no checkpoint from that time, so the cut runs to the last \
                     entry."
                ),
            };
            format!("{state} {end}")
        }
    }
}

fn warn_unchecked(before: u64) {
    let text = tr!(
        "Verification will report the {} earlier entries as unchecked, unless their checkpoint \
         is passed with --earlier.",
        before
    );
    inform!("{text}");
}

/// Runs `make` with a sink for the output, which appears complete or not at all.
fn with_atomic_sink<T>(
    args: &CutArgs,
    make: impl FnOnce(&mut Sink<'_>, &mut dyn FnMut(Progress)) -> Result<T, CutError>,
) -> Result<(T, CutSummary), Failure> {
    let mut writing = Destination::create(&args.out)?;
    let made = make(
        &mut |path: &str, bytes: &[u8]| writing.file(path, bytes),
        &mut progress("verified"),
    );
    let made = made.map_err(failure)?;
    let (files, bytes) = writing.finish()?;
    let folder = args.out.clone();
    let told = CutSummary {
        folder,
        from: 0,
        size: 0,
        root: None,
        files,
        bytes,
    };
    Ok((made, told))
}

impl CutSummary {
    fn write(&self, writer: &mut dyn io::Write) -> io::Result<()> {
        let text = tr!(
            "wrote entries {0} to {1} to {2}: {3} files, {4} bytes",
            self.from,
            self.size,
            self.folder.display(),
            self.files,
            self.bytes
        );
        line(writer, &text)
    }
}

fn failure(error: CutError) -> Failure {
    match error {
        CutError::NotVerified(report) => verdict(&report),
        error => Failure::of(
            Exit::Failure,
            &error,
            tr!("check the path and free disk space"),
        ),
    }
}
