//! A point's measured energy: from recorded readings while the state has them, and otherwise from
//! settlements that used no estimate.

use super::Api;
use super::access::Reader;
use super::extent::extent;
use super::failure::Failure;
use super::market::range;
use super::private::participant;
use super::query::Parameters;
use super::usage::Source;
use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::{LoadProfile, MeasuredInterval};
use wattle_formats::registration::{Meter, MeterKind, ParticipantId, Point};
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};
use wattle_ordered::Map;
use wattle_reports::usage::Span;
use wattle_state::State as LedgerState;

/// An interval with its retail price.
pub(super) type PricedInterval = (MeasuredInterval, Price);

/// `GET /v1/load-profile?participant=N&point=N&from=N&to=N`.
pub(super) async fn load_profile(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<LoadProfile>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant", "point", "from", "to"])?;
    let point = requested_point(&api, &parameters, reader).await?;
    let intervals = measured(&api, &point, range(&parameters)?).await?;
    let intervals = intervals.into_iter().map(|(energy, _)| energy).collect();
    Ok(Json(LoadProfile {
        intervals,
        log: api.ask(extent).await?,
    }))
}

/// The point in a query, if the reader may see its owner's data.
pub(super) async fn requested_point(
    api: &Api,
    parameters: &Parameters,
    reader: Reader,
) -> Result<Point, Failure> {
    let owner = participant(parameters, reader)?;
    let id = PointId(parameters.required("point")?);
    let point = points_of(api, owner)
        .await?
        .into_iter()
        .find(|point| point.id == id);
    point.ok_or_else(|| Failure::not_found(format!("participant {owner} has no point {}", id.0)))
}

/// A participant's points, open ones first.
pub(super) async fn points_of(api: &Api, owner: ParticipantId) -> Result<Vec<Point>, Failure> {
    let points = api.ask(move |view| {
        let registry = &view.ledger().state().registry;
        let all = registry.points().iter().map(|(_, point)| point);
        let mut own: Vec<Point> = all
            .filter(|point| point.participant == owner)
            .cloned()
            .collect();
        own.sort_by_key(|point| registry.tenancy().end(point.id).is_some());
        own
    });
    points.await
}

/// The measured intervals of an inclusive range.
pub(super) async fn measured(
    api: &Api,
    point: &Point,
    (from, to): (DeliveryInterval, DeliveryInterval),
) -> Result<Vec<PricedInterval>, Failure> {
    let next_gate = api.ask(|view| view.ledger().state().clock().next_gate);
    let from = from.max(point.from);
    let to = to.min(next_gate.await?);
    let source = Source {
        api: api.clone(),
        participant: point.participant,
        draft: None,
    };
    // Whole days, because they are the unit of the cache.
    let mut all = Map::new();
    let mut first = source.period(Span::Day, from.min(to)).first;
    while first <= to {
        let month = source.period(Span::Month, first);
        let last = month.last.min(source.period(Span::Day, to).last);
        for (id, interval, energy, price) in
            source.measured(IntervalRange::new(first, last)).await?
        {
            let [load, generation, stored] = energy;
            let energy = MeasuredInterval {
                interval,
                load,
                generation,
                stored,
            };
            if id == point.id {
                all.insert(interval, (energy, price));
            }
        }
        // The state is read a week at a time, which keeps the event loop responsive.
        while first <= last {
            let week = (first, last.min(first.plus(DeliveryInterval::PER_WEEK - 1)));
            let own = point.clone();
            let asked = api.ask(move |view| recorded(view.ledger().state(), &own, week));
            for (energy, scheduled) in asked.await? {
                all.entry(energy.interval).or_insert((energy, scheduled)).0 = energy;
            }
            first = week.1.next();
        }
    }
    Ok(all
        .values()
        .filter(|(energy, _)| (from..=to).contains(&energy.interval))
        .copied()
        .collect())
}

/// Covers only the time in which a meter belonged to the point, never another tenancy.
pub(super) fn recorded(
    state: &LedgerState,
    point: &Point,
    (from, to): (DeliveryInterval, DeliveryInterval),
) -> Vec<PricedInterval> {
    let registry = &state.registry;
    let tenancy = state.registry.tenancy();
    let from = from.max(point.from);
    let to = tenancy.end(point.id).map_or(to, |end| to.min(end.minus(1)));
    let belongs = |meter: &Meter, at| meter.from <= at && tenancy.point_of(meter, at) == point.id;
    let meters = registry.meters().iter().map(|(_, meter)| meter);
    let meters: Vec<&Meter> = meters
        .filter(|meter| belongs(meter, from) || belongs(meter, to))
        .collect();
    // An upstream meter also counts other tenants' energy, which only settlement deducts.
    let mut setups = registry
        .meters()
        .iter()
        .flat_map(|(id, _)| state.billing.setups(*id));
    if setups.any(|(_, setup)| meters.iter().any(|own| setup.parent == Some(own.id))) {
        return Vec::new();
    }
    let energy = |interval: DeliveryInterval| {
        let mut load = 0;
        let mut generation = 0;
        let mut stored = 0;
        let mut grid = None;
        let mut own = meters
            .iter()
            .filter(|meter| belongs(meter, interval))
            .peekable();
        own.peek()?;
        for meter in own {
            let energy = state.measured(meter.id, interval)?.0;
            match meter.kind {
                MeterKind::Load => load += energy,
                MeterKind::Generation => generation += energy,
                MeterKind::Charge => stored += energy,
                MeterKind::Discharge => stored -= energy,
                MeterKind::Import => *grid.get_or_insert(0) += energy,
                MeterKind::Export => *grid.get_or_insert(0) -= energy,
            }
        }
        let load = grid.map_or(load, |grid| grid + generation - stored);
        // Export that no generation meter explains is generation all the same.
        let [load, generation, stored] =
            [load.max(0), generation - load.min(0), stored].map(WattHours);
        Some((
            MeasuredInterval {
                interval,
                load,
                generation,
                stored,
            },
            registry.retail_at(registry.lease_of(point, interval).tariff, interval)?,
        ))
    };
    (from.0..=to.0)
        .map(DeliveryInterval)
        .filter_map(energy)
        .collect()
}
