//! A run of consecutive delivery intervals.

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

use super::{DeliveryInterval, LocalMonth};

/// The intervals from `first` to `last`, inclusive. It is empty if `last` precedes `first`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct IntervalRange {
    /// The first interval.
    pub first: DeliveryInterval,
    /// The last interval.
    pub last: DeliveryInterval,
}

impl IntervalRange {
    /// The range between two intervals.
    pub const fn new(first: DeliveryInterval, last: DeliveryInterval) -> IntervalRange {
        IntervalRange { first, last }
    }

    /// A calendar month. Its ends are found from its middle, which the mean Gregorian month gives
    /// within two days.
    pub fn of_month(month: LocalMonth, utc_offset_minutes: i16) -> IntervalRange {
        let months = u64::from(month.0).saturating_sub(1970 * 12);
        let middle = DeliveryInterval((months * 146_097 / 4_800 + 15) * DeliveryInterval::PER_DAY);
        let previous = middle.minus(30 * DeliveryInterval::PER_DAY);
        IntervalRange {
            first: previous.last_of_month(utc_offset_minutes).next(),
            last: middle.last_of_month(utc_offset_minutes),
        }
    }

    /// The number of its intervals, which can exceed 64 bits.
    pub fn length(self) -> i128 {
        (i128::from(self.last.0) - i128::from(self.first.0) + 1).max(0)
    }

    /// Whether it includes an interval.
    pub fn contains(self, at: DeliveryInterval) -> bool {
        self.first <= at && at <= self.last
    }

    /// The number of intervals that it shares with another range.
    pub fn overlap(self, other: IntervalRange) -> i128 {
        IntervalRange::new(self.first.max(other.first), self.last.min(other.last)).length()
    }

    /// The shortest range that includes both.
    #[must_use]
    pub fn span(self, other: IntervalRange) -> IntervalRange {
        IntervalRange::new(self.first.min(other.first), self.last.max(other.last))
    }

    /// The larger of the distances between the two starts and between the two ends.
    pub fn distance(self, other: IntervalRange) -> u64 {
        let starts = self.first.0.abs_diff(other.first.0);
        starts.max(self.last.0.abs_diff(other.last.0))
    }

    /// The same range with both ends moved into some bounds.
    #[must_use]
    pub fn clamped(self, bounds: IntervalRange) -> IntervalRange {
        let within = |at: DeliveryInterval| at.max(bounds.first).min(bounds.last);
        IntervalRange::new(within(self.first), within(self.last))
    }

    /// Its intervals in order.
    pub fn intervals(self) -> impl Iterator<Item = DeliveryInterval> + Clone {
        (self.first.0..=self.last.0).map(DeliveryInterval)
    }
}

impl From<(DeliveryInterval, DeliveryInterval)> for IntervalRange {
    fn from(ends: (DeliveryInterval, DeliveryInterval)) -> IntervalRange {
        IntervalRange::new(ends.0, ends.1)
    }
}

impl From<IntervalRange> for (DeliveryInterval, DeliveryInterval) {
    fn from(range: IntervalRange) -> Self {
        (range.first, range.last)
    }
}
