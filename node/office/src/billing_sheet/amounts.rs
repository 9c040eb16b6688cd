//! The sheet's own amounts, and their comparison with the draft. They never enter the ledger, whose
//! records the regulator reads, because they can include rent.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wattle_client::api::{Draft, DraftMonth};
use wattle_files::sheet::{RowKind, SheetRole};
use wattle_formats::books::Reconciliation;
use wattle_formats::registration::Role;
use wattle_market::interval::LocalMonth;
use wattle_reports::account::Customer;
use wattle_reports::comparison::{ComparedFigures, Comparison};
use wattle_reports::invoice::Bill;

use super::{Conversion, ConvertedRow, RowStatus};
use crate::plan::documents::BillSource;
use crate::plan::shared_energy;
use crate::review::Impact;
use crate::{Park, Records, values};

/// What a sheet says about each tenant's bill.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SheetAmounts {
    /// The month that it bills.
    pub month: LocalMonth,
    /// The sums of each tenant's rows, by registered name.
    tenants: BTreeMap<String, ComparedFigures>,
}

impl SheetAmounts {
    pub(super) fn of(conversion: &Conversion<'_>) -> SheetAmounts {
        let mut tenants = BTreeMap::<String, ComparedFigures>::new();
        for row in &conversion.rows {
            // A row without a name stays open, although somebody may pay for it.
            let is_nameless = row.source.name().is_empty()
                && row.answers.kind.is_none()
                && row.source.get(SheetRole::Register).is_some();
            let name = match row.status {
                _ if is_nameless => tr::tr!("line {}", row.source.line),
                RowStatus::Omitted => continue,
                _ if row.kind != RowKind::Tenant => continue,
                _ => row.tenant.clone(),
            };
            tenants.entry(name).or_default().add_row(figures(row));
        }
        SheetAmounts {
            month: conversion.month(),
            tenants,
        }
    }

    /// The form in which a browser keeps them.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("names and numbers serialize")
    }

    /// Compares them with the month's draft, including its shared energy.
    pub fn compare(
        &self,
        (draft, reconciliation): (&Draft, Option<&Reconciliation>),
        customers: &[Customer],
        park: Park<'_>,
        records: &dyn Records,
    ) -> Comparison {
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

        let month = draft.months.iter().find(|it| it.status.month == self.month);
        if let Some(month) = month.zip(reconciliation) {
            add_pending_share(&mut comparison, month, park, records);
        }
        comparison
    }
}

/// Adds the shared energy that is measured but not signed yet, since approval signs it first.
/// `records` must be able to try a plan.
pub fn add_pending_share(
    comparison: &mut Comparison,
    (draft, reconciliation): (&DraftMonth, &Reconciliation),
    park: Park<'_>,
    records: &dyn Records,
) {
    let trial = shared_energy::outdated(draft, reconciliation, park).and_then(|it| {
        let steps = Vec::from_iter(it.actions.iter().map(|action| (Role::Registrar, action)));
        records.trial(&steps, Impact::Replacement)
    });
    let changes = trial.into_iter().flat_map(|it| it.effect.bills);
    for change in changes.filter(|it| it.month == draft.status.month) {
        comparison.add_shared_energy(
            change.participant,
            i128::from(change.new.0) - i128::from(change.old.0),
        );
    }
}

fn figures(row: &ConvertedRow<'_>) -> ComparedFigures {
    let sum = |role| {
        let amounts = row
            .source
            .all(role)
            .filter_map(|it| values::money_cell(it).ok());
        amounts.map(|it| i128::from(it.0)).reduce(|a, b| a + b)
    };

    let mut figures = ComparedFigures::default();
    figures.amount = sum(SheetRole::Amount).map(|it| it - sum(SheetRole::OtherCharge).unwrap_or(0));
    figures.energy = row.values.energy.map(|it| it.0.into()).or(row.energy);
    figures.energy_charge = sum(SheetRole::EnergyAmount);
    figures.demand = sum(SheetRole::CapacityAmount);
    figures.shared = sum(SheetRole::SharedAmount);
    figures.fee = sum(SheetRole::Fee);
    figures
}
