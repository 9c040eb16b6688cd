//! Tariffs that differ between working days, weekends and holidays, with any number of prices.

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::QUARTERS_PER_DAY;
use crate::calendar::DayKind;
use crate::interval::{DeliveryInterval, LocalQuarter};
use crate::limits;
use crate::units::Price;

/// A time range with one price.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct PriceRange {
    /// The end of the range (exclusive), in 15-minute intervals from 1 to 96. Each range starts
    /// where the previous one ends, and the first starts at 0.
    pub until_quarter: u8,
    /// The price per kWh, including VAT.
    pub price: Price,
}

/// A retail tariff by month, day type and time of day.
///
/// A signed event can contain an invalid tariff, so call [`CalendarTariff::check`] before use.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct CalendarTariff {
    /// The index into `days` for each day type in [`DayKind::ALL`] and each month.
    pub months: [[u8; 12]; 4],
    /// Daily price schedules, at most `limits::TARIFF_DAYS_MAX`.
    pub days: Vec<Vec<PriceRange>>,
}

/// Why a calendar tariff is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum CalendarTariffError {
    /// There are no daily schedules, or too many.
    #[error("the tariff has {count} daily schedules, expected 1 to 48; remove unused schedules")]
    DayCount {
        /// How many there are.
        count: usize,
    },
    /// A month refers to an undefined daily schedule.
    #[error("month {month} refers to undefined daily schedule {day}; use a listed schedule")]
    NoSuchDay {
        /// The month, 1 to 12.
        month: u8,
        /// The undefined schedule index.
        day: u8,
    },
    /// A daily schedule has a gap or overlap.
    #[error(
        "daily schedule {day} has a gap or overlap; cover 00:00 to 24:00 with consecutive ranges"
    )]
    DayNotCovered {
        /// The schedule's index.
        day: usize,
    },
    /// A price lies beyond the market's bounds.
    #[error("price {price} is outside 0 to 100 CNY/kWh")]
    PriceOutOfRange {
        /// The price.
        price: Price,
    },
}

impl CalendarTariff {
    /// Checks that the tariff has exactly one valid price for every interval of every day type in
    /// every month.
    ///
    /// # Errors
    /// [`CalendarTariffError`].
    pub fn check(&self) -> Result<(), CalendarTariffError> {
        let count = self.days.len();
        if count == 0 || count > limits::TARIFF_DAYS_MAX {
            return Err(CalendarTariffError::DayCount { count });
        }
        for kind in &self.months {
            for (month, day) in (1..).zip(*kind) {
                if usize::from(day) >= count {
                    return Err(CalendarTariffError::NoSuchDay { month, day });
                }
            }
        }
        for (day, ranges) in self.days.iter().enumerate() {
            let mut quarter = 0;
            for range in ranges {
                if range.until_quarter <= quarter {
                    return Err(CalendarTariffError::DayNotCovered { day });
                }
                quarter = range.until_quarter;
                let price = range.price;
                if !(0..=limits::PRICE_MAX).contains(&price.0) {
                    return Err(CalendarTariffError::PriceOutOfRange { price });
                }
            }
            if quarter != QUARTERS_PER_DAY {
                return Err(CalendarTariffError::DayNotCovered { day });
            }
        }
        Ok(())
    }

    /// The price in `interval` on a day of type `kind`, where clocks are `utc_offset_minutes` ahead
    /// of UTC.
    ///
    /// # Panics
    /// If the tariff does not pass [`CalendarTariff::check`].
    pub fn price(
        &self,
        interval: DeliveryInterval,
        utc_offset_minutes: i16,
        kind: DayKind,
    ) -> Price {
        let local = LocalQuarter::of(interval, utc_offset_minutes);
        let day = self.months[kind as usize][usize::from(local.month - 1)];
        let mut ranges = self.days[usize::from(day)].iter();
        let range = ranges.find(|range| local.quarter_of_day < range.until_quarter);
        range.expect("a checked day prices every quarter").price
    }

    /// The tariff's highest price.
    pub fn price_max(&self) -> Option<Price> {
        self.prices().max()
    }

    /// The tariff's lowest price. The export price should be below it.
    pub fn price_min(&self) -> Option<Price> {
        self.prices().min()
    }

    fn prices(&self) -> impl Iterator<Item = Price> {
        let ranges = self.days.iter().flatten();
        ranges.map(|range| range.price)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn range(until_quarter: u8, price: i64) -> PriceRange {
        PriceRange {
            until_quarter,
            price: Price(price),
        }
    }

    #[test]
    fn calendar_tariff_prices_depend_on_day_type_month_and_time() {
        let mut months = [[0; 12]; 4];
        months[DayKind::Holiday as usize][6] = 1;
        let tariff = CalendarTariff {
            months,
            days: vec![vec![range(32, 300), range(96, 900)], vec![range(96, 100)]],
        };
        assert_eq!(tariff.check(), Ok(()));
        // 2026-07-01 00:00 in Shanghai.
        let first = DeliveryInterval(1_980_928);
        let price = |later, kind| tariff.price(first.plus(later), 480, kind).0;
        assert_eq!(price(31, DayKind::Workday), 300);
        assert_eq!(price(32, DayKind::Workday), 900);
        assert_eq!(price(32, DayKind::Holiday), 100);
        assert_eq!(price(31 * 96 + 32, DayKind::Holiday), 900, "in August");
        assert_eq!(
            (tariff.price_min(), tariff.price_max()),
            (Some(Price(100)), Some(Price(900)))
        );
    }

    #[test]
    fn calendar_tariff_with_gaps_or_out_of_range_values_is_rejected() {
        let of = |days| CalendarTariff {
            months: [[0; 12]; 4],
            days,
        };
        let wrong = [
            vec![],
            vec![vec![range(95, 1)]],
            vec![vec![range(97, 1)]],
            vec![vec![range(40, 1), range(40, 2), range(96, 1)]],
            vec![vec![range(96, -1)]],
            vec![vec![range(96, limits::PRICE_MAX + 1)]],
            vec![vec![]],
            vec![vec![range(96, 1)]; limits::TARIFF_DAYS_MAX + 1],
        ];
        for days in wrong {
            assert!(of(days.clone()).check().is_err(), "{days:?}");
        }
        let mut strange = of(vec![vec![range(96, 1)]]);
        strange.months[3][11] = 1;
        assert!(strange.check().is_err());
    }
}
