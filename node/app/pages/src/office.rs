//! The billing office's pages, and the parts that they share.

pub mod bills;
pub mod checklist;
mod corrections;
pub mod disputes;
pub mod draft;
pub mod entry;
pub mod meters;
pub mod payments;
mod reconciliation;
pub mod reminders;
pub mod round;
pub mod settings;
pub mod tenant;
pub mod tenants;
pub mod upload;
pub mod waiting;
mod warnings;
pub mod year;

use std::fmt::Display;

use maud::{Html, html};
use tr::tr;
use wattle_formats::registration::MeterId;
use wattle_office::review::Effect;
use wattle_office::{Fields, Park};
use wattle_words::amount::plain;
use wattle_words::shown;
use wattle_words::text::one_line;

use crate::asset::Asset;
use crate::frame::Content;
use crate::ui::{self, Icon, Tone};

pub(crate) const STYLE: Asset = Asset {
    name: "office.css",
    media: "text/css; charset=utf-8",
    text: include_str!("../assets/office.css"),
};
pub(crate) const SCRIPT: Asset = Asset {
    name: "office.js",
    media: "text/javascript; charset=utf-8",
    text: include_str!("../assets/office.js"),
};

/// The address of the forms that change tenants, leases and meters.
const TASK: &str = "/office/tenants/task";

/// Rows on one page of a list.
const PAGE_ROWS: usize = 50;

fn page(title: String, body: Html) -> Content {
    let body = html! {
        link rel="stylesheet" href=(STYLE.address());
        script src=(SCRIPT.address()) defer {}
        div.office { (body) }
        label #calculating hidden role="status" {
            (tr!("Calculating the bills…"))
            progress max="100" {}
        }
    };
    Content { title, body }
}

/// Confirms the submission that led to this page.
fn saved(fields: &Fields) -> Html {
    let Some(outcome) = fields.get("saved") else {
        return html! {};
    };
    let (tone, text) = match outcome {
        waiting::SENT => (
            Tone::Warn,
            tr!(
                "Sent for signature. What waits under “To sign” is not in effect yet. If wattle \
                 setup is running, answer in its window."
            ),
        ),
        _ => (Tone::Good, tr!("Saved to the ledger.")),
    };
    html! { div data-saved=(outcome) role="status" { (ui::notice(tone, html! { (text) })) } }
}

/// A text that may begin with a participant's name.
fn name(text: &str) -> Html {
    html! { bdi { (with_landlord(&one_line(text))) } }
}

/// Only commands need the landlord's registered name.
fn with_landlord(text: &str) -> String {
    text.replace("park-operator", &tr!("Landlord"))
}

/// Names a meter in a text by the number that the office knows it by, instead of its ID.
fn with_meter_number(text: String, meter: Option<MeterId>, park: Park<'_>) -> String {
    let number = meter.and_then(|id| Some((id, park.installed(id)?.setup(park.now).asset?)));
    let Some((id, number)) = number else {
        return text;
    };
    let named = |it: &dyn Display| [tr!("meter {}", it), tr!("Meter {}", it)];
    let names = named(&id).into_iter().zip(named(&number));
    let mut found = names.filter(|it| text.contains(&it.0));
    found
        .next()
        .map(|(old, new)| text.replacen(&old, &new, 1))
        .unwrap_or(text.clone())
}

/// The first item of a kind, with the others of that kind folded beneath it.
fn grouped(items: &[Html]) -> Html {
    html! { @if let [first, rest @ ..] = items {
        (first)
        @if !rest.is_empty() { li.more { details {
            summary { (tr!("Show {} more of this kind", rest.len())) }
            ul.rows { @for item in rest { (item) } }
        } } }
    } }
}

/// Adapts a message that the commands share. It gets a capital letter, and loses its hints for the
/// command line, which are always in parentheses.
pub(crate) fn sentence(text: &str) -> String {
    let mut text = with_landlord(&one_line(text));
    for opening in [" (--", " (wattle ", "（--", "（wattle "] {
        while let Some((before, hint)) = text.split_once(opening)
            && let Some((_, after)) = hint.split_once([')', '）'])
        {
            text = format!("{before}{after}");
        }
    }
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    text
}

pub(crate) fn message(tone: Tone, text: &str) -> Html {
    ui::notice(tone, html! { (sentence(text)) })
}

fn facts(rows: &[(String, String)]) -> Html {
    html! { @if !rows.is_empty() { dl.facts { @for (label, value) in rows {
        dt { (sentence(label)) } dd { (name(value)) }
    } } } }
}

