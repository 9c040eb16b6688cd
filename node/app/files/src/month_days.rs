//! Dates without a year, such as `11月1日`. Each is replaced by its full date, so that the ordinary
//! reader can lay the table out.

use std::collections::BTreeMap;

use jiff::civil::Date;
use tr::tr;

use crate::answer::Answer;
use crate::months::{self, Rewritten};
use crate::records::cell;
use crate::words::{self, Role};
use crate::{FileError, ListRow, ReadOptions, Reason};

/// The table with full dates, if its header or a column of dates lacks the year.
pub(crate) fn with_dates(
    rows: &[ListRow],
    options: &ReadOptions,
) -> Result<Option<Rewritten>, FileError> {
    let Some((header, places)) = places(rows) else {
        return Ok(None);
    };
    let titles = &rows[..header];
    let missing = || Reason::question(tr!("the dates have no year"), [Answer::year()]);
    let stated = months::Titles::of(titles);
    let mut near = months::stated_month(titles, options).filter(|_| options.year.is_none());

    // Each month takes the year that puts it nearest to the one before it.
    let mut years = BTreeMap::new();
    let mut rewritten = Rewritten::of(rows.to_vec());
    for (row, column) in places {
        let text = cell(&rows[row], column);
        let Some((month, day)) = month_and_day(text) else {
            continue;
        };
        let nearest = near.map(|it| it.year() + i16::from((it.month() - month) / 7));
        let year = options.year.or_else(|| stated.year(month));
        let own = *years
            .entry(month)
            .or_insert(nearest.or(year).ok_or_else(missing)?);
        near = Date::new(own, month, 1).ok();

        rewritten.unit = rewritten.unit.or(words::split_unit(text).1);
        rewritten.rows[row].cells[column] = format!("{own}-{month:02}-{day:02}");
    }
    Ok(Some(rewritten))
}

/// The header's place among the rows, and the row and column of each cell that may be such a date.
fn places(rows: &[ListRow]) -> Option<(usize, Vec<(usize, usize)>)> {
    let mut heads = rows.iter().take(months::HEADER_ROWS_MAX).enumerate();
    heads.find_map(|(header, head)| {
        let columns = || 0..head.cells.len();
        let across = columns().filter(|at| month_and_day(cell(head, *at)).is_some());
        let across = Vec::from_iter(across.map(|at| (header, at)));
        if across.len() > 1 {
            return Some((header, across));
        }

        let below = rows.get(header + 1)?;
        let dated = Vec::from_iter(columns().filter(|at| {
            month_and_day(cell(below, *at)).is_some()
                && matches!(
                    words::role(cell(head, *at)),
                    Some(Role::Time(_) | Role::PreviousTime)
                )
        }));
        let down = (header + 1..rows.len()).flat_map(|row| dated.iter().map(move |at| (row, *at)));
        (!dated.is_empty()).then(|| (header, down.collect()))
    })
}

fn month_and_day(cell: &str) -> Option<(i8, i8)> {
    if cell.len() > 40 || !cell.contains('月') {
        return None;
    }
    let text = words::split_unit(cell).0;
    let (month, day) = text.strip_suffix(['日', '号'])?.split_once('月')?;
    let month = month.trim().parse().ok()?;
    let day = day.trim().parse().ok()?;
    ((1..=12).contains(&month) && (1..=31).contains(&day)).then_some((month, day))
}
