//! Validates a device's samples and selects the register for each interval boundary.
//!
//! A sample is plausible if it neither decreases nor rises faster than the meter's rating allows.
//! It is confirmed by a plausible sample at least 45 seconds later. From confirmed samples, each
//! boundary gets the first available of:
//!
//! 1. the total that the device froze at that time;
//! 2. a total that was the same before and after it;
//! 3. the first total read within 30 seconds after it;
//! 4. for a meter that reports by itself, the interpolation between the samples on both sides.
//!
//! Any other boundary is a gap, which a stored value may fill later.

#[cfg(test)]
pub(crate) mod tests;

use serde::{Deserialize, Serialize};
use wattle_formats::event::Reading;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::samples;
use wattle_market::units::WattHours;

/// How long after an interval's end a sample may still serve as its closing register.
pub(crate) const LATE_MAX_MS: u64 = 30_000;
/// How long a sample must go uncontradicted.
pub(crate) const CONFIRM_MS: u64 = 45_000;
/// An implausible total becomes the new baseline once it has lasted this long and has advanced
/// [`ADVANCES_MIN`] times. A constant, such as a zero at night, never does.
const REBASELINE_AFTER_MS: u64 = DeliveryInterval::LENGTH_MS;
const ADVANCES_MIN: u32 = 3;
/// Boundaries older than this are not filled. The ledger decides which months are still open.
pub(crate) const HISTORY_INTERVALS: u64 = 400 * DeliveryInterval::PER_DAY;
/// Beyond this number, the oldest gaps are forgotten.
const GAPS_MAX: usize = 300;
/// A decrease is a rollover only from the top to the bottom eighth of the register's range.
const WRAP_PART: i64 = 8;

/// One sample of a device's energy register.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RegisterSample {
    /// When it was read.
    pub at: Timestamp,
    /// The total.
    pub total: WattHours,
    /// The value at which the register wraps to 0, if known.
    pub wraps_at: Option<WattHours>,
    /// The time and total of the device's latest freeze.
    pub frozen: Option<(Timestamp, WattHours)>,
}

/// Turns a device's samples into interval readings.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counter {
    /// The first interval whose end has neither a register nor a gap.
    next: DeliveryInterval,
    /// The latest confirmed sample.
    last: Option<Total>,
    /// The sum of all confirmed rollovers.
    turned: WattHours,
    /// Plausible samples that await confirmation, oldest first.
    #[serde(default)]
    pending: Vec<Total>,
    suspect: Option<Suspect>,
    frozen: Option<(Timestamp, WattHours)>,
    pub(crate) wraps_at: Option<WattHours>,
    /// Oldest first.
    #[serde(default)]
    gaps: Vec<Gap>,
    /// Whether the device cannot be asked at a boundary, so that its samples are interpolated.
    #[serde(skip)]
    pub(crate) interpolates: bool,
    /// The boundaries that were interpolated since the gateway started.
    #[serde(skip)]
    pub(crate) interpolated: u64,
    /// When the total last jumped to a new level, until the meter has processed that.
    #[serde(skip)]
    pub(crate) broken_at: Option<Timestamp>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Total {
    at: Timestamp,
    /// As the device shows it.
    shown: WattHours,
    /// How long it had already been shown. Some devices update their totals only every few minutes.
    #[serde(default)]
    unchanged_ms: u64,
    /// The rollover since the preceding sample, in watt-hours.
    #[serde(default)]
    wrapped: i64,
}

/// A run of implausible samples that are consistent with each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Suspect {
    since: Timestamp,
    /// The time of its latest sample.
    #[serde(default)]
    at: Timestamp,
    shown: WattHours,
    advances: u32,
    is_high: bool,
}

/// Consecutive boundaries without a register, and the registers that bound them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Gap {
    pub(crate) first: DeliveryInterval,
    pub(crate) last: DeliveryInterval,
    pub(crate) low: WattHours,
    pub(crate) high: WattHours,
}

/// What samples are checked against.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    /// The rating on the meter's side of any transformers.
    pub(crate) rated_w: Option<u32>,
    pub(crate) resolution_wh: i64,
    pub(crate) confirm_ms: u64,
}

