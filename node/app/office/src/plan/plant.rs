//! A tenant's new solar plant. A point's rating cannot change, so the point ends and a successor
//! takes its place. The actions are not backdated.

use tr::tr;
use wattle_client::api::RegisteredPoint;
use wattle_formats::browser::unowned_key;
use wattle_formats::event::Action;
use wattle_formats::keys::PublicKey;
use wattle_formats::lease::Lease;
use wattle_formats::metering::{BANDS, BillingRead, MeterSetup};
use wattle_formats::record::FeedInPrice;
use wattle_formats::registration::{Meter, MeterId, MeterKind, Metering, Point, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};
use wattle_reports::labels::meter_name;
use wattle_reports::leases::describe;
use wattle_words::shown;

use super::reading::{self, ReadingRequest};
use super::tenancy::{LATEST, reading_reminder};
use super::tenants::next_id;
use super::{Plan, Refusal, demand, plant_terms};
use crate::directory::kind_of;
use crate::plan::derive::unchanged;
use crate::{Park, Records, directory, values};

/// Where the plant is connected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Wiring {
    /// On the park's side of the tenant's meter, which still counts all consumption.
    BeforeMeter,
    /// On the tenant's side, so that a two-way meter counts only what crosses the connection.
    BehindMeter,
}

/// A register that the plant adds.
#[derive(Debug, Clone, Default)]
pub struct NewMeter {
    /// Its asset number. That of a two-way meter defaults to the present meter's.
    pub asset: Option<String>,
    /// Its reading when the plant starts, as displayed.
    pub register: Option<WattHours>,
    /// Its transformer ratio. That of a two-way meter defaults to the present meter's.
    pub ratio: Option<Ratio>,
    /// Its key, if a gateway reads it.
    pub key: Option<PublicKey>,
}

/// What the office knows about the plant.
#[derive(Debug, Clone)]
pub struct PlantRequest {
    /// The tenant's present point.
    pub point: PointId,
    /// The plant's first interval.
    pub from: DeliveryInterval,
    /// Its rated power.
    pub watts: u32,
    /// Its own feed-in price, if that is not the park's.
    pub feed_in: Option<Price>,
    /// Where it is connected.
    pub wiring: Wiring,
    /// The readings of the present meters at that time.
    pub readings: Vec<ReadingRequest>,
    /// The plant's own meter.
    pub generation: NewMeter,
    /// The import register of a new two-way meter.
    pub import: NewMeter,
    /// Its export register.
    pub export: NewMeter,
}

/// The plan so far, and the point that it registers.
struct Succession<'a> {
    request: &'a PlantRequest,
    park: Park<'a>,
    point: Point,
    next_meter: u32,
    /// The rating of its new meters, in watts.
    rated_w: u32,
    plan: Plan,
}

impl PlantRequest {
    /// A plant whose meters are not described yet.
    pub fn new(point: PointId, from: DeliveryInterval, watts: u32, wiring: Wiring) -> Self {
        PlantRequest {
            point,
            from,
            watts,
            feed_in: None,
            wiring,
            readings: Vec::new(),
            generation: NewMeter::default(),
            import: NewMeter::default(),
            export: NewMeter::default(),
        }
    }
}

/// The meter that measures a point's purchases, if it has exactly one.
pub fn purchase_meter(point: PointId, park: Park<'_>) -> Option<MeterId> {
    let mut meters = directory::meters_of(point, LATEST, park);
    meters.retain(|id| {
        matches!(
            kind_of(*id, park),
            Some(MeterKind::Load | MeterKind::Import)
        )
    });
    meters.pop().filter(|_| meters.is_empty())
}

/// Ends the point at its readings, and registers its successor with the plant.
pub fn plan(
    request: &PlantRequest,
    park: Park<'_>,
    records: &mut dyn Records,
) -> Result<Plan, Refusal> {
    let (old, meter) = checked(request, park, records)?;
    let from = request.from;
    let metering = match request.wiring {
        Wiring::BeforeMeter => Metering::LoadMeter,
        Wiring::BehindMeter => Metering::ConnectionMeter,
    };
    let point = Point {
        id: PointId(next_id(park.registry.points.iter().map(|it| it.point.id.0))),
        generation_w: park
            .registry
            .plant_rating(&old.point)
            .saturating_add(request.watts),
        metering,
        from,
        ..old.point.clone()
    };
    let leased_w = park.registry.lease(&old.point, from).connection_w;
    let metered_w = park.installed(meter).map_or(0, |it| it.rated_w);
    let mut next = Succession {
        rated_w: leased_w.max(metered_w).max(point.generation_w),
        request,
        park,
        point,
        next_meter: next_id(directory::devices(park).map(|it| it.0.0)),
        plan: Plan::default(),
    };

    next.describe(old);
    next.check_replaced_meter(old, meter, records)?;
    for reading in &request.readings {
        next.plan.append(reading::enter(reading, park, records)?);
    }
    next.register(old);
    next.move_meters(old, meter)?;
    next.set_feed_in(old)?;
    next.name_what_ends(old, records);
    Ok(next.plan)
}

