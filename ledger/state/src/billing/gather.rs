//! Gathers a hand-read meter's reading period into the month that bills it.
//!
//! The energy is estimated at its true times, and then spread over the month's intervals that have
//! the same payers and band. Settlement therefore prices it like any other energy of that month.

use super::forecast::rating;
use super::month::{MeterMonth, Share, Shares};
use super::periods::Payers;
use super::series::Slot;
use super::spread::{spread, spread_within};
use super::{DAY, RevisableEnergy, narrow, wide};
use crate::State;
use wattle_formats::metering::{BANDS, band_with_hours};
use wattle_formats::registration::Meter;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::units::WattHours;
use wattle_ordered::Map;

/// The month's intervals in which a meter has the same payers, by band.
type Targets = [Vec<DeliveryInterval>; BANDS];

impl State {
    /// Whether a meter's energy in the locked month comes from another period than that month.
    pub(super) fn is_gathered(&self, meter: &Meter) -> bool {
        let period = self.billing.meter_periods.get(&meter.id);
        period.zip(self.billing.locked_range()).is_some_and(
            |(period, IntervalRange { first, last, .. })| {
                let starts_earlier = || {
                    self.likely_lead(meter, IntervalRange::new(first, first)) > 0
                        && self.payers(meter, first) != self.payers(meter, last)
                };
                (period.first, period.last) != (first.max(meter.from), last) || starts_earlier()
            },
        )
    }

    /// Places a meter's unbilled slots in the month, and returns each payer's share of them.
    pub(super) fn gather(&mut self, result: &mut MeterMonth, month: IntervalRange) -> Shares {
        let meter = result.meter.clone();
        let targets = self.targets(&meter, month);

        let mut groups: Map<Payers, Vec<Slot>> = Map::new();
        let slots = std::mem::take(&mut result.unplaced);
        let span = |range: IntervalRange, it: &Slot| range.span(IntervalRange::new(it.at, it.at));
        let history = self.payer_history(&meter, slots.iter().fold(month, span));
        let is_occupied = self.occupant(&meter, month.first).is_some();
        for slot in slots {
            let payers = history.at(if is_occupied && is_inherited(&slot, month.first) {
                month.first
            } else {
                slot.at
            });
            if targets.contains_key(&payers) {
                groups.entry(payers).or_default().push(slot);
            } else {
                self.leave_to_true_up(result, slot);
            }
        }

        // Two weeks of energy may have to fit into a leaver's two days.
        let density = groups.iter().map(|(payers, slots)| {
            let room: usize = targets[payers].iter().map(Vec::len).sum();
            let span = IntervalRange::new(slots[0].at, slots[slots.len() - 1].at);
            (slots.len() + self.likely_lead(&meter, span) as usize).div_ceil(room)
        });
        result.meter.rated_w = meter
            .rated_w
            .saturating_mul(density.max().unwrap_or(1) as u32);

        let mut shares = Shares::new();
        for (payers, slots) in groups.iter() {
            self.place(result, *payers, slots, &targets[payers], month.first);
            add_shares(&mut shares, *payers, slots);
        }
        self.note_period_lengths(&meter, &shares);
        shares
    }

    /// A meter that now reports intervals has no targets, because its curve must stay as measured.
    fn targets(&self, meter: &Meter, month: IntervalRange) -> Map<Payers, Targets> {
        let mut targets: Map<Payers, Targets> = Map::new();
        if self.is_gathered(meter) {
            for stretch in self.stretches(
                meter,
                IntervalRange::new(month.first.max(meter.from), month.last),
            ) {
                let own = targets
                    .entry(self.payers(meter, stretch.first))
                    .or_default();
                let bands = self.weights_and_bands(meter, stretch);
                for (at, (_, band)) in stretch.intervals().zip(bands) {
                    own[band].push(at);
                }
            }
        }
        targets
    }

