//! Reads a study's files through the import's ask-once path.

use std::path::Path;

use tr::tr;
use wattle_files::limits::FILE_BYTES_MAX;
use wattle_files::{FileError, ReadOptions, Reason, Zone};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_office::layout::Attempt;
use wattle_study::{
    BYTES_MAX, Park, Prices, READINGS_MAX, Source, choice, has_own_columns, too_large,
};

use super::args::StudyArgs;
use crate::shared::files::settings::Settings;
use crate::shared::files::{layout, meter_file};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::question::is_possible;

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

pub(super) fn read(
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
        let mut joined = Source::join(&sources, options, can_ask, &typed)?;
        drop(source);
        joined.file.how.splice(..0, how);
        let mut options = options.clone();
        options.spread |= may_spread;
        joined.into_park(&options, can_ask, &args.request(), prices)
    })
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
            let accepts_risks = args.yes.is_bare();
            let (source, how) = Source::read(path, &bytes, key.clone(), &options, accepts_risks)?;
            let has_assumptions = source.has_assumptions();
            finish(source, how, &options).map_err(|error| {
                if !has_assumptions || matches!(error.reason, Reason::Choice { .. }) {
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
