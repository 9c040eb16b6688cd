//! The park's power in the latest quarter of an hour, and which buildings report it.

use std::collections::BTreeSet;
use wattle_formats::registration::{Meter, MeterId, MeterKind, ParticipantId};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::{BuildingId, PointId};
use wattle_market::units::WattHours;
use wattle_ordered::{Map, Set};
use wattle_pages::park::{Building, Flow};
use wattle_reports::park::disclosure::{CONTRIBUTORS_MIN, publishable};
use wattle_reports::park::flows::{Flows, ParkTotals};
use wattle_state::State;

/// How many intervals back the latest metered one is looked for.
const LOOKBACK: u64 = 4;

/// A point's metered energy, by meter kind.
#[derive(Debug, Clone, Copy, Default)]
struct Point {
    sun: i64,
    load: i64,
    charge: i64,
    discharge: i64,
    /// Net import at the connection.
    connection: Option<i64>,
}

impl Point {
    fn add(&mut self, kind: MeterKind, energy: WattHours) {
        match kind {
            MeterKind::Generation => self.sun += energy.0,
            MeterKind::Load => self.load += energy.0,
            MeterKind::Charge => self.charge += energy.0,
            MeterKind::Discharge => self.discharge += energy.0,
            MeterKind::Import => *self.connection.get_or_insert(0) += energy.0,
            MeterKind::Export => *self.connection.get_or_insert(0) -= energy.0,
        }
    }

    /// Consumption, either metered directly or derived from the connection meter.
    fn used(&self) -> i64 {
        match self.connection {
            Some(taken) => taken + self.sun + self.discharge - self.charge,
            None => self.load,
        }
    }
}

/// The meters' energy in one interval, by point.
pub(super) struct IntervalEnergy {
    pub(super) interval: DeliveryInterval,
    reported: usize,
    meters: usize,
    /// The points whose meters all reported.
    points: Vec<(ParticipantId, BuildingId, Point)>,
    /// The buildings of the other points.
    silent: Set<BuildingId>,
    /// The kinds of those points' meters.
    left_out: Vec<MeterKind>,
    /// The output of all plants, if their meters reported.
    solar: Option<WattHours>,
    /// The discharge less charging of all batteries, if their meters reported.
    battery: Option<WattHours>,
    /// The main meters' import less export, if they all reported.
    grid: Option<WattHours>,
}

/// The latest interval that two thirds of the meters reported, unless it was `published` before.
pub(super) fn measured(
    state: &State,
    now: Timestamp,
    published: Option<Flow>,
) -> Option<IntervalEnergy> {
    let registry = &state.registry;
    let last = DeliveryInterval::containing(now).minus(1);
    let tenancy = registry.tenancy();
    (0..LOOKBACK).find_map(|back| {
        let interval = last.minus(back);
        let point_of = |meter: &Meter| registry.points().get(&tenancy.point_of(meter, interval));
        let is_in_use = |meter: &&Meter| {
            point_of(meter).is_some_and(|it| {
                it.from.max(meter.from) <= interval && !tenancy.has_ended(it.id, interval)
            })
        };
        let meters = registry.meters().iter().map(|(_, meter)| meter);
        let meters = Vec::from_iter(meters.filter(is_in_use));

        let is_published = published.is_some_and(|flow| flow.interval == interval);
        // Waiting for every punctual meter makes all nodes publish the same totals.
        let is_awaited = |meter: &&Meter| {
            let latest = state.readings.latest(meter.id);
            latest.is_some_and(|(latest, _)| latest.next() == interval)
        };
        if back == 0 && !is_published && meters.iter().any(is_awaited) {
            return None;
        }
        let energy = |meter: &&Meter| state.readings.actual(meter.id, interval);
        let read = meters
            .iter()
            .filter_map(|meter| Some((meter, energy(meter)?)));
        let read: Vec<(&&Meter, WattHours)> = read.collect();
        if read.is_empty() || !is_published && read.len() * 3 < meters.len() * 2 {
            return None;
        }
        let mut points: Map<PointId, Point> = Map::new();
        for (meter, energy) in &read {
            let at = registry.tenancy().point_of(meter, interval);
            let point = points.entry(at).or_default();
            point.add(meter.kind, *energy);
        }
        let mut silent = Set::new();
        for meter in meters.iter().filter(|it| energy(it).is_none()) {
            let point = point_of(meter)?;
            points.remove(&point.id);
            silent.insert(point.building);
        }
        let left_out = meters
            .iter()
            .filter(|it| !points.contains_key(&tenancy.point_of(it, interval)));
        let left_out = Vec::from_iter(left_out.map(|it| it.kind));

        let total = |kind| -> Option<i64> {
            let own = meters.iter().filter(|it| it.kind == kind);
            own.map(|it| Some(energy(it)?.0)).sum()
        };
        let battery = total(MeterKind::Discharge).zip(total(MeterKind::Charge));

        let located = points.iter().filter_map(|(id, point)| {
            let registered = registry.points().get(id)?;
            Some((registered.participant, registered.building, *point))
        });
        Some(IntervalEnergy {
            interval,
            reported: read.len(),
            meters: meters.len(),
            points: located.collect(),
            silent,
            left_out,
            solar: total(MeterKind::Generation).map(WattHours),
            battery: battery.map(|(discharge, charge)| WattHours(discharge - charge)),
            grid: main_meters(state, interval),
        })
    })
}

