//! Reads a study's files through the import's ask-once path.

use std::path::Path;

use tr::tr;
use wattle_files::limits::FILE_BYTES_MAX;
use wattle_files::{Answer, FileError, FlagKind, ReadOptions, Reason, Series, Total, Zone};
use wattle_formats::metering::FLAT_BAND;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_office::layout::Attempt;
use wattle_words::shown;

use super::files::{self, Source};
use super::{Park, balance, is_named, names, plants};
use crate::owner::study::args::StudyArgs;
use crate::owner::study::prices::Prices;
use crate::shared::files::settings::Settings;
use crate::shared::files::{layout, meter_file};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::question::is_possible;

/// Within these limits, a study needs less than 1 GB of memory.
const BYTES_MAX: u64 = 256 << 20;
pub(super) const READINGS_MAX: usize = 16_000_000;
/// The options that mean the same for every file.
const SHARED_OPTIONS: [&str; 9] = [
    "owner",
    "main",
    "tenant",
    "landlord",
    "year",
    "spread",
    "zone",
    "one-meter",
    "separate-meters",
];
/// The options that apply to every file, unless they name one.
const GENERAL_OPTIONS: [&str; 6] = [
    "ignore-bands",
    "skip",
    "first",
    "last",
    "per-day",
    "per-month",
];

pub(in crate::owner::study) fn read(
    args: &StudyArgs,
    prices: &Prices,
    settings: &Settings,
) -> Result<Park, Failure> {
    let (last, others) = args.files.split_last().expect("the parser requires a file");
    let reader = Reader {
        args,
        settings,
        has_one_layout: !others.is_empty() && !args.words.is_empty() && has_one_layout(args),
    };
    let mut earlier = Vec::new();
    let mut may_spread = false;
    for path in others {
        let (source, spread) = reader.read(path, &earlier, |source, how, options| {
            Ok(Attempt::new(how, (source, options.spread)))
        })?;
        earlier.push(source);
        may_spread |= spread;
    }
    let typed = meter_file::options(&reader.file_options(last)?)?.placements;
    let can_ask = !args.yes.is_given() && is_possible(settings);
    reader.read(last, &earlier, |source, how, options| {
        let sources = Vec::from_iter(earlier.iter().chain([&source]));
        let mut file = files::join(&sources, options, can_ask)?;
        file.how.splice(..0, how);
        let stated = Vec::from_iter(sources.iter().flat_map(|it| it.participants.clone()));
        drop(source);
        // A saved answer may name a meter of another file with this header row.
        if let Some((name, _)) = typed
            .iter()
            .find(|(name, _)| !file.series.iter().any(|it| is_named(it, name)))
        {
            let names = Vec::from_iter(
                file.series
                    .iter()
                    .take(20)
                    .map(|it| Answer::setting("main", it.point().0)),
            );
            return Err(question(
                tr!("the file has no participant {}", format!("{name:?}")),
                &names,
            ));
        }
        if file.series.is_empty() {
            return Err(Reason::Empty.into());
        }
        let mut options = options.clone();
        options.spread |= may_spread;
        file.series
            .iter_mut()
            .for_each(|it| sum_for_bands(it, prices));
        plants::assign(&mut file, &options)?;
        let mut attempt = Park::of(&file, &options, args, prices)?;

        let open = plants::owner_question(&file, &attempt.content, &stated, &options);
        match open.filter(|_| attempt.unresolved.is_empty()) {
            Some((question, is_likely)) if can_ask || is_likely && !args.yes.is_bare() => {
                attempt.unresolved.push(question)
            }
            Some((question, _)) => attempt.how.push(tr!(
                "warning: a plant counts as a tenant of its own; {}",
                question
            )),
            None => {}
        }
        Ok(attempt)
    })
}

/// Sums a month's days where an import would, so that the study has the bill's energy charge.
fn sum_for_bands(series: &mut Series, prices: &Prices) {
    let band_at = |at| prices.band(at).unwrap_or(FLAT_BAND);
    let continues = |it: &Total| {
        prices.has_bands() && prices.days.month(it.first.minus(1)) == prices.days.month(it.first)
    };
    if let Some(summed) = series.summed_for_bands(band_at, continues) {
        *series = summed;
    }
}

struct Reader<'a> {
    args: &'a StudyArgs,
    settings: &'a Settings,
    /// Whether all files have the same header row, so that an option describes them all.
    has_one_layout: bool,
}

fn has_one_layout(args: &StudyArgs) -> bool {
    let mut keys = args.files.iter().map(|path| {
        let bytes = meter_file::bytes(path, BYTES_MAX as usize).ok()?;
        wattle_files::layout_key(&bytes)
    });
    keys.next()
        .flatten()
        .is_some_and(|first| keys.all(|it| it.as_ref() == Some(&first)))
}

