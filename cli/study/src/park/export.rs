//! The park of an export. Its hand-read meters give monthly totals, as they would in a meter file.

use std::ops::Range;

use wattle_defaults::park::OPERATOR_NAME;
use wattle_formats::registration::MeterKind::{
    self, Charge, Discharge, Export, Generation, Import, Load,
};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_state::State;

use super::{Park, shapes};
use crate::Request;
use crate::notes::{Note, NoteKind};
use crate::point::{Curve, Point, Shape, narrow};
use crate::prices::Prices;
use crate::recorded::{Energy, Recorded};

/// The share of a main meter's intervals that must be measured to give a curve, in percent.
const MEASURED_PERCENT_MIN: usize = 90;

/// Selects one flow of an interval's energy.
type Flow<'a> = &'a dyn Fn(&Energy) -> i32;

/// Builds curves for the export's period.
struct Curves<'a> {
    recorded: &'a Recorded,
    intervals: Vec<DeliveryInterval>,
    /// The places of each month's intervals.
    months: Vec<Range<usize>>,
    load_shape: Shape,
    solar_shape: Shape,
}

/// The park that an export records.
pub fn of_export(recorded: Recorded, request: &Request, prices: &Prices) -> Park {
    let state = recorded.ledger.state();
    let curves = Curves::new(&recorded, request, prices);
    let landlord = state.months.terms().last().map(|(_, it)| it.residue_owner);

    let mut points = Vec::new();
    let mut owners = Vec::new();
    for (id, row) in state.registry.points().iter() {
        let Some(mut point) = curves.point(*id) else {
            continue;
        };
        let owner = state.registry.participants().get(&row.participant);
        let name = owner.map_or(OPERATOR_NAME, |it| &it.name);
        let is_landlord =
            Some(row.participant) == landlord || request.landlord.as_deref() == Some(name);
        point.building = format!("{}-{}", row.building.0, id.0);
        points.push(point);
        owners.push((name, is_landlord));
    }

    let mains = Vec::from_iter(curves.main_meter());
    let mut park = Park {
        period: recorded.period.clone(),
        parties: Vec::new(),
        points,
        excess: Point::default(),
        has_main_meter: !mains.is_empty(),
        has_main_curve: !mains.is_empty() && mains.iter().all(Point::has_curve),
        has_curve: false,
        notes: notes(state, &recorded.period),
        warnings: Vec::new(),
    };
    park.name_parties(&owners);
    park.fit_to(mains, &curves.load_shape, request);
    park
}

fn notes(state: &State, period: &Range<DeliveryInterval>) -> Vec<Note> {
    let awaited = state.missing_readings().map(|it| NoteKind::AwaitsReadings {
        meters: it.meters.len(),
    });
    let spot = state
        .registry
        .spot()
        .at(period.end)
        .map(|_| NoteKind::SpotPricesLeftOut);
    awaited.into_iter().chain(spot).map(Note::general).collect()
}

