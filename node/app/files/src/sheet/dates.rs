//! When a billing sheet's meters were read.

use jiff::civil::Date;

use super::header::Header;
use crate::frame::Row;
use crate::options::ReadOptions;
use crate::records::minute_text;
use crate::{stamp, words};

/// The month that a title names.
#[derive(Debug, Clone, Copy)]
pub(super) struct TitledMonth {
    pub(super) year: Option<i16>,
    /// From 1 to 12.
    pub(super) month: u8,
}

/// The time of the readings, and the month of the bills, as far as the titles and notes give them.
pub(super) fn stated(
    rows: &[Row],
    header: &Header,
    options: &ReadOptions,
) -> (Option<String>, Option<TitledMonth>) {
    let notes = header.notes(rows);
    let day = notes.clone().find_map(|row| reading_day(row, options));
    let period = notes.clone().find_map(period);
    let cells = notes.flat_map(|row| &row.cells);
    let titled = cells.filter_map(|cell| month(cell));

    // A calendar month says no more than a title, since the meters may be read on another day.
    let (end, whole_month) = match period {
        Some((first, last)) if first == last.first_of_month() && last == first.last_of_month() => {
            let year = Some(first.year());
            let month = first.month().unsigned_abs();
            (None, Some(TitledMonth { year, month }))
        }
        _ => (period.map(|(_, last)| format!("{last}T00:00")), None),
    };
    let date = options.date.and_then(minute_text).or(day).or(end);
    let months = titled.chain(whole_month);
    (date, months.min_by_key(|found| found.year.is_none()))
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

/// The month of a title such as 2026年12月电费表, 12月电费, “December 2026” or “Power 2026-12”, with its
/// year if it has one. A whole date says when the sheet was made, and 7月起 when a rule began.
fn month(title: &str) -> Option<TitledMonth> {
    let title = title.to_lowercase();
    let words = words_and_numbers(&title);
    let is_number = |word: &str| word.starts_with(|sign: char| sign.is_ascii_digit());
    let year = |word: &str| word.parse().ok().filter(|year| (2000..2200).contains(year));
    let numeral = |word: &str| word.parse().ok().filter(|month| (1..=12).contains(month));
    let any_year = words.iter().find_map(|word| year(word));

    let (year, month, rest) = (0..words.len()).find_map(|at| match words[at..] {
        [first, "年", second, "月", ..] | [first, "-" | "." | "/", second, ..] => {
            let length = 3 + usize::from(words[at + 1] == "年");
            Some((Some(year(first)?), numeral(second)?, at + length))
        }
        [first, "月", ..] => Some((None, numeral(first)?, at + 2)),
        [first, ..] => {
            let follows_day = at > 0 && is_number(words[at - 1]) && year(words[at - 1]).is_none();
            let month = named_month(first).filter(|_| !follows_day)?;
            let has_year_next = words.get(at + 1).is_some_and(|next| year(next).is_some());
            // In a sentence, “may” is no month.
            let is_month = first != "may" || has_year_next || at + 1 == words.len();
            is_month.then_some((any_year, month, at + 1 + usize::from(has_year_next)))
        }
        [] => None,
    })?;

    let mut after = words[rest..]
        .iter()
        .filter(|word| !["-", ".", "/"].contains(word));
    let is_date = after
        .next()
        .is_some_and(|word| is_number(word) || *word == "起");
    (!is_date).then_some(TitledMonth { year, month })
}

/// The runs of Latin letters and of digits in a text, and each other sign but spaces and commas.
fn words_and_numbers(text: &str) -> Vec<&str> {
    let mut all = Vec::new();
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        let continues = |sign: char| {
            first.is_ascii_digit() && sign.is_ascii_digit()
                || first.is_ascii_alphabetic() && sign.is_ascii_alphabetic()
        };
        let length = rest.find(|sign| !continues(sign)).unwrap_or(rest.len());
        let (word, others) = rest.split_at(length.max(first.len_utf8()));
        if !first.is_whitespace() && first != ',' {
            all.push(word);
        }
        rest = others;
    }
    all
}

/// The month of an English name, or of its first three letters.
fn named_month(word: &str) -> Option<u8> {
    let names =
        "january february march april may june july august september october november december";
    let mut months = (1..).zip(names.split(' '));
    let found = months.find(|(_, name)| word == *name || word == &name[..3]);
    found.map(|(month, _)| month)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn title_names_a_month_with_or_without_its_year_but_a_date_does_not() {
        let read = |title| month(title).map(|found| (found.year, found.month));
        for title in [
            "2026年11月电费表",
            "3号楼 2026年 11 月份电费",
            "Electricity November 2026",
            "2026 Electricity, Nov",
            "Electricity 2026-11",
            "电费表(2026.11)",
        ] {
            assert_eq!(read(title), Some((Some(2026), 11)), "{title}");
        }
        for title in ["11月电费", "Electricity, November"] {
            assert_eq!(read(title), Some((None, 11)), "{title}");
        }
        for title in [
            "2026年11月3日制表",
            "11月3日",
            "备注：7月起调价",
            "Printed 2026-11-03",
            "3 November 2026",
            "November 3, 2026",
            "Prices may change",
            "Market Street 11",
            "单价0.11元",
        ] {
            assert_eq!(read(title), None, "{title}");
        }
    }
}
