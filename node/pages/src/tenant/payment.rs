//! What is due, and how to pay it.

use maud::{Markup, html};
use tr::tr;
use wattle_reports::account::Customer;
use wattle_reports::balance::AccountSummary;
use wattle_reports::overview::Dues;
use wattle_words::shown;
use wattle_words::text::one_line;

use super::amount;
use crate::ui::{Tone, notice};

/// The account's main amount with its label, the request for payment and the other figures.
pub(super) fn account(summary: &AccountSummary, head: impl FnOnce(&str) -> Markup) -> Markup {
    let figures = summary.figures();
    let (label, main) = &figures[0];
    html! {
        (head(label))
        (amount(*main))
        @if let Some(request) = summary.request() {
            @let tone = if request.is_late { Tone::Bad } else { Tone::Warn };
            (notice(tone, html! { b { (request.title) } p { (request.text) } }))
        }
        @if figures.len() > 1 { dl.facts { @for (label, value) in &figures[1..] {
            dt { (label) } dd { (shown::money(*value)) }
        } } }
    }
}

pub(super) fn instructions(customer: &Customer, dues: &Dues, is_open: bool) -> Markup {
    let payee = &customer.landlord;
    html! { @if !customer.is_landlord { details.pay open[is_open] {
        summary { (tr!("How to pay")) }
        (payee_details(customer, dues))
        p.soft {
            @if payee.bank_account.is_empty() {
                (tr!("Ask the park office for its bank details.")) " "
            }
            (tr!("A transfer appears here once the office has recorded it."))
        }
    } } }
}

/// Where to pay, and the reference to quote.
pub(crate) fn payee_details(customer: &Customer, dues: &Dues) -> Markup {
    let payee = &customer.landlord;
    let rows = [
        (tr!("Payee"), &payee.legal_name),
        (tr!("Bank"), &payee.bank),
        (tr!("Bank account"), &payee.bank_account),
        (tr!("Payment reference"), &dues.reference),
    ];
    html! { dl.facts { @for (label, value) in rows.iter().filter(|(_, value)| !value.is_empty()) {
        dt { (label) } dd { bdi { (one_line(value)) } }
    } } }
}
