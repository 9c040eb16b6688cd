//! The Energy page: a day, month or year.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::Invoice;
use wattle_formats::books::View;
use wattle_market::interval::DeliveryInterval;
use wattle_reports::daily::{self, Measure};
use wattle_reports::trading::{self, TradedEnergy};
use wattle_reports::usage::{Period, Span, Totals, Usage};
use wattle_reports::{bands, invoice};
use wattle_words::document::Block;
use wattle_words::shown;
use wattle_words::view::WITHHELD;

use super::{Links, Stage, card_head, charts, content, kilo, percent};
use crate::frame::Content;
use crate::saved::{Saved, saved};
use crate::ui::{Icon, empty, heading, icon};

/// The content of the page.
#[derive(Debug)]
pub struct Energy {
    /// The tenant's pages.
    pub links: Links,
    /// The tenant's name.
    pub name: String,
    /// The period's totals.
    pub usage: Usage,
    /// The first and last interval for which the tenant can have data.
    pub available: (DeliveryInterval, DeliveryInterval),
    /// How final the figures are.
    pub stage: Stage,
    /// Whether prices are estimates of the spot price.
    pub is_price_estimated: bool,
    /// A month's bill or draft.
    pub invoice: Option<Invoice>,
    /// The grid's emission factor.
    pub milligrams_per_kwh: u32,
}

impl Energy {
    /// A page with only the totals of a period.
    pub fn new(links: Links, name: &str, usage: Usage) -> Energy {
        Energy {
            links,
            name: name.to_owned(),
            available: (usage.period.first, usage.period.last),
            usage,
            stage: Stage::Final,
            is_price_estimated: false,
            invoice: None,
            milligrams_per_kwh: 0,
        }
    }
}

/// Renders the page.
pub fn energy(page: &Energy) -> Content {
    let usage = &page.usage;
    let links = page.links;
    let battery = Saved {
        storage: usage.battery,
        milligrams_per_kwh: page.milligrams_per_kwh,
    };
    let body = html! {
        (heading(&tr!("Energy"), &page.name, html! {
            a.button.secondary.small href=(links.page("efficiency")) {
                (icon(Icon::Leaf)) (tr!("Efficiency"))
            }
            a.button.secondary.small href={ (links.energy(usage.period)) "&format=csv" } {
                (icon(Icon::Download)) "CSV"
            }
        }))
        section.main-chart { (periods(page)) (chart(page)) }
        @if usage.total.intervals > 0 {
            (charts::stats(usage))
            div.cards.fill {
                (sources(&usage.total)) (by_band(usage)) (cost(page)) (peaks(usage))
                (saved(&battery))
            }
            section { details id="table" {
                summary { (tr!("Show table")) }
                (table(usage, links))
            } }
        }
    };
    content(format!("{} {}", tr!("Energy"), usage.period), &body)
}

fn chart(page: &Energy) -> Html {
    let total = &page.usage.total;
    if total.intervals == 0 {
        return empty(
            Icon::Chart,
            &tr!("No data for this period. Each interval appears an hour after it ends."),
        );
    }
    html! {
        (charts::energy(&page.usage, page.links))
        @if total.estimated > 0 { p.soft {
            (tr!("{0} of {1} intervals are estimated, because a meter is read by hand or has \
                  not reported.",
                shown::grouped(total.estimated.into()), shown::grouped(total.intervals.into())))
        } }
        (page.stage.remark())
        p.soft id="view" { (daily::view_remark(View::Restated, &total.day)) }
    }
}

fn periods(page: &Energy) -> Html {
    let period = page.usage.period;
    let (first, last) = page.available;
    let address = |span, at: DeliveryInterval| {
        page.links.energy(Period::of(
            span,
            at.min(last).max(first),
            period.utc_offset_minutes,
        ))
    };
    let step = |exists: bool, at, relation, symbol, label: String| {
        html! {
            @if exists {
                @let address = address(period.span, at);
                a href=(address) rel=(relation) aria-label=(label) { (icon(symbol)) }
            } @else { span { (icon(symbol)) } }
        }
    };
    html! { div.periods {
        nav.segments aria-label=(tr!("Period")) {
            @for span in [Span::Day, Span::Month, Span::Year] {
                a href=(address(span, period.last))
                    aria-current=[(span == period.span).then_some("true")] { (span.name()) }
            }
        }
        div.stepper {
            (step(first < period.first, period.first.minus(1), "prev", Icon::Left,
                tr!("Previous period")))
            h2 { (period.name()) }
            (step(period.last < last, period.last.next(), "next", Icon::Right, tr!("Next period")))
        }
    } }
}