/// The point and its meter, if the plant can be added there.
fn checked<'a>(
    request: &PlantRequest,
    park: Park<'a>,
    records: &dyn Records,
) -> Result<(&'a RegisteredPoint, MeterId), Refusal> {
    let from = request.from;
    if let Some(successor) = successor(request.point, park) {
        return Err(Refusal::new(
            tr!(
                "this plant is already registered: point {0} continues as point {1}",
                request.point.0,
                successor.0
            ),
            tr!("enter any missing reading as an ordinary one"),
        ));
    }

    let is_active = |record: &&RegisteredPoint| {
        record.point.id == request.point
            && record.point.from < from
            && record.until.is_none_or(|end| from < end)
    };
    let old = park.registry.points.iter().find(is_active).ok_or_else(|| {
        Refusal::new(
            tr!(
                "point {0} is not in use before and after {1}",
                request.point.0,
                park.time(from)
            ),
            tr!("check the point and the plant's first day"),
        )
    })?;

    let open = records.first_unclosed();
    if open.is_none_or(|open| from < open) {
        return Err(Refusal::new(
            tr!(
                "{} is not in an open month under the billing rules",
                park.time(from)
            ),
            tr!("choose a day in a month that is not closed"),
        ));
    }

    let has_no_parent = |id: &MeterId| {
        park.installed(*id)
            .is_some_and(|it| it.setup(from).parent.is_none())
    };
    let meter = purchase_meter(request.point, park).filter(has_no_parent);
    let is_two_way = old.point.metering == Metering::ConnectionMeter;
    let meter = meter.filter(|_| !is_two_way || request.wiring == Wiring::BehindMeter);
    let meter = meter.ok_or_else(|| {
        Refusal::new(
            tr!(
                "this needs a point with one meter of its own that is not a sub-meter, and a \
                 plant behind that meter if it is a two-way meter"
            ),
            tr!("register the plant as a point of its own, in a tenant list"),
        )
    })?;
    Ok((old, meter))
}

/// The point with a larger plant that began in the same building when this one ended.
fn successor(id: PointId, park: Park<'_>) -> Option<PointId> {
    let points = &park.registry.points;
    let old = park.point(id)?;
    let follows = |new: &&Point| {
        (new.participant, new.building) == (old.point.participant, old.point.building)
            && Some(new.from) == old.until
            && new.generation_w > old.point.generation_w
    };
    points
        .iter()
        .map(|it| &it.point)
        .find(follows)
        .map(|it| it.id)
}

