//! A landlord's monthly billing sheet: one row for each meter, with its tenant and its registers,
//! and often with prices and amounts.
//!
//! Headings only propose what the columns and rows are. The user confirms or changes that with the
//! options `column:#N=ROLE` and `row:NAME=KIND`.

mod band_rows;
mod dates;
mod header;
mod merged_rows;
mod proposals;
mod role;
mod rows;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tr::tr;

use crate::answer::Answer;
use crate::cell::Mark;
use crate::error::{FileError, Reason, truncate_value};
use crate::frame::Row;
use crate::header_key::short_hash;
use crate::limits::DECODED_BYTES_MAX;
use crate::number;
use crate::options::{DecimalSign, ReadOptions, column_option};
use crate::qualifier::{self, Notes, Qualifier};
use crate::records::amounts::{self, Basis};
use crate::table::Table;
use crate::{intake, list};
use header::{Header, MeterRow, Section};
pub use role::{RowKind, SheetRole};
use rows::RowReader;

/// A billing sheet has no more columns than this.
const COLUMNS_MAX: usize = 128;

/// The cells of a billing sheet, and what they are taken for.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct BillingSheet {
    /// The line of its headings.
    pub header_line: u64,
    /// The first lines that could hold the headings instead, each with its first cells.
    pub first_lines: Vec<(u64, String)>,
    /// Its columns.
    pub columns: Vec<SheetColumn>,
    /// Its rows, without titles, totals and notes.
    pub rows: Vec<SheetRow>,
    /// The time of the readings as `2026-12-31T00:00`, if an option, a title or a note gives it.
    pub date: Option<String>,
    /// The month in its title, as `2026-12`.
    pub month: Option<String>,
    /// That month from 1 to 12, also if the title has no year.
    #[serde(default)]
    pub month_of_year: Option<u8>,
    /// The park's reading day, if an option states it.
    #[serde(default)]
    pub reading_day: Option<u8>,
    /// The file's format and sheets.
    pub how: Vec<String>,
    /// The line of each row of totals, and its total amount in millionths of a yuan.
    pub totals: Vec<(u64, i64)>,
    /// The options `row:KEY=…` whose key no row has.
    pub unused_answers: Vec<String>,
    /// A number whose point may be a decimal point or may separate thousands.
    unclear_number: Option<String>,
    /// The notes that qualify its amounts.
    notes: Vec<String>,
}

/// One column of a billing sheet.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SheetColumn {
    /// Its heading, from all rows of the header.
    pub header: String,
    /// Its role, unless the user still has to choose one.
    pub role: Option<SheetRole>,
    /// What its heading and cells suggest.
    pub proposed: Option<SheetRole>,
    /// Why its cells cannot have that role.
    pub objection: Option<String>,
    /// What changes the meaning of its numbers, so that it needs a factor.
    pub qualifier: Option<Qualifier>,
    /// The factor that the user gave it, such as `1.13`.
    pub factor: Option<String>,
    /// Whether nobody could be asked about it, so that a guess leaves its numbers unbilled.
    pub is_guessed: bool,
    /// Whether it has numbers that are not imported, and that may be amounts.
    pub is_unexplained: bool,
    /// Whether it names a building or a room.
    is_place: bool,
}

/// One meter's row.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SheetRow {
    /// Its line in the text, or its row on the sheet.
    pub line: u64,
    /// What identifies it from month to month: its meter's number, or else its name.
    pub key: String,
    /// Its cells as they are shown.
    pub cells: Vec<String>,
    /// What its names suggest.
    pub proposed: RowKind,
    /// What the options `row:KEY=…` say, in their order.
    pub answers: Vec<String>,
    /// Its building and room, from all columns that name them.
    pub place: String,
    /// Whether its name is in a cell that is merged with the one above.
    pub is_merged: bool,
    /// Whether it has taken the name of the row above, because its own is blank or a ditto mark.
    pub is_continued: bool,
    /// Whether the workbook hides it.
    pub is_hidden: bool,
    /// Whether it is certainly no electricity meter's, like a subtotal or a row of another table.
    pub is_unrelated: bool,
    /// Whether it stands below the total and lacks a meter's readings, like the utility's figures.
    pub is_below_total: bool,
    /// Whether its energy and amounts were calculated from a blank reading, and are left out.
    pub is_unread: bool,
    /// The price of each time-of-use band, if its meter has a row for each.
    pub band_prices: Vec<(u8, String)>,
    /// The cells that may be amounts, in millionths of a yuan, by column.
    numbers: BTreeMap<usize, i64>,
    /// The filled cells that have a role. A number has a point and no grouping, energy has its
    /// unit, and a date is written as `2026-12-31T00:00`.
    values: Vec<(SheetRole, String)>,
}

