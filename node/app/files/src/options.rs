//! The user's options for reading a file, as given with `--as`.

use std::str::FromStr;

use jiff::tz::{Offset, TimeZone};
use thiserror::Error;
use tr::tr;
use wattle_formats::registration::{MeterKind, Ratio, is_name};
use wattle_market::interval::DeliveryInterval;

use crate::answer::{Answer, alternatives};
use crate::error::{Reason, truncate_value};
use crate::{multiplier, stamp, words};

/// The user's options for reading a file. Unset options are inferred from the file. If the file is
/// ambiguous, the reader stops and names the options to choose from.
///
/// ```
/// use wattle_files::{ReadOptions, Stamps};
///
/// let mut options = ReadOptions::default();
/// for word in ["end", "kWh", "zone=Europe/Vienna"] {
///     options.add(word)?;
/// }
/// assert_eq!(options.stamps, Some(Stamps::End));
/// # Ok::<(), wattle_files::UnknownWord>(())
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ReadOptions {
    /// The time zone of timestamps without an offset.
    pub zone: Option<Zone>,
    /// The time zone to use if neither the user nor the file gives one.
    pub default_zone: Option<Zone>,
    /// Which end of its interval a time names.
    pub stamps: Option<Stamps>,
    /// Whether the values are interval energy or registers.
    pub values: Option<ValueKind>,
    /// Their unit.
    pub unit: Option<Unit>,
    /// The decimal separator.
    pub decimals: Option<DecimalSign>,
    /// The order of day and month in dates such as 01/02/2024.
    pub dates: Option<DateOrder>,
    /// The encoding of the text, by its name in the Encoding Standard.
    pub encoding: Option<String>,
    /// The sheet of a workbook.
    pub sheet: Option<String>,
    /// What the meter counts, where the file does not say it.
    pub kind: Option<MeterKind>,
    /// Which value to use when an interval is repeated. The default is the first.
    pub repeated: DuplicatePolicy,
    /// Whether half hours and hours are spread evenly over their quarters.
    pub spread: bool,
    /// Whether single readings far above all others are kept.
    pub spikes: bool,
    /// Which side of the instrument transformers energy and power values refer to.
    pub side: Option<Side>,
    /// Whether the file's multiplier may differ from the meter's registered ratio.
    pub ignore_ratio: bool,
    /// Whether daily and monthly totals are read, as [`crate::Series::totals`]. Their values are
    /// registers that start at zero, and must not be signed as they are.
    pub accepts_totals: bool,
    /// Whether a total with a single date is taken for a month's, and a month for the date of a
    /// register. That suits an estimate, but not a bill.
    pub assumes_months: bool,
    /// Whether someone can answer questions. Otherwise a header's usual meaning is taken with a
    /// warning, unless the values contradict it.
    pub can_ask: bool,
    /// Whether the user confirmed this layout with a version that took its headers at their word.
    pub is_confirmed: bool,
    /// Whether the values are for registered meters, whose kinds and last registers are known.
    pub has_registry: bool,
    /// The current interval, if it is known. No month is inferred to begin after it.
    pub now: Option<DeliveryInterval>,
    /// Whether a reading sheet that is dated on a month's last day was read at that day's end, as
    /// far as `now` allows it. The option `day-start` turns it off.
    pub closes_months: bool,
    /// Whether files that name no meter are parts of one meter's readings.
    pub is_one_meter: Option<bool>,
    /// The name of the meters that the file itself does not name.
    pub name: Option<String>,
    /// A lower limit than [`crate::limits::READINGS_MAX`], which counts spread values too.
    pub readings_max: Option<usize>,
    /// The names of series, and their places in the park.
    pub placements: Vec<(String, Placement)>,
    /// The name of the tenant who owns the plants, or `PLANT=TENANT` for one of them.
    pub plant_owners: Vec<String>,
    /// Whether time-of-use values are left out.
    pub(crate) ignores_bands: bool,
    /// The building of a list's meters that have none.
    pub(crate) building: Option<String>,
    /// The period of a total whose meter has no other.
    pub(crate) total_period: Option<TotalPeriod>,
    /// The period that each date stands for, if the table had days or months in their place.
    pub(crate) column_period: Option<TotalPeriod>,
    /// What such headers said besides their months.
    pub(crate) column_words: String,
    /// Whether such a table came from a workbook.
    pub(crate) is_from_workbook: bool,
    pub(crate) register_day: Option<RegisterDay>,
    /// Normalized cells, and the kind of the meters in their rows. `None` leaves those rows out.
    pub(crate) kinds: Vec<(String, Option<MeterKind>)>,
    /// Which end of its period the date of a total marks, according to its header.
    pub(crate) total_stamps: Option<Stamps>,
    /// Whether the dates are the days on which the meters were read.
    pub(crate) has_reading_days: bool,
    /// The last units of energy and of power that were given. A list can need both.
    pub(crate) energy_unit: Option<Unit>,
    pub(crate) power_unit: Option<Unit>,
    /// The year of months that are written without one.
    pub(crate) year: Option<i16>,
    pub(crate) multiplier: Option<Ratio>,
    /// Whether `first` or `last` was given.
    pub(crate) resolves_conflicts: bool,
    /// Whether the values are counters that reset every day.
    pub(crate) daily: bool,
    /// Whether the values are the credit that remains on a prepaid meter.
    pub(crate) remaining: bool,
    /// The sign of imported energy in signed values: 1 or -1.
    pub(crate) import_sign: Option<i64>,
    pub(crate) zero_nights: bool,
    pub(crate) interpolate: bool,
    pub(crate) cached_formulas: bool,
    pub(crate) header: Option<u64>,
    /// Numbered periods per day.
    pub(crate) periods: Option<i64>,
    /// Whether a sheet of February 28 was read on day 28, or for day 1.
    pub(crate) reading_day: Option<u8>,
    /// Dates of a sheet's current and previous readings, as local minutes since 1970.
    pub(crate) date: Option<i64>,
    pub(crate) since: Option<i64>,
    /// Column selectors and their assigned roles.
    pub(crate) columns: Vec<(String, String)>,
    /// Column selectors and the values of the rows to keep.
    pub(crate) only: Vec<(String, String)>,
    /// The rows of a billing sheet, and what each one is.
    pub(crate) rows: Vec<(String, String)>,
    /// Names of the series to leave out.
    pub(crate) skip: Vec<String>,
}

