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
    latest: BTreeMap<LocalMonth, UtilityLines>,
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
