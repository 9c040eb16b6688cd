//! A tenant's Home, Energy and Bills pages. All amounts come from `wattle-reports`.

pub mod bills;
pub(crate) mod charts;
pub mod energy;
pub mod home;
pub mod line;
pub mod measured;
pub(crate) mod payment;

use maud::{Html, html};
use tr::tr;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{LocalMonth, Timestamp};
use wattle_reports::draft::calculated;
use wattle_reports::price_basis::PriceBasis;
use wattle_reports::usage::{Period, Span};
use wattle_words::shown;

use crate::assets::TENANT_STYLE;
use crate::frame::Content;
use crate::ui::{Icon, Tone, empty, icon, notice};

/// The addresses of a tenant's pages.
#[derive(Debug, Clone, Copy)]
pub struct Links(pub ParticipantId);

impl Links {
    /// A page by its name.
    pub fn page(self, name: &str) -> String {
        format!("/participants/{}/{name}", self.0)
    }

    /// The energy of a period.
    pub fn energy(self, period: Period) -> String {
        self.page(&match period.span {
            Span::Interval => format!("intervals/{}", period.first.0),
            _ => format!("energy?period={period}"),
        })
    }

    /// A month's bill.
    pub fn bill(self, month: LocalMonth) -> String {
        self.page(&format!("bills/{month}"))
    }
}

/// How final the figures of a period are.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Stage {
    /// They will not change.
    #[default]
    Final,
    /// They are drafted from all readings so far.
    Draft,
    /// They come from initial settlement, and omit readings that arrived later.
    Initial,
}

impl Stage {
    pub(crate) fn remark(self) -> Html {
        html! { @match self {
            Stage::Final => {}
            Stage::Draft => p.soft {
                (tr!("Provisional: calculated from the readings so far, like your draft bill."))
            },
            Stage::Initial => p.soft {
                (tr!("Provisional: readings that arrived late are not included yet."))
            },
        } }
    }
}

/// Adds the time of the draft from which a page's provisional figures come.
pub fn with_draft_time(content: Content, time: Option<Timestamp>, offset: i16) -> Content {
    let Content { title, body } = content;
    let body = html! {
        (body)
        @if let Some(time) = time { p.soft id="draft-time" { (calculated(time, offset)) } }
    };
    Content { title, body }
}

/// Adds where a month's prices come from. Unstated ones precede all amounts.
pub fn with_price_basis(content: Content, basis: PriceBasis, month: LocalMonth) -> Content {
    let Content { title, body } = content;
    let remark = price_remark(basis, month);
    let body = if basis.is_unstated() {
        html! { (remark) (body) }
    } else {
        html! { (body) (remark) }
    };
    Content { title, body }
}

/// Says where a month's prices come from, unless they are current.
pub(crate) fn price_remark(basis: PriceBasis, month: LocalMonth) -> Html {
    html! { @if let Some(text) = basis.sentence(month) { div #price-basis {
        @if basis.is_unstated() { (notice(Tone::Warn, html! { p { (text) } })) }
        @else { p.soft { (text) } }
    } } }
}

/// The placeholder for a page whose data the node is still calculating.
pub fn preparing() -> Content {
    let text = tr!("Your figures are being calculated. This page refreshes automatically.");
    let title = tr!("Please wait");
    let body = html! { h1 { (title) } section id="preparing" { (empty(Icon::Clock, &text)) } };
    Content { title, body }
}

pub(crate) fn pending() -> Html {
    let text = tr!("Unbilled charges are still being calculated. Reload the page in a moment.");
    notice(Tone::Neutral, html! { p id="pending" { (text) } })
}

pub(crate) fn content(title: String, body: &Html) -> Content {
    Content {
        title,
        body: html! { link rel="stylesheet" href=(TENANT_STYLE.address()); (body) },
    }
}

pub(crate) fn back_link(address: &str, name: &str) -> Html {
    html! { a.back.no-print href=(address) { (icon(Icon::Left)) (name) } }
}

/// The main amount of a card.
pub(crate) fn amount(nano: i128) -> Html {
    html! { p.amount { span { (shown::yuan(nano)) } " " small { (tr!("CNY")) } } }
}

/// A card's heading with a link to its details.
fn card_head(title: &str, address: &str, link: &str) -> Html {
    html! { div.card-head { h2 { (title) } a href=(address) { (link) (icon(Icon::Right)) } } }
}

/// Wh as kWh, or W as kW, with fewer decimals for larger values.
fn kilo(value: impl Into<i128>) -> String {
    let value = value.into();
    shown::decimal(value, 1_000, u32::from(value.abs() < 1_000_000))
}

fn percent(part: impl Into<i128>, whole: impl Into<i128>) -> String {
    format!(
        "{}%",
        shown::decimal(100 * part.into(), whole.into().max(1), 0)
    )
}
