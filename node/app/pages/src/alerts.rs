//! The alert lists of a tenant's home page and of the office.

use maud::{Html, html};
use tr::tr;
use wattle_reports::alerts::{Alert, Kind};
use wattle_reports::labels::shown_name;

use crate::ui::{Icon, icon};

/// A tenant's alerts, if there are any.
pub fn tenant(alerts: &[Alert]) -> Html {
    card(alerts, 3, false)
}

/// Alerts with the names of their tenants, if there are any.
pub fn office(alerts: &[Alert]) -> Html {
    card(alerts, 8, true)
}

fn card(alerts: &[Alert], unfolded: usize, has_names: bool) -> Html {
    let (first, rest) = alerts.split_at(unfolded.min(alerts.len()));
    let list = |alerts: &[Alert]| html! { ul.rows { @for it in alerts { (row(it, has_names)) } } };
    html! {
        @if !alerts.is_empty() {
            section.card id="alerts" {
                h2 { (tr!("Notifications")) }
                (list(first))
                @if !rest.is_empty() {
                    details { summary { (tr!("Show {} more", rest.len())) } (list(rest)) }
                }
            }
        }
    }
}

fn row(alert: &Alert, has_name: bool) -> Html {
    let (symbol, color) = match alert.kind() {
        Kind::Arrears => (Icon::Alert, Some("text-bad")),
        Kind::LowBalance => (Icon::Wallet, Some("text-warn")),
        Kind::MeterOffline => (Icon::Meter, Some("text-warn")),
        Kind::Bill => (Icon::Bill, None),
        Kind::BackupOverdue => (Icon::Alert, Some("text-warn")),
        Kind::Correction => (Icon::Info, None),
    };
    html! {
        li data-alert=(alert.id) {
            a href=(alert.path()) {
                (icon(symbol))
                div {
                    b class=[color] {
                        (alert.title())
                        @if let Some(name) = alert.tenant.as_ref().filter(|_| has_name) {
                            " · " bdi { (shown_name(name)) }
                        }
                    }
                    span.soft { (alert.text()) }
                }
                (icon(Icon::Right))
            }
        }
    }
}
