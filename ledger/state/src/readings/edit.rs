//! Range access to registers, for the billing rules.

use super::registers::{Breaks, Read};
use super::{ConflictingReadings, Readings, check_steps, read};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{Meter, MeterId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

impl Readings {
    /// A meter's registers at or after the end of an interval, earliest first.
    pub fn since(&self, meter: MeterId, first: DeliveryInterval) -> impl Iterator<Item = Read> {
        let range = (meter, first)..=(meter, DeliveryInterval(u64::MAX));
        self.registers.range(range).map(read)
    }

    /// A meter's registers before the end of an interval, latest first.
    pub fn earlier(&self, meter: MeterId, at: DeliveryInterval) -> impl Iterator<Item = Read> {
        std::iter::successors(self.before(meter, at), move |(at, _)| {
            self.before(meter, *at)
        })
    }

    /// The last register before an interval, and the first at or after its end.
    pub(crate) fn enclosing(&self, meter: MeterId, at: DeliveryInterval) -> Option<(Read, Read)> {
        let place = self.place(meter, at);
        let own = place.at().map(|register| ((meter, at), register));
        let ((_, end), register) = own.or_else(|| place.after())?;
        Some((self.before(meter, at)?, (end, *register)))
    }

    /// Sets or removes a register that the caller has validated.
    pub(crate) fn put(&mut self, meter: &Meter, at: DeliveryInterval, register: Option<WattHours>) {
        match register {
            Some(register) => self.registers.insert((meter.id, at), register),
            None => drop(self.registers.remove(&(meter.id, at))),
        }
        self.gaps.remove(&meter.id);
        if self.latest(meter.id).is_none_or(|(at, _)| at < meter.from) {
            self.unread.insert(meter.id);
        } else {
            self.unread.remove(&meter.id);
        };
    }

    /// Stores breaks that the caller has validated.
    pub(crate) fn put_breaks(&mut self, breaks: &Breaks) {
        for ((meter, at), row) in breaks.iter() {
            self.breaks.set(*meter, *at, *row);
            self.gaps.remove(meter);
        }
    }

    pub(crate) fn freeze(&mut self, key: PublicKey, conflict: ConflictingReadings) {
        self.frozen.insert(key, conflict);
    }
}

impl Breaks {
    /// A copy of one meter's breaks, on which to try a change.
    pub(crate) fn copy_of(&self, meter: MeterId) -> Breaks {
        let mut copy = Breaks::default();
        for (at, row) in self.since(meter, DeliveryInterval(0)) {
            copy.set(meter, at, row);
        }
        copy
    }

    /// Checks that consecutive registers lie in their segments and rise within the rating.
    pub(crate) fn check_chain(
        &self,
        meter: &Meter,
        chain: &[Read],
        lead: super::Lead<'_>,
    ) -> Result<(), Rejection> {
        let breaks = self.of(meter.id);
        chain
            .iter()
            .try_for_each(|(at, register)| breaks.check(*at, *register))?;
        check_steps(
            breaks,
            meter,
            chain.windows(2).map(|pair| (pair[0], pair[1])),
            lead,
        )
    }
}
