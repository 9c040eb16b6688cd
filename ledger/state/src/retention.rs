//! Prunes rows that no rule will read again (rules.md, section 7).
//!
//! The state would otherwise grow with the log. Pruning runs at each initial settlement and removes
//! only rows: the data stays in the log, and an export proves it.

use crate::State;
use crate::rows::groups::day_of;
use wattle_formats::limits::{READING_AGE_INTERVALS_MAX, RETENTION_INTERVALS};
use wattle_market::interval::DeliveryInterval;

impl State {
    /// The earliest interval whose rows may still be needed: [`RETENTION_INTERVALS`] before the
    /// first interval that still accepts readings, is unsettled, or awaits final settlement.
    fn horizon(&self) -> DeliveryInterval {
        let clock = self.clock();
        let oldest_reading =
            DeliveryInterval::containing(clock.time).minus(READING_AGE_INTERVALS_MAX);
        let open = oldest_reading.min(clock.next_settlement);
        let course = self.runs.course();
        let open = course.map_or(open, |course| open.min(course.next));
        open.minus(RETENTION_INTERVALS)
    }

    /// Drops readings, certificates and spot prices before the horizon. Each meter's latest day
    /// before it is kept, to validate the next reading.
    pub(crate) fn forget_past(&mut self) {
        let horizon = self.horizon();
        // The billing rules drop registers once a month, because true-ups need older ones.
        if !self.rules_at(self.clock().next_settlement).is_billing() {
            self.readings.forget_before(day_of(horizon));
        }
        self.certificates.forget_before(horizon);
        self.registry.spot_mut().forget_before(horizon);
    }
}
