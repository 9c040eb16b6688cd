//! When a billing sheet's meters were read.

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
    let month = notes.flat_map(|it| &it.cells).find_map(|it| month(it));
    (options.date.and_then(minute_text).or(day), month)
}

pub(super) fn of_cell(cell: &str, options: &ReadOptions) -> Option<String> {
    minute_text(stamp::local_minute(cell, options.dates)?)
}

/// The date after a label such as 抄表日期, in the same cell or the next.
fn reading_day(row: &Row, options: &ReadOptions) -> Option<String> {
    let cells = row.cells.iter().filter(|it| !it.is_empty());
    let parts = cells.flat_map(|it| {
        it.split([':', '：', '\u{3000}'])
            .flat_map(|it| it.split("  "))
    });
    let parts = Vec::from_iter(parts.map(str::trim).filter(|it| !it.is_empty()));
    let labeled = parts
        .windows(2)
        .filter(|it| words::is_reading_day(it[0]) && !it[0].contains('上'));
    labeled
        .into_iter()
        .find_map(|it| of_cell(it[1].split(' ').next()?, options))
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
