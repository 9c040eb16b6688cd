//! Deprecated advice, kept for programs written against earlier releases.

use wattle_client::api::Registry;
use wattle_formats::genesis::Genesis;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::Price;

use crate::price::grid_price;

/// A buy limit whose delivered price is at least 10% below the retail price, if the park's price
/// bounds allow one.
#[deprecated(note = "use `price::PoolHistory::expected`")]
pub fn suggested_limit(
    point: PointId,
    at: DeliveryInterval,
    registry: &Registry,
    genesis: &Genesis,
) -> Option<Price> {
    let retail = grid_price(point, at, (registry, genesis))?;
    let wheeling = registry.price_schedule(genesis).terms(at).wheeling;
    let limit = Price((retail.0 / 10 * 9 - wheeling.0).div_euclid(100) * 100);
    let bounds = registry.bounds.map(|bounds| (bounds.floor, bounds.cap));
    let (floor, cap) = bounds.unwrap_or((Price::ZERO, limit));
    (limit >= floor).then_some(limit.min(cap))
}
