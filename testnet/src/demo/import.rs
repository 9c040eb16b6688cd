//! Imports a park's readings from a file.
//!
//! `wattle-files` parses the file; docs/guides/operator/import-readings.md lists the formats. This
//! module turns the result into a park profile that can be simulated.
//!
//! # Days
//! Days follow the file's time zone, so a day has 92 or 100 intervals when its clock changes. If
//! there are several days, the first is used only for forecasts. A last day with readings in less
//! than half of its intervals is dropped (many feeds end with the first reading of the next day)
//! and counted in [`Imported::readings_cut_off`].
//!
//! Feeds in UTC often cover whole days of another time zone. If the readings span whole days but do
//! not start at midnight, days start at the first reading.
//!
//! # Gaps
//! A file has interval energy and no registers, so the energy in a gap is unknown. `gaps`
//! estimates it. This happens on import rather than at settlement, so that the replay and a
//! recorded ledger settle the same energy.
//!
//! # Orders
//! There are none, unless [`Imported::invent_orders`] is called.
//!
//! # Rated power
//! Files do not state it. It is taken as four times a meter's highest interval energy, rounded up
//! to a whole kilowatt, and at least 1 kW.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use thiserror::Error;
use tr::tr;
use wattle_files::limits::FILE_BYTES_MAX;
use wattle_files::{FileDays, FileError, Flag, Placement, ReadOptions, Reason, Series};

use crate::harness::profile::ParkProfile;
use crate::harness::strategy::Strategy;

pub(crate) mod gaps;
mod meters;
mod numbering;

/// The most days that a file may cover.
pub(crate) const DAYS_MAX: usize = 400;

/// Why a data file cannot be used.
#[derive(Debug, Error)]
pub enum ImportError {
    /// The file cannot be opened or read.
    #[error("cannot read the data file {path}")]
    Read {
        /// Which file.
        path: PathBuf,
        /// The I/O error.
        #[source]
        source: std::io::Error,
    },
    /// Its content cannot be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// The readings are more than one interval apart.
    #[error(
        "{meter} has a reading every {minutes} minutes; use --as spread to divide the energy \
         evenly among intervals"
    )]
    Sparse {
        /// Which meter.
        meter: String,
        /// The usual time between readings.
        minutes: u64,
    },
    /// It covers too long a time.
    #[error(
        "the readings cover {days} days, but at most {DAYS_MAX} can be simulated; split the file \
         by date"
    )]
    TooLong {
        /// How many days there are.
        days: usize,
    },
    /// More days were asked for than the file holds.
    #[error("the data file can settle {available} day(s), not {wanted}; choose --days {available}")]
    TooFewDays {
        /// How many days could be settled.
        available: u64,
        /// How many were asked for.
        wanted: u64,
    },
    /// Zero days were requested.
    #[error("the number of days must be at least 1")]
    NoDays,
}

/// A park profile read from a file, with notes on the import.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Imported {
    /// The park.
    pub profile: ParkProfile,
    /// How the file was read, in a few lines.
    pub how: Vec<String>,
    /// Anomalies in the file, gaps first: one for each kind and meter.
    pub flags: Vec<Flag>,
    /// Where the profile departs from the file.
    pub notes: Vec<String>,
    /// The number of readings dropped with an incomplete last day.
    pub readings_cut_off: u64,
}

impl Imported {
    /// Lets each point order 70% of its previous day's energy. Limit prices follow a cycle of five
    /// in the order of the tenants' names, so that the book has more than one price.
    pub fn invent_orders(&mut self) {
        for (point, step) in self.profile.points.iter_mut().zip((0..5).cycle()) {
            point.strategy = Strategy {
                sell_share_per_mille: 700,
                ask_per_mille: 100 + 100 * step,
                buy_share_per_mille: 700,
                bid_per_mille: 950 - 50 * step,
            };
        }
        let note = "orders are invented, and their prices depend on the tenants' names; use \
                    wattle study to estimate savings";
        self.notes.push(note.to_owned());
    }
}

/// Reads a data file. `days` limits how many days are settled; all if `None`.
///
/// # Errors
/// [`ImportError`], whose text names the line and the reason where one line is at fault.
pub(crate) fn read_file(
    path: &Path,
    days: Option<u64>,
    options: &ReadOptions,
) -> Result<Imported, ImportError> {
    let read_error = |source| ImportError::Read {
        path: path.to_owned(),
        source,
    };
    let file = File::open(path).map_err(read_error)?;
    let most = FILE_BYTES_MAX as u64;
    let size = file.metadata().map_err(read_error)?.len();
    if size > most {
        return Err(FileError::from(Reason::TooLarge).into());
    }
    let mut bytes = Vec::with_capacity(usize::try_from(size + 1).unwrap_or(0));
    // Reading one byte past the limit detects an oversized file, whatever size it reports.
    file.take(most + 1)
        .read_to_end(&mut bytes)
        .map_err(read_error)?;
    let name = path
        .file_name()
        .unwrap_or(path.as_os_str())
        .to_string_lossy();
    read(bytes, &format!("data file {name}"), days, options)
}

/// Reads the content of a data file, as `read_file` does. `source` describes the data's origin in
/// the profile.
///
/// # Errors
/// As `read_file`.
pub fn read(
    bytes: impl AsRef<[u8]>,
    source: &str,
    days: Option<u64>,
    options: &ReadOptions,
) -> Result<Imported, ImportError> {
    if days == Some(0) {
        return Err(ImportError::NoDays);
    }
    let mut file = wattle_files::read(bytes.as_ref(), options)?;
    // A year of readings is large, and its text even more so.
    drop(bytes);
    // The simulated park sums its own main meter, so the file's would count all energy twice.
    let is_main = |series: &Series| options.placement(series) == Some(Placement::Main);
    for series in file.split_off(is_main).series {
        file.how
            .push(tr!("{}: ignored (the main meter)", series.shown_title()));
    }
    if file.series.is_empty() {
        return Err(FileError::from(Reason::Empty).into());
    }
    let calendar =
        FileDays::of(&file, DAYS_MAX).map_err(|error| ImportError::TooLong { days: error.days })?;
    // If there are several days, the first is used only for forecasts.
    let bounds = &calendar.bounds()[usize::from(calendar.bounds().len() > 2)..];
    let available = (bounds.len() as u64 - 1).max(1);
    if let Some(wanted) = days.filter(|wanted| *wanted > available) {
        return Err(ImportError::TooFewDays { available, wanted });
    }
    let settled = bounds[0]..bounds[days.unwrap_or(available) as usize];
    let mut flags = file.gaps(calendar.period().start..settled.end);
    flags.append(&mut file.flags);
    let how = std::mem::take(&mut file.how);
    let readings_cut_off = calendar.readings_after(&file);
    let mut notes = Vec::new();
    let meters = meters::meters(file, options.spread, &mut notes)?;
    let mut profile = numbering::number(meters, source, calendar.period());
    profile.first_interval = settled.start;
    profile.intervals = settled.end.0 - settled.start.0;
    Ok(Imported {
        profile,
        how,
        flags,
        notes,
        readings_cut_off,
    })
}
