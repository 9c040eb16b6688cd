//! Tables whose columns are the days of a month, such as `1日` to `31日`, or `26日` to `25日`. Each
//! is replaced by its date, so that the ordinary reader can lay the table out.

use std::collections::BTreeSet;

use jiff::ToSpan;
use jiff::civil::Date;
use tr::tr;

use crate::answer::Answer;
use crate::limits::COLUMNS_MAX;
use crate::months::{self, HEADER_ROWS_MAX, Rewritten};
use crate::options::TotalPeriod;
use crate::records::cell;
use crate::{FileError, ListRow, ReadOptions, Reason, words};

/// Each month of a table adds its days to every row, up to this many cells.
const CELLS_MAX: usize = 4_000_000;

/// Adjacent columns that are headed by consecutive days.
struct DayColumns {
    start: usize,
    days: Vec<i8>,
    /// How many of them precede the 1st. A cycle is named after the month in which it ends.
    before_month: usize,
}

/// The table with dates, if it has day columns.
pub(crate) fn with_dates(
    rows: &[ListRow],
    options: &ReadOptions,
) -> Result<Option<Rewritten>, FileError> {
    let mut heads = rows.iter().take(HEADER_ROWS_MAX).enumerate();
    let Some((header, days)) = heads.find_map(|(at, row)| Some((at, DayColumns::of(row)?))) else {
        return Ok(None);
    };
    let columns = days.start..days.start + days.days.len();

    // A row's own month comes before the user's and the title's.
    let general = months::stated_month(&rows[..header], options);
    let is_month = |at: &usize| {
        let header = cell(&rows[header], *at);
        months::is_month_header(header) || header == "日期"
    };
    let column = (0..days.start).find(is_month);
    let month_of = |row: &ListRow| {
        column
            .and_then(|at| months::first_day(cell(row, at), options.year))
            .or(general)
    };

    let months = BTreeSet::from_iter(rows[header + 1..].iter().filter_map(month_of));
    let dates = months.iter().flat_map(|first| days.dates(*first)).flatten();
    let dates = Vec::from_iter(BTreeSet::from_iter(dates));
    if dates.len() > COLUMNS_MAX || dates.len() * rows.len() > CELLS_MAX {
        return Err(Reason::DecodesTooLarge.into());
    }

    let mut rewritten = Rewritten {
        period: Some(TotalPeriod::Day),
        unit: words::split_unit(cell(&rows[header], days.start)).1,
        ..Rewritten::of(rows.to_vec())
    };
    for (at, row) in rewritten.rows.iter_mut().enumerate().skip(header) {
        row.cells
            .resize(row.cells.len().max(columns.end), String::new());
        let values = &row.cells[columns.clone()];
        let cells = match month_of(row) {
            _ if at == header => dates.iter().map(Date::to_string).collect(),
            Some(first) => days
                .spread(values, first, &dates)
                .map_err(|it| it.at(row.line))?,
            None if words::is_footer(cell(row, 0)) || values.iter().all(String::is_empty) => {
                vec![String::new(); dates.len()]
            }
            None => {
                return Err(Reason::choice(
                    tr!("the columns are days, but their month is unknown"),
                    tr!("--as date=YYYY-MM-DD for any day of that month"),
                )
                .offering([Answer::date()])
                .into());
            }
        };
        row.cells.splice(columns.clone(), cells);
        if let Some(column) = column {
            row.cells.remove(column);
        }
    }
    Ok(Some(rewritten))
}

impl DayColumns {
    /// Bare numbers must fill a month, unlike hours.
    fn of(row: &ListRow) -> Option<DayColumns> {
        let day = |at: usize| {
            let name = words::split_unit(cell(row, at)).0;
            let day = name.trim_end_matches(['日', '号']).parse::<i8>().ok()?;
            (1..=31).contains(&day).then_some(day)
        };
        let start = (1..row.cells.len()).find(|at| day(*at).is_some())?;

        let mut days: Vec<i8> = Vec::new();
        for next in (start..row.cells.len()).map_while(day) {
            let follows = |last: &i8| next == last + 1 || next == 1 && *last >= 28;
            if !days.last().is_none_or(follows) {
                break;
            }
            days.push(next);
        }

        // Bare numbers beyond 31 are periods of a day, and 0 is an hour.
        let is_named = cell(row, start).contains('日');
        let is_counted = |at: usize| cell(row, at).parse::<u8>().is_ok();
        let is_whole = is_named || !is_counted(start - 1) && !is_counted(start + days.len());
        let least = if is_named { 3 } else { 28 };
        (is_whole && (least..=31).contains(&days.len())).then(|| DayColumns {
            start,
            before_month: days.iter().rposition(|it| *it == 1).unwrap_or(0),
            days,
        })
    }

    /// Each column's date in the month that starts on `first`, unless the month lacks that day.
    fn dates(&self, first: Date) -> impl Iterator<Item = Option<Date>> {
        (0..self.days.len())
            .map(move |at| self.month(at, first).with().day(self.days[at]).build().ok())
    }

    fn month(&self, column: usize, first: Date) -> Date {
        first.saturating_sub(i32::from(column < self.before_month).months())
    }

    /// A month's values under the table's dates.
    fn spread(
        &self,
        values: &[String],
        first: Date,
        dates: &[Date],
    ) -> Result<Vec<String>, Reason> {
        let mut cells = vec![String::new(); dates.len()];
        for (at, (value, date)) in values.iter().zip(self.dates(first)).enumerate() {
            match date.and_then(|it| dates.binary_search(&it).ok()) {
                Some(place) => cells[place].clone_from(value),
                None if value.contains(|sign| matches!(sign, '1'..='9')) => {
                    return Err(Reason::Header(tr!(
                        "the row has values after {}; check its month",
                        self.month(at, first).last_of_month()
                    )));
                }
                None => {}
            }
        }
        Ok(cells)
    }
}
