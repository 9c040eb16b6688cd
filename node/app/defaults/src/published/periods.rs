//! The time-of-use rules of one province and customer class.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;
use wattle_market::limits::PRICE_MAX;
use wattle_market::tariff::CalendarTariff;
use wattle_market::units::Price;
use wattle_words::amount;
use wattle_words::language::tr;

use crate::days::{self, DayTable};

/// One entry of `tariffs/periods.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Periods {
    province: String,
    classes: Vec<String>,
    pub(super) calendar: Option<String>,
    pub(super) moves: Vec<String>,
    rounded_to: String,
    days: Vec<DayTable>,
}

impl Periods {
    /// Looks up the built-in rules.
    ///
    /// # Errors
    /// A list of the available provinces and classes.
    pub fn of(province: &str, class: &str) -> Result<&'static Periods, String> {
        static ALL: LazyLock<BTreeMap<String, Periods>> = LazyLock::new(|| {
            toml::from_str(include_str!("../../tariffs/periods.toml")).expect("the file is valid")
        });
        let mut local = ALL.values().filter(|one| one.province == province);
        let found = local.find(|one| one.classes.iter().any(|known| known == class));
        found.ok_or_else(|| {
            let name = |one: &Periods| format!("{} ({})", one.province, one.classes.join(", "));
            let known = ALL.values().map(name).collect::<Vec<_>>().join(", ");
            tr!(
                "invalid periods {province} or class {class}: expected {known}",
                province = format!("{province:?}"),
                class = format!("{class:?}"),
                known
            )
        })
    }

    /// Scales `moved` for each period, adds `fixed` and rounds half up, as the grid companies do.
    ///
    /// # Errors
    /// A description of the price that is out of range.
    pub fn prices(&self, moved: Price, fixed: Price) -> Result<CalendarTariff, String> {
        if !(0..=PRICE_MAX).contains(&moved.0) || !(-PRICE_MAX..=PRICE_MAX).contains(&fixed.0) {
            return Err(tr!("invalid price components: expected 0 to 100 CNY/kWh"));
        }
        let unit = amount::price(&self.rounded_to)?.0;
        let prices = days::tariff(&self.days, |text| {
            let percent = text.strip_suffix('%').and_then(|text| text.parse().ok());
            let percent: i64 = percent.ok_or(tr!("expected a percentage such as 40%"))?;
            let exact = fixed.0 * 100 + moved.0 * percent;
            Ok(Price((exact + 50 * unit).div_euclid(100 * unit) * unit))
        })?;
        prices.check().map_err(|error| error.to_string())?;
        Ok(prices)
    }
}
