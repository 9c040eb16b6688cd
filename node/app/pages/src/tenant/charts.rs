//! The chart and key figures of a period, which Home and Energy share.

use std::collections::BTreeSet;

use maud::{Html, html};
use tr::tr;
use wattle_reports::bands;
use wattle_reports::daily::Measure;
use wattle_reports::footprint::Footprint;
use wattle_reports::trading;
use wattle_reports::usage::{Peak, Period, Span, Totals, Usage};
use wattle_words::shown;
use wattle_words::view::WITHHELD;

use super::{Links, kilo, percent};
use crate::plot::{Plot, Series, Slot, Unit};
use crate::ui::{Icon, stat};

/// The color, name and energy of a source or destination.
pub(super) type Source = (&'static str, String, fn(&Totals) -> i64);

pub(super) fn sources() -> [Source; 4] {
    [
        ("sun", Measure::Own.label(), |it| it.day.own.0),
        ("park", Measure::Park.label(), |it| it.day.park.0),
        ("grid", Measure::Grid.label(), |it| it.day.grid.0),
        ("storage", Measure::Stored.label(), |it| it.day.stored.0),
    ]
}

pub(super) fn sales() -> [Source; 2] {
    [
        ("shared", tr!("Sold in the park"), |it| it.sold_park),
        ("sold", tr!("Sold to the grid"), |it| it.sold_grid),
    ]
}

pub(super) fn band_color(band: u8) -> &'static str {
    ["sharp", "peak", "flat", "valley", "deep"][usize::from(band).min(4)]
}

pub(super) fn slots(usage: &Usage, links: Links) -> Vec<Slot> {
    let every = match usage.period.span {
        Span::Year => 2,
        Span::Month => 7,
        Span::Day | Span::Interval => 16,
    };
    let slots = usage.parts.iter().enumerate().map(|(index, part)| Slot {
        title: part.period.name(),
        tick: (index % every == 0).then(|| part.period.short_name()),
        link: part.totals.as_ref().map(|_| links.energy(part.period)),
        note: part
            .totals
            .as_ref()
            .map(|totals| match (totals.retail, part.band) {
                (Some(price), Some(band)) => {
                    format!("{} {}", bands::name(band), shown::unit_price(price))
                }
                _ => format!(
                    "{} {}",
                    Measure::Charges.label(),
                    shown::money(Measure::Charges.value(&totals.day))
                ),
            }),
        is_estimate: part.totals.as_ref().is_some_and(|it| it.estimated > 0),
        band: part.band.map(band_color),
    });
    slots.collect()
}

/// Consumption by source above zero and sales below, with generation and the previous period.
pub(super) fn energy(usage: &Usage, links: Links) -> Html {
    let is_day = usage.period.span == Span::Day;
    let (unit, factor) = if is_day {
        (Unit::Power, 4)
    } else {
        (Unit::Energy, 1)
    };
    let values = |of: fn(&Totals) -> i64| {
        let parts = usage.parts.iter().filter(move |_| of(&usage.total) != 0);
        parts.map(move |part| Some(of(part.totals.as_ref()?).saturating_mul(factor)))
    };
    let mut plot = Plot::new(
        tr!("Consumption by source, and sales"),
        unit,
        slots(usage, links),
    );
    for (color, name, of) in sources() {
        plot = plot.with(Series::bars(color, name, values(of)));
    }
    for (color, name, of) in sales() {
        plot = plot.with(Series::bars(color, name, values(of)).below());
    }
    let shape = match (
        is_day,
        usage.is_generator() && usage.total.day.stored.0 == 0,
    ) {
        (true, _) => Series::area,
        (false, true) => Series::bars,
        (false, false) => Series::line,
    };
    plot = plot.with(shape("solar", tr!("Generated"), values(|it| it.generated)));
    if usage.parts.iter().any(|part| part.previous > Some(0)) {
        let previous = usage
            .parts
            .iter()
            .map(|part| Some(part.previous?.saturating_mul(factor)));
        plot = plot.with(Series::dashed(
            "use",
            usage.period.previous().name(),
            previous,
        ));
    }
    for band in usage
        .parts
        .iter()
        .filter_map(|part| part.band)
        .collect::<BTreeSet<_>>()
    {
        plot = plot.key(band_color(band), bands::name(band));
    }
    if let Some(peak @ &Peak { at: Some(at), .. }) = usage.total.peak()
        && !peak.is_estimate
        && let Some(slot) = usage.parts.iter().position(|part| part.period.contains(at))
    {
        plot = plot.mark(slot, tr!("Peak {} kW", kilo(peak.watts())));
    }
    plot.draw()
}

