//! Finds the columns that a sheet charges and Wattle does not, and offers to bill them as the fee.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_files::sheet::{BillingSheet, SheetRole, SheetRow};
use wattle_market::units::{Money, Price};
use wattle_reports::comparison::{ComparedFigures, Comparison};
use wattle_words::shown;

use super::sums;

/// Every combination of at most this many columns is tried.
const COLUMNS_MAX: usize = 10;
const YUAN: i128 = Money::YUAN.0 as i128;
/// An agreed price per kWh has at most four decimals. A cost that is divided by kWh has more.
const PRICE_STEP: i128 = 100;
/// An amount that was rounded to the fen is within this of its price times its kWh.
const ROUNDING: i128 = YUAN / 50;

/// A column of amounts that is not billed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct ChargeColumn {
    index: usize,
    header: String,
    /// The sum of each tenant's rows, in nano-yuan.
    amounts: BTreeMap<String, i128>,
    /// Whether its sheet has prices of its own, which the park's surcharge does not change.
    #[serde(default)]
    has_own_prices: bool,
}

/// A tenant whose sheet and draft both have a total.
struct Gap<'a> {
    name: &'a str,
    total: i128,
    billed: i128,
    energy_wh: i128,
}

impl ChargeColumn {
    pub(super) fn all(sheet: &BillingSheet) -> Vec<ChargeColumn> {
        use SheetRole::{CapacityAmount, FixedPrice, Price, SharedAmount};
        let unbilled = sheet.columns.iter().enumerate().filter(|(_, column)| {
            column.is_unexplained || matches!(column.role, Some(CapacityAmount | SharedAmount))
        });
        let columns = unbilled
            .take(COLUMNS_MAX)
            .map(|(index, column)| ChargeColumn {
                index,
                header: column.header.clone(),
                amounts: BTreeMap::new(),
                has_own_prices: [Price, FixedPrice]
                    .iter()
                    .any(|role| sheet.column(*role).is_some()),
            });
        columns.collect()
    }

    pub(super) fn add(&mut self, tenant: &str, row: &SheetRow) {
        *self.amounts.entry(tenant.to_owned()).or_default() += sums::of_columns(row, &[self.index]);
    }
}

/// Names the columns that explain most of the differing bills, and how they can be billed.
pub(super) fn offer(columns: &[ChargeColumn], comparison: &mut Comparison) {
    let figures = comparison.figures();
    let gaps =
        Vec::from_iter(figures.filter_map(|(name, sheet, draft)| Gap::of(name, sheet, draft)));
    let Some(chosen) = explaining(columns, &gaps).filter(|_| comparison.counts().1 > 0) else {
        return;
    };
    let names = Vec::from_iter(chosen.iter().map(|column| &*column.header)).join(&tr!(", "));

    if let Some(price) = price_per_kwh(&chosen, &gaps).filter(|_| !chosen[0].has_own_prices) {
        comparison.add_note(tr!(
            "The sheet also charges {0}, which is {1}. Enter that under “Plus a surcharge” on the \
             utility bill's form.",
            names,
            shown::unit_price(price)
        ));
        return;
    }

    let text = tr!(
        "The sheet also charges {}, which explains the difference. Wattle can bill these amounts as \
         each tenant's fee.",
        names
    );
    let option =
        |column: &&ChargeColumn| format!("column:#{}={}", column.index + 1, SheetRole::Fee.word());
    comparison.offer_fee(text, chosen.iter().map(option).collect());
}

/// The combination that explains the most bills, and then the one with the fewest columns, if that
/// is more than half of those that differ.
fn explaining<'a>(columns: &'a [ChargeColumn], gaps: &[Gap<'_>]) -> Option<Vec<&'a ChargeColumn>> {
    let combination = |bits: usize| {
        let chosen = columns
            .iter()
            .enumerate()
            .filter(|(at, _)| bits >> at & 1 == 1);
        Vec::from_iter(chosen.map(|(_, column)| column))
    };
    // A column of kWh can come near an amount by chance, so this is stricter than the comparison.
    let misfit = |chosen: &Vec<&ChargeColumn>| {
        let is_off = |gap: &&Gap<'_>| {
            let rest = gap.total - gap.billed - gap.sum(chosen);
            rest.abs() > YUAN.max(gap.total.abs() / 1_000)
        };
        (gaps.iter().filter(is_off).count(), chosen.len())
    };

    // A lease's fee cannot be negative.
    let is_billable = |chosen: &Vec<&ChargeColumn>| gaps.iter().all(|gap| gap.sum(chosen) >= 0);
    let all = (1..1 << columns.len()).map(combination).filter(is_billable);
    let best = all.min_by_key(misfit)?;
    (misfit(&best).0 * 2 < misfit(&Vec::new()).0).then_some(best)
}

/// The price that gives most tenants' amounts in some columns from their kWh.
fn price_per_kwh(columns: &[&ChargeColumn], gaps: &[Gap<'_>]) -> Option<Price> {
    let largest = gaps.iter().max_by_key(|gap| gap.energy_wh)?;
    let exact = largest.sum(columns).checked_div(largest.energy_wh)?;
    let price = (exact + PRICE_STEP / 2) / PRICE_STEP * PRICE_STEP;

    let fits = |gap: &&Gap<'_>| (gap.sum(columns) - price * gap.energy_wh).abs() <= ROUNDING;
    let fitting = gaps.iter().filter(fits).count();
    (fitting > 1 && fitting * 2 > gaps.len()).then_some(Price(price.try_into().ok()?))
}

impl<'a> Gap<'a> {
    fn of(name: &'a str, sheet: ComparedFigures, draft: ComparedFigures) -> Option<Gap<'a>> {
        Some(Gap {
            name,
            total: sheet.amount?,
            billed: draft.amount?,
            energy_wh: sheet.energy.unwrap_or(0),
        })
    }

    fn sum(&self, columns: &[&ChargeColumn]) -> i128 {
        columns
            .iter()
            .filter_map(|column| column.amounts.get(self.name))
            .sum()
    }
}
