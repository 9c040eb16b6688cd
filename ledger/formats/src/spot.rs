//! The registrar's terms for spot-indexed pricing (rules.md, section 25).

pub use wattle_market::spot::{SPOT_TARIFFS_MAX, SpotTerms};

/// The most spot prices in one event: a month of 15-minute intervals. More are rejected.
pub const SPOT_PRICES_MAX: usize = 31 * 96;
