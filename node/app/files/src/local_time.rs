//! Converts local wall-clock times to UTC, including across daylight saving changes.

use std::collections::HashMap;

use jiff::civil::{Date, DateTime};
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};

use crate::clock::DAY;

/// Converts local minutes to UTC minutes, one meter at a time.
pub(crate) struct LocalTimeConverter<'a> {
    zone: &'a TimeZone,
    /// A day on which the clock does not change, and its minutes ahead of UTC.
    steady: Option<(i64, i64)>,
}

/// The error for a local time that a daylight saving change skipped.
pub(crate) struct SkippedLocalTime;

impl<'a> LocalTimeConverter<'a> {
    pub(crate) fn new(zone: &'a TimeZone) -> Self {
        let steady = None;
        Self { zone, steady }
    }

    fn offset(&self, minute: i64) -> AmbiguousOffset {
        self.zone.to_ambiguous_timestamp(civil(minute)).offset()
    }

    /// Minutes ahead of UTC on a whole day, unless the clock changes on it.
    pub(crate) fn steady(&mut self, day: i64) -> Option<i64> {
        if let Some((known, ahead)) = self.steady
            && known == day
        {
            return Some(ahead);
        }
        // The end of the last interval belongs to the next day.
        let [start, end] = [day * DAY, (day + 1) * DAY].map(|minute| self.offset(minute));
        match (start, end) {
            (
                AmbiguousOffset::Unambiguous { offset },
                AmbiguousOffset::Unambiguous { offset: later },
            ) if offset == later => {
                let ahead = minutes(offset);
                self.steady = Some((day, ahead));
                Some(ahead)
            }
            _ => None,
        }
    }

    /// Converts a meter's times, given in file order, to UTC. When the clocks go back, an hour
    /// repeats, and the row order distinguishes its two occurrences.
    ///
    /// For interval ends, `ends_after` is the step. Feeds label the last interval before a change
    /// in one of two ways: with the clock time at its end, or with its start plus one step. In the
    /// second case, the end of the repeated hour appears twice instead of its start.
    pub(crate) fn convert(
        &mut self,
        times: &mut [u32],
        ends_after: Option<i64>,
    ) -> Result<(), (usize, SkippedLocalTime)> {
        let is_falling = times.first() > times.last();
        let mut seen: HashMap<i64, u32> = HashMap::new();
        let by_starts = ends_after.filter(|step| self.names_start_and_step(times, *step));
        for place in 0..times.len() {
            let place = if is_falling {
                times.len() - 1 - place
            } else {
                place
            };
            let written = i64::from(times[place]);
            if let Some(ahead) = self.steady(written.div_euclid(DAY)) {
                times[place] = narrow(written - ahead);
                continue;
            }
            let shift = by_starts.unwrap_or(0);
            let minute = written - shift;
            let ahead = match self.offset(minute) {
                AmbiguousOffset::Unambiguous { offset } => minutes(offset),
                AmbiguousOffset::Fold { before, after } => {
                    let times_seen = seen.entry(minute).or_insert(0);
                    *times_seen += 1;
                    minutes(if *times_seen == 1 { before } else { after })
                }
                // The interval before the change can end at the first skipped minute.
                AmbiguousOffset::Gap { before, .. }
                    if ends_after.is_some() && self.starts_gap(minute) =>
                {
                    minutes(before)
                }
                AmbiguousOffset::Gap { .. } => return Err((place, SkippedLocalTime)),
            };
            times[place] = narrow(written - ahead);
        }
        Ok(())
    }

    fn starts_gap(&self, minute: i64) -> bool {
        matches!(self.offset(minute - 1), AmbiguousOffset::Unambiguous { .. })
    }

    /// Whether the end of the repeated hour appears twice, which shows that each end is written as
    /// its start plus one step.
    fn names_start_and_step(&mut self, times: &[u32], step: i64) -> bool {
        let mut counts: HashMap<i64, u32> = HashMap::new();
        for time in times {
            let minute = i64::from(*time);
            if self.steady(minute.div_euclid(DAY)).is_some() {
                continue;
            }
            let is_fold = |minute| matches!(self.offset(minute), AmbiguousOffset::Fold { .. });
            if !is_fold(minute) && is_fold(minute - step) {
                *counts.entry(minute).or_insert(0) += 1;
            }
        }
        counts.values().any(|count| *count > 1)
    }
}

fn minutes(offset: Offset) -> i64 {
    i64::from(offset.seconds()) / 60
}

fn narrow(minute: i64) -> u32 {
    u32::try_from(minute).unwrap_or(0)
}

/// The date and time of minutes since 1970 on the same clock.
fn civil(minute: i64) -> DateTime {
    let epoch = Date::constant(1970, 1, 1).to_datetime(jiff::civil::Time::midnight());
    let span = jiff::SignedDuration::from_mins(minute);
    epoch.checked_add(span).unwrap_or(epoch)
}