/// Where a meter is in a park.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Placement {
    /// At the grid connection, upstream of all others.
    Main,
    /// At a tenant.
    Tenant,
    /// At the landlord's own equipment.
    Landlord,
    /// It counts what the site of an energy balance takes from the grid.
    Import,
    /// It counts what that site feeds into the grid.
    Export,
}

/// The time that a total covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TotalPeriod {
    Day,
    Month,
}

/// When the register that a table lists under a month was read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RegisterDay {
    MonthStart,
    MonthEnd,
}

/// A side of a meter's current and voltage transformers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    /// Actual quantities, with the multiplier applied.
    Primary,
    /// Quantities as the meter measures them, before the multiplier.
    Secondary,
}

/// Which end of its interval a time names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stamps {
    /// The start.
    Start,
    /// The end.
    End,
}

/// What the numbers of a file are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ValueKind {
    /// The energy of an interval.
    Energy,
    /// The register, the total counted so far.
    Register,
}

/// The unit of a number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unit {
    /// Wh
    WattHours,
    /// kWh
    KilowattHours,
    /// MWh
    MegawattHours,
    /// W, the mean of the interval
    Watts,
    /// kW, the mean of the interval
    Kilowatts,
    /// MW, the mean of the interval
    Megawatts,
}

/// The decimal separator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DecimalSign {
    /// 1,234.5
    Point,
    /// 1.234,5
    Comma,
}

