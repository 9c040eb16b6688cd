//! From meters to points: sums, sub-meter deductions and demand.

use super::forecast::{INTERVAL_ENERGY_BOUND, SimilarDays, rating};
use super::lock::Closing;
use super::setup::direction;
use super::spread::spread;
use super::stretches::aligned;
use super::{narrow, wide};
use crate::State;
use crate::months::Demand;
use crate::readings::Metered;
use bincode::{Decode, Encode};
use wattle_formats::registration::{Meter, MeterId, MeterKind};
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::point::PointId;
use wattle_market::settlement::{ConnectionEnergy, MeteredEnergy};
use wattle_market::units::{Price, WattHours};
use wattle_ordered::Map;

/// A point's energy in one interval, after deducting sub-meters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PointEnergy {
    /// The input to settlement.
    pub energy: MeteredEnergy,
    /// The point's meters that are estimated or have an estimated sub-meter, in order.
    pub estimated: Vec<MeterId>,
}

impl Default for PointEnergy {
    fn default() -> PointEnergy {
        Sums::default().finish()
    }
}

/// The sub-meters of one meter and interval.
#[derive(Debug, Clone, Copy, Default, Encode, Decode)]
pub(super) struct Downstream {
    /// Their net consumption.
    pub(super) net: WattHours,
    /// The energy deducted for them when computing the parent's demand.
    most: WattHours,
    is_estimated: bool,
}

impl Downstream {
    /// Adds a sub-meter. If it is an estimated load, the parent's demand deducts `assumed` for it.
    pub(super) fn plus(self, meter: &Meter, metered: Metered, assumed: i128) -> Downstream {
        let deducted = -lowest(metered, -direction(meter), assumed);
        Downstream {
            net: narrow(wide(self.net) + direction(meter) * wide(metered.energy)),
            most: narrow(wide(self.most) + deducted),
            is_estimated: self.is_estimated || !metered.actual,
        }
    }
}

/// A meter's energy times a sign. An estimate counts as 0 if it would raise the result, and as
/// `assumed` if it would lower it.
fn lowest(metered: Metered, sign: i128, assumed: i128) -> i128 {
    if metered.actual {
        sign * wide(metered.energy)
    } else {
        sign.min(0) * assumed
    }
}

/// Whether a sub-meter's energy is deducted from its parent. That of an unread meter in a vacant
/// unit is not, so that the parent's energy does not become an estimate.
pub(super) fn is_deducted(metered: Metered, occupant: Option<PointId>) -> bool {
    metered.actual || metered.energy.0 > 0 || occupant.is_some()
}

/// How demand is determined in estimated intervals.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DemandBasis {
    /// An entered maximum-demand reading, in watts. Only import that the measurements prove can
    /// raise the demand above it.
    Entered(u32),
    /// Unread sources and sub-meters count at their ratings, as they did before edition 8.
    Ratings,
    /// Unread sources and sub-meters count at their estimates.
    Estimates,
}

/// The meters of one point and interval.
#[derive(Debug, Clone, Default)]
pub(super) struct Sums {
    /// The energy by kind of meter.
    kinds: [i128; 6],
    /// Which kinds the point has.
    has_kind: [bool; 6],
    /// The net consumption of sub-meters, if there are any.
    deducted: Option<i128>,
    /// The lowest net import that the measurements allow.
    provable: i128,
    /// Like `provable`, but with the point's unread sources at their estimates.
    likely: i128,
    estimated: Estimated,
}

/// The meters that are estimated or have an estimated sub-meter, sorted by ID. Most points have
/// one meter, which needs no allocation.
#[derive(Debug, Clone, Default)]
pub(crate) struct Estimated {
    lowest: Option<(MeterId, MeterKind)>,
    others: Vec<(MeterId, MeterKind)>,
}

