//! The remarks and side calculations that people put to the right of a table.

use tr::tr;

use crate::error::truncate_value;
use crate::number::{self, NumberError};

/// The most cells that a description names.
const NAMED_MAX: usize = 5;
/// A column that is filled in most of this many rows is no side calculation.
const FILLED_ROWS_MIN: usize = 6;

/// The number of columns that belong to a table. An empty column ends it, unless another of its
/// columns follows. In a workbook, where no comma can shift a row, so does the last header.
pub(crate) fn table_width(
    headers: &[String],
    rows: &[&[String]],
    is_workbook: bool,
    is_known: impl Fn(usize) -> bool,
) -> usize {
    let filled = |at: usize| {
        let cells = rows.iter().filter_map(move |row| row.get(at));
        cells.filter(|it| !it.is_empty())
    };
    let has_number = |at: usize| headers.get(at).is_some_and(|it| is_number(it));
    let is_column = |at: &usize| {
        let count = filled(*at).count();
        let is_full = 2 * count > rows.len();
        // A label and its result may stand in the header's row.
        let is_header = !has_number(*at) && !has_number(at + 1);
        !headers[*at].is_empty()
            && (is_full && rows.len() >= FILLED_ROWS_MIN
                || is_known(*at) && (has_number(*at) || !has_number(at + 1))
                || is_header && is_full)
    };
    let Some(last) = (0..headers.len()).rfind(is_column) else {
        return headers.len();
    };

    let is_empty = |at: &usize| headers[*at].is_empty() && filled(*at).next().is_none();
    let width = (last..headers.len()).find(is_empty);
    let width = width.unwrap_or(headers.len());
    let headed = headers[..width].iter().rposition(|it| !it.is_empty());
    headed.filter(|_| is_workbook).map_or(width, |at| at + 1)
}

pub(crate) fn is_number(cell: &str) -> bool {
    matches!(
        number::parse(cell, None),
        Ok(_) | Err(NumberError::Ambiguous)
    )
}

/// The cells that were found beside a table.
#[derive(Debug, Default)]
pub(crate) struct Margin {
    named: Vec<String>,
    count: usize,
}

impl Margin {
    /// Notes the filled cells of a row beyond the table's `width`.
    pub(crate) fn add<'a>(
        &mut self,
        line: u64,
        cells: impl Iterator<Item = &'a str>,
        width: usize,
    ) {
        for (column, cell) in cells.enumerate().skip(width).filter(|it| !it.1.is_empty()) {
            self.count += 1;
            if self.named.len() < NAMED_MAX {
                let name = format!("{}{line} {:?}", letters(column), truncate_value(cell));
                self.named.push(name);
            }
        }
    }

    /// A line that names them, if there are any.
    pub(crate) fn describe(&self) -> Option<String> {
        let named = self.named.join(", ");
        let named = match self.count - self.named.len() {
            0 => named,
            more => tr!("{0} and {1} more", named, more),
        };
        (self.count > 0).then(|| tr!("ignored (beside the table): {}", named))
    }
}

/// A column's name in a spreadsheet.
fn letters(column: usize) -> String {
    let before = (column / 26).checked_sub(1).map(letters);
    let last = char::from(b'A' + (column % 26) as u8);
    format!("{}{last}", before.unwrap_or_default())
}
