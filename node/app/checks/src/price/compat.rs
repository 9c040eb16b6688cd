//! Deprecated prices, kept for programs written against earlier releases.

use wattle_client::api::Registry;
use wattle_formats::genesis::Genesis;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::Price;

/// The collateral prices per kWh, as far as they are known: the most that an undelivered sale can
/// cost, and the highest surcharge on a purchase.
#[deprecated(since = "0.2.0", note = "use `PriceSchedule::collateral`")]
pub fn cover_prices(
    genesis: &Genesis,
    registry: &Registry,
    interval: DeliveryInterval,
) -> (Price, Price) {
    let prices = registry.price_schedule(genesis).collateral(interval);
    (prices.shortfall, prices.surcharge)
}

/// The expected pool price, if the point has a retail price.
#[deprecated(note = "use `PoolHistory::expected`; the price is the same for every point")]
pub fn expected_pool_price(
    point: PointId,
    interval: DeliveryInterval,
    park @ (registry, genesis): (&Registry, &Genesis),
) -> Option<Price> {
    super::grid_price(point, interval, park)
        .and(super::ratings::solar_price(interval, registry, genesis))
}

/// The pool price that the ratings suggest.
#[deprecated(note = "ignores the pool's recent prices; use `PoolHistory::expected`")]
pub fn pool_forecast(
    interval: DeliveryInterval,
    registry: &Registry,
    genesis: &Genesis,
) -> Option<Price> {
    super::ratings::solar_price(interval, registry, genesis)
}
