//! The park's meters as the office identifies them.

use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::{RegisteredPoint, Registry};
use wattle_formats::billing::Party;
use wattle_formats::event::Reading;
use wattle_formats::registration::{MeterId, MeterKind, Metering, ParticipantId, Point};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;
use wattle_reports::labels::building_name;
use wattle_words::moment::of_month;

use crate::{Park, Records};

/// One meter.
#[derive(Debug, Clone)]
pub struct ListedMeter {
    /// Its ID.
    pub id: MeterId,
    /// Its tenant, or "Main meter".
    pub owner: String,
    /// Its asset number, ID and direction.
    pub details: String,
    /// Its latest register.
    pub latest: Reading,
    /// Whether it is a periodic or main meter.
    pub is_manual: bool,
    /// Whether such a meter still needs its month-end reading.
    pub is_due: bool,
}

impl ListedMeter {
    /// The owner and the details.
    pub fn label(&self) -> String {
        format!("{} · {}", self.owner, self.details)
    }
}

/// All meters by ID.
pub fn meters(park: Park<'_>, records: &dyn Records) -> BTreeMap<MeterId, ListedMeter> {
    // A round of readings can begin a week early.
    let due = reading_day_within(7, park).minus(DeliveryInterval::PER_WEEK);
    let all = devices(park).filter_map(|(id, _, point)| {
        let latest = records.latest(id)?;
        if superseded_at(id, park.registry).is_some_and(|end| end <= latest.interval.next()) {
            return None;
        }
        let is_manual = point.is_none() || park.setup(id, park.now).periodic;
        let moved_out = point_at(id, park.now, park).and_then(|row| row.until);
        let due = moved_out.filter(|until| *until <= park.now).unwrap_or(due);
        let listed = ListedMeter {
            id,
            owner: owner(id, park.now, park),
            details: details(id, park.now, park),
            latest,
            is_manual,
            is_due: is_manual && latest.interval.next() < due,
        };
        Some((id, listed))
    });
    all.collect()
}

/// When a load meter gave way to a two-way meter, because its tenant built a plant behind it.
pub(crate) fn superseded_at(meter: MeterId, registry: &Registry) -> Option<DeliveryInterval> {
    let mut installed = registry.billing.iter().flat_map(|it| &it.meters);
    let (_, point) = installed.find(|it| it.meter == meter)?.points.last()?;
    let old = registry.points.iter().find(|it| it.point.id == *point)?;
    let end = old
        .until
        .filter(|_| old.point.metering == Metering::LoadMeter)?;

    let succeeds = |next: &Point| {
        (next.participant, next.building, next.from)
            == (old.point.participant, old.point.building, end)
            && next.metering == Metering::ConnectionMeter
    };
    let has_successor = registry.points.iter().any(|it| succeeds(&it.point));
    has_successor.then_some(end)
}

/// The meters that a person reads.
pub(crate) fn hand_read(park: Park<'_>, records: &dyn Records) -> Vec<ListedMeter> {
    meters(park, records)
        .into_values()
        .filter(|it| it.is_manual)
        .collect()
}

/// The start of the reading day that is nearest to today.
pub(crate) fn nearest_reading_day(park: Park<'_>) -> DeliveryInterval {
    reading_day_within(15, park)
}

/// The start of the last reading day that is at most some days ahead.
fn reading_day_within(days: u64, park: Park<'_>) -> DeliveryInterval {
    let into_month =
        u64::from(park.registry.reading_day().unwrap_or(1) - 1) * DeliveryInterval::PER_DAY;
    let horizon = park.now.plus(days * DeliveryInterval::PER_DAY);
    let month = LocalMonth::of(horizon.minus(into_month), park.offset());
    of_month(month, park.offset()).map_or(park.now, |(first, _)| first.plus(into_month))
}

/// The meters of a point in an interval.
pub fn meters_of(point: PointId, at: DeliveryInterval, park: Park<'_>) -> Vec<MeterId> {
    // A list of tenants asks this for each of its points, so the few candidates are found first.
    let installed = park
        .registry
        .billing
        .iter()
        .flat_map(|billing| &billing.meters);
    let assigned = installed.filter(|own| own.point(at) == Some(point));
    let assigned = Vec::from_iter(assigned.map(|own| own.meter));
    let candidates =
        devices(park).filter(|(id, _, first)| *first == Some(point) || assigned.contains(id));

    let is_here = |id: &MeterId| point_at(*id, at, park).is_some_and(|row| row.point.id == point);
    candidates.map(|(id, ..)| id).filter(is_here).collect()
}