    /// Treats a slot as billed at zero, so that a true-up charges it once a register proves it.
    fn leave_to_true_up(&self, result: &mut MeterMonth, mut slot: Slot) {
        let meters = [
            Some(&result.meter),
            self.parent_meter(&result.meter, slot.at),
        ];
        let payers = meters.map(|meter| {
            let point = self.occupant(meter?, slot.at)?;
            let kind = self.priced_kind(meter?.kind, &self.meters_from(point, slot.at));
            Some((point, self.grid_price(kind, point, slot.at)))
        });

        slot.energy *= i128::from(slot.read_at.is_some());
        slot.billed = Some(RevisableEnergy {
            energy: WattHours::ZERO,
            known: narrow(slot.known),
            peak: slot.peak,
            payers,
        });
        result.keep(slot);
    }

    /// Spreads the slots of some payers over their intervals, band by band.
    fn place(
        &mut self,
        result: &mut MeterMonth,
        payers: Payers,
        slots: &[Slot],
        targets: &Targets,
        first: DeliveryInterval,
    ) {
        let has_hours = targets.each_ref().map(|target| !target.is_empty());
        let mut totals = [0; BANDS];
        for slot in slots {
            let band = band_with_hours(slot.band, has_hours);
            totals[band] += slot.energy;

            let own = &targets[band];
            if band != slot.band {
                self.reprice(&result.meter, payers, slot, own[own.len() - 1]);
            }
            let same_time = || own.iter().find(|at| at.0 % DAY == slot.at.0 % DAY);
            let mut placed = *slot;
            placed.priced_at = if slot.at < first {
                *same_time().unwrap_or(&own[0])
            } else {
                slot.at
            };
            result.keep(placed);
        }

        for (total, own) in totals.into_iter().zip(targets) {
            for (at, energy) in own.iter().zip(self.shape(&result.meter, total, own)) {
                result.values[(at.0 - first.0) as usize].energy = narrow(energy);
            }
        }
    }

    /// Gives each interval its sub-meters' energy, and spreads the rest of a total by the profile.
    fn shape(&self, meter: &Meter, total: i128, targets: &[DeliveryInterval]) -> Vec<i128> {
        let Some(range) = targets.first().copied().zip(targets.last().copied()) else {
            return Vec::new();
        };
        let places = || targets.iter().map(|at| (at.0 - range.0.0) as usize);

        let sub_metered = Vec::from_iter(self.sub_metered(meter.id, range.into()));
        let floors = Vec::from_iter(places().map(|place| sub_metered[place]));
        let rest = total - floors.iter().sum::<i128>();
        if rest <= 0 {
            return spread(total, &floors);
        }

        let profile = self.weights_and_bands(meter, range.into());
        let weights = places().map(|place| profile[place].0.into());
        let limits = floors.iter().map(|floor| (rating(meter) - floor).max(0));
        let parts = spread_within(
            wide(narrow(rest)),
            &Vec::from_iter(weights),
            &Vec::from_iter(limits),
        );
        parts
            .into_iter()
            .zip(floors)
            .map(|(part, floor)| part + floor)
            .collect()
    }

    /// Notes how long each occupant drew energy through the meter, for its mean demand.
    fn note_period_lengths(&mut self, meter: &Meter, shares: &Shares) {
        for (&(is_deducted, point), share) in shares.iter() {
            let length = share.estimated + self.likely_lead(meter, share.range) as u32;
            if !is_deducted
                && self.import_sign(meter, point) > 0
                && let Some(row) = self.billing.periodic_points.get_mut(&point)
            {
                row.intervals = row.intervals.max(length);
            }
        }
    }
}

/// A change of tenant in a closed month can be recorded only from the next month's start. So the
/// payers of that start take the unbilled days, unless a reading separates them.
fn is_inherited(slot: &Slot, first: DeliveryInterval) -> bool {
    slot.at < first && slot.point.is_some() && slot.read_at.is_none_or(|at| at >= first.plus(DAY))
}

fn add_shares(shares: &mut Shares, payers: Payers, slots: &[Slot]) {
    let own = payers.occupant.map(|point| (false, point));
    let parent = payers.parent.map(|(_, point)| (true, point));
    for key in own.into_iter().chain(parent) {
        for slot in slots {
            Share::add(shares, key, slot.at, slot.energy, false);
        }
    }
}
