//! What browsers changed, as the treasurer reads it before a payout and in `wattle sign`.

use tr::tr;
use wattle_client::api::{BrowserChange, ChangeReport, ChangedField, ComparedBill, ComparedMonth};
use wattle_formats::books::CheckCode;
use wattle_formats::record::Record;
use wattle_market::units::Money;
use wattle_reports::reconciliation::{signer_name, title};
use wattle_words::shown;

use crate::Park;
use crate::plan::{Doubt, DoubtCode, Plan};

/// A smaller difference in the payee's favor does not stop a payout.
const DOUBT_MIN: i128 = 500 * Money::YUAN.0 as i128;

/// The title of a month's item.
pub fn item_title(month: &ComparedMonth) -> String {
    tr!(
        "Changes in a browser to {} (sign if they are right)",
        month.month
    )
}

/// Shows a month's item, with the ways to undo its changes, and plans its dismissal.
pub fn dismiss(month: &ComparedMonth, park: Park<'_>) -> Plan {
    let participants = month.bills.iter().map(|it| it.participant).collect();
    let mut plan = Plan::of([Record::of_dismissal(
        month.month,
        month.newest_entry(),
        participants,
    )]);

    let effects = month.bills.iter().filter_map(|it| it.price_effect);
    if let Some(total) = effects
        .map(|it| i128::from(it.0))
        .reduce(|sum, it| sum + it)
    {
        plan.show(tr!("Effect of the changed prices"), effect(total));
    }
    show_checks(month, &mut plan);
    for bill in &month.bills {
        plan.show(
            park.name(bill.participant).unwrap_or_default().to_owned(),
            amounts(bill),
        );
        plan.preview.extend(rows(bill, park));
    }

    let changes = month.bills.iter().flat_map(|it| &it.changes);
    for change in month
        .approval
        .iter()
        .filter(|_| month.is_draft)
        .chain(changes)
    {
        let remedy = remedy(change.field, month);
        if !plan.preview.contains(&remedy) {
            plan.preview.push(remedy);
        }
    }
    plan
}

/// The preview and doubts that a payee's statement adds to a payout.
pub(crate) fn statement(report: &ChangeReport, park: Park<'_>) -> Plan {
    let mut plan = Plan::default();
    for month in &report.months {
        for bill in &month.bills {
            let label = if month.is_draft {
                tr!("Draft bill for {}", month.month)
            } else {
                tr!("Bill for {}", month.month)
            };
            plan.show(label, amounts(bill));
            plan.preview.extend(rows(bill, park));
            plan.doubts.extend(doubt(month, bill));
        }
        show_checks(month, &mut plan);
    }

    if !report.other_changes.is_empty() {
        plan.show(tr!("Other changes"), report.other_changes.len());
        plan.preview
            .extend(report.other_changes.iter().map(|it| row(it, park)));
    }
    plan
}

fn doubt(month: &ComparedMonth, bill: &ComparedBill) -> Option<Doubt> {
    let is_contradicted = month
        .failed_checks
        .iter()
        .any(|it| matches!(it, CheckCode::Losses | CheckCode::PlantYield));
    let is_doubtful = bill.unusual_difference().is_some_and(|it| it <= -DOUBT_MIN)
        || bill.has_unpriced_replacement()
        || bill.usual.is_none() && is_contradicted;

    (is_doubtful && !bill.is_dismissed && !bill.changes.is_empty()).then(|| {
        let text = tr!("After changes in a browser, the bill for {0} is {1}. Compare them with the paper records.", month.month, amounts(bill));
        Doubt::mistake(DoubtCode::PayoutAfterChange, text)
    })
}

fn amounts(bill: &ComparedBill) -> String {
    let amount = shown::amount(bill.amount);
    match bill.usual {
        Some(usual) => tr!("{0} (usually {1})", amount, shown::amount(usual)),
        None => tr!("{} (no earlier bill to compare)", amount),
    }
}

fn show_checks(month: &ComparedMonth, plan: &mut Plan) {
    let codes = month
        .failed_checks
        .iter()
        .map(|it| format!("{} ({})", title(*it), it.name()));
    let bills = month
        .has_failed_bills
        .then(|| tr!("bills against their leases and the price limit"));
    let failed = Vec::from_iter(codes.chain(bills));
    if failed.is_empty() {
        return;
    }

    plan.show(
        tr!("Failed checks of {}", month.month),
        failed.join(&tr!("; ")),
    );
    if let Some(approval) = &month.approval {
        plan.show(label(approval.field), signer_name(&approval.key, true));
    }
}

