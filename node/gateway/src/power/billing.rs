//! Whether a counter follows its own power closely enough to be billed.
//!
//! Samples can miss bursts of load, so a disagreement first only delays the readings. It becomes a
//! fault if it lasts, and it is forgotten if later samples explain it.

use serde::{Deserialize, Serialize};
use wattle_market::interval::Timestamp;

use super::{Comparison, Window};

const MINUTE_MS: u64 = 60_000;
/// Smaller amounts of primary energy, or fewer counter steps, prove nothing.
const ENERGY_MIN_WH: f64 = 500.0;
const STEPS_MIN: f64 = 3.0;
/// A counter has stopped if it misses four times that energy over this time.
const STALL_MS: u64 = 10 * MINUTE_MS;
/// Until a counter's behavior is known, it may pause this long and count in steps this large.
const ASSUMED_PAUSE_MS: u64 = 330_000;
const ASSUMED_STEP_WH: i64 = 10_000;
/// Samples that are further apart say nothing about the time between them.
pub(super) const GAP_MAX_MS: u64 = 20 * MINUTE_MS;
/// Counter and power agree within this factor.
const TOLERANCE: f64 = 2.5;
/// A disagreement is a fault after this time, and is over after this many agreeing windows.
const FAULT_MS: u64 = 60 * MINUTE_MS;
const AGREEMENTS_MIN: u32 = 3;
const PEAK_MEMORY_MS: u64 = 7 * 24 * 60 * MINUTE_MS;

/// A total, and the power in its direction and on its side of the transformers.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sample {
    pub(crate) at: Timestamp,
    pub(crate) total_wh: i64,
    pub(crate) resolution_wh: i64,
    pub(crate) watts: f64,
    /// The total of the opposite direction, or zero.
    pub(crate) opposite_wh: i64,
    pub(crate) ratio: f64,
    /// Whether the meter is registered as a load, which cannot export.
    pub(crate) is_load: bool,
}

/// How a counter disagrees with its power.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Disagreement {
    Reversed,
    TooFast,
    TooSlow,
}

/// The state of the comparison. It is persisted, so that a restart releases no held readings.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct CounterCheck {
    /// Since the last verdict on sign and scale, with the opposite total at its start.
    window: Option<(Window, i64)>,
    /// Since the counter last moved, or its power began to flow.
    standstill: Option<Window>,
    /// The opposite total at the start of that standstill.
    #[serde(default)]
    opposite_start_wh: Option<i64>,
    /// Whether the opposite counter has taken the energy of a standstill since this one moved.
    #[serde(default)]
    has_opposite_moved: bool,
    /// How long it stood before each of its last three moves.
    pauses_ms: Vec<u64>,
    smallest_step_wh: Option<i64>,
    peak: Option<(Timestamp, f64)>,
    run: Option<Run>,
    /// Since when it has stood while energy flowed, which may only mean that it is coarse.
    lagging_since: Option<Timestamp>,
}

/// Windows that disagree in the same way.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Run {
    kind: Disagreement,
    since: Timestamp,
    length_ms: u64,
    counted_wh: f64,
    sampled_wh: f64,
    agreements: u32,
}

