//! Compares figures of unequal periods: hand readings follow the reading day, whereas the utility
//! and interval meters follow the calendar.

use super::super::account::BilledPeriod;
use super::ClosedMonth;
use crate::books::{
    Check, CheckCode, CheckOutcome, EnergyBalance, GridSource, HandReadMeters, LIMITS,
    ReadingPeriod,
};
use crate::registration::{MeterId, ParticipantId};
use std::collections::{BTreeMap, BTreeSet};
use wattle_market::interval::{DeliveryInterval, IntervalRange};

pub(super) const DAY: i128 = DeliveryInterval::PER_DAY as i128;

/// The readings of one round are taken within this many intervals.
pub(super) const ROUND_SPREAD: i128 = 4 * DAY;

/// The opening registers are at most this many intervals older than the park.
const LEAD_MAX: u64 = 31 * DeliveryInterval::PER_DAY;

/// The pairs of figures that cannot be compared.
pub(super) struct UnequalPeriods {
    pub(super) main_and_utility: bool,
    pub(super) bills_and_utility: bool,
    pub(super) bills_and_main: bool,
}

/// How the hand-read bills extend beyond one end of a period, with each meter's energy spread
/// evenly over its own period.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Overhang {
    /// The net use that is billed for days beyond that end, less that of the days before it which
    /// the bills lack.
    pub(super) net_use: i128,
    /// All energy of those days, without signs.
    unshared: i128,
    /// The daily energy of all hand-read meters, without signs.
    daily: i128,
}

impl Overhang {
    /// Whether the meters, weighted by their energy, were read within so many intervals of the end.
    pub(super) fn is_within(&self, intervals: i128) -> bool {
        self.unshared.saturating_mul(DAY) <= self.daily.saturating_mul(intervals)
    }
}

