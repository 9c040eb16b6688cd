//! When a billing sheet's meters were read.

use jiff::civil::Date;

use super::header::Header;
use crate::frame::Row;
use crate::options::ReadOptions;
use crate::records::minute_text;
use crate::{stamp, words};

/// The time of the readings, and the month of the bills, as far as the titles and notes give them.
pub(super) fn stated(
    rows: &[Row],
    header: &Header,
    options: &ReadOptions,
) -> (Option<String>, Option<String>) {
    let notes = header.notes(rows);
    let day = notes.clone().find_map(|row| reading_day(row, options));
    let period = notes.clone().find_map(period);
    let titled = notes.flat_map(|it| &it.cells).find_map(|it| month(it));

    // A calendar month says no more than a title, since the meters may be read on another day.
    let (end, whole_month) = match period {
        Some((first, last)) if first == last.first_of_month() && last == first.last_of_month() => {
            (None, Some(first.strftime("%Y-%m").to_string()))
        }
        _ => (period.map(|(_, last)| format!("{last}T00:00")), None),
    };
    let date = options.date.and_then(minute_text).or(day).or(end);
    (date, titled.or(whole_month))
}

pub(super) fn of_cell(cell: &str, options: &ReadOptions) -> Option<String> {
    minute_text(stamp::local_minute(cell, options.dates)?)
}

/// The date after a label such as 抄表日期, in the same cell or the next.
fn reading_day(row: &Row, options: &ReadOptions) -> Option<String> {
    let parts = parts(row);
    let labeled = parts
        .windows(2)
        .filter(|it| words::is_reading_day(it[0]) && !it[0].contains('上'));
    labeled
        .into_iter()
        .find_map(|it| of_cell(it[1].split(' ').next()?, options))
}

/// The first and the last day after a label such as 计费期间. The last may omit its year.
fn period(row: &Row) -> Option<(Date, Date)> {
    let parts = parts(row);
    let mut labeled = parts
        .windows(2)
        .filter(|pair| words::is_billing_period(pair[0]));
    labeled.find_map(|pair| {
        let groups = pair[1].split(|sign: char| !sign.is_ascii_digit());
        let numbers = groups
            .filter(|digits| !digits.is_empty())
            .flat_map(|digits| match digits.len() {
                8 => vec![&digits[..4], &digits[4..6], &digits[6..]],
                _ => vec![digits],
            });
        let numbers: Vec<i16> = numbers
            .map(|digits| digits.parse().ok())
            .collect::<Option<_>>()?;

        let date = |year: i16, month: i16, day: i16| {
            let date = Date::new(year, month.try_into().ok()?, day.try_into().ok()?);
            date.ok().filter(|_| year >= 2000)
        };
        let (first, last) = match numbers[..] {
            [year, month, day, last_year, last_month, last_day] => (
                date(year, month, day)?,
                date(last_year, last_month, last_day)?,
            ),
            [year, month, day, last_month, last_day] => {
                let first = date(year, month, day)?;
                (
                    first,
                    date(year + i16::from(last_month < month), last_month, last_day)?,
                )
            }
            _ => return None,
        };
        (first < last).then_some((first, last))
    })
}

/// The labels and values in a row's cells.
fn parts(row: &Row) -> Vec<&str> {
    let cells = row
        .cells
        .iter()
        .flat_map(|cell| cell.split([':', '：', '\u{3000}']));
    let parts = cells.flat_map(|part| part.split("  ")).map(str::trim);
    parts.filter(|part| !part.is_empty()).collect()
}

/// The month of a title such as 2026年12月电费表. A whole date says when the sheet was made.
fn month(title: &str) -> Option<String> {
    let (before, after) = title.split_once('年')?;
    let year: u16 = before.get(before.len().checked_sub(4)?..)?.parse().ok()?;
    let (month, rest) = after.split_once('月')?;
    let month: u8 = month
        .trim()
        .parse()
        .ok()
        .filter(|it| (1..=12).contains(it))?;

    let has_day = rest
        .trim_start()
        .starts_with(|it: char| it.is_ascii_digit());
    (!has_day).then(|| format!("{year}-{month:02}"))
}
