//! The header and time axis of a table. Readings, prices and weather all start from here.

use tr::tr;

use crate::answer::Answer;
use crate::cell::UNCALCULATED;
use crate::error::{FileError, Reason, truncate_value};
use crate::number::{self, NumberError};
use crate::options::{DateOrder, Filter, ReadOptions, Stamps};
use crate::table::Table;
use crate::words::{self, Role};
use crate::{margin, stamp};

mod axis;
mod head;
mod rival_dates;
mod times_of_day;

pub(crate) use axis::period;
pub(crate) use head::{has_number, stacked};

/// Rows that are examined to find the header and the content of each column.
const SAMPLE_ROWS: usize = 80;

const EXAMPLE: &str = "participant,building,meter,interval_start,watt_hours";

/// The roles that users can assign to columns without measured values.
pub(crate) const ROLES: [(&str, Role); 16] = [
    ("ignore", Role::Other),
    ("time", Role::Time(None)),
    ("start", Role::Time(Some(Stamps::Start))),
    ("end", Role::Time(Some(Stamps::End))),
    ("previous-time", Role::PreviousTime),
    ("participant", Role::Participant),
    ("building", Role::Building),
    ("meter", Role::Meter),
    ("asset", Role::Asset),
    ("account", Role::Account),
    ("kind", Role::Kind),
    ("phase", Role::Phase),
    ("label", Role::Label),
    ("unit", Role::Unit),
    ("multiplier", Role::Multiplier),
    ("transformer", Role::Transformer),
];

/// A table's header and time axis. Its lists have one item per column, except `rows`.
pub(crate) struct Frame {
    /// The first rows of the table.
    rows: Vec<Row>,
    /// Positions in `rows` of the first header row, the main header row and the first data row.
    top: usize,
    header: usize,
    data: usize,
    pub(crate) headers: Vec<String>,
    pub(crate) roles: Vec<Option<Role>>,
    /// The roles that the user assigned.
    pub(crate) assigned: Vec<Option<String>>,
    pub(crate) time_location: TimeLocation,
    /// Minutes that a column adds to its row's time, if its header is a time or a date.
    pub(crate) minutes: Vec<Option<i64>>,
    /// Which end of an interval the times mark, if the table says so.
    pub(crate) stamps: Option<Stamps>,
    pub(crate) filter: Filter,
    /// The most cells of a row in which those beyond `headers` only stand beside the table. A
    /// longer line of text was shifted by a separator.
    pub(crate) fields_max: usize,
}

/// Where a row's time is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TimeLocation {
    /// Date and time in one column.
    Whole(usize),
    /// Date and time in two columns.
    Parts { date: usize, time: usize },
    /// A date, and periods of `step` minutes that are numbered from `first`.
    Period {
        date: usize,
        time: usize,
        first: i64,
        step: i64,
    },
    /// A date alone: the columns are times of day, or the meter was read on that date.
    Day(usize),
    /// A time of day alone: the columns are dates.
    TimeOfDay(usize),
    /// In no column: this local minute since 1970 applies to every row.
    Fixed(i64),
}

impl TimeLocation {
    /// Whether the rows have at most a date, and no time of day.
    pub(crate) fn is_periodic(self) -> bool {
        matches!(self, TimeLocation::Day(_) | TimeLocation::Fixed(_))
    }

    /// The columns of the date and of the time, which may be the same.
    pub(crate) fn columns(self) -> Option<[usize; 2]> {
        match self {
            TimeLocation::Whole(column)
            | TimeLocation::Day(column)
            | TimeLocation::TimeOfDay(column) => Some([column; 2]),
            TimeLocation::Parts { date, time } | TimeLocation::Period { date, time, .. } => {
                Some([date, time])
            }
            TimeLocation::Fixed(_) => None,
        }
    }

    pub(crate) fn uses(self, column: usize) -> bool {
        self.columns()
            .is_some_and(|columns| columns.contains(&column))
    }
}

/// A sampled row.
pub(crate) struct Row {
    pub(crate) line: u64,
    pub(crate) cells: Vec<String>,
}

impl Row {
    pub(crate) fn cell(&self, column: usize) -> &str {
        self.cells.get(column).map_or("", |cell| cell)
    }

    fn filled(&self) -> usize {
        self.cells.iter().filter(|cell| !cell.is_empty()).count()
    }

    /// Whether a column holds a date, a time or both.
    fn stamp(&self, column: usize) -> Option<stamp::Stamp> {
        // The order of day and month does not matter here.
        stamp::parse(self.cell(column), Some(DateOrder::DayFirst)).ok()
    }

    /// The same in a column whose header says that it holds times.
    fn time(&self, column: usize) -> Option<stamp::Stamp> {
        stamp::parse_cell(self.cell(column), Some(DateOrder::DayFirst)).ok()
    }

