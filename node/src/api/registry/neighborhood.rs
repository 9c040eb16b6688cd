//! Sums up what a tenant needs to know about its neighbors.

use std::collections::BTreeSet;

use wattle_client::api::{Neighborhood, PointHolder, Registry, StatedPrices};
use wattle_formats::genesis::Genesis;
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::registration::{MeterKind, ParticipantId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_reports::trading::{has_sellers, pool_neighbors};

/// Advice compares with the last week, and a battery's plan with the day before that too.
const PAST_INTERVALS: u64 = 8 * DeliveryInterval::PER_DAY;

/// `parties` are the points in the tenant's contracts. The prices are left empty.
pub(super) fn of(
    tenant: ParticipantId,
    parties: &BTreeSet<PointId>,
    next_gate: DeliveryInterval,
    registry: &Registry,
    genesis: &Genesis,
) -> Neighborhood {
    let holders = registry.holders(next_gate).into_iter();
    let points = holders
        .filter(|it| it.participant != tenant)
        .filter_map(|it| {
            let until = it.until.filter(|end| *end <= next_gate);
            (until.is_none() || parties.contains(&it.id)).then_some(PointHolder { until, ..it })
        });

    let landlord = registry.month_terms.last().map(|it| it.terms.residue_owner);
    let paying = registry.points.iter().filter(|row| {
        Some(row.point.participant) != landlord
            && row.point.from <= next_gate
            && row.until.is_none_or(|end| next_gate < end)
    });
    let paid = BTreeSet::from_iter(paying.map(|it| registry.lease(&it.point, next_gate).tariff));
    let park_tariffs = genesis.body().tariffs.iter().map(|(id, _)| *id);

    let mut others = registry
        .points
        .iter()
        .filter(|it| it.point.participant != tenant);
    let (has_pool_member, has_pool_seller) = pool_neighbors(tenant, next_gate, registry);
    Neighborhood {
        points: points.collect(),
        has_sellers: has_sellers(registry, next_gate),
        has_pool_member,
        has_pool_seller,
        has_plant: others.any(|it| it.point.generation_w > 0),
        has_battery: registry
            .meters
            .iter()
            .any(|it| it.kind == MeterKind::Discharge),
        main_meter_from: registry.boundary.iter().map(|it| it.from).min(),
        park_tariffs: park_tariffs.filter(|id| paid.contains(id)).collect(),
        prices: Vec::new(),
    }
}

/// The prices that depend on all tariffs, which are the same for every tenant.
pub(super) fn prices(
    next_gate: DeliveryInterval,
    registry: &Registry,
    genesis: &Genesis,
) -> Vec<StatedPrices> {
    let schedule = registry.price_schedule(genesis);
    let first = next_gate.minus(PAST_INTERVALS);
    let last = next_gate.plus(ORDER_HORIZON_INTERVALS + DeliveryInterval::PER_DAY);

    let mut all: Vec<StatedPrices> = Vec::new();
    for at in (first.0..=last.0).map(DeliveryInterval) {
        let retail = Vec::from_iter(schedule.retail_prices(at));
        let uncapped = schedule.uncapped_terms(at);
        let collateral = schedule.collateral(at);
        let own = StatedPrices {
            first: at,
            last: at,
            terms: schedule.capped(at, uncapped, retail.iter().copied()),
            shortfall: uncapped.shortfall_price(retail),
            shortfall_max: collateral.shortfall,
            surcharge: collateral.surcharge,
        };
        match all.last_mut() {
            Some(run)
                if (StatedPrices {
                    first: at,
                    last: at,
                    ..*run
                }) == own =>
            {
                run.last = at
            }
            _ => all.push(own),
        }
    }
    all
}
