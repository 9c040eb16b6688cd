//! The stored estimates of parks with the fairness rules (rules.md, section 24).
//!
//! A register never forgets, so silence can hide when energy was used and never how much. An
//! estimate is an advance: what closed months counted of a gap is kept, and comes off what the next
//! register shows.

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

/// So many intervals of a meter's gaps in a local month go by the week before in the final run.
pub const FREE_INTERVALS: u64 = DeliveryInterval::PER_DAY;

/// What closed months counted of a gap that had not ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Advance {
    /// The interval at whose end the last register before the gap was read.
    pub since: DeliveryInterval,
    /// That register, which may have gone from the readings by now.
    pub register: WattHours,
    /// The energy that was counted.
    pub energy: WattHours,
    /// What it was billed at, each part at its own price: nano-yuan.
    pub value: i128,
    /// The point that was billed.
    pub point: PointId,
}

/// What final runs made of gaps.
#[derive(Debug, Clone)]
pub struct Estimates {
    /// The last interval whose gaps are settled.
    until: Table<(), DeliveryInterval>,
    /// What the final run counts in the gaps of the month that it goes through; no row is nothing.
    pub(super) energies: Groups<(MeterId, DeliveryInterval), WattHours>,
    advances: Table<MeterId, Advance>,
    /// The first interval after those that the registrar excused, by the first of them.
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
    /// What closed months counted of the gap that a meter is in, or was in last.
    pub fn advance(&self, meter: MeterId) -> Option<&Advance> {
        self.advances.get(&meter)
    }

    /// All of them, by meter.
    pub fn advances(&self) -> impl Iterator<Item = (&MeterId, &Advance)> {
        self.advances.iter()
    }

    /// The last interval whose gaps are settled.
    pub fn settled(&self) -> Option<DeliveryInterval> {
        self.until.get(&()).copied()
    }

    /// What the final run counts in the gaps of the month that it goes through.
    pub fn energies(&self) -> impl Iterator<Item = ((MeterId, DeliveryInterval), &WattHours)> {
        self.energies.iter()
    }

    /// Whether the gaps of an interval are settled.
    pub(crate) fn covers(&self, interval: DeliveryInterval) -> bool {
        self.settled().is_some_and(|until| interval <= until)
    }

    /// Keeps what a month's final run is to count in a meter's gaps, and what of it has to be
    /// settled later.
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

    /// All gaps up to an interval are settled, and excuses for them have had their effect.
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

    /// Excuses the intervals from one up to another.
    pub(crate) fn excuse(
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

    /// The month is closed: nobody asks for its gaps any more.
    pub(crate) fn forget_energies(&mut self) {
        self.energies.remove_groups(..);
    }
}

/// A known gap, or what is left to settle of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OpenPart {
    /// The last interval that is settled, or lies before the gap.
    pub after: DeliveryInterval,
    /// The gap's last interval.
    pub until: DeliveryInterval,
    /// What the register says, less what closed months counted: below zero if that was more.
    pub energy: i64,
}

impl OpenPart {
    /// What there is to share out.
    pub fn left(&self) -> WattHours {
        WattHours(self.energy.max(0))
    }
}

/// What an estimate rests on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Estimated {
    /// The mean of these earlier intervals; of none: nothing, until a register tells.
    Usual {
        /// Latest first.
        of: Vec<DeliveryInterval>,
    },
    /// The registers around the gap, less what closed months counted of it.
    Gap {
        /// The last one before it.
        low: Read,
        /// The first one after it.
        high: Read,
    },
}

/// The gaps of one meter in a month that becomes final.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MonthGaps {
    /// What is counted in each interval, in order.
    pub energies: Vec<(DeliveryInterval, WattHours)>,
    /// What closed months counted beyond what the register shows, once it does.
    pub excess: WattHours,
    /// The register before a gap that reaches beyond the month.
    pub open: Option<Read>,
}

impl Readings {
    /// What final runs made of gaps.
    pub fn estimates(&self) -> &Estimates {
        &self.estimates
    }
}