impl ClosedMonth<'_> {
    pub(super) fn reading_period(&self) -> Option<ReadingPeriod> {
        let period = *self.all.inputs.restored.periods.get(&self.month)?;
        let lead = if period.lead > 0 && self.is_first_period() {
            self.opening_lead(period)
        } else {
            period.lead
        };
        Some(ReadingPeriod { lead, ..period })
    }

    fn is_first_period(&self) -> bool {
        self.hand_read_meters()
            .is_some_and(|meters| meters.is_first_period)
    }

    pub(super) fn has_assumed_opening(&self) -> bool {
        let is_stated = self.all.books.supplement.opening_date.is_some();
        self.reading_period().is_some() && self.is_first_period() && !is_stated
    }

    /// How long before the month the opening registers were read. Unless the office has stated
    /// that, it was the reading day, or the month's start if only that fits the utility bill.
    fn opening_lead(&self, period: ReadingPeriod) -> u64 {
        let month = self.period();
        if let Some(stated) = self.all.books.supplement.opening_date {
            return month.first.0.saturating_sub(stated.0).min(LEAD_MAX);
        }

        let fits = |lead| {
            let (imported, _) = self.read_main_meter()?;
            let bill = self.close.utility_bill.as_ref()?;
            let prorated = ReadingPeriod { lead, ..period }.prorated(imported, month.into());
            let usual = LIMITS.tolerance_range(prorated, bill, LIMITS.utility_energy_percent);
            Some(usual.contains(&bill.imported.0.into()))
        };
        if fits(0) == Some(true) && fits(period.lead) == Some(false) {
            0
        } else {
            period.lead
        }
    }

    pub(super) fn hand_read_meters(&self) -> Option<&HandReadMeters> {
        self.all.inputs.restored.meters.get(&self.month)
    }

    pub(super) fn is_hand_read(&self, meter: MeterId) -> bool {
        self.hand_read_meters()
            .is_some_and(|meters| meters.in_use.contains_key(&meter))
    }

    /// Whether a hand-read meter that was in use has no closing reading. An opening register on
    /// its own gives a bill no days, and closes nothing.
    pub(super) fn has_unread_meter(&self) -> bool {
        let billed = self
            .accounts
            .iter()
            .flat_map(|(id, it)| it.meters.iter().map(move |row| (*id, row)));
        let read = billed.filter(|(id, row)| row.is_deducted || self.has_total(*id, row));
        let read = BTreeSet::from_iter(read.map(|(_, row)| row.meter));

        let mut meters = self
            .hand_read_meters()
            .into_iter()
            .flat_map(|meters| &meters.in_use);
        meters.any(|(meter, in_use)| {
            self.period().overlap((*in_use).into()) > ROUND_SPREAD && !read.contains(meter)
        })
    }

    /// How long after the month's start the opening registers were read. A reading day early in
    /// the month gives that, if it fits the utility bill better than the month's start does.
    fn opening_lag(&self) -> Option<u64> {
        let period = self.all.inputs.restored.periods.get(&self.month)?;
        let is_stated = self.all.books.supplement.opening_date.is_some();
        if period.day == 1 || period.lead > 0 || is_stated || !self.is_first_period() {
            return None;
        }

        let bill = self.close.utility_bill.as_ref()?;
        let billed = i128::from(bill.imported.0);
        let (metered, billed, days) = match self.read_main_meter().zip(period.main) {
            Some(((imported, _), days)) => (imported.0.into(), billed, days),
            None => (
                self.net_use(),
                billed - i128::from(bill.exported.0),
                period.tenants,
            ),
        };

        let lag = u64::from(period.day.saturating_sub(1)) * DeliveryInterval::PER_DAY;
        let error = |lag: u64| {
            let length = IntervalRange::from(days).length() - i128::from(lag);
            (metered.saturating_mul(self.period().length()) / length.max(1) - billed).abs()
        };
        (error(lag) < error(0)).then_some(lag)
    }

    /// Whether the month's opening registers may have been read on another day than its first.
    pub(super) fn has_uncertain_start(&self) -> bool {
        let recorded = self.all.inputs.restored.periods.get(&self.month);
        self.is_first_period() && recorded.is_some_and(|reading| reading.lead > 0)
            || self.opening_lag().is_some()
    }

    /// How many intervals before its start a meter's period may really have begun.
    pub(super) fn lead(&self, read: IntervalRange) -> u64 {
        self.reading_period().map_or(0, |reading| {
            reading.lead_of(read.into(), self.close.sums.period)
        })
    }

    /// A period that starts when its opening register was probably read.
    pub(super) fn with_lead(&self, read: IntervalRange) -> IntervalRange {
        let has_opening = read.first == self.period().first && read.last > self.period().last;
        if let Some(lag) = self.opening_lag().filter(|_| has_opening) {
            return IntervalRange::new(read.first.plus(lag), read.last);
        }

        let lead = self.lead(read) * u64::from(self.has_uncertain_start());
        IntervalRange::new(read.first.minus(lead), read.last)
    }

    /// The period of the main meter's totals, once [`ClosedMonth::interval_difference`] is applied.
    /// Without such totals, it is the month.
    pub(super) fn grid_period(&self) -> IntervalRange {
        let aligned = self
            .reading_period()
            .filter(|_| self.read_main_meter().is_some())
            .and_then(|reading| {
                reading
                    .main
                    .or(reading.interval_difference.and(Some(reading.tenants)))
            });
        aligned.map_or(self.period(), |days| self.with_lead(days.into()))
    }

    /// What the interval meters used in the grid period beyond what their bills show. It is
    /// prorated if their data does not cover that period.
    pub(super) fn interval_difference(&self) -> i128 {
        let period = self
            .reading_period()
            .filter(|_| self.read_main_meter().is_some());
        let Some(period) = period else {
            return 0;
        };
        if let Some(measured) = period.interval_difference {
            return measured.0.into();
        }

        let month = self.period();
        let grid = self.grid_period();
        let rows = self.rows().into_iter();
        let prorated = rows.filter(|entry| !self.is_hand_read(entry.0.meter));
        let parts = prorated.map(|(row, energy)| {
            let first = if row.period.first == month.first {
                grid.first
            } else {
                row.period.first
            };
            let last = if row.period.last == month.last {
                grid.last
            } else {
                row.period.last
            };
            let shared = IntervalRange::new(first, last).overlap(grid);
            energy.saturating_mul(shared) / row.period.length().max(1) - energy
        });
        parts.sum()
    }

    /// The bills' meters, with what each adds to the park's net use. A sub-meter adds nothing,
    /// because it is deducted from its parent.
    pub(super) fn rows(&self) -> Vec<(&BilledPeriod, i128)> {
        let rows = self.owned_rows().into_iter();
        rows.map(|(_, row, energy)| (row, energy)).collect()
    }

    /// The same, each with the participant whose bill has it.
    pub(super) fn owned_rows(&self) -> Vec<(ParticipantId, &BilledPeriod, i128)> {
        let sub_meters = self.sub_meters();
        let rows = self.signed_rows();
        rows.filter(|(_, row, _)| !sub_meters.contains(&row.meter))
            .collect()
    }

    /// What each sub-meter counted while it was not deducted, such as after its parent moved out.
    pub(super) fn undeducted(&self) -> impl Iterator<Item = (IntervalRange, i128)> {
        let sub_meters = self.sub_meters();
        let mut all = BTreeMap::new();
        for (_, row, energy) in self.signed_rows() {
            if sub_meters.contains(&row.meter) {
                let (period, sum) = all.entry(row.meter).or_insert((row.period, 0));
                (*period, *sum) = (period.span(row.period), *sum + energy);
            }
        }
        all.into_values()
    }

    fn sub_meters(&self) -> BTreeSet<MeterId> {
        let rows = self.accounts.iter().flat_map(|entry| &entry.1.meters);
        rows.filter(|row| row.is_deducted)
            .map(|row| row.meter)
            .collect()
    }

    fn signed_rows(&self) -> impl Iterator<Item = (ParticipantId, &BilledPeriod, i128)> {
        self.accounts.iter().flat_map(|(id, account)| {
            let rows = account.meters.iter().zip(account.signed_meters());
            rows.map(|(row, (_, energy))| (*id, row, energy))
        })
    }

    /// How the bills extend before the start of a period, and after its end.
    pub(super) fn overhangs(&self, period: IntervalRange) -> [Overhang; 2] {
        let moved = self.moved_readings();
        let rows = self.rows().into_iter();
        let rows = rows.filter(|entry| self.is_hand_read(entry.0.meter));
        let rows = Vec::from_iter(rows.map(|(row, energy)| {
            let read = self.unmoved_period(row, &moved);
            (row.meter, self.with_lead(read), energy)
        }));

        let mut spans = BTreeMap::<MeterId, IntervalRange>::new();
        for &(meter, read, _) in &rows {
            let whole = spans.entry(meter).or_insert(read);
            *whole = whole.span(read);
        }

        let mut ends = [Overhang::default(); 2];
        for (meter, read, energy) in rows {
            // A meter's bills lack only the days on which it was in use.
            let in_use = self
                .hand_read_meters()
                .map_or(period, |meters| meters.in_use[&meter].into());
            let whole = spans[&meter];
            let earlier = IntervalRange::new(in_use.first, read.first.minus(1));
            let later = IntervalRange::new(read.last.next(), in_use.last);
            let lacking = [
                earlier.overlap(period) * i128::from(read.first == whole.first),
                later.overlap(period) * i128::from(read.last == whole.last),
            ];
            let beyond = [
                IntervalRange::new(read.first, period.first.minus(1)).overlap(read),
                IntervalRange::new(period.last.next(), read.last).overlap(read),
            ];

            let part = |intervals: i128| energy.saturating_mul(intervals) / read.length().max(1);
            for (end, (beyond, lacking)) in ends.iter_mut().zip(beyond.into_iter().zip(lacking)) {
                end.net_use += part(beyond - lacking);
                end.unshared += part(beyond + lacking).abs();
                end.daily += part(DAY).abs();
            }
        }
        ends
    }

    /// The share of the month by which the main meter's period differs from it, as a fraction.
    pub(super) fn main_shift(&self) -> (i128, i128) {
        let month = self.period();
        let main = self
            .reading_period()
            .filter(|_| self.read_main_meter().is_some())
            .and_then(|reading| reading.main);
        let unshared = main.map_or(0, |days| month.distance(days.into()));
        (unshared.into(), month.length().max(1))
    }

    /// The days that the main meter's totals cover. Prorated ones are those of the month.
    pub(super) fn main_period(&self) -> IntervalRange {
        let read = self.read_main_meter().and(self.reading_period());
        let read = read.and_then(|reading| reading.main);
        read.map_or(self.period(), |days| self.with_lead(days.into()))
    }

    pub(super) fn unequal_periods(&self) -> UnequalPeriods {
        let moved = self.moved_periods();
        let Some(period) = self.reading_period() else {
            return moved;
        };

        let month = self.period();
        let is_shifted = month.distance(period.tenants.into()) >= DeliveryInterval::PER_DAY;
        // While a month runs, a round can be under way.
        let is_running = month.last
            < IntervalRange::of_month(self.month, self.all.inputs.utc_offset_minutes).last;
        UnequalPeriods {
            main_and_utility: moved.main_and_utility && period.main == Some(month.into()),
            bills_and_utility: is_shifted || moved.bills_and_utility,
            bills_and_main: is_running && period.interval_difference.is_none()
                || moved.bills_and_main && !is_shifted,
        }
    }

    /// Returns whether the bills and the grid connection cover the same days, to within a round.
    pub(super) fn skip_checks_of_unequal_periods(
        &self,
        energy: &EnergyBalance,
        checks: &mut [Check],
    ) -> bool {
        let unequal = self.unequal_periods();
        let is_main_read = energy.source == Some(GridSource::MainMeter);
        let is_moved = self.reading_period().is_none() && unequal.bills_and_utility;
        let is_aligned = self
            .overhangs(self.grid_period())
            .iter()
            .all(|overhang| overhang.is_within(ROUND_SPREAD));
        let has_unequal_losses = unequal.bills_and_main || is_moved && !is_main_read;

        for check in checks {
            let is_unequal = match check.code {
                CheckCode::UtilityEnergy => unequal.main_and_utility,
                CheckCode::Losses => has_unequal_losses,
                CheckCode::Exports => {
                    unequal.bills_and_main
                        || unequal.bills_and_utility && !(is_main_read && (is_moved || is_aligned))
                }
                CheckCode::Margin => unequal.bills_and_utility,
                _ => false,
            };
            if is_unequal {
                check.outcome = CheckOutcome::NotChecked;
            }
        }
        !has_unequal_losses && (is_aligned || self.reading_period().is_none())
    }
}
