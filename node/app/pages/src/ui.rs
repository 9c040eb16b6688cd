//! The components that all pages share. Their styles are in `assets/style.css`.

use maud::{Html, html};
use wattle_reports::labels::shown_name;

/// A decorative line icon.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Icon {
    /// A house.
    Home,
    /// A bar chart.
    Chart,
    /// Two opposite arrows.
    Trade,
    /// A receipt.
    Bill,
    /// Solar generation.
    Sun,
    /// A battery.
    Battery,
    /// A pylon.
    Grid,
    /// A factory.
    Building,
    /// Neighboring buildings.
    Park,
    /// A leaf.
    Leaf,
    /// A wallet.
    Wallet,
    /// Power.
    Bolt,
    /// A check mark.
    Check,
    /// A warning triangle.
    Alert,
    /// Information.
    Info,
    /// A clock.
    Clock,
    /// A phone.
    Phone,
    /// A person.
    User,
    /// A download.
    Download,
    /// A printer.
    Print,
    /// Verification.
    Shield,
    /// A gauge.
    Meter,
    /// Back.
    Left,
    /// Forward.
    Right,
}

impl Icon {
    /// The outline on a 24 by 24 grid.
    pub(crate) fn path(self) -> &'static str {
        match self {
            Icon::Home => "M3 11l9-8 9 8M5 9.5V20h5v-6h4v6h5V9.5",
            Icon::Chart => "M4 4v16h16M9 16v-5M13.5 16V6M18 16V9",
            Icon::Trade => "M4 8h15M15 4l4 4-4 4M20 16H5M9 12l-4 4 4 4",
            Icon::Bill => "M6 3h12v18l-3-2-3 2-3-2-3 2zM9.5 8h5M9.5 12h5",
            Icon::Sun => {
                "M8 12a4 4 0 108 0 4 4 0 10-8 0M12 2v2M12 20v2M2 12h2M20 12h2M5 5l1.4 1.4\
                 M19 19l-1.4-1.4M5 19l1.4-1.4M19 5l-1.4 1.4"
            }
            Icon::Battery => "M3 7h16v10H3zM22 11v2M7 10v4M11 10v4",
            Icon::Grid => "M6 21l5-18h2l5 18M5 9V7h14v2M4 14v-2h16v2M8.5 12l9 8M15.5 12l-9 8",
            Icon::Building => "M3 20V10l6 3V9l6 4V4h5v16zM8 17h1M13 17h1",
            Icon::Park => "M2 20h20M4 20V4h9v16M13 10h7v10M8 8h1M8 12h1M8 16h1M16 15h1",
            Icon::Leaf => "M4 20l10-10M6 18C2 9 9 4 20 4c0 11-5 18-14 14",
            Icon::Wallet => "M18 8V4H5a2 2 0 000 4h16v12H5a2 2 0 01-2-2V6M16 14h1",
            Icon::Bolt => "M13 2L4 14h7l-1 8 10-12h-8z",
            Icon::Check => "M5 12.5l5 5L19 7",
            Icon::Alert => "M12 3l10 17H2zM12 10v4M12 17v.1",
            Icon::Info => "M3 12a9 9 0 1018 0 9 9 0 10-18 0M12 11v5M12 8v.1",
            Icon::Clock => "M3 12a9 9 0 1018 0 9 9 0 10-18 0M12 7v5l3 2",
            Icon::Phone => "M7 2h10v20H7zM11 18h2",
            Icon::User => "M8 8a4 4 0 108 0 4 4 0 10-8 0M4 21c1-8 15-8 16 0",
            Icon::Download => "M12 4v11M7 10l5 5 5-5M4 16v4h16v-4",
            Icon::Print => "M7 8V3h10v5M7 17H3V8h18v9h-4M7 13h10v8H7z",
            Icon::Shield => "M12 3l8 3c0 8-2 12-8 15-6-3-8-7-8-15zM9 12l2 2 4-4",
            Icon::Meter => "M5 19a9 9 0 1114 0zM12 14l4-5",
            Icon::Left => "M15 5l-7 7 7 7",
            Icon::Right => "M9 5l7 7-7 7",
        }
    }
}

/// How favorable a status is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tone {
    /// For information.
    Neutral,
    /// Complete or healthy.
    Good,
    /// Needs attention soon.
    Warn,
    /// Needs action now.
    Bad,
}

impl Tone {
    fn style(self) -> (&'static str, Icon) {
        match self {
            Tone::Neutral => ("neutral", Icon::Info),
            Tone::Good => ("good", Icon::Check),
            Tone::Warn => ("warn", Icon::Alert),
            Tone::Bad => ("bad", Icon::Alert),
        }
    }
}

/// An icon in the color of the surrounding text.
pub(crate) fn icon(icon: Icon) -> Html {
    html! { svg.icon viewBox="0 0 24 24" aria-hidden="true" { path d=(icon.path()) {} } }
}

/// A short status.
pub(crate) fn badge(tone: Tone, text: &str) -> Html {
    html! { span.badge.(tone.style().0) { (text) } }
}

/// A highlighted message.
pub(crate) fn notice(tone: Tone, content: Html) -> Html {
    let (class, symbol) = tone.style();
    html! { div.notice.(class) { (icon(symbol)) div { (content) } } }
}

/// The placeholder for a list or chart without data.
pub(crate) fn empty(symbol: Icon, text: &str) -> Html {
    html! { div.empty { (icon(symbol)) p { (text) } } }
}

/// A key figure, for use in `div.stats`. `color` is a color class, such as `sun`.
pub(crate) fn stat(
    symbol: Icon,
    color: &str,
    label: &str,
    value: &str,
    unit: &str,
    note: &str,
) -> Html {
    html! { div.stat.(color) {
        span { (icon(symbol)) (label) }
        p { b { (value) } " " small { (unit) } }
        @if !note.is_empty() { p.soft { (note) } }
    } }
}

/// The title row of a page.
pub(crate) fn heading(title: &str, subtitle: &str, actions: Html) -> Html {
    html! { div.title {
        div {
            h1 { bdi { (shown_name(title)) } }
            @if !subtitle.is_empty() { p.soft { bdi { (shown_name(subtitle)) } } }
        }
        @if !is_blank(&actions) { div.actions { (actions) } }
    } }
}

pub(crate) fn is_blank(html: &Html) -> bool {
    html.clone().into_string().is_empty()
}
