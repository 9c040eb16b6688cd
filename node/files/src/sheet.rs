//! A landlord's monthly billing sheet: one row for each meter, with its tenant and its registers,
//! and often with prices and amounts.
//!
//! Headings only propose what the columns and rows are. The user confirms or changes that with the
//! options `column:#N=ROLE` and `row:NAME=KIND`.

mod band_rows;
mod dates;
mod header;
mod proposals;
mod role;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tr::tr;
use unicode_normalization::UnicodeNormalization as _;

use crate::answer::Answer;
use crate::error::{FileError, Reason, truncate_value};
use crate::frame::Row;
use crate::grid::shortened;
use crate::header_key::short_hash;
use crate::limits::DECODED_BYTES_MAX;
use crate::number;
use crate::options::{DecimalSign, ReadOptions, Unit, column_option};
use crate::records::amounts::{self, Basis};
use crate::table::{Table, UNCALCULATED};
use crate::{list, multiplier, words};
use header::Header;
pub use role::{RowKind, SheetRole};

/// A billing sheet has no more columns than this.
const COLUMNS_MAX: usize = 128;

/// The cells of a billing sheet, and what they are taken for.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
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
    /// The file's format and sheets.
    pub how: Vec<String>,
}

/// One column of a billing sheet.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SheetColumn {
    /// Its heading, from all rows of the header.
    pub header: String,
    /// Its role, unless the user still has to choose one.
    pub role: Option<SheetRole>,
    /// What its heading and cells suggest.
    pub proposed: Option<SheetRole>,
    /// Why its cells cannot have that role.
    pub objection: Option<String>,
}

/// One meter's row.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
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
        self.columns.iter().any(|it| it.role == Some(role))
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
                _ => continue,
            };
            let mut roles = SheetRole::USUAL.to_vec();
            roles.retain(|it| !self.has(*it));
            all.push(Reason::question(text, answers(at, &roles)));
        }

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
        let sign = options.decimals.or(table.usual_sign());
        let cells = Cells::of(table)?;
        let header = Header::find(&cells.rows, options).ok_or_else(|| {
            let text = tr!("no row of headings was found above a row of numbers");
            Reason::question(text, [Answer::setting("header", "LINE")])
        })?;

        let mut sheet = BillingSheet {
            header_line: header.line(&cells.rows),
            first_lines: header::first_lines(&cells.rows),
            how,
            ..BillingSheet::default()
        };
        (sheet.date, sheet.month) = dates::stated(&cells.rows, &header, options);
        let rows = header.meter_rows(&cells.rows);
        sheet.columns = columns(&cells.rows, &header, &rows, options)?;

        let reader = RowReader {
            columns: &sheet.columns,
            cells: &cells,
            sign,
            options,
        };
        sheet.rows = reader.read(&rows)?;
        Ok(sheet)
    })
}

/// A short hash of a sheet's headings, by which answers about it are remembered. Digits are left
/// out, since headings often name the month.
#[must_use]
pub fn layout_key(bytes: &[u8]) -> Option<String> {
    let sheet = read(bytes, &ReadOptions::default()).ok()?;
    let headings = Vec::from_iter(
        sheet
            .columns
            .iter()
            .map(|it| it.header.replace(char::is_numeric, "")),
    );
    Some(short_hash(&headings))
}

/// All cells of a table.
struct Cells {
    rows: Vec<Row>,
    /// The cells that repeat a merged one, and those that a workbook stores as numbers, by line.
    marks: BTreeMap<u64, Vec<Mark>>,
}

#[derive(Clone, Copy, Default)]
struct Mark {
    is_merged: bool,
    is_typed: bool,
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

