//! What waits for the registrar's or the treasurer's own key.

use maud::{Markup, html};
use tr::tr;
use wattle_client::api::{PendingNote, WaitingRequest};
use wattle_formats::record::{Record, Request};
use wattle_office::entry::Form;
use wattle_office::review::Reviewed;
use wattle_office::{Fields, Park};
use wattle_words::shown;

use super::{facts, listing, message, name, saved};
use crate::frame::Content;
use crate::sign::Sign;
use crate::ui::{self, Icon, Tone};

#[allow(deprecated)]
pub use super::compat::waiting_page as page;

pub(super) const HERE: &str = "/office/waiting";

/// The value of the field `saved` after a form was only put on this list.
pub(super) const SENT: &str = "waiting";

/// The address that follows such a form.
pub(super) fn after_sending() -> String {
    format!("{HERE}?saved={SENT}")
}

/// A long tenant list shows only this many of its steps.
const FACTS_MAX: usize = 12;

/// Why a form waits.
pub(super) fn reason() -> String {
    tr!(
        "This browser cannot sign all of this. It takes effect when the registrar or treasurer \
         signs it."
    )
}

/// The requests, and the notes that need a countersignature. `reopen` reviews a request, and
/// `countersign` reviews a note's countersignature if this browser may sign it.
pub fn list(
    all: &[WaitingRequest],
    reopen: &dyn Fn(&Request) -> Form,
    notes: &[PendingNote],
    countersign: &dyn Fn(&PendingNote) -> Option<Reviewed>,
    fields: &Fields,
    park: Park<'_>,
) -> Content {
    let rows = notes.iter().map(|it| note(it, countersign(it), park));
    let rows = html! { @if !notes.is_empty() { section #notes {
        h2 { (tr!("Notes awaiting the registrar's countersignature")) }
        ul.rows.tasks { @for row in rows { (row) } }
    } } };
    layout(all, reopen, (!notes.is_empty()).then_some(rows), fields)
}

pub(super) fn layout(
    all: &[WaitingRequest],
    reopen: &dyn Fn(&Request) -> Form,
    others: Option<Markup>,
    fields: &Fields,
) -> Content {
    let subtitle = tr!(
        "Payouts, bank accounts, keys and large amounts need the registrar's or the treasurer's \
         own key."
    );
    let cards = |rows: &[&WaitingRequest]| {
        html! { div.cards {
            @for one in rows { (card(one, &reopen(&one.request))) }
        } }
    };
    let how = tr!("On the computer that has the keys, this command shows each item and signs it:");
    let body = html! {
        (ui::heading(&tr!("To sign"), &subtitle, html! {}))
        (saved(fields))
        @if all.is_empty() && others.is_none() {
            section { (ui::empty(Icon::Check, &tr!("Nothing is waiting for a signature."))) }
        } @else {
            section { p { (how) " " code { "wattle sign" } } }
            (others.unwrap_or_default())
        }
        @if !all.is_empty() { (listing(all, fields, |it| it.entry.to_string(), cards)) }
    };
    super::page(tr!("To sign"), body)
}

fn card(item: &WaitingRequest, form: &Form) -> Markup {
    let entry = item.entry;
    let needs_key = ["payout", "credit", "utility-bill"].contains(&item.request.form.as_str());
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
        div.actions {
            @if !needs_key && matches!(form.review, Some(Ok(_))) {
                a.button.secondary.small href={ (HERE) "?step=review&item=" (entry) } {
                    (tr!("Try to sign it here"))
                }
            }
            (withdraw.form())
        }
    } }
}

fn note(pending: &PendingNote, reviewed: Option<Reviewed>, park: Park<'_>) -> Markup {
    let note = &pending.note;
    let then = format!("{HERE}?saved=1");
    let sign = reviewed.map(|it| Sign::of(&it, tr!("Countersign"), &then));
    html! { li data-note=(pending.event) {
        div {
            b { (name(park.name(note.participant).unwrap_or_default())) }
            span.soft { (note.month) " · " (name(&note.reason)) }
        }
        b.number { (shown::amount(note.total())) }
        @if let Some(sign) = sign { (sign.class("secondary small").form()) }
    } }
}
