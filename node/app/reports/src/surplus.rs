//! When solar power is spare, and what it would cost a buyer.

use std::collections::{BTreeMap, BTreeSet};

use crate::checks::price::{PoolForecast, grid_price, source_text};
use tr::tr;
use wattle_client::api::{Registry, Surplus};
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};
use wattle_words::document::Document;
use wattle_words::shown;
use wattle_words::table::Table;

use crate::park::disclosure::CONTRIBUTORS_MIN;

/// Less than this in an hour is not worth moving a load for.
const SPARE_WH_MIN: i64 = 1_000;

/// The hours within which a daytime load can move.
const DAYTIME: std::ops::Range<u64> = 6..18;

/// One hour of the day.
#[derive(Default)]
struct Hour {
    /// The unsold energy of each day.
    days: BTreeMap<DeliveryInterval, i64>,
    sellers: BTreeSet<ParticipantId>,
}

/// Averages the sellers' unsold solar energy in their measured intervals. An hour counts if it had
/// some on two thirds of the days.
pub fn by_hour(
    unsold: impl IntoIterator<Item = (ParticipantId, DeliveryInterval, WattHours)>,
    utc_offset_minutes: i16,
) -> Surplus {
    let mut days = BTreeSet::new();
    let mut hours = BTreeMap::<u8, Hour>::new();
    for (seller, at, energy) in unsold {
        let quarter = LocalQuarter::of(at, utc_offset_minutes).quarter_of_day;
        let day = at.minus(quarter.into());
        days.insert(day);
        if energy > WattHours::ZERO {
            let hour = hours.entry(quarter / 4).or_default();
            let sum = hour.days.entry(day).or_default();
            *sum = sum.saturating_add(energy.0);
            hour.sellers.insert(seller);
        }
    }

    let mut surplus = Surplus {
        days: days.len() as u32,
        ..Surplus::default()
    };
    for (number, hour) in hours {
        let spare_days = hour.days.values().filter(|it| **it >= SPARE_WH_MIN).count();
        let sum = hour.days.values().copied().fold(0, i64::saturating_add);
        let mean = WattHours(sum / i64::from(surplus.days));
        if 3 * spare_days >= 2 * days.len() {
            let is_public = hour.sellers.len() >= CONTRIBUTORS_MIN;
            surplus.hours.push((number, is_public.then_some(mean)));
        }
    }
    surplus
}

/// The spare hours in which solar power beats a point's lowest daytime grid price tomorrow. `None`
/// in a park without plants.
pub fn spare_hours(
    surplus: &Surplus,
    pool: &dyn PoolForecast,
    point: PointId,
    now: DeliveryInterval,
    registry: &Registry,
    genesis: &Genesis,
) -> Option<Document> {
    if surplus.days == 0 && surplus.is_workday.is_none() && !surplus.has_unknown {
        return None;
    }
    let quarter = LocalQuarter::of(now, genesis.body().utc_offset_minutes).quarter_of_day;
    let tomorrow = now.minus(quarter.into()).plus(DeliveryInterval::PER_DAY);

    let lowest = |hours: std::ops::Range<u64>| {
        let starts = hours.map(|it| tomorrow.plus(it * DeliveryInterval::PER_HOUR));
        starts
            .filter_map(|at| grid_price(point, at, (registry, genesis)))
            .min()
    };
    let by_day = lowest(DAYTIME);

    let mut hours = Vec::new();
    let mut sources = Vec::new();
    let mut cheapest = None;
    let mut table = Table::of([
        tr!("Hour"),
        tr!(">kWh a day"),
        tr!(">Solar price"),
        tr!(">Your grid price"),
    ]);
    for &(hour, energy) in &surplus.hours {
        let at = tomorrow.plus(u64::from(hour) * DeliveryInterval::PER_HOUR);
        let wheeling = registry.price_schedule(genesis).terms(at).wheeling;
        let expected = pool.expected(at);
        let solar = expected.map(|it| Price(it.price.0 + wheeling.0));
        let prices = solar.zip(grid_price(point, at, (registry, genesis)));
        let is_cheaper = |(solar, grid): &(Price, Price)| solar < grid && Some(*solar) < by_day;
        if let Some((solar, grid)) = prices.filter(is_cheaper) {
            cheapest = Some(solar.min(cheapest.unwrap_or(solar)));
            hours.push(hour);
            sources.extend(expected.map(|it| it.source));
            table.row([
                spans(&[hour]),
                energy.map_or_else(|| tr!("some"), |it| shown::decimal(it.0.into(), 1_000, 0)),
                shown::average(solar),
                shown::average(grid),
            ]);
        }
    }

    let mut document = Document::new(tr!("When solar power is spare"));
    if let Some(text) = advice(surplus, &hours) {
        document.text(text);
    }
    if let Some(night) = lowest(0..24).filter(|it| Some(*it) < cheapest) {
        document.text(tr!(
            "A load that can run at night costs less still, at a grid price of {}.",
            shown::average(night)
        ));
    }
    if !table.is_empty() {
        document.table(table);
        document.notes([tr!(
            "This energy found no buyer in recent days. Prices are tomorrow's, in CNY/kWh with \
             wheeling. The energy of fewer than three sellers stays private."
        )]);
        document.notes(source_text(sources).map(|it| tr!("Solar prices are {}.", it)));
    }
    if surplus.has_unknown {
        document.text(tr!(
            "The surplus of plants without interval readings is unknown."
        ));
    }
    Some(document)
}

/// One sentence about tomorrow, unless no plant is measured.
fn advice(surplus: &Surplus, hours: &[u8]) -> Option<String> {
    if surplus.days == 0 {
        let text =
            || tr!("The last week had no measured day like tomorrow, so there is no advice.");
        return surplus.is_workday.map(|_| text());
    }

    Some(if hours.is_empty() {
        tr!(
            "On days like tomorrow, no hour usually has spare solar power below your lowest \
             daytime grid price."
        )
    } else {
        tr!(
            "On days like tomorrow, solar power is usually spare and below your grid price at {}.",
            spans(hours)
        )
    })
}

/// Ascending hours as `10:00–12:00, 14:00–15:00`.
fn spans(hours: &[u8]) -> String {
    let runs = hours.chunk_by(|one, next| one + 1 == *next);
    let runs = runs.map(|run| format!("{:02}:00–{:02}:00", run[0], run[run.len() - 1] + 1));
    Vec::from_iter(runs).join(&tr!(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_usually_spare_hour_shows_its_daily_mean_only_with_three_sellers() {
        let unsold = [
            (1, 48, 6),
            (2, 49, 2),
            (3, 96 + 51, 4),
            (1, 52, 8),
            (2, 53, 8),
            (3, 54, 0),
            (1, 96 + 52, 2),
            // One day of two is not usual.
            (1, 56, 90),
        ];
        let unsold = unsold.map(|(id, at, kwh)| {
            (
                ParticipantId(id),
                DeliveryInterval(at),
                WattHours(kwh * 1_000),
            )
        });
        assert_eq!(
            by_hour(unsold, 0).hours,
            [(12, Some(WattHours(6_000))), (13, None)]
        );
    }

    #[test]
    fn consecutive_hours_are_one_span() {
        assert_eq!(spans(&[10, 11, 14]), "10:00–12:00, 14:00–15:00");
    }
}
