//! A month's solar energy, and the emissions that remain (docs/reference/solar.md).

mod output;

pub use output::MeasuredOutput;

use super::{LIMITS, Observed};
use crate::registration::{CarbonFactor, ParticipantId};
use serde::{Deserialize, Serialize};
use wattle_market::interval::IntervalRange;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};

/// Where some solar energy went. The last three figures add up to the first.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SolarFlows {
    /// The generation.
    pub generated: Observed<WattHours>,
    /// What was used or stored at the plant's own point.
    pub used_on_site: Observed<WattHours>,
    /// What was used elsewhere in the park, including the losses of its lines.
    pub used_elsewhere: Observed<WattHours>,
    /// What left the park.
    pub exported: Observed<WattHours>,
}

/// One plant's month.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlantAccount {
    /// Its point.
    pub point: PointId,
    /// Its owner.
    pub participant: ParticipantId,
    /// The intervals that its bill covers.
    pub period: IntervalRange,
    /// Its rating in watts; null if none is recorded.
    pub rated_w: Option<u32>,
    /// The rating that it was registered with, if the office has corrected that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub registered_w: Option<u32>,
    /// Its own feed-in price, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub feed_in: Option<Price>,
    /// Its output per rated kW and day; null without a rating or a generation meter.
    pub daily_yield: Option<WattHours>,
    /// Its energy that is registered as certificates for sale.
    #[serde(default)]
    pub linked_for_sale: WattHours,
    /// Its energy.
    pub energy: SolarFlows,
}

/// Why a plant's output cannot be solar energy.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ImpossibleOutput {
    /// It was measured outside daylight. The check's value is that energy in Wh.
    Darkness,
    /// It exceeds the plant's rating. The check's value is the highest power in watts.
    Power,
    /// It exceeds what the season's sun yields.
    Yield,
}

/// The solar energy of one month's bills, restated.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SolarAccount {
    /// All plants together.
    pub total: SolarFlows,
    /// Each plant.
    pub plants: Vec<PlantAccount>,
    /// Whether the export comes from the main meter or the utility, and not from the points.
    pub is_export_from_grid: bool,
    /// The consumption of all points, with what their batteries lost or kept.
    pub consumption: Observed<WattHours>,
    /// The part of the consumption that solar energy covered.
    pub green: Observed<WattHours>,
    /// The solar energy that stayed in the park without a trade, and was billed as grid energy.
    pub resold: Option<WattHours>,
    /// The green energy that was also registered as certificates for sale.
    pub registered_for_sale: WattHours,
    /// The feed-in price of all plants, weighted by their generation.
    pub feed_in: Option<Price>,
    /// How much less the sellers got together than the utility's price for exports, after fees and
    /// before valley deductions; null if that price is unknown and the fees are small.
    pub underpaid: Option<Money>,
    /// Whether the export is unknown only because the books have not read the settlements.
    #[serde(skip)]
    pub(crate) lacks_load_curve: bool,
}

/// The location-based emissions of a month's import.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Emissions {
    /// The factor. If it changed during the month, it has the mean value and the last source.
    pub factor: CarbonFactor,
    /// The CO₂ in grams.
    pub co2_g: Observed<i64>,
}

impl Emissions {
    /// Whether any of China's grids could have this factor.
    pub fn is_plausible(&self) -> bool {
        LIMITS
            .emission_factor_mg
            .contains(&self.factor.milligrams_per_kwh)
    }
}
