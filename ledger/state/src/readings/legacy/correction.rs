//! The correction of a register by the registrar.

use crate::metering::check_register;
use crate::readings::{check_interval_of, check_neighbors};
use crate::{Facts, State};
use wattle_formats::derived::Fact;
use wattle_formats::registration::MeterId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

impl State {
    /// Replaces a recorded register reading, unless its interval has had its last settlement.
    pub(crate) fn correct_reading(
        &mut self,
        meter: MeterId,
        interval: DeliveryInterval,
        register: WattHours,
        reason: &str,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let meter = self.registry.device(meter).ok_or(Rejection::UnknownMeter)?;
        self.fairness.check_text(reason)?;
        check_interval_of(&meter, interval, self.clock().time)?;
        if self.is_past_last_run(interval) {
            return Err(Rejection::AfterFinal);
        }
        check_register(register)?;
        let place = self.readings.place(meter.id, interval);
        let before = *place.at().ok_or(Rejection::NothingToCorrect)?;
        if before == register {
            return Ok(());
        }
        let breaks = self.readings.breaks.of(meter.id);
        check_neighbors(breaks, &meter, &place, register)?;
        // Nothing below can be refused.
        let participant = self.participant_of(&meter, interval);
        let meter = meter.id;
        if !self.readings.corrected.contains(&(interval, meter)) {
            self.readings.corrected.insert((interval, meter), before);
        }
        self.readings.set(meter, interval, register);
        let fact = Fact::ReadingCorrected {
            meter,
            interval,
            before,
            after: register,
        };
        facts.push((participant, fact));
        Ok(())
    }
}