/// Why a sample is implausible.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Doubt {
    /// It is less than before.
    #[error("the reading decreased from {from} to {to}")]
    Fell {
        /// The previous total.
        from: WattHours,
        /// The new total.
        to: WattHours,
    },
    /// It rose faster than the meter's rating allows.
    #[error("the reading jumped from {from} to {to}, more than the rated power allows")]
    Rose {
        /// The previous total.
        from: WattHours,
        /// The new total.
        to: WattHours,
    },
}

impl Counter {
    /// The first interval whose end has neither a register nor a gap.
    pub fn next(&self) -> DeliveryInterval {
        self.next
    }

    pub(crate) fn sample(
        &mut self,
        sample: &RegisterSample,
        limits: Limits,
    ) -> Result<Vec<Reading>, Doubt> {
        if let Some(newest) = self.newest().filter(|newest| sample.at < newest.at) {
            if newest.at.0 - sample.at.0 <= DeliveryInterval::LENGTH_MS {
                return Ok(Vec::new());
            }
            // The state was written under a clock that was ahead.
            *self = Counter {
                turned: self.turned,
                ..Counter::default()
            };
        }
        self.wraps_at = sample.wraps_at;
        let total = self.admit(sample, limits)?;
        self.frozen = sample.frozen.or(self.frozen);
        let is_confirmed = |old: &Total| old.at.plus_millis(limits.confirm_ms) <= sample.at;
        let mut readings = Vec::new();
        while self.pending.first().is_some_and(is_confirmed) {
            let confirmed = self.pending.remove(0);
            self.confirm(confirmed, &mut readings);
        }
        // One sample a second is enough, however fast a source publishes.
        if self
            .pending
            .last()
            .is_none_or(|old| old.at.0 / 1_000 < sample.at.0 / 1_000)
        {
            self.pending.push(total);
        }
        if let Some((at, total)) = sample.frozen.filter(|(at, _)| ended(*at).end() == *at) {
            readings.extend(self.fill(ended(at), total));
        }
        Ok(readings)
    }

    /// A total, unless it has lost one step of its counter, as some do when they are saved. Devices
    /// report 0 when they have no value, so that is no such step.
    pub(crate) fn steadied(&self, total: WattHours, resolution_wh: i64) -> WattHours {
        let is_step = |newest: &WattHours| (1..=resolution_wh).contains(&(newest.0 - total.0));
        let newest = self.newest().map(|newest| newest.shown);
        let steady = newest.filter(|newest| total.0 > 0 && is_step(newest));
        steady.unwrap_or(total)
    }

    /// Forgets the samples after a time, which only repeated an outdated total.
    pub(crate) fn forget_after(&mut self, since: Timestamp) {
        self.pending.retain(|total| total.at <= since);
        if let Some(last) = &mut self.last {
            last.at = last.at.min(since);
        }
    }

    /// Whether any sample was ever confirmed.
    pub(crate) fn has_started(&self) -> bool {
        self.next.0 > 0
    }

    /// Whether a boundary has a register, or a sample that only needs confirmation.
    pub(crate) fn covers(&self, interval: DeliveryInterval) -> bool {
        if interval < self.next {
            return self.gap_from(interval) != Some(interval);
        }
        let end = interval.end();
        let before = self
            .last
            .iter()
            .chain(&self.pending)
            .rfind(|total| total.at < end);
        let after = self.pending.iter().find(|total| total.at >= end);
        after.is_some_and(|after| self.select(end, before.copied(), *after).is_some())
    }

    /// The time of the first unconfirmed sample after an undecided boundary.
    pub(crate) fn unconfirmed_since(&self) -> Option<Timestamp> {
        self.pending
            .iter()
            .map(|total| total.at)
            .find(|at| *at >= self.next.end())
    }

    /// The first gap at or after an interval.
    pub(crate) fn gap_from(&self, from: DeliveryInterval) -> Option<DeliveryInterval> {
        let gap = self.gaps.iter().find(|gap| gap.last >= from)?;
        Some(gap.first.max(from))
    }

    pub(crate) fn gaps(&self) -> &[Gap] {
        &self.gaps
    }

    /// Records the boundaries before the first sample, so that they can be backfilled.
    pub(crate) fn prepend_gap(&mut self, mut gap: Gap) {
        if let Some(known) = self.gaps.first() {
            gap.last = gap.last.min(known.first.minus(1));
        }
        if gap.first <= gap.last {
            self.gaps.insert(0, gap);
        }
    }

