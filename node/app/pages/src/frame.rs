//! The header, navigation and footer of every page.

use maud::{DOCTYPE, Html, html};
use tr::tr;
use wattle_formats::registration::ParticipantId;
use wattle_reports::labels::shown_name;
use wattle_words::language::{Language, current_language};
use wattle_words::text::one_line;

use crate::assets::{CHART_STYLE, CONTROL_STYLE, ICON, SCRIPT, STYLE, UI_SCRIPT};
use crate::ui::{Icon, icon};

/// The section of the navigation that a page belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    /// The public pages.
    Park,
    /// A participant's own pages.
    Mine,
    /// The instructions for verifying the ledger.
    Verify,
}

/// A page's content, without the header and footer.
#[derive(Debug)]
pub struct Content {
    /// Names the page in a browser's tab.
    pub title: String,
    /// The markup of the main area.
    pub body: Html,
}

/// The data for a page's header and footer.
#[derive(Debug, Clone)]
pub struct Frame<'a> {
    /// The park's name.
    pub park: &'a str,
    /// The node that serves it.
    pub node: u64,
    /// Where it belongs.
    pub part: Part,
    /// The address of the same page in the other language.
    pub other_language: &'a str,
    /// Who is signed in.
    pub reader: Option<&'a str>,
}

/// The role of the signed-in user, which selects the navigation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Viewer {
    /// Nobody is signed in.
    #[default]
    Visitor,
    /// A tenant.
    Tenant(ParticipantId),
    /// The park office or the regulator.
    Office,
}

/// Renders a page with the navigation for its viewer.
pub fn page(viewer: Viewer, frame: &Frame<'_>, content: &Content) -> String {
    render(viewer, frame, content, true)
}

/// The same in a park without sellers, whose navigation does not lead to the market.
pub fn page_without_market(viewer: Viewer, frame: &Frame<'_>, content: &Content) -> String {
    render(viewer, frame, content, false)
}

fn render(viewer: Viewer, frame: &Frame<'_>, content: &Content, has_market: bool) -> String {
    let (name, code) = match current_language() {
        Language::English => ("中文", "zh-CN"),
        Language::Chinese => ("English", "en"),
    };
    let park = one_line(frame.park);
    let path = frame.other_language.split('?').next().unwrap_or_default();
    let page = html! {
        (DOCTYPE)
        html lang=(current_language().code()) {
            head {
                meta charset="utf-8";
                meta name="viewport"
                    content="width=device-width, initial-scale=1, viewport-fit=cover";
                title { (shown_name(&content.title)) " · " (park) }
                @for style in [STYLE, CONTROL_STYLE, CHART_STYLE] {
                    link rel="stylesheet" href=(style.address());
                }
                link rel="icon" type="image/svg+xml" href=(ICON.address());
                @for script in [SCRIPT, UI_SCRIPT] { script src=(script.address()) defer {} }
            }
            body {
                a.skip href="#main" { (tr!("Skip to content")) }
                header.top {
                    a.brand href="/" {
                        img src=(ICON.address()) alt="" width="28" height="28";
                        bdi { (park) }
                    }
                    nav.tabs aria-label=(tr!("Navigation")) {
                        (tabs(viewer, frame.part, path, has_market))
                    }
                    div.tools {
                        a href=(frame.other_language) lang=(code) hreflang=(code) { (name) }
                        @if let Some(reader) = frame.reader { (menu(viewer, reader)) }
                    }
                }
                @if viewer == Viewer::Office && path.starts_with("/office") { (office(path)) }
                main id="main" { (content.body) }
                footer { p {
                    (tr!("This page shows data from node {} without independent verification.",
                        frame.node))
                    " " a href="/verify" { (tr!("How to verify the ledger")) }
                    " · " a href="/openapi.json" { "API" }
                } }
            }
        }
    };
    page.into_string()
}

/// The office's tabs. Every other page belongs to one of them.
fn office(path: &str) -> Html {
    let tabs = [
        ("", tr!("Month end")),
        ("/meters", tr!("Readings")),
        ("/payments", tr!("Payments")),
        ("/bills", tr!("Bills")),
        ("/tenants", tr!("Tenants")),
        ("/year", tr!("Year")),
        ("/settings", tr!("Settings")),
    ];
    let current = match path.split('/').nth(2).unwrap_or_default() {
        "meters" | "readings" => "/meters",
        "payments" => "/payments",
        "year" => "/year",
        "settings" | "tariffs" => "/settings",
        "bills" | "corrections" | "disputes" => "/bills",
        "tenants" | "arrears" | "invitations" => "/tenants",
        _ => "",
    };
    html! { nav.subtabs aria-label=(tr!("Office")) { @for (page, name) in tabs {
        a href={ "/office" (page) } aria-current=[(page == current).then_some("page")] { (name) }
    } } }
}

fn link(address: &str, symbol: Icon, name: &str, is_current: bool) -> Html {
    html! { a href=(address) aria-current=[is_current.then_some("page")] { (icon(symbol)) (name) } }
}

fn tabs(viewer: Viewer, part: Part, path: &str, has_market: bool) -> Html {
    let mut segments = path
        .strip_prefix("/participants/")
        .unwrap_or_default()
        .split('/');
    let shown = segments
        .next()
        .and_then(|id| id.parse().ok())
        .map(ParticipantId);
    let tenant = match viewer {
        Viewer::Visitor => None,
        Viewer::Tenant(own) => Some(own),
        Viewer::Office => shown,
    };
    let current = shown.map(|_| match segments.next().unwrap_or_default() {
        "days" | "intervals" | "efficiency" => "energy",
        "order" | "events" => "trade",
        other => other,
    });
    html! {
        @if viewer == Viewer::Office {
            (link("/office", Icon::Wallet, &tr!("Office"), path.starts_with("/office")))
        }
        @if let Some(tenant) = tenant {
            @for (page, symbol, name) in [
                ("", Icon::Home, tr!("Home")),
                ("energy", Icon::Chart, tr!("Energy")),
                ("trade", Icon::Trade, tr!("Trade")),
                ("bills", Icon::Bill, tr!("Bills")),
            ] {
                @let address = format!("/participants/{tenant}/{page}");
                @if has_market || page != "trade" {
                    (link(address.trim_end_matches('/'), symbol, &name, current == Some(page)))
                }
            }
        } @else {
            (link("/", Icon::Park, &tr!("Park"), part == Part::Park))
            @if viewer != Viewer::Office {
                (link("/mine", Icon::User, &tr!("My account"), part == Part::Mine))
            }
            (link("/verify", Icon::Shield, &tr!("Verify"), part == Part::Verify))
        }
    }
}

fn menu(viewer: Viewer, reader: &str) -> Html {
    html! { details.menu {
        summary { (icon(Icon::User)) bdi { (shown_name(reader)) } }
        div {
            @if let Viewer::Tenant(own) = viewer {
                (link(&format!("/participants/{own}/devices"), Icon::Phone, &tr!("Devices"), false))
            }
            (link("/", Icon::Park, &tr!("Park overview"), false))
            (link("/verify", Icon::Shield, &tr!("Verify the ledger"), false))
            form method="post" action="/close" { button.secondary.block { (tr!("Sign out")) } }
        }
    } }
}
