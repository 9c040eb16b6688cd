//! Tables whose rows or columns are months. Each month is replaced by its first day, so that the
//! ordinary reader can lay the table out.

use tr::tr;

use crate::raw::Quantity;
use crate::words::Measure;
use crate::{DateOrder, FileError, ListRow, ReadOptions, Reason, list_as, stamp, words};

/// The table as CSV with dates, if it names months.
pub(crate) fn with_dates(bytes: &[u8], options: &ReadOptions) -> Result<Option<String>, FileError> {
    let mut rows = list_as(bytes, options).unwrap_or_default();
    let count = |row: &ListRow| row.cells.iter().filter_map(|it| month(it)).count();
    let Some(first) = rows
        .iter()
        .position(|it| count(it) > 0 && it.cells.iter().filter(|it| !it.is_empty()).count() > 1)
    else {
        return Ok(None);
    };
    let is_date = |cell: &String| {
        let stamp = stamp::parse(cell, Some(DateOrder::DayFirst));
        month(cell).is_none()
            && cell.parse::<f64>().is_err()
            && stamp.is_ok_and(|it| it.day.is_some())
    };
    // A month does not say on which day a register was read.
    let is_register = |cell: &String| Measure::of(cell).0.quantity == Some(Quantity::Register);
    let mut headers = rows[..=first].iter().flat_map(|it| &it.cells);
    if rows[first].cells.iter().any(is_date) || !options.assumes_months && headers.any(is_register)
    {
        return Ok(None);
    }
    let mut titles = rows[..first].iter().flat_map(|it| &it.cells);
    let year = options
        .year
        .or_else(|| titles.find_map(|it| numbers(it).find_map(year_of)));
    let mut cells: Vec<&mut String> = if count(&rows[first]) > 2 {
        rows[first].cells.iter_mut().collect()
    } else {
        let column = rows[first]
            .cells
            .iter()
            .position(|it| month(it).is_some())
            .unwrap_or(0);
        let header = first
            .checked_sub(1)
            .and_then(|it| rows[it].cells.get_mut(column));
        if let Some(header) = header.filter(|it| stamp::parse(it, None).is_err()) {
            *header = if header.is_ascii() { "date" } else { "日期" }.to_owned();
        }
        rows[first..]
            .iter_mut()
            .filter_map(|it| it.cells.get_mut(column))
            .collect()
    };
    // A reading such as 202603 looks like a month, but the others in its column do not.
    let count = cells
        .iter()
        .filter(|it| !it.is_empty() && stamp::parse(it, None).is_err())
        .count();
    cells.retain(|it| month(it).is_some());
    if 2 * cells.len() <= count {
        return Ok(None);
    }
    let start = cells.first().and_then(|it| month(it)).map_or(1, |it| it.1);
    for cell in cells {
        let Some((own, number)) = month(cell) else {
            continue;
        };
        let missing = || Reason::choice(tr!("the months have no year"), "--as year=YYYY");
        // July to June runs into the next year.
        let year = own.or(year.map(|it| it.saturating_add((number < start).into())));
        *cell = format!("{}-{number:02}-01", year.ok_or_else(missing)?);
    }
    Ok(Some(as_csv(rows)))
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

/// Reads `2026-01`, `202601`, `2026年1月`, `1月电量`, `Jan` or `Jan 2026`.
pub(crate) fn month(cell: &str) -> Option<(Option<i16>, u8)> {
    if cell.len() > 40 || cell.contains(['.', ':', '日']) {
        return None;
    }
    let text = words::split_brackets(cell).0;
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
