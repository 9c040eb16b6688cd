//! Keeps a two-way point's estimated import and export in different intervals, because settlement
//! nets them within an interval (docs/reference/rules/registers.md).
//!
//! Each meter's total is unchanged. The rows for true-ups are stored before this step, so they hold
//! the original estimates.

use super::forecast::rating;
use super::points::Sums;
use super::setup::direction;
use super::spread::{spread, spread_within};
use super::{narrow, wide};
use crate::State;
use std::cmp::Reverse;
use wattle_formats::registration::{Meter, MeterId, MeterKind};
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::point::PointId;
use wattle_market::units::Price;
use wattle_ordered::Map;

/// Without a generation meter, a plant is assumed to generate this multiple of its export.
const GENERATION_PER_EXPORT: i128 = 2;

/// Who is billed for a meter: its occupant, and its parent with that meter's occupant.
type Payers = (PointId, Option<(MeterId, Option<PointId>)>);

/// Identifies intervals among which import can move without changing a band's total or the cost.
type PriceBand = (usize, Option<Price>);

/// A meter's energy in each interval of a point's month.
struct Curve {
    meter: Meter,
    values: Vec<i128>,
    /// Whether a value is an estimate, which may move.
    is_free: Vec<bool>,
    /// Whether a register ends the interval.
    is_read: Vec<bool>,
    /// Absent where the meter does not count for the point.
    payers: Vec<Option<Payers>>,
}

impl Curve {
    fn fixed(&self, index: usize) -> i128 {
        self.values[index] * i128::from(!self.is_free[index])
    }

    fn free_in(&self, run: &[usize]) -> Vec<usize> {
        run.iter().copied().filter(|i| self.is_free[*i]).collect()
    }

    fn values_at(&self, places: &[usize]) -> Vec<i128> {
        places.iter().map(|i| self.values[*i]).collect()
    }

    /// Moves all the energy of `from` into `to`, in proportion to `weights`.
    fn gather(&mut self, from: &[usize], to: &[usize], weights: &[i128]) {
        if to.is_empty() {
            return;
        }
        let total = self.values_at(from).iter().sum();
        let parts = spread_within(total, weights, &vec![rating(&self.meter); to.len()]);
        from.iter().for_each(|i| self.values[*i] = 0);
        for (index, part) in to.iter().zip(parts) {
            self.values[*index] = part;
        }
    }
}

/// An import meter, with the band of each interval.
struct Import {
    curve: Curve,
    bands: Vec<PriceBand>,
}

impl State {
    /// Rearranges the estimates of a point that exports, once all meters are fixed.
    pub(super) fn separate_directions(&mut self, point: PointId, occupied: IntervalRange) {
        let own: Vec<Meter> =
            Vec::from_iter(self.meters_from(point, occupied.first).into_iter().cloned());
        let curves = |kind| {
            let meters = own.iter().filter(move |meter| meter.kind == kind);
            meters.filter_map(|meter| self.curve(meter, point, occupied))
        };
        let mut exports: Vec<Curve> = curves(MeterKind::Export).collect();
        let with_bands = |curve: Curve| Import {
            bands: self.price_bands(&curve.meter, point, occupied),
            curve,
        };
        let mut imports: Vec<Import> = curves(MeterKind::Import).map(with_bands).collect();

        let all = Vec::from_iter(imports.iter().map(|import| &import.curve).chain(&exports));
        let runs = runs(&all);
        if !runs.is_empty() {
            let supply = self.each_interval(&own, point, occupied, Sums::supply);
            for run in runs {
                separate(&run, &mut imports, &mut exports, &supply);
            }
        }

        for curve in imports.iter().map(|import| &import.curve).chain(&exports) {
            self.store(curve, occupied);
        }

        for plant in self.plants(&own) {
            let curve = self.curve(&plant, point, occupied);
            if let Some(mut curve) = curve.filter(|curve| curve.is_free.contains(&true)) {
                let loads = self.each_interval(&own, point, occupied, Sums::implied_load);
                cover_exports(&mut curve, &loads);
                self.store(&curve, occupied);
            }
        }
    }

    /// The generation meters among `own` and among their sub-meters, by ID.
    fn plants(&self, own: &[Meter]) -> Vec<Meter> {
        let is_own = |id: MeterId| own.iter().any(|meter| meter.id == id);
        let links = Vec::from_iter(self.links().into_iter().filter(|link| is_own(link.1)));
        let meters = self.registry.meters().iter().map(|(_, meter)| meter);
        let plants = meters.filter(|meter| {
            meter.kind == MeterKind::Generation
                && (is_own(meter.id) || links.iter().any(|link| link.0 == meter.id))
        });
        plants.cloned().collect()
    }

