//! The defaults of a new park that depend on its province.

use tr::tr;
use wattle_defaults::park as defaults;
use wattle_defaults::province::Province;
use wattle_formats::genesis::GenesisBody;
use wattle_formats::registration::CarbonFactor;
use wattle_market::units::Price;
use wattle_words::shown;

use super::ParkInitArgs;
use super::settings_file::SettingsFile;
use crate::shared::arguments::typed_tariff;
use crate::shared::changes::review;
use crate::shared::files::published;
use crate::shared::terminal::failure::Failure;

/// What is known of where the park is.
pub(super) struct Locality {
    /// The province that the user chose.
    pub(super) province: Option<&'static Province>,
    /// The province of a published table, unless that is the default one.
    of_table: Option<&'static Province>,
    has_feed_in: bool,
}

impl Locality {
    pub(super) fn of(args: &ParkInitArgs, file: &SettingsFile) -> Result<Locality, Failure> {
        let filed = file.province.as_deref().map(Province::named).transpose();
        let filed = filed.map_err(|what| {
            Failure::usage(what, tr!("correct the province in the settings file"))
        })?;

        Ok(Locality {
            province: args.province.or(filed),
            of_table: args
                .published
                .as_deref()
                .or(file.published.as_deref())
                .and_then(published::other_province),
            has_feed_in: args.feed_in.or(file.feed_in).is_some(),
        })
    }

    pub(super) fn factor(&self) -> CarbonFactor {
        self.province
            .or(self.of_table)
            .map_or_else(defaults::carbon_factor, Province::factor)
    }

    pub(super) fn feed_in(&self) -> Result<Price, Failure> {
        match self.province {
            Some(province) if !self.has_feed_in => province.coal_price.ok_or_else(|| {
                let what = tr!(
                    "the coal benchmark price of {} is not built in",
                    province.name
                );
                Failure::usage(what, tr!("add --feed-in PRICE"))
            }),
            _ => Ok(defaults::TERMS.feed_in),
        }
    }

    /// Says on standard error which of the province's defaults are assumed.
    pub(super) fn describe(&self, park: &GenesisBody) {
        let Some(province) = self.province else {
            return;
        };
        if !self.has_feed_in {
            let price = shown::unit_price(park.terms.feed_in);
            inform!(
                "{}",
                tr!(
                    "The feed-in price of {} is the coal benchmark price, from unofficial tables. \
                 Compare it with the utility's bill.",
                    price
                )
            );
        }

        let tariff = park.tariffs.first().map(|(_, prices)| prices);
        if tariff.and_then(Province::of_founding_tariff).is_some() {
            typed_tariff::describe_hours(province);
            review::warn(&tr!(
                "the prices of tariff 1 are assumed; after registrar start, enter the utility's: \
                 wattle registrar tariff set 1 --price peak=PRICE,flat=PRICE,valley=PRICE"
            ));
        } else if province.table().is_none() && tariff == Some(&defaults::tariff().workdays()) {
            review::warn(&tr!(
                "the hours of {} are not built in, so tariff 1 is Shanghai's; after registrar \
                 start, replace it: wattle registrar tariff set 1 --hours HOURS --price PRICES",
                province.name
            ));
        }
    }
}
