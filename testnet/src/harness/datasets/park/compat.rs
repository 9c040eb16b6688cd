//! Deprecated prices, kept for programs written against earlier releases.

use wattle_market::units::Price;

/// The flat-period price that version 0.1 used with the 2023 formula.
#[deprecated(since = "0.2.0", note = "use `wattle_defaults::park::tariff()`")]
pub const RETAIL_FLAT: Price = Price(650_000);
