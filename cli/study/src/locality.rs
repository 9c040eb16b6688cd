//! The values that depend on where a park is.

use serde::Serialize;
use tr::tr;
use wattle_market::units::Price;

/// The values that depend on where a park is.
#[derive(Debug, Clone, Serialize)]
pub struct Locality {
    /// The price of exported solar energy.
    #[serde(skip)]
    pub feed_in: Price,
    /// The utility's price per kW, unless the tariff has it.
    #[serde(skip)]
    pub demand: Option<Price>,
    /// The yearly output of new solar.
    pub yield_kwh_per_kw: u16,
    /// The grid's emission factor.
    pub carbon_mg_per_kwh: u32,
    /// The defaults that nobody confirmed for this place, as options.
    pub unconfirmed: Vec<String>,
}

impl Locality {
    /// Names the unconfirmed defaults, if there are any.
    pub fn warning(&self) -> Option<String> {
        (!self.unconfirmed.is_empty()).then(|| {
            tr!(
                "These defaults may not fit your province or tariff, so set your own: {}",
                self.unconfirmed.join(", ")
            )
        })
    }

    pub(super) fn kilograms(&self, watt_hours: i128) -> i128 {
        watt_hours * i128::from(self.carbon_mg_per_kwh) / 1_000_000_000
    }
}
