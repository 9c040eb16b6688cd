//! Everything about one tenant, with the ways to the forms that change it.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::{DisputeThread, RegisteredPoint};
use wattle_formats::registration::ParticipantId;
use wattle_office::{Fields, Park, directory};
use wattle_reports::account::Customer;
use wattle_reports::closing::Refund;
use wattle_reports::leases::describe;
use wattle_words::shown;

use super::{TASK, disputes, facts, name, saved};
use crate::assets::JOIN;
use crate::frame::Content;
use crate::sign;
use crate::tenant::bills::{Bills, history};
use crate::tenant::{Links, amount, back_link, content, pending};
use crate::ui::{self, Icon, Tone};

/// Renders the page. `devices` is the number of the tenant's linked phones and browsers.
pub fn page(
    bills: &Bills<'_>,
    refund: Option<Refund>,
    disputes: &[DisputeThread],
    devices: usize,
    fields: &Fields,
    park: Park<'_>,
) -> Content {
    let customer = bills.customer;
    let id = bills.customer.id;
    let actions = html! {
        a.button href={ "/office/payments/new?participant=" (id) } { (tr!("Record a payment")) }
        @if bills.dues.overdue > 0 {
            a.button.secondary href={ "/office/tenants/reminders?participant=" (id) } {
                (ui::icon(Icon::Print)) (tr!("Payment reminder"))
            }
        }
        a.button.secondary href={ "/participants/" (id) } { (tr!("The tenant's pages")) }
    };
    let body = html! {
        (back_link("/office/tenants", &tr!("Tenants")))
        (ui::heading(&customer.name, &format!("{} · #{id}", customer.party.legal_name), actions))
        (saved(fields))
        @if bills.is_pending { (pending()) }
        div.split {
            div {
                (account(bills)) (closing(bills, refund, park))
                (contact(customer)) (invitation(id, devices))
            }
            div {
                @for one in disputes.iter().rev() { (disputes::card(one, &tr!("Disputed bill"))) }
                @for row in points(id, park) { (point(row, park)) }
                (history(bills))
            }
        }
    };
    let Content { title, body } = content(customer.name.clone(), &body);
    super::page(title, body)
}

fn account(bills: &Bills<'_>) -> Html {
    let figures = bills.summary.figures();
    let others = figures[1..]
        .iter()
        .map(|(label, nano)| (label.clone(), shown::money(*nano)));
    let due = bills.dues.due.map(|it| (tr!("Due date"), it.to_string()));
    let forms = [
        ("credit", tr!("Credit limit")),
        ("payout", tr!("Payout or refund")),
        ("note", tr!("Debit or credit note")),
    ];
    html! { section #account {
        h2 { (figures[0].0) }
        (amount(figures[0].1))
        @if let Some(request) = bills.summary.request().filter(|it| it.is_late) {
            (super::message(Tone::Bad, &request.title))
        }
        (facts(&Vec::from_iter(due.into_iter().chain(others))))
        (links("participant", bills.customer.id.0, &forms))
    } }
}

/// The last bill of a tenant who has left, and what can be refunded before its month closes.
fn closing(bills: &Bills<'_>, refund: Option<Refund>, park: Park<'_>) -> Html {
    let id = bills.customer.id;
    let has_left = points(id, park).all(|row| row.until.is_some_and(|end| end <= park.now));

    html! { @if let Some(last) = bills.months.last().filter(|_| has_left) { section #closing {
        h2 { (tr!("Move out")) }
        (facts(&refund.map(Refund::figures).unwrap_or_default()))
        div.actions {
            a.button.secondary.small href={ (Links(id).bill(last.month)) "?format=print" } {
                (ui::icon(Icon::Print)) (tr!("Closing statement"))
            }
        }
    } } }
}

fn contact(customer: &Customer) -> Html {
    let party = &customer.party;
    let rows = [
        (tr!("Address and phone"), &party.address),
        (tr!("Tax ID"), &party.tax_id),
        (tr!("Bank"), &party.bank),
        (tr!("Bank account"), &party.bank_account),
    ];
    let rows = rows.map(|(label, it)| (label, if it.is_empty() { "–" } else { it }.to_owned()));
    html! { section #contact {
        h2 { (tr!("Contact details")) }
        (facts(&rows))
        (links("participant", customer.id.0, &[("details", tr!("Billing details"))]))
    } }
}

fn invitation(id: ParticipantId, devices: usize) -> Html {
    html! { section #invitation {
        script src=(JOIN.address()) defer {}
        div.card-head {
            h2 { (tr!("Linked devices")) }
            (ui::badge(Tone::Neutral, &devices.to_string()))
        }
        form.actions data-invite {
            input type="hidden" name="participants" value=(id);
            button.secondary.small { (tr!("Create invitation")) }
            a.button.plain.small href="/office/invitations" { (tr!("Invitations")) }
            (sign::status())
        }
    } }
}

pub(super) fn points(
    tenant: ParticipantId,
    park: Park<'_>,
) -> impl Iterator<Item = &RegisteredPoint> {
    park.registry
        .points
        .iter()
        .filter(move |it| it.point.participant == tenant && it.until != Some(it.point.from))
}

pub(super) fn point(row: &RegisteredPoint, park: Park<'_>) -> Html {
    let point = &row.point;
    let registry = park.registry;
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
    let terms = [
        ("lease", tr!("Lease")),
        ("plant", tr!("Add a solar plant")),
        ("move-out", tr!("Move out")),
    ];
    html! { section data-point=(point.id.0) {
        div.card-head {
            h2 { (directory::place(point)) }
            (links("point", point.id.0, &terms))
        }
        p.soft { (period) " · " (describe(&registry.lease(point, at), None, (registry, at))) }
        ul.rows.wrapping { @for meter in directory::meters_of(point.id, at, park) {
            li data-meter=(meter) {
                (ui::icon(Icon::Meter)) div { a href={ "/office/meters/read?meter=" (meter) } {
                (name(&directory::details(meter, at, park)))
            } }
                (links("meter", meter.0, &forms))
            }
        } }
    } }
}

fn links(field: &str, id: u32, forms: &[(&str, String)]) -> Html {
    html! { div.actions { @for (form, label) in forms {
        a.button.secondary.small href={ (TASK) "?form=" (form) "&" (field) "=" (id) } { (label) }
    } } }
}
