//! The sheet's own arithmetic, which does not depend on who pays for a row.

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_files::sheet::{RowKind, SheetColumn, SheetRole, SheetRow};
use wattle_market::units::Money;
use wattle_reports::comparison::{Comparison, is_beyond_tolerance};
use wattle_words::shown;

use super::amounts::Bearer;
use super::{Conversion, ConvertedRow};
use crate::plan::tenants::line_numbers;
use crate::values;

const YUAN: i128 = Money::YUAN.0 as i128;

/// What the checks of a sheet's sums found, in nano-yuan.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Sums {
    /// The name and the amount of each row that is knowingly billed to no tenant.
    left_out: Vec<(String, i128)>,
    /// The headings of the columns that are subtracted from the total.
    subtracted: Vec<String>,
    wrong_total: Option<WrongTotal>,
    /// The lines whose columns do not give their amounts.
    unexplained_lines: Vec<u64>,
    /// The headings of the columns that may be amounts, and are not imported.
    ignored: Vec<String>,
}

/// A row of totals that the other rows do not add up to.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct WrongTotal {
    line: u64,
    stated: i128,
    sum: i128,
}

impl Sums {
    pub(super) fn of(
        conversion: &Conversion<'_>,
        rent: &[usize],
        left_out: Vec<(String, i128)>,
    ) -> Sums {
        let columns = &conversion.sheet.columns;
        let is_unexplained = |rows: &&[ConvertedRow<'_>]| {
            let is_energy_off = |row: &ConvertedRow<'_>| {
                let stated = of_role(row.source, SheetRole::EnergyAmount);
                stated
                    .zip(priced_energy(row))
                    .is_some_and(|(stated, own)| differs(stated, own))
            };
            gives_total(rows, rent) == Some(false) || rows.iter().any(is_energy_off)
        };
        let ignored = columns.iter().filter(|column| column.is_unexplained);

        Sums {
            left_out,
            subtracted: Vec::from_iter(rent.iter().map(|at| columns[*at].header.clone())),
            wrong_total: wrong_total(conversion),
            unexplained_lines: Vec::from_iter(
                blocks(conversion)
                    .filter(is_unexplained)
                    .map(|rows| rows[0].source.line),
            ),
            ignored: Vec::from_iter(ignored.map(|column| column.header.clone())),
        }
    }

    pub(super) fn report(&self, comparison: &mut Comparison) {
        let list = |items: &[String]| items.join(&tr!(", "));
        if let Some(total) = &self.wrong_total {
            comparison.add_failure(tr!(
                "The rows add up to {0}, but the total in line {1} is {2}. A row may be hidden, \
                 repeated or missing.",
                shown::money(total.sum),
                total.line,
                shown::money(total.stated)
            ));
        }
        if !self.left_out.is_empty() {
            let rows = self.left_out.iter();
            let rows = rows.map(|(name, amount)| format!("{name} {}", shown::money(*amount)));
            let rows = Vec::from_iter(rows);
            comparison.add_note(tr!(
                "No tenant is billed for these amounts: {}.",
                list(&rows)
            ));
        }
        if !self.subtracted.is_empty() {
            comparison.add_note(tr!(
                "These columns are subtracted from the sheet's total, and are not billed: {}.",
                list(&self.subtracted)
            ));
        }

        // Shared energy explains a row's amount as well, so this only helps to find a difference.
        let is_unexplained = comparison.counts().1 > 0 && comparison.fee_offer().is_none();
        if is_unexplained && !self.unexplained_lines.is_empty() {
            comparison.add_note(tr!(
                "In lines {}, the energy, the price and the parts do not give the sheet's own \
                 amounts. Check the columns' roles.",
                line_numbers(&self.unexplained_lines)
            ));
            if !self.ignored.is_empty() {
                let columns = list(&self.ignored);
                comparison.add_note(tr!(
                    "These columns of numbers are not imported: {}.",
                    columns
                ));
            }
        }
    }
}

/// The sum of a row's cells with a role.
pub(super) fn of_role(row: &SheetRow, role: SheetRole) -> Option<i128> {
    let amounts = row
        .all(role)
        .filter_map(|cell| values::money_cell(cell).ok());
    amounts
        .map(|amount| i128::from(amount.0))
        .reduce(|a, b| a + b)
}

/// The sum of a row's cells in some columns.
pub(super) fn of_columns(row: &SheetRow, columns: &[usize]) -> i128 {
    let millionths = columns.iter().filter_map(|at| row.amount_in(*at));
    millionths.map(|amount| i128::from(amount) * 1_000).sum()
}

