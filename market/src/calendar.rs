//! Kinds of days, by which tariffs differ: working days, weekends and holidays.
//!
//! A calendar is signed for each year, because the government announces holidays and make-up
//! working days only months ahead. Without a calendar, the day of the week decides.

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::interval::{DeliveryInterval, LocalQuarter};

/// The day type used for pricing.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum DayKind {
    /// Monday to Friday.
    Workday,
    /// Saturday or Sunday.
    Weekend,
    /// A public holiday.
    Holiday,
    /// A Saturday or Sunday worked to make up for a holiday.
    WorkedWeekend,
}

impl DayKind {
    /// All kinds, in the order in which a tariff has them.
    pub const ALL: [DayKind; 4] = [
        DayKind::Workday,
        DayKind::Weekend,
        DayKind::Holiday,
        DayKind::WorkedWeekend,
    ];

    /// The day type of the local day on which an interval starts, using its year's calendar from
    /// `calendars`. If there is none, the day of the week decides.
    pub fn among(
        interval: DeliveryInterval,
        utc_offset_minutes: i16,
        calendars: &[Calendar],
    ) -> DayKind {
        let year = LocalQuarter::of(interval, utc_offset_minutes).year;
        let mut calendars = calendars.iter();
        let calendar = calendars.find(|calendar| i64::from(calendar.year) == year);
        DayKind::of(interval, utc_offset_minutes, calendar)
    }

    /// The kind of the local day that an interval starts on. `calendar` is that of its year.
    pub fn of(
        interval: DeliveryInterval,
        utc_offset_minutes: i16,
        calendar: Option<&Calendar>,
    ) -> DayKind {
        let local = LocalQuarter::of(interval, utc_offset_minutes);
        let date = CalendarDay {
            month: local.month,
            day: local.day,
        };
        let is_weekend = weekday(interval, utc_offset_minutes) >= 5;
        match calendar {
            Some(calendar) if calendar.holidays.contains(&date) => DayKind::Holiday,
            Some(calendar) if calendar.worked.contains(&date) && is_weekend => {
                DayKind::WorkedWeekend
            }
            _ if is_weekend => DayKind::Weekend,
            _ => DayKind::Workday,
        }
    }
}

/// The local weekday that an interval starts on: 0 is Monday.
pub fn weekday(interval: DeliveryInterval, utc_offset_minutes: i16) -> u8 {
    let minutes =
        (interval.0 % DeliveryInterval::PER_WEEK) as i64 * 15 + i64::from(utc_offset_minutes);
    // 1970-01-01 was a Thursday.
    let weekday = (minutes.div_euclid(24 * 60) + 3).rem_euclid(7);
    u8::try_from(weekday).expect("a remainder of seven fits")
}

/// A month and day.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize, Deserialize,
)]
pub struct CalendarDay {
    /// 1 to 12.
    pub month: u8,
    /// 1 to 31.
    pub day: u8,
}

/// A year's holidays and working weekend days.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Calendar {
    /// The local year.
    pub year: u16,
    /// Holidays in order.
    pub holidays: Vec<CalendarDay>,
    /// Working weekend days, in order.
    pub worked: Vec<CalendarDay>,
}

/// Why a calendar cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum CalendarError {
    /// A day that the year does not have.
    #[error("{month}-{day} is not a valid date in this year; correct the calendar")]
    NoSuchDay {
        /// Its month.
        month: u8,
        /// Its day.
        day: u8,
    },
    /// A date is out of order or duplicated.
    #[error("{month}-{day} is duplicated or out of order; list each date once, in order")]
    NotInOrder {
        /// Its month.
        month: u8,
        /// Its day.
        day: u8,
    },
    /// A date is listed both as a holiday and as a working weekend day.
    #[error("{month}-{day} is both a holiday and a working weekend day; remove one")]
    Both {
        /// Its month.
        month: u8,
        /// Its day.
        day: u8,
    },
}

impl Calendar {
    /// Checks that all dates exist in the year, are sorted and appear only once across both lists.
    ///
    /// # Errors
    /// [`CalendarError`].
    pub fn check(&self) -> Result<(), CalendarError> {
        for days in [&self.holidays, &self.worked] {
            let mut before = None;
            for one in days {
                let CalendarDay { month, day } = *one;
                if day == 0 || day > self.days_of(month) {
                    return Err(CalendarError::NoSuchDay { month, day });
                }
                if before >= Some(one) {
                    return Err(CalendarError::NotInOrder { month, day });
                }
                before = Some(one);
            }
        }
        let both = self.worked.iter().find(|day| self.holidays.contains(day));
        match both {
            Some(&CalendarDay { month, day }) => Err(CalendarError::Both { month, day }),
            None => Ok(()),
        }
    }