impl Succession<'_> {
    fn describe(&mut self, old: &RegisteredPoint) {
        let request = self.request;
        let registry = self.park.registry;
        let wiring = match request.wiring {
            Wiring::BeforeMeter => tr!("On the park's side of the tenant's meter"),
            Wiring::BehindMeter => tr!("Behind the tenant's two-way meter"),
        };
        let lease = registry.lease(&old.point, request.from);

        let plan = &mut self.plan;
        plan.show(tr!("Tenant"), directory::point_label(&old.point, self.park));
        plan.show(
            tr!("New plant"),
            tr!("{} kW", shown::short_kwh(request.watts.into())),
        );
        plan.show(tr!("Wiring"), wiring);
        plan.show(tr!("First day"), self.park.time(request.from));
        plan.show(tr!("Continues as point"), self.point.id.0);
        plan.show(
            tr!("Lease"),
            describe(&lease, None, (registry, request.from)),
        );
    }

    /// An import register that takes the load meter's place must not bill its energy again, and
    /// does not inherit its later readings.
    fn check_replaced_meter(
        &mut self,
        old: &RegisteredPoint,
        meter: MeterId,
        records: &dyn Records,
    ) -> Result<(), Refusal> {
        let request = self.request;
        if old.point.metering == self.point.metering {
            return Ok(());
        }

        let last = request.readings.iter().find(|it| it.meter == meter);
        let registers = last.and_then(|it| it.register).zip(request.import.register);
        if let Some((last, first)) = registers.filter(|(last, first)| last != first)
            && request.import.asset.is_none()
        {
            return Err(Refusal::new(
                tr!("the same meter cannot show both {0} and {1}", last, first),
                tr!(
                    "correct the import reading, or give the asset number of the new two-way meter"
                ),
            ));
        }

        if let Some(later) = records
            .latest(meter)
            .filter(|it| it.interval >= request.from)
        {
            self.plan.notes.push(tr!(
                "The present meter's reading of {} does not carry over. Enter it again as the \
                 import reading.",
                self.park.time(later.interval.next())
            ));
        }
        Ok(())
    }

    /// The successor has the same lease, contracted capacity and end, with their planned changes.
    fn register(&mut self, old: &RegisteredPoint) {
        let registry = self.park.registry;
        let point = self.point.id;
        let from = self.point.from;
        let actions = &mut self.plan.actions;
        actions.push(Action::EndPoint {
            point: old.point.id,
            from,
        });
        actions.push(Action::RegisterPoint(self.point.clone()));

        let lease =
            Some(registry.lease(&old.point, from)).filter(|it| *it != Lease::of(&self.point));
        let versions = self.park.lease_versions().iter();
        let later = versions.filter(|it| it.0 == old.point.id && it.1 > from);
        let leases = lease.map(|it| (from, Some(it))).into_iter();
        let leases = leases.chain(later.map(|it| (it.1, it.2)));
        actions.extend(leases.map(|(from, lease)| Action::SetLease { point, from, lease }));

        if let Some(capacity) = &registry.capacity {
            let present = capacity.contract(old.point.id, from).map(|it| (from, it));
            let later = capacity.contracts.iter();
            let later = later.filter(|it| it.point == old.point.id && it.from > from);
            let contracts = present
                .into_iter()
                .chain(later.map(|it| (it.from, it.watts)));
            actions.extend(contracts.map(|(from, watts)| Action::SetContract {
                point,
                from,
                watts,
            }));
        }
    }

    /// A load meter cannot serve a two-way connection, so an import register takes its place.
    fn move_meters(&mut self, old: &RegisteredPoint, meter: MeterId) -> Result<(), Refusal> {
        let request = self.request;
        let park = self.park;
        let point = self.point.id;
        let from = self.point.from;
        let installed = park.installed(meter).expect("it was checked");
        let setup = installed.setup(from);
        let is_replaced = old.point.metering != self.point.metering;

        let kept = directory::meters_of(old.point.id, from, park);
        for &meter in kept.iter().filter(|id| !is_replaced || **id != meter) {
            self.plan
                .show(tr!("Keeps meter"), directory::label(meter, from, park));
            self.plan
                .actions
                .push(Action::AssignMeter { meter, point, from });
        }
        if setup.periodic && request.readings.is_empty() {
            self.plan.notes.push(reading_reminder(from, park));
        }
        if setup.periodic && demand::is_billed(meter, from.minus(1), park) {
            self.plan.notes.push(tr!(
                "Enter this month's maximum demand for both points. Each pays for its own days."
            ));
        }

        let solar = MeterSetup {
            periodic: setup.periodic,
            profile: values::profile("daylight").ok().filter(|_| setup.periodic),
            ..MeterSetup::default()
        };
        let two_way = |new: &NewMeter| NewMeter {
            asset: request.import.asset.clone().or(setup.asset.clone()),
            ratio: request.import.ratio.or(Some(installed.ratio(from))),
            ..new.clone()
        };
        if is_replaced {
            let import = self.install(MeterKind::Import, &two_way(&request.import), &setup)?;
            self.open_bands(import, &setup);
            self.move_sub_meters(meter, import);
        }
        let has_export = kept
            .iter()
            .any(|it| kind_of(*it, park) == Some(MeterKind::Export));
        if request.wiring == Wiring::BehindMeter && !has_export {
            self.install(MeterKind::Export, &two_way(&request.export), &solar)?;
        }
        self.install(MeterKind::Generation, &request.generation, &solar)?;

        // An ended point takes no meter, so a planned move-out comes last.
        let end = old.until.map(|from| Action::EndPoint { point, from });
        self.plan.actions.extend(end);
        Ok(())
    }

    fn install(
        &mut self,
        kind: MeterKind,
        new: &NewMeter,
        setup: &MeterSetup,
    ) -> Result<MeterId, Refusal> {
        let register = new.register.ok_or_else(|| {
            Refusal::new(
                tr!(
                    "the first reading of the new meter ({}) is missing",
                    meter_name(kind)
                ),
                tr!("enter it as displayed, or 0 for a new meter"),
            )
        })?;
        let id = MeterId(self.next_meter);
        let ratio = new.ratio.unwrap_or(Ratio::ONE);
        self.next_meter += 1;

        let text = tr!(
            "{0}, ratio {1}, opening register {2}",
            new.asset.clone().unwrap_or_else(|| format!("#{id}")),
            wattle_files::ratio_text(ratio),
            register
        );
        self.plan
            .show(tr!("New meter ({})", meter_name(kind)), text);
        self.plan.preview.extend(
            new.key
                .map(|it| (tr!("Meter's public key"), it.to_string())),
        );

        self.plan.actions.push(Action::InstallMeter {
            meter: Meter {
                id,
                point: self.point.id,
                kind,
                key: new.key.unwrap_or_else(|| unowned_key(id, None)),
                from: self.point.from,
                register,
                rated_w: self.rated_w,
            },
            ratio,
            setup: Box::new(MeterSetup {
                asset: new.asset.clone(),
                ..setup.clone()
            }),
        });
        Ok(id)
    }

    /// The time-of-use registers are known if the meter is new, or if it is the present one.
    fn open_bands(&mut self, import: MeterId, setup: &MeterSetup) {
        let Some(register) = self
            .request
            .import
            .register
            .filter(|_| !setup.windows.is_empty())
        else {
            return;
        };
        let same = self
            .request
            .readings
            .iter()
            .find(|it| it.register == Some(register));
        let zero = (register == WattHours::ZERO).then_some([WattHours::ZERO; BANDS]);

        match same.and_then(|it| it.read(register).bands).or(zero) {
            None => self.plan.notes.push(tr!(
                "without opening time-of-use registers, the first period is billed by profile"
            )),
            bands => {
                let read = BillingRead {
                    interval: self.point.from.minus(1),
                    register,
                    bands,
                };
                self.plan
                    .actions
                    .push(reading::opening(read).entered_for(import));
            }
        }
    }

    fn move_sub_meters(&mut self, old: MeterId, new: MeterId) {
        let from = self.point.from;
        let all = self.park.registry.billing.iter().flat_map(|it| &it.meters);

        for meter in all.filter(|it| it.setup(from).parent == Some(old)) {
            let label = directory::label(meter.meter, from, self.park);
            self.plan.show(tr!("Keeps sub-meter"), label);
            let reason = tr!("the parent meter became a two-way meter");
            let mut amendment = Box::new(unchanged(meter, from, &reason));
            amendment.setup.parent = Some(new);
            self.plan.actions.push(Action::AmendMeter(amendment));
        }
    }

    fn set_feed_in(&mut self, old: &RegisteredPoint) -> Result<(), Refusal> {
        let request = self.request;
        let added = (request.watts, request.feed_in);
        let price = plant_terms::blended_price(&old.point, added, request.from, self.park);

        if price.is_some() {
            let own = FeedInPrice::new(
                self.point.id,
                request.from,
                price,
                plant_terms::default_reason(),
            );
            self.plan.append(plant_terms::feed_in(&[own], self.park)?);
        }
        Ok(())
    }

    /// Only the tenant can sign contracts and pool settings, so they do not carry over.
    fn name_what_ends(&mut self, old: &RegisteredPoint, records: &dyn Records) {
        let id = old.point.id;
        let from = self.point.from;
        let contracts = records.billing().unwrap_or_default().contracts;

        for contract in contracts {
            let offer = &contract.offer;
            let mut shares = offer.buyers.iter().zip(&contract.shares);
            if shares
                .any(|(buyer, share)| [offer.plant, buyer.0].contains(&id) && share.until > from)
            {
                let text = tr!("Solar contract {}, which needs a new offer", contract.id);
                self.plan.show(tr!("Ends"), text);
            }
        }
        if old.enrolled || old.scheduled.is_some() {
            let text = tr!(
                "Automatic trading, with its limits and schedule. The tenant sets it again for \
                 point {}.",
                self.point.id.0
            );
            self.plan.show(tr!("Ends"), text);
        }
    }
}
