//! Where a billing sheet's headings are, and which of its rows describe meters.

use super::proposals;
use crate::frame::{Row, has_number, stacked};
use crate::grid::shortened;
use crate::options::ReadOptions;
use crate::words;

/// The headings are among this many first rows.
const ROWS_MAX: usize = 30;
/// They span at most this many rows.
const HEIGHT_MAX: usize = 3;

/// Positions among a table's rows.
pub(super) struct Header {
    /// The first row of the headings, and the one that has most of them.
    top: usize,
    main: usize,
    /// The first row after them.
    data: usize,
}

/// A row below the headings that has numbers.
pub(super) struct MeterRow<'a> {
    pub(super) row: &'a Row,
    pub(super) section: Section,
}

/// What stands between the headings and a row.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Section {
    Electricity,
    /// A line that mentions water or gas, which can be a title, a remark or a tenant.
    BelowMention,
    /// Such a line, and then headings of its own.
    OtherTable,
}

/// A column's heading.
pub(super) struct Heading {
    /// The groups that it is under.
    pub(super) groups: String,
    /// Its lowest cell.
    pub(super) own: String,
    /// Both together.
    pub(super) whole: String,
}

impl Header {
    /// The first row with the most known headings, and without numbers, above a row of numbers.
    pub(super) fn find(rows: &[Row], options: &ReadOptions) -> Option<Header> {
        let main = match options.header {
            Some(line) => rows.iter().position(|it| it.line == line)?,
            None => {
                let is_possible = |at: &usize| {
                    let mut below = rows[at + 1..].iter().take(HEIGHT_MAX + 1);
                    distinct(&rows[*at]) > 1 && !has_number(&rows[*at]) && below.any(has_number)
                };
                let known = |at: &usize| {
                    let row = &rows[*at];
                    let is_band = |cell: &&String| proposals::only_band(cell).is_some();
                    let names = row.cells.iter().filter(|it| !is_band(it));
                    let known = names.filter(|it| proposals::by_heading(it).is_some());
                    (known.count(), distinct(row))
                };
                let candidates = (0..rows.len().min(ROWS_MAX)).filter(is_possible);
                candidates.rev().max_by_key(known)?
            }
        };

        // A further row of headings leaves the first column empty, or repeats it. A title does not.
        let continues = |row: &Row| {
            let first = row.cell(0);
            (first.is_empty() || first == rows[main].cell(0)) && !has_number(row)
        };
        let below = rows[main + 1..].iter().take(HEIGHT_MAX - 1);
        let above = rows[..main].iter().rev().take(HEIGHT_MAX - 1);
        let is_heading = |row: &&Row| {
            continues(row) && !row.cells.iter().any(|it| it.contains([':', '：', '年']))
        };
        let data = main + 1 + below.take_while(|it| continues(it)).count();
        rows[data..].iter().any(has_number).then(|| Header {
            top: main - above.take_while(is_heading).count(),
            main,
            data,
        })
    }

    pub(super) fn line(&self, rows: &[Row]) -> u64 {
        rows[self.main].line
    }

