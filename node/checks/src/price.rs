//! The price schedule, looked up by point and by order.

mod compat;

use std::collections::BTreeMap;

use wattle_client::api::Registry;
use wattle_formats::event::OrderItem;
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::TariffId;
use wattle_formats::spot::SpotTerms;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price};

#[allow(deprecated)]
pub use compat::{cover_prices, expected_pool_price};

#[doc(hidden)]
pub use crate::compat::price::dearest_grid_price;

/// A point's retail price in an interval.
pub fn grid_price(
    point: PointId,
    interval: DeliveryInterval,
    (registry, genesis): (&Registry, &Genesis),
) -> Option<Price> {
    let tariff = tariff_of(point, interval, registry)?;
    registry.price_schedule(genesis).retail(tariff, interval)
}

/// The expected pool price of an interval, which is the same for every tenant. There is none if no
/// retail price leaves room for a trade.
///
/// The pool serves the highest retail prices first, and the last buyer served sets the price. This
/// repeats that auction with the registered ratings in place of the energy, so it needs no private
/// data.
pub fn pool_forecast(
    interval: DeliveryInterval,
    registry: &Registry,
    genesis: &Genesis,
) -> Option<Price> {
    let mut supply_w = 0;
    let mut demand_w = BTreeMap::<TariffId, u64>::new();
    for row in &registry.points {
        if row.point.from <= interval && row.until.is_none_or(|end| interval < end) {
            let lease = registry.lease(&row.point, interval);
            supply_w += u64::from(row.point.generation_w);
            *demand_w.entry(lease.tariff).or_default() +=
                u64::from(lease.connection_w.saturating_sub(row.point.generation_w));
        }
    }
    // A tariff that only producers have sets no price, unless the park has no other.
    if demand_w.values().any(|watts| *watts > 0) {
        demand_w.retain(|_, watts| *watts > 0);
    }
    let schedule = registry.price_schedule(genesis);
    let terms = schedule.terms(interval);
    let level =
        |(tariff, watts)| Some((terms.pool_price(schedule.retail(tariff, interval)?)?, watts));
    let mut levels: Vec<(Price, u64)> = demand_w.into_iter().filter_map(level).collect();
    levels.sort_unstable();
    let mut served_w = 0;
    let marginal = levels.iter().rfind(|(_, watts)| {
        served_w += watts;
        served_w >= supply_w
    });
    marginal.or(levels.first()).map(|(price, _)| *price)
}

/// The highest retail price that can apply under spot pricing.
pub fn highest_grid_price(
    point: PointId,
    interval: DeliveryInterval,
    (registry, genesis): (&Registry, &Genesis),
) -> Option<Price> {
    let tariff = tariff_of(point, interval, registry)?;
    registry
        .price_schedule(genesis)
        .retail_max(tariff, interval)
}

fn tariff_of(point: PointId, at: DeliveryInterval, registry: &Registry) -> Option<TariffId> {
    let mut points = registry.points.iter();
    let point = &points.find(|known| known.point.id == point)?.point;
    Some(registry.lease(point, at).tariff)
}

/// An interval's spot terms and expected spot price, or `None` without spot pricing.
pub fn spot_at(registry: &Registry, interval: DeliveryInterval) -> Option<(&SpotTerms, Price)> {
    registry.spot.as_ref()?.at(interval)
}

/// An order's maximum cost, which the ledger would reserve as collateral. `None` on overflow.
pub fn worst_case(order: &OrderItem, registry: &Registry, genesis: &Genesis) -> Option<Money> {
    let prices = registry.price_schedule(genesis).collateral(order.interval);
    prices.order(order.side, order.quantity, order.limit)
}
