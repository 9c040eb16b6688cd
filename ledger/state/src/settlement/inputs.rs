//! Collects the inputs of an interval's settlement.

use crate::State;
use crate::readings::Metered;
use crate::settlement::advance_to_point;
use wattle_formats::registration::{Meter, MeterKind};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::settlement::{
    ConnectionEnergy, ForwardPosition, MeteredEnergy, PointInput, PointTerms,
};
use wattle_market::units::WattHours;

/// The meters of an interval's points, sorted by point and then by meter ID.
struct Meters<'a> {
    rows: Vec<(PointId, &'a Meter)>,
    /// The number of rows already consumed.
    given: usize,
}

impl<'a> Meters<'a> {
    fn of(state: &'a State, interval: DeliveryInterval) -> Meters<'a> {
        let meters = state.registry.meters();
        let tenancy = state.registry.tenancy();
        let meters = meters.iter().map(|(_, meter)| meter);
        let meters = meters.filter(|meter| meter.from <= interval);
        let mut rows: Vec<(PointId, &Meter)> = meters
            .map(|meter| (tenancy.point_of(meter, interval), meter))
            .collect();
        rows.sort_by_key(|(point, _)| *point);
        Meters { rows, given: 0 }
    }

    /// The meters of a point. Calls must be in ascending point order.
    fn next_of(&mut self, point: PointId) -> &[(PointId, &'a Meter)] {
        let left = &self.rows[self.given..];
        let before = left.iter().take_while(|(at, _)| *at < point).count();
        let its = left[before..].iter().take_while(|(at, _)| *at == point);
        let first = self.given + before;
        self.given = first + its.count();
        &self.rows[first..self.given]
    }
}

impl State {
    /// An interval's current settlement inputs, and the kinds of meter estimated at each point.
    pub(crate) fn settlement_inputs(
        &self,
        interval: DeliveryInterval,
    ) -> (Points<PointInput>, Points<Vec<MeterKind>>) {
        self.settlement_inputs_for(
            interval,
            self.pins
                .of_interval(interval)
                .map(|(point, terms)| (point, *terms)),
        )
    }

    /// Like `settlement_inputs`, for the given points and terms, which must be sorted by point.
    pub(crate) fn settlement_inputs_for(
        &self,
        interval: DeliveryInterval,
        points: impl Iterator<Item = (PointId, PointTerms)>,
    ) -> (Points<PointInput>, Points<Vec<MeterKind>>) {
        let mut meters = Meters::of(self, interval);
        let mut position_of = self.positions(interval);
        let mut energies = self.energies(interval);
        let mut billed = self
            .point_energies(interval)
            .map(|rows| rows.into_iter().peekable());

        let mut inputs = Points::with_capacity(meters.rows.len());
        let mut substituted = Points::new();
        for (point, terms) in points {
            let mut lacking = Vec::new();
            let meters = meters.next_of(point);
            let energy = match &mut billed {
                Some(billed) => {
                    let row = advance_to_point(billed, point).unwrap_or_default();
                    let estimated = meters
                        .iter()
                        .filter(|(_, meter)| row.estimated.contains(&meter.id));
                    lacking.extend(estimated.map(|(_, meter)| meter.kind));
                    row.energy
                }
                None => metered(meters, |meter| energies.of(meter), &mut lacking),
            };

            let input = PointInput {
                terms,
                position: position_of(point),
                energy,
            };
            inputs.insert(point, input);
            if !lacking.is_empty() {
                substituted.insert(point, lacking);
            }
        }

        (inputs, substituted)
    }

    /// Looks up an interval's forward positions, for points in ascending order.
    pub(crate) fn positions(
        &self,
        interval: DeliveryInterval,
    ) -> impl FnMut(PointId) -> ForwardPosition {
        // After initial settlement, the positions are in its stored inputs instead of in `orders`.
        let mut settled = self.runs.of_interval(interval).peekable();
        let mut traded = self.orders.positions_of(interval).peekable();
        move |point| {
            let settled = advance_to_point(&mut settled, point).map(|settled| settled.position);
            let traded = advance_to_point(&mut traded, point).map(|position| position.forward);
            settled.or(traded).unwrap_or_default()
        }
    }

    /// A point's energy in an interval on current readings, and its meters sorted by ID.
    pub fn metered(
        &self,
        point: PointId,
        interval: DeliveryInterval,
    ) -> (MeteredEnergy, Vec<&Meter>) {
        let mut meters = Meters::of(self, interval);
        let meters = meters.next_of(point);
        let mut energies = self.energies(interval);
        let energy = match self.point_energies(interval) {
            Some(mut billed) => billed.remove(&point).unwrap_or_default().energy,
            None => metered(meters, |meter| energies.of(meter), &mut Vec::new()),
        };
        (energy, meters.iter().map(|(_, meter)| *meter).collect())
    }

    /// Like [`State::metered`], with final settlement's estimates. Also valid just before it runs.
    pub fn metered_in_final_run(
        &self,
        point: PointId,
        interval: DeliveryInterval,
    ) -> (MeteredEnergy, Vec<&Meter>) {
        let mut meters = Meters::of(self, interval);
        let meters = meters.next_of(point);
        let energy_of = |meter: &Meter| self.energy_in_final_run(meter, interval);
        let energy = match self.point_energies(interval) {
            Some(mut billed) => billed.remove(&point).unwrap_or_default().energy,
            None => metered(meters, energy_of, &mut Vec::new()),
        };
        (energy, meters.iter().map(|(_, meter)| *meter).collect())
    }
}

/// Combines the energy of a point's meters, and adds the kinds of estimated meters to
/// `substituted`.
fn metered(
    meters: &[(PointId, &Meter)],
    mut energy_of: impl FnMut(&Meter) -> Metered,
    substituted: &mut Vec<MeterKind>,
) -> MeteredEnergy {
    let mut energy = MeteredEnergy {
        actual: true,
        ..MeteredEnergy::default()
    };
    for (_, meter) in meters {
        let metered = energy_of(meter);
        if !metered.actual {
            energy.actual = false;
            substituted.push(meter.kind);
        }
        *register_of(&mut energy, meter.kind) = metered.energy;
    }
    energy
}

/// The field for a meter kind. An import or export meter creates `connection` if it is absent.
fn register_of(energy: &mut MeteredEnergy, kind: MeterKind) -> &mut WattHours {
    match kind {
        MeterKind::Generation => &mut energy.generation,
        MeterKind::Load => &mut energy.load,
        MeterKind::Charge => &mut energy.charge,
        MeterKind::Discharge => &mut energy.discharge,
        MeterKind::Import => {
            &mut energy
                .connection
                .get_or_insert_with(ConnectionEnergy::default)
                .import
        }
        MeterKind::Export => {
            &mut energy
                .connection
                .get_or_insert_with(ConnectionEnergy::default)
                .export
        }
    }
}