    /// Fills a gap with a stored total, if that lies between the registers on both sides.
    pub(crate) fn fill(&mut self, interval: DeliveryInterval, shown: WattHours) -> Option<Reading> {
        let index = self
            .gaps
            .iter()
            .position(|gap| (gap.first..=gap.last).contains(&interval))?;
        let gap = self.gaps[index];
        let register = [gap.low, gap.high]
            .map(|side| WattHours(shown.0.saturating_add(rollovers(side, self.wraps_at))))
            .into_iter()
            .find(|register| shown.0 > 0 && (gap.low..=gap.high).contains(register))?;
        let before = Gap {
            last: interval.minus(1),
            high: register,
            ..gap
        };
        let after = Gap {
            first: interval.next(),
            low: register,
            ..gap
        };
        let rest = [before, after]
            .into_iter()
            .filter(|gap| gap.first <= gap.last);
        self.gaps.splice(index..=index, rest);
        Some(Reading { interval, register })
    }

    /// Adopts the ledger's rollover count, if `own` was computed with the current one.
    pub(crate) fn align(&mut self, own: WattHours, recorded: WattHours) {
        if rollovers(own, self.wraps_at) == self.turned.0 && own != recorded {
            self.turned = WattHours(rollovers(recorded, self.wraps_at));
        }
    }

    fn newest(&self) -> Option<Total> {
        self.pending.last().copied().or(self.last)
    }

    /// Checks a sample against the earlier ones.
    fn admit(&mut self, sample: &RegisterSample, limits: Limits) -> Result<Total, Doubt> {
        let baseline = Total {
            at: sample.at,
            shown: sample.total,
            unchanged_ms: 0,
            wrapped: 0,
        };
        let run = self
            .suspect
            .take()
            .filter(|suspect| sample.total >= suspect.shown);
        let Some(newest) = self.newest() else {
            return Ok(baseline);
        };
        // A young counter that has restarted soon passes its old total.
        let has_restarted = run.is_some_and(|run| {
            let latest = Total {
                at: run.at,
                shown: run.shown,
                ..baseline
            };
            !run.is_high && run.advances >= ADVANCES_MIN && follow(latest, sample, limits).is_ok()
        });
        let doubt = match follow(newest, sample, limits) {
            Ok(_) if has_restarted => Doubt::Fell {
                from: newest.shown,
                to: sample.total,
            },
            // A jump does not become plausible merely because time passes.
            Ok(_) if run.is_some_and(|run| run.is_high) => Doubt::Rose {
                from: newest.shown,
                to: sample.total,
            },
            Ok(total) => return Ok(total),
            Err(doubt) => doubt,
        };
        let is_high = matches!(doubt, Doubt::Rose { .. });
        // After a false rollover, the true total looks like a jump.
        let is_behind = !is_high || self.pending.iter().any(|old| old.wrapped > 0);
        if self
            .last
            .is_none_or(|last| !has_restarted && is_behind && follow(last, sample, limits).is_ok())
        {
            // Either this sample or the unconfirmed ones are wrong, so neither is used.
            while self
                .pending
                .pop_if(|old| follow(*old, sample, limits).is_err())
                .is_some()
            {}
            return Err(doubt);
        }
        let run = run.filter(|run| run.is_high == is_high);
        let since = run.map_or(sample.at, |run| run.since);
        let advances = run.map_or(0, |run| run.advances + u32::from(sample.total > run.shown));
        if advances < ADVANCES_MIN || sample.at < since.plus_millis(REBASELINE_AFTER_MS) {
            self.suspect = Some(Suspect {
                since,
                at: sample.at,
                shown: sample.total,
                advances,
                is_high,
            });
            return Err(doubt);
        }
        // The counter has restarted or jumped. Its registers wait for the office's decision.
        self.broken_at = Some(since);
        self.last = None;
        self.pending.clear();
        if sample.total < newest.shown {
            self.turned = WattHours::ZERO;
        }
        Ok(baseline)
    }

