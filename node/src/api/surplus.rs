//! The solar energy that found no buyer in recent days.

use axum::Json;
use axum::extract::State;
use wattle_client::api::Surplus;
use wattle_formats::books::Booking;
use wattle_formats::hash::Hash;
use wattle_formats::registration::{MeterKind, ParticipantId};
use wattle_market::calendar::DayKind;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalQuarter};
use wattle_market::point::PointId;
use wattle_office::records::point_of;
use wattle_ordered::{Map, Set};
use wattle_reports::surplus::by_hour;

use super::access::Reader;
use super::efficiency::calendars;
use super::failure::Failure;
use super::history::indexed;
use super::{Api, draft};
use crate::event_loop::View;

/// The days, the draft and the plants for which a result holds.
type Version = (
    [DeliveryInterval; 2],
    Option<Hash>,
    Map<PointId, ParticipantId>,
);

/// The latest result.
pub(super) type Cache = tokio::sync::Mutex<Option<(Version, Surplus)>>;

/// `GET /v1/surplus`.
pub(super) async fn surplus(
    State(api): State<Api>,
    reader: Reader,
) -> Result<Json<Surplus>, Failure> {
    reader.check_member()?;
    Ok(Json(recent(&api).await?))
}

/// Only whole days count, so that two answers do not reveal one interval.
pub(super) async fn recent(api: &Api) -> Result<Surplus, Failure> {
    let offset = api.genesis.body().utc_offset_minutes;
    let asked = api.ask(|view| {
        let state = view.ledger().state();
        (state.clock().next_settlement, view.now, calendars(state))
    });
    let (settled, now, calendars) = asked.await?;
    let start_of_day =
        |at: DeliveryInterval| at.minus(LocalQuarter::of(at, offset).quarter_of_day.into());
    let is_workday = move |at| {
        let kind = DayKind::among(at, offset, &calendars);
        matches!(kind, DayKind::Workday | DayKind::WorkedWeekend)
    };

    let tomorrow = start_of_day(DeliveryInterval::containing(now)).plus(DeliveryInterval::PER_DAY);
    let midnight = start_of_day(settled);
    let week = (
        midnight.minus(DeliveryInterval::PER_WEEK),
        midnight.minus(1),
    );

    let draft = draft::park_intervals(api).await?;
    let plants = api.ask(move |view| plants(view, week.into())).await?;
    let version = (
        [midnight, tomorrow],
        draft.as_ref().map(|it| it.energy_digest()),
        plants.clone(),
    );
    let mut cached = api.surplus.lock().await;
    if let Some((_, surplus)) = cached.as_ref().filter(|it| it.0 == version) {
        return Ok(surplus.clone());
    }

    let find = move |view: &View| {
        let sellers = Set::from_iter(plants.values().copied()).into_iter();
        (
            Vec::from_iter(sellers.map(|id| (id, view.index.settled(id, week.0, week.1)))),
            plants,
        )
    };
    let read = api.read(find, move |(found, plants), log| {
        let mut unsold = Map::new();
        for (seller, cursor) in found {
            let mut leaves = indexed(cursor.leaves())?;
            leaves.sort_unstable();
            let posted = log.facts(&leaves)?.into_iter().map(|(_, fact)| fact);
            let drafted = draft
                .as_ref()
                .map(|it| it.facts(Some(seller), week))
                .transpose()?;
            for fact in posted.chain(drafted.into_iter().flatten()) {
                if let Booking::Point(run) = Booking::of(&fact)
                    && run.line.actual
                    && plants.contains_key(&run.point)
                {
                    unsold.insert(
                        (run.point, run.interval),
                        (seller, run.interval, run.line.unmatched.green),
                    );
                }
            }
        }

        let measured = Set::from_iter(unsold.keys().map(|(point, _)| *point));
        let works_tomorrow = is_workday(tomorrow);
        let alike = unsold
            .into_values()
            .filter(|it| is_workday(it.1) == works_tomorrow);
        let mut surplus = by_hour(alike, offset);
        surplus.is_workday = (!measured.is_empty()).then_some(works_tomorrow);
        surplus.has_unknown = measured.len() < plants.len();
        Ok(surplus)
    });
    Ok(cached.insert((version, read.await?)).1.clone())
}

/// The points that had a plant at the end of a period and sell in the pool, with their holders.
fn plants(view: &View, period: IntervalRange) -> Map<PointId, ParticipantId> {
    let state = view.ledger().state();
    let registry = &state.registry;
    let meters = registry.meters().iter().map(|(_, it)| it);
    let selling = meters.filter(|it| {
        it.from <= period.last && matches!(it.kind, MeterKind::Generation | MeterKind::Export)
    });
    let points = selling.filter_map(|meter| {
        registry
            .points()
            .get(&registry.tenancy().point_of(meter, period.last))
    });
    let pooled = points.filter(|point| {
        let known = point_of(state, point);
        known.enrolled || known.scheduled.is_some()
    });
    pooled.map(|it| (it.id, it.participant)).collect()
}
