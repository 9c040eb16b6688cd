//! Calendars by year, and the tariffs that price by them.

use super::Registry;
use crate::clock::Clock;
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::table_number;
use wattle_formats::registration::TariffId;
use wattle_formats::rejection::Rejection;
use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::tariff::CalendarTariff;

/// Yearly calendars and calendar-based tariffs.
#[derive(Debug, Clone)]
pub struct Calendars {
    years: Table<u16, Calendar>,
    tariffs: Table<(TariffId, DeliveryInterval), CalendarTariff>,
}

parts!(Calendars { years, tariffs });

impl Default for Calendars {
    fn default() -> Calendars {
        Calendars {
            years: Table::new(table_number::CALENDARS),
            tariffs: Table::new(table_number::CALENDAR_TARIFFS),
        }
    }
}

impl Calendars {
    /// Calendars by their year.
    pub fn years(&self) -> &Table<u16, Calendar> {
        &self.years
    }

    /// Tariffs by id and first interval.
    pub fn tariffs(&self) -> &Table<(TariffId, DeliveryInterval), CalendarTariff> {
        &self.tariffs
    }

    /// The kind of an interval's local day. Without a calendar of its year the weekday decides, so
    /// that no year is without prices.
    pub fn kind(&self, interval: DeliveryInterval, utc_offset_minutes: i16) -> DayKind {
        let year = LocalQuarter::of(interval, utc_offset_minutes).year;
        let year = u16::try_from(year).ok();
        let calendar = year.and_then(|year| self.years.get(&year));
        DayKind::of(interval, utc_offset_minutes, calendar)
    }

    /// Removes the calendar tariff that a plain tariff with the same start replaces.
    pub(super) fn replace(&mut self, tariff: TariffId, from: DeliveryInterval) {
        self.tariffs.remove(&(tariff, from));
    }

    pub(super) fn check(&self) -> Result<(), RowError> {
        for (year, calendar) in self.years.iter() {
            let holds = calendar.year == *year && calendar.check().is_ok();
            require(
                table_number::CALENDARS,
                holds,
                "is not a valid calendar for its year",
            )?;
        }
        for (_, tariff) in self.tariffs.iter() {
            let holds = tariff.check().is_ok();
            require(
                table_number::CALENDAR_TARIFFS,
                holds,
                "is not a valid tariff",
            )?;
        }
        Ok(())
    }
}

impl Registry {
    /// Sets the calendar of a year that is not over. Days whose gates have closed keep the prices
    /// that were pinned for them.
    pub(crate) fn set_calendar(
        &mut self,
        clock: &Clock,
        calendar: &Calendar,
    ) -> Result<(), Rejection> {
        calendar.check().map_err(|_| Rejection::CalendarInvalid)?;
        let next = LocalQuarter::of(clock.next_gate, self.utc_offset_minutes);
        if i64::from(calendar.year) < next.year {
            return Err(Rejection::GateClosed);
        }
        self.prices.clear();
        self.calendars.years.insert(calendar.year, calendar.clone());
        Ok(())
    }

    pub(crate) fn set_calendar_tariff(
        &mut self,
        clock: &Clock,
        tariff: TariffId,
        from: DeliveryInterval,
        prices: &CalendarTariff,
    ) -> Result<(), Rejection> {
        clock.check_gate(from)?;
        prices.check().map_err(|_| Rejection::TariffInvalid)?;
        self.prices.clear();
        self.tariffs.remove(&(tariff, from));
        self.calendars
            .tariffs
            .insert((tariff, from), prices.clone());
        Ok(())
    }
}