    pub(crate) fn has_date(&self, column: usize) -> bool {
        // Without a header that says so, 45446.5 is a reading and not a serial date.
        let cell = self.cell(column);
        let is_serial = column > 0 && cell.find('.') == Some(5);
        cell.len() > 5 && !is_serial && self.stamp(column).is_some_and(|stamp| stamp.day.is_some())
    }

    pub(crate) fn is_number(&self, column: usize) -> bool {
        let cell = self.cell(column);
        let cell = number::split_unit(cell).map_or(cell, |(text, _)| text);
        cell == UNCALCULATED
            || !matches!(
                number::parse(cell, None),
                Err(NumberError::Other | NumberError::Missing)
            )
    }
}

impl Frame {
    /// Whether a sheet looks like a time series, even a faulty one.
    pub(crate) fn probe(table: &mut Table<'_>) -> Result<bool, FileError> {
        let rows = sample(table)?;
        let is_header = |row: &Row| {
            let has_unit = |cell: &String| words::split_unit(cell).1.is_some();
            !head::times(row).is_empty() && row.cells.iter().any(has_unit)
        };
        Ok(head::find(&rows).is_some() || rows.iter().rev().skip(1).any(is_header))
    }

    /// Finds the header and the time axis.
    pub(crate) fn find(
        table: &mut Table<'_>,
        options: &ReadOptions,
        needs_header: bool,
    ) -> Result<Frame, FileError> {
        let mut rows = sample(table)?;
        if rows.iter().all(|row| row.filled() < 2) {
            return Err(Reason::Empty.into());
        }
        let mut found = match options.header {
            Some(line) => head::at_line(&rows, line),
            None => head::find(&rows),
        };
        if found.is_none()
            && !needs_header
            && let Some(data) = rows.iter().position(|row| row.time(0).is_some())
        {
            let cells = vec![String::new(); rows[data].cells.len()];
            rows.insert(
                data,
                Row {
                    line: rows[data].line,
                    cells,
                },
            );
            found = Some((data, data + 1));
        }
        let (header, data) = found.ok_or_else(|| no_header(&rows).at(rows[0].line))?;
        let line = rows[header].line;
        let mut frame =
            Frame::new(rows, header, data, options).map_err(|reason| reason.at(line))?;
        let is_workbook = options.is_from_workbook || matches!(table, Table::Sheet(_));
        if is_workbook {
            frame.fields_max = usize::MAX;
        }
        if needs_header {
            frame.drop_margin(is_workbook, options)?;
        }
        frame.find_axis(table, options)?;
        frame.top = head::top(&frame.rows, header, frame.time_location);
        Ok(frame)
    }

    fn new(
        rows: Vec<Row>,
        header: usize,
        data: usize,
        options: &ReadOptions,
    ) -> Result<Frame, Reason> {
        let width = rows[header..data]
            .iter()
            .map(|row| row.cells.len())
            .max()
            .unwrap_or(0);
        let mut headers = Vec::new();
        let mut roles = Vec::new();
        for column in 0..width {
            let cells = head::stacked(&rows[header..data], column);
            let cells: Vec<&str> = cells.into_iter().map(|(_, cell)| cell).collect();
            let joined = cells.join(" ");
            let own = || words::role(rows[header].cell(column));
            let lowest = || {
                cells
                    .last()
                    .filter(|_| cells.len() > 1)
                    .and_then(|cell| words::role(cell))
            };
            roles.push(words::role(&joined).or_else(own).or_else(lowest));
            headers.push(joined);
        }
        let times = rows[header..data]
            .iter()
            .map(|row| times_of_day::find(&row.cells));
        let mut minutes = times
            .max_by_key(|times| times.iter().flatten().count())
            .unwrap_or_default();
        minutes.resize(width, None);
        let assigned = options.assigned(&headers, |column| {
            matches!(roles[column], None | Some(Role::Energy | Role::Register))
                && minutes[column].is_none()
                && !rows[header].has_date(column)
                && rows[data..].iter().any(|row| row.is_number(column))
        })?;
        for (role, word) in roles.iter_mut().zip(&assigned) {
            if let Some(word) = word {
                let found = ROLES.iter().find(|(name, _)| name == word);
                *role = Some(found.map_or(Role::Energy, |(_, role)| *role));
            }
        }
        Ok(Frame {
            filter: options.filter(&headers)?,
            assigned: assigned
                .into_iter()
                .map(|word| word.map(str::to_owned))
                .collect(),
            rows,
            top: header,
            header,
            data,
            headers,
            roles,
            minutes,
            time_location: TimeLocation::Fixed(0),
            stamps: None,
            fields_max: width,
        })
    }

