//! Asks for the values that depend on where a park is. Shanghai's are the defaults only on its own
//! tariffs.

use tr::tr;
use wattle_defaults::park;
use wattle_study::Locality;
use wattle_words::{amount, shown};

use super::args::{StudyArgs, carbon_factor, solar_yield};
use crate::shared::arguments::values;
use crate::shared::files::published;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::question;

const SHANGHAI_YIELD: u16 = 1_050;

struct Interview<'a> {
    settings: &'a Settings,
    is_needed: bool,
    unconfirmed: Vec<String>,
}

pub(super) fn of(args: &StudyArgs, settings: &Settings) -> Locality {
    let has_own_tariff = args.recorded_tariff.is_some()
        || args.days.is_some()
        || args.uniform.is_some()
        || args.published.is_none()
            && (args.typed.price.is_some() || args.province.is_some_and(|it| it.table().is_none()));
    let is_needed = has_own_tariff
        || args
            .province
            .is_some_and(|it| it.name != park::tariff().province())
        || args.offset() != park::UTC_OFFSET_MINUTES
        || args
            .published
            .as_ref()
            .is_some_and(|it| !it.starts_with("shanghai"));
    let mut interview = Interview {
        settings,
        is_needed,
        unconfirmed: Vec::new(),
    };
    let factor = shown::fixed(park::carbon_factor().milligrams_per_kwh / 100, 4);
    let feed_in = shown::fixed(park::TERMS.feed_in.0 / 100, 4);
    let coal_price = args.province.and_then(|it| it.coal_price);
    let province = args.province.or(args
        .published
        .as_deref()
        .and_then(published::other_province));
    let official = province.map(|it| it.factor().milligrams_per_kwh);
    if args.province.is_some_and(|it| it.table().is_none()) && !args.has_prices() {
        interview.unconfirmed.push("--price PRICES".to_owned());
    }

    Locality {
        feed_in: args.feed_in.or(coal_price).unwrap_or_else(|| {
            interview.ask(
                &tr!("Feed-in price, CNY/kWh"),
                "--feed-in",
                &feed_in,
                amount::price,
            )
        }),
        demand: args.demand.or_else(|| {
            has_own_tariff.then(|| {
                interview.ask(
                    &tr!("Demand price, CNY per kW and month"),
                    "--demand",
                    "0",
                    values::demand,
                )
            })
        }),
        yield_kwh_per_kw: args.investment.solar_yield.unwrap_or_else(|| {
            interview.ask(
                &tr!("Annual solar yield, kWh per kW"),
                "--solar-yield",
                &SHANGHAI_YIELD.to_string(),
                solar_yield,
            )
        }),
        carbon_mg_per_kwh: args.carbon_factor.or(official).unwrap_or_else(|| {
            interview.ask(
                &tr!("Grid emission factor, kg CO₂ per kWh"),
                "--carbon-factor",
                &factor,
                carbon_factor,
            )
        }),
        unconfirmed: interview.unconfirmed,
    }
}

impl Interview<'_> {
    fn ask<T>(
        &mut self,
        label: &str,
        flag: &str,
        default: &str,
        parse: fn(&str) -> Result<T, String>,
    ) -> T {
        while self.is_needed
            && let Some(typed) = question::answer(self.settings, &format!("{label} [{default}]:"))
                .filter(|it| !it.is_empty())
        {
            match parse(&typed) {
                Ok(value) => return value,
                Err(error) => inform!("{error}"),
            }
        }
        self.unconfirmed
            .extend(self.is_needed.then(|| format!("{flag} {default}")));
        parse(default).expect("a default is valid")
    }
}
