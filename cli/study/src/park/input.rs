//! Turns a study's files into a park.

use std::path::Path;

use tr::tr;
use wattle_files::{
    Answer, FileError, FlagKind, MeterFile, Placement, ReadOptions, Reason, Series, Total,
};
use wattle_formats::metering::FLAT_BAND;
use wattle_office::layout::Attempt;
use wattle_words::shown;

use super::files::{self, Source};
use super::{Park, balance, is_named, names, plants};
use crate::{Prices, Request};

/// The largest file. Within this and [`READINGS_MAX`], a study needs less than 1 GB of memory.
pub const BYTES_MAX: u64 = 256 << 20;
/// The most values of all files together.
pub const READINGS_MAX: usize = 16_000_000;

/// The meters of all files.
pub struct Joined {
    /// Their series.
    pub file: MeterFile,
    /// The participants whom a file or the user names as such.
    participants: Vec<String>,
}

impl Source {
    /// Reads one file, and describes how. `layout` identifies its header row among several files.
    ///
    /// # Errors
    /// If the file is invalid, or leaves a question open.
    pub fn read(
        path: &Path,
        bytes: &[u8],
        layout: Option<String>,
        options: &ReadOptions,
        accepts_risks: bool,
    ) -> Result<(Source, Vec<String>), FileError> {
        let mut file = wattle_files::read(bytes, options).map_err(|error| match error.reason {
            Reason::TooManyReadings if !accepts_risks => too_large(),
            _ => error,
        })?;
        file.check()?;
        file.has_participant_column |= has_own_columns(bytes);
        let mut open = balance::resolve_columns(&mut file, options).into_iter();
        if let Some(question) = open.next().filter(|_| !accepts_risks) {
            return Err(question);
        }
        names::resolve(&mut file, options)?;

        // The report lists the reader's warnings, but JSON has no place for them.
        let mut how = std::mem::take(&mut file.how);
        let assumed = file.flags.iter().filter(|it| it.kind == FlagKind::Assumed);
        how.extend(assumed.map(ToString::to_string));
        Ok((
            Source::new(path, layout, file, options.name.as_deref()),
            how,
        ))
    }

    /// Joins the files' meters. Each `typed` placement must name one of them, whereas a saved one
    /// may belong to another file with the same header row.
    ///
    /// # Errors
    /// If the files do not fit together, or leave a question open.
    pub fn join(
        sources: &[&Source],
        options: &ReadOptions,
        can_ask: bool,
        typed: &[(String, Placement)],
    ) -> Result<Joined, FileError> {
        let file = files::join(sources, options, can_ask)?;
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
        let participants = sources
            .iter()
            .flat_map(|source| source.participants.clone());
        Ok(Joined {
            file,
            participants: participants.collect(),
        })
    }
}

impl Joined {
    /// The park of these meters, with any question about their roles.
    ///
    /// # Errors
    /// If the meters contradict each other.
    pub fn into_park(
        self,
        options: &ReadOptions,
        can_ask: bool,
        request: &Request,
        prices: &Prices,
    ) -> Result<Attempt<Park>, FileError> {
        let mut file = self.file;
        file.series
            .iter_mut()
            .for_each(|it| sum_for_bands(it, prices));
        plants::assign(&mut file, options)?;
        let mut attempt = Park::of(&file, options, request, prices)?;

        let open = plants::owner_question(&file, &attempt.content, &self.participants, options);
        match open.filter(|_| attempt.unresolved.is_empty()) {
            Some((question, is_likely)) if can_ask || is_likely && !request.accepts_risks => {
                attempt.unresolved.push(question)
            }
            Some((question, _)) => attempt.how.push(tr!(
                "warning: a plant counts as a tenant of its own; {}",
                question
            )),
            None => {}
        }
        Ok(attempt)
    }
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

/// Whether every meter is named as `wattle-testnet readings` names it: `TENANT KIND (kWh)`.
pub fn has_own_columns(bytes: &[u8]) -> bool {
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
pub fn choice(question: String, options: impl Iterator<Item = String>) -> FileError {
    let flag = |option| shown::option("as", option);
    let words = Vec::from_iter(options.map(flag)).join(&tr!(" or "));
    Reason::Choice { question, words }.into()
}

/// The error for files beyond the limits.
pub fn too_large() -> FileError {
    Reason::Header(tr!(
        "a study takes up to {0} MiB per file and {1} interval values; use a shorter period, or \
         --yes if you have several GB of memory",
        BYTES_MAX >> 20,
        shown::grouped(READINGS_MAX as u128)
    ))
    .into()
}
