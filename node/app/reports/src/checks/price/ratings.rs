//! Estimates the pool's price from the registry, for times at which it has no history.
//!
//! The pool serves the highest retail prices first, and the last buyer served sets the price. This
//! repeats that auction with the registered ratings in place of the energy. Ratings do not show
//! which plant is the last to sell, so the estimate can be far too high.

use std::collections::{BTreeMap, BTreeSet};

use wattle_client::api::{RegisteredPoint, Registry};
use wattle_formats::genesis::Genesis;
use wattle_formats::record::HandReadPool;
use wattle_formats::registration::{Point, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::ParkTerms;
use wattle_market::units::Price;

use crate::park::disclosure::publishable;

/// The price of an interval's solar energy. There is none if no retail price leaves room for a
/// trade.
pub(super) fn solar_price(
    interval: DeliveryInterval,
    registry: &Registry,
    genesis: &Genesis,
) -> Option<Price> {
    let supply = supply(
        active_points(interval, registry),
        interval,
        (registry, genesis),
    );
    auction_of_ratings(&supply, interval, (registry, genesis))
}

/// The pool price of a battery's energy while no solar power is on offer, judging by ratings.
pub(super) fn stored_energy_forecast(
    watts: u32,
    interval: DeliveryInterval,
    (registry, genesis): (&Registry, &Genesis),
) -> Option<Price> {
    let ask = registry.price_schedule(genesis).terms(interval).export;
    let supply = BTreeMap::from([(ask, watts.into())]);
    auction_of_ratings(&supply, interval, (registry, genesis))
}

/// The sum of the connection ratings of the other points that are in the pool, in watts. `None` if
/// it would reveal a neighbor's.
pub fn pool_buyers_watts(seller: &Point, at: DeliveryInterval, registry: &Registry) -> Option<u32> {
    let mut ratings = BTreeMap::<_, [i64; 1]>::new();
    for row in active_points(at, registry).filter(|it| it.enrolled && it.point.id != seller.id) {
        let watts = registry.lease(&row.point, at).connection_w;
        ratings.entry(row.point.participant).or_default()[0] += i64::from(watts);
    }

    let total: i64 = ratings.values().map(|it| it[0]).sum();
    ratings.remove(&seller.participant);
    let [is_public] = publishable(&Vec::from_iter(ratings.into_values()));
    is_public.then(|| u32::try_from(total).unwrap_or(u32::MAX))
}

fn active_points(
    at: DeliveryInterval,
    registry: &Registry,
) -> impl Iterator<Item = &RegisteredPoint> {
    let points = registry.points.iter();
    points.filter(move |row| row.point.from <= at && row.until.is_none_or(|end| at < end))
}

/// The pool's price for this supply. Outsiders count only if the other points give no price.
fn auction_of_ratings(
    supply: &BTreeMap<Price, u64>,
    interval: DeliveryInterval,
    (registry, genesis): (&Registry, &Genesis),
) -> Option<Price> {
    let points = || active_points(interval, registry);
    let outsiders = outsiders(interval, registry);
    let bids = |row: &&RegisteredPoint| !outsiders.contains(&row.point.id);

    let auction = |buyers: &mut dyn Iterator<Item = &RegisteredPoint>| {
        marginal_price(supply, buyers, interval, (registry, genesis))
    };
    auction(&mut points().filter(bids))
        .or_else(|| auction(&mut points().filter(|row| bids(row) || row.enrolled)))
}

/// The hand-read points, if they neither trade by default nor bid for the pool's price.
fn outsiders(at: DeliveryInterval, registry: &Registry) -> BTreeSet<PointId> {
    let is_excluding = registry.shares_solar(at)
        && registry
            .reading_rule(at)
            .is_some_and(|it| it.pool == HandReadPool::Excluded);
    let meters = registry
        .billing
        .iter()
        .filter(|_| is_excluding)
        .flat_map(|it| &it.meters);

    meters
        .filter(|it| it.setup(at).periodic)
        .filter_map(|it| it.point(at))
        .collect()
}

/// The rated watts of all plants, by the feed-in price that they ask.
fn supply<'a>(
    points: impl Iterator<Item = &'a RegisteredPoint>,
    at: DeliveryInterval,
    (registry, genesis): (&Registry, &Genesis),
) -> BTreeMap<Price, u64> {
    let park = registry.price_schedule(genesis).terms(at);
    let landlord = registry.month_terms.last().map(|it| it.terms.residue_owner);

    let mut supply = BTreeMap::new();
    for point in points
        .map(|row| &row.point)
        .filter(|it| it.generation_w > 0)
    {
        let own = registry.own_feed_in(point.id, at);
        let ask = park.feed_in_of(own.filter(|_| Some(point.participant) != landlord));
        *supply.entry(ask).or_default() += u64::from(point.generation_w);
    }
    supply
}

/// The price at the highest ask that leaves room for a trade.
fn marginal_price(
    supply: &BTreeMap<Price, u64>,
    buyers: &mut dyn Iterator<Item = &RegisteredPoint>,
    interval: DeliveryInterval,
    (registry, genesis): (&Registry, &Genesis),
) -> Option<Price> {
    let mut demand_w = BTreeMap::<TariffId, u64>::new();
    for row in buyers {
        let lease = registry.lease(&row.point, interval);
        *demand_w.entry(lease.tariff).or_default() +=
            u64::from(lease.connection_w.saturating_sub(row.point.generation_w));
    }
    // A tariff that only producers have sets no price, unless the park has no other.
    if demand_w.values().any(|watts| *watts > 0) {
        demand_w.retain(|_, watts| *watts > 0);
    }

    let schedule = registry.price_schedule(genesis);
    let park = schedule.terms(interval);
    let retail = demand_w
        .into_iter()
        .filter_map(|(tariff, watts)| Some((schedule.retail(tariff, interval)?, watts)));
    let demand = Vec::from_iter(retail);

    let highest = supply.is_empty().then_some(park.feed_in);
    supply
        .keys()
        .copied()
        .rev()
        .chain(highest)
        .find_map(|feed_in| {
            let supply_w = supply.range(..=feed_in).map(|(_, watts)| watts).sum();
            last_buyers_price(&ParkTerms { feed_in, ..park }, supply_w, &demand)
        })
}

/// `demand` has the rated watts at each retail price.
fn last_buyers_price(terms: &ParkTerms, supply_w: u64, demand: &[(Price, u64)]) -> Option<Price> {
    let level = |&(retail, watts): &(Price, u64)| Some((terms.pool_price(retail)?, watts));
    let mut levels: Vec<(Price, u64)> = demand.iter().filter_map(level).collect();
    levels.sort_unstable();

    let mut served_w = 0;
    let marginal = levels.iter().rfind(|(_, watts)| {
        served_w += watts;
        served_w >= supply_w
    });
    marginal.or(levels.first()).map(|(price, _)| *price)
}
