//! The park's green energy, allocated in proportion to consumption.

use super::Extent;
use serde::{Deserialize, Serialize};
use wattle_formats::books::{AwaitedReadings, Restatement, View, Withheld, narrow};
use wattle_formats::registration::ParticipantId;
use wattle_formats::trace::TraceTerms;
use wattle_market::green::{ParkUse, PointUse};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

/// `GET /v1/green?participant=N&interval=N`: private, except for the park totals.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GreenMonth {
    /// The participant ID.
    pub participant: ParticipantId,
    /// The local month.
    pub month: LocalMonth,
    /// The month up to which battery contents have been computed. All totals are zero until it
    /// reaches the requested month; repeat the request until then.
    pub reached: LocalMonth,
    /// The first and last settled intervals; null if there are none.
    pub settled: Option<(DeliveryInterval, DeliveryInterval)>,
    /// The number of settled intervals.
    pub intervals: u64,
    /// The number of intervals awaiting final settlement.
    pub provisional: u64,
    /// Park totals.
    /// A tenant gets them only for a closed month, and if they reveal no neighbor.
    pub park: Option<GreenPark>,
    /// The participant's points, without `restatements`.
    pub points: Vec<GreenPoint>,
    /// The view that the park totals show.
    pub view: View,
    /// The participant's true-ups and notes for the month.
    pub restatements: Vec<Restatement>,
    /// The number of estimated point-intervals in the whole park.
    pub estimated_lines: u64,
    /// The readings that the month awaits. The totals end before them, unless the whole month does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub awaited: Option<AwaitedReadings>,
    /// The park totals that are unknown, because the whole month awaits its readings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub withheld: Option<Withheld>,
    /// Grid connection capacity in watts, if configured.
    pub connected_w: Option<u32>,
    /// Settings by effective interval. If empty, all generation is shared across the park.
    pub settings: Vec<GreenSettings>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// Green energy totals for the park.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GreenPark {
    /// Total generation.
    pub generated: WattHours,
    /// Total usage. In a whole month, it includes what batteries lost or kept.
    pub used: WattHours,
    /// The part of that which green energy covered.
    pub green: WattHours,
    /// Green energy charged into batteries.
    pub stored: WattHours,
    /// Green energy discharged from batteries.
    pub returned: WattHours,
    /// Green energy exported to the grid.
    pub exported: WattHours,
    /// Peak 15-minute import or export power at the grid connection, in watts.
    pub exchange_w: u64,
}

impl From<GreenPark> for ParkUse {
    fn from(of: GreenPark) -> ParkUse {
        let mut park = ParkUse::default();
        [park.generated, park.used, park.green] = [of.generated, of.used, of.green].map(wide);
        [park.stored, park.returned, park.exported] =
            [of.stored, of.returned, of.exported].map(wide);
        park.exchange_w = of.exchange_w.into();
        park
    }
}

impl From<ParkUse> for GreenPark {
    fn from(of: ParkUse) -> GreenPark {
        GreenPark {
            generated: WattHours(narrow(of.generated)),
            used: WattHours(narrow(of.used)),
            green: WattHours(narrow(of.green)),
            stored: WattHours(narrow(of.stored)),
            returned: WattHours(narrow(of.returned)),
            exported: WattHours(narrow(of.exported)),
            exchange_w: u64::try_from(of.exchange_w).unwrap_or(u64::MAX),
        }
    }
}

impl From<GreenPoint> for PointUse {
    fn from(of: GreenPoint) -> PointUse {
        let mut point = PointUse::default();
        [point.used, point.green, point.green_not_measured] =
            [of.used, of.green, of.green_not_measured].map(wide);
        point.not_measured = of.not_measured;
        point
    }
}

fn wide(energy: WattHours) -> i128 {
    energy.0.into()
}

/// A metering point's usage.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct GreenPoint {
    /// The metering point.
    pub point: PointId,
    /// Total usage, excluding battery charging.
    pub used: WattHours,
    /// Usage supplied by green generation in the park.
    pub green: WattHours,
    /// The part of `green` based on estimates.
    pub green_not_measured: WattHours,
    /// The number of intervals based on estimates.
    pub not_measured: u64,
}

/// Green energy allocation settings and their effective interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GreenSettings {
    /// The first interval.
    pub from: DeliveryInterval,
    /// The settings.
    pub terms: TraceTerms,
}

impl GreenMonth {
    /// An empty report for a month.
    #[must_use]
    pub fn new(participant: ParticipantId, month: LocalMonth, log: Extent) -> GreenMonth {
        GreenMonth {
            participant,
            month,
            reached: month,
            settled: None,
            intervals: 0,
            provisional: 0,
            park: None,
            points: Vec::new(),
            view: View::Restated,
            restatements: Vec::new(),
            estimated_lines: 0,
            awaited: None,
            withheld: None,
            connected_w: None,
            settings: Vec::new(),
            log,
        }
    }
}
