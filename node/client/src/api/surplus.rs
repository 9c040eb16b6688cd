//! The solar energy that found no buyer in the park.

use serde::{Deserialize, Serialize};
use wattle_market::units::WattHours;

/// `GET /v1/surplus`: the last seven whole days.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Surplus {
    /// How many of those days have a plant's interval readings.
    pub days: u32,
    /// Each local hour with unsold solar energy, and its daily mean; null with fewer than three
    /// sellers.
    pub hours: Vec<(u8, Option<WattHours>)>,
    /// Whether a plant is left out, because it is read by hand or has no readings.
    pub has_unknown: bool,
}
