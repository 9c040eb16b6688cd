//! The price schedule over the registry that a node serves.

use super::Registry;
use wattle_formats::genesis::{Genesis, GenesisBody};
use wattle_market::interval::DeliveryInterval;
use wattle_market::resale::AveragePricing;
use wattle_market::schedule::{ParkPrices, PriceRecords, PriceSchedule, Rates};
use wattle_market::settlement::ParkTerms;
use wattle_market::spot::SpotTerms;
use wattle_market::tariff::TariffId;
use wattle_market::units::Price;

impl Registry {
    /// The park's prices by interval.
    pub fn price_schedule(&self, genesis: &Genesis) -> PriceSchedule<impl PriceRecords> {
        let registry = self;
        let genesis = genesis.body();
        PriceSchedule {
            records: RegistryPrices { registry, genesis },
            utc_offset_minutes: genesis.utc_offset_minutes,
            fair_from: self.fair_from,
        }
    }
}

struct RegistryPrices<'a, 'b> {
    registry: &'a Registry,
    genesis: &'b GenesisBody,
}

impl PriceRecords for RegistryPrices<'_, '_> {
    fn fixed_terms(&self, at: DeliveryInterval) -> ParkTerms {
        let row = self.registry.fixed_terms.iter().rfind(|row| row.from <= at);
        row.map_or(self.registry.terms, |row| row.terms)
    }

    fn rates(&self, tariff: TariffId, at: DeliveryInterval) -> Option<Rates<'_>> {
        let RegistryPrices { registry, genesis } = self;
        let versions = registry.tariffs.iter().filter(|row| row.id == tariff);
        let begun = versions.filter(|row| row.from <= at);
        let row = begun.max_by_key(|row| row.from)?;
        if let Some(rates) = &row.by_calendar {
            let day = registry.kind_of_day(at, genesis.utc_offset_minutes);
            return Some(Rates::Calendar(rates, day));
        }
        let rates = row.prices.as_ref();
        Some(rates.map_or(Rates::Fixed(row.price), Rates::Seasonal))
    }

    fn spot(&self, at: DeliveryInterval) -> Option<(&SpotTerms, Price)> {
        self.registry.spot.as_ref()?.at(at)
    }

    fn average_pricing(&self, at: DeliveryInterval) -> Option<AveragePricing> {
        self.registry.billing.as_ref()?.terms_at(at).average
    }

    fn active_tariffs(&self, at: DeliveryInterval) -> impl Iterator<Item = TariffId> {
        let points = self.registry.points.iter();
        let active =
            points.filter(|row| row.point.from <= at && row.until.is_none_or(|end| at < end));
        let tariffs = active.map(|row| self.registry.lease(&row.point, at).tariff);
        std::collections::BTreeSet::from_iter(tariffs).into_iter()
    }

    fn is_metered(&self, at: DeliveryInterval) -> bool {
        self.registry.leases().is_some_and(|it| it.from <= at)
    }

    fn stated(&self, at: DeliveryInterval) -> Option<ParkPrices> {
        self.registry.neighborhood.as_ref()?.prices_at(at)
    }

    fn has_one_connection(&self, at: DeliveryInterval) -> bool {
        self.registry.has_main_meter(at)
    }
}
