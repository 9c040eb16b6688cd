//! What a meter has reported.

use super::Extent;
use serde::{Deserialize, Serialize};
use wattle_formats::event::Reading;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

/// `GET /v1/readings?meter=N&interval=N`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeterReading {
    /// The meter.
    pub meter: MeterId,
    /// The requested interval.
    pub interval: DeliveryInterval,
    /// The closing register reading; null if not reported.
    pub register: Option<WattHours>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// `GET /v1/readings?meter=N&from=N&to=N`: closing readings for a range of intervals, and the
/// information needed to submit more.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeterRegisters {
    /// The meter.
    pub meter: MeterId,
    /// Readings, in chronological order.
    pub registers: Vec<Reading>,
    /// Other readings, once the billing rules are activated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub billing: Option<super::BillingReadings>,
    /// The meter's latest reading, or its initial reading if it has never reported.
    pub latest: Reading,
    /// Whether interval energy can be added to the latest reading: the meter has no transformer
    /// ratio and has not been reset since.
    pub adds_up: bool,
    /// The register segments of the requested intervals, in order.
    pub segments: Vec<RegisterSegment>,
    /// The earliest interval for which readings are still accepted.
    pub open_from: DeliveryInterval,
    /// The ledger position of this response.
    pub log: Extent,
}

/// A period in which a meter's register runs continuously at one transformer ratio.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisterSegment {
    /// The first requested interval in this segment.
    pub from: DeliveryInterval,
    /// The closing register of the previous segment.
    pub last: WattHours,
    /// The opening register of this segment.
    pub start: WattHours,
    /// The numerator of the transformer ratio.
    pub numerator: u32,
    /// The denominator of the transformer ratio.
    pub denominator: u32,
}
