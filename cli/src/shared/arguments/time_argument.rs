//! Delivery intervals as users type them: by their start, in park time or with a UTC offset. A time
//! without a date means today.

use std::str::FromStr;

use jiff::civil::{Date, DateTime, Time};
use jiff::tz::Offset;
use tr::tr;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_words::amount::plain;
use wattle_words::moment;

use crate::shared::terminal::failure::Failure;

/// A day as it was typed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Day {
    /// A calendar date.
    Date(Date),
    /// A number of days relative to today in park time.
    Near(i8),
}

/// The start of a delivery interval as it was typed, or a whole day.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Moment {
    /// With an offset or `Z`.
    Absolute(jiff::Timestamp),
    /// In park time.
    Local(Day, Time),
    /// A whole day in park time, which is valid only as the start or end of a period.
    Whole(Day),
    /// An interval number as the ledger shows it, such as `#1961568`.
    Index(u64),
}

/// The park's UTC offset and, if a node reported it, the current time.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ParkClock {
    pub(crate) offset_minutes: i16,
    pub(crate) now: Option<Timestamp>,
}

impl From<i16> for ParkClock {
    /// The clock for an export, which has no current time.
    fn from(offset_minutes: i16) -> ParkClock {
        ParkClock {
            offset_minutes,
            now: None,
        }
    }
}

impl FromStr for Day {
    type Err = ();

    fn from_str(text: &str) -> Result<Day, ()> {
        let days = match text {
            "yesterday" | "昨天" | "昨日" => -1,
            "today" | "今天" | "今日" => 0,
            "tomorrow" | "明天" | "明日" => 1,
            "后天" => 2,
            date => return moment::date(date).map(Day::Date).map_err(|_| ()),
        };
        Ok(Day::Near(days))
    }
}

impl FromStr for Moment {
    type Err = String;

    fn from_str(typed: &str) -> Result<Moment, String> {
        let text = moment::standardized(typed);
        let quoted = format!("{typed:?}");
        let wrong = || {
            tr!(
                "invalid time {}; use a format such as 12:00, tomorrow 12:00, \
             2026-11-24T10:00 or 2026-11-24T10:00+08:00",
                quoted
            )
        };
        if let Some(index) = text.strip_prefix('#') {
            let index = index.parse().map_err(|_| {
                tr!(
                    "invalid interval number {}; use a format such as #1980928",
                    quoted
                )
            })?;
            return Ok(Moment::Index(index));
        }
        if let Ok(day) = text.parse() {
            return Ok(Moment::Whole(day));
        }
        // RFC 3339 allows a lowercase t as the separator, but words like "today" contain it too.
        let begins_with_date = text.starts_with(|first: char| first.is_ascii_digit());
        let parts = if begins_with_date {
            text.split_once(['T', 't', ' '])
        } else {
            // Chinese has no space between the day and the time.
            text.split_once(['T', ' ']).or_else(|| {
                let digit = text.find(|next: char| next.is_ascii_digit())?;
                Some(text.split_at(digit))
            })
        };
        let (day, clock) = match parts {
            Some((day, clock)) => (day, clock.trim_start()),
            None => ("today", text.as_str()),
        };
        // A time without a UTC offset is in park time.
        let moment = if clock.contains(['Z', 'z', '+', '-']) {
            Moment::Absolute(format!("{day}T{clock}").parse().map_err(|_| wrong())?)
        } else {
            let day = day.parse().map_err(|()| wrong())?;
            Moment::Local(day, clock_time(clock).ok_or_else(wrong)?)
        };
        if moment.is_quarter() {
            Ok(moment)
        } else {
            Err(tr!(
                "{} is not the start of a delivery interval; use a time ending in :00, :15, \
             :30 or :45",
                quoted
            ))
        }
    }
}

/// A time of day like 8:00, 08:00 or 08:00:00.
fn clock_time(text: &str) -> Option<Time> {
    let (hour, _) = text.split_once(':')?;
    let zero = if hour.len() == 1 { "0" } else { "" };
    format!("{zero}{text}").parse().ok()
}

