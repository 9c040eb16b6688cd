//! The stored estimates of parks with the fairness rules (rules.md, section 24).
//!
//! Registers are cumulative, so missing readings hide when energy was used, but not how much. An
//! estimate is billed as an advance, which is stored and deducted from the energy that the next
//! reading shows.

use super::Readings;
use crate::readings::registers::Read;
use crate::rows::groups::Groups;
use crate::rows::parts;
use crate::rows::table::Table;
use crate::table_number;
use bincode::{Decode, Encode};
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

/// The number of gap intervals per meter and local month that final settlement estimates from the
/// previous week's profile instead of by price.
pub(crate) const FREE_INTERVALS: u64 = DeliveryInterval::PER_DAY;

/// The energy that closed months billed for a gap that had not ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Advance {
    /// The interval at whose end the last register before the gap was read.
    pub since: DeliveryInterval,
    /// A copy of that reading, because the original may be pruned.
    pub register: WattHours,
    /// The estimated energy that was billed.
    pub energy: WattHours,
    /// The billed value in nano-yuan, with each interval at its own price.
    pub value: i128,
    /// The point that was billed.
    pub point: PointId,
}

/// Final settlement's gap estimates, advances and excused gaps.
#[derive(Debug, Clone)]
pub struct Estimates {
    /// The last interval whose gaps are settled.
    until: Table<(), DeliveryInterval>,
    /// The gap estimates of the month being finalized. A missing row means zero.
    pub(super) energies: Groups<(MeterId, DeliveryInterval), WattHours>,
    advances: Table<MeterId, Advance>,
    /// The exclusive end of each excused gap, by meter and first interval.
    excuses: Table<(MeterId, DeliveryInterval), DeliveryInterval>,
}

parts!(Estimates {
    until,
    energies,
    advances,
    excuses
});

impl Default for Estimates {
    fn default() -> Estimates {
        Estimates {
            until: Table::new(table_number::GAPS_SETTLED),
            energies: Groups::new(table_number::GAP_ENERGIES),
            advances: Table::new(table_number::ADVANCES),
            excuses: Table::new(table_number::EXCUSES),
        }
    }
}

impl Estimates {
    /// The advance billed for a meter's current or latest gap.
    pub fn advance(&self, meter: MeterId) -> Option<&Advance> {
        self.advances.get(&meter)
    }

    /// All advances, by meter.
    pub fn advances(&self) -> impl Iterator<Item = (&MeterId, &Advance)> {
        self.advances.iter()
    }

    /// The last interval whose gaps are settled.
    pub fn settled(&self) -> Option<DeliveryInterval> {
        self.until.get(&()).copied()
    }

    /// The nonzero gap estimates of the month being finalized.
    pub fn energies(&self) -> impl Iterator<Item = ((MeterId, DeliveryInterval), &WattHours)> {
        self.energies.iter()
    }

    /// Whether the gaps of an interval are settled.
    pub(crate) fn covers(&self, interval: DeliveryInterval) -> bool {
        self.settled().is_some_and(|until| interval <= until)
    }

    /// Stores a meter's gap estimates for the month, and replaces or clears its advance.
    pub(crate) fn keep(&mut self, meter: MeterId, gaps: &MonthGaps, advance: Option<Advance>) {
        let counted = gaps.energies.iter().filter(|(_, energy)| energy.0 > 0);
        let rows = counted.map(|(interval, energy)| ((meter, *interval), *energy));
        self.energies.insert_all(rows);
        match advance {
            Some(advance) => {
                self.advances.insert(meter, advance);
            }
            None if self.advances.contains(&meter) => {
                self.advances.remove(&meter);
            }
            None => {}
        }
    }

    /// Marks all gaps up to and including `last` as settled, and drops the excuses that end by
    /// then.
    pub(crate) fn settle_until(&mut self, last: DeliveryInterval) {
        self.until.insert((), last);
        let past = self
            .excuses
            .iter()
            .filter(|(_, until)| **until <= last.next());
        for key in past.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.excuses.remove(&key);
        }
    }

    /// Records an excused gap for `from..until`.
    pub(crate) fn record_excused_gap(
        &mut self,
        meter: MeterId,
        (from, until): (DeliveryInterval, DeliveryInterval),
    ) {
        self.excuses.insert((meter, from), until);
    }

    /// Whether the registrar excused an interval.
    pub(super) fn is_excused(&self, meter: MeterId, interval: DeliveryInterval) -> bool {
        let begun = (meter, DeliveryInterval(0))..=(meter, interval);
        let mut excuses = self.excuses.range(begun);
        excuses.any(|(_, until)| interval < *until)
    }

    /// Drops the gap estimates of a month that has closed.
    pub(crate) fn forget_energies(&mut self) {
        self.energies.remove_groups(..);
    }
}

/// The unsettled part of a gap between two readings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct OpenPart {
    /// The last interval that is settled, or lies before the gap.
    pub after: DeliveryInterval,
    /// The gap's last interval.
    pub until: DeliveryInterval,
    /// The gap's metered energy minus the advance, negative if closed months billed too much.
    pub energy: i64,
}

impl OpenPart {
    /// The energy left to allocate, at least zero.
    pub(crate) fn left(&self) -> WattHours {
        WattHours(self.energy.max(0))
    }
}

/// The inputs of an estimate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Estimated {
    /// The mean of these earlier intervals, or zero if there are none, until a reading arrives.
    Usual {
        /// Latest first.
        of: Vec<DeliveryInterval>,
    },
    /// The difference between the readings around the gap, less what closed months billed for it.
    Gap {
        /// The last reading before the gap.
        low: Read,
        /// The first reading after the gap.
        high: Read,
    },
}

/// One meter's gap estimates for a month's final settlement.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct MonthGaps {
    /// The estimated energy of each gap interval, in order.
    pub energies: Vec<(DeliveryInterval, WattHours)>,
    /// The energy that closed months overbilled, known once a reading ends the gap.
    pub excess: WattHours,
    /// The register before a gap that reaches beyond the month.
    pub open: Option<Read>,
}

impl Readings {
    /// Final settlement's gap estimates, advances and excused gaps.
    pub fn estimates(&self) -> &Estimates {
        &self.estimates
    }
}
