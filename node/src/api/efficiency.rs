//! A point's efficiency report. It is computed here because it compares private solar readings.

pub(super) mod inputs;
pub(super) mod reminders;

use super::Api;
use super::access::Reader;
use super::extent::extent;
use super::failure::{Failure, calculate};
use super::profile::{PricedInterval, measured, requested_point};
use super::query::Parameters;

use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::{Efficiency, MeasuredInterval};
use wattle_efficiency::day::{self, Day, Sample};
use wattle_efficiency::demand::{DemandBasis, DemandTerms};
use wattle_efficiency::evidence::SiteReport;
use wattle_efficiency::inputs::{Inputs, Measure};
use wattle_efficiency::limits::{HISTORY_DAYS_MAX, NEIGHBOR_DAYS_MAX, NEIGHBORS_MAX};
use wattle_efficiency::report::Site;
use wattle_efficiency::switch_off::SwitchOffTest;
use wattle_formats::registration::{MeterKind, Point};
use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::units::{Price, WattHours};
use wattle_office::records::capacity;
use wattle_ordered::Set;
use wattle_state::State as LedgerState;
use wattle_words::date::Date;

/// `GET /v1/efficiency?participant=N&point=N`.
pub(super) async fn report(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<Efficiency<SiteReport>>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant", "point", "since"])?;
    let point = requested_point(&api, &parameters, reader).await?;
    let mut inputs = inputs::of(&api, point.id)?;
    if let Some(date) = parameters.optional::<Date>("since")? {
        inputs.measures = vec![Measure {
            name: date.to_string(),
            started: date,
            effective: date,
        }];
    }
    Ok(Json(Efficiency {
        report: analyze(&api, &point, inputs, inputs::tests(&api, point.id)?).await?,
        log: api.ask(extent).await?,
    }))
}

pub(super) async fn analyze(
    api: &Api,
    point: &Point,
    inputs: Inputs,
    tests: Vec<SwitchOffTest>,
) -> Result<SiteReport, Failure> {
    let offset = api.genesis.body().utc_offset_minutes;
    let own = point.clone();
    let known = api.ask(move |view| {
        let state = view.ledger().state();
        let registry = &state.registry;
        let now = DeliveryInterval::containing(state.clock().time);
        (
            now,
            calendars(state),
            registry
                .terms_at(now)
                .feed_in_of(state.billing.solar.feed_in(own.id, now)),
            neighbors(state, &own, now),
            demand_terms(state, &own, now),
        )
    });
    let (now, calendars, feed_in, neighbors, demand) = known.await?;
    let today = Date::of(now.start(), offset);
    let since = |date: Date| (date.first(offset), today.first(offset).minus(1));
    let first = inputs
        .measures
        .first()
        .map_or(today, |first| first.started.min(today));
    let first = tests
        .iter()
        .map(|test| test.start)
        .fold(first.plus(-365), Date::min);
    let profile = measured(api, point, since(first.max(today.plus(-HISTORY_DAYS_MAX)))).await?;
    let generation =
        |profile: &[PricedInterval]| day::totals(&samples(profile, offset, |own| own.generation));
    let mut site = Site {
        days: Day::complete(&samples(&profile, offset, |own| own.load)),
        peaks: day::peaks(&samples(&profile, offset, MeasuredInterval::net_import)),
        generation: generation(&profile),
        generation_price: generation_price(&profile, feed_in),
        neighbors: Vec::new(),
        demand,
    };
    for day in &mut site.days {
        let kind = DayKind::among(day.date.first(offset), offset, &calendars);
        day.is_workday = matches!(kind, DayKind::Workday | DayKind::WorkedWeekend);
    }
    if site.generation.values().any(|kwh| *kwh > 0.0) {
        for neighbor in &neighbors {
            let profile = measured(api, neighbor, since(today.plus(-NEIGHBOR_DAYS_MAX))).await?;
            site.neighbors.push(generation(&profile));
        }
    }
    calculate(move || SiteReport::new(site, &inputs, &tests)).await
}

/// The park's calendars, one for each year.
pub(super) fn calendars(state: &LedgerState) -> Vec<Calendar> {
    let years = state.registry.calendars().years().iter();
    years.map(|(_, year)| year.clone()).collect()
}

fn samples(
    profile: &[PricedInterval],
    offset: i16,
    energy: fn(&MeasuredInterval) -> WattHours,
) -> Vec<Sample> {
    let sample = |(own, price): &PricedInterval| Sample {
        date: Date::of(own.interval.start(), offset),
        hour: usize::from(LocalQuarter::of(own.interval, offset).quarter_of_day / 4),
        kwh: energy(own).0 as f64 / 1e3,
        price: price.0 as f64 / 1e6,
    };
    profile.iter().map(sample).collect()
}

/// Lost generation costs the feed-in price while the point exports, and otherwise the retail price.
fn generation_price(profile: &[PricedInterval], feed_in: Price) -> f64 {
    let mut value = 0.0;
    let mut energy = 0.0;
    for (own, retail) in profile {
        let price = if own.net_import().0 < 0 {
            feed_in
        } else {
            *retail
        };
        value += own.generation.0 as f64 * price.0 as f64 / 1e6;
        energy += own.generation.0 as f64;
    }
    value / f64::max(energy, 1.0)
}

/// One plant per other participant. The request has no influence on the choice.
fn neighbors(state: &LedgerState, own: &Point, now: DeliveryInterval) -> Vec<Point> {
    let registry = &state.registry;
    let tenancy = state.registry.tenancy();
    let meters = registry
        .meters()
        .iter()
        .filter(|(_, meter)| meter.kind == MeterKind::Generation);
    let plants =
        meters.filter_map(|(_, meter)| registry.points().get(&tenancy.point_of(meter, now)));
    let mut plants: Vec<&Point> = plants
        .filter(|plant| !tenancy.has_ended(plant.id, now))
        .collect();
    plants.sort_by_key(|plant| plant.id.0.abs_diff(own.id.0));
    let mut owners: Set<_> = [own.participant].into_iter().collect();
    plants.retain(|plant| owners.insert(plant.participant));
    plants.into_iter().take(NEIGHBORS_MAX).cloned().collect()
}

/// A tenant has a choice only where the park shares its capacity charge by contract.
fn demand_terms(state: &LedgerState, point: &Point, now: DeliveryInterval) -> Option<DemandTerms> {
    let capacity = capacity(state)?;
    let watts = capacity
        .contract(point.id, DeliveryInterval(u64::MAX))
        .unwrap_or(state.registry.lease_of(point, now).connection_w);
    Some(DemandTerms {
        current: DemandBasis::Contract {
            kw: f64::from(watts) / 1e3,
        },
        price: capacity.at(now)?.rate() as f64 / 1e6,
        excess_factor: 3.0,
        offers_actual: false,
        capacity_charge: None,
    })
}
