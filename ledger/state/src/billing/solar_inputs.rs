//! What only the state knows about a month's solar energy.

use super::{MonthDraft, narrow, wide};
use crate::State;
use std::collections::BTreeMap;
use wattle_formats::books::{MeasuredOutput, PlantInputs, SolarInputs};
use wattle_formats::registration::{CarbonFactor, MeterKind};
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::point::PointId;

impl State {
    pub(super) fn solar_inputs(
        &self,
        period: IntervalRange,
        draft: Option<&MonthDraft>,
    ) -> SolarInputs {
        let registry = &self.registry;
        let month = self.month_of(period.first);
        let terms = self.final_park_terms(period.last);
        let mut inputs = SolarInputs {
            has_export_meter: self.has_export_meter(period.last),
            lacks_import_meter: !registry
                .boundary()
                .iter()
                .any(|main| main.kind == MeterKind::Import && main.from <= period.last),
            has_spot_feed_in: registry
                .spot()
                .at(period.last)
                .is_some_and(|spot| spot.feed_in.factor > 0),
            factor: Some(self.mean_factor(period)),
            drafted_output: draft.map(|_| self.measured_output(period)),
            drafted_curve: draft.map(|draft| draft.net_import.clone()),
            drafted_without_export: draft.map(|_| self.rules_out_export(period)),
            ..SolarInputs::default()
        };

        for (id, point) in registry.points().iter() {
            let mut plant = PlantInputs {
                rated_w: point.generation_w,
                ..PlantInputs::default()
            };
            let own = self.billing.solar.feed_in(*id, period.last);
            plant.feed_in = own.map(|_| terms.feed_in_of(own));
            plant.tradable = self.certificates.months.linked_for_sale(*id, month);
            if plant.rated_w > 0 || plant.tradable.0 > 0 || plant.feed_in.is_some() {
                inputs.plants.insert(*id, plant);
            }
        }
        inputs
    }

    /// Whether a main meter counts the park's export by some interval.
    pub fn has_export_meter(&self, at: DeliveryInterval) -> bool {
        let mut meters = self.registry.boundary().iter();
        meters.any(|main| main.kind == MeterKind::Export && main.from <= at)
    }

    /// The last factor of a period, with the mean of all its values.
    fn mean_factor(&self, period: IntervalRange) -> CarbonFactor {
        let mut factor = self.registry.factor_at(period.last).clone();
        let mut versions = self.registry.factors();
        if versions.any(|(from, _)| period.first < *from && *from <= period.last) {
            let values = period
                .intervals()
                .map(|at| self.registry.factor_at(at).milligrams_per_kwh);
            let sum: i128 = values.map(i128::from).sum();
            factor.milligrams_per_kwh = (sum / period.length()) as u32;
        }
        factor
    }

    /// Whether, in every interval of an unclosed month, the points that interval meters measured
    /// used all that was delivered. Whatever the others used can then not have left the park.
    pub fn rules_out_export(&self, period: IntervalRange) -> bool {
        let meters = self.registry.meters().iter().map(|(_, meter)| meter);
        let sources = Vec::from_iter(meters.filter(|meter| meter.kind.is_credit()));

        period.intervals().all(|at| {
            let active = sources
                .iter()
                .filter(|source| self.occupant(source, at).is_some());
            let delivered: Option<i128> = active
                .map(|source| self.measured(source.id, at).map(wide))
                .sum();
            match delivered {
                None => false,
                Some(0) => true,
                Some(_) => self
                    .measured_net_export(at)
                    .is_some_and(|export| export <= 0),
            }
        })
    }

    /// The net export of the points without estimates. `None` if another one supplies energy.
    fn measured_net_export(&self, at: DeliveryInterval) -> Option<i128> {
        let points = self.point_energies(at)?.into_values();
        let nets = points.map(|point| {
            let net = wide(point.energy.net());
            if point.estimated.is_empty() {
                Some(net)
            } else {
                (net <= 0 && point.energy.generation.0 == 0).then_some(0)
            }
        });
        nets.sum()
    }

    /// The generation of an unclosed month, in the intervals that all meters of a point measured.
    pub fn measured_output(&self, period: IntervalRange) -> MeasuredOutput {
        let meters = self.registry.meters().iter().map(|(_, meter)| meter);
        let meters = Vec::from_iter(meters.filter(|meter| meter.kind == MeterKind::Generation));
        let mut output = MeasuredOutput::default();

        for at in period.intervals().take_while(|_| !meters.is_empty()) {
            let mut points = BTreeMap::<PointId, Option<i128>>::new();
            for meter in &meters {
                if let Some(point) = self.occupant(meter, at) {
                    let sum = points.entry(point).or_insert(Some(0));
                    *sum = sum
                        .zip(self.measured(meter.id, at))
                        .map(|(sum, energy)| sum + wide(energy));
                }
            }
            for (point, energy) in points {
                output.add(point, at, narrow(energy.unwrap_or(0)));
            }
        }
        output
    }
}
