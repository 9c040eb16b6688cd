//! The park's key figures, day chart and annual targets.

use maud::{Markup, html};
use tr::tr;
use wattle_market::interval::DeliveryInterval;
use wattle_reports::daily::Measure;
use wattle_reports::park::{Audience, ParkDay, Ratio, Sum, Totals};
use wattle_words::{moment, shown};

use crate::plot::{Plot, Series, Slot, Unit};
use crate::ui::{Icon, Tone, badge, empty, stat};

const NANO: i128 = 1_000_000_000;

/// What the figures cover. Settlement follows delivery by an hour, so this can be yesterday.
pub(super) fn period(day: &ParkDay, today: DeliveryInterval, offset: i16) -> String {
    let Some(last) = day.intervals.keys().next_back() else {
        return tr!("Results appear an hour after delivery.");
    };
    let end = time(last.next(), offset).replace("00:00", "24:00");
    if day.first == today {
        tr!("Today, settled up to {}", end)
    } else {
        tr!(
            "{0}, settled up to {1}",
            moment::day_and_time(day.first, offset).0,
            end
        )
    }
}

pub(super) fn figures(day: &ParkDay) -> Markup {
    let sums @ [solar, traded, savings, avoided] =
        [day.solar(), day.traded(), day.savings(), day.avoided_ug()];
    let figure = |(icon, color), label: String, sum: Sum, (scale, unit): (i128, &str), note| {
        let Some(value) = sum.value else {
            return stat(icon, color, &label, "–", "", &tr!("Withheld for privacy"));
        };
        let is_small = value.abs() < scale * if sum.is_rounded { 1 } else { 100 };
        let value = shown::decimal(value, scale, if is_small { 2 } else { 0 });
        let (value, note) = match (sum.is_rounded, sum.is_partial) {
            (true, true) => (format!("≈ {value}"), tr!("Partial total")),
            (true, false) => (format!("≈ {value}"), tr!("Rounded for privacy")),
            (false, true) => (value, tr!("Partial total")),
            (false, false) => (value, note),
        };
        stat(icon, color, &label, &value, unit, &note)
    };
    let kwh = (1_000, "kWh");
    let latest = day.intervals.values().next_back();
    let factor = latest.map(|it| shown::decimal(it.milligrams_per_kwh.into(), 1_000_000, 4));
    let factor = factor.map(|it| tr!("At {} kg/kWh", it)).unwrap_or_default();
    let cards = [
        figure(
            (Icon::Sun, "sun"),
            tr!("Solar generation"),
            solar,
            kwh,
            tr!("All plants in the park"),
        ),
        figure(
            (Icon::Trade, "sold"),
            tr!("Local trades"),
            traded,
            kwh,
            tr!("Between neighbors"),
        ),
        figure(
            (Icon::Wallet, "grid"),
            Measure::Savings.label(),
            savings,
            (NANO, &tr!("CNY")),
            tr!("Before monthly charges and refunds"),
        ),
        figure(
            (Icon::Leaf, "park"),
            tr!("CO₂ avoided"),
            avoided,
            (NANO, "kg"),
            factor,
        ),
    ];
    html! {
        div.stats { @for card in cards { (card) } }
        @if savings.value.is_some_and(|value| value > 0) {
            p.soft.disclosure {
                (tr!(
                    "What tenants save, the landlord would have earned by reselling their solar \
                     energy. Behind one connection, trading does not change the utility bill."
                ))
            }
        }
        @if solar.value == Some(0) && day.intervals.values().any(|it| it.is_estimate) {
            p.soft.disclosure {
                (tr!("Generation without readings counts as zero until the month is closed."))
            }
        }
        @if sums.iter().any(|sum| sum.is_partial) {
            p.soft.disclosure {
                (tr!("Some totals are withheld because they would reveal a tenant's meter."))
                @if day.audience == Audience::Public {
                    " " a href="/mine" { (tr!("Sign in to see more")) }
                }
            }
        }
    }
}

pub(super) fn chart(day: &ParkDay, offset: i16) -> Markup {
    let title = tr!("Generation and load");
    let slots = Slot::intervals(day.first, DeliveryInterval::PER_DAY as usize, offset);
    let values = |of: fn(&Totals) -> Option<i64>| {
        let value = |index| watts(of(day.intervals.get(&day.first.plus(index))?));
        Vec::from_iter((0..DeliveryInterval::PER_DAY).map(value))
    };
    let mut plot = Plot::new(title.clone(), Unit::Power, slots);
    if day.solar().value.is_some() && !day.solar().is_rounded {
        plot = plot.with(Series::area("sun", tr!("Solar"), values(|it| it.solar)));
    }
    let plot = plot
        .with(Series::line(
            "sold",
            tr!("Local trades"),
            values(|it| Some(it.market + it.contracts?)),
        ))
        .with(Series::line("use", tr!("Load"), values(|it| it.load)));
    html! { section {
        div.card-head {
            h2 { (title) }
            @if day.intervals.values().any(|it| it.is_estimate) {
                (badge(Tone::Neutral, &tr!("Includes estimates")))
            }
        }
        @if day.intervals.is_empty() { (no_data_placeholder(Icon::Chart)) } @else { (plot.draw()) }
    } }
}

pub(super) fn targets(ratios: [Ratio; 3]) -> Markup {
    let labels = [
        tr!("Self-consumption rate"),
        tr!("Self-sufficiency rate"),
        tr!("Exported share"),
    ];
    html! { section {
        h2 { (tr!("Green energy, year to date")) }
        div.targets { @for (label, ratio) in labels.iter().zip(ratios) { (target(label, ratio)) } }
        p.soft { (tr!("Provisional figures, which leave out curtailment.")) }
    } }
}

fn target(label: &str, ratio: Ratio) -> Markup {
    let [width, mark] = [ratio.value, ratio.target].map(|it| format!("{}%", shown::fixed(it, 2)));
    let (color, verdict) = if ratio.is_met() {
        ("park", badge(Tone::Good, &tr!("On target")))
    } else {
        ("sun", badge(Tone::Warn, &tr!("Off target")))
    };
    let relation = if ratio.is_ceiling { "≤" } else { "≥" };
    html! { div {
        p { (label) " " b { (shown::percent(ratio.value)) } }
        svg aria-hidden="true" {
            rect y="3" width="100%" height="8" rx="4" {}
            rect.(color) y="3" width=(width) height="8" rx="4" {}
            line x1=(mark) x2=(mark) y2="14" {}
        }
        p.soft { (tr!("Target {0} {1} %", relation, ratio.target / 100)) " " (verdict) }
    } }
}

fn no_data_placeholder(icon: Icon) -> Markup {
    empty(
        icon,
        &tr!(
            "No readings are available yet, or there are too few participants \
             to show totals without revealing individual usage."
        ),
    )
}

fn watts(energy: Option<i64>) -> Option<i64> {
    energy?.checked_mul(4)
}

fn time(at: DeliveryInterval, offset: i16) -> String {
    moment::day_and_time(at, offset).1
}
