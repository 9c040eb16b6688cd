//! What waits for the registrar's or the treasurer's own key.

use maud::{Markup, html};
use tr::tr;
use wattle_client::api::WaitingRequest;
use wattle_formats::record::{Record, Request};
use wattle_office::Fields;
use wattle_office::entry::Form;

use super::{facts, listing, message, name, saved};
use crate::frame::Content;
use crate::sign::Sign;
use crate::ui::{self, Icon, Tone};

pub(super) const HERE: &str = "/office/waiting";

/// A long tenant list shows only this many of its steps.
const FACTS_MAX: usize = 12;

/// Why a form waits.
pub(super) fn reason() -> String {
    tr!(
        "This browser cannot sign all of this. It takes effect when the registrar or treasurer \
         signs it."
    )
}

/// The requests, and how many deposits and notes wait too. `reopen` reviews a request.
pub fn page(
    all: &[WaitingRequest],
    reopen: &dyn Fn(&Request) -> Form,
    (deposits, notes): (usize, usize),
    fields: &Fields,
) -> Content {
    let subtitle =
        tr!("Whatever could move money needs the registrar's or the treasurer's own key.");
    let cards = |rows: &[&WaitingRequest]| {
        html! { div.cards {
            @for one in rows { (card(one.entry, &reopen(&one.request))) }
        } }
    };
    let others = [
        (
            "/office/payments",
            Icon::Wallet,
            tr!("Awaiting the treasurer's confirmation"),
            deposits,
        ),
        (
            "/office/bills",
            Icon::Bill,
            tr!("Notes awaiting the registrar's countersignature"),
            notes,
        ),
    ];
    let how = tr!("On the computer that has the keys, this command shows each item and signs it:");
    let body = html! {
        (ui::heading(&tr!("To sign"), &subtitle, html! {}))
        (saved(fields))
        @if all.len() + deposits + notes == 0 {
            section { (ui::empty(Icon::Check, &tr!("Nothing is waiting for a signature."))) }
        } @else {
            section {
                p { (how) " " code { "wattle sign" } }
                ul.rows { @for row in &others { @if row.3 > 0 { (super::counter(row)) } } }
            }
        }
        @if !all.is_empty() { (listing(all, fields, |it| it.entry.to_string(), cards)) }
    };
    super::page(tr!("To sign"), body)
}

fn card(entry: u64, form: &Form) -> Markup {
    let withdraw = Sign::plain(
        Record::of_decision(entry, false),
        tr!("Discard"),
        &format!("{HERE}?saved=1"),
    )
    .class("secondary small")
    .confirm(tr!("Discard item {}?", entry));
    html! { section data-request=(entry) {
        div.card-head {
            h2 { (name(&form.title)) } (ui::badge(Tone::Neutral, &tr!("Item {}", entry)))
        }
        @if !form.subject.is_empty() { p { b { (name(&form.subject)) } } }
        @match &form.review {
            Some(Ok(review)) => {
                (facts(&review.facts[..review.facts.len().min(FACTS_MAX)]))
                @if review.facts.len() > FACTS_MAX { p.soft { "…" } }
            }
            Some(Err(problem)) => (message(Tone::Warn, problem)),
            None => {}
        }
        (withdraw.form())
    } }
}
