//! What waits for the registrar's or the treasurer's own key.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::{ChangeReport, PendingNote, WaitingRequest};
use wattle_formats::record::{Record, Request};
use wattle_office::entry::Form;
use wattle_office::review::Reviewed;
use wattle_office::{Fields, Park, changes};
use wattle_words::shown;

use super::{counter, facts, listing, message, name, saved, sentence};
use crate::frame::Content;
use crate::sign::Sign;
use crate::ui::{self, Icon, Tone};

pub(super) const HERE: &str = "/office/waiting";

/// The value of the field `saved` after a form was only put on this list.
pub(super) const SENT: &str = "waiting";

/// The address that follows such a form.
pub(super) fn after_sending() -> String {
    format!("{HERE}?saved={SENT}")
}

/// Has a script reload the page once one of so many waiting requests is signed.
pub(super) fn watch(requests: usize) -> Html {
    html! { @if requests > 0 { span hidden data-requests=(requests) {} } }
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

/// The items of `wattle sign` that no form has requested.
#[derive(Debug, Default)]
pub struct OtherItems {
    /// The months whose bills a browser has changed.
    pub changes: ChangeReport,
    /// The number of deposits that the treasurer has not confirmed.
    pub deposits: usize,
    /// The number of credit notes that only a browser vouches for.
    pub credits: usize,
    /// The changes that follow from signed inputs.
    pub derived: Vec<String>,
}

/// The requests, and the notes that need a countersignature. `reopen` reviews a request, and
/// `countersign` reviews a note's countersignature if this browser may sign it.
/// `others` has everything else that `wattle sign` shows.
pub fn list(
    all: &[WaitingRequest],
    reopen: &dyn Fn(&Request) -> Form,
    notes: &[PendingNote],
    countersign: &dyn Fn(&PendingNote) -> Option<Reviewed>,
    others: &OtherItems,
    fields: &Fields,
    park: Park<'_>,
) -> Content {
    let rows = notes.iter().map(|it| note(it, countersign(it), park));
    let sections = html! {
        (others.sections(park))
        @if !notes.is_empty() { section #notes {
            h2 { (tr!("Notes awaiting the registrar's countersignature")) }
            ul.rows.tasks { @for row in rows { (row) } }
        } }
    };
    layout(
        all,
        reopen,
        Some(sections).filter(|html| !crate::ui::is_blank(html)),
        fields,
    )
}

impl OtherItems {
    fn sections(&self, park: Park<'_>) -> Html {
        let counters = [
            (
                "/office/payments",
                Icon::Wallet,
                tr!("Deposits to compare with the bank statement"),
                self.deposits,
            ),
            (
                "/office/bills",
                Icon::Bill,
                tr!("Credit notes that a browser signed"),
                self.credits,
            ),
        ];
        let counters = Vec::from_iter(counters.iter().filter(|it| it.3 > 0));
        let pending = tr!("The changes to the bills are still being checked. Reload the page.");

        html! {
            @if self.changes.pending { (message(Tone::Neutral, &pending)) }
            @for month in &self.changes.months { section data-changes=(month.month) {
                div.card-head {
                    h2 { (changes::item_title(month)) }
                    (ui::badge(Tone::Warn, &tr!("Item {}", month.newest_entry())))
                }
                (facts(&changes::dismiss(month, park).preview))
            } }
            @if !self.derived.is_empty() { section #derived {
                h2 { (tr!("Changes that follow from signed inputs")) }
                @for text in &self.derived { p { (sentence(text)) } }
            } }
            @if !counters.is_empty() { section #unconfirmed {
                ul.rows { @for one in counters { (counter(one)) } }
            } }
        }
    }
}

pub(super) fn layout(
    all: &[WaitingRequest],
    reopen: &dyn Fn(&Request) -> Form,
    others: Option<Html>,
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
    let how = tr!(
        "If wattle setup is running, answer in its window. Otherwise, run this on the computer \
         that has the keys:"
    );
    let body = html! {
        (ui::heading(&tr!("To sign"), &subtitle, html! {}))
        (saved(fields))
        (watch(all.len()))
        @if all.is_empty() && others.is_none() {
            section {
                (ui::empty(Icon::Check, &tr!("Nothing is waiting for a signature.")))
                a.button href="/office" { (tr!("Continue")) }
            }
        } @else {
            section { p { (how) " " code { "wattle sign" } } }
            (others.unwrap_or_default())
        }
        @if !all.is_empty() { (listing(all, fields, |it| it.entry.to_string(), cards)) }
    };
    super::page(tr!("To sign"), body)
}

fn card(item: &WaitingRequest, form: &Form) -> Html {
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

fn note(pending: &PendingNote, reviewed: Option<Reviewed>, park: Park<'_>) -> Html {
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
