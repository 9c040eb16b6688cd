//! The bank statement upload, and the deposits that the treasurer has not confirmed.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use maud::{Markup, html};
use tr::tr;
use wattle_formats::browser::UnconfirmedDeposit;
use wattle_office::FetchedRecords;
use wattle_office::plan::Plan;
use wattle_office::plan::payment::reversal;
use wattle_office::review::review;
use wattle_office::{Fields, Park};
use wattle_reports::payment::{self, Date};
use wattle_words::shown;

use super::{listing, name, saved, upload};
use crate::frame::Content;
use crate::sign::Sign;
use crate::ui::{self, Icon, Tone};

/// Renders the page. Two computers that import at the same moment can both record a payment, so
/// repeats come first.
pub fn page(deposits: &[UnconfirmedDeposit], fields: &Fields, park: Park<'_>) -> Content {
    let mut seen = BTreeMap::new();
    let mut all: Vec<_> = deposits
        .iter()
        .map(|it| (it, seen.insert((&it.reference, it.amount), ()).is_some()))
        .collect();
    all.sort_by_key(|(it, is_repeated)| Reverse((*is_repeated, it.entry)));
    let list = listing(
        &all,
        fields,
        |(it, _)| {
            format!(
                "{} {}",
                park.name(it.participant).unwrap_or_default(),
                it.reference
            )
        },
        |rows| {
            html! { ul.rows.tasks {
                @for (deposit, is_repeated) in rows { (row(deposit, *is_repeated, park)) }
            } }
        },
    );
    let manual = html! {
        a.button.secondary href="/office/payments/new" { (tr!("Enter a payment")) }
    };
    let subtitle = tr!("Payers are matched by account, name or bill number.");
    let effect = tr!(
        "These payments are already credited, but cannot be paid out until the treasurer \
         confirms them with their own key:"
    );
    let body = html! {
        (ui::heading(&tr!("Payments"), &subtitle, manual))
        (saved(fields))
        (upload::picker("/office/payments/preview", &tr!("Upload a bank statement")))
        section #deposits {
            div.card-head {
                h2 { (tr!("Awaiting the treasurer's confirmation")) }
                (ui::badge(Tone::Neutral, &all.len().to_string()))
            }
            @if all.is_empty() { (ui::empty(Icon::Check, &tr!("All payments are confirmed."))) }
            @else { p.soft { (effect) " " code { "wattle sign" } } (list) }
        }
    };
    super::page(tr!("Payments"), body)
}

fn row(deposit: &UnconfirmedDeposit, is_repeated: bool, park: Park<'_>) -> Markup {
    let UnconfirmedDeposit {
        participant,
        amount,
        entry,
        ..
    } = *deposit;
    let (number, date) = payment::split(&deposit.reference);
    let (date, tenant) = (
        date.unwrap_or(Date::of(deposit.time, park.offset())),
        park.name(participant).unwrap_or_default(),
    );
    let plan = Plan::of([reversal(participant, amount, entry, date)]);
    let reviewed =
        review(plan, park, &FetchedRecords::default()).expect("a reversal is no repeated payment");
    let reverse = Sign::of(&reviewed, tr!("Reverse"), "/office/payments?saved=1")
        .class("secondary small")
        .confirm(tr!(
            "Reverse the payment of {0} by {1}?",
            shown::amount(amount),
            tenant
        ));
    html! { li data-participant=(participant) {
        div {
            b { (name(tenant)) } " "
            @if is_repeated { (ui::badge(Tone::Bad, &tr!("Possible duplicate"))) }
            span.soft { (date) " · " (name(number)) }
        }
        b.number { (shown::amount(amount)) }
        @if !deposit.traded { (reverse.form()) }
    } }
}
