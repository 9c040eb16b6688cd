//! The price schedule, looked up by point and by order.

mod forecast;
mod ratings;

use wattle_client::api::Registry;
use wattle_formats::event::OrderItem;
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::TariffId;
use wattle_formats::spot::SpotTerms;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price};

pub use forecast::{PoolForecast, PoolHistory, source_text};
pub use ratings::pool_buyers_watts;

/// A point's retail price in an interval.
pub fn grid_price(
    point: PointId,
    interval: DeliveryInterval,
    (registry, genesis): (&Registry, &Genesis),
) -> Option<Price> {
    let tariff = tariff_of(point, interval, registry)?;
    registry.price_schedule(genesis).retail(tariff, interval)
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