/// When a peak occurred.
pub(super) fn peak_time(peak: &Peak, period: Period) -> String {
    let Some(at) = peak.at else {
        return tr!("Read from the meter");
    };
    let name = |span| Period::of(span, at, period.utc_offset_minutes).short_name();
    let time = format!("{} {}", name(Span::Day), name(Span::Interval));
    if peak.is_estimate {
        tr!("{} (estimated)", time)
    } else {
        time
    }
}

/// The key figures that apply to the tenant.
pub(super) fn stats(usage: &Usage) -> Html {
    let total = &usage.total;
    let day = &usage.total.day;
    let change = usage.change_bp.map(|change| {
        let arrow = if change < 0 { '↓' } else { '↑' };
        let change = format!("{arrow} {}%", shown::decimal(change.abs(), 100, 1));
        let previous = usage.period.previous().short_name();
        match usage.period.span {
            Span::Day => tr!("{0} vs. {1}", change, previous),
            _ => tr!("{0} per day vs. {1}", change, previous),
        }
    });
    let change = change.unwrap_or_default();
    let energy = |icon, color, label: String, wh: Option<i128>, note: &str| {
        html! { @match wh {
            Some(0) => {}
            Some(wh) => (stat(icon, color, &label, &kilo(wh), "kWh", note)),
            None => (stat(icon, color, &label, WITHHELD, "", "")),
        } }
    };
    let local = tr!("{} within the park", percent(total.sold_park, day.given.0));
    html! { div.stats {
        (energy(Icon::Bolt, "grid", Measure::Used.label(), Measure::Used.known(day), &change))
        (energy(Icon::Sun, "sun", tr!("Generated"), total.known_generation(),
            if usage.is_generator() { &change } else { "" }))
        (energy(Icon::Trade, "sold", Measure::Sold.label(), Measure::Sold.known(day), &local))
        @if let Some(peak) = total.peak() {
            (stat(Icon::Meter, "storage", &tr!("Peak demand"), &kilo(peak.watts()), "kW",
                &peak_time(peak, usage.period)))
        }
        @if Measure::Savings.known(day) != Some(0) {
            (stat(Icon::Wallet, "park", &trading::label(day), &Measure::Savings.cell(day),
                &tr!("CNY"), &tr!("vs. grid prices")))
        }
        @if day.used.0 > 0 { (footprint(&Footprint::of(day))) }
    } }
}

/// The key figures of a tenant's green energy and CO₂.
pub(super) fn footprint(footprint: &Footprint) -> Html {
    let (label, share) = footprint.green_share();
    let green = footprint
        .green_wh
        .map(|it| tr!("{} kWh", shown::short_kwh(it)));
    let purchased = tr!(
        "from {} kWh purchased",
        shown::short_kwh(footprint.purchased_wh)
    );

    html! {
        (stat(Icon::Leaf, "park", &label, &share, "", &green.unwrap_or_default()))
        @if let Some(co2) = footprint.co2_ug {
            (stat(Icon::Leaf, "grid", &tr!("CO₂ emissions"), &shown::tonnes(co2), "t", &purchased))
        }
    }
}