    /// Removes the columns that stand beside the table, and the rows that have nothing else.
    fn drop_margin(&mut self, is_workbook: bool, options: &ReadOptions) -> Result<(), Reason> {
        let rows = Vec::from_iter(self.sample().iter().map(|it| it.cells.as_slice()));
        let is_known = |at: usize| {
            self.roles[at].is_some_and(|it| it != Role::Other)
                || self.minutes[at].is_some()
                || self.head().has_date(at)
                || words::split_unit(&self.headers[at]).1.is_some()
        };
        let width = margin::table_width(&self.headers, &rows, is_workbook, is_known);
        let width = width.max(options.named_width(&self.headers));

        self.headers.truncate(width);
        self.roles.truncate(width);
        self.assigned.truncate(width);
        self.minutes.truncate(width);
        for row in &mut self.rows[self.header..] {
            row.cells.truncate(width);
        }
        let mut data = self.rows.split_off(self.data);
        data.retain(|it| it.filled() > 0);
        if data.is_empty() {
            return Err(Reason::Empty);
        }
        self.rows.append(&mut data);
        Ok(())
    }

    /// The first data rows. There is at least one.
    pub(crate) fn sample(&self) -> &[Row] {
        &self.rows[self.data..]
    }

    pub(crate) fn head(&self) -> &Row {
        &self.rows[self.header]
    }

    /// The titles and metadata above the header.
    pub(crate) fn titles(&self) -> &[Row] {
        &self.rows[..self.header]
    }

    /// The header cells over a column from top to bottom, each with its row.
    pub(crate) fn stacked(&self, column: usize) -> Vec<(&Row, &str)> {
        head::stacked(&self.rows[self.top..self.data], column)
    }

    /// The word for a column's role, if the user or its header alone gives it one.
    pub(crate) fn role_word(&self, column: usize) -> Option<&str> {
        let known = ROLES.iter().find(|(_, it)| Some(*it) == self.roles[column]);
        self.assigned[column].as_deref().or(known.map(|it| it.0))
    }

    pub(crate) fn is_dropped(&self, column: usize) -> bool {
        self.assigned[column].as_deref() == Some("ignore")
    }

    pub(crate) fn has_numbers(&self, column: usize) -> bool {
        self.sample().iter().any(|row| row.is_number(column))
    }

    /// Whether a column only numbers the rows, as exports of data frames do.
    pub(crate) fn counts_rows(&self, column: usize) -> bool {
        let cells = || self.sample().iter().map(move |row| row.cell(column));
        self.sample().len() > 3 && (counts_from(0, cells()) || counts_from(1, cells()))
    }

    /// A column's name in messages.
    pub(crate) fn name(&self, column: usize) -> String {
        match self.headers.get(column).filter(|header| !header.is_empty()) {
            Some(header) => truncate_value(header),
            None => format!("#{}", column + 1),
        }
    }

    /// The answer that assigns a role to a column.
    pub(crate) fn option(&self, column: usize, role: &str) -> Answer {
        crate::options::column_option(&self.headers, column, role)
    }
}

fn sample(table: &mut Table<'_>) -> Result<Vec<Row>, FileError> {
    let mut rows = Vec::new();
    table.each(&mut |line, cells| {
        // No header, time or number is longer, and long texts are slow to classify.
        let cells = cells
            .iter()
            .map(|cell| cell.trimmed().chars().take(256).collect())
            .collect();
        rows.push(Row { line, cells });
        Ok(rows.len() < SAMPLE_ROWS)
    })?;
    rows.retain(|row| !row.cell(0).starts_with("```") && !row.cell(0).starts_with("sep="));
    Ok(rows)
}

/// What is wrong with a table in which no header was found.
fn no_header(rows: &[Row]) -> Reason {
    if rows
        .iter()
        .flat_map(|row| &row.cells)
        .any(|cell| cell == UNCALCULATED)
    {
        return Reason::Uncalculated;
    }
    let first = truncate_value(&rows[0].cells.join(","));
    let is_time = |cell: &String| matches!(words::role(cell), Some(Role::Time(_)));
    let names = rows
        .iter()
        .find(|row| row.filled() > 1 && row.cells.iter().any(is_time));
    match names {
        Some(_) if rows.len() == 1 => Reason::Empty,
        Some(row) => Reason::Header(tr!(
            "no valid date was found under the header {0}; write times like \
             2024-06-03 00:15",
            format!("{:?}", truncate_value(&row.cells.join(",")))
        )),
        None => Reason::Header(tr!(
            "no header with a time and a value was found, starting at {0}; use --as \
             header=LINE, or add a header such as \"{1}\"",
            format!("{first:?}"),
            EXAMPLE
        ))
        .offering([Answer::setting("header", "LINE")]),
    }
}

/// Whether cells hold consecutive numbers that start at `first`.
pub(crate) fn counts_from<'a>(first: u64, cells: impl Iterator<Item = &'a str>) -> bool {
    let mut pairs = cells.zip(first..);
    pairs.all(|(cell, count)| cell.parse() == Ok(count))
}
