//! Allocates one meter's energy over a reading period. The readings determine the total, and
//! estimates only its distribution over time.

use super::BAND_REACH;
use super::corrections::recent;
use super::forecast::{HISTORY_DAYS, SimilarDays, rating};
use super::lock::Closing;
use super::spread::{has_weight, spread, spread_within};
use super::{DAY, RevisableEnergy, keys, narrow, wide};
use crate::State;
use crate::readings::registers::Read;
use wattle_formats::metering::{BANDS, BillingRead, band_with_hours};
use wattle_formats::registration::Meter;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};
use wattle_ordered::Map;

/// Interval energy that is scaled by at most this percentage still counts as actual.
const TOLERANCE_PERCENT: i128 = 2;

/// An open interval, or a row of a closed month.
#[derive(Debug, Clone, Copy)]
pub(super) struct Slot {
    pub(super) at: DeliveryInterval,
    pub(super) band: usize,
    weight: u8,
    /// Its month, and whether the billing rules cover it.
    month: (LocalMonth, bool),
    pub(super) point: Option<PointId>,
    /// The measured energy, or else that of the sub-meters.
    pub(super) known: i128,
    /// Present if the energy was measured.
    pub(super) peak: Option<WattHours>,
    pub(super) billed: Option<RevisableEnergy>,
    /// The result, including the sub-meters' energy.
    pub(super) energy: i128,
    pub(super) is_actual: bool,
    /// The register that ends its period, if there is one.
    pub(super) read_at: Option<DeliveryInterval>,
    /// The interval of the month whose payers and prices bill it.
    pub(super) priced_at: DeliveryInterval,
}

impl Slot {
    /// Identifies the slots that share one part of a reading period's energy.
    fn part(&self) -> ((LocalMonth, bool), Option<PointId>) {
        (self.month, self.point)
    }

    fn is_gap(&self) -> bool {
        self.peak.is_none() && self.point.is_some()
    }
}

/// The inputs for estimating one meter.
pub(super) struct Estimator<'a> {
    pub(super) state: &'a State,
    pub(super) meter: &'a Meter,
    pub(super) closing: &'a Closing,
    /// Whether its energy will be gathered into the month from another period.
    pub(super) is_gathered: bool,
}

