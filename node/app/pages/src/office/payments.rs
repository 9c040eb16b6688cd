//! The bank statement upload, and all payments and payouts.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use maud::{Html, html};
use tr::tr;
use wattle_formats::browser::UnconfirmedDeposit;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;
use wattle_office::Records;
use wattle_office::plan::Plan;
use wattle_office::plan::payment::reversal;
use wattle_office::review::review;
use wattle_office::{Fields, Park};
use wattle_reports::account::Customer;
use wattle_reports::payment::{self};
use wattle_words::date::Date;
use wattle_words::shown;

use super::{listing, name, saved, upload};
use crate::frame::Content;
use crate::sign::Sign;
use crate::ui::{self, Icon, Tone};

struct PaymentRow<'a> {
    entry: u64,
    participant: ParticipantId,
    date: Date,
    /// Negative for a payout.
    amount: Money,
    number: &'a str,
    is_reversed: bool,
    is_repeated: bool,
    unconfirmed: Option<&'a UnconfirmedDeposit>,
}

/// Lists the payments of `customers`, newest first, and marks the `unconfirmed` ones. Two computers
/// that import at the same moment can both record a payment, so unconfirmed repeats come first.
pub fn list(
    customers: &[Customer],
    unconfirmed: &[UnconfirmedDeposit],
    fields: &Fields,
    records: &dyn Records,
    park: Park<'_>,
) -> Content {
    let mut all = Vec::from_iter(rows(customers, unconfirmed, park).into_values());
    all.sort_by_key(|it| Reverse((it.is_repeated, it.entry)));
    let text = |payment: &PaymentRow<'_>| {
        let tenant = park.name(payment.participant).unwrap_or_default();
        format!("{tenant} {} {}", payment.number, payment.date)
    };
    let list = listing(&all, fields, text, |rows| {
        html! { ul.rows.tasks { @for one in rows { (row(one, records, park)) } } }
    });
    let manual = html! {
        a.button.secondary href="/office/payments/new" { (tr!("Enter a payment")) }
    };
    let subtitle = tr!("Payers are matched by account, name or bill number.");
    let effect = tr!(
        "Unconfirmed payments already settle bills. The treasurer needs to confirm them only \
         before a payout."
    );
    let body = html! {
        (ui::heading(&tr!("Payments"), &subtitle, manual))
        (saved(fields))
        (upload::picker("/office/payments/preview", &tr!("Upload a bank statement")))
        section #deposits {
            div.card-head {
                h2 { (tr!("All payments and payouts")) }
                (ui::badge(Tone::Neutral, &all.len().to_string()))
            }
            @if !unconfirmed.is_empty() { p.soft { (effect) } }
            @if all.is_empty() { (ui::empty(Icon::Wallet, &tr!("No payments are recorded."))) }
            @else { (list) }
        }
    };
    super::page(tr!("Payments"), body)
}

/// The rows by entry. A reversal has none, because it marks the payment that it cancels.
fn rows<'a>(
    customers: &'a [Customer],
    unconfirmed: &'a [UnconfirmedDeposit],
    park: Park<'_>,
) -> BTreeMap<u64, PaymentRow<'a>> {
    let mut all = BTreeMap::new();
    for customer in customers {
        for it in customer.payments().filter(|it| it.reverses.is_none()) {
            let row = PaymentRow {
                entry: it.leaf,
                participant: customer.id,
                date: it.date,
                amount: it.amount,
                number: &it.reference,
                is_reversed: it.reversed,
                is_repeated: false,
                unconfirmed: None,
            };
            all.insert(it.leaf, row);
        }
    }
    let mut seen = BTreeSet::new();
    for it in unconfirmed {
        let (number, date) = payment::split(&it.reference);
        let row = PaymentRow {
            entry: it.entry,
            participant: it.participant,
            date: date.unwrap_or(Date::of(it.time, park.offset())),
            amount: it.amount,
            number,
            is_reversed: false,
            is_repeated: !seen.insert((&it.reference, it.amount)),
            unconfirmed: Some(it),
        };
        all.insert(it.entry, row);
    }
    all
}

fn row(payment: &PaymentRow<'_>, records: &dyn Records, park: Park<'_>) -> Html {
    let tenant = park.name(payment.participant).unwrap_or_default();
    let is_reversible = payment.unconfirmed.is_some_and(|it| !it.traded);
    html! { li data-participant=(payment.participant)
        data-unconfirmed[payment.unconfirmed.is_some()] {
        div {
            b { (name(tenant)) } " "
            @if payment.is_repeated { (ui::badge(Tone::Bad, &tr!("Possible duplicate"))) }
            @else if payment.is_reversed { (ui::badge(Tone::Neutral, &tr!("Reversed"))) }
            @else if payment.unconfirmed.is_some() {
                (ui::badge(Tone::Neutral, &tr!("Unconfirmed")))
            }
            span.soft { (payment.date) " · " (name(payment.number)) }
        }
        b.number { (shown::amount(payment.amount)) }
        @if is_reversible { (reverse(payment, tenant, records, park)) }
    } }
}

fn reverse(payment: &PaymentRow<'_>, tenant: &str, records: &dyn Records, park: Park<'_>) -> Html {
    let action = reversal(
        payment.participant,
        payment.amount,
        payment.entry,
        payment.date,
    );
    let reviewed = review(Plan::of([action]), park, records);
    let reviewed = reviewed.expect("a reversal is no repeated payment");
    Sign::of(&reviewed, tr!("Reverse"), "/office/payments?saved=1")
        .class("secondary small")
        .confirm(tr!(
            "Reverse the payment of {0} by {1}?",
            shown::amount(payment.amount),
            tenant
        ))
        .form()
}
