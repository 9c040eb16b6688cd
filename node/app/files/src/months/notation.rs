//! Months that only their column's header shows to be months: `2026.01`, a bare number, or a year
//! and a month in two columns.

use super::{HEADER_ROWS_MAX, is_date, is_month_header, month, year_of};
use crate::ListRow;
use crate::records::cell;
use crate::words;

const YEAR_HEADERS: [&str; 5] = ["年", "年份", "年度", "year", "jahr"];
const DAY_HEADERS: [&str; 3] = ["日", "day", "tag"];
const NUMERALS: [&str; 12] = [
    "一", "二", "三", "四", "五", "六", "七", "八", "九", "十", "十一", "十二",
];

/// Rewrites such months as `2026-01` or `1月`, and removes the column of years.
pub(super) fn normalize(rows: &mut [ListRow]) {
    for row in rows.iter_mut().take(HEADER_ROWS_MAX) {
        normalize_across(row);
    }

    let mut heads = rows.iter().take(HEADER_ROWS_MAX).enumerate();
    let found = heads.find_map(|(at, row)| {
        let column = row.cells.iter().position(|it| is_month_header(it))?;
        Some((at, column))
    });
    let Some((header, column)) = found else {
        return;
    };
    let headed = |names: &[&str]| {
        rows[header]
            .cells
            .iter()
            .position(|it| names.contains(&words::plain(it).as_str()))
    };
    let has_dates = rows
        .get(header + 1)
        .is_some_and(|row| row.cells.iter().any(|it| is_date(it)));
    if has_dates || headed(&DAY_HEADERS).is_some() {
        return;
    }
    let years = headed(&YEAR_HEADERS);

    let dotted = dotted_months(&Vec::from_iter(
        rows[header..].iter().map(|it| cell(it, column)),
    ));
    let mut year = None;
    for (row, dotted) in rows[header..].iter_mut().zip(dotted) {
        // A year is often written once, in a merged cell.
        let stated = years.and_then(|at| year_of(cell(row, at).trim_end_matches(['年', '度'])));
        year = stated.or(year);

        let text = cell(row, column);
        let bare = text
            .parse()
            .ok()
            .filter(|it| (1..=12).contains(it))
            .map(|it| (None, it));
        if let Some((own, number)) = dotted.or(bare).or_else(|| month(text)) {
            row.cells[column] = written(own.or(year), number);
        }
        if let Some(at) = years.filter(|at| *at < row.cells.len()) {
            let removed = row.cells.remove(at);
            // The word 合计 may stand in either column.
            if words::is_footer(&removed) && !row.cells.is_empty() {
                row.cells[0] = removed;
            }
        }
    }
}

/// A text with a month such as 十二月 in digits.
pub(super) fn with_digits(text: &str) -> String {
    let mut numerals = NUMERALS.iter().enumerate().rev();
    let found = numerals.find_map(|(at, numeral)| {
        let (before, after) = text.split_once(&format!("{numeral}月"))?;
        Some(format!("{before}{}月{after}", at + 1))
    });
    found.unwrap_or_else(|| text.to_owned())
}

/// A header has several dotted months in a row, and no other number.
fn normalize_across(row: &mut ListRow) {
    let dotted = dotted_months(&Vec::from_iter(row.cells.iter().map(String::as_str)));
    let counts = Vec::from_iter(
        dotted
            .iter()
            .flatten()
            .map(|(year, number)| 12 * i32::from(year.unwrap_or(0)) + i32::from(*number)),
    );
    let numbers = row
        .cells
        .iter()
        .filter(|it| it.parse::<f64>().is_ok())
        .count();
    let is_run = counts.windows(2).all(|it| it[0].abs_diff(it[1]) == 1);
    if counts.len() < 3 || counts.len() < numbers || !is_run {
        return;
    }

    for (cell, dotted) in row.cells.iter_mut().zip(dotted) {
        if let Some((year, number)) = dotted {
            *cell = written(year, number);
        }
    }
}

/// Reads `2026.01`. A spreadsheet stores 2026.10 as 2026.1, so the months around that must tell
/// October from January.
fn dotted_months(cells: &[&str]) -> Vec<Option<(Option<i16>, u8)>> {
    let is_padded = cells
        .iter()
        .any(|it| it.contains(".0") && dotted(it).is_some());
    let mut runs = cells.chunk_by(|a, b| a == b).peekable();
    let mut months = Vec::new();
    let mut before = None;
    while let Some(run) = runs.next() {
        let after = runs.peek().and_then(|it| dotted(it[0]));
        let mut own = dotted(run[0]);
        if let Some((year, 1)) = own.filter(|_| run[0].ends_with(".1")) {
            let is_beside = |year, number| [before, after].contains(&Some((year, number)));
            let is_october = is_padded || is_beside(year, 9) || is_beside(year, 11);
            let is_january = !is_padded && (is_beside(year, 2) || is_beside(year - 1, 12));
            own = (is_october != is_january).then_some((year, if is_october { 10 } else { 1 }));
        }
        months.extend(
            run.iter()
                .map(|_| own.map(|(year, number)| (Some(year), number))),
        );
        before = own;
    }
    months
}

fn dotted(text: &str) -> Option<(i16, u8)> {
    let (year, number) = text.split_once('.').filter(|it| it.1.len() <= 2)?;
    let number = number.parse().ok().filter(|it| (1..=12).contains(it))?;
    Some((year_of(year)?, number))
}

fn written(year: Option<i16>, number: u8) -> String {
    match year {
        Some(year) => format!("{year}-{number:02}"),
        None => format!("{number}月"),
    }
}
