//! Flags prices that jumped when they took effect in a month, or are implausible during it.

use std::collections::{BTreeMap, BTreeSet};

use wattle_client::api::{FlagKind, PriceName};
use wattle_formats::registration::TariffId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Price;
use wattle_state::State;

use crate::checks::energy_balance::Period;
use crate::checks::price_change::{AVERAGE, Bounds, DEMAND, FEED_IN, SURCHARGE};

/// Monthly tariff updates stay well below this change, in percent.
const JUMP_PERCENT: u64 = 30;

type Versions = BTreeMap<DeliveryInterval, Price>;

pub(super) fn jumps(state: &State, (first, last): Period) -> Vec<FlagKind> {
    let registry = &state.registry;
    let points = || registry.points().iter().map(|(_, point)| point);
    let mut flags = Vec::new();
    let mut check = |price, versions: Versions, bounds: &Bounds| {
        let at = |at| versions.range(..=at).next_back().map(|(_, price)| *price);
        let later = versions
            .keys()
            .copied()
            .filter(|from| first < *from && *from <= last);
        for from in [first].into_iter().chain(later) {
            // Prices from before the first tenant are only the founding defaults.
            let old = at(from.minus(1)).filter(|_| points().any(|point| point.from < from));
            let Some(new) = at(from) else { continue };
            let jumps = old.is_some_and(|old| {
                old.0 > 0 && old.0.abs_diff(new.0) > old.0.unsigned_abs() * JUMP_PERCENT / 100
            });
            if jumps || bounds.is_implausible(None, new.0) {
                flags.push(FlagKind::PriceJump {
                    price,
                    from,
                    old,
                    new,
                });
            }
        }
    };
    let terms = || registry.terms();
    check(
        PriceName::FeedIn,
        terms().map(|(at, terms)| (*at, terms.feed_in)).collect(),
        &FEED_IN,
    );
    check(
        PriceName::Wheeling,
        terms().map(|(at, terms)| (*at, terms.wheeling)).collect(),
        &SURCHARGE,
    );
    if registry.billing_terms_at(first).average.is_none() {
        for id in points()
            .map(|point| registry.lease_of(point, last).tariff)
            .collect::<BTreeSet<_>>()
        {
            check(
                PriceName::Tariff(id),
                averages(state, id, (first, last)),
                &AVERAGE,
            );
        }
        // Monthly terms apply from the start of a month, whenever they were signed.
        let offset = registry.utc_offset_minutes();
        let previous = first
            .minus(45 * DeliveryInterval::PER_DAY)
            .last_of_month(offset)
            .next();
        let starts = [previous.max(state.months.from().unwrap_or(first)), first];
        let price = |at| Some((at, Price(state.months.terms_at(at)?.prices.demand)));
        check(
            PriceName::Demand,
            starts.into_iter().filter_map(price).collect(),
            &DEMAND,
        );
    }
    flags
}

/// Averages every version over the same four weeks, so that seasons and holidays cause no jump.
fn averages(state: &State, id: TariffId, (first, last): Period) -> Versions {
    let registry = &state.registry;
    let offset = state.registry.utc_offset_minutes();
    let count = 4 * DeliveryInterval::PER_WEEK;
    let mean = |price: &dyn Fn(DeliveryInterval) -> Price| {
        Price(
            (0..count)
                .map(|step| price(first.plus(step)).0)
                .sum::<i64>()
                / count as i64,
        )
    };
    let keys = (id, DeliveryInterval(0))..=(id, last);
    let calendars = registry.calendars();
    let plain = registry.tariffs().range(keys.clone());
    let plain = plain.map(|((_, from), prices)| (*from, mean(&|at| prices.price(at, offset))));
    let dated = calendars.tariffs().range(keys).map(|((_, from), prices)| {
        (
            *from,
            mean(&|at| prices.price(at, offset, calendars.kind(at, offset))),
        )
    });
    plain.chain(dated).collect()
}