impl CounterCheck {
    /// Takes a sample. If a fault has just ended, returns when it began.
    pub(crate) fn observe(&mut self, sample: &Sample) -> Option<Timestamp> {
        let now = sample.at;
        let fresh = Window::new(sample.at, sample.total_wh, sample.watts);
        let is_current = |span: &Window| {
            (span.until..=span.until.plus_millis(GAP_MAX_MS)).contains(&now)
                && span.start_wh <= sample.total_wh
        };
        if self.peak.is_none_or(|(at, watts)| {
            watts <= sample.watts || now.0.abs_diff(at.0) > PEAK_MEMORY_MS
        }) {
            self.peak = Some((now, sample.watts));
        }
        let mut standstill = self.standstill.filter(is_current).unwrap_or(fresh);
        let advance = sample.total_wh - standstill.start_wh;
        let was_stale = self.is_stale(sample);
        let is_first_move = advance > 0 && self.pauses_ms.is_empty() && standstill.length_ms() > 0;
        if advance > 0 {
            self.pauses_ms.insert(0, standstill.length_ms());
            self.pauses_ms.truncate(3);
            self.smallest_step_wh =
                Some(self.smallest_step_wh.map_or(advance, |it| it.min(advance)));
        }
        standstill.add(now, sample.watts);
        self.standstill = Some(if advance > 0 || standstill.low_w <= 0.0 {
            fresh
        } else {
            standstill
        });
        self.watch_opposite(sample, advance > 0);

        let is_lagging = |it: &Window| it.energy_at(it.low_w) > ENERGY_MIN_WH / sample.ratio;
        self.lagging_since = self.standstill.filter(is_lagging).map(|it| it.since);
        let next = (fresh, sample.opposite_wh);
        // What a counter catches up on belongs to an earlier time.
        let earlier = self
            .window
            .filter(|(it, _)| is_current(it) && !was_stale && !is_first_move);
        let (mut window, opposite_wh) = earlier.unwrap_or(next);
        window.add(now, sample.watts);
        let energy = window.compare(sample.total_wh);
        let least = self.least_wh(sample);
        let is_due = window.length_ms() >= MINUTE_MS
            && (advance > 0 && energy.counted.max(energy.low) > least
                || -energy.high > ENERGY_MIN_WH / sample.ratio && (advance > 0 || sample.is_load));
        if self.run.is_none()
            && advance > 0
            && !is_due
            && self.find_disagreement(&window, 0.0, sample).is_some()
        {
            self.lagging_since = Some(window.since);
        }
        let has_turned = window.low_w < 0.0 && window.high_w >= 0.0;
        self.window = Some(if is_due || has_turned {
            next
        } else {
            (window, opposite_wh)
        });
        let opposite = sample.opposite_wh.saturating_sub(opposite_wh) as f64;
        if is_due {
            self.extend(
                self.find_disagreement(&window, opposite, sample),
                &window,
                energy,
            )
        } else {
            None
        }
    }

    /// Whether the latest total lags behind the power, so that it must not stand for its time.
    pub(crate) fn is_stale(&self, sample: &Sample) -> bool {
        self.has_missed(self.least_wh(sample), MINUTE_MS)
    }

    pub(crate) fn has_stopped(&self, sample: &Sample) -> bool {
        self.has_missed(
            self.least_wh(sample)
                .max(4.0 * ENERGY_MIN_WH / sample.ratio),
            STALL_MS,
        )
    }

    /// The time after which readings must wait.
    pub(crate) fn doubted_since(&self) -> Option<Timestamp> {
        self.disagreeing_since()
            .into_iter()
            .chain(self.lagging_since)
            .min()
    }

    pub(crate) fn disagreeing_since(&self) -> Option<Timestamp> {
        self.run.map(|it| it.since)
    }

    pub(crate) fn fault(&self) -> Option<Disagreement> {
        self.run
            .filter(|it| it.length_ms >= FAULT_MS)
            .map(|it| it.kind)
    }

    /// Whether the energy that this counter missed was counted in the opposite direction.
    pub(crate) fn has_opposite_moved(&self) -> bool {
        self.has_opposite_moved
    }

    fn watch_opposite(&mut self, sample: &Sample, has_advanced: bool) {
        let standstill = self.standstill.filter(|it| it.length_ms() > 0);
        let start = self.opposite_start_wh.filter(|_| standstill.is_some());
        let start = *self
            .opposite_start_wh
            .insert(start.unwrap_or(sample.opposite_wh));
        let opposite = sample.opposite_wh.saturating_sub(start) as f64;
        let has_moved = standstill
            .is_some_and(|it| opposite > 0.0 && TOLERANCE * opposite > it.energy_at(it.low_w));
        self.has_opposite_moved = !has_advanced && (self.has_opposite_moved || has_moved);
    }