/// The order of day and month in a date.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DateOrder {
    /// 31/12/2024
    DayFirst,
    /// 12/31/2024
    MonthFirst,
}

/// Which of several readings of one interval counts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum DuplicatePolicy {
    /// The one that comes first in the file.
    #[default]
    First,
    /// The one that comes last: corrected values are sent later.
    Last,
}

/// A time zone, by name or by UTC offset.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Zone {
    name: String,
    zone: TimeZone,
}

impl Zone {
    /// A zone with a fixed offset from UTC. An offset beyond a day gives UTC.
    #[must_use]
    pub fn fixed(offset_minutes: i16) -> Self {
        let offset = Offset::from_seconds(i32::from(offset_minutes) * 60).unwrap_or(Offset::UTC);
        Self {
            name: offset.to_string(),
            zone: TimeZone::fixed(offset),
        }
    }

    pub(crate) fn time_zone(&self) -> &TimeZone {
        &self.zone
    }
}

impl FromStr for Zone {
    type Err = UnknownWord;

    /// Takes `Europe/Vienna`, `+08:00` or `UTC`.
    fn from_str(name: &str) -> Result<Self, UnknownWord> {
        let name = name.to_owned();
        let zone = match offset(&name) {
            Some(offset) => TimeZone::fixed(offset),
            None => match TimeZone::get(&name) {
                Ok(zone) => zone,
                Err(_) => return Err(UnknownWord::Zone { name }),
            },
        };
        Ok(Self { name, zone })
    }
}

/// An offset such as `+08:00`, `+0800` or `+8`.
pub(crate) fn offset(text: &str) -> Option<Offset> {
    let (sign, digits) = match text.strip_prefix('+') {
        Some(digits) => (1, digits),
        None => (-1, text.strip_prefix(['-', '\u{2212}'])?),
    };
    let (hours, minutes) = match digits.split_once(':') {
        Some(parts) => parts,
        None if digits.len() == 4 && digits.is_ascii() => digits.split_at(2),
        None => (digits, "0"),
    };
    let is_number = |text: &str| {
        (1..=2).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_digit())
    };
    if !is_number(hours) || !is_number(minutes) {
        return None;
    }
    let hours: i32 = hours.parse().ok()?;
    let minutes: i32 = minutes.parse().ok()?;
    if hours > 15 || minutes > 59 {
        return None;
    }
    Offset::from_seconds(sign * (hours * 3_600 + minutes * 60)).ok()
}

/// Why an option is invalid.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum UnknownWord {
    /// The option is unknown.
    #[error("{}", tr!(
        "invalid --as option {0}; use {1}",
        format!("{word:?}"),
        WORDS.replace(" or ", &tr!(" or "))
    ))]
    Word {
        /// The text that was given.
        word: String,
    },
    /// The time zone is unknown.
    #[error("{}", tr!(
        "unknown time zone {name}; use a name such as Europe/Vienna, or +08:00",
        name = format!("{name:?}")
    ))]
    Zone {
        /// The text that was given.
        name: String,
    },
    /// There is no such encoding.
    #[error("{}", tr!(
        "unknown encoding {name}; use a name such as gb18030 or windows-1252",
        name = format!("{name:?}")
    ))]
    Encoding {
        /// The text that was given.
        name: String,
    },
}

/// The words that [`ReadOptions::add`] knows.
pub const WORDS: &str = "start, end, energy, remaining, register, Wh, kWh, MWh, W, kW, MW, \
    decimal-point, decimal-comma, day-first, month-first, first, last, spread, spikes, load, pv, \
    charge, discharge, import, export, daily, per-day, per-month, month-start, month-end, \
    day-start, primary, secondary, kind:NAME=pv, \
    multiplier=RATIO, ignore-ratio, ignore-bands, building=NAME, \
    signed, signed-export, nights=zero, gaps=interpolate, cached-formulas, column:NAME=ROLE, \
    only:NAME=VALUE, skip=METER, header=LINE, periods=COUNT, date=DATE, since=DATE, zone=NAME, \
    reading-day=1, reading-day=28, encoding=NAME or sheet=NAME";

