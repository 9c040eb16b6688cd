//! Reads meter readings, prices, weather data and lists from CSV files, workbooks and Green Button
//! feeds, in the layouts that `docs/guides/operator/import-readings.md` describes.
//!
//! Where a file is ambiguous, the reader stops and names the [`ReadOptions`] that resolve it. Where
//! one meaning is likelier, it asks only if [`ReadOptions::can_ask`], and otherwise warns.
//!
//! # Layout
//! Every table is opened by `source`. For time series, `frame` finds the header and the time axis,
//! `layout` gives each column a role, and `intake` reads the rows.
//! * [`read`] returns a [`MeterFile`] with one [`Series`] per meter and direction. Call
//!   [`MeterFile::check`] before signing it.
//! * [`MeterFile::join`] adds the readings of another file, by meter and period.
//! * [`FileDays`] and [`with_estimates`] turn those into whole days for a simulation.
//! * [`prices`] and [`weather()`] return one value per interval.
//! * [`daily()`] returns temperature, production, holidays and consumption by date.
//! * [`records()`] returns named fields, and [`list()`] raw cells.
//! * [`sheet`] reads a landlord's billing sheet, and a [`Grid`] shows how any table is read.
//! * [`bank_statement`] returns dated transactions.
//! * [`limits`] bounds the size of a file.
//!
//! # What this crate does not do
//! It opens no files, knows no park and signs nothing. It fills gaps only on request.

#![cfg_attr(target_arch = "wasm32", allow(dead_code))]
#![cfg_attr(test, allow(clippy::unwrap_used))]

mod answer;
mod bank;
mod cell;
mod clock;
mod curve;
mod daily;
mod day_columns;
mod days;
mod error;
mod estimates;
mod fill;
mod findings;
mod flag;
mod frame;
mod green_button;
mod grid;
mod header_key;
mod intake;
mod join;
mod layout;
pub mod limits;
mod list;
mod local_time;
mod margin;
mod month_days;
mod months;
mod multiplier;
mod number;
mod options;
mod parts;
mod price_error;
mod prices;
mod qualifier;
mod quantity;
mod quarters;
mod raw;
mod reader;
mod records;
mod row_subject;
mod series;
pub mod sheet;
mod source;
mod stamp;
mod stamp_convention;
mod step;
mod table;
mod text;
mod weather;
mod words;
#[cfg_attr(target_arch = "wasm32", path = "without_workbooks.rs")]
mod workbook;

use std::ops::Range;

use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;

pub use answer::Answer;
pub use bank::{BankStatement, Objection, Transaction, bank_statement};
pub use clock::Clock;
pub use daily::{DailyColumn, DailyTable, daily};
pub use days::{FileDays, TooManyDays};
pub use error::{FileError, FileLocation, Reason};
pub use estimates::with_estimates;
pub use flag::{Flag, FlagKind};
pub use grid::{Grid, GridColumn};
pub use header_key::{layout_key, sheets_key};
pub use join::Overlap;
pub use list::{ListRow, list};
pub use multiplier::ratio_text;
pub use options::{
    DateOrder, DecimalSign, DuplicatePolicy, Placement, ReadOptions, Side, Stamps, Unit,
    UnknownWord, ValueKind, WORDS, Zone,
};
pub use prices::{PriceError, PriceOptions, PriceTable, prices};
pub use qualifier::Qualifier;
pub use reader::{has_open_quantity, read};
pub use records::{Field, Records, is_credit_mark, local_time, records};
pub use series::{BillingRead, Readings, Series, Total, Totals, Values};
pub use weather::{WeatherError, WeatherTable, weather, weather_table};
pub use words::meter_kind;

/// Enables translation of this package's messages.
pub fn set_translator(translator: impl tr::Translator + 'static) {
    tr::set_translator!(translator);
}

/// The series of a file that read exactly 0 for a while.
#[derive(Debug, Clone, Default, serde::Serialize, serde::Deserialize)]
pub struct Zeros {
    places: Vec<usize>,
    clock: Clock,
}

impl Zeros {
    /// Their flags, given what the meter of each of the file's series measures. A plant's night and
    /// the main meter's hours of export are no missing data.
    pub fn flags(&self, series: &[Series], registered: &[Option<MeterKind>]) -> Vec<Flag> {
        let places = self.places.iter().filter(|place| **place < series.len());
        places
            .filter_map(|place| findings::zeros(*place, series, registered, &self.clock))
            .collect()
    }
}

/// What was read from a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MeterFile {
    /// The meters by participant, building, name and kind.
    pub series: Vec<Series>,
    /// How the file was interpreted, in a few lines for the user.
    pub how: Vec<String>,
    /// Warnings, the most important first. [`MeterFile::gaps`] reports missing intervals.
    pub flags: Vec<Flag>,
    /// The clock that the file is written in.
    pub clock: Clock,
    /// Whether a column names the participants, rather than what is left of the headers.
    pub has_participant_column: bool,
}

impl MeterFile {
    /// Checks that the readings can be signed.
    ///
    /// # Errors
    /// The first flag that the user must resolve, such as conflicting values.
    pub fn check(&self) -> Result<(), FileError> {
        self.unresolved().into_iter().next().map_or(Ok(()), Err)
    }

    /// Every flag that the user must resolve.
    #[must_use]
    pub fn unresolved(&self) -> Vec<FileError> {
        let open = self.flags.iter().filter(|flag| flag.blocks);
        let error = |flag: &Flag| {
            FileError::from(Reason::Unresolved(flag.kind, flag.to_string()))
                .offering(flag.answers.clone())
        };
        open.map(error).collect()
    }

    /// Takes the flags about zeros, which are judged again once the meters are known.
    pub fn take_zeros(&mut self) -> Zeros {
        let is_zeros = |flag: &mut Flag| flag.kind == FlagKind::Zeros && flag.series.is_some();
        let flags = self.flags.extract_if(.., is_zeros);
        Zeros {
            places: flags.filter_map(|flag| flag.series).collect(),
            clock: self.clock.clone(),
        }
    }

    /// The gaps and flags, as sentences.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        let gaps = self.gaps(self.period());
        gaps.iter()
            .chain(&self.flags)
            .map(ToString::to_string)
            .collect()
    }

    /// The intervals from the first reading of the file to its last.
    #[must_use]
    pub fn period(&self) -> Range<DeliveryInterval> {
        let readings = || self.series.iter().map(|series| series.values.readings());
        let first = readings().filter_map(Readings::first).min();
        let last = readings().filter_map(Readings::last).max();
        match (first, last) {
            (Some(first), Some(last)) => first..last.next(),
            _ => DeliveryInterval(0)..DeliveryInterval(0),
        }
    }

    /// The intervals of a range that were not read: one flag for each meter that lacks some.
    #[must_use]
    pub fn gaps(&self, range: Range<DeliveryInterval>) -> Vec<Flag> {
        let range = range.start.0..range.end.0;
        let meters = self.series.iter().enumerate();
        let gaps =
            meters.map(|(place, series)| findings::gap(place, series, range.clone(), &self.clock));
        gaps.flatten().collect()
    }
}
