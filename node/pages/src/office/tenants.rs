//! The tenants with their points and meters, and the ways to the forms that change them.

use maud::{Markup, html};
use tr::tr;
use wattle_client::api::RegisteredPoint;
use wattle_formats::registration::Participant;
use wattle_market::interval::LocalMonth;
use wattle_office::{Fields, Park, directory};
use wattle_reports::leases::describe;

use super::{listing, name, saved};
use crate::frame::Content;
use crate::ui::{self, Icon, Tone};

const TASK: &str = "/office/tenants/task";

/// All tenants, or the one in the field `participant`.
pub fn page(fields: &Fields, park: Park<'_>) -> Content {
    let all = &park.registry.participants;
    if let Some(tenant) = all
        .iter()
        .find(|it| Some(it.id.0) == fields.parse("participant"))
    {
        return account(tenant, park);
    }
    let mut sorted = Vec::from_iter(all);
    sorted.sort_by_key(|it| &it.name);
    let has_ended = |it: &&RegisteredPoint| it.until.is_some_and(|end| end <= park.now);
    let rows = |rows: &[&Participant]| {
        html! { ul.rows { @for tenant in rows {
            @let own = Vec::from_iter(points(tenant, park));
            li { a href={ "?participant=" (tenant.id) } {
                div {
                    b { (name(&tenant.name)) } " "
                    @if !own.is_empty() && own.iter().all(has_ended) {
                        (ui::badge(Tone::Neutral, &tr!("Moved out")))
                    }
                    @let places = own.iter().map(|it| directory::place(&it.point));
                    span.soft { (Vec::from_iter(places).join(" · ")) }
                }
                (ui::icon(Icon::Right))
            } }
        } } }
    };
    let actions = html! {
        a.button href={ (TASK) "?form=tenant" } { (tr!("Add a tenant")) }
        a.button.secondary href="/office/tenants/import" { (tr!("Import a tenant list")) }
    };
    let subtitle = tr!("Choose a tenant to change their lease, meters or account.");
    let body = html! {
        (ui::heading(&tr!("Tenants"), &subtitle, actions))
        (saved(fields))
        section { (listing(sorted, fields, |it| it.name.clone(), rows)) }
    };
    super::page(tr!("Tenants"), body)
}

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
            "/office/meters".to_owned(),
            Icon::Meter,
            tr!("A reading in an open month"),
        ),
        (
            task("reading"),
            Icon::Meter,
            tr!("A reading that was billed"),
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
    let subtitle =
        tr!("Open months change directly. Closed months get notes, which wait for a signature.");
    let body = html! { div.narrow {
        (ui::heading(&tr!("What was wrong?"), &subtitle, html! {}))
        section { ul.rows { @for (address, symbol, label) in rows {
            li { a href=(address) { (ui::icon(symbol)) div { (label) } (ui::icon(Icon::Right)) } }
        } } }
    } };
    super::page(tr!("Corrections"), body)
}

fn points<'a>(tenant: &Participant, park: Park<'a>) -> impl Iterator<Item = &'a RegisteredPoint> {
    park.registry
        .points
        .iter()
        .filter(|it| it.point.participant == tenant.id && it.until != Some(it.point.from))
}

fn account(tenant: &Participant, park: Park<'_>) -> Content {
    let forms = [
        ("details", tr!("Billing details")),
        ("credit", tr!("Credit limit")),
        ("payout", tr!("Payout or refund")),
        ("note", tr!("Debit or credit note")),
    ];
    let bills = html! {
        a.button.secondary href={ "/participants/" (tenant.id) "/bills" } { (tr!("Bills")) }
    };
    let body = html! {
        (ui::heading(&tenant.name, "", bills))
        section { h2 { (tr!("Account")) } (links(("participant", tenant.id.0), &forms)) }
        @for row in points(tenant, park) { (point(row, park)) }
    };
    super::page(tenant.name.clone(), body)
}

fn point(row: &RegisteredPoint, park: Park<'_>) -> Markup {
    let (point, registry) = (&row.point, park.registry);
    let at = park.now.max(point.from);
    let period = match row.until {
        Some(until) => tr!("From {0} to {1}", park.time(point.from), park.time(until)),
        None => tr!("Since {}", park.time(point.from)),
    };
    let forms = [
        ("replacement", tr!("Replace")),
        ("handover", tr!("Hand over")),
        ("ratio", tr!("Correct the ratio")),
    ];
    let terms = [("lease", tr!("Lease")), ("move-out", tr!("Move out"))];
    html! { section data-point=(point.id.0) {
        div.card-head {
            h2 { (directory::place(point)) }
            (links(("point", point.id.0), &terms))
        }
        p.soft { (period) " · " (describe(&registry.lease(point, at), None, (registry, at))) }
        ul.rows.wrapping { @for meter in directory::meters_of(point.id, at, park) {
            li data-meter=(meter) {
                (ui::icon(Icon::Meter)) div { (name(&directory::details(meter, at, park))) }
                (links(("meter", meter.0), &forms))
            }
        } }
    } }
}

fn links((field, id): (&str, u32), forms: &[(&str, String)]) -> Markup {
    html! { div.actions { @for (form, label) in forms {
        a.button.secondary.small href={ (TASK) "?form=" (form) "&" (field) "=" (id) } { (label) }
    } } }
}
