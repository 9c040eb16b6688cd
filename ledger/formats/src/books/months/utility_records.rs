//! The lines of each month's utility bill, as the books keep them.

use super::Books;
use crate::books::ListedChange;
use crate::record::UtilityLines;
use bincode::{Decode, Encode};
use std::collections::BTreeMap;
use wattle_market::interval::LocalMonth;
use wattle_market::units::Price;

#[derive(Debug, Clone, Default, Encode, Decode)]
pub(super) struct UtilityRecords {
    pub(super) latest: BTreeMap<LocalMonth, UtilityLines>,
    /// What each locked or closed month had when its inputs were frozen.
    frozen: BTreeMap<LocalMonth, Option<UtilityLines>>,
}

impl UtilityRecords {
    pub(super) fn freeze(&mut self, month: LocalMonth) {
        let lines = self.latest.get(&month).cloned();
        self.frozen.entry(month).or_insert(lines);
    }

    pub(super) fn reopen(&mut self, month: LocalMonth) {
        self.frozen.remove(&month);
    }

    /// The lines from which a month's bills were calculated.
    pub(super) fn approved(&self, month: LocalMonth) -> Option<&UtilityLines> {
        match self.frozen.get(&month) {
            Some(frozen) => frozen.as_ref(),
            None => self.latest.get(&month),
        }
    }
}

impl Books {
    /// The latest lines that were recorded for a month's utility bill.
    pub fn utility_lines(&self, month: LocalMonth) -> Option<&UtilityLines> {
        self.utility.latest.get(&month)
    }

    /// Reads such lines, for a caller who does not pass the log's events. Those that follow their
    /// month's approval are listed as a change.
    pub fn read_utility_lines(&mut self, all: impl IntoIterator<Item = UtilityLines>) {
        for lines in all {
            let month = lines.month;
            let is_late =
                self.utility.frozen.contains_key(&month) || self.closes.contains_key(&month);
            // A demand line that stood alone is what the month was approved with.
            if is_late
                && self.utility_lines(month).is_none()
                && let Some(earlier) = self.demand_line(month).map(UtilityLines::of_demand_line)
            {
                self.utility.frozen.insert(month, Some(earlier.clone()));
                self.utility.latest.insert(month, earlier);
            }
            if is_late && self.utility_lines(month) != Some(&lines) {
                self.utility.freeze(month);
                let demand = lines.demand_line();
                self.history.listed.push(ListedChange::DemandLine {
                    month,
                    watts: demand.as_ref().map_or(0, |line| line.watts),
                    price: demand.map_or(Price::ZERO, |line| line.price),
                });
            }
            self.utility.latest.insert(month, lines);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keys::PublicKey;
    use crate::record::DemandLine;
    use wattle_market::units::WattHours;

    #[test]
    fn late_lines_keep_the_band_totals_of_a_demand_line_that_stood_alone() {
        let month = LocalMonth(12 * 57);
        let totals = Some([0, 7_650_000, 0, 4_590_000, 0].map(WattHours));
        let mut line = DemandLine::new(month, 60_000, Price(40_000_000));
        line.bands = totals;

        let same = UtilityLines::of_demand_line(&line);
        let mut extended = same.clone();
        extended.has_no_export = true;
        for (lines, changes) in [(same, 0), (extended, 1)] {
            let mut books = Books::default();
            let office = PublicKey([0; 32]);
            books.read_action(office, &line.action());
            books.utility.freeze(month);

            books.read_action(office, &lines.action());
            books.read_action(office, &line.action());
            assert_eq!(books.band_totals(month).unwrap().bands, totals);
            assert_eq!(books.history.listed.len(), changes);
        }
    }
}