impl Estimator<'_> {
    /// The energy after the last register, up to `last`. Closed months stay as billed.
    pub(super) fn open_period(&self, low: Read, last: DeliveryInterval) -> Vec<Slot> {
        let mut slots = self.slots(IntervalRange::new(low.0.next(), last), None);
        let history = self.histories(&slots);
        for (slot, history) in slots.iter_mut().zip(history) {
            if let Some(billed) = slot.billed {
                slot.energy = wide(billed.energy);
            } else if slot.is_gap() {
                slot.energy = self
                    .state
                    .forecast(self.meter, slot.at, history, self.closing.rates.as_ref())
                    .max(slot.known);
            }
        }
        slots
    }

    /// The energy between two consecutive registers.
    pub(super) fn period(&self, low: Read, high: Read) -> Vec<Slot> {
        let mut slots = self.slots(IntervalRange::new(low.0.next(), high.0), Some(high.0));
        let mut total = self.state.advance_between(self.meter.id, low, high);
        // The rules before fairness have no true-up, so exclude their share, prorated by time.
        let before = self.state.fair_from().unwrap_or_default().minus(1);
        if low.0 < before {
            total = total * i128::from(high.0.0.saturating_sub(before.0))
                / i128::from(high.0.0 - low.0.0);
        }
        let mut rest = (total - slots.iter().map(|slot| slot.known).sum::<i128>()).max(0);
        let peak = slots
            .iter()
            .filter_map(|slot| slot.peak)
            .max()
            .map(wide)
            .filter(|peak| *peak > 0);
        if let Some(peak) = peak {
            let gaps = slots.iter().filter(|slot| slot.is_gap());
            rest = rest.min(gaps.map(|slot| (peak - slot.known).max(0)).sum());
        }
        let limit = peak.unwrap_or(i128::MAX).min(rating(self.meter));
        self.fill(&mut slots, (low, high), rest, limit);

        let values: Vec<i128> = slots.iter().map(|slot| slot.energy).collect();
        let sum: i128 = values.iter().sum();
        let is_close = (total - sum).abs() * 100 <= sum * TOLERANCE_PERCENT;
        for (slot, energy) in slots.iter_mut().zip(spread(total, &values)) {
            slot.energy = energy;
            slot.is_actual &= is_close;
        }
        slots
    }

    /// Splits `quantity` by band, then by month and occupant, then by interval.
    fn fill(&self, slots: &mut [Slot], reads: (Read, Read), quantity: i128, limit: i128) {
        let history = self.histories(slots);
        let by_band = self.band_weights(slots, reads);

        let mut bands: [Map<_, Vec<usize>>; BANDS] = Default::default();
        for (index, slot) in slots.iter().enumerate().filter(|(_, slot)| slot.is_gap()) {
            let band = if by_band.is_some() { slot.band } else { 0 };
            bands[band].entry(slot.part()).or_default().push(index);
        }

        let quantities = by_band.map_or(vec![quantity], |weights| spread(quantity, &weights));
        for (parts, quantity) in bands.iter().zip(quantities) {
            let weight =
                |part: &Vec<usize>| part.iter().map(|i| i128::from(slots[*i].weight)).sum();
            let mut weights: Vec<i128> = parts.values().map(weight).collect();
            if !has_weight(&weights) {
                weights = parts.values().map(|part| part.len() as i128).collect();
            }

            for (part, quantity) in parts.values().zip(spread(quantity, &weights)) {
                let own = |i: &usize| Some((history[*i]? - slots[*i].known).max(0));
                let shape: Option<Vec<i128>> = part.iter().map(own).collect();
                let profile = || part.iter().map(|i| slots[*i].weight.into()).collect();
                let shape = shape
                    .filter(|shape| has_weight(shape))
                    .unwrap_or_else(profile);
                let limits: Vec<i128> = part
                    .iter()
                    .map(|i| (limit - slots[*i].known).max(0))
                    .collect();
                for (index, energy) in part.iter().zip(spread_within(quantity, &shape, &limits)) {
                    slots[*index].energy += energy;
                }
            }
        }
    }

    /// The historical mean for each unmeasured slot. Slots of closed months use the billed energy.
    fn histories(&self, slots: &[Slot]) -> Vec<Option<i128>> {
        let all = || slots.iter().map(|slot| slot.at);
        let (first, last) = all().min().zip(all().max()).unwrap_or_default();
        let since = first.minus(HISTORY_DAYS * DAY);
        let has_history = self.state.may_have_measured(self.meter.id, since, last);
        let mut starts = Map::new();
        let mut means = Map::new();
        let history = |slot: &Slot| {
            if slot.billed.is_some() || !slot.is_gap() || !has_history {
                return slot.billed.map(|billed| wide(billed.energy));
            }
            let start = *starts.entry(slot.part()).or_insert_with(|| slot.at);
            let key = (start, self.state.is_workday(slot.at), slot.at.0 % DAY);
            *means.entry(key).or_insert_with(|| {
                let days = SimilarDays::new(slot.at, start);
                self.state.history(self.meter, &days, self.closing.register)
            })
        };
        slots.iter().map(history).collect()
    }

    /// The unmeasured energy of each band, from the nearest time-of-use reads around the period.
    fn band_weights(&self, slots: &[Slot], (low, high): (Read, Read)) -> Option<Vec<i128>> {
        let Estimator { state, meter, .. } = *self;
        let banded = |read: BillingRead| read.bands.map(|_| (read.interval, read.register));
        let opening = state
            .billing_reads(meter.id, (low.0.minus(BAND_REACH), low.0))
            .rev()
            .find_map(banded)?;
        let closing = state
            .billing_reads(
                meter.id,
                (high.0, high.0.plus(BAND_REACH).min(self.closing.register)),
            )
            .find_map(banded)?;
        let advances = state.band_advances(meter.id, opening, closing)?;

        let mut left = [0; BANDS];
        let mut inside = [0; BANDS];
        let mut outside = [0; BANDS];
        let mut has_hours = [false; BANDS];
        for slot in slots {
            left[slot.band] -= slot.known;
            inside[slot.band] += i128::from(slot.is_gap());
            has_hours[slot.band] = true;
        }
        let before = IntervalRange::new(opening.0.next(), low.0);
        let after = IntervalRange::new(high.0.next(), closing.0);
        for at in before.intervals().chain(after.intervals()) {
            let (_, band) = state.weight_and_band(meter, at);
            match state.measured(meter.id, at) {
                Some(energy) => left[band] -= wide(energy),
                None if state.occupant(meter, at).is_some() => outside[band] += 1,
                None => continue,
            }
            has_hours[band] = true;
        }

        let keeps_registers = state.closes_by_registers();
        for (band, advance) in advances.into_iter().enumerate() {
            if keeps_registers {
                left[band_with_hours(band, has_hours)] += advance;
            } else {
                left[band] += advance;
            }
        }

        let share =
            |band: usize| left[band].max(0) * inside[band] / (inside[band] + outside[band]).max(1);
        let weights: Vec<i128> = (0..BANDS).map(share).collect();
        has_weight(&weights).then_some(weights)
    }

    /// The slots of a range. Vacant intervals have one only if some of their energy is known.
    fn slots(&self, range: IntervalRange, read_at: Option<DeliveryInterval>) -> Vec<Slot> {
        let Estimator { state, meter, .. } = *self;
        let slots_from = |start| {
            let day = state.meter_day(meter, start);
            let month = (state.month_of(start), state.rules_at(start).is_billing());
            let point = state.occupant(meter, start);
            move |at, known, peak: Option<WattHours>, billed| {
                let (weight, band) = day.weight_and_band(at);
                Slot {
                    at,
                    band,
                    weight,
                    month,
                    point,
                    known,
                    peak,
                    billed,
                    energy: known,
                    is_actual: peak.is_some(),
                    read_at,
                    priced_at: at,
                }
            }
        };

        let stored = state.billing.billed.range(keys(meter.id, range));
        let closed = self
            .previously_billed_energy(range.first)
            .into_iter()
            .chain(stored.map(|((_, at), row)| (at, *row)));
        let closed =
            closed.map(|(at, row)| slots_from(at)(at, wide(row.known), row.peak, Some(row)));
        let mut slots = Vec::from_iter(closed);

        let unbilled = range.first.max(state.billing.first_unbilled(meter.id));
        let unbilled = IntervalRange::new(unbilled, range.last);
        slots.reserve(unbilled.length() as usize);
        for stretch in state.daily_stretches(meter, unbilled) {
            let slot = slots_from(stretch.first);
            // The sub-meters' sums belong to the month, and not to this meter's reading period.
            let is_misaligned = self.is_gathered
                && read_at.is_some()
                && state.occupant(meter, stretch.first).is_some();
            let measured = state.measured_curve(meter.id, stretch, self.closing.register);
            let values = measured.zip(state.sub_metered(meter.id, stretch));

            let open = stretch
                .intervals()
                .zip(values)
                .map(|(at, (measured, downstream))| {
                    let downstream = if is_misaligned { 0 } else { downstream };
                    slot(at, measured.map_or(downstream, wide), measured, None)
                });
            slots.extend(
                open.filter(|slot| slot.point.is_some() || slot.is_actual || slot.known > 0),
            );
        }
        slots
    }

    /// The energy already billed under the fairness rules for a gap that extends into the first
    /// billing month.
    fn previously_billed_energy(
        &self,
        first: DeliveryInterval,
    ) -> Vec<(DeliveryInterval, RevisableEnergy)> {
        let Estimator { state, meter, .. } = *self;
        let open = state.billing.open();
        if state.billing.from() != Some(open) {
            return Vec::new();
        }

        let range = recent(IntervalRange::new(
            first.max(state.fair_from().unwrap_or(open)),
            open.minus(1),
        ));
        let occupied: Vec<_> = range
            .intervals()
            .filter_map(|at| Some((at, state.occupant(meter, at)?)))
            .collect();

        let advance = state.readings.estimates().advance(meter.id);
        let advance =
            advance.filter(|advance| advance.since.next() == first && advance.energy.0 > 0);
        let average =
            advance.map(|advance| Price(advance.value.div_euclid(wide(advance.energy)) as i64));
        let parts = spread(
            advance.map_or(0, |advance| wide(advance.energy)),
            &vec![1; occupied.len()],
        );

        let rows = occupied
            .into_iter()
            .zip(parts)
            .map(|((at, point), energy)| {
                let price = average.unwrap_or_else(|| state.grid_price(meter.kind, point, at));
                let payers = [Some((point, price)), None];
                (
                    at,
                    RevisableEnergy {
                        energy: narrow(energy),
                        known: WattHours::ZERO,
                        peak: None,
                        payers,
                    },
                )
            });
        rows.collect()
    }
}
