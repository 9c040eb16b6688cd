//! The solar energy that found no buyer in the park.

use serde::{Deserialize, Serialize};
use wattle_market::units::WattHours;

/// `GET /v1/surplus`: those of the last seven whole days that are of tomorrow's kind.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Surplus {
    /// How many of those days have a plant's interval readings.
    pub days: u32,
    /// Each local hour with unsold solar energy on most of them, and its daily mean; null with
    /// fewer than three sellers.
    pub hours: Vec<(u8, Option<WattHours>)>,
    /// Whether a plant is left out, because it is read by hand or has no readings.
    pub has_unknown: bool,
    /// Whether tomorrow is a working day; null without any measured plant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_workday: Option<bool>,
}
