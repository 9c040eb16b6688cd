//! A point's measured energy, whether or not it has been settled.

use super::{Extent, SettledLine};
use serde::{Deserialize, Serialize};
use wattle_formats::books::{Energy, narrow};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

/// `GET /v1/load-profile?participant=N&point=N&from=N&to=N`: private.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoadProfile {
    /// The intervals that all of the point's meters measured, in order.
    pub intervals: Vec<MeasuredInterval>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// The measured energy of a point in one interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Copy)]
pub struct MeasuredInterval {
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// Consumption.
    pub load: WattHours,
    /// Generation.
    pub generation: WattHours,
    /// Battery charge minus discharge.
    pub stored: WattHours,
}

impl MeasuredInterval {
    /// The energy of a settled line, unless any of it was estimated.
    pub fn of(settled: &SettledLine) -> Option<MeasuredInterval> {
        let line = &settled
            .last()
            .filter(|run| run.substituted.is_empty())?
            .line;
        let energy = Energy::of(line);
        Some(MeasuredInterval {
            interval: settled.interval,
            load: line.load,
            generation: WattHours(narrow(energy.generated)),
            stored: WattHours(narrow(-energy.discharged)),
        })
    }

    /// Import minus export.
    pub fn net_import(&self) -> WattHours {
        WattHours(self.load.0 + self.stored.0 - self.generation.0)
    }
}

/// `GET /v1/efficiency?participant=N&point=N`: private.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Efficiency<Report> {
    /// The analysis, which the `wattle-efficiency` package defines.
    #[serde(flatten)]
    pub report: Report,
    /// The ledger position of this response.
    pub log: Extent,
}
