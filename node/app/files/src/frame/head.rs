//! Where the header of a table is, and where its readings begin.

use super::{Role, Row, TimeLocation, UNCALCULATED, words};
use crate::raw::Quantity;
use crate::words::Measure;

/// Rows that may stand between the header and the first reading: units, kinds, names.
const HEAD_ROWS_MAX: usize = 6;

/// The places of the header and of the first reading among these rows.
pub(super) fn find(rows: &[Row]) -> Option<(usize, usize)> {
    by_words(rows)
        .or_else(|| by_content(rows))
        .or_else(|| without_dates(rows))
}

/// The same when the user names the header's line.
pub(super) fn at_line(rows: &[Row], line: u64) -> Option<(usize, usize)> {
    let header = rows.iter().position(|row| row.line == line)?;
    let mut below = (header + 1..rows.len()).filter(|at| has_number(&rows[*at]));
    let first = below.clone().next();
    Some((header, below.find(|at| dates(&rows[*at]) > 0).or(first)?))
}

/// The columns whose header names a time.
pub(super) fn times(row: &Row) -> Vec<usize> {
    let is_time = |column: &usize| matches!(words::role(row.cell(*column)), Some(Role::Time(_)));
    (0..row.cells.len()).filter(is_time).collect()
}

/// The first row of a header that spans several. Unlike a title, such a row is empty over the time
/// column or has a word there for what it lists, such as `Teilnehmer`.
pub(super) fn top(rows: &[Row], header: usize, time_location: TimeLocation) -> usize {
    let column = time_location.columns().map_or(0, |[_, time]| time);
    let names = |row: &&Row| {
        let above_time = row.cell(column);
        row.filled() > 1
            && dates(row) == 0
            && !matches!(
                words::role(row.cell(0)),
                Some(Role::Multiplier | Role::Other)
            )
            && (above_time.is_empty() || words::role(above_time).is_some())
    };
    header - rows[..header].iter().rev().take_while(names).count()
}

/// The distinct header cells over a column. A heading over several columns is in the first of them.
pub(crate) fn stacked(rows: &[Row], column: usize) -> Vec<(&Row, &str)> {
    let mut cells = Vec::new();
    for row in rows.iter().rev() {
        let mut left = row.cells.iter().take(column).skip(1);
        let cell = match row.cell(column) {
            "" if cells.is_empty() => None,
            "" => left.rfind(|cell| !cell.is_empty()).map(String::as_str),
            cell => Some(cell),
        };
        cells.extend(cell.map(|cell| (row, cell)));
    }
    cells.reverse();
    cells.dedup_by_key(|(_, cell)| *cell);
    cells
}

fn dates(row: &Row) -> usize {
    (0..row.cells.len()).filter(|at| row.has_date(*at)).count()
}

pub(crate) fn has_number(row: &Row) -> bool {
    (0..row.cells.len()).any(|at| !row.cell(at).is_empty() && row.is_number(at))
}

/// The first row that names a time above a date.
fn by_words(rows: &[Row]) -> Option<(usize, usize)> {
    for (header, row) in rows.iter().enumerate().filter(|(_, row)| row.filled() > 1) {
        let columns = times(row);
        // "Date, 2024-06-03" is metadata.
        if columns.is_empty() || dates(row) > 0 {
            continue;
        }
        let mut first = None;
        for (data, below) in rows.iter().enumerate().skip(header + 1).take(HEAD_ROWS_MAX) {
            let is_date = |column: &usize| {
                below.cell(*column) == UNCALCULATED
                    || below.time(*column).is_some_and(|time| time.day.is_some())
            };
            if columns.iter().any(is_date) {
                return Some((header, first.unwrap_or(data)));
            }
            // A data row with an invalid date must not become part of the header.
            let begins_with_digit = |at: &usize| {
                below
                    .cell(*at)
                    .starts_with(|sign: char| sign.is_ascii_digit())
            };
            if columns.iter().any(begins_with_digit) || words::is_footer(below.cell(0)) {
                first = first.or(Some(data));
            }
            let is_new = |at: &usize| below.cell(*at) != row.cell(*at);
            if below.filled() >= row.filled() && times(below).iter().any(is_new) {
                break;
            }
        }
    }
    None
}

/// The header of a table whose rows have no date: the dates are headers, or it is a reading sheet.
fn without_dates(rows: &[Row]) -> Option<(usize, usize)> {
    let is_register = |cell: &String| {
        if cell.is_empty() {
            return false;
        }
        let (measure, _) = Measure::of(cell);
        measure.is_previous || measure.quantity == Some(Quantity::Register)
    };
    let is_header = |pair: &[Row]| {
        let has_days = dates(&pair[0]) > usize::from(pair[1].stamp(0).is_none());
        let is_sheet = times(&pair[0]).is_empty()
            && (pair[0].cells.iter().any(is_register) || lists_meters(pair));
        pair[0].filled() > 1
            && (is_sheet || has_days && dates(&pair[1]) == 0 && has_number(&pair[1]))
    };
    let header = rows.windows(2).position(is_header)?;
    Some((
        header,
        (header + 1..rows.len()).find(|at| has_number(&rows[*at]))?,
    ))
}

/// Whether a row names a meter column and several others, above a row of numbers.
fn lists_meters(pair: &[Row]) -> bool {
    let is_meter = |cell: &String| matches!(words::role(cell), Some(Role::Meter | Role::Asset));
    pair[0].filled() > 2
        && pair[0].cells.iter().any(is_meter)
        && !has_number(&pair[0])
        && has_number(&pair[1])
        && dates(&pair[1]) == 0
}

/// The row above the first of several with a date in the same column and a number beside it.
fn by_content(rows: &[Row]) -> Option<(usize, usize)> {
    let is_reading = |row: &Row, column: usize| {
        let mut others = (0..row.cells.len()).filter(|other| *other != column);
        row.has_date(column) && others.any(|other| row.is_number(other))
    };
    for (data, row) in rows.iter().enumerate().skip(1) {
        let dates = (0..row.cells.len()).filter(|column| is_reading(row, *column));
        for column in dates {
            let next = rows.get(data + 1);
            let above = &rows[data - 1];
            let is_header =
                above.filled() > 1 && !(0..above.cells.len()).any(|c| above.has_date(c));
            if is_header && next.is_none_or(|next| is_reading(next, column)) {
                return Some((data - 1, data));
            }
        }
    }
    None
}