impl Moment {
    fn is_quarter(self) -> bool {
        match self {
            Moment::Absolute(time) => {
                time.as_nanosecond() % (i128::from(DeliveryInterval::LENGTH_MS) * 1_000_000) == 0
            }
            Moment::Local(_, time) => {
                time.minute() % 15 == 0 && time.second() == 0 && time.subsec_nanosecond() == 0
            }
            Moment::Whole(_) | Moment::Index(_) => true,
        }
    }

    /// The interval that starts at this time.
    pub(crate) fn interval(self, clock: impl Into<ParkClock>) -> Result<DeliveryInterval, Failure> {
        let clock = clock.into();
        let (day, time) = match self {
            Moment::Index(index) => return Ok(DeliveryInterval(index)),
            Moment::Absolute(time) => return starting(Some(time)),
            Moment::Local(day, time) => (day, time),
            Moment::Whole(_) => {
                return Err(Failure::usage(
                    tr!("the time of day is missing"),
                    tr!("use a format such as 12:00, tomorrow 12:00 or 2026-11-24T10:00"),
                ));
            }
        };
        let local = day.date(clock)?.to_datetime(time);
        starting(offset(clock.offset_minutes).and_then(|offset| offset.to_timestamp(local).ok()))
    }

    /// The first interval of a period that begins here.
    pub(crate) fn first(self, clock: impl Into<ParkClock>) -> Result<DeliveryInterval, Failure> {
        match self {
            Moment::Whole(day) => Moment::Local(day, Time::midnight()).interval(clock),
            moment => moment.interval(clock),
        }
    }

    /// The last interval of a period that ends here. A whole day ends with its last interval.
    pub(crate) fn last(self, clock: impl Into<ParkClock>) -> Result<DeliveryInterval, Failure> {
        let first = self.first(clock)?;
        Ok(match self {
            Moment::Whole(_) => first.plus(DeliveryInterval::PER_DAY - 1),
            _ => first,
        })
    }
}

impl Day {
    fn date(self, clock: ParkClock) -> Result<Date, Failure> {
        let days = match self {
            Day::Date(date) => return Ok(date),
            Day::Near(days) => days,
        };
        let today = clock.now.and_then(|now| {
            let now = jiff::Timestamp::from_millisecond(i64::try_from(now.0).ok()?).ok()?;
            let today = offset(clock.offset_minutes)?.to_datetime(now).date();
            today.checked_add(jiff::Span::new().days(days)).ok()
        });
        today.ok_or_else(|| {
            Failure::usage(
                tr!("relative dates are not available in offline commands"),
                tr!("include the date, such as 2026-11-24T10:00"),
            )
        })
    }
}

fn starting(time: Option<jiff::Timestamp>) -> Result<DeliveryInterval, Failure> {
    let start = time.and_then(|time| u64::try_from(time.as_millisecond()).ok());
    let aligned = start.filter(|start| start % DeliveryInterval::LENGTH_MS == 0);
    let interval = aligned.map(|start| DeliveryInterval::containing(Timestamp(start)));
    interval.ok_or_else(|| {
        Failure::usage(
            tr!("invalid time: expected the start of a 15-minute interval in 1970 or later"),
            tr!("use park time, such as 2026-11-24T10:00"),
        )
    })
}

/// One interval, or consecutive intervals within a day, such as `tomorrow 11:00-14:00`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct TimeRange {
    pub(crate) start: Moment,
    /// 1 to 96.
    pub(crate) intervals: u16,
}

impl FromStr for TimeRange {
    type Err = String;

    fn from_str(typed: &str) -> Result<TimeRange, String> {
        let text = plain(typed);
        // A dash after a time of day always starts the end time, never a negative UTC offset.
        let parts = text.rsplit_once(['-', '–', '—', '~', '至', '到']);
        let Some((start, end)) = parts.filter(|(start, _)| start.contains(':')) else {
            return Ok(TimeRange {
                start: typed.parse()?,
                intervals: 1,
            });
        };
        let start = start.parse()?;
        let end = quarter(end.trim())?;
        let length = match start {
            Moment::Local(_, time) => {
                end.checked_sub((time.hour() * 4 + time.minute() / 15).unsigned_abs())
            }
            _ => None,
        };
        match length {
            Some(length @ 1..) => Ok(TimeRange {
                start,
                intervals: length.into(),
            }),
            _ => Err(tr!(
                "invalid time range {}; use park time and a later end on the same day, such as \
             11:00-14:00 or 22:00-24:00",
                format!("{typed:?}")
            )),
        }
    }
}

