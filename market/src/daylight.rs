//! What the sun allows anywhere in China, by month (docs/reference/solar.md).
//!
//! The whole country has one clock, so noon falls between 10:45 and 15:20.

use crate::interval::{DeliveryInterval, LocalMonth, LocalQuarter};

/// China's offset from UTC, in minutes.
const CHINA: i16 = 480;

/// The limits of one month.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Daylight {
    /// The hour before which the sun has risen nowhere.
    pub first_hour: u8,
    /// The hour by which it has set everywhere.
    pub last_hour: u8,
    /// The longest day in any one place, in hours.
    pub hours: u8,
    /// The most that a kW of panels yields on a clear day, in Wh.
    pub clear_day_wh: u16,
    /// The most that it yields on an average day of the month, in Wh.
    pub average_day_wh: u16,
}

const fn row(first_hour: u8, last_hour: u8, hours: u8, yields_wh: [u16; 2]) -> Daylight {
    Daylight {
        first_hour,
        last_hour,
        hours,
        clear_day_wh: yields_wh[0],
        average_day_wh: yields_wh[1],
    }
}

const JUNE: Daylight = row(3, 23, 17, [8_300, 7_000]);
const MONTHS: [Daylight; 12] = [
    row(6, 21, 12, [7_000, 6_300]),
    row(5, 21, 13, [7_500, 6_700]),
    row(4, 22, 14, [7_800, 7_000]),
    row(3, 22, 16, [8_000, 7_000]),
    row(3, 23, 17, [8_300, 7_000]),
    JUNE,
    row(3, 23, 17, [8_300, 7_000]),
    row(3, 23, 16, [8_100, 7_000]),
    row(4, 22, 15, [7_800, 7_000]),
    row(4, 21, 13, [7_600, 6_800]),
    row(5, 21, 12, [7_100, 6_400]),
    row(6, 20, 12, [6_600, 6_000]),
];

impl Daylight {
    /// A month's limits. A park in another time zone has June's all year, because its seasons are
    /// unknown.
    pub fn of(month: LocalMonth, utc_offset_minutes: i16) -> Daylight {
        if utc_offset_minutes == CHINA {
            MONTHS[month.0 as usize % 12]
        } else {
            JUNE
        }
    }

    /// Whether the sun shines nowhere in an interval.
    pub fn is_dark(at: DeliveryInterval, utc_offset_minutes: i16) -> bool {
        let month = Daylight::of(LocalMonth::of(at, utc_offset_minutes), utc_offset_minutes);
        let hour = LocalQuarter::of(at, utc_offset_minutes).quarter_of_day / 4;
        !(month.first_hour..month.last_hour).contains(&hour)
    }
}
