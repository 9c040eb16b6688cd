//! Reads the data rows of a table into series.

use std::collections::{BTreeSet, HashMap};

use tr::tr;
use wattle_formats::registration::{MeterKind, Ratio};
use wattle_words::language::translated;

use crate::answer::Answer;
use crate::cell::{self, Cell, UNCALCULATED};
use crate::clock::DAY;
use crate::error::{FileError, Reason, truncate_value};
use crate::flag::{Flag, FlagKind};
use crate::layout::{Layout, ValueColumn};
use crate::limits::WATT_HOURS_MAX;
use crate::multiplier;
use crate::number::{self, Decimal, NumberError};
use crate::options::{DateOrder, DecimalSign, ReadOptions, Unit};
use crate::raw::{Part, Point, Quantity, RawFile};
use crate::stamp::{self, Stamp, StampError};
use crate::table::{Table, text};
use crate::words::{self, Role};

mod labels;
mod meter;
mod month_end;
mod open;
mod times;

use open::Ambiguity;
pub(crate) use open::{date_order_question, decimal_question};
use times::RowTimes;

/// The maximum register of a ledger, in thousandths of a watt-hour.
const REGISTER_MAX: i64 = (1 << 53) * 1_000;

/// Reads every data row, and adds the columns' roles and the skipped rows to `how`. The table is
/// read again whenever a pass reveals its number format, date order or a further label column.
pub(crate) fn read(
    table: &mut Table<'_>,
    layout: &mut Layout,
    options: &mut ReadOptions,
    how: &mut Vec<String>,
) -> Result<RawFile, FileError> {
    let mut flags = Vec::new();
    loop {
        let (mut raw, open) = pass(table, layout, options)?;
        if let Some(open) = open {
            flags.extend(open::settle(open, table, layout, options)?);
            how[0] += &match (open, options.decimals, options.dates) {
                (Ambiguity::Decimals, Some(DecimalSign::Comma), _) => tr!(", decimal comma"),
                (Ambiguity::Decimals, ..) => tr!(", decimal point"),
                (Ambiguity::Dates, _, Some(DateOrder::MonthFirst)) => tr!(", month before day"),
                (Ambiguity::Dates, ..) => tr!(", day before month"),
            };
            continue;
        }
        raw.close_days();
        let labels = labels::find(table, layout, &raw, options)?;
        if labels.is_empty() {
            how.extend(layout.describe());
            for (reason, (count, line)) in &raw.skipped {
                how.push(tr!(
                    "{0} row(s) ignored ({1}), first at line {2}",
                    count,
                    translated(reason),
                    line
                ));
            }
            how.extend(raw.margin.describe());
            raw.flags.append(&mut flags);
            return Ok(raw);
        }
        layout.labels.extend(labels);
    }
}

fn pass(
    table: &mut Table<'_>,
    layout: &Layout,
    options: &ReadOptions,
) -> Result<(RawFile, Option<Ambiguity>), FileError> {
    let frame = &layout.frame;
    let mut intake = Intake {
        layout,
        options,
        is_text: matches!(table, Table::Lines { .. }),
        raw: RawFile::new(frame.stamps),
        keys: layout.keys(),
        previous_time: layout.with(Role::PreviousTime).next(),
        groups: Vec::new(),
        places: HashMap::new(),
        key: String::new(),
        spellings: HashMap::new(),
        last: 0,
        times: RowTimes::default(),
        is_wall: None,
        open: None,
        unexplained: BTreeSet::new(),
        closes_months: month_end::applies(layout, options),
        closed_month: None,
    };
    (intake.raw.has_only_dates, intake.raw.has_only_midnights) = (true, true);
    let first_line = frame.sample()[0].line;
    table.each(&mut |line, cells| {
        let cells = intake.without_margin(line, cells);
        if line >= first_line && !cells.is_empty() {
            intake.row(line, cells).map_err(|error| error.at(line))?;
        }
        Ok(intake.open.is_none())
    })?;
    let mut raw = intake.raw;
    let is_read = |place: usize| {
        intake
            .groups
            .iter()
            .any(|group| group.meters.get(place).is_some_and(Option::is_some))
    };
    let columns = layout.values.iter().enumerate();
    let unread = columns.filter(|(place, value)| value.minute.is_none() && !is_read(*place));
    raw.unread = unread.map(|(_, value)| frame.name(value.column)).collect();
    raw.is_wall = intake.is_wall == Some(true);
    raw.flags.extend(intake.closed_month.map(month_end::flag));
    for column in intake.unexplained {
        let name = frame.name(column);
        let ignore = frame.option(column, "ignore");
        let text = tr!(
            "column {0} contains numbers but has no known role; use {1}, or assign a \
             role such as register, previous, multiplier, meter, load or pv",
            format!("{name:?}"),
            ignore
        );
        raw.flags
            .push(Flag::blocking(FlagKind::Unexplained, text).offering([ignore]));
    }
    Ok((raw, intake.open))
}

