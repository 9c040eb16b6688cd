//! The utility's bill to the park, or its correction.

use tr::tr;
use wattle_client::api::BillingStatus;
use wattle_formats::billing::UtilityBill;
use wattle_formats::event::Action;
use wattle_formats::registration::Role;
use wattle_market::units::Money;
use wattle_words::shown;

use super::{Form, Input, InputKind, Review, frozen, kwh, rejected, text, typed, yuan};
use crate::checklist::Month;
use crate::{Fields, Park, Records, utility_bill};

/// The names and labels of a bill's optional items.
fn items() -> [(&'static str, String); 3] {
    [
        ("power_factor", tr!("Power factor adjustment, CNY")),
        ("overrun", tr!("Excess demand charge, CNY")),
        ("exports", tr!("Feed-in revenue, CNY")),
    ]
}

/// The form. If a bill is recorded, it replaces that bill.
pub fn form(
    month: Month<'_>,
    status: &BillingStatus,
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> Form {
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
        return form;
    }
    let main = month
        .unclosed
        .map(|it| [it.imported, it.exported])
        .or(month.closed.map(|it| [it.imported, it.exported]));
    let [imported, exported] = main
        .unwrap_or_default()
        .map(|it| it.map(|it| tr!("Main meter: {}", shown::kwh(it.0.into()))));
    form.inputs = vec![
        Input::hidden("month", month.month),
        Input::new(
            "reference",
            InputKind::Text,
            tr!("Number of the utility bill"),
        )
        .value(old.map(|it| &it.reference)),
        Input::new("imported", InputKind::Number, tr!("Imported energy, kWh"))
            .value(old.map(|it| typed(it.imported.0, 3)))
            .hint(imported),
        Input::new("amount", InputKind::Signed, tr!("Amount payable, CNY"))
            .value(old.map(|it| typed(it.amount.0, 9)))
            .hint(Some(tr!(
                "Including VAT and the items below, after any export credit."
            ))),
        Input::new("exported", InputKind::Number, tr!("Exported energy, kWh"))
            .optional()
            .value(old.map(|it| typed(it.exported.0, 3)))
            .hint(exported),
    ];
    let lines = utility_bill::items(status, month.month);
    for ((name, label), amount) in items()
        .into_iter()
        .zip([lines.power_factor, lines.overrun, lines.exports])
        .rev()
    {
        form.inputs.push(
            Input::new(name, InputKind::Signed, label)
                .optional()
                .value((amount.0 != 0).then(|| typed(amount.0, 9))),
        );
    }
    form.inputs.extend(old.map(|_| Input::reason()));
    form.submit(fields, |form| {
        review(form, month, status.clone(), park, records)
    })
}

fn facts(bill: &UtilityBill) -> Vec<(String, String)> {
    vec![
        (tr!("Number of the utility bill"), bill.reference.clone()),
        (
            tr!("Imported energy, kWh"),
            shown::kwh(bill.imported.0.into()),
        ),
        (
            tr!("Exported energy, kWh"),
            shown::kwh(bill.exported.0.into()),
        ),
        (
            tr!("Amount payable, CNY"),
            shown::yuan(bill.amount.0.into()),
        ),
    ]
}

fn review(
    form: &Form,
    stage: Month<'_>,
    mut status: BillingStatus,
    park: Park<'_>,
    records: &mut dyn Records,
) -> Result<Review, String> {
    let bill = UtilityBill {
        imported: form.required("imported", kwh)?,
        exported: form.optional("exported", kwh)?.unwrap_or_default(),
        amount: form.required("amount", yuan)?,
        reference: form.required("reference", text)?,
    };
    bill.check().map_err(rejected)?;
    let mut review = Review {
        facts: facts(&bill),
        ..Review::default()
    };
    let mut amounts = [Money::ZERO; 3];
    for ((name, label), amount) in items().into_iter().zip(&mut amounts) {
        if let Some(typed) = form.optional(name, yuan)? {
            *amount = typed;
            review.facts.push((label, shown::yuan(typed.0.into())));
        }
    }
    let (month, mut closed) = (stage.month, Vec::from_iter(stage.closed.cloned()));
    if stage.utility_bill().is_some() {
        let reason = form.required("reason", text)?;
        review.add(
            Role::Treasurer,
            Action::ReverseUtilityBill { month, reason },
            records,
        )?;
        status
            .months
            .iter_mut()
            .for_each(|it| it.utility_bill = None);
        closed.iter_mut().for_each(|it| it.bill = None);
    }
    let checked = utility_bill::check((month, &bill), amounts.map(Some), (&status, &closed), park)
        .unwrap_or_default();
    review.doubts = checked.doubts;
    review
        .notes
        .extend(checked.average.into_iter().chain(checked.warnings));
    if checked.lacks_credit {
        review.notes.push(tr!(
            "If the amount is net of an export credit, enter that credit too."
        ));
    }
    for action in checked
        .items
        .into_iter()
        .chain([Action::RecordUtilityBill { month, bill }])
    {
        review.add(Role::Treasurer, action, records)?;
    }
    Ok(review)
}
