//! Real time that is checked against the monotonic clock.
//!
//! Time services slew both clocks alike, so their difference changes only when the wall clock is
//! stepped. A step may be a fault or a correction. Faults tend to be brief, so the larger a step
//! is, the longer it has to last before it is followed.

/// Smaller changes are followed at once.
const TOLERANCE_MS: u64 = 1_000;
/// No step is followed sooner without a reference time.
const SETTLE_MS: u64 = 10_000;
/// The longest wait before a backward step is followed. Such a step cannot cause early settlement.
const BACKWARD_WAIT_MAX_MS: u64 = 3_600_000;
/// A larger forward step is never followed just because it lasts.
const FORWARD_MAX_MS: u64 = 3 * 24 * 3_600_000;

#[derive(Debug, Default)]
pub(super) struct SteadyClockState {
    /// Accepted wall time minus monotonic time.
    offset_ms: Option<i64>,
    monotonic_ms: u64,
    latest_ms: u64,
    step: Option<Step>,
}

#[derive(Debug, Clone, Copy)]
struct Step {
    size_ms: i64,
    /// The monotonic time at which it was first seen.
    since_ms: u64,
}

impl SteadyClockState {
    /// The time, given a reading of both clocks.
    pub(super) fn read(&mut self, wall_ms: u64, monotonic_ms: u64) -> u64 {
        self.monotonic_ms = monotonic_ms;
        let offset_ms = wall_ms.wrapping_sub(monotonic_ms).cast_signed();
        let size_ms = offset_ms.saturating_sub(self.offset_ms.unwrap_or(offset_ms));
        let distance_ms = size_ms.unsigned_abs();
        if distance_ms <= TOLERANCE_MS {
            (self.offset_ms, self.step) = (Some(offset_ms), None);
            return self.time_ms();
        }
        let same = self
            .step
            .filter(|step| step.size_ms.abs_diff(size_ms) <= TOLERANCE_MS);
        let since_ms = same.map_or(monotonic_ms, |step| step.since_ms);
        self.step = Some(Step { size_ms, since_ms });
        let wait_ms = match size_ms {
            ..0 => distance_ms.min(BACKWARD_WAIT_MAX_MS),
            _ if distance_ms <= FORWARD_MAX_MS => distance_ms,
            _ => u64::MAX,
        };
        if self.is_settled() && monotonic_ms - since_ms >= wait_ms {
            self.follow();
        }
        self.time_ms()
    }

    /// The time at the last reading.
    pub(super) fn time_ms(&mut self) -> u64 {
        let time_ms = self
            .monotonic_ms
            .saturating_add_signed(self.offset_ms.unwrap_or(0));
        self.latest_ms = self.latest_ms.max(time_ms);
        self.latest_ms
    }

    pub(super) fn step_ms(&self) -> Option<i64> {
        self.step.map(|step| step.size_ms)
    }

    pub(super) fn is_settled(&self) -> bool {
        self.step
            .is_some_and(|step| self.monotonic_ms - step.since_ms >= SETTLE_MS)
    }

    pub(super) fn follow(&mut self) {
        if let Some(step) = self.step.take() {
            self.offset_ms = self
                .offset_ms
                .map(|offset| offset.saturating_add(step.size_ms));
            self.latest_ms = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START_S: i64 = 1_800_000_000;
    const DAY_S: i64 = 86_400;

    /// The clock's error in seconds when the wall clock's error is `wrong_s`.
    fn error_s(clock: &mut SteadyClockState, second: i64, wrong_s: i64) -> i64 {
        let wall_ms = (START_S + second + wrong_s).cast_unsigned() * 1_000;
        let time_ms = clock.read(wall_ms, second.cast_unsigned() * 1_000);
        time_ms.cast_signed() / 1_000 - START_S - second
    }

    #[test]
    fn wall_clock_jump_is_accepted_only_after_a_waiting_period() {
        for (step_s, expected) in [
            (3, Some(10)),
            (-3, Some(10)),
            (8 * 3_600, Some(8 * 3_600)),
            (-730 * DAY_S, Some(3_600)),
            (3 * DAY_S + 1, None),
        ] {
            let mut clock = SteadyClockState::default();
            error_s(&mut clock, 0, 0);
            let mut seconds = (0..5 * DAY_S).step_by(5);
            let followed = seconds.find(|second| error_s(&mut clock, *second, step_s) != 0);
            assert_eq!(followed, expected, "{step_s}");
        }
    }

    #[test]
    fn brief_wall_clock_jumps_do_not_affect_park_time() {
        let mut clock = SteadyClockState::default();
        for second in 0..1_000 {
            let wrong_s = [0, 60, 730 * DAY_S, -60][second as usize / 50 % 4];
            assert_eq!(error_s(&mut clock, second, wrong_s), 0);
            assert_eq!(clock.step_ms().unwrap_or(0), wrong_s * 1_000);
        }
    }
}
