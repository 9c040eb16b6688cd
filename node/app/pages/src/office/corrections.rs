//! The ways to correct each kind of mistake.

use maud::html;
use tr::tr;
use wattle_market::interval::LocalMonth;
use wattle_office::Fields;

use super::TASK;
use crate::frame::Content;
use crate::ui::{self, Icon};

/// Where each kind of mistake is corrected. `open` is the oldest unclosed month.
pub fn corrections(open: Option<LocalMonth>) -> Content {
    let task = |form| format!("{TASK}?form={form}");
    let prices = Fields::default().with("month", open.map(|it| it.to_string()).unwrap_or_default());
    let rows = [
        (
            "/office/tenants/import".to_owned(),
            Icon::Building,
            tr!("Something in the tenant list"),
        ),
        (
            "/office/readings".to_owned(),
            Icon::Meter,
            tr!("Something in a reading sheet"),
        ),
        (
            "/office/meters?show=all".to_owned(),
            Icon::Meter,
            tr!("A reading in an open month"),
        ),
        (
            task("reading"),
            Icon::Meter,
            tr!("A reading that was billed"),
        ),
        (
            task("demand"),
            Icon::Meter,
            tr!("A maximum demand that was billed"),
        ),
        (
            task("replacement"),
            Icon::Meter,
            tr!("The registers of a replaced meter"),
        ),
        (task("ratio"), Icon::Bolt, tr!("A transformer ratio")),
        (
            task("move-out"),
            Icon::Building,
            tr!("The date of a move-out"),
        ),
        (task("lease"), Icon::User, tr!("The terms of a lease")),
        (
            prices.address("/office/tariffs"),
            Icon::Chart,
            tr!("The prices of an open month"),
        ),
        (
            "/office/payments".to_owned(),
            Icon::Wallet,
            tr!("A payment that is not confirmed yet"),
        ),
        (
            task("note"),
            Icon::Bill,
            tr!("Something else, with a debit or credit note"),
        ),
    ];
    let subtitle = tr!("Open months change directly. Closed months get debit and credit notes.");
    let body = html! { div.narrow {
        (ui::heading(&tr!("What was wrong?"), &subtitle, html! {}))
        section { ul.rows { @for (address, symbol, label) in rows {
            li { a href=(address) { (ui::icon(symbol)) div { (label) } (ui::icon(Icon::Right)) } }
        } } }
    } };
    super::page(tr!("Corrections"), body)
}