fn main_meters(state: &State, interval: DeliveryInterval) -> Option<WattHours> {
    let all = || {
        state
            .registry
            .boundary()
            .iter()
            .filter(|it| it.from <= interval)
    };
    all().find(|it| it.kind == MeterKind::Import)?;

    let signed = all().map(|main| {
        let energy = state.readings.actual(main.id, interval)?;
        Some(if main.kind.is_credit() {
            -energy.0
        } else {
            energy.0
        })
    });
    signed.sum::<Option<i64>>().map(WattHours)
}

impl IntervalEnergy {
    /// The public totals. Those that were `published` are never revised: the difference would be a
    /// late meter's reading.
    pub(super) fn public(&self, published: Option<Flow>) -> Option<Flow> {
        let points = self
            .points
            .iter()
            .map(|(tenant, _, point)| (*tenant, *point));
        published
            .filter(|it| it.interval == self.interval)
            .or_else(|| {
                Some(Flow {
                    interval: self.interval,
                    reported: self.reported,
                    meters: self.meters,
                    ..sums(points)?
                })
            })
    }

    /// Whether any plant reported some output.
    pub(super) fn has_sun(&self) -> bool {
        self.solar.is_some_and(|it| it.0 > 0) || self.points.iter().any(|it| it.2.sun > 0)
    }

    fn flows(&self) -> Vec<Flows> {
        Vec::from_iter(self.points.iter().map(|(.., point)| {
            let battery = WattHours(point.discharge - point.charge);
            Flows::measured(WattHours(point.sun), battery, WattHours(point.used()))
        }))
    }

    /// What visitors see of the `public` totals. Those may predate a late reading of any kind.
    pub(super) fn public_totals(&self, public: Option<Flow>) -> ParkTotals {
        let totals = public.map(|it| it.totals()).unwrap_or_default();
        if public.is_some_and(|it| it.reported < self.reported) {
            incomplete(totals)
        } else {
            self.known(totals)
        }
    }

    /// Some totals of the points that reported, without those to which a silent meter belongs.
    fn known(&self, totals: ParkTotals) -> ParkTotals {
        if self.silent.is_empty() {
            return totals;
        }

        let is_left_out = |kinds: &[MeterKind]| self.left_out.iter().any(|it| kinds.contains(it));
        let mut known = incomplete(totals);
        known.solar = totals
            .solar
            .filter(|_| !is_left_out(&[MeterKind::Generation]));
        known.battery = totals
            .battery
            .filter(|_| !is_left_out(&[MeterKind::Charge, MeterKind::Discharge]));
        known
    }

    /// The office's totals. The main meter supplies what a silent meter leaves unknown. A visitor
    /// could subtract the other meters from it.
    pub(super) fn totals(&self) -> ParkTotals {
        let mut totals = self.known(ParkTotals::of(self.shared_flows().iter().sum()));
        if totals.is_incomplete {
            totals.solar = self.solar;
            totals.battery = self.battery;
            totals.grid = self.grid;
            let sources = [totals.grid, totals.solar, totals.battery];
            let used = sources
                .into_iter()
                .map(|it| Some(it?.0))
                .sum::<Option<i64>>();
            totals.used = used.map(WattHours);
        }
        totals
    }

    /// Each point's flows, with the surpluses shared among all points. The silent ones together
    /// have the rest of the main meter's energy.
    fn shared_flows(&self) -> Vec<Flows> {
        let mut flows = self.flows();
        if let Some(grid) = self.grid.filter(|_| !self.silent.is_empty()) {
            let rest = grid.0 - flows.iter().map(|it| it.grid.0).sum::<i64>();
            flows.push(Flows::measured(
                WattHours::ZERO,
                WattHours::ZERO,
                WattHours(rest),
            ));
        }
        Flows::share(&mut flows);
        flows.truncate(self.points.len());
        flows
    }