impl ReadOptions {
    /// Applies one option, such as `end` or `zone=Europe/Vienna`. It overrides an earlier value of
    /// the same setting.
    ///
    /// # Errors
    /// [`UnknownWord`], whose text lists the words.
    pub fn add(&mut self, word: &str) -> Result<(), UnknownWord> {
        let unknown = || UnknownWord::Word {
            word: word.to_owned(),
        };
        for (prefix, list) in [
            ("column:", &mut self.columns),
            ("only:", &mut self.only),
            ("row:", &mut self.rows),
        ] {
            if let Some(rest) = word.strip_prefix(prefix) {
                let (name, value) = rest.rsplit_once('=').ok_or_else(unknown)?;
                list.push((name.trim().to_owned(), value.trim().to_owned()));
                return Ok(());
            }
        }
        if let Some(rest) = word.strip_prefix("kind:") {
            let (cell, kind) = rest.rsplit_once('=').ok_or_else(unknown)?;
            let kind = match kind.trim() {
                "ignore" => None,
                kind => Some(words::meter_kind(kind).ok_or_else(unknown)?),
            };
            self.kinds.push((words::plain(cell), kind));
            return Ok(());
        }
        if let Some((name, value)) = word.split_once('=') {
            let value = value.trim();
            match name.trim() {
                "zone" => self.zone = Some(value.parse()?),
                "encoding" => {
                    let encoding = encoding_rs::Encoding::for_label(value.as_bytes());
                    let unknown = || UnknownWord::Encoding {
                        name: value.to_owned(),
                    };
                    self.encoding = Some(encoding.ok_or_else(unknown)?.name().to_owned());
                }
                "sheet" => self.sheet = Some(value.to_owned()),
                "multiplier" => {
                    self.multiplier = Some(multiplier::parse(value).ok_or_else(unknown)?)
                }
                "nights" if value == "zero" => self.zero_nights = true,
                "gaps" if value == "interpolate" => self.interpolate = true,
                "main" => self.placements.push((value.to_owned(), Placement::Main)),
                "tenant" => self.placements.push((value.to_owned(), Placement::Tenant)),
                "landlord" => self
                    .placements
                    .push((value.to_owned(), Placement::Landlord)),
                "import" => self.placements.push((value.to_owned(), Placement::Import)),
                "export" => self.placements.push((value.to_owned(), Placement::Export)),
                "name" if is_name(value) => self.name = Some(value.to_owned()),
                "year" => self.year = Some(value.parse().map_err(|_| unknown())?),
                "owner" => self.plant_owners.push(value.to_owned()),
                "building" => self.building = Some(value.to_owned()),
                "skip" => self.skip.push(value.to_owned()),
                "header" => self.header = Some(value.parse().map_err(|_| unknown())?),
                "periods" if ["24", "48", "96"].contains(&value) => {
                    self.periods = value.parse().ok()
                }
                "date" => self.date = Some(stamp::local_minute(value, None).ok_or_else(unknown)?),
                "reading-day" if ["1", "28"].contains(&value) => {
                    self.reading_day = value.parse().ok()
                }
                "since" => self.since = Some(stamp::local_minute(value, None).ok_or_else(unknown)?),
                _ => return Err(unknown()),
            }
            return Ok(());
        }
        match word.to_lowercase().as_str() {
            "start" => self.stamps = Some(Stamps::Start),
            "end" => self.stamps = Some(Stamps::End),
            word @ ("energy" | "remaining") => {
                (self.values, self.daily) = (Some(ValueKind::Energy), false);
                self.remaining = word == "remaining";
            }
            "register" => (self.values, self.daily) = (Some(ValueKind::Register), false),
            "decimal-point" => self.decimals = Some(DecimalSign::Point),
            "decimal-comma" => self.decimals = Some(DecimalSign::Comma),
            "day-first" => self.dates = Some(DateOrder::DayFirst),
            "month-first" => self.dates = Some(DateOrder::MonthFirst),
            "first" => (self.repeated, self.resolves_conflicts) = (DuplicatePolicy::First, true),
            "last" => (self.repeated, self.resolves_conflicts) = (DuplicatePolicy::Last, true),
            "daily" => self.daily = true,
            "day-start" => self.closes_months = false,
            "per-day" => self.total_period = Some(TotalPeriod::Day),
            "per-month" => self.total_period = Some(TotalPeriod::Month),
            "month-start" => self.register_day = Some(RegisterDay::MonthStart),
            "month-end" => self.register_day = Some(RegisterDay::MonthEnd),
            "one-meter" => self.is_one_meter = Some(true),
            "separate-meters" => self.is_one_meter = Some(false),
            "primary" => self.side = Some(Side::Primary),
            "secondary" => self.side = Some(Side::Secondary),
            "ignore-bands" => self.ignores_bands = true,
            "ignore-ratio" => self.ignore_ratio = true,
            "signed" => self.import_sign = Some(1),
            "signed-export" => self.import_sign = Some(-1),
            "cached-formulas" => self.cached_formulas = true,
            "spread" => self.spread = true,
            "spikes" => self.spikes = true,
            "load" => self.kind = Some(MeterKind::Load),
            "pv" => self.kind = Some(MeterKind::Generation),
            "charge" => self.kind = Some(MeterKind::Charge),
            "discharge" => self.kind = Some(MeterKind::Discharge),
            "import" => self.kind = Some(MeterKind::Import),
            "export" => self.kind = Some(MeterKind::Export),
            _ => {
                let unit = unit(word).ok_or_else(unknown)?;
                self.unit = Some(unit);
                if unit.is_power() {
                    self.power_unit = Some(unit);
                } else {
                    self.energy_unit = Some(unit);
                }
            }
        }
        Ok(())
    }