/// Rows with the same cells in the key columns.
struct Group {
    cells: Vec<String>,
    /// Why these rows are not readings, if they are not.
    skipped: Option<&'static str>,
    /// The kind that one of their cells gives them, and that cell.
    described: Option<(MeterKind, String)>,
    /// The destination of each value column, once it has had a value.
    meters: Vec<Option<Meter>>,
    /// The group that followed this one: files cycle through their meters.
    next: usize,
}

/// Where the values of a column go, and how they are scaled.
#[derive(Clone, Copy)]
struct Meter {
    series: usize,
    exponent: i32,
    multiplier: Option<Ratio>,
}

struct Intake<'a> {
    layout: &'a Layout,
    options: &'a ReadOptions,
    is_text: bool,
    raw: RawFile,
    keys: Vec<usize>,
    previous_time: Option<usize>,
    groups: Vec<Group>,
    places: HashMap<String, usize>,
    /// A buffer for the keys of `places`.
    key: String,
    /// Each name, by its form without case and full stops.
    spellings: HashMap<String, String>,
    last: usize,
    times: RowTimes,
    is_wall: Option<bool>,
    open: Option<Ambiguity>,
    unexplained: BTreeSet<usize>,
    /// Whether a month's last day stands for its end, and the last day that did.
    closes_months: bool,
    closed_month: Option<i64>,
}

