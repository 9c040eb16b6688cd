//! The park's key figures and day chart.

use maud::{Html, html};
use tr::tr;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::WattHours;
use wattle_reports::daily::Measure;
use wattle_reports::park::flows::ParkTotals;
use wattle_reports::park::{ParkDay, Sum, Totals};
use wattle_reports::usage::month_name;
use wattle_reports::year::Year;
use wattle_words::{moment, shown};

use crate::observed::co2_stat;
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

pub(super) fn figures(day: &ParkDay, has_market: bool) -> Html {
    let sums @ [solar, traded, savings, avoided] =
        [day.solar(), day.traded(), day.savings(), day.avoided_ug()];
    let has_estimates = day.intervals.values().any(|it| it.is_estimate);
    // Meters that were registered with a past date have no settlements before the close.
    let has_no_meters = day
        .intervals
        .values()
        .all(|it| it.load == Some(0) && it.solar == Some(0));
    let figure = |(icon, color), label: String, sum: Sum, (scale, unit): (i128, &str), note| {
        if sum.value == Some(0) && (has_estimates || has_no_meters) {
            return stat(icon, color, &label, "–", "", &tr!("Not measured"));
        }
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
    let [solar, traded, saved, avoided] = cards;
    html! {
        div.stats { (solar) @if has_market { (traded) (saved) } (avoided) }
        @if savings.value.is_some_and(|value| value > 0) {
            p.soft.disclosure {
                (tr!(
                    "What tenants save, the landlord would have earned by reselling their solar \
                     energy. Behind one connection, trading does not change the utility bill."
                ))
            }
        }
        @if sums.iter().any(|sum| sum.is_partial) {
            p.soft.disclosure {
                (tr!("Some totals are withheld because they would reveal a tenant's meter."))
            }
        }
    }
}

pub(super) fn chart(day: &ParkDay, offset: i16) -> Html {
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
            values(|it| it.traded),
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

/// The last billed month of a park that is read by hand. Only a signed-in reader has the `year`.
pub(super) fn billed_month(month: LocalMonth, totals: ParkTotals, year: Option<&Year>) -> Html {
    let own = year.and_then(|it| it.months.iter().find(|own| own.month == month));
    let energy = |icon, color, label: String, energy: Option<WattHours>| match energy {
        Some(it) => stat(
            icon,
            color,
            &label,
            &shown::decimal(it.0.into(), 1_000, 0),
            "kWh",
            "",
        ),
        None if totals.is_incomplete => html! {},
        None => stat(icon, color, &label, "–", "", &tr!("Withheld for privacy")),
    };

    html! {
        h2 { (tr!("{}, the last closed month", month_name(month))) }
        div.stats id="billed-month" {
            (energy(Icon::Bolt, "grid", tr!("Consumption"), totals.used))
            (energy(Icon::Sun, "sun", tr!("Solar generation"), totals.solar))
            (energy(Icon::Grid, "grid", tr!("Import from the grid"), totals.grid))
            @if let Some(own) = own { (co2_stat(own.co2_ug, "")) }
        }
        @if totals.is_estimated { (badge(Tone::Neutral, &tr!("Includes estimates"))) }
    }
}

fn no_data_placeholder(icon: Icon) -> Html {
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
