//! A table for the terminal or an HTML page.

use std::fmt;
use std::io::{self, Write};

use maud::{Html, html};

use crate::terminal::{COLUMNS, fits_tables, wrap};
use crate::terminal::{paragraph, shortened, width};
use crate::text::printable;

/// Rows under a header.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Table {
    /// The header, then the body.
    rows: Vec<Vec<String>>,
    right: Vec<bool>,
    /// Indexes of the rows that have a rule above them.
    rules: Vec<usize>,
    /// Columns with their maximum width on a terminal.
    limits: Vec<(usize, usize)>,
}

impl Table {
    /// Creates a table. A heading that starts with `>` makes its column right-aligned.
    pub fn new(header: &[&str]) -> Table {
        Table::of(header.iter().map(|name| (*name).to_owned()))
    }

    /// Like [`Table::new`], for owned headings.
    pub fn of(header: impl IntoIterator<Item = String>) -> Table {
        let split = |name: String| {
            (
                name.starts_with('>'),
                printable(name.trim_start_matches('>')),
            )
        };
        let (right, names) = header.into_iter().map(split).unzip();
        Table {
            rows: vec![names],
            right,
            rules: Vec::new(),
            limits: Vec::new(),
        }
    }

    /// Truncates a column on terminals. HTML keeps the full text.
    pub fn limit(&mut self, column: usize, width: usize) {
        self.limits.push((column, width));
    }

    /// Adds a row.
    ///
    /// # Panics
    /// If the number of cells differs from the number of columns.
    pub fn row(&mut self, cells: impl IntoIterator<Item = String>) {
        let cells: Vec<String> = cells.into_iter().map(|cell| printable(&cell)).collect();
        assert_eq!(cells.len(), self.right.len(), "one cell for each column");
        self.rows.push(cells);
    }

    /// Adds a row with a label in its first column.
    pub fn labeled(&mut self, label: String, cells: impl IntoIterator<Item = String>) {
        self.row([label].into_iter().chain(cells));
    }

    /// Draws a rule above the next row, which marks it as a total.
    pub fn rule(&mut self) {
        self.rules.push(self.rows.len());
    }

    /// Whether the table has only its header.
    pub fn is_empty(&self) -> bool {
        self.rows.len() == 1
    }

    /// Writes the table, or `if_empty` if it has no rows.
    pub fn write(&self, writer: &mut dyn Write, if_empty: &str) -> io::Result<()> {
        if self.is_empty() {
            paragraph(writer, if_empty)
        } else {
            write!(writer, "{self}")
        }
    }

    /// Renders the table as HTML.
    pub fn html(&self) -> Html {
        html! { div.wide tabindex="0" { table {
            thead { tr { @for (name, right) in self.rows[0].iter().zip(&self.right) {
                th.number[*right] { (name) }
            } } }
            tbody { @for (index, row) in self.rows.iter().enumerate().skip(1) {
                tr.sum[self.rules.contains(&index)] {
                    @for (cell, right) in row.iter().zip(&self.right) {
                        td.number[*right] { (cell) }
                    }
                }
            } }
        } } }
    }
}

impl Table {
    /// Narrows the widest columns until the table fits, as far as their words allow. Numbers keep
    /// their units on one line.
    fn narrow(&self, widths: &mut [usize]) {
        let least = |column: usize| {
            let cells = self.rows.iter().map(|row| &row[column]).enumerate();
            let words = cells.flat_map(|(index, cell)| {
                wrap(
                    cell,
                    if self.right[column] && index > 0 {
                        usize::MAX
                    } else {
                        0
                    },
                )
            });
            words.map(|it| width(&it)).max().unwrap_or(0)
        };
        let least = Vec::from_iter((0..widths.len()).map(least));

        while widths.iter().sum::<usize>() + 2 * widths.len() > COLUMNS + 2 {
            let narrowable = (0..widths.len()).filter(|it| widths[*it] > least[*it]);
            let Some(widest) = narrowable.max_by_key(|it| widths[*it]) else {
                return;
            };
            widths[widest] -= 1;
        }
    }

