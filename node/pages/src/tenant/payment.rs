//! What is due, and how to pay it.

use maud::{Markup, html};
use tr::tr;
use wattle_reports::account::Customer;
use wattle_reports::overview::Dues;
use wattle_words::shown;
use wattle_words::text::one_line;

use crate::ui::{Tone, notice};

/// The most urgent request for payment. `shortfall` includes unbilled charges.
pub(super) fn request(dues: &Dues, shortfall: i128) -> Markup {
    let (tone, title, text) = match dues.due {
        Some(due) if dues.overdue > 0 => (
            Tone::Bad,
            tr!("{} is overdue", shown::money(dues.overdue)),
            tr!("Payment was due on {}. Please pay now.", due),
        ),
        _ if shortfall > dues.outstanding => (
            Tone::Bad,
            tr!("Your account is {} in arrears", shown::money(shortfall)),
            tr!("This includes unbilled usage. Please top up."),
        ),
        Some(due) => (
            Tone::Warn,
            tr!("{} is due", shown::money(dues.outstanding)),
            tr!("Please pay by {}.", due),
        ),
        None => return html! {},
    };
    notice(tone, html! { b { (title) } p { (text) } })
}

pub(super) fn instructions(customer: &Customer, dues: &Dues, is_open: bool) -> Markup {
    let payee = &customer.landlord;
    let rows = [
        (tr!("Payee"), &payee.legal_name),
        (tr!("Bank"), &payee.bank),
        (tr!("Bank account"), &payee.bank_account),
        (tr!("Payment reference"), &dues.reference),
    ];
    html! { @if !customer.is_landlord { details.pay open[is_open] {
        summary { (tr!("How to pay")) }
        dl.facts { @for (label, value) in rows.iter().filter(|(_, value)| !value.is_empty()) {
            dt { (label) } dd { bdi { (one_line(value)) } }
        } }
        p.soft {
            @if payee.bank_account.is_empty() {
                (tr!("Ask the park office for its bank details.")) " "
            }
            (tr!("A transfer appears here once the office has recorded it."))
        }
    } } }
}
