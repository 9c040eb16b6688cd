//! The price schedule: how tariffs, calendars, spot formulas and the fairness cap combine.
//!
//! The ledger evaluates it over its tables and clients over the registry that a node serves, so a
//! quote equals what the ledger charges. It is a forecast: for a settled interval, use the prices
//! recorded at settlement.

use crate::calendar::DayKind;
use crate::collateral::CollateralPrices;
use crate::interval::DeliveryInterval;
use crate::resale::AveragePricing;
use crate::settlement::ParkTerms;
use crate::spot::SpotTerms;
use crate::tariff::{CalendarTariff, Tariff, TariffId};
use crate::units::Price;

/// One version of a retail tariff, which must have passed its `check`.
#[derive(Debug, Clone, Copy)]
pub enum Rates<'a> {
    /// One price at all times.
    Fixed(Price),
    /// Prices by month and time of day.
    Seasonal(&'a Tariff),
    /// Prices that also depend on the type of day.
    Calendar(&'a CalendarTariff, DayKind),
}

/// The prices that follow from all points' tariffs together.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ParkPrices {
    /// See [`PriceSchedule::terms`].
    pub terms: ParkTerms,
    /// See [`PriceSchedule::shortfall`].
    pub shortfall: Price,
    /// See [`PriceSchedule::collateral`].
    pub collateral: CollateralPrices,
}

/// Looks up the signed records that apply in an interval.
pub trait PriceRecords {
    /// The fixed feed-in, export and wheeling prices.
    fn fixed_terms(&self, at: DeliveryInterval) -> ParkTerms;
    /// The current version of a tariff, or `None` before its first.
    fn rates(&self, tariff: TariffId, at: DeliveryInterval) -> Option<Rates<'_>>;
    /// The spot formulas and the expected spot price, if spot pricing applies.
    fn spot(&self, at: DeliveryInterval) -> Option<(&SpotTerms, Price)>;
    /// The tariffs of all active points.
    fn active_tariffs(&self, at: DeliveryInterval) -> impl Iterator<Item = TariffId>;
    /// Whether all points share one connection to the utility.
    fn has_one_connection(&self, at: DeliveryInterval) -> bool;
    /// The terms of average-price resale, if it applies.
    fn average_pricing(&self, _at: DeliveryInterval) -> Option<AveragePricing> {
        None
    }
    /// Whether the valley deduction replaces the cap on the feed-in price (rules.md, section 33).
    fn is_metered(&self, _at: DeliveryInterval) -> bool {
        false
    }

    /// The park's prices as a node stated them, for records that lack the other points' tariffs.
    fn stated(&self, _at: DeliveryInterval) -> Option<ParkPrices> {
        None
    }
}

/// A park's prices by interval. Under spot pricing they are estimates.
#[derive(Debug, Clone, Copy)]
pub struct PriceSchedule<R> {
    /// The signed prices.
    pub records: R,
    /// The park's time zone.
    pub utc_offset_minutes: i16,
    /// The first interval under the fairness rules.
    pub fair_from: Option<DeliveryInterval>,
}

impl<R: PriceRecords> PriceSchedule<R> {
    /// A tariff's retail price, or `None` before the tariff begins.
    pub fn retail(&self, tariff: TariffId, at: DeliveryInterval) -> Option<Price> {
        if let Some(average) = self.records.average_pricing(at) {
            return self.records.rates(tariff, at).map(|_| average.provisional);
        }
        let offset = self.utc_offset_minutes;
        Some(
            match (self.records.spot(at), self.records.rates(tariff, at)?) {
                (Some((spot, expected)), _) => spot.retail_of(tariff).price(expected),
                (None, Rates::Fixed(price)) => price,
                (None, Rates::Seasonal(rates)) => rates.price(at, offset),
                (None, Rates::Calendar(rates, day)) => rates.price(at, offset, day),
            },
        )
    }

    /// The highest value that a tariff's retail price can have at final settlement.
    pub fn retail_max(&self, tariff: TariffId, at: DeliveryInterval) -> Option<Price> {
        match self.records.spot(at) {
            Some((spot, _)) => Some(spot.retail_of(tariff).price(spot.cap)),
            None => self
                .retail(tariff, at)
                .map(|price| self.raise_to_ceiling(price, at)),
        }
    }

    fn raise_to_ceiling(&self, price: Price, at: DeliveryInterval) -> Price {
        self.records
            .average_pricing(at)
            .map_or(price, |average| price.max(average.ceiling))
    }

    /// The retail prices of all active points.
    pub fn retail_prices(&self, at: DeliveryInterval) -> impl Iterator<Item = Price> {
        let tariffs = self.records.active_tariffs(at);
        tariffs.filter_map(move |tariff| self.retail(tariff, at))
    }

    /// The feed-in, export and wheeling prices that gate closure will record.
    pub fn terms(&self, at: DeliveryInterval) -> ParkTerms {
        match self.records.stated(at) {
            Some(stated) => stated.terms,
            None => self.capped(at, self.uncapped_terms(at), self.retail_prices(at)),
        }
    }

    /// The feed-in, export and wheeling prices before the fairness cap.
    pub fn uncapped_terms(&self, at: DeliveryInterval) -> ParkTerms {
        let fixed = self.records.fixed_terms(at);
        let spot = self.records.spot(at);
        spot.map_or(fixed, |(spot, price)| spot.park(price, fixed.wheeling))
    }

    /// Applies the fairness cap (rules.md, section 23), given the retail prices of all points.
    pub fn capped(
        &self,
        at: DeliveryInterval,
        terms: ParkTerms,
        retail: impl IntoIterator<Item = Price>,
    ) -> ParkTerms {
        if self.fair_from.is_some_and(|from| from <= at) {
            let records = &self.records;
            terms.with_export_price_cap(
                retail,
                records.has_one_connection(at) && !records.is_metered(at),
            )
        } else {
            terms
        }
    }

    /// The highest of the uncapped feed-in price and all retail prices (rules.md, section 8).
    pub fn shortfall(&self, at: DeliveryInterval) -> Price {
        match self.records.stated(at) {
            Some(stated) => stated.shortfall,
            None => self
                .uncapped_terms(at)
                .shortfall_price(self.retail_prices(at)),
        }
    }

    /// Under spot pricing, the highest possible shortfall price and the lowest excess price.
    pub fn spot_extremes(&self, at: DeliveryInterval) -> Option<(Price, Price)> {
        let (spot, _) = self.records.spot(at)?;
        let tariffs = self.records.active_tariffs(at);
        let retail = tariffs.map(|tariff| spot.retail_of(tariff).price(spot.cap));
        let shortfall = retail.fold(spot.feed_in.price(spot.cap), Price::max);
        Some((shortfall, spot.export.price(spot.floor)))
    }

    /// The prices at which the ledger reserves collateral.
    pub fn collateral(&self, at: DeliveryInterval) -> CollateralPrices {
        if let Some(stated) = self.records.stated(at) {
            return stated.collateral;
        }

        let wheeling = self.records.fixed_terms(at).wheeling;
        let (shortfall, surcharge) = match self.spot_extremes(at) {
            Some((high, low)) => (high.max(Price::ZERO), wheeling.max(Price(-low.0))),
            None => (self.raise_to_ceiling(self.shortfall(at), at), wheeling),
        };
        CollateralPrices {
            shortfall,
            surcharge,
        }
    }
}