impl SheetRow {
    /// The cell with a role, unless it is blank.
    #[must_use]
    pub fn get(&self, role: SheetRole) -> Option<&str> {
        self.all(role).next()
    }

    /// The cells with a role that several columns can have.
    pub fn all(&self, role: SheetRole) -> impl Iterator<Item = &str> {
        let own = self.values.iter().filter(move |it| it.0 == role);
        own.map(|it| it.1.as_str())
    }

    /// The amount in a column, in millionths of a yuan.
    #[must_use]
    pub fn amount_in(&self, column: usize) -> Option<i64> {
        self.numbers.get(&column).copied()
    }

    /// Whether an option with this name means it. Without a meter number, a name is the key of its
    /// first row alone.
    fn is_called(&self, name: &str) -> bool {
        name == self.key || name == self.name() && self.get(SheetRole::Meter).is_some()
    }

    /// What the office calls it: its name, or else its room or its meter.
    #[must_use]
    pub fn name(&self) -> &str {
        let names = [SheetRole::Name, SheetRole::Room, SheetRole::Meter];
        names
            .iter()
            .find_map(|it| self.get(*it))
            .unwrap_or_default()
    }
}

impl BillingSheet {
    /// Whether some column has a role.
    #[must_use]
    pub fn has(&self, role: SheetRole) -> bool {
        self.column(role).is_some()
    }

    /// Whether it has a column for the rows' prices, even if all of its cells are blank.
    #[must_use]
    pub fn has_price_column(&self) -> bool {
        let is_blank = |at: usize| {
            let mut cells = self.rows.iter().filter_map(|row| row.cells.get(at));
            cells.all(String::is_empty)
        };
        let is_blank_price = |(at, column): (usize, &SheetColumn)| {
            proposals::by_heading(&column.header) == Some(SheetRole::Price) && is_blank(at)
        };
        self.has(SheetRole::Price) || self.columns.iter().enumerate().any(is_blank_price)
    }

    /// The first column with a role.
    #[must_use]
    pub fn column(&self, role: SheetRole) -> Option<usize> {
        self.columns
            .iter()
            .position(|column| column.role == Some(role))
    }

    /// What must be answered about the columns before the rows mean anything.
    #[must_use]
    pub fn questions(&self) -> Vec<FileError> {
        let headers = Vec::from_iter(self.columns.iter().map(|it| it.header.clone()));
        let answers = |at, roles: &[SheetRole]| {
            let words = roles.iter().chain([&SheetRole::Ignore]).map(|it| it.word());
            Vec::from_iter(words.map(|it| column_option(&headers, at, it)))
        };

        let mut all = Vec::new();
        for (at, column) in self.columns.iter().enumerate() {
            let name = format!("{:?}", truncate_value(&column.header));
            let is_repeated = |role: SheetRole| {
                role.is_single() && self.columns[..at].iter().any(|it| it.role == Some(role))
            };
            let text = match (column.role, &column.objection) {
                (None, _) => tr!("column {0} has no known role", name),
                (_, Some(objection)) => objection.clone(),
                (Some(role), _) if is_repeated(role) => {
                    tr!("column {0} is a second {1} column", name, role.label())
                }
                (Some(role), _) => {
                    let open = column
                        .qualifier
                        .as_ref()
                        .filter(|_| column.factor.is_none());
                    all.extend(open.map(|open| open.question(&headers, at, role.word())));
                    continue;
                }
            };
            let mut roles = SheetRole::USUAL.to_vec();
            roles.retain(|role| !role.is_single() || !self.has(*role));
            all.push(Reason::question(text, answers(at, &roles)));
        }

        all.extend(self.unclear_number.as_deref().map(intake::decimal_question));
        if all.is_empty() {
            all.extend(self.missing_role());
        }
        all.into_iter().map(FileError::from).collect()
    }

    fn missing_role(&self) -> Option<Reason> {
        use SheetRole::{CurrentBand, Energy, Meter, Name, Previous, Register, Room};
        let roles = || self.columns.iter().filter_map(|it| it.role);
        let has_register = roles().any(|it| matches!(it, Register | CurrentBand(_)));

        let missing = if !roles().any(|it| matches!(it, Name | Room | Meter)) {
            Name
        } else if !has_register && (self.has(Previous) || !self.has(Energy)) {
            Register
        } else {
            return None;
        };
        let text = tr!("no column has the role “{}”", missing.label());
        Some(Reason::question(text, [Answer::any_column(missing.word())]))
    }
}

