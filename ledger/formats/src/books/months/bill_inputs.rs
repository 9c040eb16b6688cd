//! The readings and prices behind the bills, which show how far their energy can be trusted and
//! in which hours it was used.

use crate::bill::LineKind;
use crate::books::Booking;
use crate::registration::{MeterId, ParticipantId};
use bincode::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::Price;

#[derive(Debug, Clone, Default, Encode, Decode)]
pub(super) struct BillInputs {
    /// The interval after each reading around a bill's meter that was not read at both ends.
    pub(super) readings: BTreeMap<(MeterId, LocalMonth), BTreeSet<DeliveryInterval>>,
    /// Each bill's grid energy by its price, in watt-hours. A spot price is `None`.
    pub(super) energies: BTreeMap<(ParticipantId, LocalMonth), BTreeMap<Option<Price>, i128>>,
}

impl BillInputs {
    pub(super) fn read(&mut self, participant: ParticipantId, booking: Booking<'_>) {
        match booking {
            Booking::Meter(row) if row.estimated > 0 && !row.is_read_at_ends() => {
                let reads = row.opening.iter().chain(&row.closing);
                let own = self.readings.entry((row.meter, row.month)).or_default();
                own.extend(reads.map(|read| read.interval.next()));
            }
            Booking::Bill(bill) => {
                let own = self.energies.entry((participant, bill.month)).or_default();
                for line in &bill.lines {
                    if line.kind == LineKind::GridEnergy {
                        *own.entry(line.price).or_default() += i128::from(line.energy.0);
                    }
                }
            }
            _ => {}
        }
    }
}