/// A bill's changes, and what its changed prices did to it.
fn rows(bill: &ComparedBill, park: Park<'_>) -> Vec<(String, String)> {
    let label = format!("  {}", tr!("Effect on this bill"));
    let priced = bill.price_effect.map(|it| (label, effect(it.0.into())));
    let changes = bill.changes.iter().map(|it| row(it, park));
    changes.chain(priced).collect()
}

fn effect(difference: i128) -> String {
    let amount = shown::money(difference.abs());
    if difference < 0 {
        tr!("{} less than at the previous prices", amount)
    } else {
        tr!("{} more than at the previous prices", amount)
    }
}

fn row(change: &BrowserChange, park: Park<'_>) -> (String, String) {
    let values = match (&change.old, &change.new) {
        (None, new) => new.clone(),
        (Some(old), new) => Some(format!("{old} → {}", new.as_deref().unwrap_or("–"))),
    };
    let meter = change.meter.map(|id| {
        let asset = park.setup(id, park.now).asset;
        tr!("Meter {}", asset.unwrap_or_else(|| id.to_string()))
    });
    let from = change
        .from
        .map(|it| park.time(it).trim_end_matches(" 00:00").to_owned());
    let parts = [values, meter, from, Some(signer_name(&change.key, true))];

    let label = match change.field {
        ChangedField::MoveOut if change.is_replacement && change.old.is_none() => {
            tr!("Backdated move-out")
        }
        field => label(field),
    };
    (
        format!("  {label}"),
        Vec::from_iter(parts.into_iter().flatten()).join(" · "),
    )
}

fn label(field: ChangedField) -> String {
    use ChangedField::*;

    match field {
        Reading => tr!("Reading, kWh"),
        CorrectedReading => tr!("Corrected reading, kWh"),
        Energy => tr!("Energy, kWh"),
        Demand => tr!("Maximum demand, kW"),
        NewMeter => tr!("New meter, kWh"),
        Replacement => tr!("Meter replacement, kWh"),
        Ratio => tr!("Transformer ratio"),
        Parent => tr!("Parent meter"),
        MeterSetup => tr!("Meter hours or details"),
        Handover => tr!("Handover between points"),
        MoveIn => tr!("Move-in"),
        MoveOut => tr!("Move-out"),
        LeasePrice => tr!("Lease price, CNY/kWh"),
        DemandPrice => tr!("Demand price, CNY/kW"),
        Fee => tr!("Monthly fee, CNY"),
        Connection => tr!("Connection rating, kW"),
        LossUplift => tr!("Loss uplift"),
        Prices => tr!("Tariff, CNY/kWh"),
        UtilityBill => tr!("Utility bill, CNY"),
        UtilityItems => tr!("Utility's surcharges, CNY"),
        LegalName => tr!("Legal name"),
        TaxId => tr!("Tax ID"),
        Address => tr!("Address and phone"),
        PaymentDays => tr!("Days to pay"),
        Device => tr!("Invited device"),
        Approval => tr!("Approved by"),
        _ => tr!("Change"),
    }
}

/// The same forms correct open and closed months.
fn remedy(field: ChangedField, month: &ComparedMonth) -> (String, String) {
    use ChangedField::*;
    let text = match field {
        Approval => format!("wattle billing withdraw --month {}", month.month),
        Reading | CorrectedReading | Energy | Demand | NewMeter | Replacement => {
            tr!("On the office's Meters page, enter the right reading for the same day.")
        }
        Ratio | Parent | MeterSetup => {
            tr!("Import the tenant list with the right meter details, and replace the values.")
        }
        Handover | MoveIn | MoveOut => {
            tr!("On the tenant's page, open Move out, and correct or cancel it.")
        }
        Prices => tr!("On the office's Prices page, enter the right prices for the same month."),
        UtilityItems | UtilityBill => {
            tr!("On the month's checklist, enter the utility bill again.")
        }
        _ => tr!("On the tenant's page, open Lease, and enter the right terms for the same month."),
    };
    (tr!("To undo"), text)
}
