//! A point's measured energy: from recorded readings while the state has them, and otherwise from
//! settlements that used no estimate.

use super::Api;
use super::access::Reader;
use super::extent::extent;
use super::failure::Failure;
use super::market::{range, read};
use super::private::{facts, participant};
use super::query::Parameters;
use super::usage::mark;
use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::{LoadProfile, MeasuredInterval, Standing, Statement};
use wattle_efficiency::date::Date;
use wattle_formats::hash::Hash;
use wattle_formats::registration::{Meter, MeterKind, ParticipantId, Point};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};
use wattle_ordered::Map;
use wattle_state::State as LedgerState;

/// An interval with its retail price.
pub(super) type Priced = (MeasuredInterval, Price);
/// A cached interval: its load, generation, storage and price.
type Row = (DeliveryInterval, [WattHours; 3], Price);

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
    let (owner, id) = (
        participant(parameters, reader)?,
        PointId(parameters.required("point")?),
    );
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

/// The measured intervals of an inclusive range, read a week at a time to keep the loop responsive.
pub(super) async fn measured(
    api: &Api,
    point: &Point,
    (from, to): (DeliveryInterval, DeliveryInterval),
) -> Result<Vec<Priced>, Failure> {
    let offset = api.genesis.body().utc_offset_minutes;
    let to = to.min(
        api.ask(|view| view.ledger().state().clock().next_gate)
            .await?,
    );
    let (mut all, from) = (Map::new(), from.max(point.from));
    // Whole days, because they are the unit of the cache.
    let mut first = Date::of(from.min(to), offset).first(offset);
    while first <= to {
        let (week, own) = (
            (first, first.plus(DeliveryInterval::PER_WEEK - 1)),
            point.clone(),
        );
        for (interval, [load, generation, stored], price) in settled(api, point, week).await? {
            all.insert(
                interval,
                (
                    MeasuredInterval {
                        interval,
                        load,
                        generation,
                        stored,
                    },
                    price,
                ),
            );
        }
        for (energy, scheduled) in api
            .ask(move |view| recorded(view.ledger().state(), &own, week))
            .await?
        {
            let price = all
                .get(&energy.interval)
                .map_or(scheduled, |(_, price)| *price);
            all.insert(energy.interval, (energy, price));
        }
        first = week.1.next();
    }
    Ok(all
        .values()
        .filter(|(energy, _)| (from..=to).contains(&energy.interval))
        .copied()
        .collect())
}

async fn settled(
    api: &Api,
    point: &Point,
    (from, to): (DeliveryInterval, DeliveryInterval),
) -> Result<Vec<Row>, Failure> {
    let owner = point.participant;
    let found = api.ask(move |view| {
        (
            view.index.settled(owner, from, to),
            view.history.open_bundle(),
        )
    });
    let (found, open) = found.await?;
    let mut days: Map<u64, Vec<u64>> = Map::new();
    for (at, leaf) in read(found.places())? {
        days.entry(at - (at - from.0) % DeliveryInterval::PER_DAY)
            .or_default()
            .push(leaf);
    }
    let key = |day: &u64| format!("profile1/{}/{day}", point.id.0).into_bytes();
    let (cached, mut all) = (api.sums.get(days.keys().map(key).collect()), Vec::new());
    for ((day, mut leaves), cached) in days.into_iter().zip(cached) {
        leaves.sort_unstable();
        leaves.dedup();
        let cached =
            cached.and_then(|bytes| serde_json::from_slice::<(Hash, Vec<Row>)>(&bytes).ok());
        if let Some((_, rows)) = cached.filter(|(known, _)| *known == mark(&leaves)) {
            all.extend(rows);
            continue;
        }
        let mut statement = Statement::empty(owner, from, to);
        for (leaf, fact) in facts(api, &leaves, &open)? {
            statement.take(leaf, fact, |_| Standing::Only);
        }
        let rows = statement
            .lines
            .iter()
            .filter(|line| line.point == point.id)
            .filter_map(|line| {
                let own = MeasuredInterval::of(line)?;
                Some((
                    own.interval,
                    [own.load, own.generation, own.stored],
                    line.retail,
                ))
            });
        let rows: Vec<Row> = rows.collect();
        let value = serde_json::to_vec(&(mark(&leaves), &rows));
        let value = value.map_err(|error| Failure::internal("cache a load profile", &error))?;
        api.sums.put(vec![(key(&day), value)]);
        all.extend(rows);
    }
    Ok(all)
}

/// Covers only the time in which a meter belonged to the point, never another tenancy.
pub(super) fn recorded(
    state: &LedgerState,
    point: &Point,
    (from, to): (DeliveryInterval, DeliveryInterval),
) -> Vec<Priced> {
    let (registry, tenancy) = (&state.registry, state.registry.tenancy());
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
        let (mut load, mut generation, mut stored, mut grid) = (0, 0, 0, None);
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
