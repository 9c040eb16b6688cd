//! Compares each meter and tenant with earlier months.

use super::super::account::{AccountMonth, BilledPeriod};
use super::ClosedMonth;
use crate::books::{Check, CheckCode, CheckOutcome, LIMITS, ListedChange, MissingInput};
use crate::registration::{MeterKind, ParticipantId, Ratio};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use wattle_market::interval::{DeliveryInterval, IntervalRange};

/// Watt-hours per day, and whether the period is too short or too uncertain to be typical.
#[derive(Debug, Clone, Copy)]
struct DailyUse {
    energy: i128,
    is_short: bool,
}

fn own_meters(account: &AccountMonth) -> impl Iterator<Item = &BilledPeriod> {
    account.meters.iter().filter(|row| !row.is_deducted)
}

impl ClosedMonth<'_> {
    fn account(&self, participant: ParticipantId) -> Option<&AccountMonth> {
        self.all.books.accounts.get(&(participant, self.month))
    }

    fn per_day(&self, energy: i128, period: IntervalRange) -> DailyUse {
        let day = i128::from(DeliveryInterval::PER_DAY);
        let lead = i128::from(self.lead(period));
        let length = match lead {
            0 => self.with_lead(period).length(),
            _ => period.length() + lead,
        };
        DailyUse {
            energy: energy * day / length,
            is_short: lead > 0 || period.length() < day * i128::from(LIMITS.short_period_days),
        }
    }

    pub(super) fn history(&self) -> impl Iterator<Item = ClosedMonth<'_>> {
        (1..=LIMITS.history_months).filter_map(|months| self.earlier(months))
    }

    pub(super) fn ratio_checks(&self) -> Vec<Check> {
        let code = CheckCode::Ratio;
        let thousandths = |ratio: Ratio| {
            i128::from(ratio.numerator) * 1_000 / i128::from(ratio.denominator.max(1))
        };
        let Some(previous) = self.earlier(1).filter(|month| month.is_itemized()) else {
            return vec![Check::missing_input(code, self.lacks_history())];
        };
        let before = previous.accounts.iter().flat_map(|(_, it)| own_meters(it));
        let before: BTreeMap<_, _> = before
            .map(|row| (row.meter, thousandths(row.ratio)))
            .collect();
        let mut changes = Vec::new();
        for (participant, account) in self.accounts {
            for row in own_meters(account) {
                let now = thousandths(row.ratio);
                if let Some(&old) = before
                    .get(&row.meter)
                    .filter(|old| **old != now && !self.is_replaced(row))
                {
                    changes.push(
                        Check::compare(code, now, old..=old)
                            .with_subject(*participant, Some(row.meter)),
                    );
                }
            }
        }
        if changes.is_empty() {
            changes.push(Check::passed(code));
        }
        changes
    }

    /// Whether a new device was recorded in a meter's period. The listed changes show that.
    fn is_replaced(&self, row: &BilledPeriod) -> bool {
        self.all.books.history.listed.iter().any(|change| {
            matches!(change, ListedChange::MeterReplacement { meter, interval, .. }
                if *meter == row.meter && row.period.contains(*interval))
        })
    }

    fn lacks_history(&self) -> MissingInput {
        if self.is_itemized() {
            MissingInput::PreviousMonth
        } else {
            MissingInput::BillingRules
        }
    }

    fn daily_use(&self, participant: ParticipantId) -> Option<Result<DailyUse, MissingInput>> {
        let account = self.account(participant)?;
        let restated = self.all.restated(participant, self.month);
        let consuming = own_meters(account)
            .filter(|row| matches!(row.kind, MeterKind::Load | MeterKind::Import));
        let period = consuming
            .map(|row| row.period)
            .reduce(IntervalRange::span)?;

        // An export that was not read is unknown, even if its estimate is zero.
        let is_unread = |row: &BilledPeriod| !self.has_total(participant, row);
        let may_export = own_meters(account)
            .any(|row| row.kind == MeterKind::Export && (row.energy.0 > 0 || is_unread(row)));
        Some(if restated.is_withheld {
            Err(MissingInput::Restatement)
        } else if may_export && own_meters(account).any(is_unread) {
            Err(MissingInput::WholeMonth)
        } else {
            Ok(self.per_day(account.used() + restated.used, period))
        })
    }

    /// The range of some earlier months, widened by a fraction at both ends.
    fn range(
        &self,
        earlier: &[DailyUse],
        (numerator, denominator): (i128, i128),
    ) -> RangeInclusive<i128> {
        let energies = earlier.iter().map(|usage| usage.energy);
        let lowest = energies.clone().min().unwrap_or(0);
        let highest = energies.max().unwrap_or(0);
        let percent = if self.month.0 % 12 < 2 {
            LIMITS.festival_percent
        } else {
            100
        };
        let low = if lowest < LIMITS.negligible_use_wh {
            0
        } else {
            lowest * denominator / numerator
        };
        low * percent / 100..=(highest * numerator / denominator).max(LIMITS.negligible_use_wh)
    }

    pub(super) fn use_checks(&self) -> Vec<Check> {
        let code = CheckCode::TenantUse;
        if !self.is_itemized() {
            return vec![Check::missing_input(code, MissingInput::BillingRules)];
        }

        let mut checks = Vec::new();
        let mut moderate = Vec::new();
        for &(participant, account) in self.accounts {
            let Some(now) = self.daily_use(participant) else {
                continue;
            };

            let earlier = self
                .history()
                .filter_map(|month| month.daily_use(participant)?.ok());
            let earlier: Vec<DailyUse> = earlier.collect();
            let check = match now {
                Err(input) => Check::missing_input(code, input),
                Ok(_) if earlier.is_empty() => {
                    Check::missing_input(code, MissingInput::PreviousMonth)
                }
                Ok(now) if now.is_short || earlier.iter().all(|usage| usage.is_short) => {
                    let wide = self.range(&earlier, (LIMITS.short_period_use_factor, 1));
                    Check::compare(code, now.energy, wide)
                }
                Ok(DailyUse { energy, .. }) => {
                    let usual = self.range(&earlier, LIMITS.usual_use_factor);
                    let plausible = self.range(&earlier, (LIMITS.extreme_use_factor, 1));
                    if !usual.contains(&energy) && plausible.contains(&energy) {
                        moderate.push((Reverse(distance(energy, &usual)), checks.len()));
                    }
                    Check::compare(code, energy, usual)
                }
            };

            let is_flagged = check.outcome == CheckOutcome::Failed;
            checks.push(check.with_subject(participant, None));
            if !is_flagged {
                checks.extend(self.meter_failures(participant, account));
            }
        }

        // Hot weather changes many tenants' use moderately. Only the largest of these deviations
        // fail, so that they do not hide real mistakes.
        moderate.sort_unstable();
        for (_, index) in moderate.into_iter().skip(LIMITS.furthest_tenants) {
            checks[index].outcome = CheckOutcome::Passed;
        }
        checks
    }

    /// A fault of one small meter disappears in the total of a tenant who has several.
    fn meter_failures(&self, participant: ParticipantId, account: &AccountMonth) -> Vec<Check> {
        let daily = |month: &ClosedMonth<'_>, row: &BilledPeriod| {
            month.per_day(row.energy.0.into(), row.period)
        };
        // A note names no meter, so a corrected month says nothing about single meters.
        let is_corrected =
            |month: &ClosedMonth<'_>| self.all.restated(participant, month.month).has_energy_notes;
        let loads: Vec<_> = own_meters(account)
            .filter(|row| row.kind == MeterKind::Load)
            .collect();
        if loads.len() < 2 || is_corrected(self) {
            return Vec::new();
        }
        let failure = |row: &BilledPeriod| {
            let earlier = self
                .history()
                .filter(|month| !is_corrected(month))
                .filter_map(|month| {
                    own_meters(month.account(participant)?)
                        .find(|same| same.meter == row.meter)
                        .map(|same| daily(&month, same))
                });
            let earlier = Some(earlier.collect::<Vec<_>>()).filter(|values| !values.is_empty())?;
            let wide = self.range(&earlier, (LIMITS.short_period_use_factor, 1));
            let check = Check::compare(CheckCode::TenantUse, daily(self, row).energy, wide);
            (check.outcome == CheckOutcome::Failed)
                .then(|| check.with_subject(participant, Some(row.meter)))
        };
        loads.into_iter().filter_map(failure).collect()
    }
}

/// The factor by which a value is outside a range, in thousandths.
fn distance(value: i128, range: &RangeInclusive<i128>) -> i128 {
    (value * 1_000 / range.end().max(&1)).max(range.start() * 1_000 / value.max(1))
}