    /// Whether `skip=` leaves a series out.
    #[must_use]
    pub fn skips(&self, series: &crate::Series) -> bool {
        self.skip.iter().any(|name| series.is_named(name))
    }

    /// The place in the park that the user gave a series, by its own name or its participant's.
    #[must_use]
    pub fn placement(&self, series: &crate::Series) -> Option<Placement> {
        let mut all = self.placements.iter();
        all.rfind(|(name, _)| series.point().0 == name || series.is_named(name))
            .map(|it| it.1)
    }

    /// What `kind:` says about the rows with a cell. The inner `None` leaves them out.
    pub(crate) fn stated_kind(&self, cell: &str) -> Option<Option<MeterKind>> {
        let mut all = self.kinds.iter();
        all.rfind(|(name, _)| !name.is_empty() && *name == words::plain(cell))
            .map(|it| it.1)
    }

    /// Whether 总电量 under a month is proposed as that month's energy. A study has always taken it
    /// for a register, and so has a layout that was confirmed with a date.
    pub(crate) fn takes_bills_as_energy(&self) -> bool {
        self.values.is_none() && !self.assumes_months && !self.is_confirmed
    }

    /// Stops with a question, or returns the warning that one of its answers was assumed.
    pub(crate) fn ask_or_assume(
        &self,
        question: String,
        answers: &[Answer],
        assumed: &Answer,
    ) -> Result<String, Reason> {
        if self.can_ask {
            return Err(Reason::question(question, answers.to_vec()));
        }

        Ok(tr!(
            "warning: {0}; {1} is assumed, so add it to confirm that, or use {2}",
            question,
            assumed,
            alternatives(answers.iter().filter(|it| *it != assumed))
        ))
    }

    /// The number of first columns that include all those which an option names.
    pub(crate) fn named_width(&self, headers: &[String]) -> usize {
        let names = self.columns.iter().chain(&self.only);
        let named = names.flat_map(|(name, _)| select(name, headers).unwrap_or_default());
        named.max().map_or(0, |at| at + 1)
    }

