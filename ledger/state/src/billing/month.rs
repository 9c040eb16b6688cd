//! Finalizes the locked month's energy and demand, one meter or point per scheduled task.

use super::forecast::rating;
use super::lock::Closing;
use super::points::{self, DemandBasis, Downstream, is_deducted};
use super::series::{Estimator, Slot};
use super::stretches::aligned;
use super::{ALL_TIME, DAY, LATEST, keys, narrow, wide};
use crate::readings::Metered;
use crate::readings::estimates::MonthGaps;
use crate::rows::groups::day_of;
use crate::{Facts, State};
use std::cmp::Reverse;
use wattle_formats::bill::BilledMeter;
use wattle_formats::derived::BillingFact;
use wattle_formats::metering::BillingRead;
use wattle_formats::registration::{Meter, MeterId, MeterKind, Point};
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;
use wattle_ordered::Map;

/// Readings are kept this long before the end of the last closed month, as history.
pub(super) const RETENTION: u64 = 35 * DAY;

/// One meter's result for a month.
pub(super) struct MeterMonth {
    pub(super) meter: Meter,
    /// By interval, from the month's first.
    pub(super) values: Vec<Metered>,
    /// The last interval of the meter that the month bills.
    until: DeliveryInterval,
    /// The slots that still have to be gathered into the month.
    pub(super) unplaced: Vec<Slot>,
    /// The slots of closed months.
    pub(super) closed: Vec<Slot>,
    /// The slots that a register after the month's end can still change.
    pub(super) carried: Vec<Slot>,
}

impl MeterMonth {
    /// Keeps a slot for this month's true-up or for a later one, if either needs it.
    pub(super) fn keep(&mut self, slot: Slot) {
        if slot.billed.is_some() {
            self.closed.push(slot);
        }
        if slot.at <= self.until && slot.read_at.is_none_or(|at| at > self.until) {
            self.carried.push(slot);
        }
    }
}

/// The part of a meter's month that one point pays for, or deducts.
#[derive(Clone, Copy)]
pub(super) struct Share {
    pub(super) range: IntervalRange,
    energy: i128,
    pub(super) estimated: u32,
}

/// A meter's shares, keyed by whether the share is deducted from a parent, and by point.
pub(super) type Shares = Map<(bool, PointId), Share>;

impl Share {
    /// Adds one interval to a share.
    pub(super) fn add(
        shares: &mut Shares,
        key: (bool, PointId),
        at: DeliveryInterval,
        energy: i128,
        is_actual: bool,
    ) {
        let share = shares.entry(key).or_insert_with(|| Share {
            range: IntervalRange::new(at, at),
            energy: 0,
            estimated: 0,
        });
        share.range = share.range.span(IntervalRange::new(at, at));
        share.energy += energy;
        share.estimated += u32::from(!is_actual);
    }

    /// The mean energy per interval, if none was measured.
    fn estimated_mean(&self) -> Option<i128> {
        let length = self.range.length();
        (i128::from(self.estimated) == length).then(|| self.energy / length)
    }
}

impl State {
    /// Runs the next preparation step for a month's final settlement. Returns false if none is
    /// left.
    pub(crate) fn prepare_final(&mut self, at: DeliveryInterval, facts: &mut Facts) -> bool {
        if self.billing.from().is_none() || at != self.billing.open() {
            return false;
        }
        let Some(mut lock) = self.billing.lock.get(&()).copied() else {
            self.lock_month(false, facts);
            return true;
        };

        let range = IntervalRange::new(at, lock.last);
        // Sub-meters come first, because an unread parent's estimate covers only the remainder.
        let waiting = self
            .billing
            .closings
            .iter()
            .filter(|(_, closing)| !closing.is_fixed);
        if let Some((&id, &closing)) = waiting.min_by_key(|(_, closing)| Reverse(closing.depth)) {
            self.fix_meter(id, closing, range, facts);
            return true;
        }

        let unseparated = self.billing.unseparated.iter();
        if let Some((&point, _)) = unseparated.min_by_key(|(_, depth)| Reverse(**depth)) {
            self.billing.unseparated.remove(&point);
            if let Some(occupied) = self.occupancy(self.point(point), range) {
                self.separate_directions(point, occupied);
            }
            return true;
        }

        let next = self
            .registry
            .points()
            .iter()
            .filter(|(id, _)| Some(**id) > lock.fixed_point)
            .find_map(|(id, point)| Some((*id, self.occupancy(point, range)?)));
        let Some((point, occupied)) = next else {
            return false;
        };

        self.fix_point(point, occupied);
        lock.fixed_point = Some(point);
        self.billing.lock.insert((), lock);
        true
    }

