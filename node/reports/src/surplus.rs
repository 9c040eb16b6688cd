//! When solar power is spare, and what it would cost a buyer.

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_checks::price::{grid_price, pool_forecast};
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

/// Less than this in an hour of an average day is not worth moving a load for.
const SPARE_WH_MIN: i64 = 1_000;

/// Averages the sellers' unsold solar energy in their measured intervals.
pub fn by_hour(
    unsold: impl IntoIterator<Item = (ParticipantId, DeliveryInterval, WattHours)>,
    utc_offset_minutes: i16,
) -> Surplus {
    let mut days = BTreeSet::new();
    let mut hours = BTreeMap::<u8, (i64, BTreeSet<ParticipantId>)>::new();
    for (seller, at, energy) in unsold {
        let quarter = LocalQuarter::of(at, utc_offset_minutes).quarter_of_day;
        days.insert(at.minus(quarter.into()));
        if energy > WattHours::ZERO {
            let (sum, sellers) = hours.entry(quarter / 4).or_default();
            *sum = sum.saturating_add(energy.0);
            sellers.insert(seller);
        }
    }

    let mut surplus = Surplus::default();
    surplus.days = days.len() as u32;
    for (hour, (sum, sellers)) in hours {
        let mean = sum / i64::from(surplus.days);
        if mean >= SPARE_WH_MIN {
            surplus.hours.push((
                hour,
                (sellers.len() >= CONTRIBUTORS_MIN).then_some(WattHours(mean)),
            ));
        }
    }
    surplus
}

/// The spare hours with tomorrow's prices for one point. `None` in a park without plants.
pub fn document(
    surplus: &Surplus,
    point: PointId,
    now: DeliveryInterval,
    registry: &Registry,
    genesis: &Genesis,
) -> Option<Document> {
    if surplus.days == 0 && !surplus.has_unknown {
        return None;
    }
    let quarter = LocalQuarter::of(now, genesis.body().utc_offset_minutes).quarter_of_day;
    let tomorrow = now.minus(quarter.into()).plus(DeliveryInterval::PER_DAY);

    let mut table = Table::of([
        tr!("Hour"),
        tr!(">kWh a day"),
        tr!(">Solar price"),
        tr!(">Your grid price"),
    ]);
    for (hour, energy) in &surplus.hours {
        let at = tomorrow.plus(u64::from(*hour) * DeliveryInterval::PER_HOUR);
        let wheeling = registry.price_schedule(genesis).terms(at).wheeling;
        let solar = pool_forecast(at, registry, genesis).map(|it| Price(it.0 + wheeling.0));
        table.row([
            format!("{hour:02}:00–{:02}:00", hour + 1),
            energy.map_or_else(|| tr!("some"), |it| shown::decimal(it.0.into(), 1_000, 0)),
            solar.map_or_else(|| tr!("no delivery"), shown::average),
            grid_price(point, at, (registry, genesis)).map_or("–".to_owned(), shown::average),
        ]);
    }

    let mut document = Document::new(tr!("When solar power is spare"));
    if !table.is_empty() {
        document.table(table);
        document.notes([tr!(
            "This energy found no buyer in recent days. Prices are tomorrow's, in CNY/kWh with \
             wheeling. The energy of fewer than three sellers stays private."
        )]);
    } else if surplus.days > 0 {
        document.text(tr!(
            "In recent days, neighbors bought all measured solar surplus."
        ));
    }
    if surplus.has_unknown {
        document.text(tr!(
            "The surplus of plants without interval readings is unknown."
        ));
    }
    Some(document)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_hour_shows_its_daily_mean_only_with_three_sellers() {
        let unsold = [
            (1, 48, 6),
            (2, 49, 2),
            (3, 96 + 51, 4),
            (1, 52, 8),
            (2, 53, 8),
            (3, 54, 0),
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
}