    /// The day that follows another. The year's last is followed by one in month 13.
    pub fn day_after(&self, CalendarDay { month, day }: CalendarDay) -> CalendarDay {
        if day < self.days_of(month) {
            CalendarDay {
                month,
                day: day + 1,
            }
        } else {
            CalendarDay {
                month: month + 1,
                day: 1,
            }
        }
    }

    /// The number of days in a month, or zero for an invalid month.
    fn days_of(&self, month: u8) -> u8 {
        let year = self.year;
        let is_leap =
            year.is_multiple_of(4) && (!year.is_multiple_of(100) || year.is_multiple_of(400));
        match month {
            1 | 3 | 5 | 7 | 8 | 10 | 12 => 31,
            4 | 6 | 9 | 11 => 30,
            2 if is_leap => 29,
            2 => 28,
            _ => 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2026-07-01 00:00 in Shanghai, a Wednesday.
    const JULY: DeliveryInterval = DeliveryInterval(1_980_928);

    fn days(days: &[(u8, u8)]) -> Vec<CalendarDay> {
        let day = |&(month, day): &(u8, u8)| CalendarDay { month, day };
        days.iter().map(day).collect()
    }

    fn calendar(holidays: &[(u8, u8)], worked: &[(u8, u8)]) -> Calendar {
        Calendar {
            year: 2026,
            holidays: days(holidays),
            worked: days(worked),
        }
    }

    #[test]
    fn weekdays_follow_the_local_calendar() {
        assert_eq!(weekday(JULY, 480), 2);
        // Its first quarter in Shanghai is still Tuesday in UTC.
        assert_eq!(weekday(JULY, 0), 1);
        assert_eq!(weekday(JULY.plus(95), 480), 2);
        assert_eq!(weekday(JULY.plus(96), 480), 3);
        assert_eq!(weekday(DeliveryInterval(0), -480), 2);
    }

    #[test]
    fn holiday_calendar_overrides_the_day_of_the_week() {
        let calendar = calendar(&[(7, 1)], &[(7, 2), (7, 4)]);
        assert_eq!(calendar.check(), Ok(()));
        assert_eq!(
            DayKind::among(JULY, 480, std::slice::from_ref(&calendar)),
            DayKind::Holiday
        );
        assert_eq!(
            DayKind::among(JULY.plus(365 * 96), 480, &[]),
            DayKind::Workday
        );
        let kind = |day: u64, calendar| DayKind::of(JULY.plus(96 * day), 480, calendar);
        let kinds: Vec<DayKind> = (0..5).map(|day| kind(day, Some(&calendar))).collect();
        let expected = [
            DayKind::Holiday,
            // A worked weekday is a workday like any other.
            DayKind::Workday,
            DayKind::Workday,
            DayKind::WorkedWeekend,
            DayKind::Weekend,
        ];
        assert_eq!(kinds, expected);
        let without: Vec<DayKind> = (0..5).map(|day| kind(day, None)).collect();
        assert_eq!(without[..3], [DayKind::Workday; 3]);
        assert_eq!(without[3..], [DayKind::Weekend; 2]);
    }

    #[test]
    fn calendar_rejects_invalid_duplicate_or_unsorted_dates() {
        let month = 2;
        let day = 29;
        let wrong = CalendarError::NoSuchDay { month, day };
        assert_eq!(calendar(&[(2, 29)], &[]).check(), Err(wrong));
        assert!(calendar(&[(13, 1)], &[]).check().is_err());
        assert!(calendar(&[(1, 0)], &[]).check().is_err());
        assert!(calendar(&[(1, 2), (1, 2)], &[]).check().is_err());
        assert!(calendar(&[(1, 2), (1, 1)], &[]).check().is_err());
        assert!(calendar(&[(1, 3)], &[(1, 3)]).check().is_err());
        let leap = Calendar {
            year: 2028,
            ..calendar(&[(2, 29)], &[])
        };
        assert_eq!(leap.check(), Ok(()));
    }
}