    fn each_interval(
        &self,
        own: &[Meter],
        point: PointId,
        occupied: IntervalRange,
        value: fn(&Sums) -> i128,
    ) -> Vec<i128> {
        let own = Vec::from_iter(own);
        let sums = self.fixed_sums(&own, point, occupied);
        sums.iter().map(value).collect()
    }

    /// A meter's load curve while `point` is occupied, or `None` if the meter starts after the
    /// month.
    fn curve(&self, meter: &Meter, point: PointId, occupied: IntervalRange) -> Option<Curve> {
        let closing = self.billing.closings.get(&meter.id)?;
        let mut curve = Curve {
            meter: Meter {
                rated_w: closing.rated_w,
                ..*meter
            },
            values: Vec::new(),
            is_free: Vec::new(),
            is_read: Vec::new(),
            payers: Vec::new(),
        };

        // Gathered values are not at their true times, so no measurement holds them in place.
        let is_in_place = !self.is_gathered(meter);
        let energy = self.fixed_energy(meter.id, occupied, closing);
        for (at, fixed) in occupied.intervals().zip(energy) {
            let parent = self.parent_meter(meter, at);
            let parent = parent.map(|parent| (parent.id, self.occupant(parent, at)));
            let is_plant_behind = meter.kind == MeterKind::Generation
                && parent.is_some_and(|(_, occupant)| occupant == Some(point));
            let occupant = self
                .occupant(meter, at)
                .filter(|occupant| meter.from <= at && (*occupant == point || is_plant_behind));
            let fixed = occupant.map(|_| fixed);
            let is_measured = || {
                is_in_place
                    && self
                        .measured_until(meter.id, at, closing.register)
                        .is_some()
            };

            curve
                .values
                .push(fixed.map_or(0, |value| wide(value.energy)));
            curve
                .is_free
                .push(fixed.is_some_and(|value| !value.actual) && !is_measured());
            curve.is_read.push(
                is_in_place
                    && at <= closing.register
                    && self.readings.register(meter.id, at).is_some(),
            );
            curve
                .payers
                .push(occupant.map(|occupant| (occupant, parent)));
        }

        Some(curve)
    }

    /// A point's retail price, or `None` under spot pricing, where every interval's price differs.
    pub(super) fn tariff_price(&self, point: PointId, at: DeliveryInterval) -> Option<Price> {
        let registry = &self.registry;
        let tariff = registry.lease_of(self.point(point), at).tariff;
        if registry.spot().at(at).is_none() {
            registry.retail_at(tariff, at)
        } else {
            None
        }
    }

    fn price_bands(
        &self,
        meter: &Meter,
        point: PointId,
        occupied: IntervalRange,
    ) -> Vec<PriceBand> {
        let band = |at| {
            (
                self.weight_and_band(meter, at).1,
                self.tariff_price(point, at),
            )
        };
        occupied.intervals().map(band).collect()
    }

    /// Stores the moved estimates, also in the sums that a parent deducts.
    fn store(&mut self, curve: &Curve, occupied: IntervalRange) {
        let id = curve.meter.id;
        for (index, at) in occupied
            .intervals()
            .enumerate()
            .filter(|slot| curve.is_free[slot.0])
        {
            let billing = &mut self.billing;
            let new = curve.values[index];
            let old = billing.finals.get(&(id, at)).map_or(0, |row| wide(row.0));
            if new == old {
                continue;
            }
            billing.finals.insert((id, at), (narrow(new), false));
            if let Some((_, Some((parent, _)))) = curve.payers[index]
                && let Some(mut sum) = billing.downstream.get(&(parent, at)).copied()
            {
                sum.net = narrow(wide(sum.net) + direction(&curve.meter) * (new - old));
                billing.downstream.insert((parent, at), sum);
            }
        }
    }
}

/// Splits the estimated intervals into runs of consecutive indices. A run ends where a meter's
/// payers change, or where all estimated meters have a reading.
fn runs(curves: &[&Curve]) -> Vec<Vec<usize>> {
    let length = curves.first().map_or(0, |curve| curve.values.len());
    let is_estimated = |i: &usize| curves.iter().any(|curve| curve.is_free[*i]);
    let estimated = Vec::from_iter((0..length).filter(is_estimated));
    let continues = |a: &usize, b: &usize| {
        a + 1 == *b
            && curves
                .iter()
                .all(|curve| curve.payers[*a] == curve.payers[*b])
            && curves
                .iter()
                .any(|curve| curve.is_free[*a] && !curve.is_read[*a])
    };
    estimated
        .chunk_by(continues)
        .map(<[usize]>::to_vec)
        .collect()
}

