//! Reads the values of a billing sheet's rows, and gives each row its name and its key.

use std::collections::{BTreeMap, BTreeSet};

use unicode_normalization::UnicodeNormalization as _;

use super::band_rows::{self, Band};
use super::header::{MeterRow, Section, is_error};
use super::{Cells, RowKind, SheetColumn, SheetRole, SheetRow, dates, proposals};
use crate::cell::{self, Mark};
use crate::error::FileError;
use crate::frame::Row;
use crate::grid::shortened;
use crate::options::{DecimalSign, ReadOptions, Unit};
use crate::records::amounts::{self, Basis};
use crate::{multiplier, number, qualifier, words};

pub(super) struct RowReader<'a> {
    pub(super) columns: &'a [SheetColumn],
    pub(super) cells: &'a Cells,
    pub(super) hidden: BTreeSet<u64>,
    /// The line of the first row of totals.
    pub(super) total_line: Option<u64>,
    pub(super) sign: DecimalSign,
    pub(super) options: &'a ReadOptions,
}

impl RowReader<'_> {
    pub(super) fn read(&self, rows: &[MeterRow<'_>]) -> Result<Vec<SheetRow>, FileError> {
        let band_column = band_rows::column(self.columns, rows);
        let band = |row: &Row| Band::of(row.cell(band_column?));
        let mut read: Vec<(Option<Band>, SheetRow)> = Vec::new();
        for meter in rows {
            let row = self.row(meter)?;
            let is_joined = match read.last_mut() {
                Some((_, above)) => self.join_merged(meter.row, &row, above)?,
                None => false,
            };
            if !is_joined {
                read.push((band(meter.row), row));
            }
        }
        let mut all = band_rows::join(read);

        let sources = BTreeMap::from_iter(rows.iter().map(|meter| (meter.row.line, meter.row)));
        let mut name_above = None;
        let mut counts = BTreeMap::new();
        for row in &mut all {
            let is_below = self.total_line.is_some_and(|line| line < row.line);
            row.is_below_total = is_below && !row.is_unrelated && !self.has_readings(row);
            row.is_unrelated |= row.is_below_total;

            row.continue_name(name_above);
            name_above = row.get(SheetRole::Name).map(str::to_owned);
            row.drop_unread_results();

            // Somebody may pay for a reading without a name, so that row is a question.
            let is_blank = row.name().is_empty() && row.get(SheetRole::Register).is_none();
            row.is_unrelated |=
                is_blank || words::names_subtotal(row.name()) || words::is_only_total(row.name());
            if row.proposed != RowKind::Omitted {
                row.proposed = proposals::kind(row, sources[&row.line], self.columns);
            }
            self.identify(row, &mut counts);
        }
        Ok(all)
    }

    fn row(&self, meter: &MeterRow<'_>) -> Result<SheetRow, FileError> {
        let row = meter.row;
        let columns = || self.columns.iter().enumerate();
        let name_column = [SheetRole::Name, SheetRole::Room]
            .into_iter()
            .find_map(|role| {
                self.columns
                    .iter()
                    .position(|column| column.role == Some(role))
            });
        let name_mark = name_column
            .map(|at| self.cells.mark(row.line, at))
            .unwrap_or_default();
        let places = columns().filter(|(_, column)| column.is_place);
        let places = Vec::from_iter(places.map(|(at, _)| row.cell(at)));

        Ok(SheetRow {
            line: row.line,
            key: String::new(),
            cells: Vec::from_iter(columns().map(|(at, _)| shortened(row.cell(at)))),
            proposed: match meter.section {
                Section::Electricity => RowKind::Tenant,
                _ => RowKind::Omitted,
            },
            answers: Vec::new(),
            place: on_one_line(places.join(" ").trim()),
            is_merged: name_mark.is_merged,
            is_continued: name_mark.is_ditto,
            is_hidden: self.hidden.contains(&row.line),
            is_unrelated: meter.section == Section::OtherTable || self.is_summary(row),
            is_below_total: false,
            is_unread: false,
            band_prices: Vec::new(),
            numbers: BTreeMap::from_iter(
                columns().filter_map(|(at, _)| Some((at, self.amount(row, at)?))),
            ),
            values: self.values(row)?,
        })
    }

    /// Whether a row below the totals has a label in place of a reading.
    fn is_summary(&self, row: &Row) -> bool {
        let is_label = |(at, column): (usize, &SheetColumn)| {
            let cell = row.cell(at);
            matches!(column.role, Some(SheetRole::Previous | SheetRole::Register))
                && cell.chars().filter(|sign| sign.is_alphabetic()).count() > 2
                && !row.is_number(at)
                && !is_error(cell)
        };
        self.total_line.is_some_and(|line| line < row.line)
            && self.columns.iter().enumerate().any(is_label)
    }

    /// Whether a row has what its sheet has for a meter. A single figure can stand in any column.
    fn has_readings(&self, row: &SheetRow) -> bool {
        use SheetRole::{CurrentBand, Energy, Meter, Previous, PreviousBand, Register};
        let is_current = |role: &SheetRole| matches!(role, Register | CurrentBand(_));
        let is_companion = |role: &SheetRole| matches!(role, Meter | Previous | PreviousBand(_));
        let columns = Vec::from_iter(self.columns.iter().filter_map(|column| column.role));
        let filled = Vec::from_iter(row.values.iter().map(|(role, _)| *role));

        let has_reading = if columns.iter().any(is_current) {
            filled.iter().any(is_current)
        } else {
            filled.contains(&Energy)
        };
        has_reading && (filled.iter().any(is_companion) || !columns.iter().any(is_companion))
    }

    /// Gives a row its key and its answers. `counts` has the uses of each key so far.
    fn identify(&self, row: &mut SheetRow, counts: &mut BTreeMap<String, u32>) {
        let key = match row.get(SheetRole::Meter).unwrap_or(row.name()) {
            "" => format!("line-{}", row.line),
            key => key.to_owned(),
        };
        let count = counts.entry(key.clone()).or_default();
        *count += 1;
        row.key = if *count == 1 {
            key
        } else {
            format!("{key} ({count})")
        };

        let answers = self.options.rows.iter();
        let answers = answers.filter(|(name, _)| row.is_called(name));
        // Another row's key can contain a comma.
        let parts = |answer: &str| {
            if answer.starts_with("with:") {
                1
            } else {
                usize::MAX
            }
        };
        let answers = answers.flat_map(|(_, answer)| answer.splitn(parts(answer), ','));
        row.answers = Vec::from_iter(answers.map(|answer| answer.trim().to_owned()));
    }

    /// A cell that may be an amount, in millionths. What is merged across rows counts once.
    pub(super) fn amount(&self, row: &Row, at: usize) -> Option<i64> {
        let column = &self.columns[at];
        let mark = self.cells.mark(row.line, at);
        let is_amount = column.role?.basis() == Some(Basis::Whole) || column.is_unexplained;
        if !is_amount || mark.is_merged {
            return None;
        }
        let text = self.number(row.cell(at), mark, column, SheetRole::Amount)?;
        text.replace('.', "").parse().ok()
    }

    fn values(&self, row: &Row) -> Result<Vec<(SheetRole, String)>, FileError> {
        let mut values = Vec::new();
        for (at, column) in self.columns.iter().enumerate() {
            let cell = row.cell(at);
            let mark = self.cells.mark(row.line, at);
            let Some(role) = column.role.filter(|it| *it != SheetRole::Ignore) else {
                continue;
            };
            if cell::is_blank(cell) || mark.is_merged && role.is_quantity() {
                continue;
            }
            cell::check(&column.header, cell).map_err(|reason| reason.at(row.line))?;

            let value = match role {
                SheetRole::Date => dates::of_cell(cell, self.options),
                SheetRole::Ratio => ratio(cell),
                _ if role.is_text() => Some(on_one_line(cell)),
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
            self.sign
        };
        let number = number::parse(digits, Some(sign)).or_else(|_| number::parse(digits, None));
        let mut number = number.ok()?;
        if let Some(factor) = &column.factor {
            let product = number.to_f64() * qualifier::parse_factor(factor).ok()?;
            let product = qualifier::decimal_text(product, Basis::decimals(role.basis()));
            number = number::parse(&product, Some(DecimalSign::Point)).ok()?;
        }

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
        let value = number.shifted(decimals)?;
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

impl SheetRow {
    /// A tenant's further meters often follow under an empty name.
    fn continue_name(&mut self, name_above: Option<String>) {
        if let Some(name) = name_above
            && self.get(SheetRole::Name).is_none()
            && self.get(SheetRole::Meter).is_some()
        {
            self.values.push((SheetRole::Name, name));
            self.is_continued = true;
        }
    }

    /// A formula takes a blank reading for zero, so its energy and its amounts mean nothing.
    fn drop_unread_results(&mut self) {
        use SheetRole::{CurrentBand, Energy, Previous, PreviousBand, Register};
        let roles = || self.values.iter().map(|(role, _)| *role);
        let is_result = |role: SheetRole| role == Energy || role.basis() == Some(Basis::Whole);
        let is_nonsense = |(role, value): &(SheetRole, String)| {
            is_result(*role) && (value.starts_with('-') || is_error(value) || value == "0Wh")
        };

        self.is_unread = roles().any(|role| matches!(role, Previous | PreviousBand(_)))
            && !roles().any(|role| matches!(role, Register | CurrentBand(_)))
            && self.values.iter().any(is_nonsense);
        if self.is_unread {
            self.values.retain(|(role, _)| !is_result(*role));
        }
    }
}

/// A text without the line breaks of its cell. Chinese needs no space in their place.
fn on_one_line(cell: &str) -> String {
    let lines = cell.split(['\n', '\r', '\t']).map(str::trim);
    let lines = Vec::from_iter(lines.filter(|line| !line.is_empty()));
    lines.join(if cell.is_ascii() { " " } else { "" })
}
