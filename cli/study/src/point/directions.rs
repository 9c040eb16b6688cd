//! Divides a two-way meter's daily or monthly totals among the intervals.
//!
//! An interval settles only its net energy. If the import and the export were each divided by a
//! profile, they would partly cancel, and the estimate would change what the meter measured.

use std::ops::Range;

use wattle_formats::registration::MeterKind;

use super::{Curve, Point, Shape};

/// Bisection steps for the level of the load, which exhaust the precision of an `f64`.
const SEARCH_STEPS: usize = 60;
/// The largest weight. The smallest is one, which is negligible beside it.
const WEIGHT_MAX: f64 = 1e9;

impl Point {
    pub(crate) fn has_two_way_totals(&self) -> bool {
        [MeterKind::Import, MeterKind::Export]
            .into_iter()
            .all(|kind| matches!(self.curve(kind), Some(Curve::Totals(..))))
    }

    /// Gives each interval only an import or only an export, if the point has totals of both. A
    /// main meter is given the generation of the `plants` behind it.
    pub(crate) fn separate_directions(&mut self, plants: Option<&Curve>) {
        let (Some(Curve::Totals(spans, load)), Some(export @ Curve::Totals(..))) =
            (self.curve(MeterKind::Import), self.curve(MeterKind::Export))
        else {
            return;
        };
        let generation = plants.or(self.curve(MeterKind::Generation));
        let supply = generation.unwrap_or(export);
        let mut exports = Vec::from_iter((0..load.len()).map(|it| supply.energy(it)));
        let mut imports = vec![0; load.len()];
        for (span, imported) in spans.iter() {
            let period = Period {
                load: Vec::from_iter(span.clone().map(|it| load.weight(it) as f64)),
                supply: Vec::from_iter(span.clone().map(|it| supply.energy(it) as f64)),
                imported: *imported as f64,
                exported: export.sum(span.clone()) as f64,
                has_generation: generation.is_some(),
            };
            let (own_imports, own_exports) = period.flows();
            set_weights(&mut imports, span, &own_imports);
            set_weights(&mut exports, span, &own_exports);
        }
        for (kind, curve) in &mut self.meters {
            match (kind, curve) {
                (MeterKind::Import, Curve::Totals(_, shape)) => {
                    shape.follow(&Shape::new(imports.iter().copied()));
                }
                (MeterKind::Export, Curve::Totals(_, shape)) => {
                    shape.follow(&Shape::new(exports.iter().copied()));
                }
                _ => {}
            }
        }
    }
}

/// The span of one total.
struct Period {
    /// The relative load of each interval.
    load: Vec<f64>,
    /// The generation of each interval. Without a generation meter, only its shape counts.
    supply: Vec<f64>,
    imported: f64,
    exported: f64,
    has_generation: bool,
}

impl Period {
    /// The relative import and export of each interval.
    fn flows(&self) -> (Vec<f64>, Vec<f64>) {
        let level = self.export_level();
        let consumed = self.imported + self.supply.iter().sum::<f64>() - self.exported;
        let import_level = if self.has_generation {
            level.max(consumed / self.load.iter().sum::<f64>())
        } else {
            level
        };
        let flow = |(load, supply): (&f64, &f64)| match supply - level * load {
            surplus if surplus > 0.0 => (0.0, surplus),
            _ => (import_level * load - supply, 0.0),
        };
        self.load.iter().zip(&self.supply).map(flow).unzip()
    }

    /// The factor on the load at which the surplus is the measured export. Without a generation
    /// meter, the surplus and the deficit have the ratio of the export and the import.
    fn export_level(&self) -> f64 {
        let pairs = || self.load.iter().zip(&self.supply);
        let highest = pairs().map(|(load, supply)| supply / load);
        let mut low = 0.0;
        let mut high = highest.fold(0.0, f64::max);
        for _ in 0..SEARCH_STEPS {
            let level = f64::midpoint(low, high);
            let nets = || pairs().map(|(load, supply)| supply - level * load);
            let surplus: f64 = nets().map(|it| it.max(0.0)).sum();
            let deficit = surplus - nets().sum::<f64>();
            let is_too_low = if self.has_generation {
                surplus > self.exported
            } else {
                surplus * self.imported > deficit * self.exported
            };
            *(if is_too_low { &mut low } else { &mut high }) = level;
        }
        high
    }
}

fn set_weights(weights: &mut [i64], span: &Range<usize>, flows: &[f64]) {
    let largest = flows.iter().copied().fold(f64::MIN_POSITIVE, f64::max);
    for (weight, flow) in weights[span.clone()].iter_mut().zip(flows) {
        *weight = (WEIGHT_MAX * (flow / largest)) as i64;
    }
}
