//! Local calendar dates.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_words::moment;

/// A local date, written as `2026-07-01`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(extend("format" = "date", "pattern" = r"^(19[7-9]|[2-9][0-9]{2})[0-9]-[0-9]{2}-[0-9]{2}$")))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Date(
    /// Days since 1970-01-01.
    pub i32,
);

impl Date {
    /// The date on which an interval starts.
    pub fn of(interval: DeliveryInterval, utc_offset_minutes: i16) -> Date {
        Date((interval.0 as i64 * 15 + i64::from(utc_offset_minutes)).div_euclid(1_440) as i32)
    }

    /// Its first interval.
    pub fn first(self, utc_offset_minutes: i16) -> DeliveryInterval {
        let minutes = i64::from(self.0) * 1_440 - i64::from(utc_offset_minutes);
        DeliveryInterval(minutes.max(0) as u64 / 15)
    }

    /// The date that many days later.
    #[must_use]
    pub fn plus(self, days: i32) -> Date {
        Date(self.0 + days)
    }

    /// The day of the week, from 0 for Monday.
    pub fn weekday(self) -> usize {
        (self.0 + 3).rem_euclid(7) as usize
    }

    pub(crate) fn month(self) -> LocalMonth {
        LocalMonth::of(self.first(0), 0)
    }
}

impl fmt::Display for Date {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&moment::day_and_time(self.first(0), 0).0)
    }
}

impl FromStr for Date {
    type Err = String;

    fn from_str(text: &str) -> Result<Date, String> {
        let date = moment::first_of_day(text, 0).map(|first| Date::of(first, 0));
        date.ok_or_else(|| {
            tr!(
                "invalid date {}; use a form such as 2026-07-01",
                format!("{text:?}")
            )
        })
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
