//! The TOML file that can replace the flags of `wattle park init`.

use std::fmt::Display;
use std::path::Path;
use std::str::FromStr;

use serde::{Deserialize, Deserializer};
use tr::tr;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::RuleSet;
use wattle_market::units::Price;
use wattle_words::amount;

use crate::shared::arguments::rule_sets::founding;
use crate::shared::arguments::time_argument::Moment;
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

/// The flags of `wattle park init` by their names with underscores. Prices and the factor are
/// strings, as on the command line: a TOML number would be a float.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct SettingsFile {
    pub(super) name: Option<String>,
    pub(super) display_name: Option<String>,
    pub(super) regulator_key: Option<PublicKey>,
    pub(super) utc_offset_minutes: Option<i16>,
    #[serde(deserialize_with = "moment")]
    pub(super) first_interval: Option<Moment>,
    pub(super) province: Option<String>,
    pub(super) published: Option<String>,
    #[serde(deserialize_with = "price")]
    pub(super) feed_in: Option<Price>,
    #[serde(deserialize_with = "price")]
    pub(super) export: Option<Price>,
    #[serde(deserialize_with = "price")]
    pub(super) wheeling: Option<Price>,
    #[serde(deserialize_with = "rules")]
    pub(super) rules: Option<Vec<Option<RuleSet>>>,
    pub(super) factor_name: Option<String>,
    pub(super) factor_year: Option<u16>,
    #[serde(deserialize_with = "carbon")]
    pub(super) factor_kg_per_kwh: Option<u32>,
    pub(super) factor_source: Option<String>,
}

impl SettingsFile {
    /// Reads the file. An unknown key is rejected, since it is probably misspelled.
    pub(super) fn read(path: &Path) -> Result<SettingsFile, Failure> {
        let text = folder::read_text(path)?;
        toml::from_str(&text).map_err(|error| {
            Failure::usage(
                tr!("invalid settings file {0}: {1}", path.display(), error),
                tr!("use the flag names with underscores as keys, and put prices in quotes"),
            )
        })
    }
}

fn read<'de, D: Deserializer<'de>, T, E: Display>(
    deserializer: D,
    parse: impl Fn(&str) -> Result<T, E>,
) -> Result<Option<T>, D::Error> {
    let text = String::deserialize(deserializer)?;
    parse(&text).map(Some).map_err(serde::de::Error::custom)
}

fn price<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Price>, D::Error> {
    read(deserializer, amount::price)
}

fn carbon<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u32>, D::Error> {
    read(deserializer, amount::carbon)
}

fn moment<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Moment>, D::Error> {
    read(deserializer, Moment::from_str)
}

fn rules<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Vec<Option<RuleSet>>>, D::Error> {
    let words = Vec::<String>::deserialize(deserializer)?;
    let read = words.iter().map(|word| founding(word));
    let read = read.collect::<Result<_, _>>();
    read.map(Some).map_err(serde::de::Error::custom)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_file_uses_flag_names_as_keys_and_parses_amounts_exactly() {
        let text = "name = \"baoshan\"\nfeed_in = \"0.4155\"\nfactor_kg_per_kwh = \"0.42\"\n\
                    first_interval = \"2026-07-01T00:00\"\nrules = [\"final-runs\"]";
        let file: SettingsFile = toml::from_str(text).unwrap();
        assert_eq!(file.name.as_deref(), Some("baoshan"));
        assert_eq!(file.feed_in, Some(Price(415_500)));
        assert_eq!(file.factor_kg_per_kwh, Some(420_000));
        assert!(file.first_interval.is_some());
        assert_eq!(file.rules, Some(vec![Some(RuleSet::FinalRuns)]));
        for wrong in [
            "feedin = \"0.4\"",
            "feed_in = 0.4",
            "feed_in = \"0.41550001\"",
            "rules = [\"final_runs\"]",
        ] {
            assert!(toml::from_str::<SettingsFile>(wrong).is_err(), "{wrong}");
        }
    }
}
