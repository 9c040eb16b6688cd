//! The 15-minute delivery interval and its deadlines.

mod local;
mod month;
mod range;

use std::fmt;

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

pub use local::LocalQuarter;
pub use month::LocalMonth;
pub use range::IntervalRange;

/// A timestamp in park time: milliseconds since 1970-01-01 00:00 UTC.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Encode,
    Decode,
    Serialize,
    Deserialize,
)]
#[serde(transparent)]
pub struct Timestamp(pub u64);

impl Timestamp {
    /// Adds `milliseconds`, saturating on overflow.
    pub const fn plus_millis(self, milliseconds: u64) -> Timestamp {
        Timestamp(self.0.saturating_add(milliseconds))
    }

    /// Subtracts `milliseconds`, saturating at the epoch.
    pub const fn minus_millis(self, milliseconds: u64) -> Timestamp {
        Timestamp(self.0.saturating_sub(milliseconds))
    }
}

/// A 15-minute delivery interval, numbered from the Unix epoch.
///
/// Deadlines saturate instead of overflowing, because an event can contain any index. The limit on
/// how far ahead orders can be placed then rejects such an interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Encode,
    Decode,
    Serialize,
    Deserialize,
)]
#[serde(transparent)]
pub struct DeliveryInterval(pub u64);

/// Milliseconds in one minute.
const MINUTE_MS: u64 = 60 * 1000;

impl DeliveryInterval {
    /// Length of one interval in milliseconds: 15 minutes.
    pub const LENGTH_MS: u64 = 15 * MINUTE_MS;
    /// Length of one interval in minutes.
    pub const LENGTH_MINUTES: u64 = 15;
    /// Intervals in an hour.
    pub const PER_HOUR: u64 = 4;
    /// Intervals in a day. Park time has a fixed offset, so every day has as many.
    pub const PER_DAY: u64 = 96;
    /// Intervals in a week, the look-back period for estimates.
    pub const PER_WEEK: u64 = 7 * Self::PER_DAY;
    /// How long before the start the gate closes: 5 minutes.
    pub const GATE_BEFORE_START_MS: u64 = 5 * MINUTE_MS;
    /// How long before the gate orders become firm: 5 minutes.
    pub(crate) const FIRM_BEFORE_GATE_MS: u64 = 5 * MINUTE_MS;
    /// How long after the end the initial settlement runs: 60 minutes.
    pub(crate) const SETTLEMENT_AFTER_END_MS: u64 = 60 * MINUTE_MS;
    /// Day of the next local month on which the final run takes place, at 00:00 park time.
    pub(crate) const FINAL_RUN_DAY: u8 = 8;
    /// How many years a certificate is valid, counted from its month.
    pub(crate) const CERTIFICATE_YEARS: i64 = 2;

    /// The interval that `moment` lies in. Its start belongs to it, its end to the next.
    pub const fn containing(moment: Timestamp) -> DeliveryInterval {
        DeliveryInterval(moment.0 / Self::LENGTH_MS)
    }

    /// The first moment of delivery.
    pub const fn start(self) -> Timestamp {
        Timestamp(self.0.saturating_mul(Self::LENGTH_MS))
    }

    /// The first moment after delivery, which is the start of the next interval.
    pub const fn end(self) -> Timestamp {
        self.start().plus_millis(Self::LENGTH_MS)
    }

    /// From this moment on no order is accepted and the auction is due.
    pub const fn gate_closure(self) -> Timestamp {
        self.start().minus_millis(Self::GATE_BEFORE_START_MS)
    }

    /// From this moment on no order may be cancelled or worsened.
    pub const fn firm_from(self) -> Timestamp {
        self.gate_closure().minus_millis(Self::FIRM_BEFORE_GATE_MS)
    }

    /// When the initial settlement is due; it never runs earlier (rules.md, section 9).
    pub const fn settlement_due(self) -> Timestamp {
        self.end().plus_millis(Self::SETTLEMENT_AFTER_END_MS)
    }

    /// When the final run is due: 00:00 park time on the 8th of the month after the local month
    /// in which this interval starts (rules.md, section 9).
    pub fn final_run_due(self, utc_offset_minutes: i16) -> Timestamp {
        self.next_month(Self::FINAL_RUN_DAY, utc_offset_minutes)
    }