/// The additional import that each price band could hold at the meter's rated power.
fn headroom(import: &Import, run: &[usize], is_exporting: &[bool]) -> Map<PriceBand, i128> {
    let curve = &import.curve;
    let mut headroom = Map::<PriceBand, i128>::new();
    for index in curve.free_in(run) {
        let room = rating(&curve.meter) * i128::from(!is_exporting[index - run[0]]);
        *headroom.entry(import.bands[index]).or_default() += room - curve.values[index];
    }
    headroom
}

/// Places the exports of one run where the supply is highest, and the imports everywhere else.
fn separate(run: &[usize], imports: &mut [Import], exports: &mut [Curve], supply: &[i128]) {
    let start = run[0];
    let exported = |value: fn(&Curve, usize) -> i128| -> Vec<i128> {
        let sum = |i: &usize| exports.iter().map(|curve| value(curve, *i)).sum();
        run.iter().map(sum).collect()
    };

    let mut spare: Vec<i128> = run.iter().map(|i| supply[*i]).collect();
    if spare.iter().all(|energy| *energy <= 0) {
        spare = exported(|curve, i| GENERATION_PER_EXPORT * curve.values[i]);
    }
    let measured = exported(Curve::fixed);
    let mut is_exporting: Vec<bool> = measured.iter().map(|energy| *energy > 0).collect();

    let mut order = run.to_vec();
    order.retain(|i| imports.iter().all(|import| import.curve.fixed(*i) == 0));
    order.sort_by_key(|i| Reverse(spare[i - start]));
    for (spare, measured) in spare.iter_mut().zip(measured) {
        *spare -= measured;
    }

    let mut headrooms = Vec::from_iter(
        imports
            .iter()
            .map(|import| headroom(import, run, &is_exporting)),
    );
    for export in exports.iter_mut() {
        let free = export.free_in(run);
        let mut left: i128 = export.values_at(&free).iter().sum();
        let mut placed = Vec::new();
        for &index in order.iter().filter(|i| export.is_free[**i]) {
            let energy = left.min(spare[index - start]).min(rating(&export.meter));
            if energy > 0
                && (is_exporting[index - start] || reserve(index, imports, &mut headrooms))
            {
                is_exporting[index - start] = true;
                spare[index - start] -= energy;
                left -= energy;
                placed.push((index, energy));
            }
        }

        placed.sort_unstable();
        let (places, weights): (Vec<usize>, Vec<i128>) = placed.into_iter().unzip();
        export.gather(&free, &places, &weights);
    }

    for Import { curve, bands } in imports {
        let mut by_band: Map<PriceBand, Vec<usize>> = Map::new();
        for index in curve.free_in(run) {
            by_band.entry(bands[index]).or_default().push(index);
        }
        for free in by_band.values() {
            let mut places = free.clone();
            places.retain(|i| !is_exporting[i - start]);
            if places.len() < free.len() {
                curve.gather(free, &places, &curve.values_at(&places));
            }
        }
    }
}

/// Reserves an interval for export. Returns false if an import meter's price band could then not
/// hold its energy.
fn reserve(index: usize, imports: &[Import], headrooms: &mut [Map<PriceBand, i128>]) -> bool {
    let affected = || {
        let all = imports.iter().enumerate();
        all.filter(|(_, import)| import.curve.is_free[index])
            .map(|(place, import)| (place, import.bands[index], rating(&import.curve.meter)))
    };
    let fits = affected().all(|(place, band, room)| headrooms[place].get(&band) >= Some(&room));
    if fits {
        for (place, band, room) in affected() {
            *headrooms[place].entry(band).or_default() -= room;
        }
    }
    fits
}

/// Moves a plant's estimated generation to the intervals where it is too low to explain the export.
/// Otherwise the estimate would decide how much of a measured export is solar energy.
fn cover_exports(plant: &mut Curve, loads: &[i128]) {
    for run in runs(&[plant]) {
        let missing = Vec::from_iter(run.iter().map(|i| (-loads[*i]).max(0)));
        let spare = Vec::from_iter(run.iter().map(|i| loads[*i].clamp(0, plant.values[*i])));
        let moved = missing.iter().sum::<i128>().min(spare.iter().sum());
        let changes = spread(moved, &missing)
            .into_iter()
            .zip(spread(moved, &spare));
        for (index, (more, less)) in run.iter().zip(changes) {
            plant.values[*index] += more - less;
        }
    }
}
