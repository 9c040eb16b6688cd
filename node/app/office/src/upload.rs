//! Files that the office uploads in a browser.
//!
//! A request is one line of form fields, followed by the file. The browser sends both again after
//! each answer, so the node stores nothing.

pub mod bank;
pub mod options;
pub mod question;
pub mod readings;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_files::sheet::{self, BillingSheet};
use wattle_files::{FileError, Grid, ListRow, Series, Transaction, Zone};
use wattle_market::interval::DeliveryInterval;

use crate::layout::{self, Attempt};
use crate::limits::{READINGS_MAX, TENANT_ROWS_MAX, TRANSACTIONS_MAX};
use crate::plan::tenants::{self, COLUMNS};
use crate::{Fields, Park};
use question::Question;

/// The value of a row's field that leaves the row out.
pub const SKIP: &str = "skip";

/// What a file should contain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Meter readings.
    Readings,
    /// A bank statement.
    Bank,
    /// A tenant list.
    Tenants,
}

/// The content of a file.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Parsed {
    /// Its meters.
    pub series: Vec<Series>,
    /// The series that have zeros, which only the registry can tell from missing data.
    pub zeros: wattle_files::Zeros,
    /// Its bank transactions.
    pub transactions: Vec<Transaction>,
    /// The lines and cells of its tenant list.
    pub rows: Vec<(u64, Vec<String>)>,
    /// How each sheet and column was used.
    pub how: Vec<String>,
    /// What is unusual about it.
    pub warnings: Vec<Question>,
    /// Why it cannot be imported yet.
    pub stop: Option<Question>,
    /// The other questions, which can be answered together with that one.
    pub questions: Vec<Question>,
    /// Identifies its header row, under which the browser remembers the answers. For a workbook,
    /// a slash and the key of its sheets follow.
    pub layout: Option<String>,
}

/// A parsed file, with its cells as its author sees them.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Upload {
    /// Its content, or why it has none yet.
    pub file: Parsed,
    /// Its columns, unless it is a billing sheet or no table.
    pub grid: Grid,
    /// Its cells, if it is a billing sheet.
    pub sheet: Option<BillingSheet>,
}

impl Upload {
    /// Parses a request, and lays its file out as a grid.
    pub fn of(
        kind: Kind,
        request: &[u8],
        utc_offset_minutes: i16,
        now: DeliveryInterval,
    ) -> Upload {
        let (fields, bytes) = split(request);
        let mut options = options::parse(&fields).unwrap_or_default();
        options.default_zone = Some(Zone::fixed(utc_offset_minutes));
        (options.accepts_totals, options.has_registry) = (true, true);
        let grid = match kind {
            Kind::Readings => Grid::of_readings(bytes, &options),
            Kind::Bank => Grid::of_statement(bytes, &options),
            Kind::Tenants => Grid::of_list(bytes, COLUMNS, &options),
        };

        Upload {
            file: Parsed::of(kind, request, utc_offset_minutes, Some(now)),
            grid: grid
                .or_else(|| Grid::of_any(bytes, &options))
                .unwrap_or_default(),
            sheet: None,
        }
    }

    /// Parses a request with a billing sheet.
    pub fn of_sheet(request: &[u8]) -> Upload {
        let (fields, bytes) = split(request);
        let mut upload = Upload::default();
        let options = options::parse(&fields);
        let key = options
            .iter()
            .find_map(|options| sheet::layout_key(bytes, options));
        upload.file.layout = key.map(|key| with_sheets(key, bytes));

        let read = options.and_then(|mut options| {
            options.can_ask = true;
            let sheet = sheet::read(bytes, &options)?;
            check_count(sheet.rows.len(), TENANT_ROWS_MAX)?;
            Ok(sheet)
        });
        let open = match &read {
            Ok(sheet) => Vec::from_iter(sheet.questions().into_iter().map(Question::from)),
            Err(stop) => vec![stop.clone()],
        };
        let mut open = open.into_iter();
        (upload.file.stop, upload.file.questions) = (open.next(), open.collect());
        upload.sheet = read.ok();
        upload
    }
}

impl From<Parsed> for Upload {
    fn from(file: Parsed) -> Upload {
        Upload {
            file,
            ..Upload::default()
        }
    }
}

/// A header's key, and after it that of a workbook's sheets.
fn with_sheets(header: String, bytes: &[u8]) -> String {
    match wattle_files::sheets_key(bytes) {
        Some(sheets) => format!("{header}/{sheets}"),
        None => header,
    }
}