    fn has_missed(&self, watt_hours: f64, length_ms: u64) -> bool {
        self.standstill.is_some_and(|standstill| {
            standstill.length_ms() >= length_ms.max(self.usual_pause_ms() * 3 / 2)
                && standstill.energy_at(standstill.low_w) > watt_hours
        })
    }

    fn usual_pause_ms(&self) -> u64 {
        let mut pauses =
            [0, 1, 2].map(|it| self.pauses_ms.get(it).copied().unwrap_or(ASSUMED_PAUSE_MS));
        pauses.sort_unstable();
        pauses[1].min(GAP_MAX_MS)
    }

    /// A float or a message does not state its resolution, so a counter that pauses is judged by
    /// its smallest step.
    fn least_wh(&self, sample: &Sample) -> f64 {
        let round = [ASSUMED_STEP_WH, 1_000, 100]
            .into_iter()
            .find(|it| sample.total_wh % it == 0);
        let seen = self
            .smallest_step_wh
            .or(round)
            .filter(|_| self.usual_pause_ms() > 0);
        let step = sample
            .resolution_wh
            .max(seen.unwrap_or(1).min(ASSUMED_STEP_WH));
        (STEPS_MIN * step as f64).max(ENERGY_MIN_WH / sample.ratio)
    }

    fn find_disagreement(
        &self,
        window: &Window,
        opposite_wh: f64,
        sample: &Sample,
    ) -> Option<Disagreement> {
        let Comparison {
            counted, low, high, ..
        } = window.compare(sample.total_wh);
        // A meter that counts each phase by itself can advance in both directions at once.
        if high < 0.0 {
            let is_swapped = counted > opposite_wh && TOLERANCE * counted > -high;
            return (sample.is_load || is_swapped).then_some(Disagreement::Reversed);
        }
        // A burst that was ever sampled can explain energy between two samples.
        let peak = window.energy_at(self.peak.map_or(0.0, |it| it.1));
        let is_unexplained =
            counted > 1.5 * peak || self.run.is_some_and(|it| it.kind == Disagreement::TooFast);
        // Some meters apply their ratio to the power alone.
        let is_secondary = (low / 1.5..=1.5 * high).contains(&(counted * sample.ratio));
        if high > 0.0 && counted - opposite_wh > TOLERANCE * high && is_unexplained {
            Some(Disagreement::TooFast)
        } else {
            (TOLERANCE * (counted + sample.resolution_wh as f64) < low && !is_secondary)
                .then_some(Disagreement::TooSlow)
        }
    }

    fn extend(
        &mut self,
        verdict: Option<Disagreement>,
        window: &Window,
        energy: Comparison,
    ) -> Option<Timestamp> {
        let is_fault = self.fault().is_some();
        let new = verdict.map(|kind| Run {
            kind,
            since: window.since,
            length_ms: 0,
            counted_wh: 0.0,
            sampled_wh: 0.0,
            agreements: 0,
        });
        let mut run = self
            .run
            .take()
            .filter(|it| is_fault || Some(it.kind) == verdict)
            .or(new)?;
        run.counted_wh += energy.counted;
        run.sampled_wh += energy.mean;
        match verdict {
            Some(_) => (run.length_ms, run.agreements) = (run.length_ms + window.length_ms(), 0),
            None => run.agreements += 1,
        }
        let mean_w = run.counted_wh * super::HOUR_MS / run.length_ms.max(1) as f64;
        let is_burst = energy.high > TOLERANCE * energy.counted && window.high_w > mean_w;
        let is_explained = verdict.is_none()
            && run.kind == Disagreement::TooFast
            && (is_burst || run.counted_wh < TOLERANCE * run.sampled_wh);
        self.run = (!is_explained && run.agreements < AGREEMENTS_MIN).then_some(run);
        (self.run.is_none() && !is_explained).then_some(run.since)
    }
}
