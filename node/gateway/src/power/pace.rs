//! Which boundaries may be signed for a counter that advances only every half hour or hour.
//!
//! Each step of such a counter holds the energy of several intervals. Only one boundary is signed
//! for it, a whole period after the last, so that the ledger spreads the step and sees no peak.

use serde::{Deserialize, Serialize};
use wattle_market::interval::{DeliveryInterval, Timestamp};

use super::billing::{GAP_MAX_MS, Sample};
use super::{HOUR_MS, Window};

/// Half an hour, less the jitter of the samples.
const PAUSE_MIN_MS: u64 = 27 * 60_000;
/// A longer pause is a fault or a standstill, and says nothing about the next one.
const PAUSE_MAX_MS: u64 = 60 * 60_000;
/// A smaller step of primary energy makes no peak that matters.
const STEP_MIN_WH: f64 = 2_000.0;
/// A step fits into one interval if it exceeds the sampled power by at most this factor.
const STEP_TOLERANCE: f64 = 1.25;
/// A total may stand for a boundary this long after it appeared.
const AGE_MAX_MS: u64 = 20 * 60_000;

/// The timing of a counter's steps.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Pace {
    /// The power since the counter last moved, or since sampling began.
    window: Option<Window>,
    /// Whether that window began with a move.
    has_moved: bool,
    step: Option<SlowStep>,
}

/// The boundaries around the latest slow step. Of those between `after` and `until`, only `signed`
/// has a register.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct SlowStep {
    after: DeliveryInterval,
    signed: Option<DeliveryInterval>,
    until: DeliveryInterval,
    is_latest_move: bool,
}

impl Pace {
    /// Takes a sample. Returns whether that changes which boundaries may be signed.
    pub(crate) fn observe(&mut self, sample: &Sample) -> bool {
        let now = sample.at;
        let fresh = Window::new(now, sample.total_wh, sample.watts);
        let current = self.window.filter(|span| {
            (span.until..=span.until.plus_millis(GAP_MAX_MS)).contains(&now)
                && span.start_wh <= sample.total_wh
        });
        self.has_moved &= current.is_some();
        let mut window = current.unwrap_or(fresh);
        window.add(now, sample.watts);
        if window.start_wh == sample.total_wh {
            self.window = Some(window);
            return false;
        }

        let before = self.step;
        self.step = match self.slow_pause_ms(&window, sample) {
            Some(pause_ms) => Some(self.slow_step(now, pause_ms)),
            None => before.map(|step| SlowStep {
                until: step.until.min(boundary(now)),
                is_latest_move: false,
                ..step
            }),
        };
        self.window = Some(fresh);
        self.has_moved = true;
        self.step != before
    }

    /// Whether the register at an interval's end may be signed.
    pub(crate) fn admits(&self, interval: DeliveryInterval) -> bool {
        self.step
            .is_none_or(|it| interval <= it.after || it.until <= interval)
            || self.stands_for_step(interval)
    }

    /// Whether an interval's end is the one boundary of the latest slow step.
    pub(crate) fn stands_for_step(&self, interval: DeliveryInterval) -> bool {
        self.step.is_some_and(|it| it.signed == Some(interval))
    }

    /// The pause before a step, if the step holds more than an interval's energy.
    fn slow_pause_ms(&self, window: &Window, sample: &Sample) -> Option<u64> {
        let step_wh = window.compare(sample.total_wh).counted;
        if window.high_w <= 0.0 || step_wh * sample.ratio < STEP_MIN_WH {
            return None;
        }

        // Before the first move, only the step's size tells how long the total has stood.
        let filled_ms = step_wh / window.high_w * HOUR_MS;
        let pause_ms = if self.has_moved {
            window.length_ms()
        } else {
            window.length_ms().max((filled_ms as u64).min(PAUSE_MAX_MS))
        };
        let is_large = filled_ms > STEP_TOLERANCE * DeliveryInterval::LENGTH_MS as f64;
        (is_large && pause_ms >= PAUSE_MIN_MS).then_some(pause_ms)
    }

    fn slow_step(&self, now: Timestamp, pause_ms: u64) -> SlowStep {
        let length_ms = DeliveryInterval::LENGTH_MS;
        let intervals = (pause_ms.min(PAUSE_MAX_MS) + length_ms / 2) / length_ms;
        let after = match self.step.filter(|it| it.is_latest_move && self.has_moved) {
            Some(previous) => previous.signed.unwrap_or(previous.after),
            None => boundary(Timestamp(now.0.saturating_sub(pause_ms))),
        };

        let signed = boundary(now).max(after.plus(intervals));
        SlowStep {
            after,
            signed: (signed.end() < now.plus_millis(AGE_MAX_MS)).then_some(signed),
            until: boundary(now).plus(intervals),
            is_latest_move: true,
        }
    }
}

/// The first interval that ends at or after a time.
fn boundary(at: Timestamp) -> DeliveryInterval {
    DeliveryInterval::containing(Timestamp(at.0.saturating_sub(1)))
}
