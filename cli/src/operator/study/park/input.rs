//! Reads a study's files through the import's ask-once path.

use std::path::Path;

use tr::tr;
use wattle_files::limits::FILE_BYTES_MAX;
use wattle_files::{FileError, MeterFile, ReadOptions, Reason, Zone};
use wattle_office::layout::Attempt;
use wattle_words::shown;

use super::{Park, is_named};
use crate::client::failure::Failure;
use crate::client::settings::Settings;
use crate::client::{layout, meter_file};
use crate::operator::study::args::StudyArgs;
use crate::operator::study::prices::Prices;

/// Within these limits, a study needs less than 1 GB of memory.
const BYTES_MAX: u64 = 256 << 20;
pub(super) const READINGS_MAX: usize = 16_000_000;
/// The options that mean the same for every file.
const SHARED_OPTIONS: [&str; 6] = ["main", "tenant", "landlord", "year", "spread", "zone"];

pub(in crate::operator::study) fn read(
    args: &StudyArgs,
    prices: &Prices,
    settings: &Settings,
) -> Result<Park, Failure> {
    let (last, others) = args.files.split_last().expect("the parser requires a file");
    let (mut earlier, mut may_spread) = (MeterFile::default(), false);
    for path in others {
        (earlier, may_spread) = read_file(path, &earlier, args, settings, |file, options| {
            Ok(Attempt::new(
                file.how.clone(),
                (file, may_spread || options.spread),
            ))
        })?;
    }
    let typed = meter_file::options(&words(last, args)?)?.placements;
    read_file(last, &earlier, args, settings, |file, options| {
        // A saved answer may name a meter of another file with this header row.
        if let Some((name, _)) = typed
            .iter()
            .find(|(name, _)| !file.series.iter().any(|it| is_named(it, name)))
        {
            let names = Vec::from_iter(
                file.series
                    .iter()
                    .take(20)
                    .map(|it| format!("main={}", it.point().0)),
            );
            return Err(question(
                tr!("the file has no participant {}", format!("{name:?}")),
                &names,
            ));
        }
        let mut options = options.clone();
        options.spread |= may_spread;
        Park::of(&file, &options, args, prices)
    })
}

/// Reads one file, and passes it to `finish` with the series of the earlier ones.
fn read_file<T>(
    path: &Path,
    earlier: &MeterFile,
    args: &StudyArgs,
    settings: &Settings,
    finish: impl Fn(MeterFile, &ReadOptions) -> Result<Attempt<T>, FileError>,
) -> Result<T, Failure> {
    if !args.yes && path.metadata().is_ok_and(|it| it.len() > BYTES_MAX) {
        return Err(meter_file::failure(too_large()));
    }
    let (bytes, words) = (meter_file::bytes(path, FILE_BYTES_MAX)?, words(path, args)?);
    let count: usize = earlier
        .series
        .iter()
        .map(|it| it.values.readings().len())
        .sum();
    let attempt = |options: &ReadOptions| {
        let mut options = options.clone();
        // Inverters report nothing at night, which is no gap.
        options.add("nights=zero").expect("the option exists");
        (options.default_zone, options.accepts_totals) = (Some(Zone::fixed(args.offset())), true);
        options.readings_max = (!args.yes).then(|| READINGS_MAX.saturating_sub(count));
        let mut file =
            wattle_files::read(&bytes, &options).map_err(|error| match error.reason {
                Reason::TooManyReadings if !args.yes => too_large(),
                _ => error,
            })?;
        file.check()?;
        for series in file.series.iter_mut().filter(|_| args.files.len() > 1) {
            if series.participant.is_none() && series.building.is_none() && series.meter.is_none() {
                series.participant = path.file_stem().map(|it| it.display().to_string());
            }
            if earlier
                .series
                .iter()
                .any(|it| it.is_same_meter(series) && it.kind == series.kind)
            {
                let what = tr!("{} is also in an earlier file", series.shown_title());
                return Err(question(what, &[format!("skip={}", series.title())]));
            }
        }
        for mut flag in earlier.flags.clone() {
            flag.series = flag.series.map(|it| it + file.series.len());
            file.flags.push(flag);
        }
        file.series.extend(earlier.series.iter().cloned());
        finish(file, &options)
    };
    // Wattle's own header leaves nothing to interpret, so there is nothing to show or confirm.
    if words.is_empty()
        && has_own_header(&bytes)
        && let Ok(read) = wattle_office::layout::read(bytes.len(), &ReadOptions::default(), attempt)
    {
        return Ok(read.content);
    }
    let read = layout::read((&bytes, &words), ("study", &[]), settings, attempt);
    read.map(|(content, _)| content)
        .map_err(|failure| match args.files.len() {
            1 => failure,
            _ => failure.about(&path.display().to_string()),
        })
}

/// Whether every column is named as `wattle-testnet readings` names it: `TENANT KIND (kWh)`.
fn has_own_header(bytes: &[u8]) -> bool {
    let header = bytes
        .split(|byte| *byte == b'\n')
        .next()
        .unwrap_or_default();
    let is_own = |column: &str| {
        let words = Vec::from_iter(column.split(' '));
        matches!(
            words[..],
            [_, "load" | "pv" | "charge" | "discharge", "(kWh)"]
        )
    };
    let columns = str::from_utf8(header)
        .ok()
        .and_then(|it| it.strip_prefix("interval_start,"));
    columns.is_some_and(|it| it.split(',').all(is_own))
}

/// The options for one file. Among several, a unit or a column must say which file it describes.
fn words(path: &Path, args: &StudyArgs) -> Result<Vec<String>, Failure> {
    let mut own = Vec::new();
    for word in &args.words {
        let named = args
            .files
            .iter()
            .find_map(|it| Some((it, word.strip_prefix(it.to_str()?)?.strip_prefix(':')?)));
        let option = named.map_or(word.as_str(), |(_, rest)| rest);
        let is_shared = SHARED_OPTIONS.contains(&option.split('=').next().unwrap_or_default());
        if named.is_none() && !is_shared && args.files.len() > 1 {
            let choices = args
                .files
                .iter()
                .map(|it| format!("{}:{word}", it.display()));
            let what = tr!("an option must name the file that it describes");
            return Err(meter_file::failure(question(
                what,
                &Vec::from_iter(choices),
            )));
        }
        own.extend(
            (is_shared || named.is_none_or(|(file, _)| file == path)).then(|| option.to_owned()),
        );
    }
    Ok(own)
}

pub(super) fn question(question: String, options: &[String]) -> FileError {
    let flag = |option: &String| match shown::argument(option) {
        _ if !option.contains('=') => format!("--as {option}"),
        quoted if quoted.starts_with('\'') => format!("--as {quoted}"),
        _ => format!("--as '{option}'"),
    };
    let words = Vec::from_iter(options.iter().map(flag)).join(&tr!(" or "));
    Reason::Choice { question, words }.into()
}

pub(super) fn too_large() -> FileError {
    Reason::Header(tr!(
        "a study takes up to {0} MiB per file and {1} interval values; use a shorter period, or \
         --yes if you have several GB of memory",
        BYTES_MAX >> 20,
        shown::grouped(READINGS_MAX as u128)
    ))
    .into()
}