    /// The role assigned to each column. `*` stands for every column without an assignment that
    /// `is_value` accepts.
    pub(crate) fn assigned(
        &self,
        headers: &[String],
        is_value: impl Fn(usize) -> bool,
    ) -> Result<Vec<Option<&str>>, Reason> {
        let mut roles = vec![None; headers.len()];
        let mut rest = None;
        for (name, role) in &self.columns {
            if name == "*" {
                rest = Some(role.as_str());
                continue;
            }
            for column in select(name, headers)? {
                roles[column] = Some(role.as_str());
            }
        }
        for (column, role) in roles.iter_mut().enumerate() {
            *role = role.or(rest.filter(|_| is_value(column)));
        }
        Ok(roles)
    }

    /// The `only:` options, resolved against a table's headers.
    pub(crate) fn filter(&self, headers: &[String]) -> Result<Filter, Reason> {
        let resolve =
            |(name, value): &(String, String)| Ok((select(name, headers)?[0], value.clone()));
        self.only
            .iter()
            .map(resolve)
            .collect::<Result<_, _>>()
            .map(Filter)
    }
}

/// Columns and the values that a row must have. Values for the same column are alternatives.
#[derive(Debug, Clone)]
pub(crate) struct Filter(Vec<(usize, String)>);

impl Filter {
    pub(crate) fn keeps<'a>(&self, cell: impl Fn(usize) -> &'a str) -> bool {
        let matches = |column| {
            self.0
                .iter()
                .any(|(own, value)| *own == column && value == cell(column))
        };
        self.0.iter().all(|(column, _)| matches(*column))
    }
}

/// The columns selected by a header, with or without its unit, or by `#3`. Never empty.
fn select(name: &str, headers: &[String]) -> Result<Vec<usize>, Reason> {
    let plain = words::plain(name);
    let tests: [&dyn Fn(usize) -> bool; 4] = [
        &|column| headers[column] == name,
        &|column| name == format!("#{}", column + 1),
        &|column| words::plain(&headers[column]) == plain,
        &|column| words::plain(&words::split_brackets(&headers[column]).0) == plain,
    ];
    let found = tests
        .iter()
        .map(|test| (0..headers.len()).filter(|at| test(*at)).collect());
    found
        .into_iter()
        .find(|columns: &Vec<usize>| !columns.is_empty())
        .ok_or_else(|| {
            Reason::choice(
                tr!(
                    "there is no column {0} in {1}",
                    format!("{name:?}"),
                    format!("{:?}", truncate_value(&headers.join(",")))
                ),
                tr!("the column's header, or its position such as #3"),
            )
        })
}

/// The answer that assigns a role to a column, ready to paste into a shell.
pub(crate) fn column_option(headers: &[String], column: usize, role: &str) -> Answer {
    let header = headers.get(column).map_or("", String::as_str);
    let is_unique = headers.iter().filter(|other| *other == header).count() == 1;
    let is_safe = !header.contains(|sign: char| sign.is_control() || "';；".contains(sign));
    let name = if is_unique && is_safe && (1..=80).contains(&header.len()) {
        header.to_owned()
    } else {
        format!("#{}", column + 1)
    };
    Answer::Column(name, role.to_owned())
}

/// The unit that a person types. `mw` could be anything, so the first letter of a mega unit has to
/// be a capital.
fn unit(word: &str) -> Option<Unit> {
    match word {
        "MWh" | "MWH" => return Some(Unit::MegawattHours),
        "MW" => return Some(Unit::Megawatts),
        _ => {}
    }
    match word.to_lowercase().as_str() {
        "wh" => Some(Unit::WattHours),
        "kwh" => Some(Unit::KilowattHours),
        "w" => Some(Unit::Watts),
        "kw" => Some(Unit::Kilowatts),
        _ => None,
    }
}
