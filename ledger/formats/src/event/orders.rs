//! Orders and pool schedules as tenants sign them.

use crate::keys::PublicKey;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;
use wattle_market::calendar::weekday;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};

/// An order for one delivery interval, good until its gate closes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct OrderItem {
    /// The author's point.
    pub point: PointId,
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// Buy or sell.
    pub side: Side,
    /// Watt-hours, above zero.
    pub quantity: WattHours,
    /// The worst price accepted.
    pub limit: Price,
}

/// An order that is filled with at least its minimum or not at all.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct OrderWithMinimum {
    /// The order.
    pub order: OrderItem,
    /// The minimum fill. Zero accepts any fill, and the full quantity means fill-or-kill.
    pub minimum: WattHours,
}

/// A new quantity and limit price for an open order, which keeps its id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct OrderChange {
    /// The open order.
    pub order: OrderId,
    /// Watt-hours, above zero.
    pub quantity: WattHours,
    /// The worst price accepted.
    pub limit: Price,
}

/// A point's surplus pool settings for a recurring time range.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct ScheduleEntry {
    /// Local weekdays: bit 0 is Monday, bit 6 Sunday.
    pub weekdays: u8,
    /// The first 15-minute interval of the local day, 0 to 95.
    pub from_quarter: u8,
    /// The end of the range (exclusive), at most 96.
    pub until_quarter: u8,
    /// Whether the point participates in the pool.
    pub enrolled: bool,
    /// The minimum selling price.
    pub ask_limit: Price,
    /// The maximum buying price; null accepts any price that saves money.
    pub bid_limit: Option<Price>,
}

impl ScheduleEntry {
    /// Whether the entry is for an interval's weekday and time of day.
    pub fn fits(&self, interval: DeliveryInterval, utc_offset_minutes: i16) -> bool {
        let quarter = LocalQuarter::of(interval, utc_offset_minutes).quarter_of_day;
        let day = 1u8 << weekday(interval, utc_offset_minutes);
        self.weekdays & day != 0 && (self.from_quarter..self.until_quarter).contains(&quarter)
    }
}

/// An order's id: the author's key, the event's sequence number and the item's index. A block order
/// has item 0.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
pub struct OrderId {
    /// The author.
    pub key: PublicKey,
    /// The event's sequence.
    pub sequence: u64,
    /// The item, counted from 0.
    pub item: u16,
}

impl OrderId {
    /// The smallest id in sort order.
    pub const LEAST: OrderId = OrderId {
        key: PublicKey([0; 32]),
        sequence: 0,
        item: 0,
    };
}

impl fmt::Display for OrderId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}-{}-{}", self.key, self.sequence, self.item)
    }
}

impl FromStr for OrderId {
    type Err = String;

    fn from_str(text: &str) -> Result<OrderId, String> {
        let wrong = || format!("invalid order ID {text:?}: expected KEY-SEQUENCE-ITEM");
        let mut parts = text.split('-');
        let (Some(key), Some(sequence), Some(item), None) =
            (parts.next(), parts.next(), parts.next(), parts.next())
        else {
            return Err(wrong());
        };
        Ok(OrderId {
            key: key.parse().map_err(|_| wrong())?,
            sequence: sequence.parse().map_err(|_| wrong())?,
            item: item.parse().map_err(|_| wrong())?,
        })
    }
}
