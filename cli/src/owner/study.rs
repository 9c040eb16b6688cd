//! `wattle study`: gathers a feasibility study's inputs, and prints its answer.

pub(crate) mod args;
mod input;
mod locality;
mod prices;

use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_study::{Recorded, StudyError, report};
use wattle_words::terminal::paragraph;
use wattle_words::text::one_line;

use crate::shared::exports::verified;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use crate::shared::terminal::progress::Progress;
use args::StudyArgs;

pub(crate) fn run(
    args: &StudyArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    check_out(&args.out)?;
    let recorded = read_export(&args.files)?;
    let completed = recorded.as_ref().map(|recorded| args.completed(recorded));
    let args = completed.as_ref().unwrap_or(args);
    let request = args.request();
    let local = locality::of(args, settings);
    let prices = prices::of(args, &local)?;
    let park = match recorded {
        Some(recorded) => wattle_study::of_export(recorded, &request, &prices),
        None => input::read(args, &prices, settings)?,
    };

    if let Some(name) = &args.landlord {
        park.check_landlord(name)?;
    }
    let reader = args.tenant.as_deref().map(|name| park.tenant(name));
    let reader = reader.transpose()?;
    let doubts = [
        prices
            .check_plausibility(&park)
            .filter(|_| args.recorded_tariff.is_none()),
        wattle_study::check_cost(&request.investment),
    ];
    output.doubts.extend(doubts.into_iter().flatten());
    args.yes.confirm(&output.doubts, Some(settings))?;
    if let Some(warning) = local.warning() {
        inform!("{}", tr!("warning: {}", warning));
    }
    let progress = Progress::new(Some(tr!("Calculating:")), 100);
    let report = |percent| progress.reach(percent);
    let study = wattle_study::calculate(&request, &park, &prices, &local, &report)?;

    let page = match reader {
        Some(party) => report::html(&report::tenant(&study, party)),
        None => report::html(&report::full_report(&study)),
    };
    folder::write_document(&args.out, page?.as_ref())?;
    let text = if output.is_verbose() {
        report::summary(&study)
    } else {
        report::answer(&study)
    };
    output.print(&study, |writer| {
        text.write_text(writer)?;
        writeln!(writer)?;
        let path = one_line(&args.out.display().to_string());
        paragraph(writer, &tr!("Open {} to read and print the report.", path))
    })
}

/// `None` unless one of the files is an export.
fn read_export(files: &[PathBuf]) -> Result<Option<Recorded>, Failure> {
    let open = |path: &PathBuf| {
        let opened = verified::is_export(path).then(|| verified::open(path, []));
        // A workbook is a ZIP file too.
        opened.filter(|it| it.is_ok() || path.is_dir())
    };
    match files.iter().find_map(open) {
        Some(source) if files.len() == 1 => Ok(Some(Recorded::replay(
            &source?,
            verified::progress("replayed"),
        )?)),
        Some(_) => Err(Failure::usage(
            tr!("an export cannot be combined with other files"),
            tr!("study either the export or the meter files"),
        )),
        None => Ok(None),
    }
}

impl From<StudyError> for Failure {
    fn from(error: StudyError) -> Failure {
        let next = match &error {
            StudyError::UnknownParticipant(_, choices) => {
                tr!("choose one of: {}", choices.join(", "))
            }
            StudyError::SeveralPoints(_, points) => {
                tr!("choose one with --at: {}", points.join(", "))
            }
            StudyError::Settlement(_) => tr!("correct the file, or describe it with --as"),
            StudyError::Battery(_) => tr!("check the battery parameters"),
            StudyError::Calendar(_) => tr!("correct the tariff"),
            StudyError::Entries(_) => tr!("download the export again"),
            StudyError::Replay(_) => {
                tr!("check the export with: wattle verify EXPORT --policy FILE")
            }
            StudyError::NoWholeDay => tr!("enter the readings, and export again with --wait"),
        };
        let is_damage = matches!(error, StudyError::Entries(_) | StudyError::Replay(_));
        Failure::of(
            if is_damage {
                Exit::Failure
            } else {
                Exit::Usage
            },
            &error,
            next,
        )
    }
}

/// An earlier report is replaced, but never another file, such as the readings.
fn check_out(path: &Path) -> Result<(), Failure> {
    if !path.is_file() {
        return Ok(());
    }
    let mut start = Vec::new();
    let doctype = b"<!doctype html>";
    fs::File::open(path)
        .and_then(|file| file.take(doctype.len() as u64).read_to_end(&mut start))
        .map_err(|error| Failure::file("read", path, &error))?;
    if doctype.starts_with(&start) {
        Ok(())
    } else {
        Err(Failure::usage(
            tr!(
                "{} already exists and will not be overwritten",
                path.display()
            ),
            tr!("choose another --out"),
        ))
    }
}
