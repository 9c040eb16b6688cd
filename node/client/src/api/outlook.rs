//! What the surplus pool is expected to do. The node calculates it, because it depends on every
//! tenant's tariff and trades.

use serde::{Deserialize, Serialize};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};

use super::Extent;

/// `GET /v1/outlook?from=N&to=N`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outlook {
    /// Each interval of the period, in order.
    pub intervals: Vec<IntervalOutlook>,
    /// The connection ratings of the other points in the pool, in watts. Null unless a battery's
    /// point was named, and if they belong to only one or two participants.
    pub buyers_w: Option<u32>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// The pool in one interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IntervalOutlook {
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// The expected price; null if no retail price leaves room for a trade.
    pub expected: Option<ExpectedPrice>,
    /// The price that the named battery would get.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stored: Option<Price>,
    /// Last week's intervals with the same time of day and the same grid prices, each with the
    /// pool's price if it traded.
    pub comparable: Vec<(DeliveryInterval, Option<Price>)>,
}

/// The price at which the pool is expected to trade.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExpectedPrice {
    /// The price, without wheeling.
    pub price: Price,
    /// What it is based on.
    pub source: PriceSource,
}

/// What an expected price is based on.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PriceSource {
    /// The pool's prices at that time of day, while the grid's prices were the same.
    RecentPrices,
    /// The registered ratings, because the pool has no such prices.
    Ratings,
}

/// `GET /v1/outlook/contracts?participant=N`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContractEstimates {
    /// One estimate for each offer that awaits one of the participant's points.
    pub estimates: Vec<ContractEstimate>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// What an offered contract would have changed for a buyer in a past period.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContractEstimate {
    /// The contract's ID.
    pub contract: u64,
    /// The buyer's metering point.
    pub buyer: PointId,
    /// The first and last interval with the buyer's data.
    pub period: (DeliveryInterval, DeliveryInterval),
    /// The energy that it would have delivered.
    pub delivered: WattHours,
    /// The cost with the contract less the cost without it.
    pub extra_cost: Money,
    /// Its least and greatest value, if it is unknown how much of the pool this plant supplied.
    pub extra_cost_range: Option<(Money, Money)>,
    /// The buyer's green share without and with the contract, in basis points. Null unless its
    /// meters measured every interval.
    pub green_share_bp: Option<(i128, i128)>,
}

impl Outlook {
    /// One interval, if it is in the period.
    pub fn at(&self, interval: DeliveryInterval) -> Option<&IntervalOutlook> {
        let place = interval.0.checked_sub(self.intervals.first()?.interval.0)?;
        self.intervals.get(usize::try_from(place).ok()?)
    }
}
