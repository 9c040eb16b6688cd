//! Orders, trades, prices and money.

use super::Extent;
use serde::{Deserialize, Serialize};
use wattle_formats::derived::{AveragePrice, Standing, TradeRole};
use wattle_formats::event::ScheduleEntry;
use wattle_formats::registration::{MarketMode, ParticipantId};
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};

/// `GET /v1/book?interval=N`: the anonymous order book for one interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Book {
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// Whether the interval is before gate closure.
    pub open: bool,
    /// The matching method.
    #[serde(default)]
    pub mode: MarketMode,
    /// Continuous trading totals, until gate closure; null if there are no trades.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub traded: Option<TradedSoFar>,
    /// Bids, highest price first.
    pub bids: Vec<Level>,
    /// Offers, lowest price first.
    pub offers: Vec<Level>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// `GET /v1/order-books?from=N&to=N`: the anonymous order books of the intervals that have orders.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderBooks {
    /// The periods with open orders, in order of time.
    pub periods: Vec<BookPeriod>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// Consecutive intervals of one local day that have the same orders.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BookPeriod {
    /// The first interval.
    pub first: DeliveryInterval,
    /// The last interval.
    pub last: DeliveryInterval,
    /// Each interval's bids, highest price first.
    pub bids: Vec<Level>,
    /// Each interval's offers, lowest price first.
    pub offers: Vec<Level>,
}

impl OrderBooks {
    /// Merges books that are in order of time, and leaves out the empty ones.
    pub fn of(books: impl IntoIterator<Item = Book>, utc_offset_minutes: i16) -> OrderBooks {
        let mut merged = OrderBooks::default();
        for book in books {
            merged.log = book.log;
            let is_midnight =
                LocalQuarter::of(book.interval, utc_offset_minutes).quarter_of_day == 0;
            let is_continued = |range: &&mut BookPeriod| {
                !is_midnight
                    && range.last.next() == book.interval
                    && (&range.bids, &range.offers) == (&book.bids, &book.offers)
            };

            if let Some(period) = merged.periods.last_mut().filter(is_continued) {
                period.last = book.interval;
            } else if !book.bids.is_empty() || !book.offers.is_empty() {
                merged.periods.push(BookPeriod {
                    first: book.interval,
                    last: book.interval,
                    bids: book.bids,
                    offers: book.offers,
                });
            }
        }
        merged
    }
}

/// Continuous trading totals before gate closure.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TradedSoFar {
    /// The number of trades.
    pub trades: u64,
    /// Watt-hours.
    pub volume: WattHours,
    /// Their volume-weighted price, rounded down.
    pub average: Option<Price>,
    /// The last traded price.
    pub last: Price,
}

/// All orders of one side and price.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Level {
    /// The limit price.
    pub price: Price,
    /// The total quantity.
    pub quantity: WattHours,
    /// The number of orders.
    pub orders: u32,
}

/// `GET /v1/prices?from=N&to=N`: clearing results of `from` up to and including `to`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Prices {
    /// Intervals that had orders or are settled, in order.
    pub intervals: Vec<ClearedInterval>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// `GET /v1/price-index?from=N&to=N`: the days of the price index that begin in the period.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PriceIndex {
    /// Local days, in order.
    pub days: Vec<IndexedDay>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// The price index for one local day (`docs/reference/rules.md`, section 13). Final settlement does
/// not revise it.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexedDay {
    /// The first interval of the day.
    pub day: DeliveryInterval,
    /// Forward trades.
    pub auction: IndexedPrice,
    /// Surplus pool trades at initial settlement.
    pub pool: IndexedPrice,
    /// Forward and pool trades combined. A tenant gets no price for a day that has both, because it
    /// would reveal the pool's volume.
    pub together: IndexedPrice,
    /// The ledger entry index.
    #[serde(default)]
    pub leaf: u64,
}

/// The volume-weighted price of a day's trades.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexedPrice {
    /// The traded watt-hours. Only administrative roles get those of the pool.
    pub volume: Option<WattHours>,
    /// The price, rounded down; null if nothing was traded.
    pub price: Option<Price>,
}

impl From<AveragePrice> for IndexedPrice {
    fn from(AveragePrice { volume, price }: AveragePrice) -> IndexedPrice {
        let volume = Some(volume);
        IndexedPrice { volume, price }
    }
}

