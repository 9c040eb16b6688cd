//! The whole days that a meter file covers.

use std::collections::BTreeSet;
use std::ops::Range;

use thiserror::Error;
use tr::tr;
use wattle_market::interval::DeliveryInterval;

use crate::MeterFile;

/// The days of a file, on its own clock. A last day with readings in less than half of its
/// intervals is left out, because many feeds end with the first reading of the next day.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileDays {
    bounds: Vec<DeliveryInterval>,
}

/// A file covers more days than its reader accepts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
#[error("{}", tr!("the readings cover {0} days, but at most {1} can be simulated; split the file by date", days, days_max))]
pub struct TooManyDays {
    /// The days from its first reading to its last.
    pub days: usize,
    /// The limit.
    pub days_max: usize,
}

impl FileDays {
    /// Finds the days of a file.
    ///
    /// # Errors
    /// [`TooManyDays`] if there are more than `days_max`.
    pub fn of(file: &MeterFile, days_max: usize) -> Result<Self, TooManyDays> {
        let period = file.period();
        let mut bounds = whole_days(file, &period).unwrap_or_else(|| {
            let mut bounds = vec![file.clock.day_start(period.start)];
            while let Some(last) = bounds.last().copied().filter(|last| *last < period.end) {
                // Always advance, so that the loop ends even if the offsets are inconsistent.
                bounds.push(file.clock.next_day(last).max(last.next()));
            }
            bounds
        });
        if bounds.len() > days_max + 1 {
            let days = bounds.len() - 1;
            return Err(TooManyDays { days, days_max });
        }
        if let [.., last, end] = bounds[..]
            && bounds.len() > 2
            && (read_in(file, last..end) as u64) < (end.0 - last.0) / 2
        {
            bounds.pop();
        }
        Ok(Self { bounds })
    }

    /// The first interval of each day, and then the one after them all.
    #[must_use]
    pub fn bounds(&self) -> &[DeliveryInterval] {
        &self.bounds
    }

    /// The intervals of all days.
    #[must_use]
    pub fn period(&self) -> Range<DeliveryInterval> {
        self.bounds[0]..self.bounds[self.bounds.len() - 1]
    }

    /// How many readings lie after the last day.
    #[must_use]
    pub fn readings_after(&self, file: &MeterFile) -> u64 {
        let end = self.period().end;
        let readings = file.series.iter().map(|series| {
            let readings = series.values.readings().iter().rev();
            readings
                .take_while(|(interval, _)| *interval >= end)
                .count() as u64
        });
        readings.sum()
    }
}

/// Day boundaries counted from the first reading, if it is not at local midnight but the readings
/// span whole days. One daylight saving change may lengthen or shorten the last day by an hour.
fn whole_days(file: &MeterFile, period: &Range<DeliveryInterval>) -> Option<Vec<DeliveryInterval>> {
    const DAY: u64 = DeliveryInterval::PER_DAY;
    const HOUR: u64 = DeliveryInterval::PER_HOUR;
    let length = period.end.0 - period.start.0;
    let is_whole = [0, HOUR, DAY - HOUR].contains(&(length % DAY)) && length >= DAY - HOUR;
    if file.clock.day_start(period.start) == period.start || !is_whole {
        return None;
    }
    let days = (length + HOUR) / DAY;
    let starts = (0..days).map(|day| period.start.plus(day * DAY));
    Some(starts.chain([period.end]).collect())
}

/// In how many intervals of a range any meter was read.
fn read_in(file: &MeterFile, range: Range<DeliveryInterval>) -> usize {
    let mut read = BTreeSet::new();
    for series in &file.series {
        // A register covers every interval since the previous one.
        let energies = series.values.energies();
        let last = energies.iter().rev().map(|(interval, _)| interval);
        read.extend(last.take_while(|interval| *interval >= range.start));
    }
    read.len()
}