    /// The part of a range in which a point is active.
    pub(super) fn occupancy(&self, point: &Point, range: IntervalRange) -> Option<IntervalRange> {
        let end = self
            .registry
            .tenancy()
            .end(point.id)
            .unwrap_or(LATEST)
            .min(range.last.next());
        let first = range.first.max(point.from);
        (first < end).then(|| IntervalRange::new(first, end.minus(1)))
    }

    fn fix_meter(
        &mut self,
        id: MeterId,
        closing: Closing,
        range: IntervalRange,
        facts: &mut Facts,
    ) {
        self.billing.closings.insert(
            id,
            Closing {
                is_fixed: true,
                ..closing
            },
        );
        let Some(meter) = self.registry.device(id) else {
            return;
        };
        let meter = Meter {
            rated_w: closing.rated_w,
            ..meter
        };

        let (result, shares) = self.billed_energy(&meter, &closing, range);
        self.store_finals(&result, &closing, range);
        for stretch in self.stretches(
            &meter,
            IntervalRange::new(range.first.max(meter.from), closing.reach),
        ) {
            let values = &result.values[(stretch.first.0 - range.first.0) as usize..];
            self.deduct_from_parent(&meter, stretch, values, &shares);
        }

        if meter.kind == MeterKind::Export && self.closes_by_registers() {
            let exporting = shares
                .iter()
                .filter(|(key, share)| !key.0 && share.energy > 0);
            for ((_, point), _) in exporting {
                let depth = self.billing.unseparated.entry(*point);
                *depth = closing.depth.max(*depth);
            }
        }

        self.report_meter(&meter, &closing, shares, facts);
        self.post_true_ups(&result, range.last, facts);

        let rows = self.carried_rows(&result, range);
        for (point, _) in rows.iter().flat_map(|(_, row)| row.payers).flatten() {
            self.billing.true_up_payers.insert(point, ());
        }
        self.billing.billed.remove_groups((id, 0)..=(id, u64::MAX));
        self.billing
            .billed
            .insert_all(rows.into_iter().map(|(at, row)| ((id, at), row)));

        self.readings.keep_month(id, &MonthGaps::default(), None);
        self.forget_readings(&meter, range.last.minus(RETENTION), closing.register);
    }

    /// Stores the values that differ from what the meter measured.
    fn store_finals(&mut self, result: &MeterMonth, closing: &Closing, range: IntervalRange) {
        let meter = &result.meter;
        let values = IntervalRange::new(range.first, closing.reach.min(range.last))
            .intervals()
            .zip(&result.values);
        let is_plain = |at, value: &Metered| {
            value.actual
                && self.measured_until(meter.id, at, closing.register) == Some(value.energy)
        };

        let rows: Vec<_> = values
            .filter(|(at, value)| *at >= meter.from && !is_plain(*at, value))
            .map(|(at, value)| ((meter.id, at), (value.energy, value.actual)))
            .collect();
        self.billing.finals.insert_all(rows);
    }

    /// Adds a sub-meter's values, which start with the stretch, to its parent's sums.
    fn deduct_from_parent(
        &mut self,
        meter: &Meter,
        stretch: IntervalRange,
        values: &[Metered],
        shares: &Shares,
    ) {
        let Some(parent) = self.parent_meter(meter, stretch.first) else {
            return;
        };
        let occupant = self.occupant(meter, stretch.first);
        // The mean is on the bill, so that the parent can check its demand on paper.
        let estimating = self
            .occupant(parent, stretch.first)
            .filter(|point| self.demand_basis(*point) == DemandBasis::Estimates);
        let mean = estimating.map(|id| shares.get(&(true, id)).and_then(Share::estimated_mean));

        let sums = aligned(&self.billing.downstream, parent.id, stretch);
        let rows: Vec<_> = stretch
            .intervals()
            .zip(values.iter().zip(sums))
            .filter(|(_, (value, _))| is_deducted(**value, occupant))
            .map(|(at, (value, sum))| {
                let assumed = mean.map_or(rating(meter), |mean| mean.unwrap_or(wide(value.energy)));
                let sum: Downstream = sum.copied().unwrap_or_default();
                ((parent.id, at), sum.plus(meter, *value, assumed))
            })
            .collect();
        self.billing.downstream.insert_all(rows);
    }