fn check_count(count: usize, limit: usize) -> Result<(), Question> {
    if count <= limit {
        return Ok(());
    }
    Err(Question::of(&tr!(
        "The file has {0} values, and the limit is {1}. Split it into several files.",
        count,
        limit
    )))
}

/// Separates a request's form fields from its file.
pub fn split(request: &[u8]) -> (Fields, &[u8]) {
    let mut parts = request.splitn(2, |byte| *byte == b'\n');
    (
        Fields::decode(parts.next().unwrap_or_default()),
        parts.next().unwrap_or_default(),
    )
}

impl Parsed {
    /// Parses a request. With `now`, readings of a month's last day close that month once it has
    /// ended.
    pub fn of(kind: Kind, request: &[u8], offset: i16, now: Option<DeliveryInterval>) -> Parsed {
        let mut parsed = Parsed::default();
        if let Err(stop) = parsed.read(kind, request, offset, now) {
            parsed = Parsed {
                how: parsed.how,
                questions: parsed.questions,
                stop: Some(stop),
                ..Parsed::default()
            };
        }

        let bytes = split(request).1;
        parsed.layout = wattle_files::layout_key(bytes).map(|it| with_sheets(it, bytes));
        parsed
    }

    /// The rows of its tenant list that may be the main meter, if the park would have none.
    pub fn main_meter_candidates(&self, park: Park<'_>) -> Vec<String> {
        let rows = self
            .rows
            .iter()
            .map(|(line, cells)| ListRow::new(*line, cells.clone()));
        tenants::main_meter_candidates(&Vec::from_iter(rows), park)
    }

    /// The result if the parser crashed or ran out of time or memory.
    pub fn unreadable() -> Parsed {
        let text =
            tr!("The file is damaged or too complex. Save it again as XLSX or CSV, or split it.");
        Parsed {
            stop: Some(Question::of(&text)),
            ..Parsed::default()
        }
    }

    /// Stores how the file was read. On failure, returns the first question and stores the rest.
    fn content<T>(
        &mut self,
        read: Result<Attempt<T>, (Vec<String>, Vec<FileError>)>,
    ) -> Result<T, Question> {
        let (how, content) = match read {
            Ok(attempt) => (attempt.how, Ok(attempt.content)),
            Err((how, open)) => {
                self.questions = open.into_iter().map(Question::from).collect();
                (how, Err(self.questions.remove(0)))
            }
        };
        self.how = how.iter().map(|line| Question::of(line).text).collect();
        content
    }

    fn read(
        &mut self,
        kind: Kind,
        request: &[u8],
        offset: i16,
        now: Option<DeliveryInterval>,
    ) -> Result<(), Question> {
        let (fields, bytes) = split(request);
        let mut options = options::parse(&fields)?;
        options.can_ask = true;
        options.now = now;
        options.closes_months = options::chosen(&fields).iter().all(|it| it != "day-start");

        let (count, limit) = match kind {
            Kind::Bank => {
                self.transactions =
                    self.content(layout::read(bytes.len(), &options, |options| {
                        let file = wattle_files::bank_statement(bytes, options)?;
                        Ok(Attempt::new(file.how, file.transactions))
                    }))?;
                (self.transactions.len(), TRANSACTIONS_MAX)
            }
            Kind::Tenants => {
                let rows = self.content(layout::read(bytes.len(), &options, |options| {
                    let file = wattle_files::records(bytes, COLUMNS, options)?;
                    Ok(Attempt::new(file.how, file.rows))
                }))?;
                self.rows = rows.into_iter().map(|it| (it.line, it.cells)).collect();
                (self.rows.len(), TENANT_ROWS_MAX)
            }
            Kind::Readings => {
                options.default_zone = Some(Zone::fixed(offset));
                options.accepts_totals = true;
                options.has_registry = true;
                let mut file = self.content(layout::read(bytes.len(), &options, |options| {
                    wattle_files::read(bytes, options).map(Attempt::from)
                }))?;
                self.zeros = file.take_zeros();
                let gaps = file.gaps(file.period());
                self.warnings = gaps.iter().chain(&file.flags).map(Question::from).collect();
                self.series = file.series;
                (
                    self.series
                        .iter()
                        .map(|it| it.values.readings().len())
                        .sum(),
                    READINGS_MAX,
                )
            }
        };

        check_count(count, limit)
    }
}