    pub(super) fn titles<'a>(&self, rows: &'a [Row]) -> &'a [Row] {
        &rows[..self.top]
    }

    /// All rows that hold no headings.
    pub(super) fn outside<'a>(&self, rows: &'a [Row]) -> impl Iterator<Item = &'a Row> {
        let below = rows[self.data..].iter();
        let is_heading = |row: &&Row| !has_number(row) && distinct(row) > 2;
        self.titles(rows)
            .iter()
            .chain(below.filter(move |row| !is_heading(row)))
    }

    /// The titles, and the notes below the table.
    pub(super) fn notes<'a>(&self, rows: &'a [Row]) -> impl Iterator<Item = &'a Row> + Clone {
        let footers = rows[self.data..]
            .iter()
            .filter(|it| !has_number(it) || is_footer(it));
        self.titles(rows).iter().chain(footers)
    }

    /// Each column's heading, with the groups that it is under.
    pub(super) fn headings(&self, rows: &[Row]) -> Vec<Heading> {
        let filled = |row: &Row| row.cells.iter().rposition(|it| !it.is_empty());
        let meters = self.meter_rows(rows);
        let all = rows[self.top..self.data]
            .iter()
            .chain(meters.iter().map(|it| it.row));
        let width = all.filter_map(filled).max().map_or(0, |it| it + 1);

        let heading = |column| {
            let cells = stacked(&rows[self.top..self.data], column);
            let mut texts = Vec::from_iter(cells.into_iter().map(|(_, text)| text));
            Heading {
                whole: texts.join(" "),
                own: texts.pop().unwrap_or_default().to_owned(),
                groups: texts.join(" "),
            }
        };
        (0..width).map(heading).collect()
    }

    /// A row whose formulas have all failed has no number, but somebody may pay for it.
    pub(super) fn meter_rows<'a>(&self, rows: &'a [Row]) -> Vec<MeterRow<'a>> {
        let has_error = |row: &Row| row.cells.iter().any(|cell| is_error(cell));
        let all = self.sections(rows);
        all.filter(|MeterRow { row, .. }| (has_number(row) || has_error(row)) && !is_footer(row))
            .collect()
    }

    /// The rows that state a total of the electricity table, without subtotals and averages.
    pub(super) fn totals<'a>(&self, rows: &'a [Row]) -> impl Iterator<Item = &'a Row> {
        let is_total = |cell: &String| {
            let word = words::plain(cell).replace(' ', "");
            let ends = ["合计", "总计"].iter().any(|end| word.ends_with(end));
            ends || matches!(&*word, "total" | "totals" | "grandtotal" | "sum")
        };
        let own = self
            .sections(rows)
            .filter(|own| own.section != Section::OtherTable);
        own.map(|own| own.row)
            .filter(move |row| row.cells.iter().any(is_total))
    }

    fn sections<'a>(&self, rows: &'a [Row]) -> impl Iterator<Item = MeterRow<'a>> {
        let mut section = Section::Electricity;
        let mut follows_title = false;
        rows[self.data..].iter().map(move |row| {
            let is_text = !has_number(row) && !is_footer(row);
            let is_title = is_text && distinct(row) == 1;
            let is_known = |cell: &&String| proposals::by_heading(cell).is_some();

            if is_title
                && row
                    .cells
                    .iter()
                    .any(|cell| proposals::names_other_medium(cell))
            {
                section = Section::BelowMention;
            } else if is_title {
                section = Section::Electricity;
            } else if is_text
                && follows_title
                && section == Section::BelowMention
                && row.cells.iter().filter(is_known).count() > 1
            {
                section = Section::OtherTable;
            }
            follows_title = is_title;
            MeterRow { row, section }
        })
    }
}

/// Whether a cell is the error of a formula, such as `#REF!`.
pub(super) fn is_error(cell: &str) -> bool {
    cell.starts_with('#') && cell.ends_with(['!', '?'])
}

/// The first rows without numbers, as a menu shows them.
pub(super) fn first_lines(rows: &[Row]) -> Vec<(u64, String)> {
    let text = |row: &Row| {
        let cells = row.cells.iter().filter(|it| !it.is_empty());
        shortened(&Vec::from_iter(cells.map(String::as_str)).join(" · "))
    };
    let first = rows.iter().take(ROWS_MAX).filter(|it| distinct(it) > 1);
    first.take(8).map(|it| (it.line, text(it))).collect()
}

fn is_footer(row: &Row) -> bool {
    let first = row.cells.iter().find(|it| !it.is_empty());
    first.is_some_and(|it| words::is_footer(it))
}

/// The number of different texts in a row. A merged title has one.
fn distinct(row: &Row) -> usize {
    let mut cells = Vec::from_iter(row.cells.iter().filter(|it| !it.is_empty()));
    cells.dedup();
    cells.len()
}
