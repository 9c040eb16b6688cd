//! Tables whose columns are the days of a month, such as `1日` to `31日`. Each is replaced by its
//! date, so that the ordinary reader can lay the table out.

use std::collections::BTreeSet;

use jiff::ToSpan;
use jiff::civil::Date;
use tr::tr;

use crate::clock::DAY;
use crate::limits::COLUMNS_MAX;
use crate::months::{self, month};
use crate::options::Unit;
use crate::records::cell;
use crate::{FileError, ListRow, ReadOptions, Reason, list_as, words};

const HEADER_ROWS_MAX: usize = 30;
/// Each month of a table adds its days to every row, up to this many cells.
const CELLS_MAX: usize = 4_000_000;

/// The table as CSV with dates, and the unit of its day columns, if it has those.
pub(crate) fn with_dates(
    bytes: &[u8],
    options: &ReadOptions,
) -> Result<Option<(String, Option<Unit>)>, FileError> {
    let mut rows = list_as(bytes, options).unwrap_or_default();
    let mut heads = rows.iter().take(HEADER_ROWS_MAX).enumerate();
    let Some((header, days)) = heads.find_map(|(at, row)| Some((at, day_columns(row)?))) else {
        return Ok(None);
    };
    let unit = words::split_unit(cell(&rows[header], days.start)).1;

    // A row's own month comes before the user's and the title's.
    let stated = options
        .date
        .map(|minute| (Date::constant(1970, 1, 1) + (minute / DAY).days()).first_of_month());
    let general = stated.or_else(|| {
        rows[..header]
            .iter()
            .flat_map(|it| &it.cells)
            .find_map(|it| month_in_title(it))
    });
    let is_month = |at: &usize| {
        ["月份", "年月", "账期", "日期", "month"]
            .contains(&&words::plain(cell(&rows[header], *at))[..])
    };
    let column = (0..days.start).find(is_month);
    let month_of = |row: &ListRow| {
        column
            .and_then(|at| first_day(cell(row, at), options.year))
            .or(general)
    };

    let months = BTreeSet::from_iter(rows[header + 1..].iter().filter_map(month_of));
    let dates = months
        .iter()
        .flat_map(|first| (0..first.days_in_month()).map(|day| *first + i32::from(day).days()));
    let dates = Vec::from_iter(dates);
    if dates.len() > COLUMNS_MAX || dates.len() * rows.len() > CELLS_MAX {
        return Err(Reason::DecodesTooLarge.into());
    }

    for (at, row) in rows.iter_mut().enumerate().skip(header) {
        row.cells
            .resize(row.cells.len().max(days.end), String::new());
        let cells = match month_of(row) {
            _ if at == header => dates.iter().map(Date::to_string).collect(),
            Some(first) => {
                spread(&row.cells[days.clone()], first, &dates).map_err(|it| it.at(row.line))?
            }
            None if words::is_footer(cell(row, 0)) => Vec::new(),
            None => {
                return Err(Reason::choice(
                    tr!("the columns are days, but their month is unknown"),
                    tr!("--as date=YYYY-MM-DD for any day of that month"),
                )
                .into());
            }
        };
        row.cells.splice(days.clone(), cells);
        if let Some(column) = column {
            row.cells.remove(column);
        }
    }
    Ok(Some((months::as_csv(rows), unit)))
}

/// The columns that count from the first day. Bare numbers must fill a month, unlike hours.
fn day_columns(row: &ListRow) -> Option<std::ops::Range<usize>> {
    let is_day = |at: usize, day: usize| {
        words::split_unit(cell(row, at))
            .0
            .trim_end_matches(['日', '号'])
            .parse()
            == Ok(day)
    };
    let start = (1..row.cells.len()).find(|at| is_day(*at, 1))?;
    let count = (0..).take_while(|day| is_day(start + day, day + 1)).count();
    let least = if cell(row, start).contains('日') {
        3
    } else {
        28
    };
    (least..=31)
        .contains(&count)
        .then_some(start..start + count)
}

/// A month's values under the table's dates.
fn spread(values: &[String], first: Date, dates: &[Date]) -> Result<Vec<String>, Reason> {
    let (own, beyond) = values.split_at(values.len().min(first.days_in_month() as usize));
    if beyond
        .iter()
        .any(|it| it.contains(|sign| matches!(sign, '1'..='9')))
    {
        return Err(Reason::Header(tr!(
            "the row has values after {}; check its month",
            first.last_of_month()
        )));
    }

    let mut cells = vec![String::new(); dates.partition_point(|it| *it < first)];
    cells.extend_from_slice(own);
    cells.resize(dates.len(), String::new());
    Ok(cells)
}

fn first_day(text: &str, year: Option<i16>) -> Option<Date> {
    let (own, number) = month(text.strip_suffix("-01T00:00:00").unwrap_or(text))?;
    Date::new(own.or(year)?, number as i8, 1).ok()
}

/// The month of a title such as `某园区2026年11月日用电量`. A full date may be that of the export.
fn month_in_title(title: &str) -> Option<Date> {
    let is_part = |sign: char| sign.is_ascii_digit() || "年月-/".contains(sign);
    title
        .split(|sign| !is_part(sign))
        .find_map(|it| first_day(it, None))
}
