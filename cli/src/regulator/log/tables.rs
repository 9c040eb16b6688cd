//! `wattle log tables`: an export as tables for a spreadsheet or a database.

mod dataset;

use std::path::PathBuf;

use serde::Serialize;
use tr::tr;
use wattle_analysis::opening::Opening;
use wattle_formats::export::{Entries, Progress, is_cut};
use wattle_ordered::Map;
use wattle_region::archive::{Files, first_entry};
use wattle_region::tables::{Reader, TABLES};
use wattle_verify::recovery::contains;
use wattle_verify::resume::Resumed;
use wattle_verify::view::is_view;
use wattle_words::table::Table as TextTable;

use super::args::TablesArgs;
use crate::shared::exports::export;
use crate::shared::exports::leaves::Leaves;
use crate::shared::exports::verified::{self, progress, read_policy};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use dataset::Dataset;
use wattle_verify::view::AnyEntries;

/// What was written.
#[derive(Debug, Serialize)]
struct WrittenTables {
    folder: PathBuf,
    /// Whether it was verified first.
    is_verified: bool,
    /// The first entry that was read.
    from: u64,
    /// The number of entries in the ledger.
    size: u64,
    /// New rows by table.
    rows: Map<&'static str, u64>,
    /// New files by table.
    files: Map<&'static str, PathBuf>,
}

pub(crate) fn run(
    args: &TablesArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let mut dataset = Dataset::open(args)?;
    let input = &args.leaves;
    let source = verified::open_any(&input.folder, input.policy.iter().chain(&input.resume))?;
    let written = if is_view(&source) {
        super::view::must_not_exist(&args.out)?;
        let view = Leaves::open(input, Some(settings))?;
        let written = write(
            args,
            &dataset,
            Reader::new(&view.genesis),
            view.entries()?,
            0,
            view.size,
        )?;
        dataset.commit(None)?;
        written
    } else {
        from_export(args, source, &mut dataset, settings)?
    };
    output.print(&written, |writer| {
        writeln!(
            writer,
            "{}\n",
            export::verification_note(written.is_verified)
        )?;
        if written.from > 0 {
            let count = written.size - written.from;
            writeln!(
                writer,
                "{}",
                tr!(
                    "Converted {0} entries that follow the first {1}.",
                    count,
                    written.from
                )
            )?;
        }
        if written.files.is_empty() {
            return Ok(());
        }
        let mut table = TextTable::new(&[&tr!("table"), &tr!(">rows"), &tr!("file")]);
        for name in TABLES.map(|table| table.name) {
            if let Some(file) = written.files.get(name) {
                let rows = written.rows[name].to_string();
                table.row(vec![name.to_owned(), rows, file.display().to_string()]);
            }
        }
        table.write(writer, "")
    })
}

fn from_export(
    args: &TablesArgs,
    mut source: Files,
    dataset: &mut Dataset<'_>,
    settings: &Settings,
) -> Result<WrittenTables, Failure> {
    let resume = args.leaves.resume.as_deref();
    let kept = verified::resume(&mut source, resume)?;
    let earlier = dataset.earlier.take();
    let checkpoint = earlier.as_ref().map(|(checkpoint, _)| checkpoint.clone());
    let start = match earlier {
        Some((checkpoint, reader)) => Ok((checkpoint.size(), reader)),
        None => start_position(&source, kept.as_ref()),
    };
    // If the start cannot be read, verification names the damage.
    let from = start.as_ref().map_or(0, |(from, _)| *from);
    let first = if checkpoint.is_some() && is_cut(&source).unwrap_or(false) {
        Opening::read(&source)?.ledger.size()
    } else {
        first_entry(&source)
    };
    if from < first {
        return Err(start.err().unwrap_or_else(|| verified::gap(from, first)));
    }
    let mut verified = match &args.leaves.policy {
        Some(policy) => Some(verified::starting_at(
            &source,
            &read_policy(policy)?,
            kept,
            resume,
            from,
            Some(settings),
        )?),
        None => {
            inform!("{}", export::not_verified());
            None
        }
    };
    if checkpoint
        .as_ref()
        .is_some_and(|earlier| !contains(&source, earlier))
    {
        return Err(Failure::new(
            Exit::Verification,
            tr!(
                "this export does not continue the {0} entries in {1}",
                from,
                args.out.display()
            ),
            tr!("use a newer export of the same ledger, or choose another --out"),
        ));
    }
    let entries = Entries::open_partial(&source)?;
    let size = entries.checkpoint().size();
    let written = write(
        args,
        dataset,
        start?.1,
        Box::new(entries.starting_at(from)),
        from,
        size,
    )?;
    dataset.commit(resume.and(verified.as_ref()))?;
    if let Some((path, verified)) = resume.zip(verified.as_mut()) {
        verified::keep(path, verified)?;
        if checkpoint.is_none() {
            inform!(
                "{}",
                tr!("To add only new rows next time, use the same --resume and --out.")
            );
        }
    }
    Ok(written)
}

/// Where new tables start: at the export's beginning, or else where the last verification ended.
fn start_position(source: &Files, kept: Option<&Resumed>) -> Result<(u64, Reader), Failure> {
    let first = first_entry(source);
    match (Opening::read(source), kept) {
        (Ok(Opening { ledger, .. }), _) if first == 0 => {
            // The genesis has no rows.
            let from = if ledger.size() == 1 { 0 } else { ledger.size() };
            Ok((from, Reader::after(&ledger)))
        }
        (_, Some(Resumed { ledger, .. }))
            if ledger.size() < Entries::open_partial(source)?.checkpoint().size() =>
        {
            Ok((ledger.size(), Reader::after(ledger)))
        }
        (Err(error), None) => Err(error.into()),
        _ => Err(Failure::new(
            Exit::Failure,
            tr!(
                "new tables would be empty, because the --resume file already covers this increment"
            ),
            tr!("set --out to the directory of your earlier tables, or use a full export"),
        )),
    }
}

fn write(
    args: &TablesArgs,
    dataset: &Dataset<'_>,
    mut reader: Reader,
    entries: AnyEntries<'_>,
    from: u64,
    size: u64,
) -> Result<WrittenTables, Failure> {
    let failed = |error| Failure::file("write", &args.out, &error);
    let mut sinks = dataset.sinks().map_err(failed)?;
    let mut rows = Map::from(TABLES.map(|table| (table.name, 0)));
    let mut progress = progress("written");
    for entry in entries {
        let entry = entry?;
        reader.take(&entry);
        for (table, sink) in TABLES.iter().zip(&mut sinks) {
            for row in (table.rows)(&reader, &entry) {
                *rows.entry(table.name).or_default() += 1;
                sink.row(row).map_err(failed)?;
            }
        }
        if entry.index % 4_096 == 0 || entry.index + 1 == size {
            progress(Progress {
                done: entry.index + 1 - from,
                of: size - from,
            });
        }
    }
    let mut files = Map::new();
    for (table, sink) in TABLES.iter().zip(sinks) {
        if let Some(path) = dataset
            .close(table, sink, rows[table.name])
            .map_err(failed)?
        {
            files.insert(table.name, path);
        }
    }
    Ok(WrittenTables {
        folder: args.out.clone(),
        is_verified: args.leaves.policy.is_some(),
        from,
        size,
        rows,
        files,
    })
}
