//! A table with typed cells, so that spreadsheets can add amounts and leave identifiers intact.

use std::io::{self, Write};

use wattle_words::table::Table;
use wattle_words::{csv, shown};

use wattle_words::date::Date;

/// One value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cell {
    /// Text, even if it consists of digits.
    Text(String),
    /// A day.
    Date(Date),
    /// An integer and the number of its digits that are decimals.
    Number(i128, u32),
}

/// Rows under a header. A heading that starts with `>` marks a numeric column.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sheet {
    /// The name, at most 31 characters.
    pub title: String,
    /// The headings.
    pub header: Vec<String>,
    /// One cell for each heading.
    pub rows: Vec<Vec<Cell>>,
}

impl Cell {
    pub(crate) fn text(text: impl ToString) -> Cell {
        Cell::Text(text.to_string())
    }

    pub(crate) fn yuan(nano: i128) -> Cell {
        Cell::Number(crate::account::fen(nano) / 10_000_000, 2)
    }

    pub(crate) fn optional(value: Option<i128>, decimals: u32) -> Cell {
        value.map_or_else(|| Cell::text(""), |value| Cell::Number(value, decimals))
    }

    /// The value formatted for display.
    pub fn shown(&self) -> String {
        match self {
            Cell::Text(text) => text.clone(),
            Cell::Date(date) => date.to_string(),
            Cell::Number(value, decimals) => {
                shown::decimal(*value, 10_i128.pow(*decimals), *decimals)
            }
        }
    }

    fn field(&self) -> String {
        match self {
            Cell::Text(text) if is_altered_by_spreadsheets(text) => format!("{text}\t"),
            Cell::Text(text) => csv::text(text),
            Cell::Date(date) => date.to_string(),
            Cell::Number(value, decimals) => shown::fixed(*value, *decimals),
        }
    }
}

/// Whether a spreadsheet would round this text or drop its zeros. A trailing tab prevents that.
fn is_altered_by_spreadsheets(text: &str) -> bool {
    let survives = text
        .parse::<u32>()
        .is_ok_and(|number| number.to_string() == text);
    text.starts_with(|first: char| first.is_ascii_digit())
        && text.parse::<f64>().is_ok()
        && !survives
}

impl Sheet {
    /// The headings without their marks.
    pub fn headings(&self) -> impl Iterator<Item = &str> {
        self.header.iter().map(|name| name.trim_start_matches('>'))
    }

    /// Writes CSV with a byte order mark, which Excel needs to recognize UTF-8.
    pub fn write_csv(&self, writer: &mut dyn Write) -> io::Result<()> {
        writer.write_all("\u{feff}".as_bytes())?;
        let mut csv = csv::Writer::crlf(writer);
        csv.row(self.headings())?;
        self.rows
            .iter()
            .try_for_each(|row| csv.row(row.iter().map(Cell::field)))?;
        csv.finish().map(drop)
    }

    /// The sheet for a terminal or page.
    pub fn table(&self) -> Table {
        let mut table = Table::of(self.header.clone());
        self.rows
            .iter()
            .for_each(|row| table.row(row.iter().map(Cell::shown)));
        table
    }
}
