//! Time-of-use retail tariffs, which give the price of each 15-minute interval.

pub mod calendar;

pub use calendar::{CalendarTariff, CalendarTariffError, PriceRange};

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::interval::{DeliveryInterval, LocalQuarter};
use crate::limits;
use crate::units::Price;

/// Quarters of an hour in a day, the end of a tariff day's last range.
const QUARTERS_PER_DAY: u8 = 96;

/// A retail tariff.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Default,
    Encode,
    Decode,
    Serialize,
    Deserialize,
)]
#[serde(transparent)]
pub struct TariffId(pub u16);

impl std::fmt::Display for TariffId {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.fmt(formatter)
    }
}

/// A retail tariff: absolute prices, VAT included, by month and time of day.
///
/// It is plain data, so that an author can sign any: whoever takes one in calls
/// [`Tariff::check`] before it is used.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Tariff {
    /// The index into `seasons` for each month, January to December.
    pub months: [u8; 12],
    /// The seasons, at most `limits::TARIFF_SEASONS_MAX`.
    pub seasons: Vec<Season>,
}

/// A daily price schedule that applies to whole months.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Season {
    /// Consecutive time ranges covering intervals 0 to 96 of the day.
    pub ranges: Vec<BandRange>,
    /// Exactly one price for each band in use.
    pub prices: Vec<BandPrice>,
}

/// A time range in one time-of-use band.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct BandRange {
    /// The first 15-minute interval of the range, 0 to 95.
    pub from_quarter: u8,
    /// The end of the range (exclusive), 1 to 96.
    pub until_quarter: u8,
    /// The time-of-use band.
    pub band: Band,
}

/// The price of one band.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct BandPrice {
    /// The band.
    pub band: Band,
    /// The price per kWh.
    pub price: Price,
}

/// The bands of Chinese time-of-use tariffs.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum Band {
    /// Off-peak (谷).
    Valley,
    /// Standard (平).
    Flat,
    /// Peak (峰).
    Peak,
    /// Critical peak in summer and winter (尖峰).
    SuperPeak,
}

/// Why a tariff cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum TariffError {
    /// There are no seasons, or more than a tariff may have.
    #[error("the tariff has {count} seasons, expected 1 to 12; remove unused seasons")]
    SeasonCount {
        /// How many there are.
        count: usize,
    },
    /// A month refers to an undefined season.
    #[error("month {month} refers to undefined season {season}; use a listed season")]
    MonthWithoutSeason {
        /// The month, 1 to 12.
        month: u8,
        /// The undefined season index.
        season: u8,
    },
    /// The ranges of a season do not cover its day.
    #[error(
        "season {season} has a gap or overlap at interval {quarter} of the day; cover intervals \
         0 to 96 with consecutive ranges"
    )]
    DayNotCovered {
        /// Position of the season.
        season: usize,
        /// The first quarter that is not properly covered.
        quarter: u8,
    },
    /// A season prices a band twice.
    #[error("season {season} has two prices for {band:?}; keep one")]
    BandPricedTwice {
        /// Position of the season.
        season: usize,
        /// The band.
        band: Band,
    },
    /// A season uses a band that it does not price.
    #[error("season {season} has no price for {band:?}; add one")]
    BandWithoutPrice {
        /// Position of the season.
        season: usize,
        /// The band.
        band: Band,
    },
    /// A price lies beyond the market's bounds.
    #[error("price {price} is outside 0 to 100 CNY/kWh; enter prices in micro-yuan per kWh")]
    PriceOutOfRange {
        /// The price.
        price: Price,
    },
}

impl Tariff {
    /// A tariff with one price at all times.
    pub fn uniform(price: Price) -> Tariff {
        let whole_day = BandRange {
            from_quarter: 0,
            until_quarter: QUARTERS_PER_DAY,
            band: Band::Flat,
        };
        let prices = vec![BandPrice {
            band: Band::Flat,
            price,
        }];
        Tariff {
            months: [0; 12],
            seasons: vec![Season {
                ranges: vec![whole_day],
                prices,
            }],
        }
    }

    /// Checks that the tariff has exactly one valid price for every interval of the day in every
    /// month.
    pub fn check(&self) -> Result<(), TariffError> {
        let count = self.seasons.len();
        if count == 0 || count > limits::TARIFF_SEASONS_MAX {
            return Err(TariffError::SeasonCount { count });
        }
        for (month, season) in (1..).zip(self.months) {
            if usize::from(season) >= count {
                return Err(TariffError::MonthWithoutSeason { month, season });
            }
        }
        for (position, season) in self.seasons.iter().enumerate() {
            season.check(position)?;
        }
        Ok(())
    }

    /// The price in `interval`, where clocks are `utc_offset_minutes` ahead of UTC.
    ///
    /// # Panics
    /// If the tariff does not pass [`Tariff::check`].
    pub fn price(&self, interval: DeliveryInterval, utc_offset_minutes: i16) -> Price {
        let local = LocalQuarter::of(interval, utc_offset_minutes);
        let season = &self.seasons[usize::from(self.months[usize::from(local.month - 1)])];
        season
            .price(local.quarter_of_day)
            .expect("a checked season prices every quarter")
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
        let prices = self.seasons.iter().flat_map(|season| &season.prices);
        prices.map(|priced| priced.price)
    }
}

impl Season {
    fn check(&self, season: usize) -> Result<(), TariffError> {
        let mut quarter = 0;
        for range in &self.ranges {
            if range.from_quarter != quarter || range.until_quarter <= quarter {
                return Err(TariffError::DayNotCovered { season, quarter });
            }
            if range.until_quarter > QUARTERS_PER_DAY {
                return Err(TariffError::DayNotCovered {
                    season,
                    quarter: QUARTERS_PER_DAY,
                });
            }
            quarter = range.until_quarter;
            if self.band_price(range.band).is_none() {
                return Err(TariffError::BandWithoutPrice {
                    season,
                    band: range.band,
                });
            }
        }
        if quarter != QUARTERS_PER_DAY {
            return Err(TariffError::DayNotCovered { season, quarter });
        }

        // Every range is at least a quarter long, so the day bounds their number.
        assert!(
            self.ranges.len() <= limits::TARIFF_RANGES_MAX,
            "96 quarters hold 96 ranges"
        );

        for (position, priced) in self.prices.iter().enumerate() {
            let band = priced.band;
            if self.prices[..position]
                .iter()
                .any(|earlier| earlier.band == band)
            {
                return Err(TariffError::BandPricedTwice { season, band });
            }
            if !(0..=limits::PRICE_MAX).contains(&priced.price.0) {
                return Err(TariffError::PriceOutOfRange {
                    price: priced.price,
                });
            }
        }
        Ok(())
    }

    fn price(&self, quarter: u8) -> Option<Price> {
        let range = self
            .ranges
            .iter()
            .find(|range| quarter < range.until_quarter)?;
        self.band_price(range.band)
    }

    fn band_price(&self, band: Band) -> Option<Price> {
        self.prices
            .iter()
            .find(|priced| priced.band == band)
            .map(|priced| priced.price)
    }
}