            let mark = |it: &crate::table::Cell<'_>| Mark {
                is_merged: it.is_merged,
                is_typed: it.is_typed,
            };
            all.marks.insert(line, cells.iter().map(mark).collect());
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
    header: &Header,
    rows: &[header::MeterRow<'_>],
    options: &ReadOptions,
) -> Result<Vec<SheetColumn>, Reason> {
    let headers = header.headings(all);
    let rows = Vec::from_iter(rows.iter().filter(|it| !it.is_other_table).map(|it| it.row));
    let proposed = proposals::roles(&headers, &rows);
    let assigned = options.assigned(&headers, |at| proposed[at].is_none())?;
    let titles = header.titles(all).iter().flat_map(|it| &it.cells);
    let money_unit = titles.filter_map(|it| amounts::stated_unit(it)).next();

    let column = |(at, header): (usize, &String)| {
        let role = assigned[at]
            .map(SheetRole::parse)
            .transpose()?
            .or(proposed[at]);
        let cells = Vec::from_iter(rows.iter().map(|it| it.cell(at)));
        let objection = role.and_then(|it| objection(it, header, &cells, money_unit.as_deref()));
        Ok(SheetColumn {
            header: header.clone(),
            role,
            proposed: proposed[at],
            objection,
        })
    };
    headers.iter().enumerate().map(column).collect()
}

/// Each role has one unit, which the heading and the size of the numbers must not contradict.
fn objection(
    role: SheetRole,
    header: &str,
    cells: &[&str],
    money_unit: Option<&str>,
) -> Option<String> {
    let name = format!("{:?}", truncate_value(header));
    let is_money = role.basis().is_some();
    let is_myriad = words::unit_shift(header) != 0 && !role.is_text()
        || is_money
            && (header.contains("万元") || money_unit.is_some_and(|it| !amounts::is_plain(it)));
    if is_myriad {
        return Some(tr!(
            "column {} is in another unit than kWh or CNY, so convert it in the spreadsheet",
            name
        ));
    }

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

struct RowReader<'a> {
    columns: &'a [SheetColumn],
    cells: &'a Cells,
    sign: Option<DecimalSign>,
    options: &'a ReadOptions,
}