/// Reads a billing sheet. Check [`BillingSheet::questions`] before using its rows.
///
/// # Errors
/// If the file is no table, has no header, or an option names no column or role.
pub fn read(bytes: &[u8], options: &ReadOptions) -> Result<BillingSheet, FileError> {
    let mut probe =
        |table: &mut Table<'_>| Ok(Header::find(&Cells::of(table)?.rows, options).is_some());
    list::open(bytes, options)?.read(options, &mut probe, |table, how| {
        let cells = Cells::of(table)?;
        let header = Header::find(&cells.rows, options).ok_or_else(|| {
            let text = tr!("no row of headings was found above a row of numbers");
            Reason::question(text, [Answer::setting("header", "LINE")])
        })?;

        let mut sheet = BillingSheet {
            header_line: header.line(&cells.rows),
            first_lines: header::first_lines(&cells.rows),
            how,
            reading_day: options.reading_day,
            ..BillingSheet::default()
        };
        let (date, titled) = dates::stated(&cells.rows, &header, options);
        sheet.date = date;
        sheet.month = titled.and_then(|own| Some(format!("{}-{:02}", own.year?, own.month)));
        sheet.month_of_year = titled.map(|own| own.month);

        let rows = header.meter_rows(&cells.rows);
        let mut notes = Notes::of(header.outside(&cells.rows).flat_map(|row| &row.cells));
        notes.add_formats(table.number_formats()?);
        sheet.columns = columns(&cells.rows, &header, &rows, &notes, options)?;
        sheet.notes = notes.unit.into_iter().chain(notes.statements).collect();

        let shown = || decimal_sign(&sheet.columns, &rows, &cells, table.usual_sign());
        let sign = options.decimals.map_or_else(shown, Ok);
        sheet.unclear_number = sign.err().map(str::to_owned);

        let reader = RowReader {
            columns: &sheet.columns,
            cells: &cells,
            hidden: table.hidden()?,
            total_line: header.totals(&cells.rows).next().map(|row| row.line),
            sign: sign.unwrap_or(DecimalSign::Point),
            options,
        };
        sheet.rows = reader.read(&rows)?;
        let total = sheet.column(SheetRole::Amount);
        let totals = header.totals(&cells.rows);
        sheet.totals =
            Vec::from_iter(totals.filter_map(|row| Some((row.line, reader.amount(row, total?)?))));

        let is_unused = |name: &str| !sheet.rows.iter().any(|row| row.is_called(name));
        let unused = options.rows.iter().filter(|(name, _)| is_unused(name));
        sheet.unused_answers =
            Vec::from_iter(unused.map(|(name, answer)| format!("row:{name}={answer}")));
        Ok(sheet)
    })
}

/// The decimal separator of the cells that are stored as text, or a number that leaves it open.
fn decimal_sign<'a>(
    columns: &[SheetColumn],
    rows: &[MeterRow<'a>],
    cells: &Cells,
    usual: Option<DecimalSign>,
) -> Result<DecimalSign, &'a str> {
    let texts = |is_wanted: fn(SheetRole) -> bool| {
        let wanted = (0..columns.len()).filter(|at| columns[*at].role.is_some_and(is_wanted));
        let all = wanted.flat_map(|at| rows.iter().map(move |meter| (meter.row, at)));
        let untyped = all.filter(|(row, at)| !cells.mark(row.line, *at).is_typed);
        Vec::from_iter(untyped.map(|(row, at)| row.cell(at)))
    };
    let prices = texts(|role| role.basis() == Some(Basis::Energy));
    number::decimal_sign(&texts(SheetRole::is_quantity), &prices, usual)
}

/// A short hash of a sheet's headings, by which answers about it are remembered. Digits are left
/// out, since headings often name the month. A factor must not outlast the note that asked for it.
/// `None` while the workbook's tab is still a question.
#[must_use]
pub fn layout_key(bytes: &[u8], options: &ReadOptions) -> Option<String> {
    let tab = ReadOptions {
        sheet: options.sheet.clone(),
        ..ReadOptions::default()
    };
    let sheet = read(bytes, &tab).ok()?;
    let headings = sheet.columns.iter().map(|column| &column.header);
    let headings = headings.chain(&sheet.notes);
    let headings = Vec::from_iter(headings.map(|text| text.replace(char::is_numeric, "")));
    Some(short_hash(&headings))
}

/// All cells of a table.
struct Cells {
    rows: Vec<Row>,
    /// The marks of each line.
    marks: BTreeMap<u64, Vec<Mark>>,
}