/// A month in park time, such as `2026-11`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Month {
    /// The same month as the market's type.
    pub(crate) local: LocalMonth,
    first_day: DateTime,
}

impl FromStr for Month {
    type Err = String;

    fn from_str(text: &str) -> Result<Month, String> {
        let quoted = format!("{text:?}");
        let wrong = || tr!("invalid month {}; use YYYY-MM, such as 2026-11", quoted);
        let local = moment::month(text)?;
        let text = local.to_string();
        if text.len() != 7 || !text.is_ascii() {
            return Err(wrong());
        }
        let first_day = format!("{text}-01T00:00").parse().map_err(|_| wrong())?;
        Ok(Month { local, first_day })
    }
}

impl std::fmt::Display for Month {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{}", self.local)
    }
}

impl Month {
    /// Its first and last delivery interval at this UTC offset.
    pub(crate) fn intervals(
        self,
        utc_offset_minutes: i16,
    ) -> Result<(DeliveryInterval, DeliveryInterval), Failure> {
        let next = jiff::Span::new().months(1);
        let next = self
            .first_day
            .checked_add(next)
            .map_err(|_| out_of_range())?;
        let midnight = |day: DateTime| {
            Moment::Local(Day::Date(day.date()), Time::midnight()).interval(utc_offset_minutes)
        };
        Ok((midnight(self.first_day)?, midnight(next)?.minus(1)))
    }
}

fn out_of_range() -> Failure {
    Failure::usage(
        tr!("the month is out of range"),
        tr!("use YYYY-MM, such as 2026-11"),
    )
}

fn offset(minutes: i16) -> Option<Offset> {
    Offset::from_seconds(i32::from(minutes) * 60).ok()
}

