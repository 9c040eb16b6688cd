//! Tables whose rows or columns are months. Each month is replaced by its first day, so that the
//! ordinary reader can lay the table out.

mod notation;
mod years;

use std::collections::BTreeSet;

use jiff::ToSpan as _;
use jiff::civil::Date;

use wattle_formats::registration::MeterKind;

use crate::clock::DAY;
use crate::options::{RegisterDay, TotalPeriod, Unit, ValueKind};
use crate::raw::Quantity;
use crate::records::cell;
use crate::words::Measure;
use crate::{DateOrder, FileError, ListRow, ReadOptions, stamp, words};
use years::ListedMonth;
pub(crate) use years::Titles;

/// The header is among this many first rows.
pub(crate) const HEADER_ROWS_MAX: usize = 30;
const EPOCH: Date = Date::constant(1970, 1, 1);

/// A table whose days or months were replaced by dates.
pub(crate) struct Rewritten {
    pub(crate) rows: Vec<ListRow>,
    /// The time that each date stands for.
    pub(crate) period: Option<TotalPeriod>,
    /// The unit and the other words of the replaced headers, such as the 读数 of 1月读数.
    pub(crate) unit: Option<Unit>,
    pub(crate) words: String,
}

impl Rewritten {
    pub(crate) fn of(rows: Vec<ListRow>) -> Rewritten {
        Rewritten {
            rows,
            period: None,
            unit: None,
            words: String::new(),
        }
    }
}

/// The table with dates, if it names months.
pub(crate) fn with_dates(
    mut rows: Vec<ListRow>,
    options: &ReadOptions,
) -> Result<Option<Rewritten>, FileError> {
    notation::normalize(&mut rows);
    if restore_months(&mut rows) {
        return Ok(Some(Rewritten::of(rows)));
    }
    let Some((first, places)) = places(&rows) else {
        return Ok(None);
    };
    let months = places
        .iter()
        .filter_map(|(row, at)| month(cell(&rows[*row], *at)));
    let months = Vec::from_iter(months);

    // One month's registers need the day on which they were read, which `date=` gives.
    let is_single = BTreeSet::from_iter(&months).len() == 1;
    let is_register = |cell: &String| words::stated_quantity(cell) == Some(Quantity::Register);
    let has_registers = rows[..=first]
        .iter()
        .flat_map(|it| &it.cells)
        .any(is_register);
    if is_single && has_registers && !options.assumes_months && options.register_day.is_none() {
        return Ok(None);
    }
    let day = options
        .date
        .filter(|_| is_single && options.values == Some(ValueKind::Register));

    let is_across = places.iter().any(|it| it.1 != places[0].1);
    let listed = places
        .iter()
        .zip(&months)
        .map(|(&(row, column), &(year, number))| {
            let has_values = if is_across {
                rows[row + 1..].iter().any(|it| is_amount(cell(it, column)))
            } else {
                rows[row]
                    .cells
                    .iter()
                    .skip(column + 1)
                    .any(|it| is_amount(it))
            };
            ListedMonth {
                year,
                number,
                has_values,
            }
        });
    let starts = years::starts(
        &Vec::from_iter(listed),
        &Titles::of(&rows[..first]),
        options,
    )?;

    let mut rewritten = Rewritten {
        period: day.is_none().then_some(TotalPeriod::Month),
        words: shared_words(&rows[first], &places)
            .filter(|_| is_across)
            .unwrap_or_default(),
        ..Rewritten::of(rows)
    };
    if let Some(header) = first.checked_sub(1).filter(|_| !is_across)
        && let Some(header) = rewritten.rows[header].cells.get_mut(places[0].1)
        && stamp::parse(header, None).is_err()
    {
        *header = date_header(header);
    }

    for ((row, column), start) in places.iter().zip(starts) {
        let date = match (day, options.register_day) {
            (Some(minute), _) => date_of(minute),
            (None, Some(RegisterDay::MonthEnd)) => start.saturating_add(1.month()),
            (None, _) => start,
        };
        rewritten.rows[*row].cells[*column] = date.to_string();
    }
    Ok(Some(rewritten))
}

/// Whether a table calls its values 总电量, as bills do, and has no word for a register.
pub(crate) fn lists_bills(rows: &[ListRow]) -> bool {
    let headers = || rows.iter().take(HEADER_ROWS_MAX).flat_map(|it| &it.cells);
    let is_register = |cell: &String| {
        words::stated_quantity(cell) == Some(Quantity::Register) || Measure::of(cell).0.is_previous
    };
    headers().any(|it| words::is_bill_total(it)) && !headers().any(is_register)
}