impl Cells {
    fn of(table: &mut Table<'_>) -> Result<Cells, FileError> {
        let mut all = Cells {
            rows: Vec::new(),
            marks: BTreeMap::new(),
        };
        let mut bytes = 0;
        table.each(&mut |line, cells| {
            let cells = &cells[..cells.len().min(COLUMNS_MAX)];
            bytes += cells.iter().fold(96, |sum, it| sum + 48 + it.text.len());
            if bytes > DECODED_BYTES_MAX {
                return Err(Reason::DecodesTooLarge.at(line));
            }

            all.marks
                .insert(line, cells.iter().map(|cell| cell.mark).collect());
            // No heading, name or number is longer, and long texts are slow to classify.
            let cells = cells
                .iter()
                .map(|it| it.trimmed().chars().take(256).collect());
            all.rows.push(Row {
                line,
                cells: cells.collect(),
            });
            Ok(true)
        })?;
        Ok(all)
    }

    fn mark(&self, line: u64, column: usize) -> Mark {
        let marks = self.marks.get(&line).and_then(|it| it.get(column));
        marks.copied().unwrap_or_default()
    }
}

fn columns(
    all: &[Row],
    header_rows: &Header,
    rows: &[MeterRow<'_>],
    notes: &Notes,
    options: &ReadOptions,
) -> Result<Vec<SheetColumn>, Reason> {
    let headings = header_rows.headings(all);
    let headers = Vec::from_iter(headings.iter().map(|heading| heading.whole.clone()));
    let own = rows
        .iter()
        .filter(|meter| meter.section == Section::Electricity);
    let rows = Vec::from_iter(own.map(|meter| meter.row));
    let proposals = proposals::roles(&headings, &rows);
    let assigned = options.assigned(&headers, |at| proposals[at].role.is_none())?;

    let column = |(at, header): (usize, &String)| {
        let is_guess = proposals[at].is_guess;
        let proposed = proposals[at].role.filter(|_| !is_guess || !options.can_ask);
        let (word, factor) = assigned[at].map(qualifier::split_factor).unzip();
        let factor = factor.flatten();
        factor.map(qualifier::parse_factor).transpose()?;
        let role = word.map(SheetRole::parse).transpose()?.or(proposed);
        if role == Some(SheetRole::Ratio) && word.is_none() {
            let outside = header_rows.outside(all).flat_map(|row| &row.cells);
            let answers = ["ignore", "ratio"].map(|role| column_option(&headers, at, role));
            qualifier::check_ratio(outside.chain(&headers), answers)?;
        }

        let cells = Vec::from_iter(rows.iter().map(|it| it.cell(at)));
        let has_numbers = cells.iter().any(|cell| cell.contains(char::is_numeric));
        let qualifier = role
            .filter(|role| has_numbers && (role.unit().is_some() || role.basis().is_some()))
            .and_then(|role| Qualifier::of(header, role.basis().map(|_| notes)));

        let by_heading = proposals::by_heading(header);
        let may_be_amount = match by_heading {
            Some(role) => role.basis() == Some(Basis::Whole),
            None => proposals[at].role.is_none(),
        };
        Ok(SheetColumn {
            header: header.clone(),
            role,
            proposed,
            objection: role.and_then(|role| objection(role, header, &cells)),
            qualifier,
            factor: factor.map(str::to_owned),
            is_guessed: is_guess && assigned[at].is_none(),
            is_unexplained: role == Some(SheetRole::Ignore)
                && may_be_amount
                && rows.iter().any(|row| row.is_number(at)),
            is_place: role == Some(SheetRole::Room)
                || role == Some(SheetRole::Ignore) && by_heading == Some(SheetRole::Room),
        })
    };
    headers.iter().enumerate().map(column).collect()
}

/// Each role of money has one basis, which the heading and the size of the numbers must not
/// contradict.
fn objection(role: SheetRole, header: &str, cells: &[&str]) -> Option<String> {
    let name = format!("{:?}", truncate_value(header));
    let stated = [header]
        .iter()
        .chain(cells)
        .find_map(|it| Basis::stated(it));
    let is_fee_per_kwh =
        role == SheetRole::Fee && amounts::are_energy_prices(cells.iter().copied());
    let basis = stated.or(is_fee_per_kwh.then_some(Basis::Energy))?;
    (basis != role.basis()?).then(|| match basis {
        Basis::Energy => tr!("column {} holds amounts per kWh", name),
        Basis::Power => tr!("column {} holds amounts per kW or kVA", name),
        Basis::Whole => tr!("column {} holds amounts per month", name),
    })
}
