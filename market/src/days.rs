//! A site's local time and calendar: maps intervals to local days and day types.

use crate::calendar::{Calendar, CalendarError, DayKind, weekday};
use crate::interval::{DeliveryInterval, LocalMonth, LocalQuarter};

/// A site's UTC offset and holiday calendars.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Days {
    utc_offset_minutes: i16,
    calendars: Vec<Calendar>,
}

/// A class of days with similar load profiles.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DayClass {
    /// A working day.
    Work,
    /// A Saturday that is neither a working day nor a holiday.
    Saturday,
    /// A Sunday or a holiday.
    Sunday,
}

impl Days {
    /// Creates the calendar of a site that is `utc_offset_minutes` ahead of UTC (480 in Shanghai).
    /// In a year without a holiday calendar, the day of the week decides the day type.
    ///
    /// # Errors
    /// [`CalendarError`] if a calendar is invalid.
    pub fn new(utc_offset_minutes: i16, calendars: Vec<Calendar>) -> Result<Days, CalendarError> {
        calendars.iter().try_for_each(Calendar::check)?;
        Ok(Days {
            utc_offset_minutes,
            calendars,
        })
    }

    /// The tariff day type of the local day on which an interval starts.
    #[must_use]
    pub fn kind(&self, interval: DeliveryInterval) -> DayKind {
        DayKind::among(interval, self.utc_offset_minutes, &self.calendars)
    }

    /// The local month that an interval starts in.
    #[must_use]
    pub fn month(&self, interval: DeliveryInterval) -> LocalMonth {
        LocalMonth::of(interval, self.utc_offset_minutes)
    }

    /// How far clocks are ahead of UTC, in minutes.
    #[must_use]
    pub fn utc_offset_minutes(&self) -> i16 {
        self.utc_offset_minutes
    }

    /// The quarter of the local day, 0 to 95.
    pub fn quarter(&self, interval: DeliveryInterval) -> usize {
        usize::from(LocalQuarter::of(interval, self.utc_offset_minutes).quarter_of_day)
    }

    /// The load profile class and weekday of an interval's local day.
    pub fn day_class(&self, interval: DeliveryInterval) -> (DayClass, u8) {
        let weekday = weekday(interval, self.utc_offset_minutes);
        let habit = match self.kind(interval) {
            DayKind::Workday | DayKind::WorkedWeekend => DayClass::Work,
            DayKind::Weekend if weekday == 5 => DayClass::Saturday,
            DayKind::Weekend | DayKind::Holiday => DayClass::Sunday,
        };
        (habit, weekday)
    }
}