/// Whether a table lists months, and has no column for their consumption but 总电量.
pub(crate) fn lists_only_bill_totals(rows: &[ListRow]) -> bool {
    let is_usage = |cell: &String| {
        let (measure, name) = Measure::of(cell);
        name.is_empty() && measure.part.is_none() && measure.kind == Some(MeterKind::Load)
    };
    let head = rows
        .iter()
        .take(HEADER_ROWS_MAX)
        .find(|row| row.cells.iter().any(|it| words::is_bill_total(it)));
    head.is_some_and(|it| !it.cells.iter().any(is_usage))
        && lists_bills(rows)
        && are_listed(rows.to_vec())
}

/// Whether a table's rows or columns are months.
pub(crate) fn are_listed(mut rows: Vec<ListRow>) -> bool {
    notation::normalize(&mut rows);
    !restore_months(&mut rows) && places(&rows).is_some()
}

/// The first row with a month, and the row and column of each month across it or below it.
fn places(rows: &[ListRow]) -> Option<(usize, Vec<(usize, usize)>)> {
    let columns = |row: &ListRow| {
        Vec::from_iter((0..row.cells.len()).filter(|at| month(cell(row, *at)).is_some()))
    };
    let is_row = |row: &ListRow| row.cells.iter().filter(|it| !it.is_empty()).count() > 1;
    let first = rows
        .iter()
        .position(|it| !columns(it).is_empty() && is_row(it))?;
    if rows[first].cells.iter().any(|it| is_date(it)) {
        return None;
    }

    let months = columns(&rows[first]);
    let has_values_below = rows.get(first + 1).is_some_and(|below| {
        let mut cells = months.iter().map(|at| cell(below, *at));
        cells.all(|it| month(it).is_none() && it.starts_with(|sign: char| sign.is_ascii_digit()))
    });
    let mut places: Vec<_> = if months.len() > 2 || months.len() == 2 && has_values_below {
        (months[0]..rows[first].cells.len())
            .map(|at| (first, at))
            .collect()
    } else {
        (first..rows.len()).map(|row| (row, months[0])).collect()
    };

    // A reading such as 202603 looks like a month, but the others in its column do not.
    let text = |(row, column): &(usize, usize)| cell(&rows[*row], *column);
    let count = places
        .iter()
        .map(text)
        .filter(|it| !it.is_empty() && stamp::parse(it, None).is_err() && !words::is_footer(it))
        .count();
    places.retain(|it| month(text(it)).is_some());
    (2 * places.len() > count).then_some((first, places))
}

fn is_date(cell: &str) -> bool {
    month(cell).is_none() && cell.parse::<f64>().is_err() && day_of(cell).is_some()
}

/// The date in a cell. Where the order is ambiguous, the day comes first.
fn day_of(cell: &str) -> Option<Date> {
    let stamp = stamp::parse(cell, Some(DateOrder::DayFirst)).ok()?;
    Some(date_of(stamp.day? * DAY))
}

fn date_of(minute: i64) -> Date {
    EPOCH.saturating_add((minute / DAY).days())
}

/// A spreadsheet stores a typed month as its first day, which becomes a month again. Other dates
/// under 月份 stay, under a header for dates. Returns whether that completes the table.
fn restore_months(rows: &mut [ListRow]) -> bool {
    let mut heads = rows.windows(2).take(HEADER_ROWS_MAX).enumerate();
    let found = heads.find_map(|(header, pair)| {
        let mut dated = (0..pair[1].cells.len()).filter(|at| is_date(cell(&pair[1], *at)));
        let column = dated.next().filter(|_| dated.next().is_none())?;
        is_month_header(cell(&pair[0], column)).then_some((header, column))
    });
    let Some((header, column)) = found else {
        return false;
    };

    let (above, below) = rows.split_at_mut(header + 1);
    let cells = below.iter_mut().filter_map(|it| it.cells.get_mut(column));
    let cells = cells.filter(|it| is_date(it));
    let dates = Vec::from_iter(cells.filter_map(|it| Some((day_of(it)?, it))));
    if dates.iter().any(|(date, _)| date.day() != 1) {
        let header = &mut above[header].cells[column];
        *header = date_header(header);
        return true;
    }
    for (date, cell) in dates {
        *cell = date.strftime("%Y-%m").to_string();
    }
    false
}

