//! The meter reader's list, and the meters that have stopped reporting.

use maud::{Html, html};
use tr::tr;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_office::directory::ListedMeter;
use wattle_office::entry::read::MeterRead;
use wattle_office::{Fields, Park};
use wattle_reports::alerts::{Alert, Event};
use wattle_words::shown;

use super::{listing, name, page, saved};
use crate::frame::Content;
use crate::ui::{self, Icon, Tone};

/// The meters that are read by hand, or all of them, with the due ones first.
pub fn list(mut meters: Vec<ListedMeter>, fields: &Fields, park: Park<'_>) -> Content {
    let has_periodic = park.registry.billing.is_some() && meters.iter().any(|it| it.is_manual);
    let is_all = fields.get("show").map_or(!has_periodic, |it| it == "all");
    meters.retain(|it| is_all || it.is_manual);
    meters.sort_by_key(|it| !it.is_due);
    let rows = |rows: &[&ListedMeter]| {
        html! { ul.rows { @for meter in rows {
            li { a href={ "/office/meters/read?meter=" (meter.id) } {
                div {
                    b { (name(&meter.owner)) } " "
                    @if meter.is_due { (ui::badge(Tone::Warn, &tr!("Reading due"))) }
                    span.soft { (name(&meter.details)) }
                }
                div.number {
                    (shown::kwh(meter.latest.register.0.into()))
                    span.soft { (park.time(meter.latest.interval.next())) }
                }
                (ui::icon(Icon::Right))
            } }
        } } }
    };
    let view = if is_all { View::All } else { View::Round };
    let list = listing(&meters, fields, ListedMeter::label, rows);
    let hint = tr!("Choose a meter to enter or correct a reading.");
    frame(
        view,
        fields,
        &html! { section { p.soft { (hint) } (list) } },
    )
}

/// The meters that have an offline alert.
pub fn offline(alerts: &[Alert], fields: &Fields) -> Content {
    let owner = |alert: &Alert| alert.tenant.clone().unwrap_or_else(|| tr!("Main meter"));
    let rows = |rows: &[&Alert]| {
        html! { ul.rows.tasks { @for alert in rows {
            @if let Event::MeterOffline(it) | Event::OffGrid(it) = &alert.event {
            li data-meter=(it.meter) {
                div { b { (name(&owner(alert))) } span.soft { (name(&alert.text())) } }
                a.button.secondary.small href={ "/office/meters/read?meter=" (it.meter) } {
                    (tr!("Enter a reading"))
                }
            } }
        } } }
    };
    let body = match alerts {
        [] => ui::empty(Icon::Check, &tr!("No meter is offline.")),
        _ => listing(alerts, fields, |it| owner(it) + &it.text(), rows),
    };
    frame(View::Offline, fields, &html! { section { (body) } })
}

/// A meter's last readings, each with a link to its correction.
pub fn history(meter: MeterId, read: &MeterRead<'_>, park: Park<'_>) -> Html {
    html! { section data-history {
        h2 { (tr!("Recent readings")) }
        ul.rows { @for (reading, is_open) in read.history().take(5) { li {
            @let at = reading.interval.next();
            div { b { (shown::energy(reading.register)) } span.soft { (park.time(at)) } }
            @let billed = fields(meter, at, park).with("form", "reading").address(super::TASK);
            @let form = if is_open { address(meter, at, park) } else { billed };
            a.button.secondary.small href=(form) { (tr!("Correct")) }
        } } }
        @let earlier = Fields::default().with("form", "reading").with("meter", meter);
        a href=(earlier.address(super::TASK)) { (tr!("Correct a billed reading")) }
    } }
}

/// The form for a reading at a given time.
pub(super) fn address(meter: MeterId, at: DeliveryInterval, park: Park<'_>) -> String {
    fields(meter, at, park).address("/office/meters/read")
}

fn fields(meter: MeterId, at: DeliveryInterval, park: Park<'_>) -> Fields {
    Fields::default()
        .with("meter", meter)
        .with("at", park.time(at).replace(' ', "T"))
}

/// The pages of the Readings tab.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum View {
    Sheet,
    Round,
    Upload,
    All,
    Offline,
}

pub(super) fn frame(current: View, fields: &Fields, body: &Html) -> Content {
    let views = [
        (View::Sheet, "sheet", tr!("Billing sheet")),
        (View::Round, "meters?show=manual", tr!("By hand")),
        (View::Upload, "readings", tr!("From a file")),
        (View::All, "meters?show=all", tr!("All meters")),
        (View::Offline, "meters/offline", tr!("Offline")),
    ];
    let views =
        views.map(|(view, path, label)| (format!("/office/{path}"), label, view == current));
    let title = tr!("Readings");
    let heading = ui::heading(&title, "", super::segments(&title, &views));
    page(title, html! { (heading) (saved(fields)) (body) })
}
