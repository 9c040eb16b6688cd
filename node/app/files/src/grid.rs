//! A table's first cells and the role that a reader gives each column, for the user to confirm.

use serde::{Deserialize, Serialize};
use tr::tr;

use crate::answer::Answer;
use crate::frame::Frame;
use crate::layout::{Layout, role_name};
use crate::options::{ReadOptions, column_option};
use crate::records::{self, Field};
use crate::source::Source;

/// The data rows that a grid shows.
const ROWS_MAX: usize = 4;
/// A table with a column for each meter can have a thousand.
const COLUMNS_MAX: usize = 64;

/// The columns of a table as its author sees them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grid {
    /// The columns, without those that are times of day.
    pub columns: Vec<GridColumn>,
}

/// One column of a [`Grid`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GridColumn {
    /// What selects it in the option `column:NAME=ROLE`.
    pub name: String,
    /// Its heading.
    pub header: String,
    /// How the reader uses it, in the user's language. `None` if that is still open.
    pub role: Option<String>,
    /// Its first cells.
    pub cells: Vec<String>,
}

impl Grid {
    /// The grid of a table of meter readings, if its header and time axis are known.
    #[must_use]
    pub fn of_readings(bytes: &[u8], options: &ReadOptions) -> Option<Grid> {
        let source = Source::open(bytes, options).ok()?;
        let grid = source.read(options, &mut Frame::probe, |table, _| {
            let layout = Layout::readings(Frame::find(table, options, true)?, options).ok();
            let frame = Frame::find(table, options, true)?;
            let role = |at: usize| match &layout {
                Some(layout) => Some(layout.role(at)),
                None if frame.time_location.uses(at) => Some(role_name("time")),
                None => frame.role_word(at).map(role_name),
            };

            let columns = (0..frame.headers.len()).filter(|at| frame.minutes[*at].is_none());
            let column = |at| {
                let cells = frame.sample().iter().map(move |row| row.cell(at));
                GridColumn::new(&frame.headers, at, role(at), cells)
            };
            Ok(columns.take(COLUMNS_MAX).map(column).collect())
        });
        grid.ok().map(|columns| Grid { columns })
    }

    /// The grid of a list with these fields, if it has a header.
    #[must_use]
    pub fn of_list(bytes: &[u8], fields: &[Field], options: &ReadOptions) -> Option<Grid> {
        let grid = records::with_body(bytes, fields, options, |body| {
            let roles = body.proposed_fields(fields, options)?;
            let column = |at: usize| {
                let role =
                    roles[at].map_or_else(|| tr!("ignored"), |field| role_name(fields[field].name));
                let cells = body.data.iter().map(move |row| records::cell(row, at));
                GridColumn::new(&body.headers, at, Some(role), cells)
            };
            let columns = (0..body.headers.len()).take(COLUMNS_MAX);
            Ok(columns.map(column).collect())
        });
        grid.ok().map(|columns| Grid { columns })
    }

    /// The grid of a bank statement, if it has a header.
    #[must_use]
    pub fn of_statement(bytes: &[u8], options: &ReadOptions) -> Option<Grid> {
        Grid::of_list(bytes, &crate::bank::FIELDS, options)
    }

    /// The grid of any table that has headings above numbers, without roles.
    #[must_use]
    pub fn of_any(bytes: &[u8], options: &ReadOptions) -> Option<Grid> {
        let mut plain = options.clone();
        plain.columns.clear();
        let sheet = crate::sheet::read(bytes, &plain).ok()?;

        let headers = Vec::from_iter(sheet.columns.into_iter().map(|it| it.header));
        let column = |at: usize| {
            let cells = sheet.rows.iter().map(|row| row.cells[at].as_str());
            GridColumn::new(&headers, at, None, cells)
        };
        let columns = (0..headers.len()).take(COLUMNS_MAX).map(column);
        Some(Grid {
            columns: columns.collect(),
        })
    }
}

impl GridColumn {
    fn new<'a>(
        headers: &[String],
        at: usize,
        role: Option<String>,
        cells: impl Iterator<Item = &'a str>,
    ) -> GridColumn {
        let name = match column_option(headers, at, "") {
            Answer::Column(name, _) => name,
            _ => format!("#{}", at + 1),
        };
        GridColumn {
            name,
            header: headers[at].clone(),
            role,
            cells: cells.take(ROWS_MAX).map(shortened).collect(),
        }
    }
}

/// A cell as a page shows it.
pub(crate) fn shortened(cell: &str) -> String {
    const CHARS_MAX: usize = 40;
    match cell.char_indices().nth(CHARS_MAX) {
        Some((end, _)) => format!("{}…", &cell[..end]),
        None => cell.to_owned(),
    }
}
