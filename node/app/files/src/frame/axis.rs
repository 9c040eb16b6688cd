//! Finds the columns and headers that hold a table's times.

use tr::tr;

use super::{Frame, Row, TimeLocation, times_of_day};
use crate::answer::Answer;
use crate::cell::UNCALCULATED;
use crate::clock::DAY;
use crate::error::{FileError, Reason};
use crate::options::{ReadOptions, Stamps, ValueKind};
use crate::raw::Quantity;
use crate::stamp;
use crate::step::QUARTER;
use crate::table::{Table, text};
use crate::words::{self, Measure, Role};

impl Frame {
    pub(super) fn find_axis(
        &mut self,
        table: &mut Table<'_>,
        options: &ReadOptions,
    ) -> Result<(), FileError> {
        let is_uncalculated = |at: usize| {
            matches!(self.roles[at], Some(Role::Time(_)))
                && self.sample()[0].cell(at) == UNCALCULATED
        };
        if (0..self.roles.len()).any(is_uncalculated) {
            return Err(Reason::Uncalculated.at(self.sample()[0].line));
        }
        self.date_by_period(options);
        self.keep_assigned_date();
        self.prefer_stated_date(options);
        self.date_registers_at_end(options);
        let Some(found) = find_time_columns(&self.roles, self.sample()) else {
            return self
                .without_dates(options)
                .map_err(|reason| reason.at(self.head().line));
        };
        (self.time_location, self.stamps) = found;
        self.check_time_column()
            .map_err(|reason| reason.at(self.head().line))?;
        self.check_dates_agree(table)?;
        self.check_not_due_date()
            .map_err(|reason| reason.at(self.head().line))?;
        let TimeLocation::Day(date) = self.time_location else {
            self.minutes.fill(None);
            return Ok(());
        };
        let is_period = |at: &usize| {
            let first = self.sample()[0].cell(*at);
            matches!(self.roles[*at], Some(Role::Time(_)))
                && !self.sample()[0].has_date(*at)
                && period(first).is_some_and(|number| number <= 96)
        };
        if let Some(first) = self.minutes.iter().position(Option::is_some) {
            let is_span = self.rows[self.header..self.data]
                .iter()
                .filter_map(|row| row.stamp(first))
                .any(|it| it.is_span);
            self.stamps = is_span.then_some(Stamps::Start);
        } else if let Some(time) = (0..self.roles.len()).find(is_period) {
            self.time_location = self.periods(table, [date, time], options)?;
            self.stamps = Some(Stamps::Start);
        }
        Ok(())
    }

    /// Headers such as 用电开始时间 date the rows, unless another column or the user does.
    fn date_by_period(&mut self, options: &ReadOptions) {
        let has_time = self
            .roles
            .iter()
            .any(|it| matches!(it, Some(Role::Time(_))));
        if has_time || options.date.is_some() {
            return;
        }
        for (role, header) in self.roles.iter_mut().zip(&self.headers) {
            *role = role.or(words::period_bound(header).map(|it| Role::Time(Some(it))));
        }
    }

    /// Among columns with different dates and unknown headers, only the user knows the right one.
    fn check_time_column(&self) -> Result<(), Reason> {
        let first = &self.sample()[0];
        let is_unknown = |at: &usize| self.roles[*at].is_none();
        let dated = Vec::from_iter(
            (0..self.roles.len())
                .filter(is_unknown)
                .filter(|at| first.has_date(*at)),
        );
        let minutes = || {
            dated
                .iter()
                .filter_map(|at| first.time(*at))
                .filter_map(|it| Some(it.day? * DAY + it.minute.unwrap_or(0)))
        };
        let spread = minutes()
            .max()
            .zip(minutes().min())
            .map_or(0, |(late, early)| late - early);
        if spread < DAY || !dated.iter().any(|at| self.time_location.uses(*at)) {
            return Ok(());
        }
        let options = Vec::from_iter(dated.iter().map(|at| self.option(*at, "time")));
        Err(Reason::question(
            tr!("several columns could hold the date of the current reading"),
            options,
        ))
    }

    /// A row that covers a reading period has its current register at the end of that period, and
    /// its previous one at the start.
    fn date_registers_at_end(&mut self, options: &ReadOptions) {
        let first = &self.sample()[0];
        let dated = |stamps| {
            let columns =
                (0..self.roles.len()).filter(|at| self.roles[*at] == Some(Role::Time(stamps)));
            columns
                .filter_map(|at| Some((at, first.time(at)?)))
                .find_map(|(at, time)| Some((at, time.day? * DAY + time.minute.unwrap_or(0))))
        };
        let has_register = self.headers.iter().zip(&self.roles).any(|(header, role)| {
            let measure = Measure::of(header).0;
            !matches!(role, Some(Role::Time(_)))
                && (measure.is_previous || measure.quantity == Some(Quantity::Register))
        });
        if let Some((start, from)) = dated(Some(Stamps::Start))
            && let Some((end, until)) = dated(Some(Stamps::End))
            && (has_register || options.values == Some(ValueKind::Register) && until - from > DAY)
            && until - from > QUARTER
        {
            (self.roles[start], self.roles[end]) =
                (Some(Role::PreviousTime), Some(Role::Time(None)));
        }
    }

