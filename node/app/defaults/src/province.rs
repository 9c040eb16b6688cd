//! What a park's province decides: the emission factor, the feed-in price and the tariff's hours.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;
use wattle_formats::registration::CarbonFactor;
use wattle_market::tariff::{CalendarTariff, Tariff};
use wattle_market::units::Price;
use wattle_words::amount;
use wattle_words::language::tr;

use crate::hours::{BandPrices, Hours, SeasonHours};
use crate::park;
use crate::published::{self, PublishedTariff};

/// The contents of `tariffs/provinces.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    factor_year: u16,
    factor_source: String,
    assumed_prices: String,
    provinces: BTreeMap<String, Entry>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    chinese: String,
    factor: String,
    coal: Option<String>,
    #[serde(default)]
    hours: Vec<String>,
    hours_source: Option<String>,
    hours_note: Option<String>,
}

/// One province's published figures.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Province {
    /// Its name on the command line, such as `shandong`.
    pub name: String,
    /// Its coal benchmark price, which plants built before June 2025 earn for exports.
    pub coal_price: Option<Price>,
    /// Its time-of-use hours, unless they are unknown or come with a published table.
    pub hours: Option<Hours>,
    /// The notice that sets the hours.
    pub hours_source: Option<String>,
    /// What the notice says besides them.
    pub hours_note: Option<String>,
    chinese: String,
    factor_mg: u32,
}

static FILE: LazyLock<File> = LazyLock::new(|| {
    toml::from_str(include_str!("../tariffs/provinces.toml")).expect("the file is valid")
});

/// All provinces with published figures, by name.
pub fn all() -> &'static [Province] {
    static ALL: LazyLock<Vec<Province>> = LazyLock::new(|| {
        let entries = FILE.provinces.iter();
        entries
            .map(|(name, it)| Province::parse(name, it).expect("the file is valid"))
            .collect()
    });
    &ALL
}

/// Whether a tariff is a province's hours at the prices that stand in for the utility's.
pub fn has_assumed_prices(prices: &CalendarTariff) -> bool {
    all()
        .iter()
        .any(|it| it.assumed_tariff().as_ref() == Some(prices))
}

impl Province {
    fn parse(name: &str, entry: &Entry) -> Result<Province, String> {
        let seasons = entry.hours.iter().map(|it| it.parse());
        let seasons = seasons.collect::<Result<Vec<SeasonHours>, _>>()?;

        Ok(Province {
            name: name.to_owned(),
            coal_price: entry.coal.as_deref().map(amount::price).transpose()?,
            hours: (!seasons.is_empty())
                .then(|| Hours::of(&seasons))
                .transpose()?,
            hours_source: entry.hours_source.clone(),
            hours_note: entry.hours_note.clone(),
            chinese: entry.chinese.clone(),
            factor_mg: amount::carbon(&entry.factor)?,
        })
    }

    /// Looks up `shandong`, `Shandong`, `山东` or `山东省`.
    ///
    /// # Errors
    /// A list of the provinces.
    pub fn named(text: &str) -> Result<&'static Province, String> {
        let typed = text.trim().to_lowercase().replace(' ', "-");
        let is_it = |it: &&Province| it.name == typed || typed.starts_with(&it.chinese);

        all().iter().find(is_it).ok_or_else(|| {
            let names = Vec::from_iter(all().iter().map(|it| it.name.as_str()));
            tr!("expected one of {}", names.join(", "))
        })
    }

    /// Its name in the user's language.
    pub fn title(&self) -> String {
        use wattle_words::language::{Language, current_language};
        if current_language() == Language::Chinese {
            return self.chinese.clone();
        }
        let (first, rest) = self.name.split_at(1);
        first.to_uppercase() + rest
    }

    /// The official average emission factor of its grid.
    pub fn factor(&self) -> CarbonFactor {
        CarbonFactor {
            name: format!("{}电力平均二氧化碳排放因子", self.chinese),
            year: FILE.factor_year,
            milligrams_per_kwh: self.factor_mg,
            source: FILE.factor_source.clone(),
        }
    }

    /// The province that a factor belongs to, if it is built in.
    pub fn of_factor(factor: &CarbonFactor) -> Option<&'static Province> {
        if *factor == park::carbon_factor() {
            return Province::named(park::tariff().province()).ok();
        }
        all().iter().find(|it| it.factor() == *factor)
    }

    /// Its newest built-in two-part table at 10 kV.
    pub fn table(&self) -> Option<&'static PublishedTariff> {
        published::newest(&self.name)
    }

    /// Its hours at assumed prices, which stand in until the park enters the utility's.
    pub fn assumed_tariff(&self) -> Option<CalendarTariff> {
        let hours = self.hours.as_ref()?;
        hours.yearly_tariff(&hours.used(assumed_prices())).ok()
    }

    /// Tariff 1 of a new park: its table's workdays, or its hours at assumed prices.
    pub fn founding_tariff(&self) -> Option<Tariff> {
        let assumed = || Some(self.hours.as_ref()?.plain_tariff(&assumed_prices()));
        self.table().map(PublishedTariff::workdays).or_else(assumed)
    }

    /// The province whose hours a genesis has at assumed prices.
    pub fn of_founding_tariff(tariff: &Tariff) -> Option<&'static Province> {
        all()
            .iter()
            .find(|it| it.hours.is_some() && it.founding_tariff().as_ref() == Some(tariff))
    }
}

fn assumed_prices() -> BandPrices {
    FILE.assumed_prices.parse().expect("the file is valid")
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_market::calendar::DayKind;
    use wattle_market::interval::DeliveryInterval;

    #[test]
    fn every_province_can_found_a_park() {
        for province in all() {
            let factor = province.factor();
            assert!(factor.name.len().max(factor.source.len()) <= 64);
            assert_eq!(Province::of_factor(&factor), Some(province));
            assert_eq!(Province::named(&province.chinese), Ok(province));
            assert_eq!(province.hours.is_some(), province.hours_source.is_some());

            if province.hours.is_some() {
                province.assumed_tariff().unwrap().check().unwrap();
                let founding = province.founding_tariff().unwrap();
                founding.check().unwrap();
                assert_eq!(Province::of_founding_tariff(&founding), Some(province));
            }
        }
    }

    #[test]
    fn shandong_has_its_own_factor_and_a_deep_valley_at_noon() {
        let shandong = Province::named("山东省").unwrap();
        assert_eq!(shandong.factor().milligrams_per_kwh, 619_100);
        assert_eq!(shandong.coal_price, Some(Price(394_900)));

        let tariff = shandong.assumed_tariff().unwrap();
        let noon = tariff.price(DeliveryInterval(48), 0, DayKind::Workday);
        assert_eq!(Some(noon), tariff.price_min());
    }
}
