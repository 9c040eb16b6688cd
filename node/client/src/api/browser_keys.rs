//! Browser keys, and the deposits that they have entered.

use super::{Extent, Registry};
use serde::{Deserialize, Serialize};
use wattle_formats::browser::{BrowserKey, PriceRange, UnconfirmedDeposit};
use wattle_market::units::Price;

/// `GET /v1/browser-keys`: the browser keys that are neither revoked nor expired.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrowserKeys {
    /// The office's keys first, then by participant.
    pub keys: Vec<BrowserKey>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// `GET /v1/unconfirmed-deposits` and `GET /v1/unconfirmed-notes`: the deposits, or the credit
/// notes, that await the treasurer's own key.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnconfirmedDeposits {
    /// In ledger order.
    pub deposits: Vec<UnconfirmedDeposit>,
    /// The ledger position of this response.
    pub log: Extent,
}

impl Registry {
    /// The range of the current and the latest feed-in and retail prices.
    pub fn price_range(&self) -> PriceRange {
        let mut prices = Vec::from_iter(self.fixed_terms.last().map(|row| row.terms.feed_in));
        let own = self.leases().into_iter().flat_map(|it| &it.feed_in_prices);
        prices.extend(own.filter_map(|(_, _, price)| *price));
        let spot = self
            .spot
            .as_ref()
            .and_then(|spot| spot.terms.last()?.terms.as_ref());
        for tariff in &self.tariffs {
            prices.push(tariff.price);
            if self
                .tariffs
                .iter()
                .any(|other| other.id == tariff.id && other.from > tariff.from)
            {
                continue;
            }
            prices.extend(tariff.lowest);
            prices.extend(tariff.prices.as_ref().and_then(|it| it.price_max()));
            prices.extend(tariff.by_calendar.as_ref().and_then(|it| it.price_max()));
            if let Some(spot) = spot {
                prices.extend([
                    spot.feed_in.price(spot.floor),
                    spot.retail_of(tariff.id).price(spot.cap),
                ]);
            }
        }
        PriceRange {
            lowest: prices.iter().copied().fold(self.terms.feed_in, Price::min),
            highest: prices.iter().copied().fold(self.terms.feed_in, Price::max),
        }
    }
}