    /// Decides every boundary up to a confirmed sample.
    fn confirm(&mut self, total: Total, readings: &mut Vec<Reading>) {
        let before = self.last.replace(total);
        let mut low = before.map_or(WattHours::ZERO, |before| self.register(before.shown));
        self.turned.0 = self.turned.0.saturating_add(total.wrapped);
        let high = self.register(total.shown);
        let newest = ended(total.at);
        let depth = if self.has_started() {
            HISTORY_INTERVALS
        } else {
            0
        };
        for interval in (self.next.max(newest.minus(depth)).0..=newest.0).map(DeliveryInterval) {
            let measured = self.measured(interval.end(), before, total);
            if let Some(shown) = self.select(interval.end(), before, total) {
                self.interpolated += u64::from(measured.is_none());
                low = self.register(shown);
                readings.push(Reading {
                    interval,
                    register: low,
                });
                continue;
            }
            match self.gaps.last_mut() {
                Some(gap) if gap.last.next() == interval && gap.high == high => gap.last = interval,
                _ => self.gaps.push(Gap {
                    first: interval,
                    last: interval,
                    low,
                    high,
                }),
            }
        }
        self.next = self.next.max(newest.next());
        self.gaps.drain(..self.gaps.len().saturating_sub(GAPS_MAX));
    }

    /// A total with the rollovers before it.
    pub(crate) fn register(&self, shown: WattHours) -> WattHours {
        WattHours(shown.0.saturating_add(self.turned.0))
    }

    /// The total at a boundary, given the samples on both sides.
    fn select(&self, end: Timestamp, before: Option<Total>, after: Total) -> Option<WattHours> {
        self.measured(end, before, after).or_else(|| {
            let before = before.filter(|_| self.interpolates)?;
            samples::interpolate((before.at, before.shown), (after.at, after.shown), end)
        })
    }

    fn measured(&self, end: Timestamp, before: Option<Total>, after: Total) -> Option<WattHours> {
        let before = before
            .filter(|before| before.at <= end)
            .map(|before| before.shown);
        let range = before.unwrap_or(WattHours(1))..=after.shown;
        let frozen = self
            .frozen
            .filter(|(at, total)| *at == end && range.contains(total));
        let is_live = before == Some(after.shown) || after.at <= end.plus_millis(LATE_MAX_MS);
        frozen
            .map(|(_, total)| total)
            .or(is_live.then_some(after.shown))
    }
}

/// The last interval that has ended at a time.
pub(crate) fn ended(at: Timestamp) -> DeliveryInterval {
    DeliveryInterval::containing(at).minus(1)
}

/// The part of a register that comes from rollovers.
pub(crate) fn rollovers(register: WattHours, wraps_at: Option<WattHours>) -> i64 {
    let shown = wraps_at.and_then(|range| register.0.checked_rem(range.0));
    shown.map_or(0, |shown| register.0 - shown)
}

/// The sample as a successor of `from`, if it is plausible.
fn follow(from: Total, sample: &RegisterSample, limits: Limits) -> Result<Total, Doubt> {
    let elapsed = sample.at.0.saturating_sub(from.at.0);
    let span = elapsed + from.unchanged_ms.min(DeliveryInterval::LENGTH_MS);
    let from = from.shown;
    let to = sample.total;
    // Devices report 0 when they have no value, so 0 is never evidence of a rollover.
    let wrapped = sample.wraps_at.map(|range| range.0).filter(|range| {
        let edge = range
            / if limits.rated_w.is_some() {
                WRAP_PART
            } else {
                1_000
            };
        from.0 >= range - edge && (1..edge).contains(&to.0)
    });
    let wrapped = wrapped.unwrap_or(0);
    let rise = i128::from(to.0) + i128::from(wrapped) - i128::from(from.0);
    // The ledger allows 105% of the rating per interval. Within one, twice that is possible.
    let allowed_ms = span + span.min(DeliveryInterval::LENGTH_MS) + 4 * LATE_MAX_MS;
    let most = |rated_w| {
        i128::from(rated_w) * i128::from(allowed_ms) * 105 / 360_000_000
            + i128::from(limits.resolution_wh)
    };
    if rise >= 0
        && limits
            .rated_w
            .is_none_or(|rated_w: u32| rise <= most(rated_w))
    {
        let unchanged_ms = if rise == 0 { span } else { 0 };
        Ok(Total {
            at: sample.at,
            shown: to,
            unchanged_ms,
            wrapped,
        })
    } else if to < from {
        Err(Doubt::Fell { from, to })
    } else {
        Err(Doubt::Rose { from, to })
    }
}
