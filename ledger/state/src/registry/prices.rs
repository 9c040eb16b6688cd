//! The price schedule over the registry's tables, and a cache of its collateral prices.

use super::Registry;
use crate::State;
use wattle_market::collateral::CollateralPrices;
use wattle_market::interval::DeliveryInterval;
use wattle_market::resale::{AveragePricing, BillingTerms};
use wattle_market::schedule::{PriceRecords, PriceSchedule, Rates};
use wattle_market::settlement::ParkTerms;
use wattle_market::spot::SpotTerms;
use wattle_market::tariff::TariffId;
use wattle_market::units::Price;
use wattle_ordered::{Map, Set};

/// Cached collateral prices by interval, cleared whenever points, tariffs or terms change.
pub(super) type CollateralPriceCache = Map<DeliveryInterval, CollateralPrices>;

impl State {
    /// The park's prices by interval.
    pub fn price_schedule(&self) -> PriceSchedule<impl PriceRecords> {
        PriceSchedule {
            fair_from: self.fair_from(),
            ..self.registry.schedule()
        }
    }
}

impl PriceRecords for &Registry {
    fn fixed_terms(&self, at: DeliveryInterval) -> ParkTerms {
        let terms = self.terms.at(at.max(self.first_interval));
        *terms.expect("the genesis sets terms from the first interval on")
    }

    fn rates(&self, tariff: TariffId, at: DeliveryInterval) -> Option<Rates<'_>> {
        let begun = (tariff, DeliveryInterval(0))..=(tariff, at);
        let plain = self.tariffs.range(begun.clone()).next_back();
        match self.calendars.tariffs().range(begun).next_back() {
            Some((since, rates)) if plain.is_none_or(|(from, _)| since > from) => {
                let day = self.calendars.kind(at, self.utc_offset_minutes);
                Some(Rates::Calendar(rates, day))
            }
            _ => plain.map(|(_, rates)| Rates::Seasonal(rates)),
        }
    }

    fn spot(&self, at: DeliveryInterval) -> Option<(&SpotTerms, Price)> {
        self.spot.expected(at)
    }

    fn active_tariffs(&self, at: DeliveryInterval) -> impl Iterator<Item = TariffId> {
        let points = self.points.iter().map(|(_, point)| point);
        let active = points.filter(|point| self.takes_part(point, at));
        Set::from_iter(active.map(|point| self.lease_of(point, at).tariff)).into_iter()
    }

    fn average_pricing(&self, at: DeliveryInterval) -> Option<AveragePricing> {
        self.billing_terms_at(at).average
    }

    fn has_one_connection(&self, at: DeliveryInterval) -> bool {
        self.boundary.has_one_connection(at)
    }

    fn is_metered(&self, at: DeliveryInterval) -> bool {
        self.leases.covers(at)
    }
}

impl Registry {
    /// The schedule without the fairness cap, which [`State::price_schedule`] adds.
    pub(super) fn schedule(&self) -> PriceSchedule<&Registry> {
        PriceSchedule {
            records: self,
            utc_offset_minutes: self.utc_offset_minutes,
            fair_from: None,
        }
    }

    /// The price that the tariff's version of one interval gives another interval.
    pub fn retail_as_of(
        &self,
        tariff: TariffId,
        version: DeliveryInterval,
        at: DeliveryInterval,
    ) -> Option<Price> {
        let offset = self.utc_offset_minutes;
        Some(match PriceRecords::rates(&self, tariff, version)? {
            Rates::Fixed(price) => price,
            Rates::Seasonal(rates) => rates.price(at, offset),
            Rates::Calendar(rates, _) => rates.price(at, offset, self.calendars.kind(at, offset)),
        })
    }

    /// All versions of the fixed feed-in, export and wheeling prices, earliest first.
    pub fn terms(&self) -> impl Iterator<Item = (&DeliveryInterval, &ParkTerms)> {
        self.terms.iter()
    }

    /// All versions of the billing terms, earliest first.
    pub fn billing_terms(&self) -> impl Iterator<Item = (&DeliveryInterval, &BillingTerms)> {
        self.billing_terms.iter()
    }

    /// The billing terms of an interval's month.
    pub fn billing_terms_at(&self, at: DeliveryInterval) -> BillingTerms {
        self.billing_terms.at(at).copied().unwrap_or_default()
    }

    pub(crate) fn set_billing_terms(&mut self, from: DeliveryInterval, terms: BillingTerms) {
        self.prices.clear();
        self.billing_terms.set(from, terms);
    }

    /// An interval's collateral prices. They are cached until [`Registry::forget_prices`], so call
    /// this only for intervals that can have orders.
    pub(crate) fn cover_prices(&mut self, interval: DeliveryInterval) -> CollateralPrices {
        if let Some(kept) = self.prices.get(&interval) {
            debug_assert_eq!(*kept, self.schedule().collateral(interval));
            return *kept;
        }
        let prices = self.schedule().collateral(interval);
        self.prices.insert(interval, prices);
        prices
    }

    /// Forgets the prices of intervals before `next`, whose gates have closed.
    pub(crate) fn forget_prices(&mut self, next: DeliveryInterval) {
        self.prices.retain(|interval, _| *interval >= next);
    }
}
