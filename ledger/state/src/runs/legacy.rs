//! Parks without the billing rules: settles the gaps in a month's readings at the start of its
//! final settlement (rules.md, section 24).
//!
//! The month's readings are closed by then. Estimates are stored for the whole month at once, so
//! that a reading for the next month cannot change them while final settlement is in progress.

use crate::journal::{AccountId, JournalEntry};
use crate::readings::Estimator;
use crate::readings::Metered;
use crate::readings::estimates::{Advance, Estimated, MonthGaps};
use crate::rules::Rules;
use crate::{Facts, State};
use wattle_formats::derived::Fact;
use wattle_formats::registration::{Meter, MeterId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Money, Price, WattHours};

/// The longest period that one excused gap may cover: 31 days.
const EXCUSE_INTERVALS_MAX: u64 = 31 * DeliveryInterval::PER_DAY;

impl State {
    /// The first and last interval under the fairness rules in the month being finally settled.
    fn fair_month(
        &self,
        interval: DeliveryInterval,
    ) -> Option<(DeliveryInterval, DeliveryInterval)> {
        if !self.is_fair(interval) {
            return None;
        }
        let from = self.fair_from()?;
        let first = self.runs.course()?.month.max(from);
        let last = interval.last_of_month(self.registry.utc_offset_minutes());
        let last = self
            .billing
            .from()
            .map_or(last, |billing| last.min(billing.minus(1)));
        (!self.rules_at(interval).is_billing()).then_some((first, last))
    }

    /// Settles a month's gaps if `interval` is the first fair interval of its final settlement.
    pub(crate) fn settle_gaps(&mut self, interval: DeliveryInterval, facts: &mut Facts) {
        let Some((first, last)) = self.fair_month(interval) else {
            return;
        };
        if interval != first {
            return;
        }
        let meters = self.registry.meters().iter();
        let meters = meters.filter(|(_, meter)| meter.from <= last);
        let meters: Vec<Meter> = meters.map(|(_, meter)| meter.clone()).collect();
        for meter in &meters {
            let gaps = self.month_gaps(meter, (first, last));
            if gaps.excess > WattHours::ZERO {
                self.repay(meter, gaps.excess, last, facts);
            }
            let advance = self.advance(meter, &gaps, last);
            self.readings.keep_month(meter.id, &gaps, advance);
        }
        self.readings.settle_until(last);
    }

    /// Estimates one meter's gaps from the readings recorded so far.
    fn month_gaps(&self, meter: &Meter, range: (DeliveryInterval, DeliveryInterval)) -> MonthGaps {
        let Some(from) = self.fair_from() else {
            return MonthGaps::default();
        };
        let estimator = Estimator {
            readings: &self.readings,
            meter,
            from,
        };
        estimator.month(range, |interval| self.price_of(meter, interval))
    }

    /// The grid price that a meter's point pays or receives for its kind of energy in an interval,
    /// or `None` if the point takes no part.
    fn price_of(&self, meter: &Meter, interval: DeliveryInterval) -> Option<Price> {
        let point = self.registry.tenancy().point_of(meter, interval);
        self.pins
            .point(interval, point)
            .and(self.pins.park(interval))?;
        Some(self.grid_price(meter.kind, point, interval))
    }

    /// The energy billed so far, including in earlier months, for a gap that is open at month end.
    fn advance(&self, meter: &Meter, gaps: &MonthGaps, last: DeliveryInterval) -> Option<Advance> {
        let (since, register) = gaps.open?;
        let earlier = self.readings.estimates().advance(meter.id);
        let earlier = earlier.filter(|advance| advance.since == since);
        let mut energy = earlier.map_or(0, |advance| advance.energy.0);
        let mut value = earlier.map_or(0, |advance| advance.value);
        for (interval, counted) in gaps.energies.iter().filter(|(at, _)| *at > since) {
            energy += counted.0;
            let price = self.price_of(meter, *interval).unwrap_or(Price::ZERO);
            value += i128::from(counted.0) * i128::from(price.0);
        }
        Some(Advance {
            since,
            register,
            energy: WattHours(energy),
            value,
            point: self.registry.tenancy().point_of(meter, last),
        })
    }

    /// Reverses what closed months billed beyond the actual register, at the average billed price.
    /// Posts nothing if the amount overflows 64 bits.
    fn repay(
        &mut self,
        meter: &Meter,
        energy: WattHours,
        last: DeliveryInterval,
        facts: &mut Facts,
    ) {
        let Some(advance) = self.readings.estimates().advance(meter.id).copied() else {
            return;
        };
        let price = advance
            .value
            .div_euclid(i128::from(advance.energy.0.max(1)));
        let sign = if meter.kind.is_credit() { -1 } else { 1 };
        let amount = i64::try_from(sign * i128::from(energy.0) * price);
        let (Ok(amount), Ok(price)) = (amount, i64::try_from(price)) else {
            return;
        };
        let amount = Money(amount);
        let price = Price(price);
        let participant = self.point(advance.point).participant;
        let to = AccountId::Participant(participant);
        let entry = JournalEntry::transfer(AccountId::Grid, to, amount);
        if self.accounts.post(&entry).is_err() {
            return;
        }
        self.count_repaid(last, participant, amount);
        let fact = Fact::EstimateRepaid {
            meter: meter.id,
            since: advance.since.next(),
            last,
            energy,
            price,
            amount,
        };
        facts.push((Some(participant), fact));
    }

    /// Records the registrar's declaration that missing readings are not the tenant's fault.
    pub(crate) fn excuse_gap(
        &mut self,
        meter: MeterId,
        from: DeliveryInterval,
        until: DeliveryInterval,
        reason: &str,
    ) -> Result<(), Rejection> {
        if !self.registry.meters().contains(&meter) {
            return Err(Rejection::UnknownMeter);
        }
        self.fairness.check_text(reason)?;
        let length = until.0.checked_sub(from.0).filter(|length| *length > 0);
        let is_short = length.is_some_and(|length| length <= EXCUSE_INTERVALS_MAX);
        if !is_short || self.rules_at(from) != Rules::Fairness {
            return Err(Rejection::ExcuseInvalid);
        }
        if until > DeliveryInterval::containing(self.clock().time) {
            return Err(Rejection::ReadingFromFuture);
        }
        if self.is_past_last_run(from) {
            return Err(Rejection::AfterFinal);
        }
        self.readings.record_excused_gap(meter, (from, until));
        Ok(())
    }

    /// The basis of an estimate, or `None` if the interval is not fair or has actual readings.
    pub fn estimated(&self, meter: &Meter, interval: DeliveryInterval) -> Option<Estimated> {
        if !self.is_fair(interval) {
            return None;
        }
        let estimator = Estimator {
            readings: &self.readings,
            meter,
            from: self.fair_from()?,
        };
        estimator.basis(interval)
    }

    /// A meter's energy in an interval's final settlement, projected if that has not begun.
    pub fn energy_in_final_run(&self, meter: &Meter, interval: DeliveryInterval) -> Metered {
        let now = self.energies(interval).of(meter);
        let is_settled = self.readings.estimates().covers(interval);
        match self.fair_month(interval) {
            Some(range) if !is_settled && !now.actual => {
                let gaps = self.month_gaps(meter, range);
                let energy = gaps.energies.iter().find(|(at, _)| *at == interval);
                Metered {
                    energy: energy.map_or(WattHours::ZERO, |(_, energy)| *energy),
                    actual: false,
                }
            }
            _ => now,
        }
    }
}
