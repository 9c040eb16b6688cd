//! A payment that is on no bank statement, such as cash.

use tr::tr;
use wattle_reports::account::Customer;
use wattle_words::date::Date;

use super::{CheckedForm, Form, Input, InputKind, text, yuan};
use crate::plan::payment::{PaymentRequest, deposits_numbered, receive};
use crate::{Fields, Park, Records};

/// The form.
pub fn check(
    customers: &[Customer],
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> CheckedForm {
    let mut inputs = vec![
        Input::new(
            "participant",
            InputKind::Choice(tenants(customers)),
            tr!("Tenant"),
        )
        .value(fields.get("participant")),
        Input::new("amount", InputKind::Number, tr!("Amount, CNY")),
        Input::new("date", InputKind::Date, tr!("Date")).value(Some(park.today())),
        Input::new(
            "reference",
            InputKind::Text,
            tr!("Transaction or receipt number"),
        ),
    ];
    let number = fields.get("reference").and_then(|typed| text(typed).ok());
    let earlier_uses = number.map_or_else(Vec::new, |number| deposits_numbered(&number, customers));
    if !earlier_uses.is_empty() {
        let label = tr!("This is a separate transfer with the same number");
        inputs.push(Input::new("again", InputKind::Check, label).optional());
    }

    Form {
        title: tr!("Enter a payment"),
        inputs,
        ..Form::default()
    }
    .submit(fields, (park, records), |form, _| {
        let find = |id: &str| {
            customers
                .iter()
                .find(|it| it.id.to_string() == id)
                .ok_or_else(|| tr!("Choose…"))
        };
        let customer = form.required("participant", find)?;
        let amount = form.required("amount", yuan)?;
        let date = form.required("date", str::parse::<Date>)?;
        let number = form.required("reference", text)?;
        let mut request = PaymentRequest::new(customer.id, amount, &number);
        request.date = Some(date);
        request.earlier_uses = earlier_uses;
        request.is_separate = fields.get("again").is_some();
        receive(&request, park).map_err(|it| it.page_text())
    })
}

/// The IDs and names of those who can pay, by name.
pub fn tenants(customers: &[Customer]) -> Vec<(String, String)> {
    let mut all: Vec<_> = customers
        .iter()
        .filter(|it| !it.is_landlord)
        .map(|it| (it.id.to_string(), it.name.clone()))
        .collect();
    all.sort_by(|a, b| a.1.cmp(&b.1));
    all
}