impl Intake<'_> {
    /// A row without the cells beside the table, which are noted. It is empty if it has no others.
    fn without_margin<'c>(&mut self, line: u64, cells: &'c [Cell<'c>]) -> &'c [Cell<'c>] {
        let frame = &self.layout.frame;
        let width = frame.headers.len();
        if cells.len() <= width || cells.len() > frame.fields_max || line < frame.head().line {
            return cells;
        }

        let texts = cells.iter().map(Cell::trimmed);
        self.raw.margin.add(line, texts.clone(), width);
        if texts.take(width).all(str::is_empty) {
            &[]
        } else {
            &cells[..width]
        }
    }

    fn row(&mut self, line: u64, cells: &[Cell<'_>]) -> Result<(), FileError> {
        let layout = self.layout;
        let Some(mut stamp) = self.stamp(line, cells)? else {
            return Ok(());
        };
        if self.closes_months
            && let Some(day) = month_end::ended_day(stamp, self.options)
        {
            self.closed_month = Some(day);
            stamp.day = Some(day + 1);
            stamp.minute = stamp.minute.map(|_| 0);
        }
        if self
            .options
            .readings_max
            .is_some_and(|most| self.raw.count > most)
        {
            return Err(Reason::TooManyReadings.into());
        }
        self.check_fields(cells)?;
        let group = self.group(cells)?;
        if let Some(reason) = self.groups[group].skipped {
            self.raw.skip(reason, line);
            return Ok(());
        }
        let is_number = |at: &&usize| match text(cells, **at) {
            "" => false,
            cell => cell == UNCALCULATED || crate::margin::is_number(cell),
        };
        self.unexplained
            .extend(layout.unknown.iter().filter(is_number));
        let line = u32::try_from(line).unwrap_or(u32::MAX);
        if let Some(column) = self.previous_time.filter(|at| !text(cells, *at).is_empty()) {
            let minute = stamp::local_minute(text(cells, column), self.options.dates);
            let invalid = || {
                self.invalid(
                    cells,
                    column,
                    "is not a local date; write it like 2026-07-01",
                )
            };
            let minute = minute.ok_or_else(invalid)?;
            self.raw
                .previous_times
                .insert(line, minute - stamp.offset.unwrap_or(0));
        }
        for (place, value) in layout.values.iter().enumerate() {
            let of_day = value.minute.unwrap_or(0) + stamp.minute.unwrap_or(0);
            let ahead = stamp.offset.unwrap_or(0);
            let minute =
                stamp.day.unwrap_or(0) * DAY + of_day + i64::from(stamp.second > 30) - ahead;
            // A time counts even without a value, so that a blank cell cannot shift the others.
            self.raw.note(minute, ahead);
            self.raw.has_24 |= of_day == DAY || stamp.minute == Some(DAY);
            self.raw.has_only_dates &= of_day % DAY == 0;
            self.raw.has_only_midnights &= of_day % DAY == 0;
            let Some(number) = self.number(cells, value)? else {
                continue;
            };
            let meter = match self.groups[group].meters[place] {
                Some(meter) => meter,
                None => self.meter(value, group, cells)?,
            };
            self.groups[group].meters[place] = Some(meter);
            let minute = u32::try_from(minute).unwrap_or(0);
            if cells[value.column].mark.is_merged && layout.plain.is_none() {
                let series = &self.raw.series[meter.series];
                if series
                    .points
                    .last()
                    .is_some_and(|point| point.minute == minute)
                {
                    continue;
                }
                let header = layout.frame.name(value.column);
                return Err(cell::merged_quantity(&header, text(cells, value.column)).into());
            }
            let value = self.scaled(number, meter, cells, value.column, stamp)?;
            self.raw.add(
                meter.series,
                Point {
                    minute,
                    line,
                    value,
                },
            )?;
        }
        Ok(())
    }

    /// A number in thousandths of a watt-hour or watt, if its series can have it.
    fn scaled(
        &mut self,
        number: Decimal,
        meter: Meter,
        cells: &[Cell<'_>],
        column: usize,
        stamp: Stamp,
    ) -> Result<i64, Reason> {
        let value = number.shifted(meter.exponent);
        if self.layout.plain.is_some() {
            return value.ok_or_else(|| self.invalid(cells, column, "is too large; correct it"));
        }
        let series = &self.raw.series[meter.series];
        let may_be_total = self.options.accepts_totals && self.raw.has_only_midnights;
        let most = match (series.part, series.quantity) {
            (Part::Whole, Quantity::Energy) if stamp.second != 0 && !self.options.remaining => {
                let problem = "is not on a full minute; remove the seconds, or use \
                    --as register for register readings";
                let reason = self.invalid(cells, self.time_column(), problem);
                return Err(reason.offering([Answer::Register]));
            }
            (Part::Whole, Quantity::Energy) if !may_be_total => WATT_HOURS_MAX * 1_000,
            (_, Quantity::Power) => WATT_HOURS_MAX * 4_000,
            (_, Quantity::Register) => REGISTER_MAX,
            _ => WATT_HOURS_MAX * 1_000 * 96 * 366,
        };
        let value = value.map(|value| multiplier::apply(value, meter.multiplier));
        let value = value
            .filter(|value| (-most..=most).contains(value))
            .ok_or_else(|| Reason::Enormous {
                column: self.layout.frame.name(column),
                value: truncate_value(text(cells, column)),
            })?;
        self.raw.has_parts |= meter.exponent == Unit::WattHours.exponent()
            && series.quantity == Quantity::Energy
            && value % 1_000 != 0;
        Ok(value)
    }

    /// The time of a row, or `None` if the row is skipped or the date order is still open.
    fn stamp(&mut self, line: u64, cells: &[Cell<'_>]) -> Result<Option<Stamp>, Reason> {
        let frame = &self.layout.frame;
        if !frame.filter.keeps(|at| text(cells, at)) {
            self.raw.skip("not selected", line);
            return Ok(None);
        }
        let read = self
            .times
            .read(frame.time_location, cells, self.options.dates);
        if (read.is_err() || frame.time_location.columns().is_none())
            && self.is_note(cells, read.is_err())
        {
            self.raw.skip("total, header or note", line);
            return Ok(None);
        }
        let stamp = match read {
            Ok(stamp) => stamp,
            Err((_, StampError::Ambiguous)) if self.options.dates.is_none() => {
                self.open = Some(Ambiguity::Dates);
                return Ok(None);
            }
            Err((column, problem)) => {
                self.check_fields(cells)?;
                let problem = match problem {
                    StampError::Era => {
                        "is not within the years 2000 to 2100; check the meter's clock"
                    }
                    _ => "is not a valid date or time; write it like 2024-06-03 00:15",
                };
                return Err(self.invalid(cells, column, problem));
            }
        };
        let column = self.time_column();
        let is_wall = stamp.offset.is_none();
        if *self.is_wall.get_or_insert(is_wall) != is_wall {
            let problem = "mixes times with and without a UTC offset; use one format for all rows";
            return Err(self.invalid(cells, column, problem));
        }
        if is_wall && self.options.zone.is_none() && self.options.default_zone.is_none() {
            let question = tr!(
                "{0} {1} has no time zone",
                frame.name(column),
                format!("{:?}", truncate_value(text(cells, column)))
            );
            return Err(Reason::choice(
                question,
                tr!("--as zone=Asia/Shanghai, or the meters' own time zone"),
            )
            .offering([Answer::setting("zone", "Asia/Shanghai")]));
        }
        // Workbooks store a date as its midnight.
        self.raw.has_only_dates &=
            stamp.minute.is_none() || !self.is_text || frame.time_location.columns().is_none();
        Ok(Some(stamp))
    }

    /// Whether a row is a repeated header, a total or a footnote.
    fn is_note(&self, cells: &[Cell<'_>], has_no_time: bool) -> bool {
        let own = cells.iter().map(Cell::trimmed);
        let first = own.clone().find(|cell| !cell.is_empty()).unwrap_or("");
        let time = text(cells, self.time_column());
        let is_prose = self.layout.plain.is_some()
            && text(cells, 0).starts_with(char::is_alphabetic)
            && !time.starts_with(|sign: char| sign.is_ascii_digit());
        words::is_footer(first)
            || words::is_footer(time)
            || has_no_time && (is_prose || words::is_total(first))
            || own.eq(self.layout.frame.head().cells.iter().map(String::as_str))
    }

    fn time_column(&self) -> usize {
        self.layout
            .frame
            .time_location
            .columns()
            .map_or(0, |[_, time]| time)
    }

    fn invalid(&self, cells: &[Cell<'_>], column: usize, problem: &str) -> Reason {
        Reason::value(
            &self.layout.frame.name(column),
            text(cells, column),
            problem,
        )
    }

    /// A line must reach a value column, and must not go beyond the header.
    fn check_fields(&self, cells: &[Cell<'_>]) -> Result<(), Reason> {
        let found = cells.len();
        let expected = self.layout.frame.headers.len();
        let is_short = self.layout.values.iter().all(|value| value.column >= found);
        let hint = if cells
            .iter()
            .skip(expected)
            .any(|cell| !cell.trimmed().is_empty())
        {
            "give every column a header, and quote values that contain a comma"
        } else if self.is_text && is_short && self.layout.plain.is_none() {
            "complete the line or remove it"
        } else {
            return Ok(());
        };
        Err(Reason::Fields {
            found,
            expected,
            hint,
        })
    }

    /// A cell's number, or `None` if it is missing or the decimal separator is still open.
    fn number(
        &mut self,
        cells: &[Cell<'_>],
        value: &ValueColumn,
    ) -> Result<Option<Decimal>, Reason> {
        let Some(cell) = cells.get(value.column) else {
            return Ok(None);
        };
        let sign = if cell.mark.is_typed {
            Some(DecimalSign::Point)
        } else {
            self.options.decimals
        };
        let text = match number::split_unit(cell.trimmed()) {
            Some((text, unit)) if value.measure.unit == Some(unit) => text,
            _ => cell.trimmed(),
        };
        match number::parse(text, sign) {
            Ok(number) => Ok(Some(number)),
            Err(NumberError::Missing) => Ok(None),
            Err(NumberError::Ambiguous) => {
                self.open = Some(Ambiguity::Decimals);
                Ok(None)
            }
            Err(NumberError::Other) => Err(self.invalid(
                cells,
                value.column,
                match sign {
                    Some(DecimalSign::Comma) => "is not a number; write it like 1250,5",
                    _ => "is not a number; write it like 1250.5",
                },
            )),
        }
    }
}