    /// The flows of each building whose meters all reported. Without the main meter, a silent meter
    /// also leaves unknown whether the others exchanged their energy with it or with the grid.
    pub(super) fn by_building(&self) -> Map<BuildingId, Flows> {
        let mut buildings: Map<BuildingId, Flows> = Map::new();
        if !self.silent.is_empty() && self.grid.is_none() {
            return buildings;
        }

        for ((_, building, _), flows) in self.points.iter().zip(self.shared_flows()) {
            if !self.silent.contains(building) {
                *buildings.entry(*building).or_default() += flows;
            }
        }
        buildings
    }
}

/// What remains of the totals of some meters when the others are unknown.
fn incomplete(reported: ParkTotals) -> ParkTotals {
    ParkTotals {
        is_incomplete: true,
        reported_use: reported.used,
        ..ParkTotals::default()
    }
}

/// The park's totals. Those that would reveal a tenant's meter are zero.
fn sums(points: impl Iterator<Item = (ParticipantId, Point)>) -> Option<Flow> {
    let mut tenants: Map<ParticipantId, [i64; 6]> = Map::new();
    for (tenant, point) in points {
        let Point {
            sun,
            charge,
            discharge,
            ..
        } = point;
        let net = sun + discharge - charge - point.used();
        let values = [point.used(), sun, net, discharge, charge, net.max(0)];
        for (sum, value) in tenants.entry(tenant).or_default().iter_mut().zip(values) {
            *sum += value;
        }
    }
    let tenants: Vec<[i64; 6]> = tenants.into_values().collect();
    let shown = publishable(&tenants);
    let total =
        |column: usize| shown[column].then(|| tenants.iter().map(|row| row[column]).sum::<i64>());
    let [used, sun, net, discharged, charged, surplus] = std::array::from_fn(total);
    let energy = |total: Option<i64>| WattHours(total.unwrap_or(0));
    (tenants.len() >= CONTRIBUTORS_MIN).then(|| Flow {
        used: energy(used),
        sun: energy(sun),
        discharged: energy(discharged),
        charged: energy(charged),
        bought: energy(net.map(|net| (-net).max(0))),
        fed: energy(net.map(|net| net.max(0))),
        shared: energy(surplus.zip(net).map(|(surplus, net)| surplus - net.max(0))),
        is_partial: shown.contains(&false),
        ..Flow::default()
    })
}

/// A reading delayed by less than this in real time is not late, whatever the clock speed.
const LATE_GRACE_MS: u64 = 10_000;