impl Estimated {
    fn insert(&mut self, meter: &Meter) {
        let new = (meter.id, meter.kind);
        let lowest = self.lowest.get_or_insert(new);
        if lowest.0 == new.0 {
            return;
        }

        let other = if new.0 < lowest.0 {
            std::mem::replace(lowest, new)
        } else {
            new
        };
        if let Err(index) = self.others.binary_search_by_key(&other.0, |known| known.0) {
            self.others.insert(index, other);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.lowest.is_none()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &(MeterId, MeterKind)> {
        self.lowest.iter().chain(&self.others)
    }
}

impl Sums {
    fn has(&self, kind: MeterKind) -> bool {
        self.has_kind[kind as usize]
    }

    fn of(&self, kind: MeterKind) -> i128 {
        self.kinds[kind as usize]
    }

    pub(super) fn own_use(&self) -> i128 {
        self.of(MeterKind::Load) + self.of(MeterKind::Import)
            - self.of(MeterKind::Export)
            - self.deducted.unwrap_or(0)
    }

    /// The generation of the point and its sub-meters, less the sub-meters' consumption.
    pub(super) fn supply(&self) -> i128 {
        self.of(MeterKind::Generation) - self.deducted.unwrap_or(0)
    }

    /// What a two-way point's own loads and battery would have taken. It is negative if the point
    /// exports more than its sources supply.
    pub(super) fn implied_load(&self) -> i128 {
        self.own_use() + self.of(MeterKind::Generation) + self.of(MeterKind::Discharge)
    }

    /// Whether the point is a parent that cannot export energy of its own.
    pub(super) fn is_clipped(&self) -> bool {
        let has_source = self.has(MeterKind::Generation) || self.has(MeterKind::Discharge);
        self.deducted.is_some() && !(has_source && self.has(MeterKind::Import))
    }

    fn add(&mut self, meter: &Meter, metered: Metered, sign: i128) {
        self.has_kind[meter.kind as usize] = true;
        self.kinds[meter.kind as usize] += wide(metered.energy);
        self.provable += lowest(metered, sign, rating(meter));
        self.likely += lowest(metered, sign, wide(metered.energy));
        if !metered.actual {
            self.estimated.insert(meter);
        }
    }

    fn deduct(&mut self, parent: &Meter, downstream: Downstream) {
        *self.deducted.get_or_insert(0) += wide(downstream.net);
        self.provable -= wide(downstream.most);
        self.likely -= wide(downstream.most);
        if downstream.is_estimated {
            self.estimated.insert(parent);
        }
    }

    pub(super) fn set_own_use(&mut self, own: i128) {
        self.deducted = self
            .deducted
            .map(|deducted| deducted + self.own_use() - own);
    }

    fn finish(self) -> PointEnergy {
        PointEnergy {
            energy: self.energy(),
            estimated: self.estimated.iter().map(|estimate| estimate.0).collect(),
        }
    }

    pub(super) fn into_estimated(self) -> Estimated {
        self.estimated
    }

    pub(super) fn energy(&self) -> MeteredEnergy {
        // Settlement puts an interval on hold at values far below this bound.
        let bounded = |energy: i128| narrow(energy.clamp(0, 1 << 40));
        let of = |kind| bounded(self.of(kind));
        let own = self.own_use();
        let (import, export) = match self.deducted {
            None => (of(MeterKind::Import), of(MeterKind::Export)),
            Some(_) => (
                bounded(own),
                bounded(if self.is_clipped() { 0 } else { -own }),
            ),
        };
        let is_connection = self.has(MeterKind::Import) || self.has(MeterKind::Export);
        MeteredEnergy {
            generation: of(MeterKind::Generation),
            load: bounded(if is_connection { 0 } else { own }),
            charge: of(MeterKind::Charge),
            discharge: of(MeterKind::Discharge),
            connection: is_connection.then_some(ConnectionEnergy { import, export }),
            actual: self.estimated.is_empty(),
        }
    }

    pub(super) fn net_import(&self) -> i128 {
        -wide(self.energy().net())
    }
}

/// Scales a parent's own use so that it sums to the parent's monthly total minus its sub-meters'.
/// Otherwise, clipping negative intervals at zero would bill some energy twice. Returns the deficit
/// if estimates make that total negative.
///
/// In a month with estimates, intervals with the same `price` are scaled as a group, unless some
/// group's total is negative.
pub(super) fn balance(
    month: &mut [(DeliveryInterval, Sums)],
    price: impl Fn(DeliveryInterval) -> Option<Price>,
) -> i128 {
    let is_estimated = month.iter().any(|(_, sums)| !sums.estimated.is_empty());
    let clipped = Vec::from_iter((0..month.len()).filter(|place| month[*place].1.is_clipped()));
    let own = Vec::from_iter(month.iter().map(|(_, sums)| sums.own_use()));
    let sum = |places: &[usize]| places.iter().map(|place| own[*place]).sum::<i128>();
    let total = sum(&clipped);
    let mut groups = Map::<_, Vec<usize>>::new();
    for &index in &clipped {
        let key = if is_estimated {
            price(month[index].0)
        } else {
            None
        };
        groups.entry(key).or_default().push(index);
    }
    let mut groups = Vec::from_iter(groups.into_values());
    if groups.iter().any(|group| sum(group) < 0) {
        groups = vec![clipped];
    }
    for places in groups {
        let weights = Vec::from_iter(places.iter().map(|place| wide(narrow(own[*place].max(0)))));
        for (index, part) in places
            .iter()
            .zip(spread(wide(narrow(sum(&places).max(0))), &weights))
        {
            month[*index].1.set_own_use(part);
        }
    }
    if is_estimated { (-total).max(0) } else { 0 }
}

/// A point's monthly peak demand. Measured intervals count with their net import. An estimated
/// period counts with the entered demand or else its average, never with a load profile's peak.
///
/// Under a reading rule, a periodic point has `gathered` intervals. Its average then leaves out the
/// export, and divides by that number unless it is zero.
pub(super) fn demand(
    month: &[(DeliveryInterval, Sums)],
    basis: DemandBasis,
    gathered: Option<u32>,
) -> Option<Demand> {
    let mut highest: Option<Demand> = None;
    let mut consider = |at, need: i128| {
        let need = narrow(need.max(0));
        if highest.is_none_or(|highest| need > highest.need) {
            highest = Some(Demand { need, at });
        }
    };

    for run in month.chunk_by(|a, b| a.1.estimated.is_empty() == b.1.estimated.is_empty()) {
        let is_actual = run[0].1.estimated.is_empty();
        for (at, sums) in run {
            let need = match basis {
                _ if is_actual => sums.net_import(),
                DemandBasis::Estimates => sums.likely,
                DemandBasis::Entered(_) | DemandBasis::Ratings => sums.provable,
            };
            consider(*at, need);
        }

        if !is_actual {
            let imports = run.iter().map(|(_, sums)| sums.net_import());
            let total: i128 = imports
                .filter(|import| *import > 0 || gathered.is_none())
                .sum();
            let length = gathered
                .filter(|intervals| *intervals > 0)
                .map_or(run.len() as i128, i128::from);
            let need = match basis {
                DemandBasis::Entered(watts) => i128::from(watts / 4),
                DemandBasis::Ratings | DemandBasis::Estimates => total / length,
            };
            consider(run[0].0, need);
        }
    }

    highest
}

impl State {
    /// Whether the month that is closing is under the amendments of edition 8.
    pub(super) fn closes_by_registers(&self) -> bool {
        self.registry.leases().keeps_registers(self.billing.open())
    }

    /// The net consumption behind a meter in intervals of the closing month, at least zero.
    pub(super) fn sub_metered(
        &self,
        meter: MeterId,
        range: IntervalRange,
    ) -> impl Iterator<Item = i128> {
        let rows = aligned(&self.billing.downstream, meter, range).into_iter();
        rows.map(|row| row.map_or(0, |value| wide(value.net).clamp(0, INTERVAL_ENERGY_BOUND)))
    }

    /// The basis of a point's demand in the month that is closing.
    pub(super) fn demand_basis(&self, point: PointId) -> DemandBasis {
        match self
            .billing
            .demand(self.month_of(self.billing.open()), point)
        {
            Some(watts) => DemandBasis::Entered(watts),
            None if self.closes_by_registers() => DemandBasis::Estimates,
            None => DemandBasis::Ratings,
        }
    }

    /// The parent meter from which this energy is deducted.
    pub(super) fn deducted_from(
        &self,
        meter: &Meter,
        at: DeliveryInterval,
        metered: Metered,
    ) -> Option<&Meter> {
        if is_deducted(metered, self.occupant(meter, at)) {
            self.parent_meter(meter, at)
        } else {
            None
        }
    }

    /// The meters that measure a point at or after an interval.
    pub(super) fn meters_from(&self, point: PointId, first: DeliveryInterval) -> Vec<&Meter> {
        let meters = self.registry.meters().iter().map(|(_, meter)| meter);
        meters
            .filter(|meter| self.registry.tenancy().measures_from(meter, point, first))
            .collect()
    }

    /// A point's finalized meter energies in a range, before its own use is scaled.
    pub(super) fn fixed_sums(
        &self,
        meters: &[&Meter],
        point: PointId,
        range: IntervalRange,
    ) -> Vec<Sums> {
        let mut curve = vec![Sums::default(); range.length() as usize];
        for meter in meters {
            for stretch in self.stretches(
                meter,
                IntervalRange::new(range.first.max(meter.from), range.last),
            ) {
                if self.registry.tenancy().point_of(meter, stretch.first) == point {
                    let start = (stretch.first.0 - range.first.0) as usize;
                    self.add_fixed(&mut curve[start..], point, stretch, meter);
                }
            }
        }
        curve
    }

    /// A meter's finalized energy in each interval of a range of the closing month.
    pub(super) fn fixed_energy(
        &self,
        meter: MeterId,
        range: IntervalRange,
        closing: &Closing,
    ) -> impl Iterator<Item = Metered> {
        let rows = range
            .intervals()
            .zip(aligned(&self.billing.finals, meter, range));
        rows.map(move |(at, fixed)| {
            let measured = || self.measured_until(meter, at, closing.register);
            let (energy, actual) = fixed
                .copied()
                .unwrap_or_else(|| (measured().unwrap_or_default(), true));
            Metered { energy, actual }
        })
    }

    /// Adds a meter to a point's curve, which starts with the range.
    pub(super) fn add_fixed(
        &self,
        curve: &mut [Sums],
        point: PointId,
        range: IntervalRange,
        meter: &Meter,
    ) {
        let Some(closing) = self.billing.closings.get(&meter.id) else {
            return;
        };
        let sign = self.import_sign(meter, point);
        let meter = Meter {
            rated_w: closing.rated_w,
            ..*meter
        };

        let downstream = aligned(&self.billing.downstream, meter.id, range);
        let values = self.fixed_energy(meter.id, range, closing).zip(downstream);
        for (sums, (metered, downstream)) in curve.iter_mut().zip(values) {
            sums.add(&meter, metered, sign);
            if let Some(downstream) = downstream {
                sums.deduct(&meter, *downstream);
            }
        }
    }

    /// Whether an interval belongs to the closing month, and that month's energy is fixed.
    pub(super) fn is_energy_fixed(&self, at: DeliveryInterval) -> bool {
        self.rules_at(at).is_billing()
            && self.billing.lock.get(&()).is_some_and(|lock| {
                lock.fixed_point.is_some() && (self.billing.open()..=lock.last).contains(&at)
            })
    }

    /// Each active point's energy under the billing rules: final during the month's final
    /// settlement, provisional otherwise. `None` under earlier rules.
    pub fn point_energies(&self, at: DeliveryInterval) -> Option<Map<PointId, PointEnergy>> {
        if !self.rules_at(at).is_billing() {
            return None;
        }
        if self.is_energy_fixed(at) {
            let points = self.fixed_points(IntervalRange::new(at, at)).into_iter();
            let first = |(point, mut curve): (_, Vec<Sums>)| (point, curve.remove(0).finish());
            return Some(points.map(first).collect());
        }

        let mut points: Map<PointId, Sums> = Map::new();
        let days = SimilarDays::new(at, at);

        for (id, meter) in self
            .registry
            .meters()
            .iter()
            .filter(|(_, meter)| meter.from <= at)
        {
            let occupant = self.occupant(meter, at);
            let measured = self.measured(*id, at);
            let estimate = || narrow(occupant.map_or(0, |_| self.provisional(meter, &days)));
            let metered = Metered {
                energy: measured.unwrap_or_else(estimate),
                actual: measured.is_some(),
            };

            if let Some(point) = occupant {
                points.entry(point).or_default().add(
                    meter,
                    metered,
                    self.import_sign(meter, point),
                );
            }
            if let Some(parent) = self.deducted_from(meter, at, metered)
                && let Some(point) = self.occupant(parent, at)
            {
                points
                    .entry(point)
                    .or_default()
                    .deduct(parent, Downstream::default().plus(meter, metered, 0));
            }
        }

        let energies = points.into_iter().map(|(point, mut sums)| {
            if let Some(own) = self.billing.own_use.get(&(point, at)) {
                sums.set_own_use(wide(*own));
            }
            (point, sums.finish())
        });
        Some(energies.collect())
    }
}
