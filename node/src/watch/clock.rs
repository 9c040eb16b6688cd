//! Estimates the offset between the node's clock and the log's.
//!
//! Each batch carries its leader's timestamp and arrives after some delay. The minimum age of
//! recent batches is therefore the clock offset plus a small network delay.

use std::time::{Duration, Instant};

/// The sampling period.
const PERIOD: Duration = Duration::from_secs(60);
/// The minimum sample size, since a single batch may have been delayed.
const BATCHES_MIN: usize = 2;
/// A difference that is a fault, in milliseconds. Raft's rule on leaders has the same bound.
const DIFFERENCE_MAX_MS: i64 = 2_000;
/// A real offset varies by less than this between periods.
const STEADY_MS: u64 = 1_000;

/// The difference between the clocks.
#[derive(Debug, Default)]
pub(super) struct Offset {
    speed: i64,
    /// The least difference of this period.
    least_ms: Option<i64>,
    batches: usize,
    began: Option<Instant>,
    judged_ms: Option<i64>,
    is_off: bool,
}

impl Offset {
    pub(super) fn new(speed: u32) -> Offset {
        Offset {
            speed: i64::from(speed.max(1)),
            ..Offset::default()
        }
    }

    /// A batch with its age in milliseconds of park time.
    pub(super) fn observe_batch(&mut self, age: i64) {
        let age = age / self.speed;
        self.least_ms = Some(self.least_ms.map_or(age, |least| least.min(age)));
        self.batches += 1;
    }

    pub(super) fn ahead_ms(&self) -> Option<i64> {
        self.judged_ms
    }

    /// The same offset, while it exceeds the limit.
    pub(super) fn off_ms(&self) -> Option<i64> {
        self.judged_ms.filter(|_| self.is_off)
    }

    /// Updates the estimate at the end of each period.
    pub(super) fn update_estimate(&mut self, at: Instant) {
        let began = *self.began.get_or_insert(at);
        if at.duration_since(began) < PERIOD || self.batches < BATCHES_MIN {
            return;
        }
        (self.began, self.batches) = (Some(at), 0);
        let Some(ahead) = self.least_ms.take() else {
            return;
        };
        let before = self.judged_ms.replace(ahead);
        // While a node catches up, the batches' age shrinks between periods; an offset is steady.
        let is_steady = before.is_some_and(|before| ahead.abs_diff(before) < STEADY_MS);
        self.is_off = ahead.abs() > DIFFERENCE_MAX_MS && (self.is_off || is_steady);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clock_offset_is_distinguished_from_late_batches() {
        let start = Instant::now();
        let mut offset = Offset::new(10);
        let mut off = Vec::new();
        for minute in 0..12u32 {
            let ages = match minute {
                // One batch came late, and then the node catches up.
                0..2 => [90_000, 300],
                2..4 => [9_000_000 / i64::from(minute), 9_000_000],
                4..8 => [50_000, 40_000],
                _ => [-100, 20],
            };
            for age in ages {
                offset.observe_batch(age);
            }
            offset.update_estimate(start + PERIOD * minute);
            off.extend(offset.off_ms().map(|_| minute));
        }
        assert_eq!(off, [5, 6, 7]);
        assert_eq!(offset.ahead_ms(), Some(-10));
    }
}
