//! The utility's bill to the park, or its correction.

mod choices;
mod lines;

use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::BillingStatus;
use wattle_formats::bill::{LineKind, Note};
use wattle_formats::billing::UtilityBill;
use wattle_formats::event::Action;
use wattle_market::units::WattHours;
use wattle_words::shown;

use super::checked::Submission;
use super::task::in_terminal;
use super::{
    CheckedForm, Form, Input, InputKind, TerminalWork, frozen, input_text, kwh, rejected, text,
    yuan,
};
use crate::checklist::Month;
use crate::plan::utility_bill::{UtilityBillRequest, facts, item_labels, late_reason};
use crate::plan::{Refusal, pass_on, utility_lines};
use crate::{Fields, Park, Records, utility_bill};
pub(super) use choices::waiting_choices;
pub use lines::band_fields;

/// The field names of a bill's optional items.
const ITEMS: [&str; 3] = ["power_factor", "overrun", "exports"];

/// The form. If a bill is recorded, it replaces that bill.
pub fn check(
    month: Month<'_>,
    status: &BillingStatus,
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> CheckedForm {
    let old = month.utility_bill();
    let mut form = Form {
        title: tr!("Utility bill"),
        subject: month.month.to_string(),
        inputs: vec![
            Input::hidden("form", "utility-bill"),
            Input::hidden("month", month.month),
        ],
        ..Form::default()
    };
    if !month.takes_utility_bill(park) {
        return of_frozen_month(form, month, status, fields, park, records);
    }

    let has_lines = park.registry.leases().is_some();
    form.inputs.extend(totals(month, status, fields, has_lines));
    let mut formulas = park
        .registry
        .leases()
        .into_iter()
        .flat_map(|it| &it.average_prices);
    if formulas.any(|it| it.is_energy_only) {
        let label = tr!("Charges for energy, CNY");
        form.inputs
            .push(Input::new("energy_charge", InputKind::Number, label).optional());
    }

    let [power_factor, overrun, exports] = items(month, status);
    if has_lines {
        form.inputs.extend(lines::inputs(
            month.month,
            utility_lines::latest(month.month, park),
            park,
        ));
    }
    form.inputs.extend([power_factor, overrun]);
    form.inputs
        .extend(has_lines.then(|| lines::remainder_input(month.month, park)));

    form.inputs.push(Input::heading(tr!("Exports")));
    form.inputs.extend([exported(month), exports]);
    if has_lines {
        form.inputs.push(lines::no_export_input(month.month, park));
        form.inputs.extend(choices::offered(month, park));
    }
    form.inputs.extend(old.map(|_| Input::reason().optional()));

    form.submit(fields, (park, records), |form, records| {
        let request = request(form, fields, month, park)?;
        plan(request, form, status, park, records)
    })
}

/// Gives a command's request the lines and choices of the form, with some of its fields filled in.
/// The others keep what the month has recorded, and the choices of the month before. The field
/// `common` stands for all common areas.
///
/// # Errors
/// If the form would not accept the values.
pub fn fill(
    request: &mut UtilityBillRequest,
    given: &BTreeMap<String, String>,
    park: Park<'_>,
) -> Result<(), Refusal> {
    let month = request.month;
    let recorded = utility_lines::recorded(month, park);
    let filled = |mut inputs: Vec<Input>| {
        let mut is_given = false;
        for input in &mut inputs {
            let name = input.name.trim_end_matches(|it: char| it.is_ascii_digit());
            if let Some(value) = given.get(name) {
                input.value.clone_from(value);
                is_given = true;
            }
        }
        is_given.then_some(Form {
            inputs,
            ..Form::default()
        })
    };

    let mut inputs = lines::inputs(month, Some(&recorded), park);
    inputs.extend([
        lines::remainder_input(month, park),
        lines::no_export_input(month, park),
    ]);
    if let Some(form) = filled(inputs) {
        let mut lines = lines::of(&form, month, park)?;
        lines.adjustments = recorded.adjustments;
        lines.surcharge = recorded.surcharge;
        lines.bills_remainder = recorded.bills_remainder;
        request.lines = (lines != recorded).then_some(lines);
    }
    if let Some(form) = filled(choices::inputs(month, park)) {
        let fields = Fields::default().with(choices::HAS_CHOICES, 1);
        request.pass_on = choices::of(&form, &fields, month, park)?;
    }
    Ok(())
}

/// A month that takes no bill from a browser can still get the lines of the one that it has.
fn of_frozen_month(
    mut form: Form,
    month: Month<'_>,
    status: &BillingStatus,
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> CheckedForm {
    let recorded = utility_lines::recorded(month.month, park);
    let old = month.utility_bill();
    form.facts = old.map(|it| facts(it, &recorded)).unwrap_or_default();
    form.note = Some(match month.unclosed {
        _ if month.is_frozen() => frozen(),
        Some(_) => tr!("Enter the bill once the month has ended."),
        None => tr!("Enter the bill once the month has closed."),
    });
    let Some(bill) = old.filter(|_| park.registry.leases().is_some()) else {
        form.inputs.clear();
        return form.into();
    };

    form.note = Some(tr!(
        "This month is approved, so these lines change no bill. The regulator sees them as a \
         later change."
    ));
    form.inputs.extend(lines::inputs(
        month.month,
        utility_lines::latest(month.month, park),
        park,
    ));
    form.inputs.push(lines::remainder_input(month.month, park));
    form.inputs.push(lines::no_export_input(month.month, park));
    form.submit(fields, (park, records), |form, records| {
        let mut request = UtilityBillRequest::new(month.month, bill.clone());
        request.lines = Some(lines::of(form, month.month, park)?);
        let planned = pass_on::follow_up(&request, status, park, records);
        let plan = planned.map_err(|it| it.page_text())?.plan;
        Some(plan)
            .filter(|it| !it.actions.is_empty())
            .ok_or_else(|| tr!("There is nothing new to record."))
    })
}

/// The main meter's import and export, as hints.
fn main_meter(month: Month<'_>) -> [Option<String>; 2] {
    let main = month
        .unclosed
        .map(|it| [it.imported, it.exported])
        .or(month.closed.map(|it| [it.imported, it.exported]));
    main.unwrap_or_default()
        .map(|energies| energies.map(|it| tr!("Main meter: {}", shown::kwh(it.0.into()))))
}

fn totals(
    month: Month<'_>,
    status: &BillingStatus,
    fields: &Fields,
    has_lines: bool,
) -> [Input; 3] {
    let old = month.utility_bill();
    let exports = utility_bill::items(status, month.month).exports;
    let reference = Input::new(
        "reference",
        InputKind::Text,
        tr!("Number of the utility bill"),
    );

    // A form that has waited since version 0.4 states the amount net of the payment for exports.
    let amount = match fields.get("amount") {
        Some(_) => Input::new("amount", InputKind::Signed, tr!("Amount payable, CNY")),
        None => Input::new("purchases", InputKind::Number, tr!("Purchases, CNY"))
            .value(old.map(|it| input_text(it.amount.0.saturating_add(exports.0), 9)))
            .hint(Some(tr!(
                "As printed, with VAT and all charges, before any payment for exports."
            ))),
    };

    let [main, _] = main_meter(month);
    let sum = has_lines.then(|| tr!("If empty, it is the sum of the bands below."));
    let imported = Input {
        is_required: !has_lines,
        ..Input::new("imported", InputKind::Number, tr!("Imported energy, kWh"))
            .value(old.map(|it| input_text(it.imported.0, 3)))
            .hint(Some(Vec::from_iter(sum.into_iter().chain(main)).join(" ")))
    };
    [
        reference.value(old.map(|it| &it.reference)),
        amount,
        imported,
    ]
}

fn exported(month: Month<'_>) -> Input {
    let old = month.utility_bill().map(|it| it.exported.0);
    let [_, main] = main_meter(month);
    Input::new("exported", InputKind::Number, tr!("Exported energy, kWh"))
        .optional()
        .value(old.filter(|it| *it > 0).map(|it| input_text(it, 3)))
        .hint(main)
}

/// The inputs of [`ITEMS`].
fn items(month: Month<'_>, status: &BillingStatus) -> [Input; 3] {
    let old = utility_bill::items(status, month.month);
    let amounts = [old.power_factor, old.overrun, old.exports];
    let labels = item_labels();
    [0, 1, 2].map(|at| {
        Input::new(ITEMS[at], InputKind::Signed, labels[at].clone())
            .optional()
            .value((amounts[at].0 != 0).then(|| input_text(amounts[at].0, 9)))
    })
}

fn request(
    form: &Form,
    fields: &Fields,
    stage: Month<'_>,
    park: Park<'_>,
) -> Result<UtilityBillRequest, String> {
    let lines = lines::of(form, stage.month, park)?;
    let sum = lines
        .energies
        .map(|all| WattHours(all.iter().fold(0, |sum: i64, it| sum.saturating_add(it.0))));
    let imported = match form.optional("imported", kwh)?.or(sum) {
        Some(imported) => imported,
        None => form.required("imported", kwh)?,
    };

    let net = form.optional("amount", yuan)?;
    let bill = UtilityBill {
        imported,
        exported: form.optional("exported", kwh)?.unwrap_or_default(),
        amount: net.unwrap_or_default(),
        reference: form.required("reference", text)?,
    };

    let mut request = UtilityBillRequest::new(stage.month, bill);
    // The form shows the recorded items, so an empty field clears one.
    for (name, item) in ITEMS.into_iter().zip(&mut request.items) {
        *item = Some(form.optional(name, yuan)?.unwrap_or_default());
    }
    if net.is_none() {
        request.set_purchases(form.required("purchases", yuan)?);
    }
    request.bill.check().map_err(rejected)?;
    request.energy_charge = form.optional("energy_charge", yuan)?;
    request.lines = Some(lines);
    request.pass_on = choices::of(form, fields, stage.month, park)?;
    Ok(request)
}

fn plan(
    mut request: UtilityBillRequest,
    form: &Form,
    status: &BillingStatus,
    park: Park<'_>,
    records: &mut dyn Records,
) -> Result<Submission, String> {
    let is_replaced = crate::plan::utility_bill::recorded(request.month, status, records).is_some();
    request.reason = form.optional("reason", text)?;
    let planned = pass_on::enter(&request, status, park, records).map_err(|it| it.page_text())?;
    let later = choices::later_part(&request, &planned);
    let mut plan = planned.plan;

    let mut actions = plan.actions.iter();
    if is_replaced && actions.any(|it| matches!(it, Action::RecordUtilityBill { .. })) {
        form.required("reason", text)?;
    }

    let reason = request.reason.clone().unwrap_or_else(late_reason);
    let calculated = request
        .correction(records)
        .and_then(|it| records.correction(&it, &reason));
    // A bill that cannot be recalculated is recorded all the same.
    let calculated = calculated
        .and_then(Result::ok)
        .filter(|it| it.notes.iter().any(is_more_than_refund));
    let Some(calculated) = calculated else {
        return Ok(Submission {
            later,
            ..plan.into()
        });
    };

    plan.append(calculated.plan);
    Ok(in_terminal(
        plan,
        TerminalWork::UtilityBill(Box::new(request)),
    ))
}

/// The ledger recalculates the resale cap's refunds by itself.
fn is_more_than_refund(note: &Note) -> bool {
    note.lines.iter().any(|it| it.kind != LineKind::CapRefund)
}