/// The buildings in order, with their meters' status. `speed` is the clock speed.
pub(super) fn buildings(state: &State, now: Timestamp, speed: u32) -> Vec<Building> {
    let registry = &state.registry;
    let interval = DeliveryInterval::containing(now);
    let patience = LATE_GRACE_MS.saturating_mul(u64::from(speed));
    let silent = state.silent(now);
    let silent = silent.filter(|silent| silent.since.end().plus_millis(patience) < now);
    let silent: Set<MeterId> = silent.map(|silent| silent.meter).collect();
    let mut names: Map<BuildingId, BTreeSet<ParticipantId>> = Map::new();
    let mut all: Map<BuildingId, Building> = Map::new();
    for (_, meter) in registry.meters().iter() {
        let at = registry.tenancy().point_of(meter, interval);
        let Some(point) = registry.points().get(&at) else {
            continue;
        };
        let empty = || Building {
            building: point.building,
            names: Vec::new(),
            meters: 0,
            reporting: 0,
            latest: None,
        };
        let building = all.entry(point.building).or_insert_with(empty);
        building.meters += 1;
        building.reporting += usize::from(!silent.contains(&meter.id));
        let latest = state.readings.latest(meter.id).map(|(latest, _)| latest);
        let latest = latest.filter(|latest| *latest >= meter.from);
        building.latest = building.latest.max(latest);
        let tenants = names.entry(point.building).or_default();
        tenants.insert(point.participant);
    }
    let named = all.into_values().map(|building| {
        let tenants = names.get(&building.building).into_iter().flatten();
        let tenants = tenants.filter_map(|id| registry.participants().get(id));
        Building {
            names: tenants.map(|tenant| tenant.name.clone()).collect(),
            ..building
        }
    });
    named.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Load, solar, charge, import and shared energy, from points as (tenant, load, solar, charge).
    fn flow_totals(points: &[(u32, i64, i64, i64)]) -> [i64; 5] {
        let points = points.iter().map(|&(tenant, load, sun, charge)| {
            (
                ParticipantId(tenant),
                Point {
                    sun,
                    load,
                    charge,
                    ..Point::default()
                },
            )
        });
        let flow = sums(points).unwrap();
        assert!(flow.is_partial);
        [flow.used, flow.sun, flow.charged, flow.bought, flow.shared].map(|energy| energy.0)
    }

    #[test]
    fn totals_that_reveal_a_tenant_directly_or_by_subtraction_are_withheld() {
        let loads = [(1, 100, 0, 0), (2, 200, 0, 0), (3, 400, 0, 0)];
        let with = |more: &[_]| flow_totals(&[&loads[..], more].concat());
        // Load minus import would be the only solar plant.
        assert_eq!(with(&[(4, 0, 72, 0)]), [700, 0, 0, 0, 0]);
        // Three plants, but only two owners.
        let plants = [(4, 0, 10, 0), (4, 0, 20, 0), (5, 0, 40, 0)];
        assert_eq!(with(&plants), [700, 0, 0, 0, 0]);
        // Import plus solar minus load would be the only battery.
        let battery = [(4, 0, 10, 0), (5, 0, 20, 0), (6, 0, 40, 7)];
        assert_eq!(with(&battery), [700, 70, 0, 0, 0]);
        // Solar minus shared energy would be the only exporter's load.
        let exporter = [(4, 0, 10, 0), (5, 0, 20, 0), (6, 7, 40, 0)];
        assert_eq!(with(&exporter), [707, 70, 0, 637, 0]);
    }

    /// A roof makes 100 and uses 20, a mill uses 50, and a hall is silent.
    fn with_silent_hall(left_out: &[MeterKind], grid: Option<i64>) -> IntervalEnergy {
        let point = |id, sun, load| {
            let point = Point {
                sun,
                load,
                ..Point::default()
            };
            (ParticipantId(id), BuildingId(id as _), point)
        };
        IntervalEnergy {
            interval: DeliveryInterval(1),
            reported: 3,
            meters: 4,
            points: vec![point(1, 100, 20), point(2, 0, 50)],
            silent: Set::from_iter([BuildingId(3)]),
            left_out: left_out.to_vec(),
            solar: (!left_out.contains(&MeterKind::Generation)).then_some(WattHours(100)),
            battery: Some(WattHours::ZERO),
            grid: grid.map(WattHours),
        }
    }

    #[test]
    fn a_silent_meter_is_unknown_unless_the_main_meter_gives_it() {
        let figures = |flows: ParkTotals| {
            [flows.solar, flows.grid, flows.used, flows.shared].map(|it| Some(it?.0))
        };

        // The hall uses 230, so it takes what the mill leaves of the roof's 80.
        let energy = with_silent_hall(&[MeterKind::Load], Some(200));
        assert_eq!(
            figures(energy.totals()),
            [Some(100), Some(200), Some(300), None]
        );
        let buildings = energy.by_building();
        assert_eq!(buildings.len(), 2);
        let roof = buildings[&BuildingId(1)];
        assert_eq!([roof.to_neighbors.0, roof.grid.0], [80, 0]);

        let energy = with_silent_hall(&[MeterKind::Load, MeterKind::Generation], None);
        assert_eq!(figures(energy.totals()), [None; 4]);
        assert!(energy.by_building().is_empty());
    }

    #[test]
    fn energy_flows_balance_and_surplus_is_shared_before_export() {
        let mill = Point {
            load: 90,
            ..Point::default()
        };
        let roof = Point {
            sun: 100,
            load: 20,
            charge: 10,
            ..Point::default()
        };
        let hall = Point {
            sun: 5,
            connection: Some(25),
            ..Point::default()
        };
        let flow = sums((1..).map(ParticipantId).zip([mill, roof, hall].repeat(3))).unwrap();
        assert!(!flow.is_partial);
        assert_eq!(flow.used, WattHours(3 * (90 + 20 + 30)));
        assert_eq!(flow.shared, WattHours(210));
        assert_eq!((flow.bought, flow.fed), (WattHours(135), WattHours(0)));
        let comes = flow.sun.0 + flow.discharged.0 + flow.bought.0;
        assert_eq!(comes, flow.used.0 + flow.charged.0 + flow.fed.0);
    }
}
