//! Meter attributes and readings under the billing rules.

use serde::{Deserialize, Serialize};
use wattle_formats::metering::{BillingRead, IntervalEnergy, MeterSetup};
use wattle_formats::registration::{MeterId, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::units::WattHours;

/// The billing part of the registry.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredBilling {
    /// The first interval under the billing rules.
    pub from: DeliveryInterval,
    /// All meters, including main meters.
    pub meters: Vec<InstalledMeter>,
    /// Loss uplift and average-price terms, by their first interval.
    #[serde(default)]
    pub terms: Vec<(DeliveryInterval, BillingTerms)>,
    /// The month that still awaits its approval 28 days after its end, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub overdue_approval: Option<wattle_market::interval::LocalMonth>,
}

impl RegisteredBilling {
    /// The terms in an interval.
    pub fn terms_at(&self, at: DeliveryInterval) -> BillingTerms {
        let row = self.terms.iter().rfind(|(from, _)| *from <= at);
        row.map(|(_, terms)| *terms).unwrap_or_default()
    }
}

/// A meter's attributes over time. Each entry applies from its interval on.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InstalledMeter {
    /// The meter.
    pub meter: MeterId,
    /// Its primary rating in watts.
    pub rated_w: u32,
    /// Transformer ratios. Before the first, the ratio is 1.
    pub ratios: Vec<(DeliveryInterval, Ratio)>,
    /// Setups. Before the first, the defaults apply.
    pub setups: Vec<(DeliveryInterval, MeterSetup)>,
    /// The metering points that it measures. A main meter has none.
    #[serde(default)]
    pub points: Vec<(DeliveryInterval, PointId)>,
}

impl InstalledMeter {
    /// The transformer ratio in an interval.
    pub fn ratio(&self, at: DeliveryInterval) -> Ratio {
        self.ratios
            .iter()
            .rfind(|(from, _)| *from <= at)
            .map_or(Ratio::ONE, |(_, ratio)| *ratio)
    }

    /// The metering point in an interval.
    pub fn point(&self, at: DeliveryInterval) -> Option<PointId> {
        self.points
            .iter()
            .rfind(|(from, _)| *from <= at)
            .map(|(_, point)| *point)
    }

    /// The setup in an interval.
    pub fn setup(&self, at: DeliveryInterval) -> MeterSetup {
        let found = self.setups.iter().rfind(|(from, _)| *from <= at);
        found.map(|(_, setup)| setup.clone()).unwrap_or_default()
    }
}

/// A meter's other readings in the requested range.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BillingReadings {
    /// Billing reads. Their totals are also among the registers.
    pub reads: Vec<BillingRead>,
    /// Interval energy.
    pub energies: Vec<IntervalEnergy>,
    /// The primary energy of the range, if the readings allow an estimate.
    pub total: Option<WattHours>,
    /// Whether the total is prorated by time, because a register is missing at either end.
    pub prorated: bool,
}