    /// A meter's values in the month, and who pays for them.
    fn billed_energy(
        &mut self,
        meter: &Meter,
        closing: &Closing,
        range: IntervalRange,
    ) -> (MeterMonth, Shares) {
        let is_gathered = self.is_gathered(meter);
        let estimator = Estimator {
            state: self,
            meter,
            closing,
            is_gathered,
        };
        let mut result = self.meter_month(&estimator, range);

        let gathered = self.gather(&mut result, range);
        if let Some(stored) = self.billing.closings.get_mut(&meter.id) {
            stored.rated_w = result.meter.rated_w;
        }

        let shares = if is_gathered {
            gathered
        } else {
            self.shares(&result, range)
        };
        (result, shares)
    }

    fn meter_month(&self, estimator: &Estimator<'_>, range: IntervalRange) -> MeterMonth {
        let meter = estimator.meter;
        let id = estimator.meter.id;
        let Closing {
            reach: end,
            register,
            ..
        } = *estimator.closing;
        let unread = Metered {
            energy: WattHours::ZERO,
            actual: false,
        };
        let mut result = MeterMonth {
            meter: meter.clone(),
            values: IntervalRange::new(range.first, end)
                .intervals()
                .map(|_| unread)
                .collect(),
            until: self
                .billing
                .meter_periods
                .get(&id)
                .map_or(range.last, |period| period.last),
            unplaced: Vec::new(),
            closed: Vec::new(),
            carried: Vec::new(),
        };
        let set = |result: &mut MeterMonth, at: DeliveryInterval, energy, actual| {
            if (range.first..=end).contains(&at) {
                result.values[(at.0 - range.first.0) as usize] = Metered {
                    energy: narrow(energy),
                    actual,
                };
            }
        };
        let oldest = self.billing.billed.range(keys(id, ALL_TIME)).next();
        let unbilled = self.billing.first_unbilled(id).max(meter.from);
        let start = oldest.map_or(unbilled, |((_, at), _)| at);
        let mut next = self.readings.earlier(id, start.min(register.next())).next();
        let mut registers = self
            .readings
            .since(id, start)
            .take_while(|(at, _)| *at <= register);
        let is_in_place = |at| at >= range.first && !estimator.is_gathered;

        while let Some(low) = next.filter(|low| low.0 < end) {
            next = registers.next();
            let slots = match next {
                Some(high) if high.0 == low.0.next() && is_in_place(high.0) => {
                    set(
                        &mut result,
                        high.0,
                        self.advance_between(id, low, high),
                        true,
                    );
                    continue;
                }
                Some(high) => estimator.period(low, high),
                None => estimator.open_period(low, end),
            };
            for slot in slots {
                if slot.billed.is_some() || is_in_place(slot.at) {
                    set(&mut result, slot.at, slot.energy, slot.is_actual);
                    result.keep(slot);
                } else if slot.at <= result.until {
                    result.unplaced.push(slot);
                }
            }
        }
        result
    }

    /// Divides a meter's month among its occupants and those of its parents.
    fn shares(&self, result: &MeterMonth, range: IntervalRange) -> Shares {
        let meter = &result.meter;
        let mut shares = Shares::new();
        for stretch in self.stretches(
            meter,
            IntervalRange::new(range.first.max(meter.from), range.last),
        ) {
            let occupant = self.occupant(meter, stretch.first);
            let parent = self.parent_meter(meter, stretch.first);
            let parents_occupant = parent.and_then(|parent| self.occupant(parent, stretch.first));

            let values = result
                .values
                .iter()
                .skip((stretch.first.0 - range.first.0) as usize);
            for (at, value) in stretch.intervals().zip(values) {
                let own = occupant.map(|point| (false, point));
                let deducting = if is_deducted(*value, occupant) {
                    parents_occupant
                } else {
                    None
                };
                for key in own.into_iter().chain(deducting.map(|point| (true, point))) {
                    Share::add(&mut shares, key, at, wide(value.energy), value.actual);
                }
            }
        }
        shares
    }