    /// The deadline for this interval's spot price: 00:00 park time on the first day of the second
    /// month after the local month in which it starts (rules.md, section 25).
    pub fn spot_price_due(self, utc_offset_minutes: i16) -> Timestamp {
        let next = self.last_of_month(utc_offset_minutes).next();
        next.next_month(1, utc_offset_minutes)
    }

    /// The last interval that starts in the same local month.
    pub fn last_of_month(self, utc_offset_minutes: i16) -> DeliveryInterval {
        let next = self.next_month(1, utc_offset_minutes);
        DeliveryInterval(next.0.div_ceil(Self::LENGTH_MS)).minus(1)
    }

    /// The latest time at or before `moment` when a month's figures became complete: either the
    /// initial settlement of its last interval or its final settlement fell due.
    pub fn month_completed_by(moment: Timestamp, utc_offset_minutes: i16) -> Timestamp {
        let last_before = |interval: DeliveryInterval| {
            let local = LocalQuarter::of(interval, utc_offset_minutes);
            let days = u64::from(local.day).saturating_sub(1);
            interval.minus(days * Self::PER_DAY + u64::from(local.quarter_of_day) + 1)
        };
        let previous = last_before(DeliveryInterval::containing(moment));
        let earlier = last_before(previous);
        let dues = [
            previous.final_run_due(utc_offset_minutes),
            previous.settlement_due(),
            earlier.final_run_due(utc_offset_minutes),
        ];
        let passed = dues.into_iter().find(|due| *due <= moment);
        passed.unwrap_or(Timestamp(0))
    }

    /// 00:00 park time on a day of the month after that in which this interval starts.
    fn next_month(self, day: u8, utc_offset_minutes: i16) -> Timestamp {
        let local = LocalQuarter::of(self, utc_offset_minutes);
        let (year, month) = match local.month {
            12 => (local.year + 1, 1),
            month => (local.year, month + 1),
        };
        local::midnight(year, month, day, utc_offset_minutes)
    }

    /// When certificates of this interval expire: 00:00 park time on the first day of the month
    /// two years after the local month in which it starts, so that they are valid for 24 months,
    /// the month of production included.
    pub fn certificates_expire(self, utc_offset_minutes: i16) -> Timestamp {
        let local = LocalQuarter::of(self, utc_offset_minutes);
        let year = local.year + Self::CERTIFICATE_YEARS;
        local::midnight(year, local.month, 1, utc_offset_minutes)
    }

    /// The interval that follows.
    pub const fn next(self) -> DeliveryInterval {
        self.plus(1)
    }

    /// The interval `count` later, saturating on overflow.
    pub const fn plus(self, count: u64) -> DeliveryInterval {
        DeliveryInterval(self.0.saturating_add(count))
    }

    /// The interval `count` earlier, saturating at zero.
    pub const fn minus(self, count: u64) -> DeliveryInterval {
        DeliveryInterval(self.0.saturating_sub(count))
    }
}

/// Formats the index, as in `#1961568`.
impl fmt::Display for DeliveryInterval {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2026-01-01 00:00 UTC.
    const NEW_YEAR_2026_MS: u64 = 1_767_225_600_000;

    #[test]
    fn interval_includes_its_start_and_excludes_its_end() {
        let interval = DeliveryInterval::containing(Timestamp(NEW_YEAR_2026_MS));
        assert_eq!(interval.start(), Timestamp(NEW_YEAR_2026_MS));
        assert_eq!(interval.end(), Timestamp(NEW_YEAR_2026_MS + 900_000));
        let last = Timestamp(interval.end().0 - 1);
        assert_eq!(DeliveryInterval::containing(last), interval);
        assert_eq!(
            DeliveryInterval::containing(interval.end()),
            interval.next()
        );
    }

    #[test]
    fn gate_closure_and_settlement_times_match_the_documented_offsets() {
        let interval = DeliveryInterval::containing(Timestamp(NEW_YEAR_2026_MS));
        assert_eq!(interval.gate_closure().0, NEW_YEAR_2026_MS - 300_000);
        assert_eq!(interval.firm_from().0, NEW_YEAR_2026_MS - 600_000);
        assert_eq!(
            interval.settlement_due().0,
            NEW_YEAR_2026_MS + 900_000 + 3_600_000
        );
    }