/// Parses `HH:MM` into the number of quarter hours since midnight, from 0 to 96.
pub(crate) fn quarter(text: &str) -> Result<u8, String> {
    let wrong = || {
        tr!(
            "invalid time {text}: expected 00:00 to 24:00 in 15-minute steps, such as 08:15",
            text = format!("{text:?}")
        )
    };
    let (hour, minute) = text.split_once(':').ok_or_else(wrong)?;
    let digits = |part: &str| part.bytes().all(|b| b.is_ascii_digit());
    let is_time = (1..=2).contains(&hour.len()) && minute.len() == 2;
    if !is_time || !digits(hour) || !digits(minute) {
        return Err(wrong());
    }
    let hour: u8 = hour.parse().map_err(|_| wrong())?;
    let minute: u8 = minute.parse().map_err(|_| wrong())?;
    let is_quarter =
        minute < 60 && minute.is_multiple_of(15) && (hour < 24 || (hour == 24 && minute == 0));
    is_quarter.then(|| hour * 4 + minute / 15).ok_or_else(wrong)
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_words::moment::{day_and_time, interval_text, time_text};

    const SHANGHAI: i16 = 480;
    /// 2026-07-01 00:00 in Shanghai.
    const JULY: DeliveryInterval = DeliveryInterval(1_980_928);

    #[test]
    fn equivalent_time_formats_parse_to_the_same_interval() {
        for text in [
            "2026-07-01T00:00",
            "2026-07-01T00:00:00",
            "2026-07-01T00:00+08:00",
            "2026-07-01T00:00:00+08:00",
            "2026-06-30T16:00Z",
            "2026-06-30T16:00:00Z",
            "#1980928",
            "2026-07-01 00:00",
            "2026-07-01 0:00",
            "２０２６-07-01T00：00",
        ] {
            let moment: Moment = text.parse().unwrap();
            assert_eq!(moment.interval(SHANGHAI).unwrap(), JULY, "{text}");
        }
        assert_eq!(interval_text(JULY, SHANGHAI), "2026-07-01T00:00+08:00");
        assert_eq!(time_text(JULY.start(), 0), "2026-06-30T16:00:00+00:00");
    }

    #[test]
    fn relative_times_use_the_park_date_and_a_date_covers_the_whole_day() {
        // The evening of 30 June in UTC is 1 July in Shanghai.
        let clock = ParkClock {
            offset_minutes: SHANGHAI,
            now: Some(JULY.start().plus_millis(60_000)),
        };
        for (text, later) in [
            ("0:00", 0),
            ("12:00", 48),
            ("today 12:00", 48),
            ("tomorrow 12:00", 96 + 48),
            ("明天 12：00", 96 + 48),
            ("yesterday 00:15", -95),
        ] {
            let moment: Moment = text.parse().unwrap();
            let interval = moment.interval(clock).unwrap();
            assert_eq!(interval.0 as i64 - JULY.0 as i64, later, "{text}");
            assert!(
                moment.interval(SHANGHAI).is_err(),
                "{text} has no day there"
            );
        }
        let day: Moment = "2026-07-01".parse().unwrap();
        assert_eq!(day.first(SHANGHAI).unwrap(), JULY);
        assert_eq!(day.last(SHANGHAI).unwrap(), JULY.plus(95));
    }

    #[test]
    fn time_range_excludes_its_end_and_stays_within_a_day() {
        let clock = ParkClock {
            offset_minutes: SHANGHAI,
            now: Some(JULY.start()),
        };
        for (text, first, count) in [
            ("11:00", 44, 1),
            ("11:00-14:00", 44, 12),
            ("9:45 - 10:00", 39, 1),
            ("0:00-24:00", 0, 96),
            ("tomorrow 11:00-14:00", 140, 12),
            ("明天11：00～14：00", 140, 12),
            ("2026-07-02T11:00-14:00", 140, 12),
            ("2026-07-02T11:00", 140, 1),
            ("2026-07-02T11:00+08:00", 140, 1),
        ] {
            let range: TimeRange = text.parse().unwrap();
            let found = (range.start.interval(clock).unwrap(), range.intervals);
            assert_eq!(found, (JULY.plus(first), count), "{text}");
        }
        for text in [
            "14:00-11:00",
            "11:00-11:00",
            "11:00-",
            "11:00-14:10",
            "23:00-24:15",
            "11-14",
            "2026-07-02T11:00Z-14:00",
        ] {
            assert!(text.parse::<TimeRange>().is_err(), "{text}");
        }
    }

    #[test]
    fn month_boundaries_use_the_park_time_zone() {
        let month: Month = "2026-07".parse().unwrap();
        let (from, to) = month.intervals(SHANGHAI).unwrap();
        assert_eq!(from, JULY);
        assert_eq!(to, JULY.plus(31 * 96 - 1));
        assert_eq!(
            day_and_time(to, SHANGHAI),
            ("2026-07-31".to_owned(), "23:45".to_owned())
        );
        let december: Month = "2026-12".parse().unwrap();
        let (from, to) = december.intervals(0).unwrap();
        assert_eq!(to.0 - from.0 + 1, 31 * 96);
        for text in ["2026-13", "2026-0", "2026", "2026-07-01", "202607", "July"] {
            assert!(text.parse::<Month>().is_err(), "{text}");
        }
    }

    #[test]
    fn invalid_times_are_rejected_with_the_reason() {
        for (text, reason) in [
            ("2026-07-01T00:07", "start of a delivery interval"),
            ("2026-07-01T00:00:01", "start of a delivery interval"),
            ("2026-07-01T00:07+08:00", "start of a delivery interval"),
            ("noon", "12:00, tomorrow 12:00"),
            ("25:00", "invalid time"),
            ("2026-13-01T00:00", "invalid time"),
            ("2026-07-01T25:00", "invalid time"),
            ("#-1", "#1980928"),
        ] {
            let error = text.parse::<Moment>().unwrap_err();
            assert!(error.contains(reason), "{text}: {error}");
        }
        for whole in ["2026-07-01", "tomorrow"] {
            let moment: Moment = whole.parse().unwrap();
            assert!(
                moment.interval(SHANGHAI).is_err(),
                "{whole} has no time of day"
            );
        }
        let before_1970: Moment = "1960-01-01T00:00".parse().unwrap();
        assert!(before_1970.interval(SHANGHAI).is_err());
    }
}
