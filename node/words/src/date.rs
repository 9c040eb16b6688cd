//! Calendar days in park time.

use std::fmt;
use std::str::FromStr;

use jiff::{SignedDuration, civil};
use serde::{Deserialize, Serialize};
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};

const EPOCH: Date = Date(civil::Date::constant(1970, 1, 1));
const DAY_MINUTES: i64 = 1_440;

/// A local date, written as `2026-07-01`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(extend("format" = "date", "pattern" = r"^(19[7-9]|[2-9][0-9]{2})[0-9]-[0-9]{2}-[0-9]{2}$")))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Date(#[cfg_attr(feature = "schema", schemars(with = "String"))] pub civil::Date);

impl Date {
    /// The day of a moment.
    pub fn of(time: Timestamp, utc_offset_minutes: i16) -> Date {
        let minutes = (time.0 / 60_000) as i64 + i64::from(utc_offset_minutes);
        EPOCH.plus(minutes.div_euclid(DAY_MINUTES))
    }

    /// The day with this [`number`](Date::number).
    pub fn from_number(number: i32) -> Date {
        EPOCH.plus(number)
    }

    /// The first day of a month.
    pub fn first_of(month: LocalMonth) -> Date {
        format!("{month}-01").parse().unwrap_or_default()
    }

    /// The days since 1970-01-01.
    pub fn number(self) -> i32 {
        self.since(EPOCH) as i32
    }

    /// Its first interval.
    pub fn first(self, utc_offset_minutes: i16) -> DeliveryInterval {
        let minutes = self.since(EPOCH) * DAY_MINUTES - i64::from(utc_offset_minutes);
        DeliveryInterval(minutes.max(0) as u64 / 15)
    }

    /// The month that contains the day.
    pub fn month(self) -> LocalMonth {
        LocalMonth(u32::from(self.0.year().unsigned_abs()) * 12 + self.0.month() as u32 - 1)
    }

    /// The day of the week, from 0 for Monday.
    pub fn weekday(self) -> usize {
        self.0.weekday().to_monday_zero_offset() as usize
    }

    /// The date that many days later.
    #[must_use]
    pub fn plus(self, days: impl Into<i64>) -> Date {
        let seconds = days.into().saturating_mul(DAY_MINUTES * 60);
        Date(self.0.saturating_add(SignedDuration::from_secs(seconds)))
    }

    /// The number of days after another day.
    pub fn since(self, other: Date) -> i64 {
        self.0.duration_since(other.0).as_mins() / DAY_MINUTES
    }
}

impl FromStr for Date {
    type Err = String;

    fn from_str(text: &str) -> Result<Date, String> {
        crate::moment::date(text).map(Date)
    }
}

impl fmt::Display for Date {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

impl TryFrom<String> for Date {
    type Error = String;

    fn try_from(text: String) -> Result<Date, String> {
        text.parse()
    }
}

impl From<Date> for String {
    fn from(date: Date) -> String {
        date.to_string()
    }
}