/// Clearing results for one interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClearedInterval {
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// The matching method.
    #[serde(default)]
    pub mode: MarketMode,
    /// The clearing price, or the volume-weighted price of continuous trades; null if nothing
    /// matched.
    pub price: Option<Price>,
    /// Watt-hours traded forward.
    pub volume: WattHours,
    /// Bids in the auction or still open at gate closure.
    pub bids: u32,
    /// Offers in the auction or still open at gate closure.
    pub offers: u32,
    /// The day-ahead auction result; null if nothing was traded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub joint: Option<JointPrice>,
    /// Whether the interval is settled. The pool fields are empty until then.
    pub settled: bool,
    /// The surplus pool price in the latest settlement; null if nothing matched.
    pub pool_price: Option<Price>,
    /// Watt-hours matched in the pool in the latest settlement. Null for a tenant, because they can
    /// be one neighbor's surplus or demand.
    pub pool_volume: Option<WattHours>,
    /// The index of the latest ledger entry for these results.
    #[serde(default)]
    pub leaf: u64,
    /// The settlement status; null before settlement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standing: Option<Standing>,
}

/// The day-ahead auction result for one interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JointPrice {
    /// The clearing price.
    pub price: Price,
    /// Watt-hours traded, including block orders.
    pub volume: WattHours,
    /// Watt-hours sold through block orders.
    pub sold_in_bundles: WattHours,
    /// Watt-hours bought through block orders.
    pub bought_in_bundles: WattHours,
}

/// The times of the week at which a schedule overrides a point's standing instruction.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PoolSchedule {
    /// The metering point.
    pub point: PointId,
    /// The effective entries, with overlaps resolved; empty if the point has no schedule.
    pub entries: Vec<ScheduleEntry>,
}

/// `GET /v1/orders?participant=N`: private.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenOrders {
    /// The participant ID.
    pub participant: ParticipantId,
    /// Open orders, by interval.
    pub orders: Vec<OpenOrder>,
    /// The weekly surplus pool schedule of each of the participant's points.
    pub schedules: Vec<PoolSchedule>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// An order that has not reached gate closure.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenOrder {
    /// `KEY-SEQUENCE-ITEM`.
    pub order: String,
    /// The metering point.
    pub point: PointId,
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// Buy or sell.
    pub side: Side,
    /// Unfilled watt-hours.
    pub quantity: WattHours,
    /// The limit price.
    pub limit: Price,
    /// The collateral reserved for it.
    pub reserved: Option<Money>,
}

/// `GET /v1/trades?participant=N&from=N&to=N`: private.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trades {
    /// The participant ID.
    pub participant: ParticipantId,
    /// Fills, in ledger order.
    pub trades: Vec<Trade>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// The order type in a day-ahead auction.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum JointPart {
    /// A single-interval order.
    Order,
    /// A block order leg. The order ID is that of the block order.
    Bundle,
}

/// One side of a trade.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trade {
    /// The ledger entry index.
    pub leaf: u64,
    /// `KEY-SEQUENCE-ITEM`.
    pub order: String,
    /// The metering point.
    pub point: PointId,
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// Buy or sell.
    pub side: Side,
    /// Watt-hours open immediately before the fill.
    pub ordered: WattHours,
    /// Watt-hours filled.
    pub filled: WattHours,
    /// The clearing price, or the resting order's price.
    pub price: Price,
    /// The order's role in a continuous trade; null for an auction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<TradeRole>,
    /// The order type in a day-ahead auction; null for other trades.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub joint: Option<JointPart>,
    /// Filled quantity times price; positive for a credit.
    pub amount: Money,
}

/// `GET /v1/balance?participant=N`: private.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Balance {
    /// The participant ID.
    pub participant: ParticipantId,
    /// The account balance.
    pub balance: Money,
    /// Collateral of open orders and of trades not yet settled.
    pub reserved: Money,
    /// The overdraft allowed for trading.
    pub credit_limit: Money,
    /// Funds available for new orders, clamped to the 64-bit range.
    pub available: Money,
    /// The ledger position of this response.
    pub log: Extent,
}

/// `GET /v1/entries?from=N&count=N`: private.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entries {
    /// Entries, in ledger order.
    pub entries: Vec<EntryRecord>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// One ledger entry in [`Entries`].
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryRecord {
    /// The entry index.
    pub index: u64,
    /// The entry's kind.
    pub kind: String,
    /// The participant concerned; null for park-wide entries.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub participant: Option<ParticipantId>,
    /// The entry's content.
    pub value: serde_json::Value,
}