    #[test]
    fn final_settlement_is_due_at_local_midnight_on_the_8th_of_next_month() {
        // 2026-01-31 23:45 in Shanghai (UTC+8) belongs to January: due 2026-02-08 00:00 there,
        // which is 2026-02-07 16:00 UTC = new year + 37 days + 16 h.
        let january = DeliveryInterval::containing(Timestamp(
            NEW_YEAR_2026_MS + (30 * 24 + 15) * 3_600_000 + 45 * 60_000,
        ));
        let due = NEW_YEAR_2026_MS + (37 * 24 + 16) * 3_600_000;
        assert_eq!(january.final_run_due(480), Timestamp(due));
        // A quarter later it is February there: due 28 days later.
        assert_eq!(
            january.next().final_run_due(480),
            Timestamp(due + 28 * 86_400_000)
        );
        // December runs over into the next year.
        let december = DeliveryInterval::containing(Timestamp(NEW_YEAR_2026_MS - 86_400_000));
        assert_eq!(
            december.final_run_due(0),
            Timestamp(NEW_YEAR_2026_MS + 7 * 86_400_000)
        );
    }

    #[test]
    fn last_interval_of_a_month_starts_in_that_month_at_any_utc_offset() {
        let month = |interval, offset| LocalQuarter::of(interval, offset).month;
        let first = DeliveryInterval::containing(Timestamp(NEW_YEAR_2026_MS));
        for offset in [0, 480, 7, -1, 839, -300] {
            for days in [0, 20, 31, 58, 59, 340, 364] {
                let interval = first.plus(days * DeliveryInterval::PER_DAY);
                let last = interval.last_of_month(offset);
                assert_eq!(month(last, offset), month(interval, offset));
                assert_ne!(month(last.next(), offset), month(interval, offset));
                assert!(last >= interval);
            }
        }
    }

    #[test]
    fn certificates_expire_after_24_months_including_the_production_month() {
        let january = DeliveryInterval::containing(Timestamp(
            NEW_YEAR_2026_MS + (30 * 24 + 15) * 3_600_000 + 45 * 60_000,
        ));
        // 2028-01-01 00:00 in Shanghai is 2027-12-31 16:00 UTC.
        let due = Timestamp(1_830_268_800_000);
        assert_eq!(january.certificates_expire(480), due);
        let february = Timestamp(due.0 + 31 * 86_400_000);
        assert_eq!(january.next().certificates_expire(480), february);
        let last = DeliveryInterval(u64::MAX);
        assert_eq!(last.certificates_expire(840), Timestamp(u64::MAX));
    }

    #[test]
    fn month_completion_time_is_the_latest_month_end_or_final_settlement() {
        // 2026-07-01 00:00 in Shanghai.
        let july = DeliveryInterval(1_980_928);
        let hours = |hours: u64| july.start().plus_millis(hours * 3_600_000);
        let by = |moment| DeliveryInterval::month_completed_by(moment, 480);
        assert_eq!(by(hours(1)), hours(1), "June is settled at 01:00");
        assert_eq!(by(hours(7 * 24 - 1)), hours(1));
        assert_eq!(
            by(hours(7 * 24)),
            hours(7 * 24),
            "its final run is on the 8th"
        );
        assert_eq!(by(hours(30 * 24)), hours(7 * 24));
        let june = july.minus(30 * DeliveryInterval::PER_DAY);
        let final_run_of_may = june.start().plus_millis(7 * 24 * 3_600_000);
        assert_eq!(by(hours(0)), final_run_of_may);
    }

    #[test]
    fn extreme_interval_numbers_saturate_instead_of_overflowing() {
        assert_eq!(DeliveryInterval(u64::MAX).start(), Timestamp(u64::MAX));
        assert_eq!(
            DeliveryInterval(u64::MAX).next(),
            DeliveryInterval(u64::MAX)
        );
        assert_eq!(DeliveryInterval(0).firm_from(), Timestamp(0));
        assert_eq!(DeliveryInterval(3).minus(5), DeliveryInterval(0));
        assert_eq!(
            DeliveryInterval(u64::MAX).final_run_due(840),
            Timestamp(u64::MAX)
        );
    }
}
