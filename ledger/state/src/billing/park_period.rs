//! The reading period of the park as a whole, over which its losses are measured.

use super::setup::direction;
use super::{DAY, PeriodEnd, narrow, wide};
use crate::State;
use wattle_formats::books::ReadingPeriod;
use wattle_formats::registration::{Meter, MeterKind};
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::units::WattHours;

impl State {
    /// What the main meters of one kind counted for an unclosed month, if registers give both ends.
    pub fn main_total(
        &self,
        kind: MeterKind,
        month: (DeliveryInterval, DeliveryInterval),
    ) -> Option<WattHours> {
        let month = IntervalRange::from(month);
        let boundary = self.registry.boundary();
        boundary.iter().next()?;

        let mut sum = 0;
        for main in boundary.iter().filter(|main| main.kind == kind) {
            let period = self.main_period(&self.registry.device(main.id)?, month);
            sum += self
                .readings
                .total(main.id, period.unwrap_or(month).into())?;
        }
        i64::try_from(sum).ok().map(WattHours)
    }

    /// The period of a hand-read main meter that the park had throughout the month.
    fn main_period(&self, main: &Meter, month: IntervalRange) -> Option<IntervalRange> {
        if main.from > month.first {
            return None;
        }
        let period = self.meter_period(main, month.into())?;
        Some(IntervalRange::new(period.first, period.last))
    }

    /// What a month's hand readings cover. `None` without a reading rule or a hand-read meter.
    pub fn reading_period(
        &self,
        month: (DeliveryInterval, DeliveryInterval),
    ) -> Option<ReadingPeriod> {
        let month = IntervalRange::from(month);
        let rule = self.billing.reading_rule(month.first)?;
        if month.first < self.billing.first_unlocked() {
            return self
                .billing
                .reading_periods
                .get(&self.month_of(month.first))
                .copied();
        }

        let mut tenants = Vec::new();
        let mut interval_meters = Vec::new();
        for meter in self.devices().filter(|meter| meter.from <= month.last) {
            match self.meter_period(&meter, month.into()) {
                Some(own) => tenants.extend(self.payers(&meter, month.last).occupant.map(|_| own)),
                None => interval_meters.push(meter),
            }
        }
        let mut imports = self
            .registry
            .boundary()
            .iter()
            .filter(|main| main.kind == MeterKind::Import);
        let main =
            imports.find_map(|main| self.main_period(&self.registry.device(main.id)?, month));
        if tenants.is_empty() && main.is_none() {
            return None;
        }

        let mut period = ReadingPeriod {
            day: rule.day,
            previous_day: self.billing.opening_rule(month.first)?.day,
            tenants: (
                median(tenants.iter().map(|tenant| tenant.first)).unwrap_or(month.first),
                median(tenants.iter().map(|tenant| tenant.last)).unwrap_or(month.last),
            ),
            ..ReadingPeriod::default()
        };
        if let Some(main) = main
            && self.main_total(MeterKind::Import, month.into()).is_some()
        {
            period.main = Some(main.into());
        }
        period.lead = self.month_lead(month.first);

        // While a round is under way, its forecasts say nothing about losses.
        let is_under_way = !self.is_month_start(month.last.next())
            && period.main.is_some_and(|main| main.1 != month.last)
            && tenants
                .iter()
                .any(|tenant| tenant.end != PeriodEnd::Reading);
        if !is_under_way {
            period.interval_difference = self.interval_difference(&interval_meters, &period, month);
        }
        Some(period)
    }

    /// What some meters add to the park's net use if they are summed over its reading period.
    fn interval_difference(
        &self,
        meters: &[Meter],
        period: &ReadingPeriod,
        month: IntervalRange,
    ) -> Option<WattHours> {
        let read = IntervalRange::from(period.main.unwrap_or(period.tenants));
        let mut sum = 0;
        for meter in meters {
            let ends = [month.first, month.last, read.first, read.last];
            let occupant = ends
                .into_iter()
                .find_map(|at| self.payers(meter, at).occupant);
            let sign = match occupant {
                _ if self.registry.boundary().get(meter.id).is_some() => -direction(meter),
                Some(point) if self.payers(meter, month.last).parent.is_none() => {
                    self.import_sign(meter, point)
                }
                _ => 0,
            };
            if sign == 0 {
                continue;
            }
            if period.lead_of(read.into(), month.into()) > 0 {
                return None;
            }

            let earlier = self.energy_between(meter, read.first.minus(1), month.first.minus(1))?;
            let later = self.energy_between(meter, month.last, read.last)?;
            sum += sign * (earlier + later);
        }
        Some(narrow(sum))
    }

    /// A meter's energy from the end of one interval to that of another, which may be earlier.
    /// Less than a day that was not measured counts as nothing.
    fn energy_between(
        &self,
        meter: &Meter,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Option<i128> {
        let [low, high] = [from.min(to), from.max(to)].map(|at| at.max(meter.from.minus(1)));
        let register = |at: DeliveryInterval| {
            self.readings
                .earlier(meter.id, at.next())
                .next()
                .filter(|reading| at < reading.0.plus(DAY))
        };
        let is_vacant =
            |at| self.registry.meters().contains(&meter.id) && self.occupant(meter, at).is_none();
        let measured = |at| {
            self.measured(meter.id, at)
                .map(wide)
                .or(is_vacant(at).then_some(0))
        };

        let energy = IntervalRange::new(low.next(), high)
            .intervals()
            .map(measured)
            .sum::<Option<i128>>()
            .or_else(|| Some(self.advance_between(meter.id, register(low)?, register(high)?)))
            .or((high < low.plus(DAY)).then_some(0))?;
        Some(if from <= to { energy } else { -energy })
    }
}

/// The later of the two middle values, if their number is even.
fn median(values: impl Iterator<Item = DeliveryInterval>) -> Option<DeliveryInterval> {
    let mut values = Vec::from_iter(values);
    values.sort_unstable();
    values.get(values.len() / 2).copied()
}
