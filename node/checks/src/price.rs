//! The price schedule, looked up by point and by order.

mod compat;

use wattle_client::api::Registry;
use wattle_formats::event::OrderItem;
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::TariffId;
use wattle_formats::spot::SpotTerms;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price};

#[allow(deprecated)]
pub use compat::cover_prices;

/// What the grid asks at a point for a kilowatt-hour.
pub fn grid_price(
    point: PointId,
    interval: DeliveryInterval,
    (registry, genesis): (&Registry, &Genesis),
) -> Option<Price> {
    let tariff = tariff_of(point, interval, registry)?;
    registry.price_schedule(genesis).retail(tariff, interval)
}

/// The price at which the pool is expected to trade solar energy with a point, unless the grid's
/// prices leave no room for a trade.
pub fn expected_pool_price(
    point: PointId,
    interval: DeliveryInterval,
    park @ (registry, genesis): (&Registry, &Genesis),
) -> Option<Price> {
    let terms = registry.price_schedule(genesis).terms(interval);
    terms.pool_price(grid_price(point, interval, park)?)
}

/// The highest retail price that can apply under spot pricing.
pub fn dearest_grid_price(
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

/// How an interval's prices follow the market's, and what that is expected to be.
pub fn spot_at(registry: &Registry, interval: DeliveryInterval) -> Option<(&SpotTerms, Price)> {
    registry.spot.as_ref()?.at(interval)
}

/// What an order can cost at most: the collateral that the ledger would hold for it. None: it does
/// not fit an amount of money.
pub fn worst_case(order: &OrderItem, registry: &Registry, genesis: &Genesis) -> Option<Money> {
    let prices = registry.price_schedule(genesis).collateral(order.interval);
    prices.order(order.side, order.quantity, order.limit)
}