/// Parts of a whole, each with its color, name, energy and a remark.
fn shares(rows: &[(&'static str, String, i128, Option<String>)]) -> Html {
    let whole: i128 = rows.iter().map(|row| row.2).sum();
    html! { @if whole > 0 { ul.shares {
        @for (color, name, energy, remark) in rows.iter().filter(|row| row.2 > 0) { li.(color) {
            @let share = percent(*energy, whole);
            span { (name) " " small { (share) } }
            @if let Some(remark) = remark { small { (remark) } }
            b { (kilo(*energy)) " kWh" }
            svg aria-hidden="true" { rect width=(share) height="100%" rx="3" {} }
        } }
    } } }
}

fn sources(total: &Totals) -> Html {
    let row = |(color, name, of): charts::Source| (color, name, of(total).into(), None);
    let cards = [
        (tr!("Energy sources"), shares(&charts::sources().map(row))),
        (tr!("Energy sold"), shares(&charts::sales().map(row))),
    ];
    html! { @for (title, list) in cards {
        @if !crate::ui::is_blank(&list) && total.known_generation().is_some() {
            section { h2 { (title) } (list) }
        }
    } }
}

fn by_band(usage: &Usage) -> Html {
    let rows = usage.bands.iter().map(|(band, (energy, amount))| {
        let name = band.map_or_else(|| tr!("Other prices"), bands::name);
        (
            band.map_or("grid", charts::band_color),
            name,
            *energy,
            Some(shown::money(*amount)),
        )
    });
    let billed_wh: i128 = usage.bands.values().map(|(energy, _)| energy).sum();
    let replaced_wh = TradedEnergy::of_totals(&usage.total).from_grid - billed_wh;
    let replaced = (
        "park",
        tr!("In a seller's place, at the agreed price"),
        replaced_wh.max(0),
        None,
    );

    html! { @if usage.bands.keys().any(Option::is_some) { section id="bands" {
        h2 { (tr!("Grid energy by tariff band")) }
        (shares(&Vec::from_iter(rows.chain([replaced]))))
    } } }
}

fn cost(page: &Energy) -> Html {
    let billed = page.invoice.iter().flat_map(invoice::totals);
    let figures = billed.chain(daily::costs(&page.usage.total.day));
    html! { section id="cost" {
        @match &page.invoice {
            Some(it) => (card_head(&tr!("Cost"), &page.links.bill(it.month), &tr!("View bill"))),
            None => h2 { (tr!("Cost")) },
        }
        (Block::Figures(figures.collect()).html())
        p.soft { (daily::legend_of(View::Restated)) }
        @if let Some(remark) = trading::remark(&page.usage.total.day) { p.soft { (remark) } }
        @if page.is_price_estimated {
            p.soft { (tr!("Prices are provisional until the month's actual prices are recorded.")) }
        }
    } }
}

fn peaks(usage: &Usage) -> Html {
    html! { @if usage.total.peaks.len() > 1 { section id="peaks" {
        h2 { (tr!("Peak demand by metering point")) }
        ul.rows { @for peak in &usage.total.peaks { li {
            div {
                (tr!("Point {}", peak.point.0))
                @if peak.need.0 > 0 { span.soft { (charts::peak_time(peak, usage.period)) } }
            }
            b { (kilo(peak.watts())) " kW" }
        } } }
    } } }
}

fn table(usage: &Usage, links: Links) -> Html {
    let columns = Measure::columns(&usage.total.day);
    let has_solar = usage.total.generated > 0;
    let cells = |totals: &Totals| {
        html! {
            @if has_solar {
                td.number { (totals.known_generation().map_or(WITHHELD.into(), shown::short_kwh)) }
            }
            @for measure in &columns { td.number { (measure.cell(&totals.day)) } }
        }
    };
    html! {
        div.wide tabindex="0" { table {
            thead { tr {
                th { (tr!("Period")) }
                @if has_solar { th.number { (tr!("Generated")) } }
                @for measure in &columns { th.number { (measure.label()) } }
            } }
            tbody {
                @for (period, totals) in usage.settled() { tr {
                    td {
                        a href=(links.energy(period)) { (period.short_name()) }
                        @if totals.estimated > 0 { " ~" }
                    }
                    (cells(totals))
                } }
                tr.sum { td { (tr!("Total")) } (cells(&usage.total)) }
            }
        } }
        @if usage.total.estimated > 0 { p.soft { (tr!("~ includes estimated readings.")) } }
    }
}
