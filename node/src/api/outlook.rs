//! The pool's expected prices, and estimates of solar contracts. Both need every tenant's terms and
//! the pool's volumes, which no tenant gets.

use std::sync::Arc;

use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::{ContractEstimates, Outlook, Registry};
use wattle_formats::genesis::Genesis;
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::point::PointId;
use wattle_office::records::status_of;
use wattle_reports::checks::price::{PoolHistory, pool_buyers_watts};
use wattle_reports::contracts::awaited_buyers;
use wattle_reports::contracts::estimate::Estimator;

use super::Api;
use super::access::Reader;
use super::extent::extent;
use super::failure::Failure;
use super::market::{cleared, range};
use super::pages::settled_lines;
use super::private::participant;
use super::query::Parameters;
use super::registry::shared_registry;

/// `GET /v1/outlook?from=N&to=N`.
pub(super) async fn outlook(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<Outlook>, Failure> {
    reader.check_member()?;
    let parameters = Parameters::parse(query.as_deref(), &["from", "to", "battery"])?;
    let period = IntervalRange::from(range(&parameters)?);
    let shared = api.clone();
    let asked = api.ask(move |view| (shared_registry(&shared, view), view.now));
    let (registry, now) = asked.await?;

    let battery = match parameters.optional("battery")?.map(PointId) {
        Some(id) => {
            let row = registry.points.iter().find(|it| it.point.id == id);
            let unknown = || Failure::not_found(format!("point {} is not registered", id.0));
            let point = row.ok_or_else(unknown)?.point.clone();
            reader.check(point.participant)?;
            Some(point)
        }
        None => None,
    };

    let history = pool_history(&api).await?;
    api.read_files(move |_| {
        let now = DeliveryInterval::containing(now);
        let intervals = period
            .intervals()
            .map(|at| history.outlook(at, battery.as_ref()));
        Ok(Json(Outlook {
            intervals: intervals.collect(),
            buyers_w: battery.and_then(|point| pool_buyers_watts(&point, now, &registry)),
            log: registry.log,
        }))
    })
    .await
}

/// The pool's results of the last week, with any late readings.
pub(super) async fn pool_history(api: &Api) -> Result<PoolHistory, Failure> {
    let shared = api.clone();
    let asked = api.ask(move |view| (shared_registry(&shared, view), view.now));
    let (registry, now) = asked.await?;
    let now = DeliveryInterval::containing(now);
    let results = cleared(api, PoolHistory::period(now).into(), true)
        .await?
        .intervals;
    let registry = without_plans(Arc::unwrap_or_clone(registry), now, &api.genesis);
    Ok(PoolHistory::new(
        &results,
        registry.into(),
        api.genesis.clone(),
    ))
}

/// Removes the coming move-outs, and the tenants' terms that start beyond the order horizon. The
/// day on which the forecast changes would reveal them.
fn without_plans(mut registry: Registry, now: DeliveryInterval, genesis: &Genesis) -> Registry {
    for row in &mut registry.points {
        row.until.take_if(|end| *end > now);
    }

    let horizon = now.plus(ORDER_HORIZON_INTERVALS);
    let is_parks = |id| genesis.body().tariffs.iter().any(|it| it.0 == id);
    registry
        .tariffs
        .retain(|it| it.from <= horizon || is_parks(it.id));
    if let Some(leases) = registry.capacity.as_mut().and_then(|it| it.leases.as_mut()) {
        leases.versions.retain(|it| it.1 <= horizon);
        leases.feed_in_prices.retain(|it| it.1 <= horizon);
    }
    registry
}

/// `GET /v1/outlook/contracts?participant=N`.
pub(super) async fn contracts(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<ContractEstimates>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant"])?;
    Ok(Json(
        estimates(&api, participant(&parameters, reader)?).await?,
    ))
}

/// What each contract that awaits a tenant's acceptance would have changed for it.
pub(super) async fn estimates(
    api: &Api,
    tenant: ParticipantId,
) -> Result<ContractEstimates, Failure> {
    let shared = api.clone();
    let asked = api.ask(move |view| {
        let state = view.ledger().state();
        (
            shared_registry(&shared, view),
            status_of(state, Some(tenant), extent(view)).contracts,
            DeliveryInterval::containing(view.now),
            state.clock().next_gate,
        )
    });
    let (registry, contracts, now, next_gate) = asked.await?;

    let is_own = |id: &PointId| registry.holder(*id).is_some_and(|it| it.0 == tenant);
    let mut estimates = Vec::new();
    let mut past = None;
    for contract in &contracts {
        let estimator = Estimator::new(contract, &registry, &api.genesis);
        let period = estimator.past_period(now).into();
        for buyer in awaited_buyers(contract, next_gate).filter(is_own) {
            let (lines, market) = match &past {
                Some(known) => known,
                None => &*past.insert((
                    settled_lines(api, tenant, period).await?,
                    cleared(api, period, true).await?.intervals,
                )),
            };
            estimates.extend(estimator.estimate(buyer, lines, market));
        }
    }
    Ok(ContractEstimates {
        estimates,
        log: registry.log,
    })
}
