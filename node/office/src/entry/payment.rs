//! A payment that is on no bank statement, such as cash.

use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::registration::Role;
use wattle_reports::account::Customer;
use wattle_reports::payment::{self, Date};
use wattle_reports::receivables::Receivable;
use wattle_words::shown;

use super::{Form, Input, InputKind, Review, text, yuan};
use crate::bank::TYPING_DELAY_DAYS;
use crate::{Fields, Park, Records};

/// The form.
pub fn form(
    customers: &[Customer],
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> Form {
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
    .submit(fields, |form| {
        let find = |id: &str| {
            customers
                .iter()
                .find(|it| it.id.to_string() == id)
                .ok_or_else(|| tr!("Choose…"))
        };
        let (customer, amount) = (
            form.required("participant", find)?,
            form.required("amount", yuan)?,
        );
        let (date, number) = (
            form.required("date", str::parse::<Date>)?,
            form.required("reference", text)?,
        );
        if date > park.today() {
            return Err(tr!("the value date {} is in the future", date));
        }
        let owed = Receivable::of(customer, park.today()).outstanding;
        let facts = vec![
            (tr!("Tenant"), customer.party.legal_name.clone()),
            (tr!("Amount"), shown::amount(amount)),
            (tr!("Date"), date.to_string()),
            (tr!("Transaction or receipt number"), number.clone()),
            (tr!("Unpaid bills"), shown::money(owed)),
        ];
        let mut review = Review {
            facts,
            ..Review::default()
        };
        for other in customers {
            for it in other.payments().filter(|it| it.is_effective()) {
                let is_similar = other.id == customer.id
                    && it.amount == amount
                    && it.date.since(date).abs() <= TYPING_DELAY_DAYS;
                match (is_similar, it.reference == number) {
                    (true, true) => return Err(tr!("This payment is already recorded.")),
                    (false, false) => {}
                    _ => review.doubts.push(tr!(
                        "A similar payment is recorded: {0}, {1} on {2}, number {3}.",
                        other.name,
                        shown::amount(it.amount),
                        it.date,
                        it.reference
                    )),
                }
            }
        }
        let reference = payment::reference(&number, Some(date));
        review.add(
            Role::Treasurer,
            Action::Deposit {
                participant: customer.id,
                amount,
                reference,
            },
            records,
        )?;
        Ok(review)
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
