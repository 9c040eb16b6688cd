//! Block orders (bundles) in the day-ahead auction.

use super::Extent;
use serde::{Deserialize, Serialize};
use wattle_formats::derived::BundleState;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::joint::Leg;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price};

/// `GET /v1/bundles?participant=N&from=N&to=N`: private.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bundles {
    /// The participant ID.
    pub participant: ParticipantId,
    /// Block orders awaiting auction, by day.
    pub open: Vec<OpenBundle>,
    /// Auctioned block orders for days starting between `from` and `to` inclusive, in ledger order.
    pub closed: Vec<ClosedBundle>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// A block order awaiting auction.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenBundle {
    /// `KEY-SEQUENCE-0`.
    pub bundle: String,
    /// The first interval of the delivery day.
    pub day: DeliveryInterval,
    /// The scheduled time of the day-ahead auction.
    pub auction_due: Timestamp,
    /// The metering point.
    pub point: PointId,
    /// The side and quantity for each interval.
    pub legs: Vec<Leg>,
    /// The minimum net revenue; if negative, the maximum net cost.
    pub limit: Money,
    /// Reserved collateral.
    pub reserved: Money,
}

/// The auction result of a block order.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClosedBundle {
    /// The ledger entry index.
    pub leaf: u64,
    /// `KEY-SEQUENCE-0`.
    pub bundle: String,
    /// The first interval of the delivery day.
    pub day: DeliveryInterval,
    /// The metering point.
    pub point: PointId,
    /// The side and quantity for each interval.
    pub legs: Vec<Leg>,
    /// The price of each leg; empty if the block order was excluded.
    pub prices: Vec<Price>,
    /// The minimum net revenue.
    pub limit: Money,
    /// The auction result.
    pub state: BundleState,
    /// Net revenue at these prices; null if the block order was excluded.
    pub cash: Option<Money>,
    /// Net revenue minus the limit. Can be positive even if the block order was rejected.
    pub surplus: Option<Money>,
}
