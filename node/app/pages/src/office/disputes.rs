//! The list of disputes, in which the office answers them.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::DisputeThread;
use wattle_office::plan::dispute;
use wattle_office::{Fields, Park};
use wattle_reports::usage::month_name;

use super::{listing, name, page, saved};
use crate::dispute::{review, status, thread};
use crate::frame::Content;
use crate::sign;
use crate::tenant::Links;
use crate::ui::heading;

pub(super) const HERE: &str = "/office/disputes";

/// All disputes, with the unanswered and then the newest first.
pub fn list(all: &[DisputeThread], fields: &Fields, park: Park<'_>) -> Content {
    let tenant = |one: &DisputeThread| {
        let mut all = park.registry.participants.iter();
        let own = all.find(|it| it.id == one.dispute.participant);
        own.map(|it| it.name.clone()).unwrap_or_default()
    };
    let mut sorted: Vec<_> = all.iter().rev().collect();
    sorted.sort_by_key(|it| !it.answers.is_empty());
    let cards = |rows: &[&DisputeThread]| html! { @for one in rows { (card(one, &tenant(one))) } };
    let body = html! {
        (heading(&tr!("Disputes"), "", html! {}))
        (saved(fields))
        @if let Some(entry) = fields.parse("dispute") {
            @let plan = dispute::answer(all, entry, fields.get("answer").unwrap_or_default());
            section { (review(plan, &tr!("Send the answer"), &format!("{HERE}?saved=1"))) }
        } @else {
            (listing(sorted, fields, tenant, cards))
        }
    };
    page(tr!("Disputes"), body)
}

pub(super) fn card(one: &DisputeThread, title: &str) -> Html {
    let month = one.dispute.month;
    let entry = one.dispute.event;
    html! { section data-dispute=(entry) {
        div.card-head { h2 { (name(title)) } (status(one)) }
        p { a href=(Links(one.dispute.participant).bill(month)) { (month_name(month)) } }
        (thread(one))
        form.form data-direct action=(HERE) {
            input type="hidden" name="dispute" value=(entry);
            label { (tr!("Answer")) input name="answer" required maxlength="256"; }
            button.secondary { (tr!("Send the answer")) }
            (sign::status())
        }
    } }
}
