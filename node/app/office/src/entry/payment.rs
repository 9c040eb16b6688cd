//! A payment that is on no bank statement, such as cash.

use tr::tr;
use wattle_reports::account::Customer;
use wattle_reports::payment::Date;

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
    let inputs = vec![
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
        (request.date, request.earlier_uses) = (Some(date), deposits_numbered(&number, customers));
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