/// The columns of rent and water that the total includes. The rows' arithmetic decides, or else
/// the total's heading and the order of the columns.
pub(super) fn rent_in_total(conversion: &Conversion<'_>) -> Vec<usize> {
    let columns = &conversion.sheet.columns;
    let Some(total) = conversion.sheet.column(SheetRole::Amount) else {
        return Vec::new();
    };
    let is_rent = |column: &SheetColumn| column.role == Some(SheetRole::OtherCharge);
    let all = Vec::from_iter((0..columns.len()).filter(|at| is_rent(&columns[*at])));
    let earlier = Vec::from_iter(all.iter().copied().filter(|at| *at < total));
    let heading = &columns[total].header;

    // The last of several equally good choices wins.
    let mut choices = [all, Vec::new(), earlier];
    if heading.contains("电费") && !heading.contains('水') {
        choices.swap(1, 2);
    }
    let fitting = |rent: &Vec<usize>| {
        let fits = |rows: &&[ConvertedRow<'_>]| gives_total(rows, rent) == Some(true);
        blocks(conversion).filter(fits).count()
    };
    choices.into_iter().max_by_key(fitting).unwrap_or_default()
}

/// The tenants' rows, in groups that share a merged name and may share a merged total.
fn blocks<'a, 'b>(conversion: &'b Conversion<'a>) -> impl Iterator<Item = &'b [ConvertedRow<'a>]> {
    let all = conversion.rows.chunk_by(|_, next| next.source.is_merged);
    all.filter(|rows| rows[0].kind == RowKind::Tenant)
}

fn priced_energy(row: &ConvertedRow<'_>) -> Option<i128> {
    let energy = row
        .values
        .energy
        .map(|stated| stated.0.into())
        .or(row.energy)?;
    energy.checked_mul(row.values.price?.price.0.into())
}

/// Whether some rows' parts give their total. `None` if they lack either.
fn gives_total(rows: &[ConvertedRow<'_>], rent: &[usize]) -> Option<bool> {
    use SheetRole::{Amount, CapacityAmount, EnergyAmount, Fee, SharedAmount};
    let totals = rows.iter().filter_map(|row| of_role(row.source, Amount));
    let total = totals.reduce(|a, b| a + b)?;

    let mut sum = 0_i128;
    for row in rows {
        let energy = of_role(row.source, EnergyAmount).or_else(|| priced_energy(row))?;
        let parts = [CapacityAmount, SharedAmount, Fee].map(|role| of_role(row.source, role));
        let others = parts.into_iter().flatten().sum::<i128>() + of_columns(row.source, rent);
        sum = sum.saturating_add(energy).saturating_add(others);
    }
    Some(!differs(total, sum))
}

fn differs(stated: i128, calculated: i128) -> bool {
    is_beyond_tolerance(stated, calculated, YUAN)
}

/// Compares the rows with the totals below the last that a tenant pays for. A total may include or
/// omit each kind of row that no tenant pays for, and a sheet may have one for each building.
fn wrong_total(conversion: &Conversion<'_>) -> Option<WrongTotal> {
    let sheet = conversion.sheet;
    let column = [sheet.column(SheetRole::Amount)?];
    let rows = conversion.rows.iter();
    let rows = rows.filter(|row| !matches!(Bearer::of(row), Bearer::Unrelated));
    let sum_of = |kind: &RowKind| -> i128 {
        let own = rows.clone().filter(|row| row.kind == *kind);
        own.map(|row| of_columns(row.source, &column)).sum()
    };
    let mut sums = vec![sum_of(&RowKind::Tenant)];
    for unbilled in RowKind::ALL[1..].iter().map(sum_of) {
        sums.extend(sums.clone().into_iter().map(|sum| sum + unbilled));
    }

    let is_paid = |row: &&ConvertedRow<'_>| {
        row.kind == RowKind::Tenant && of_columns(row.source, &column) != 0
    };
    let last_line = rows.clone().rfind(is_paid)?.source.line;
    let totals = sheet
        .totals
        .iter()
        .map(|(line, total)| (*line, i128::from(*total) * 1_000));
    let mut below = totals.clone().filter(|(line, _)| last_line < *line);
    let of_buildings = totals.map(|(_, total)| total).sum();

    // Each row may be shown in whole yuan.
    let rounding = YUAN.max(YUAN * rows.count() as i128 / 2);
    let is_reached = |total: i128| sums.iter().any(|sum| (sum - total).abs() <= rounding);
    let is_right = is_reached(of_buildings) || below.clone().any(|(_, total)| is_reached(total));
    let (line, stated) = below.next()?;
    let sum = sums.last().copied()?;
    (!is_right).then_some(WrongTotal { line, stated, sum })
}