impl Reader<'_> {
    /// Reads one file, and passes it to `finish` with its description and its options.
    fn read<T>(
        &self,
        path: &Path,
        earlier: &[Source],
        finish: impl Fn(Source, Vec<String>, &ReadOptions) -> Result<Attempt<T>, FileError>,
    ) -> Result<T, Failure> {
        let Reader { args, settings, .. } = *self;
        if !args.yes.is_bare() && path.metadata().is_ok_and(|it| it.len() > BYTES_MAX) {
            return Err(meter_file::failure(too_large()));
        }
        let bytes = meter_file::bytes(path, FILE_BYTES_MAX)?;
        let words = self.file_options(path)?;
        let count: usize = earlier.iter().map(Source::readings).sum();
        let key = (args.files.len() > 1)
            .then(|| wattle_files::layout_key(&bytes))
            .flatten();
        let attempt = |options: &ReadOptions| {
            let mut options = options.clone();
            // Inverters report nothing at night, which is no gap.
            options.add("nights=zero").expect("the option exists");
            options.default_zone = Some(Zone::fixed(args.offset()));
            (options.accepts_totals, options.assumes_months) = (true, true);
            options.can_ask &= !args.yes.is_given();
            let now = u64::try_from(jiff::Timestamp::now().as_millisecond()).ok();
            options.now = now.map(|it| DeliveryInterval::containing(Timestamp(it)));
            options.readings_max =
                (!args.yes.is_bare()).then(|| READINGS_MAX.saturating_sub(count));
            let mut file =
                wattle_files::read(&bytes, &options).map_err(|error| match error.reason {
                    Reason::TooManyReadings if !args.yes.is_bare() => too_large(),
                    _ => error,
                })?;
            file.check()?;
            file.has_participant_column |= has_own_columns(&bytes);
            let mut open = balance::resolve_columns(&mut file, &options).into_iter();
            if let Some(question) = open.next().filter(|_| !args.yes.is_bare()) {
                return Err(question);
            }
            names::resolve(&mut file, &options)?;

            // The report lists the reader's warnings, but JSON has no place for them.
            let assumed = file.flags.iter().filter(|it| it.kind == FlagKind::Assumed);
            let assumed = Vec::from_iter(assumed.map(ToString::to_string));
            let mut how = std::mem::take(&mut file.how);
            how.extend_from_slice(&assumed);

            let source = Source::new(path, key.clone(), file, options.name.as_deref());
            finish(source, how, &options).map_err(|error| {
                if assumed.is_empty() || matches!(error.reason, Reason::Choice { .. }) {
                    return error;
                }
                // A wrong assumption may have caused the refusal, whose advice would then mislead.
                options.can_ask = true;
                wattle_files::read(&bytes, &options).err().unwrap_or(error)
            })
        };
        // Wattle's own header leaves nothing to interpret, so there is nothing to show or confirm.
        if words.is_empty()
            && bytes.starts_with(b"interval_start,")
            && has_own_columns(&bytes)
            && let Ok(read) =
                wattle_office::layout::read(bytes.len(), &ReadOptions::default(), attempt)
        {
            return Ok(read.content);
        }
        let read = layout::read(&bytes, &words, "study", &[], settings, attempt);
        read.map(|(content, _)| content)
            .map_err(|failure| match args.files.len() {
                1 => failure,
                _ => failure.with_subject(&path.display().to_string()),
            })
    }

    /// The options for one file. Among files with different headers, a unit or a column must say
    /// which file it describes.
    fn file_options(&self, path: &Path) -> Result<Vec<String>, Failure> {
        let args = self.args;
        let mut own = Vec::new();
        for word in &args.words {
            let named = args
                .files
                .iter()
                .find_map(|it| Some((it, word.strip_prefix(it.to_str()?)?.strip_prefix(':')?)));
            let option = named.map_or(word.as_str(), |(_, rest)| rest);
            let subject = option.split('=').next().unwrap_or_default();
            let is_shared = SHARED_OPTIONS.contains(&subject);
            let is_general = is_shared
                || self.has_one_layout
                || GENERAL_OPTIONS.contains(&subject)
                || subject.starts_with("kind:");
            if named.is_none() && !is_general && args.files.len() > 1 {
                let choices = args
                    .files
                    .iter()
                    .map(|it| format!("{}:{word}", it.display()));
                let what = tr!("an option must name the file that it describes");
                return Err(meter_file::failure(choice(what, choices)));
            }
            own.extend(
                (is_shared || named.is_none_or(|(file, _)| file == path))
                    .then(|| option.to_owned()),
            );
        }
        Ok(own)
    }
}

/// Whether every meter is named as `wattle-testnet readings` names it: `TENANT KIND (kWh)`.
fn has_own_columns(bytes: &[u8]) -> bool {
    let header = bytes
        .split(|byte| *byte == b'\n')
        .next()
        .unwrap_or_default();
    let is_own = |column: &str| {
        let words = Vec::from_iter(column.split(' '));
        matches!(
            words[..],
            [
                _,
                "load" | "pv" | "charge" | "discharge" | "import" | "export",
                "(kWh)"
            ]
        )
    };
    let columns = str::from_utf8(header)
        .ok()
        .and_then(|it| Some(it.trim_end().split_once(',')?.1));
    columns.is_some_and(|it| it.split(',').all(is_own))
}

pub(super) fn question(question: String, answers: &[Answer]) -> FileError {
    choice(question, answers.iter().map(Answer::option)).offering(answers.to_vec())
}

/// A message that ends with alternative options, each quoted for a shell.
fn choice(question: String, options: impl Iterator<Item = String>) -> FileError {
    let flag = |option| shown::option("as", option);
    let words = Vec::from_iter(options.map(flag)).join(&tr!(" or "));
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