fn date_header(replaced: &str) -> String {
    if replaced.is_ascii() {
        "date"
    } else {
        "日期"
    }
    .to_owned()
}

pub(crate) fn is_month_header(header: &str) -> bool {
    let header = words::plain(header);
    header == "月"
        || ["月份", "年月", "月度", "账期", "month", "monat"]
            .iter()
            .any(|it| header.ends_with(it))
}

/// What all the months in a header say besides the month.
fn shared_words(head: &ListRow, places: &[(usize, usize)]) -> Option<String> {
    let rest = |(_, column): &(usize, usize)| {
        let rest = cell(head, *column).rsplit_once('月')?.1;
        Some(rest.trim_start_matches('份'))
    };
    let first = rest(places.first()?)?;
    let is_shared = places.iter().all(|it| rest(it) == Some(first));
    is_shared.then(|| first.to_owned())
}

/// Whether a cell holds a number other than the zero that a template's formulas leave.
fn is_amount(cell: &str) -> bool {
    cell.contains(|sign| matches!(sign, '1'..='9')) && !cell.starts_with(char::is_alphabetic)
}

/// The first day of the month that the user states, or else a title such as
/// `某园区2026年11月日用电量`. A full date in a title may be that of the export.
pub(crate) fn stated_month(titles: &[ListRow], options: &ReadOptions) -> Option<Date> {
    let is_part = |sign: char| sign.is_ascii_digit() || "年月-/".contains(sign);
    let cells = titles.iter().flat_map(|it| &it.cells);
    let mut parts = cells.flat_map(|it| it.split(move |sign| !is_part(sign)));
    let stated = options.date.map(|it| date_of(it).first_of_month());
    stated.or_else(|| parts.find_map(|it| first_day(it, None)))
}

/// The first day of the month in a cell.
pub(crate) fn first_day(text: &str, year: Option<i16>) -> Option<Date> {
    let (own, number) = month(text.strip_suffix("-01T00:00:00").unwrap_or(text))?;
    Date::new(own.or(year)?, number as i8, 1).ok()
}

/// The same day a month earlier, as a local minute.
pub(crate) fn month_before(minute: i64) -> i64 {
    let date = date_of(minute).saturating_sub(1.month());
    date.duration_since(EPOCH).as_mins()
}

/// Rows keep their line numbers.
pub(crate) fn as_csv(rows: Vec<ListRow>) -> String {
    let mut text = String::new();
    let mut line = 1;
    for row in rows {
        text += &"\n".repeat(row.line.saturating_sub(line) as usize);
        let cells = row
            .cells
            .iter()
            .map(|it| format!("\"{}\"", it.replace('"', "\"\"")));
        text += &Vec::from_iter(cells).join(",");
        line = row.line;
    }
    text
}

/// Reads `2026-01`, `202601`, `2026年1月`, `1月电量`, `一月`, `Jan` or `Jan 2026`.
fn month(cell: &str) -> Option<(Option<i16>, u8)> {
    if cell.len() > 40 || cell.contains(['.', ':', '日']) {
        return None;
    }
    let text = notation::with_digits(&words::split_brackets(cell).0);
    let word = text.trim_matches(|sign: char| sign.is_ascii_digit() || " -/".contains(sign));
    let named = stamp::month(word)
        .filter(|_| word.len() == 3)
        .map(|it| it as u8);
    let has_digits = word.is_empty() || word.starts_with(['年', '月']);
    let (year, number) = match Vec::from_iter(numbers(&text))[..] {
        [] => (None, named?),
        [year] if named.is_some() => (Some(year_of(year)?), named?),
        [number] if word.starts_with('月') => (None, number.parse().ok()?),
        [both] if word.is_empty() && both.len() == 6 => {
            (Some(year_of(&both[..4])?), both[4..].parse().ok()?)
        }
        [year, number] if has_digits => (Some(year_of(year)?), number.parse().ok()?),
        _ => return None,
    };
    (1..=12).contains(&number).then_some((year, number))
}

fn numbers(text: &str) -> impl Iterator<Item = &str> {
    text.split(|sign: char| !sign.is_ascii_digit())
        .filter(|it| !it.is_empty())
}

fn year_of(digits: &str) -> Option<i16> {
    digits
        .parse()
        .ok()
        .filter(|year| crate::limits::YEARS.contains(year))
}
