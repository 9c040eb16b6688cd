//! Compares figures of unequal periods: hand readings follow the reading day, whereas the utility
//! and interval meters follow the calendar.

use super::super::Period;
use super::ClosedMonth;
use crate::billing::UtilityBill;
use crate::books::{
    Check, CheckCode, CheckOutcome, EnergyBalance, GridSource, LIMITS, ReadingPeriod,
};
use crate::registration::MeterKind;
use std::ops::RangeInclusive;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

/// The days that only one of two periods has may differ from the others by this percentage.
const UNSHARED_DAYS_PERCENT: i128 = 33;

/// The readings of one round are taken within this many intervals.
const ROUND_SPREAD: i128 = 4 * DeliveryInterval::PER_DAY as i128;

/// The pairs of figures that cannot be compared.
pub(super) struct UnequalPeriods {
    pub(super) main_and_utility: bool,
    pub(super) bills_and_utility: bool,
    pub(super) bills_and_main: bool,
}

/// The larger of the distances between two periods' starts and between their ends.
fn distance(one: Period, other: Period) -> u64 {
    one.0.0.abs_diff(other.0.0).max(one.1.0.abs_diff(other.1.0))
}

impl ClosedMonth<'_> {
    pub(super) fn reading_period(&self) -> Option<ReadingPeriod> {
        self.all.inputs.reading_periods.0.get(&self.month).copied()
    }

    /// What the interval meters used in the reading period beyond what their bills show.
    pub(super) fn interval_difference(&self) -> i128 {
        let period = self
            .reading_period()
            .filter(|_| self.close.sums.main_meter.is_some());
        period
            .and_then(|it| it.interval_difference)
            .map_or(0, |it| it.0.into())
    }

    /// Roughly what the hand-read tenants were billed for days that the main meter's period lacks,
    /// less what they used on its days that their bills lack. A late reading or a move causes this.
    pub(super) fn use_outside_main_period(&self) -> i128 {
        let Some(main) = self.reading_period().and_then(|it| it.main) else {
            return 0;
        };
        let month = self.close.sums.period;
        // A larger distance is a vacancy, and an interval meter's month is accounted for already.
        let overhang = |later: DeliveryInterval, earlier: DeliveryInterval| {
            let intervals = i128::from(later.0) - i128::from(earlier.0);
            intervals * i128::from(intervals >= -ROUND_SPREAD)
        };

        let rows = self.accounts.iter().flat_map(|(_, it)| &it.meters);
        let counted = rows.filter(|it| {
            it.period != month && matches!(it.kind, MeterKind::Load | MeterKind::Import)
        });
        let parts = counted.map(|row| {
            let (first, last) = row.period;
            let length = i128::from(last.0.saturating_sub(first.0)) + 1;
            let outside = (overhang(main.0, first) + overhang(last, main.1)).clamp(-length, length);
            let sign = if row.is_deducted { -1 } else { 1 };
            sign * i128::from(row.energy.0).saturating_mul(outside) / length
        });
        parts.sum()
    }

    /// How many intervals before its start a meter's period may really have begun.
    pub(super) fn lead(&self, read: Period) -> u64 {
        self.reading_period()
            .map_or(0, |it| it.lead_of(read, self.close.sums.period))
    }

    /// The import on a utility bill that agrees with the main meter's.
    pub(super) fn usual_import(
        &self,
        metered: WattHours,
        bill: &UtilityBill,
    ) -> RangeInclusive<i128> {
        let month = self.close.sums.period;
        let period = self
            .reading_period()
            .filter(|_| self.close.sums.main_meter.is_some());
        let period = period.unwrap_or_default();
        let unshared = i128::from(distance(period.main.unwrap_or(month), month));
        let length = i128::from(month.1.0.saturating_sub(month.0.0)) + 1;
        let percent = LIMITS.utility_energy_percent + UNSHARED_DAYS_PERCENT * unshared / length;

        // The opening register was read either on the reading day or when the month began.
        let [low, high] = [period, ReadingPeriod { lead: 0, ..period }]
            .map(|it| LIMITS.tolerance_range(it.prorated(metered, month), bill, percent));
        *low.start()..=*high.end()
    }

    fn unequal_periods(&self) -> UnequalPeriods {
        let moved = self.moved_periods();
        let Some(period) = self.reading_period() else {
            return moved;
        };

        let month = self.close.sums.period;
        let is_shifted = distance(period.tenants, month) >= DeliveryInterval::PER_DAY;
        UnequalPeriods {
            main_and_utility: moved.main_and_utility && period.main == Some(month),
            bills_and_utility: is_shifted || moved.bills_and_utility,
            bills_and_main: period.interval_difference.is_none()
                || moved.bills_and_main && !is_shifted,
        }
    }

    pub(super) fn skip_checks_of_unequal_periods(
        &self,
        energy: &EnergyBalance,
        checks: &mut [Check],
    ) {
        let unequal = self.unequal_periods();
        let is_main_read = energy.source == Some(GridSource::MainMeter);
        for check in checks {
            let is_unequal = match check.code {
                CheckCode::UtilityEnergy => unequal.main_and_utility,
                CheckCode::Losses | CheckCode::Exports => {
                    unequal.bills_and_main || unequal.bills_and_utility && !is_main_read
                }
                CheckCode::Margin => unequal.bills_and_utility,
                _ => false,
            };
            if is_unequal {
                check.outcome = CheckOutcome::NotChecked;
            }
        }
    }
}
