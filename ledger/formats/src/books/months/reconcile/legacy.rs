//! The readings that versions 0.4 and 0.5 moved from a park's reading day to the end of the month.

use super::super::account::BilledPeriod;
use super::periods::UnequalPeriods;
use super::{Books, ClosedMonth};
use crate::record::{DerivedEntry, Override};
use crate::registration::MeterId;
use std::collections::{BTreeMap, BTreeSet};
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};

/// The code under which the books keep a moved reading. Its value is the interval of the reading.
const MOVED_READING: &str = "reading.moved";

/// The local days on which a meter's opening and closing readings were taken, if they were moved.
pub(super) type ReadingDays = [Option<i64>; 2];

impl Books {
    /// Reads the entries of a record, for a caller who does not pass the log's events.
    pub fn read_derived(&mut self, entries: &[DerivedEntry]) {
        for entry in entries {
            if let Some(read_at) = entry
                .read_at
                .and_then(|interval| i64::try_from(interval.0).ok())
            {
                let subject = (None, Some(entry.meter));
                let moved = Override::new(entry.month, MOVED_READING, subject, Some(read_at));
                if entry.cancels(entry) {
                    let is_same = |given: &Override| {
                        (&given.code, given.meter, given.value)
                            == (&moved.code, moved.meter, moved.value)
                    };
                    self.overrides
                        .values_mut()
                        .for_each(|all| all.retain(|given| !is_same(given)));
                } else {
                    self.overrides.entry(entry.month).or_default().push(moved);
                }
            }
        }
    }
}

impl ClosedMonth<'_> {
    pub(super) fn moved_readings(&self) -> BTreeMap<MeterId, ReadingDays> {
        let offset = i64::from(self.all.inputs.utc_offset_minutes) / 15;
        let day =
            |read_at: i64| read_at.saturating_add(1 + offset) / DeliveryInterval::PER_DAY as i64;
        let mut all = BTreeMap::<MeterId, ReadingDays>::new();
        let months = [LocalMonth(self.month.0.saturating_sub(1)), self.month];
        for (end, month) in months.into_iter().enumerate() {
            let listed = self.all.books.overrides.get(&month).into_iter().flatten();
            for moved in listed.filter(|given| given.code == MOVED_READING) {
                if let Some(meter) = moved.meter {
                    all.entry(meter).or_default()[end] = moved.value.map(day);
                }
            }
        }
        all
    }

    /// A meter's period before its readings were moved. Under a reading rule, the lead does that.
    pub(super) fn unmoved_period(
        &self,
        row: &BilledPeriod,
        moved: &BTreeMap<MeterId, ReadingDays>,
    ) -> IntervalRange {
        let days = moved
            .get(&row.meter)
            .filter(|_| self.reading_period().is_none());
        let Some([opening, closing]) = days else {
            return row.period;
        };

        let offset = i64::from(self.all.inputs.utc_offset_minutes) / 15;
        let start_of = |day: &i64| {
            let start = day.saturating_mul(DeliveryInterval::PER_DAY as i64);
            DeliveryInterval(start.saturating_sub(offset).max(0) as u64)
        };
        let month = self.period();
        let last = closing
            .as_ref()
            .filter(|_| row.period.last == month.last)
            .map_or(row.period.last, |day| start_of(day).minus(1));

        // A park's opening registers were read on the reading day too, but never moved.
        let lead = month.last.0.saturating_sub(last.0) * u64::from(self.earlier(1).is_none());
        let first = match opening {
            _ if row.period.first != month.first => row.period.first,
            Some(day) => start_of(day),
            None => month.first.minus(lead),
        };
        IntervalRange::new(first, last)
    }

    /// What covers another period than the month, because its readings were moved.
    pub(super) fn moved_periods(&self) -> UnequalPeriods {
        let moved = self.moved_readings();
        let billed = self
            .accounts
            .iter()
            .flat_map(|(_, account)| &account.meters);
        let billed: BTreeSet<MeterId> = billed.map(|row| row.meter).collect();
        let is_main_moved = moved.keys().any(|meter| !billed.contains(meter));
        let periods: BTreeSet<_> = billed
            .iter()
            .chain(moved.keys())
            .map(|meter| moved.get(meter))
            .collect();

        UnequalPeriods {
            main_and_utility: is_main_moved,
            bills_and_utility: moved.keys().any(|meter| billed.contains(meter)),
            bills_and_main: !(moved.is_empty() || is_main_moved && periods.len() == 1),
        }
    }
}