impl RowReader<'_> {
    fn read(&self, rows: &[header::MeterRow<'_>]) -> Result<Vec<SheetRow>, FileError> {
        let mut all: Vec<SheetRow> = Vec::new();
        let mut counts = BTreeMap::<String, u32>::new();
        let band_column = band_rows::column(self.columns, rows);
        let mut first_band = None;

        for meter in rows {
            let row = meter.row;
            let mut own = SheetRow {
                line: row.line,
                key: String::new(),
                cells: Vec::from_iter((0..self.columns.len()).map(|at| shortened(row.cell(at)))),
                proposed: RowKind::Tenant,
                answers: Vec::new(),
                values: self.values(row)?,
            };

            let band = band_column.and_then(|at| proposals::only_band(row.cell(at)));
            let bands = first_band.zip(band).map(<[u8; 2]>::from);
            if let Some((last, bands)) = all.last_mut().zip(bands)
                && last.is_continued_by(&own, bands)
            {
                last.add_band(own, bands);
                continue;
            }
            first_band = band;

            // A tenant's further meters often follow under an empty name.
            let is_continued =
                own.get(SheetRole::Name).is_none() && own.get(SheetRole::Meter).is_some();
            if let Some(name) = all
                .last()
                .and_then(|it| it.get(SheetRole::Name))
                .filter(|_| is_continued)
            {
                own.values.push((SheetRole::Name, name.to_owned()));
            }
            // Somebody may pay for a reading without a name, so that row is a question.
            let is_blank = own.name().is_empty() && own.get(SheetRole::Register).is_none();
            own.proposed = if meter.is_other_table || is_blank {
                RowKind::Omitted
            } else {
                proposals::kind(&own, row, self.columns)
            };

            let key = match own.get(SheetRole::Meter).unwrap_or(own.name()) {
                "" => format!("line-{}", row.line),
                key => key.to_owned(),
            };
            let count = counts.entry(key.clone()).or_default();
            *count += 1;
            own.key = if *count == 1 {
                key
            } else {
                format!("{key} ({count})")
            };
            // Without a number, the name is the key of its first row alone.
            let is_named = *count == 1 || own.get(SheetRole::Meter).is_some();
            let answers = self.options.rows.iter();
            let answers = answers.filter(|it| it.0 == own.key || is_named && it.0 == own.name());
            own.answers = Vec::from_iter(
                answers
                    .flat_map(|it| it.1.split(','))
                    .map(|it| it.trim().to_owned()),
            );
            all.push(own);
        }
        Ok(all)
    }

    fn values(&self, row: &Row) -> Result<Vec<(SheetRole, String)>, FileError> {
        let mut values = Vec::new();
        for (at, column) in self.columns.iter().enumerate() {
            let cell = row.cell(at);
            let mark = self.cells.mark(row.line, at);
            let Some(role) = column.role.filter(|it| *it != SheetRole::Ignore) else {
                continue;
            };
            // What is merged across a tenant's rows counts once.
            if !cell.contains(char::is_alphanumeric)
                || cell == "无"
                || mark.is_merged && role.is_summed()
            {
                continue;
            }
            if cell == UNCALCULATED {
                return Err(Reason::Uncalculated.at(row.line));
            }

            let value = match role {
                SheetRole::Date => dates::of_cell(cell, self.options),
                SheetRole::Ratio => ratio(cell),
                _ if role.is_text() => Some(cell.to_owned()),
                _ => self.number(cell, mark, column, role),
            };
            values.push((role, value.unwrap_or_else(|| cell.to_owned())));
        }
        Ok(values)
    }

    /// A number with a decimal point, and with the unit of its role.
    fn number(
        &self,
        cell: &str,
        mark: Mark,
        column: &SheetColumn,
        role: SheetRole,
    ) -> Option<String> {
        let text: String = cell.nfkc().collect();
        let (digits, unit) = match number::split_unit(&text) {
            Some((digits, unit)) => (digits, Some(unit)),
            None => (bare(&text, role), words::split_unit(&column.header).1),
        };
        let sign = if mark.is_typed {
            DecimalSign::Point
        } else {
            self.sign.unwrap_or(DecimalSign::Point)
        };
        let number = number::parse(digits, Some(sign)).or_else(|_| number::parse(digits, None));

        // A workbook's formulas leave more decimals than any meter or price has.
        let (decimals, unit) = match role.unit() {
            Some(Unit::KilowattHours) => {
                let unit = unit
                    .or(self.options.energy_unit)
                    .filter(|it| !it.is_power());
                (unit.unwrap_or(Unit::KilowattHours).exponent() - 3, "Wh")
            }
            Some(_) => {
                let unit = unit.filter(|it| it.is_power());
                (unit.unwrap_or(Unit::Kilowatts).exponent() - 3, "W")
            }
            None => (6, ""),
        };
        let value = number.ok()?.shifted(decimals)?;
        Some(match unit {
            "" => wattle_words::shown::fixed(value, 6),
            unit => format!("{value}{unit}"),
        })
    }
}

/// A cell without its currency, its `kVA` and the like.
fn bare(cell: &str, role: SheetRole) -> &str {
    let cell = cell.trim_start_matches(['¥', '￥']);
    let end = cell.find(|it: char| it.is_alphabetic() && !"eE".contains(it));
    let (digits, unit) = cell.split_at(end.unwrap_or(cell.len()));
    let is_known = role.unit() != Some(Unit::KilowattHours) && amounts::is_plain(unit);
    if is_known { digits.trim() } else { cell }
}

/// A ratio as the fraction that a tenant list takes.
fn ratio(cell: &str) -> Option<String> {
    let cell = cell.replace([':', '：'], "/");
    if matches!(cell.as_str(), "直通" | "直读" | "直接" | "直接接入") {
        return Some("1".to_owned());
    }
    let ratio = multiplier::parse(cell.trim_end_matches('倍'))?;
    Some(format!("{}/{}", ratio.numerator, ratio.denominator))
}
