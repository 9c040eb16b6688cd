//! The sheet's own amounts, and their comparison with the draft. They never enter the ledger, whose
//! records the regulator reads, because they can include rent.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::api::Draft;
use wattle_files::sheet::SheetRole;
use wattle_market::interval::LocalMonth;
use wattle_reports::account::Customer;
use wattle_reports::comparison::{ComparedFigures, Comparison};
use wattle_reports::invoice::Bill;

use super::charges::{self, ChargeColumn};
use super::sums::{self, Sums};
use super::{Conversion, ConvertedRow, RowStatus, registers};
use crate::Park;
use crate::plan::documents::BillSource;

/// What a sheet says about each tenant's bill.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SheetAmounts {
    /// The month that it bills.
    pub month: LocalMonth,
    /// The sums of each tenant's rows, by registered name.
    tenants: BTreeMap<String, ComparedFigures>,
    #[serde(default)]
    sums: Sums,
    #[serde(default)]
    charges: Vec<ChargeColumn>,
}

/// Who bears a row's amount.
pub(super) enum Bearer<'a> {
    Tenant(&'a str),
    /// It is knowingly left out.
    Landlord,
    /// Nobody has said who pays it, so it is a difference.
    Undecided,
    /// It is a subtotal, or is not for electricity.
    Unrelated,
}

impl<'a> Bearer<'a> {
    pub(super) fn of(row: &'a ConvertedRow<'_>) -> Bearer<'a> {
        let is_open = row.question.is_some() || row.source.name().is_empty();
        match row.payer() {
            None if row.source.is_unrelated => Bearer::Unrelated,
            None if row.question.is_none() => Bearer::Landlord,
            Some(name) if !is_open || row.problem.is_none() => Bearer::Tenant(name),
            _ => Bearer::Undecided,
        }
    }
}

impl SheetAmounts {
    pub(super) fn of(conversion: &Conversion<'_>) -> SheetAmounts {
        let rent = sums::rent_in_total(conversion);
        let mut tenants = BTreeMap::<String, ComparedFigures>::new();
        let mut left_out = Vec::new();
        let mut charges = ChargeColumn::all(conversion.sheet);

        for row in &conversion.rows {
            let figures = figures(row, &rent, conversion);
            let amount = figures.amount.filter(|amount| *amount != 0);
            match Bearer::of(row) {
                Bearer::Tenant(name) => {
                    charges
                        .iter_mut()
                        .for_each(|column| column.add(name, row.source));
                    tenants.entry(name.to_owned()).or_default().add_row(figures);
                }
                Bearer::Undecided if row.problem.is_some() || amount.is_some() => {
                    let name =
                        format!("{}, {}", tr!("line {}", row.source.line), row.source.name());
                    tenants.insert(name.trim_end_matches(", ").to_owned(), figures);
                }
                Bearer::Landlord => {
                    let name = if row.source.is_continued {
                        super::payers::separate_name(row.source)
                    } else {
                        row.source.name().to_owned()
                    };
                    left_out.extend(amount.map(|amount| (name, amount)));
                }
                Bearer::Undecided | Bearer::Unrelated => {}
            }
        }

        SheetAmounts {
            month: conversion.month(),
            tenants,
            sums: Sums::of(conversion, &rent, left_out),
            charges,
        }
    }

    /// The form in which a browser keeps them.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("names and numbers serialize")
    }

    /// Compares them with the month's draft.
    pub fn compare(&self, draft: &Draft, customers: &[Customer], park: Park<'_>) -> Comparison {
        let bill = |customer: &Customer| -> Option<Bill> {
            BillSource::select(customer, self.month, Some(draft), park)?.bill(None, park)
        };
        let mut rows = self.tenants.clone();
        let tenants = customers.iter().filter(|it| !it.is_landlord);
        let tenants = Vec::from_iter(
            tenants.map(|it| (it.id, &it.name[..], rows.remove(&it.name), bill(it))),
        );
        let mut comparison = Comparison::new(self.month, tenants);
        for (name, figures) in rows {
            comparison.add_unregistered(name, figures);
        }

        charges::offer(&self.charges, &mut comparison);
        self.sums.report(&mut comparison);
        comparison
    }
}

/// `rent` has the columns that are subtracted from the total.
fn figures(row: &ConvertedRow<'_>, rent: &[usize], conversion: &Conversion<'_>) -> ComparedFigures {
    let sum = |role| sums::of_role(row.source, role);
    let period = &conversion.period;
    let since = row.point.map(|point| point.from).or(row.answers.from);

    ComparedFigures {
        amount: sum(SheetRole::Amount).map(|total| total - sums::of_columns(row.source, rent)),
        energy: row.values.energy.map(|it| it.0.into()).or(row.energy),
        energy_charge: sum(SheetRole::EnergyAmount),
        demand: sum(SheetRole::CapacityAmount),
        shared: sum(SheetRole::SharedAmount),
        fee: sum(SheetRole::Fee),
        has_no_price: row.values.price.is_none() && row.source.band_prices.is_empty(),
        is_prorated: row.status == RowStatus::Former
            || since.is_some_and(|since| period.first < since)
            || registers::closing_time(row, period, conversion.park) < period.read_at,
    }
}