impl<'a> Curves<'a> {
    fn new(recorded: &'a Recorded, request: &Request, prices: &Prices) -> Curves<'a> {
        let period = &recorded.period;
        let intervals = Vec::from_iter((period.start.0..period.end.0).map(DeliveryInterval));
        let mut end = 0;
        let months = intervals.chunk_by(|a, b| prices.days.month(*a) == prices.days.month(*b));
        let months = Vec::from_iter(months.map(|month| {
            end += month.len();
            end - month.len()..end
        }));
        let [load_shape, solar_shape] = shapes(period, request, prices);

        Curves {
            recorded,
            intervals,
            months,
            load_shape,
            solar_shape,
        }
    }

    /// `None` for a point without any energy in the period.
    fn point(&self, id: PointId) -> Option<Point> {
        let energies = Vec::from_iter(
            self.intervals
                .iter()
                .map(|at| self.recorded.energy(id, *at)),
        );
        let settled = || energies.iter().flatten();
        let is_curve = 2 * settled().filter(|it| it.is_measured).count() > settled().count();

        // Settlement records a battery only by its net flow. Without one, that flow is the export
        // of a plant that has no generation meter.
        let stored = |it: &Energy| it.generation - it.load - it.net;
        let is_connection = !self.has_battery(id) && settled().any(|it| stored(it) != 0);
        let flows: [(MeterKind, i32, Flow<'_>); 3] = if is_connection {
            [
                (Import, -1, &|it| it.net),
                (Export, 1, &|it| it.net),
                (Generation, 1, &|it| it.generation),
            ]
        } else {
            [
                (Load, 1, &|it| it.load),
                (Charge, 1, &stored),
                (Generation, 1, &|it| it.generation),
            ]
        };
        let discharge = (!is_connection).then_some((Discharge, -1, &stored as Flow<'_>));

        let mut meters = Vec::new();
        for (kind, sign, flow) in flows.into_iter().chain(discharge) {
            let value =
                |energy: &Option<Energy>| energy.as_ref().map_or(0, |it| (sign * flow(it)).max(0));
            let values = Vec::from_iter(energies.iter().map(value));
            if values.iter().all(|it| *it == 0) {
                continue;
            }

            let curve = if is_curve {
                let is_measured = energies
                    .iter()
                    .map(|energy| energy.is_some_and(|it| it.is_measured));
                Curve::Intervals(values.into(), is_measured.collect())
            } else {
                self.totals(kind, |month| {
                    Some(values[month].iter().copied().map(i64::from).sum())
                })?
            };
            meters.push((kind, curve));
        }

        let mut point = Point {
            meters,
            is_connection,
            ..Point::default()
        };
        point.separate_directions(None);
        (!point.meters.is_empty()).then_some(point)
    }

    fn has_battery(&self, id: PointId) -> bool {
        let registry = &self.recorded.ledger.state().registry;
        let meters = registry.meters().iter().map(|(_, meter)| meter);
        let mut batteries = meters.filter(|it| matches!(it.kind, Charge | Discharge));
        batteries.any(|battery| {
            registry
                .tenancy()
                .points_of(battery)
                .iter()
                .any(|(_, point)| *point == id)
        })
    }

    /// The main meters together. `None` unless their import is known for the whole period.
    fn main_meter(&self) -> Option<Point> {
        let import = (Import, self.main_curve(Import, 0)?);
        let export = self.main_curve(Export, 1).map(|it| (Export, it));
        let mut point = Point {
            meters: [import].into_iter().chain(export).collect(),
            is_connection: true,
            ..Point::default()
        };
        point.separate_directions(None);
        Some(point)
    }

    /// `side` is the direction's index in a recorded month.
    fn main_curve(&self, kind: MeterKind, side: usize) -> Option<Curve> {
        let period = &self.recorded.period;
        let months = || self.recorded.months.values().map(|it| &it.main[side]);
        let measured = months().flat_map(|it| &it.intervals).copied();
        let measured = Vec::from_iter(measured.filter(|(at, _)| period.contains(at)));

        if 100 * measured.len() >= MEASURED_PERCENT_MIN * self.intervals.len() {
            let mut is_measured = vec![false; self.intervals.len()];
            for (at, _) in &measured {
                is_measured[(at.0 - period.start.0) as usize] = true;
            }
            let filled = wattle_files::with_estimates(kind, &measured, period.clone());
            let values = filled.into_iter().map(|it| narrow(it.0));
            return Some(Curve::Intervals(values.collect(), is_measured.into()));
        }

        self.totals(kind, |month| {
            let first = self.intervals[month.start];
            let mut totals = months().filter_map(|it| it.total.as_ref());
            let (range, energy) = totals.find(|(range, _)| range.contains(&first))?;
            Some(energy * month.len() as i64 / (range.end.0 - range.start.0) as i64)
        })
    }

    /// A curve of monthly totals, unless one of them is unknown.
    fn totals(
        &self,
        kind: MeterKind,
        total: impl Fn(Range<usize>) -> Option<i64>,
    ) -> Option<Curve> {
        let shape = match kind {
            Generation | Export => &self.solar_shape,
            _ => &self.load_shape,
        };
        let months = self
            .months
            .iter()
            .map(|it| Some((it.clone(), total(it.clone())?)));
        Some(Curve::Totals(months.collect::<Option<_>>()?, shape.clone()))
    }
}
