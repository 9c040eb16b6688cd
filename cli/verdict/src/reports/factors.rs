//! Named sets of published emission factors, so that emissions can be reported under each standard.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_analysis::green_use::Use;
use wattle_words::{amount, shown};

const SETS: &str = include_str!("../../data/factors.toml");

/// A set as written in `factors.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct SetTable {
    year: u16,
    location: String,
    market: String,
    source: String,
}

/// A set, in milligrams of CO2 for each kilowatt-hour.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct FactorSet {
    pub(crate) name: String,
    /// The year of the data.
    pub(crate) year: u16,
    /// The location-based factor, which applies to all purchases.
    pub location_mg: u32,
    /// The market-based factor, which applies to purchases without certificates.
    pub market_mg: u32,
    pub(crate) source: String,
}

/// Emissions under a factor set, in micrograms of CO2.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub(crate) struct Weight {
    pub(crate) location_ug: i128,
    pub(crate) market_ug: i128,
}

impl FactorSet {
    /// Looks up a published set.
    ///
    /// # Errors
    /// The available names.
    pub fn named(name: &str) -> Result<FactorSet, Vec<String>> {
        let mut sets = read();
        sets.remove(name).ok_or_else(|| sets.into_keys().collect())
    }

    /// The emissions of a consumption. Multiplying mg/kWh by Wh gives micrograms.
    pub(crate) fn weigh(&self, of: &Use) -> Weight {
        Weight {
            location_ug: of.taken * i128::from(self.location_mg),
            market_ug: of.rest * i128::from(self.market_mg),
        }
    }

    /// Both factors with their year and source.
    pub fn text(&self) -> String {
        let factor = |mg: u32| shown::fixed(mg / 100, 4);
        tr!(
            "Emission factors {0}, {1}: location-based {2} kg/kWh on all purchases, market-based \
             {3} kg/kWh on uncovered purchases ({4})",
            self.name,
            self.year,
            factor(self.location_mg),
            factor(self.market_mg),
            self.source
        )
    }
}

fn read() -> BTreeMap<String, FactorSet> {
    let tables: BTreeMap<String, SetTable> = toml::from_str(SETS).expect("a test reads the file");
    let set = |(name, table): (String, SetTable)| {
        let factor = |text: &str| amount::carbon(text).expect("a test reads every factor");
        let set = FactorSet {
            name: name.clone(),
            year: table.year,
            location_mg: factor(&table.location),
            market_mg: factor(&table.market),
            source: table.source,
        };
        (name, set)
    };
    tables.into_iter().map(set).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn built_in_emission_factor_sets_parse_and_have_plausible_values() {
        for (name, set) in read() {
            for factor in [set.location_mg, set.market_mg] {
                assert!((400_000..900_000).contains(&factor), "{name}: {factor}");
            }
            assert!(set.market_mg >= set.location_mg, "{name}");
        }
        let missing = FactorSet::named("atlantis").unwrap_err();
        assert!(missing.contains(&"shanghai-2023".to_owned()));
    }

    #[test]
    fn market_based_factor_applies_only_to_uncovered_energy() {
        let set = FactorSet::named("shanghai-2023").unwrap();
        let of = Use {
            taken: 10_000,
            rest: 4_000,
            ..Use::default()
        };
        let weight = set.weigh(&of);
        // 10 kWh at 0.5737 kg, and 4 kWh at 0.6096.
        assert_eq!(weight.location_ug, 5_737_000_000);
        assert_eq!(weight.market_ug, 2_438_400_000);
        assert!(set.text().contains("0.5737 kg/kWh"), "{}", set.text());
    }
}