    fn write_rows(&self, formatter: &mut dyn fmt::Write, must_fit: bool) -> fmt::Result {
        let widest = |column: usize| self.rows.iter().map(|row| width(&row[column])).max();
        let mut limits: Vec<usize> = (0..self.right.len()).filter_map(widest).collect();
        for (column, limit) in &self.limits {
            limits[*column] = limits[*column].min(*limit);
        }
        let mut widths = limits.clone();
        if must_fit {
            self.narrow(&mut widths);
        }

        let total = widths.iter().sum::<usize>() + 2 * widths.len().saturating_sub(1);
        for index in 0..=self.rows.len() {
            if self.rules.contains(&index) {
                writeln!(formatter, "{}", "-".repeat(total))?;
            }
            let Some(row) = self.rows.get(index) else {
                break;
            };
            let lines_of = |column: usize| {
                let cell = shortened(&row[column], limits[column]);
                if width(&cell) > widths[column] {
                    wrap(&cell, widths[column])
                } else {
                    vec![cell]
                }
            };
            self.write_cells(
                formatter,
                &Vec::from_iter((0..row.len()).map(lines_of)),
                &widths,
            )?;
        }
        Ok(())
    }

    fn write_cells(
        &self,
        formatter: &mut dyn fmt::Write,
        cells: &[Vec<String>],
        widths: &[usize],
    ) -> fmt::Result {
        for index in 0..cells.iter().map(Vec::len).max().unwrap_or(0) {
            let mut line = String::new();
            for ((cell, room), right) in cells.iter().zip(widths).zip(&self.right) {
                let cell = cell.get(index).map_or("", String::as_str);
                let padding = " ".repeat(room.saturating_sub(width(cell)));
                line.extend(if *right {
                    [&padding, cell]
                } else {
                    [cell, &padding]
                });
                line.push_str("  ");
            }
            writeln!(formatter, "{}", line.trim_end())?;
        }
        Ok(())
    }
}

impl fmt::Display for Table {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write_rows(formatter, fits_tables())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wide_table_wraps_its_text_between_words() {
        let mut table = Table::new(&["what", ">amount"]);
        table.row([
            "energy ".repeat(12).trim().to_owned(),
            "1,000.00 CNY".to_owned(),
        ]);
        let mut text = String::new();
        table.write_rows(&mut text, true).unwrap();

        let lines = Vec::from_iter(text.lines());
        assert_eq!(lines[1], format!("{:68}1,000.00 CNY", "energy ".repeat(9)));
        assert_eq!(lines[2..], ["energy energy energy"]);
    }

    #[test]
    fn table_right_aligns_numbers_and_counts_chinese_as_double_width() {
        let mut table = Table::new(&["name", ">kWh"]);
        table.row(vec!["轧钢".to_owned(), "1.000".to_owned()]);
        table.row(vec!["office".to_owned(), "12.000".to_owned()]);
        let mut text = Vec::new();
        table.write(&mut text, "nothing").unwrap();
        let expected = "name       kWh\n轧钢     1.000\noffice  12.000\n";
        assert_eq!(String::from_utf8(text).unwrap(), expected);
    }

    #[test]
    fn empty_table_prints_its_placeholder_text() {
        let mut text = Vec::new();
        Table::new(&["name"]).write(&mut text, "nothing").unwrap();
        assert_eq!(text, b"nothing\n");
    }

    #[test]
    fn table_cells_are_truncated_on_terminals_and_escaped_in_html() {
        let mut table = Table::new(&["name"]);
        table.limit(0, 5);
        table.row(["<b>mill</b>".to_owned()]);
        assert_eq!(table.to_string(), "name\n<b>m…\n");
        assert!(
            table
                .html()
                .into_string()
                .contains("&lt;b&gt;mill&lt;/b&gt;")
        );
    }
}