/// The IDs and asset numbers of every meter that has served a point, for a search.
pub fn meter_numbers(point: PointId, park: Park<'_>) -> Vec<String> {
    let installed = park.registry.billing.iter().flat_map(|it| &it.meters);
    let installed = installed.filter(|it| it.points.iter().any(|row| row.1 == point));
    let registered = devices(park)
        .filter(|it| it.2 == Some(point))
        .map(|it| it.0);
    let ids = registered.chain(installed.map(|it| it.meter));
    ids.flat_map(|id| [id.to_string(), format!("#{id}")])
        .chain(asset_numbers(point, park))
        .collect()
}

/// The asset numbers of every meter that has served a point.
pub fn asset_numbers(point: PointId, park: Park<'_>) -> Vec<String> {
    let installed = park.registry.billing.iter().flat_map(|it| &it.meters);
    let installed = installed.filter(|it| it.points.iter().any(|row| row.1 == point));
    let setups = installed.flat_map(|it| &it.setups);
    let mut assets = Vec::from_iter(setups.filter_map(|it| it.1.asset.clone()));
    assets.dedup();
    assets
}

/// A point's building and ID.
pub fn place(point: &Point) -> String {
    tr!(
        "Building {0}, point {1}",
        building_name(point.building),
        point.id.0
    )
}

/// A point's tenant, building and ID.
pub(crate) fn point_label(point: &Point, park: Park<'_>) -> String {
    format!(
        "{} · {}",
        park.name(point.participant).unwrap_or_default(),
        place(point)
    )
}

/// The tenant whom a meter bills in an interval, or "Main meter".
pub(crate) fn owner(meter: MeterId, at: DeliveryInterval, park: Park<'_>) -> String {
    let name = tenant(meter, at, park).and_then(|id| park.name(id));
    name.map_or_else(|| tr!("Main meter"), str::to_owned)
}

/// The tenant whom a meter bills in an interval. A main meter has none.
pub(crate) fn tenant(
    meter: MeterId,
    at: DeliveryInterval,
    park: Park<'_>,
) -> Option<ParticipantId> {
    point_at(meter, at, park).map(|row| row.point.participant)
}

/// A meter's owner, asset number, ID and direction.
pub fn label(meter: MeterId, at: DeliveryInterval, park: Park<'_>) -> String {
    format!("{} · {}", owner(meter, at, park), details(meter, at, park))
}

/// A meter's asset number, ID and direction.
pub fn details(meter: MeterId, at: DeliveryInterval, park: Park<'_>) -> String {
    let asset = park.setup(meter, at).asset;
    let kind = kind_of(meter, park).map(kind_name);
    let parts = asset.into_iter().chain([format!("#{meter}")]).chain(kind);
    parts.collect::<Vec<_>>().join(" · ")
}

/// Tenants' meters with the points where they were registered, and the main meters.
pub(crate) fn devices(
    park: Park<'_>,
) -> impl Iterator<Item = (MeterId, MeterKind, Option<PointId>)> {
    let own = park
        .registry
        .meters
        .iter()
        .map(|it| (it.id, it.kind, Some(it.point)));
    own.chain(
        park.registry
            .boundary
            .iter()
            .map(|it| (it.id, it.kind, None)),
    )
}

pub(crate) fn point_at(
    meter: MeterId,
    at: DeliveryInterval,
    park: Park<'_>,
) -> Option<&RegisteredPoint> {
    let assigned = park.installed(meter).and_then(|it| it.point(at));
    let id = assigned.or_else(|| devices(park).find(|it| it.0 == meter)?.2)?;
    park.point(id)
}

pub(crate) fn kind_name(kind: MeterKind) -> String {
    match kind {
        MeterKind::Load => tr!("Consumption"),
        MeterKind::Generation => tr!("Generation"),
        MeterKind::Charge => tr!("Battery charging"),
        MeterKind::Discharge => tr!("Battery discharging"),
        MeterKind::Import => tr!("Import register"),
        MeterKind::Export => tr!("Export register"),
    }
}

/// A participant's latest legal details, which are empty if it has none. `None` if the account is
/// not available.
pub(crate) fn recorded_details(id: ParticipantId, records: &dyn Records) -> Option<Party> {
    let latest = records.customer(id)?.invoices.account?.details.pop();
    Some(latest.map(|(_, it)| it).unwrap_or_default())
}

/// What a meter measures, if it is registered.
pub(crate) fn kind_of(meter: MeterId, park: Park<'_>) -> Option<MeterKind> {
    devices(park).find_map(|(id, kind, _)| (id == meter).then_some(kind))
}

/// A meter's first interval, and the register with which it was registered.
pub(crate) fn installation(id: MeterId, park: Park<'_>) -> Option<(DeliveryInterval, WattHours)> {
    let own = park.registry.meters.iter().find(|meter| meter.id == id);
    let main = park.registry.boundary.iter().find(|meter| meter.id == id);
    let own = own.map(|meter| (meter.from, meter.register));
    own.or(main.map(|meter| (meter.from, meter.register)))
}