    /// Derives the meter's part of each occupant's bill, and then of each parent's.
    fn report_meter(&self, meter: &Meter, closing: &Closing, shares: Shares, facts: &mut Facts) {
        let id = meter.id;
        for ((is_deducted, point), share) in shares {
            let IntervalRange { first, last, .. } = share.range;
            let shown = |(interval, register)| {
                let bands = self
                    .billing
                    .reads
                    .get(&(id, interval))
                    .and_then(|read| read.bands);
                (!is_deducted).then_some(BillingRead {
                    interval,
                    register,
                    bands,
                })
            };

            let setup = self.billing.setup(id, last);
            let billed = BilledMeter {
                month: self.month_of(self.billing.open()),
                point,
                meter: id,
                kind: meter.kind,
                is_deducted,
                asset: setup.and_then(|setup| setup.asset.clone()),
                profile: setup.and_then(|setup| Some(setup.profile.as_ref()?.name.clone())),
                first,
                last,
                opening: self
                    .readings
                    .earlier(id, first.min(closing.register.next()))
                    .next()
                    .and_then(shown),
                closing: self
                    .readings
                    .since(id, last.min(closing.register))
                    .next()
                    .and_then(shown),
                ratio: self.readings.breaks().of(id).at(last).ratio,
                energy: narrow(share.energy),
                estimated: share.estimated,
            };

            facts.push((
                Some(self.point(point).participant),
                BillingFact::MeterBilled(Box::new(billed)).into(),
            ));
        }
    }

    fn fix_point(&mut self, point: PointId, occupied: IntervalRange) {
        let month = self.month_of(occupied.first);
        let meters = self.meters_from(point, occupied.first);
        let curve = self.fixed_sums(&meters, point, occupied);
        let mut sums = Vec::from_iter(occupied.intervals().zip(curve));
        let unscaled: Vec<i128> = sums.iter().map(|(_, sums)| sums.own_use().max(0)).collect();
        let keeps_registers = self.closes_by_registers();
        let price = |at| keeps_registers.then(|| self.tariff_price(point, at))?;
        let deficit = points::balance(&mut sums, price);
        if deficit > 0 {
            let row = self.billing.deficits.entry(point);
            *row = narrow(wide(*row) + deficit);
        }
        if let Some(bound) = self.billing.pool_bound.get_mut(&()) {
            let surplus: i128 = sums
                .iter()
                .map(|point_sums| (-point_sums.1.net_import()).max(0))
                .sum();
            bound.surplus = narrow(wide(bound.surplus) + surplus);
        }

        let gathered = self
            .billing
            .periodic_points
            .get(&point)
            .map(|periodic| periodic.intervals);
        if let Some(demand) = points::demand(&sums, self.demand_basis(point), gathered) {
            self.months.raise_demand(month, point, demand);
        }
        let scaled = sums
            .iter()
            .zip(unscaled)
            .filter(|((_, sums), unscaled)| sums.own_use().max(0) != *unscaled);
        self.billing
            .own_use
            .insert_all(scaled.map(|((at, sums), _)| ((point, *at), narrow(sums.own_use()))));
    }

    /// Drops the fixed energy of earlier days as final settlement proceeds.
    pub(crate) fn forget_fixed_energy(&mut self, at: DeliveryInterval) {
        if at.0.is_multiple_of(DAY) {
            self.billing.finals.forget_all_but_latest(day_of(at));
            self.billing.downstream.forget_all_but_latest(day_of(at));
            self.billing.own_use.forget_all_but_latest(day_of(at));
        }
    }

    /// Drops a meter's readings before `horizon`, except its last billed reading period and its
    /// last day of interval energy.
    pub(super) fn forget_readings(
        &mut self,
        meter: &Meter,
        horizon: DeliveryInterval,
        closing: DeliveryInterval,
    ) {
        let id = meter.id;
        for (at, _) in self
            .readings
            .earlier(id, horizon.min(closing.next()))
            .skip(2)
            .collect::<Vec<_>>()
        {
            self.remove_register(meter, at);
        }
        let kept = self
            .billing
            .latest_energy(id)
            .unwrap_or(horizon)
            .min(horizon);
        self.billing
            .energies
            .remove_groups((id, 0)..(id, day_of(kept)));
        self.billing
            .revised
            .remove_groups((id, 0)..(id, day_of(horizon)));
    }
}
