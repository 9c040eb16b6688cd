//! The utility's bill to the park, or its correction.

use super::checked::Submission;
use super::task::command;
use crate::plan::utility_bill::{UtilityBillRequest, facts, item_labels, late_reason, record};
use tr::tr;
use wattle_client::api::BillingStatus;
use wattle_formats::bill::{LineKind, Note};
use wattle_formats::billing::UtilityBill;
use wattle_market::units::Money;
use wattle_words::shown;

use super::{CheckedForm, Form, Input, InputKind, frozen, input_text, kwh, rejected, text, yuan};
use crate::checklist::Month;
use crate::{Fields, Park, Records, utility_bill};

#[allow(deprecated)]
pub use super::compat::utility_bill_form as form;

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
        ..Form::default()
    };
    if !month.takes_utility_bill(park) {
        form.facts = old.map(facts).unwrap_or_default();
        form.note = Some(match month.unclosed {
            _ if month.is_frozen() => frozen(),
            Some(_) => tr!("Enter the bill once the month has ended."),
            None => tr!("Enter the bill once the month has closed."),
        });
        return form.into();
    }

    let main = month
        .unclosed
        .map(|it| [it.imported, it.exported])
        .or(month.closed.map(|it| [it.imported, it.exported]));
    let [imported, exported] = main
        .unwrap_or_default()
        .map(|it| it.map(|it| tr!("Main meter: {}", shown::kwh(it.0.into()))));
    let lines = utility_bill::items(status, month.month);

    // A form that has waited since version 0.4 states the amount net of the payment for exports.
    let amount = match fields.get("amount") {
        Some(_) => Input::new("amount", InputKind::Signed, tr!("Amount payable, CNY")),
        None => Input::new("purchases", InputKind::Number, tr!("Purchases, CNY"))
            .value(old.map(|it| input_text(it.amount.0.saturating_add(lines.exports.0), 9)))
            .hint(Some(tr!(
                "As printed, with VAT and all charges, before any payment for exports."
            ))),
    };
    form.inputs = vec![
        Input::hidden("form", "utility-bill"),
        Input::hidden("month", month.month),
        Input::new(
            "reference",
            InputKind::Text,
            tr!("Number of the utility bill"),
        )
        .value(old.map(|it| &it.reference)),
        Input::new("imported", InputKind::Number, tr!("Imported energy, kWh"))
            .value(old.map(|it| input_text(it.imported.0, 3)))
            .hint(imported),
        amount,
        Input::new("exported", InputKind::Number, tr!("Exported energy, kWh"))
            .optional()
            .value(old.map(|it| input_text(it.exported.0, 3)))
            .hint(exported),
    ];
    for ((name, label), amount) in ITEMS
        .into_iter()
        .zip(item_labels())
        .zip([lines.power_factor, lines.overrun, lines.exports])
        .rev()
    {
        form.inputs.push(
            Input::new(name, InputKind::Signed, label)
                .optional()
                .value((amount.0 != 0).then(|| input_text(amount.0, 9))),
        );
    }

    let mut formulas = park
        .registry
        .leases()
        .into_iter()
        .flat_map(|it| &it.average_prices);
    let energy_charge = Input::new(
        "energy_charge",
        InputKind::Number,
        tr!("Charges for energy, CNY"),
    )
    .optional();
    form.inputs.extend(
        formulas
            .any(|it| it.is_energy_only)
            .then_some(energy_charge),
    );
    form.inputs.extend(old.map(|_| Input::reason()));

    form.submit(fields, (park, records), |form, records| {
        plan(form, month, status, park, records)
    })
}

fn plan(
    form: &Form,
    stage: Month<'_>,
    status: &BillingStatus,
    park: Park<'_>,
    records: &mut dyn Records,
) -> Result<Submission, String> {
    let net = form.optional("amount", yuan)?;
    let bill = UtilityBill {
        imported: form.required("imported", kwh)?,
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
    request.reason = stage
        .utility_bill()
        .map(|_| form.required("reason", text))
        .transpose()?;
    request.energy_charge = form.optional("energy_charge", yuan)?;

    let mut plan = record(&request, status, park, records);
    let reason = request.reason.clone().unwrap_or_else(late_reason);
    let calculated = request
        .correction(records)
        .and_then(|it| records.correction(&it, &reason));
    // A bill that cannot be recalculated is recorded all the same.
    let calculated = calculated
        .and_then(Result::ok)
        .filter(|it| it.notes.iter().any(is_more_than_refund));
    let Some(calculated) = calculated else {
        return Ok(plan.into());
    };

    plan.append(calculated.plan);

    let bill = &request.bill;
    let money = |it: Money| input_text(it.0, 9);
    let mut flags = vec![
        ("month", request.month.to_string()),
        ("imported", format!("{}Wh", bill.imported.0)),
        ("exported", format!("{}Wh", bill.exported.0)),
        ("amount", money(bill.amount)),
        ("reference", bill.reference.clone()),
        ("reason", reason),
        ("replace", "new".to_owned()),
    ];
    let items = request.items.into_iter().chain([request.energy_charge]);
    let items = ["power-factor", "overrun", "exports", "energy-charge"]
        .into_iter()
        .zip(items);
    flags.extend(items.filter_map(|(name, amount)| Some((name, money(amount?)))));
    Ok(command(plan, "treasurer bill record", &flags))
}

/// The ledger recalculates the resale cap's refunds by itself.
fn is_more_than_refund(note: &Note) -> bool {
    note.lines.iter().any(|it| it.kind != LineKind::CapRefund)
}
