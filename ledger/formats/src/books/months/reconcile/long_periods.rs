//! The utility's price for a reading period that reaches far into a neighboring month.

use super::super::account::{AccountMonth, BilledPeriod};
use super::ClosedMonth;
use super::periods::DAY;
use crate::books::{OverchargeObstacle, average_price};
use crate::registration::{MeterId, MeterKind};
use std::collections::BTreeMap;
use wattle_market::interval::{IntervalRange, LocalMonth};

/// A period is unusually long if it exceeds its month by more than this.
const USUAL_EXCESS: i128 = 7 * DAY;

impl ClosedMonth<'_> {
    /// The utility's average price over the days of a tenant's bill, if one of its periods is
    /// unusually long and that price is below the month's.
    pub(super) fn long_period_price(
        &self,
        account: &AccountMonth,
    ) -> Result<Option<i128>, OverchargeObstacle> {
        let Some(price) = self.utility_price() else {
            return Ok(None);
        };

        let is_purchase = |row: &&BilledPeriod| {
            !row.is_deducted && matches!(row.kind, MeterKind::Load | MeterKind::Import)
        };
        let mut meters = BTreeMap::<MeterId, BilledPeriod>::new();
        for row in account.meters.iter().filter(is_purchase) {
            let join = |all: &mut BilledPeriod| {
                all.period = all.period.span(row.period);
                all.energy.0 = all.energy.0.saturating_add(row.energy.0);
                all.is_read &= row.is_read;
            };
            meters.entry(row.meter).and_modify(join).or_insert(*row);
        }

        let mut cost = 0_i128;
        let mut energy = 0;
        for meter in meters.values() {
            let own = if self.is_long(meter) {
                self.price_over(meter.period)
                    .ok_or(OverchargeObstacle::LongPeriod)?
            } else {
                price
            };
            cost = cost.saturating_add(own.saturating_mul(meter.energy.0.into()));
            energy += i128::from(meter.energy.0);
        }
        Ok(average_price(cost, energy).filter(|average| *average < price))
    }

    /// A missed reading moves one end of a period to the month's, which hides no price.
    fn is_long(&self, meter: &BilledPeriod) -> bool {
        let month = IntervalRange::of_month(self.month, self.all.inputs.utc_offset_minutes);
        let usual_shift = self
            .reading_period()
            .map_or(0, |reading| match reading.lead {
                0 => i128::from(reading.day) * DAY,
                lead => lead.into(),
            });
        let allowed = USUAL_EXCESS + usual_shift * i128::from(!meter.is_read);
        meter.period.length() > month.length() + allowed
    }

    /// Each month's price counts by its days in the period, and by the park's import on such a day.
    /// `None` if one of those months has no utility bill yet.
    fn price_over(&self, period: IntervalRange) -> Option<i128> {
        let mut cost = 0_i128;
        let mut energy = 0;

        for month in (self.month.0.saturating_sub(1)..=self.month.0 + 1).map(LocalMonth) {
            let days = period.overlap(IntervalRange::of_month(
                month,
                self.all.inputs.utc_offset_minutes,
            ));
            if days < DAY {
                continue;
            }
            let own = self.all.month(month)?;
            let imported = i128::from(own.close.utility_bill.as_ref()?.imported.0);
            let weight = imported * days / own.period().length().max(1);
            cost = cost.saturating_add(weight.saturating_mul(own.utility_price()?));
            energy += weight;
        }
        average_price(cost, energy)
    }
}