/// The effect of a plan on the bills. A long list is folded.
fn effect(effect: &Effect) -> Html {
    const ROWS_VISIBLE: usize = 12;
    let rows = effect.rows();
    let row =
        |(label, value): &(String, String)| html! { dt { (name(label)) } dd { (name(value)) } };
    let (first, rest) = rows.split_at(rows.len().min(ROWS_VISIBLE));
    html! { @if !rows.is_empty() { div data-effect {
        h3 { (Effect::heading()) }
        dl.facts { @for one in first { (row(one)) } }
        @if !rest.is_empty() { details {
            summary { (tr!("Show {0} of {1}", rows.len(), rows.len())) }
            dl.facts { @for one in rest { (row(one)) } }
        } }
    } } }
}

fn amount(symbol: Icon, color: &str, label: &str, nano: i128) -> Html {
    ui::stat(symbol, color, label, &shown::yuan(nano), &tr!("CNY"), "")
}

/// A link with a count, as an item of `ul.rows`.
fn counter((address, symbol, label, count): &(&str, Icon, String, usize)) -> Html {
    let tone = if *count > 0 {
        Tone::Warn
    } else {
        Tone::Neutral
    };
    html! { li { a href=(address) {
        (ui::icon(*symbol)) div { (label) }
        (ui::badge(tone, &count.to_string())) (ui::icon(Icon::Right))
    } } }
}

/// A choice of views, each with its address, its label and whether it is shown.
fn segments(title: &str, views: &[(String, String, bool)]) -> Html {
    html! { nav.segments aria-label=(title) { @for (address, label, is_shown) in views {
        a href=(address) aria-current=[is_shown.then_some("page")] { (label) }
    } } }
}

fn hidden(fields: &Fields) -> Html {
    html! { @for (name, value) in fields.prefixed("") {
        input type="hidden" name=(name) value=(value);
    } }
}

/// List items, of which all but the first few are folded.
fn collapsible_list(items: &[Html], shown: usize) -> Html {
    let (first, rest) = items.split_at(shown.min(items.len()));
    html! {
        ul.rows { @for item in first { (item) } }
        @if !rest.is_empty() { details {
            summary { (tr!("Show {} more", rest.len())) }
            ul.rows { @for item in rest { (item) } }
        } }
    }
}

/// The rows whose `text` contains the field `q`. Each line after the first is an identifier, and an
/// exact match of one excludes the partial matches.
fn matching<'a, T: 'a>(
    all: impl IntoIterator<Item = &'a T>,
    fields: &Fields,
    text: impl Fn(&T) -> String,
) -> Vec<&'a T> {
    let folded = |text: &str| plain(text).to_lowercase();
    let Some(wanted) = fields.get("q").map(folded) else {
        return all.into_iter().collect();
    };
    let containing = all
        .into_iter()
        .filter(|row| folded(&text(row)).contains(&wanted));
    let is_exact = |row: &&T| text(row).lines().skip(1).any(|line| folded(line) == wanted);
    let (exact, others): (Vec<_>, Vec<_>) = containing.partition(is_exact);
    if exact.is_empty() { others } else { exact }
}

/// One page of a list, with a search over each row's `text`.
fn listing<'a, T: 'a>(
    all: impl IntoIterator<Item = &'a T>,
    fields: &Fields,
    text: impl Fn(&T) -> String,
    render: impl FnOnce(&[&T]) -> Html,
) -> Html {
    let wanted = fields.get("q");
    let rows = matching(all, fields, text);
    let pages = rows.len().div_ceil(PAGE_ROWS).max(1);
    let current = fields.parse("page").unwrap_or(1).clamp(1, pages);
    let kept = fields.clone().with("saved", "").with("page", "");
    let to = |page: usize| kept.clone().with("page", page).address("");
    let hint = tr!("Name or number");
    html! {
        @if wanted.is_some() || rows.len() > 10 { form.search role="search" {
            (hidden(&kept.clone().with("q", "")))
            input type="search" name="q" value=[fields.get("q")] placeholder=(hint)
                aria-label=(hint);
            button.secondary { (tr!("Search")) }
        } }
        @match rows.chunks(PAGE_ROWS).nth(current - 1) {
            Some(rows) => (render(rows)),
            None => (ui::empty(Icon::Info, &tr!("Nothing was found."))),
        }
        @if pages > 1 { div.actions.pager {
            @if current > 1 {
                a.button.secondary.small rel="prev" href=(to(current - 1)) {
                    (tr!("Previous page"))
                }
            }
            span.soft { (tr!("Page {0} of {1}", current, pages)) }
            @if current < pages {
                a.button.secondary.small rel="next" href=(to(current + 1)) { (tr!("Next page")) }
            }
        } }
    }
}
