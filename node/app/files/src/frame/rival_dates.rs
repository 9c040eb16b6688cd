//! Tables with several date columns, such as the time of a reading and that of its collection.

use tr::tr;

use super::{Frame, TimeLocation};
use crate::answer::Answer;
use crate::clock::DAY;
use crate::error::{FileError, Reason, truncate_value};
use crate::flag::{Flag, FlagKind};
use crate::options::{DateOrder, ReadOptions, Stamps};
use crate::stamp::{self, Stamp};
use crate::step::QUARTER;
use crate::table::{Table, text};
use crate::words::{self, Role};

/// Parts of the headers of dates that concern a bill, and of those that concern a database record.
const BILL_DATES: &str = "到期|缴费|交费|应缴|付款|账单日|出账|开票|due|invoice|payment";
const RECORD_TIMES: &str = "更新|修改|创建|录入|导出|打印|updat|modified|created";

impl Frame {
    /// A date that the user gave replaces the dates of bills and records.
    pub(super) fn prefer_stated_date(&mut self, options: &ReadOptions) {
        for at in (0..self.roles.len()).filter(|_| options.date.is_some()) {
            if self.sample()[0].has_date(at)
                && (self.says(at, BILL_DATES) || self.says(at, RECORD_TIMES))
            {
                self.roles[at] = Some(Role::Other);
            }
        }
    }

    pub(super) fn check_not_due_date(&self) -> Result<(), Reason> {
        let Some(column) = self.dated_by(BILL_DATES) else {
            return Ok(());
        };
        Err(Reason::question(
            tr!(
                "column {0} does not say when the meters were read",
                format!("{:?}", self.name(column))
            ),
            [Answer::date(), self.option(column, "time")],
        ))
    }

    /// An inverter's portal has no other time than that of its update, so this is no question.
    pub(crate) fn update_time_warning(&self) -> Option<Flag> {
        let column = self.dated_by(RECORD_TIMES)?;
        let text = tr!(
            "the readings are dated by column {0}, which may be later than they were taken",
            format!("{:?}", self.name(column))
        );
        Some(Flag::note(FlagKind::Stamps, text))
    }

    fn dated_by(&self, parts: &str) -> Option<usize> {
        Some(self.time_location.columns()?[0]).filter(|at| self.says(*at, parts))
    }

    /// Whether the header of a column without an assigned role has one of some parts.
    fn says(&self, column: usize, parts: &str) -> bool {
        let header = words::plain(&self.headers[column]);
        self.assigned[column].is_none() && parts.split('|').any(|it| header.contains(it))
    }

    /// A column that the user called the time replaces the other columns of dates.
    pub(super) fn keep_assigned_date(&mut self) {
        let dated = Vec::from_iter(self.date_columns());
        if dated
            .iter()
            .any(|at| self.assigned[*at].as_deref() == Some("time"))
        {
            for at in dated.into_iter().filter(|at| self.assigned[*at].is_none()) {
                self.roles[at] = Some(Role::Other);
            }
        }
    }

    /// Asks which column dates the readings, if any row has two that disagree.
    pub(super) fn check_dates_agree(&self, table: &mut Table<'_>) -> Result<(), FileError> {
        let Some([chosen, _]) = self.time_location.columns() else {
            return Ok(());
        };
        // A start or an end says what it is, and UTC differs from local time by design.
        let is_utc = |at: usize| words::plain(&self.headers[at]).contains("utc");
        let is_update = self.says(chosen, RECORD_TIMES);
        let unknown = (0..self.roles.len()).filter(|at| {
            is_update
                && self.roles[*at].is_none()
                && self.sample()[0].has_date(*at)
                && !self.says(*at, "上次|上期|上月|previous")
        });
        let rivals = Vec::from_iter(self.date_columns().chain(unknown).filter(|at| {
            !self.time_location.uses(*at)
                && self.roles[*at] != Some(Role::Time(Some(Stamps::End)))
                && is_utc(*at) == is_utc(chosen)
        }));
        if rivals.is_empty()
            || self.assigned[chosen].is_some()
            || self.roles[chosen] == Some(Role::Time(Some(Stamps::Start)))
            || matches!(self.time_location, TimeLocation::TimeOfDay(_))
        {
            return Ok(());
        }
        table.each(&mut |line, cells| {
            let own = text(cells, chosen);
            let rival = rivals.iter().find(|at| disagree(own, text(cells, **at)));
            let Some(&rival) = rival.filter(|_| line >= self.sample()[0].line) else {
                return Ok(true);
            };
            let columns = [chosen.min(rival), chosen.max(rival)];
            let [first, second] = columns
                .map(|at| format!("{} {:?}", self.name(at), truncate_value(text(cells, at))));
            let question = tr!(
                "{0} and {1} disagree, and either could be the time of the reading",
                first,
                second
            );
            let options = columns.map(|at| self.option(at, "time"));
            Err(Reason::question(question, options).at(line))
        })
    }

    /// The columns whose header names a time, and which hold dates.
    fn date_columns(&self) -> impl Iterator<Item = usize> {
        (0..self.roles.len()).filter(|at| {
            let mut times = self.sample().iter().filter_map(|row| row.time(*at));
            matches!(self.roles[*at], Some(Role::Time(_))) && times.any(|it| it.day.is_some())
        })
    }
}

/// Whether two cells are dates that differ, in whichever order their days and months are read.
fn disagree(first: &str, second: &str) -> bool {
    let readings = |cell: &str| {
        [DateOrder::DayFirst, DateOrder::MonthFirst]
            .map(|order| stamp::parse_cell(cell, Some(order)).ok())
            .into_iter()
            .flatten()
            .filter(|it| it.day.is_some())
    };
    let mut pairs = readings(first)
        .flat_map(|own| readings(second).map(move |other| agree(own, other)))
        .peekable();
    pairs.peek().is_some() && !pairs.any(|agrees| agrees)
}

/// Times agree within an interval. A date agrees with every time of its day, up to 24:00.
fn agree(first: Stamp, second: Stamp) -> bool {
    let local = |it: Stamp| it.day.unwrap_or(0) * DAY + it.minute.unwrap_or(0);
    // Workbooks write a date as its midnight.
    let has_time = |it: Stamp| it.minute.is_some_and(|minute| minute > 0);
    let covers = |date: Stamp, time: Stamp| {
        let elapsed = local(time) - local(date);
        !has_time(date) && ((0..DAY).contains(&elapsed) || elapsed == DAY && time.minute.is_some())
    };
    let shift = first.offset.zip(second.offset).map_or(0, |(a, b)| a - b);
    (local(first) - local(second) - shift).abs() < QUARTER
        || covers(first, second)
        || covers(second, first)
}