    /// Numbered periods, whose length follows from the highest number in the table.
    fn periods(
        &self,
        table: &mut Table<'_>,
        [date, time]: [usize; 2],
        options: &ReadOptions,
    ) -> Result<TimeLocation, FileError> {
        let mut first = 1;
        let mut last = 0;
        table.each(&mut |line, cells| {
            if line >= self.sample()[0].line
                && let Some(number) = period(text(cells, time)).filter(|it| *it <= 96)
            {
                (first, last) = (first.min(number), last.max(number));
            }
            Ok(true)
        })?;
        let count = match options.periods.unwrap_or(last - first + 1) {
            count @ (24 | 48) => count,
            51.. => 96,
            _ => {
                let question = tr!(
                    "the periods in {0} end at {last}, so their length is unknown",
                    format!("{:?}", self.name(time)),
                    last
                );
                let reason = Reason::choice(question, tr!("--as periods=96, 48 or 24"));
                let answers = ["96", "48", "24"].map(|it| Answer::setting("periods", it));
                return Err(reason.offering(answers).into());
            }
        };
        Ok(TimeLocation::Period {
            date,
            time,
            first,
            step: DAY / count,
        })
    }

    /// The dates are headers, or the user gives one.
    fn without_dates(&mut self, options: &ReadOptions) -> Result<(), Reason> {
        let mut evidence = stamp::Evidence::default();
        let head = &self.rows[self.header];
        head.cells.iter().for_each(|cell| evidence.add(cell));
        let order = options.dates.or(evidence.order());
        let columns = 0..self.headers.len();
        if !columns.clone().any(|at| head.has_date(at)) {
            let missing = || {
                Reason::choice(
                    "the table has no date column",
                    tr!("--as date=YYYY-MM-DD for the day of the readings"),
                )
                .offering([Answer::date()])
            };
            self.time_location = TimeLocation::Fixed(options.date.ok_or_else(missing)?);
            return Ok(());
        }
        for at in columns.clone().filter(|at| head.has_date(*at)) {
            let unclear = || {
                Reason::value(
                    &tr!("the header"),
                    head.cell(at),
                    "is not a clear local date; use --as day-first or --as month-first",
                )
                .offering([Answer::DayFirst, Answer::MonthFirst])
            };
            self.minutes[at] = Some(stamp::local_minute(head.cell(at), order).ok_or_else(unclear)?);
        }
        let mut others = columns.filter(|at| self.minutes[*at].is_none());
        if let Some((column, time)) = others.find_map(|at| Some((at, self.sample()[0].stamp(at)?)))
        {
            self.time_location = TimeLocation::TimeOfDay(column);
            self.stamps = match self.roles[column] {
                _ if time.is_span => Some(Stamps::Start),
                Some(Role::Time(stamps)) => stamps,
                _ => None,
            };
        }
        Ok(())
    }
}

/// The number of a period: `12`, `P12` or `12时`.
pub(crate) fn period(cell: &str) -> Option<i64> {
    let ([_, after], number) = times_of_day::number(cell)?;
    (!after.contains(|sign| matches!(sign, '1'..='9' | ':'))).then_some(number)
}

/// Finds the time columns, and which end of an interval they mark.
fn find_time_columns(
    roles: &[Option<Role>],
    sample: &[Row],
) -> Option<(TimeLocation, Option<Stamps>)> {
    struct Time {
        column: usize,
        stamps: Option<Stamps>,
        has_date: bool,
        has_time: bool,
    }
    let is_date = |column| {
        sample
            .iter()
            .filter_map(|row| row.time(column))
            .any(|it| it.day.is_some())
    };
    let has_named =
        (0..roles.len()).any(|at| matches!(roles[at], Some(Role::Time(_))) && is_date(at));
    let mut times = Vec::new();
    for (column, role) in roles.iter().enumerate() {
        let stamps = match role {
            Some(Role::Time(stamps)) => *stamps,
            // A column with an unknown header counts if it holds dates or times of day.
            None if sample[0].has_date(column) && !has_named => None,
            None if column == 0 && (!has_named || sample[0].cell(0).contains(':')) => None,
            None if sample[0].stamp(column).is_some_and(|it| it.day.is_none()) => None,
            _ => continue,
        };
        let found: Vec<stamp::Stamp> = sample.iter().filter_map(|row| row.time(column)).collect();
        // "00:00 - 00:15" names both ends, and its start is read.
        let is_span = found.iter().filter(|stamp| stamp.is_span).count() * 2 > found.len();
        let stamps = if is_span { Some(Stamps::Start) } else { stamps };
        let has_date = found.first().is_some_and(|stamp| stamp.day.is_some());
        // Workbooks write a date as its midnight.
        let has_time = found
            .iter()
            .any(|stamp| stamp.minute.is_some_and(|minute| minute > 0))
            || !has_date && !found.is_empty();
        times.push(Time {
            column,
            stamps,
            has_date,
            has_time,
        });
    }
    // Prefer a start time. An unlabeled time ranks above an end time, because the data can show
    // which it is.
    times.sort_by_key(|time| match time.stamps {
        Some(Stamps::Start) => 0,
        None => 1,
        Some(Stamps::End) => 2,
    });
    if let Some(whole) = times.iter().find(|time| time.has_date && time.has_time) {
        return Some((TimeLocation::Whole(whole.column), whole.stamps));
    }
    let date = times.iter().find(|time| time.has_date);
    let date = date?.column;
    match times.iter().find(|time| !time.has_date && time.has_time) {
        Some(time) => {
            let time_column = time.column;
            let time_location = TimeLocation::Parts {
                date,
                time: time_column,
            };
            Some((time_location, time.stamps))
        }
        None => Some((TimeLocation::Day(date), None)),
    }
}
