//! A file's time zone: its local times and day boundaries.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use wattle_market::interval::DeliveryInterval;

/// Minutes of a day.
pub(crate) const DAY: i64 = 24 * 60;
/// Minutes of an interval.
const INTERVAL: i64 = 15;

/// The UTC offsets of a file's times, and when each took effect.
#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Clock {
    /// Sorted pairs of a minute since 1970 and the UTC offset in minutes from then on.
    offsets: Vec<(i64, i64)>,
}

impl Clock {
    /// Builds a clock from observed pairs of a minute since 1970 and its UTC offset in minutes.
    pub(crate) fn from_observations(mut moments: Vec<(i64, i64)>) -> Self {
        moments.sort_unstable();
        moments.dedup_by_key(|(_, offset)| *offset);
        Self { offsets: moments }
    }

    /// The clock of a zone between two minutes since 1970.
    pub(crate) fn of_zone(zone: &TimeZone, from: i64, until: i64) -> Self {
        let offset = |minute: i64| {
            let moment = Timestamp::from_second(minute * 60).ok()?;
            Some(i64::from(zone.to_offset(moment).seconds()) / 60)
        };
        let mut offsets: Vec<_> = offset(from)
            .map(|ahead| (from, ahead))
            .into_iter()
            .collect();
        let start = Timestamp::from_second(from * 60).unwrap_or_default();
        for change in zone.following(start) {
            let minute = change.timestamp().as_second() / 60;
            if minute > until {
                break;
            }
            offsets.push((minute, i64::from(change.offset().seconds()) / 60));
        }
        Self { offsets }
    }

    /// Adds what another file shows of the same clock.
    pub(crate) fn extend(&mut self, other: &Clock) {
        // Each change is kept, because a later file may fill the time between two others.
        self.offsets.extend(&other.offsets);
        self.offsets.sort_unstable();
    }

    /// Minutes ahead of UTC at a minute since 1970.
    fn utc_offset_at(&self, minute: i64) -> i64 {
        let after = self.offsets.partition_point(|(from, _)| *from <= minute);
        let known = self.offsets.get(after.saturating_sub(1));
        known.map_or(0, |(_, ahead)| *ahead)
    }

    /// The local midnight that is `days_later` days after the start of the interval's day.
    fn midnight(&self, interval: DeliveryInterval, days_later: i64) -> DeliveryInterval {
        let minute = minute_of(interval);
        let day = (minute + self.utc_offset_at(minute)).div_euclid(DAY) + days_later;
        let near = day * DAY - self.utc_offset_at(minute);
        // Between midnight and the interval the clock may have changed.
        let midnight = day * DAY - self.utc_offset_at(near);
        DeliveryInterval(u64::try_from(midnight / INTERVAL).unwrap_or(0))
    }

    /// The first interval of the day in which an interval lies.
    #[must_use]
    pub fn day_start(&self, interval: DeliveryInterval) -> DeliveryInterval {
        self.midnight(interval, 0)
    }

    /// The first interval of the next day; a day has 92, 96 or 100 of them.
    #[must_use]
    pub fn next_day(&self, interval: DeliveryInterval) -> DeliveryInterval {
        self.midnight(interval, 1)
    }

    /// The start of an interval as the file writes it, such as `2024-06-03 00:15`.
    #[must_use]
    pub fn time(&self, interval: DeliveryInterval) -> String {
        let minute = minute_of(interval);
        let local =
            Timestamp::from_second((minute + self.utc_offset_at(minute)) * 60).unwrap_or_default();
        let local = TimeZone::UTC.to_datetime(local);
        format!("{} {:02}:{:02}", local.date(), local.hour(), local.minute())
    }

    /// How far the clock is ahead of UTC at an interval, such as `+02:00`.
    #[must_use]
    pub fn offset(&self, interval: DeliveryInterval) -> String {
        let ahead = self.utc_offset_at(minute_of(interval));
        let sign = if ahead < 0 { '-' } else { '+' };
        let ahead = ahead.abs();
        format!("{sign}{:02}:{:02}", ahead / 60, ahead % 60)
    }
}

fn minute_of(interval: DeliveryInterval) -> i64 {
    // A file's interval numbers fit in 32 bits.
    i64::try_from(interval.0).unwrap_or(i64::from(u32::MAX)) * INTERVAL
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(text: &str) -> DeliveryInterval {
        let moment: Timestamp = text.parse().unwrap();
        DeliveryInterval(u64::try_from(moment.as_second()).unwrap() / 900)
    }

    #[test]
    fn days_have_92_96_or_100_intervals_under_daylight_saving_time() {
        let vienna = TimeZone::get("Europe/Vienna").unwrap();
        let minute = |text| minute_of(at(text));
        let from = minute("2024-01-01T00:00Z");
        let clock = Clock::of_zone(&vienna, from, minute("2025-01-01T00:00Z"));
        for (noon, length) in [
            ("2024-03-31T12:00+02:00", 92),
            ("2024-06-03T12:00+02:00", 96),
            ("2024-10-27T12:00+01:00", 100),
            ("2024-10-27T00:00+02:00", 100),
        ] {
            let start = clock.day_start(at(noon));
            let end = clock.next_day(at(noon));
            assert_eq!(end.0 - start.0, length, "{noon}");
            assert!(clock.time(start).ends_with(" 00:00"), "{noon}");
        }
    }

    #[test]
    fn daylight_saving_change_is_inferred_from_the_utc_offsets_in_a_file() {
        let seen = |text, ahead| (minute_of(at(text)), ahead);
        let clock = Clock::from_observations(vec![
            seen("2024-10-27T01:00Z", 60),
            seen("2024-10-26T22:00Z", 120),
            seen("2024-10-26T23:00Z", 120),
        ]);
        let day = at("2024-10-26T22:00Z");
        assert_eq!(clock.next_day(day).0 - day.0, 100);
        assert_eq!(clock.time(day), "2024-10-27 00:00");
        assert_eq!(clock.offset(day), "+02:00");
    }
}
