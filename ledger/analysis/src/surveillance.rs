//! What a supervisor of the market wants to see: who holds how much of it, who takes orders back,
//! who deals with himself, and whose late orders moved a price
//! (docs/guides/auditor/surveillance.md).
//!
//! One pass over an export. Every figure is a count or a sum over entries, or an auction held again
//! with the market's own code; each auction is first held as it was and must give what the log
//! says. Nothing here is an accusation: a figure says where to look.

mod conduct;
mod grid;
mod influence;
mod night;
mod shares;
mod short;
mod unbacked;
mod watch;

use crate::opening::Opening;
use crate::what_if::Period;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use thiserror::Error;
use watch::Watch;
use wattle_formats::event::OrderId;
use wattle_formats::export::{Entries, EntriesError, Progress, Source};
use wattle_formats::registration::{AffiliateGroupId, ParticipantId};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::{Price, WattHours};

pub use shares::{Concentration, Share};
pub use short::ShortSeller;
pub use unbacked::UnbackedPair;

/// An order is *late* if it was placed or last changed so shortly before its gate, and a withdrawal
/// is if it came so shortly before orders are firm.
pub const LATE_MS: u64 = 10 * 60_000;
/// So many orders of one side, taken back at one point for one interval, are *repeated*.
pub const REPEATED_MIN: u64 = 3;

/// The report.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Surveillance {
    /// The park's name.
    pub park: String,
    /// The park's local clock, minutes ahead of UTC.
    pub utc_offset_minutes: i16,
    /// The first interval with an accepted order.
    pub first: Option<DeliveryInterval>,
    /// The last one.
    pub last: Option<DeliveryInterval>,
    /// Participants' names.
    pub names: BTreeMap<ParticipantId, String>,
    /// Energy traded ahead, over the whole period.
    pub traded: Concentration,
    /// The same by local day, named by its first interval.
    pub days: BTreeMap<DeliveryInterval, Concentration>,
    /// Orders by participant.
    pub conduct: BTreeMap<ParticipantId, Conduct>,
    /// Orders of one side that were taken back again and again at one point for one interval.
    pub repeated: Vec<Repeated>,
    /// Trades between affiliates.
    pub self_dealing: Vec<SelfDealing>,
    /// Auctions whose price or volume would have been another without somebody's late orders.
    pub influences: Vec<Influence>,
    /// Orders of these that were taken back.
    pub taken_back: Vec<TakenBack>,
    /// Intervals whose price lay outside what the grid pays and asks.
    pub far_prices: Vec<FarPrice>,
    /// Sellers who left at least half of their sales undelivered, in eight or more intervals.
    pub short_sellers: Vec<ShortSeller>,
    /// Pairs whose meters backed at most half of their trades, in eight or more intervals.
    pub unbacked_pairs: Vec<UnbackedPair>,
    /// Measured generation between 22:00 and 04:00, in Wh, if it totals at least 1 kWh.
    pub night_generation: BTreeMap<ParticipantId, i128>,
    /// Intervals with trades that are not settled yet: what the grid asks for them is not pinned.
    pub not_compared: u64,
    /// How many auctions were held again.
    pub auctions: u64,
    /// Intervals whose settlement is held.
    pub held: BTreeSet<DeliveryInterval>,
    /// Intervals whose orders were released because the market was halted.
    pub halted: BTreeSet<DeliveryInterval>,
    /// Auctions that did not come out as the log has them when they were held again; empty in a
    /// verified export.
    pub differences: Vec<String>,
}

/// What a participant did with orders for the period.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Conduct {
    /// Orders that were accepted.
    pub placed: u64,
    /// Watt-hours of these when they were placed.
    pub placed_wh: i128,
    /// Orders that a rule refused.
    pub refused: u64,
    /// Of these, because they would have met an order of his own.
    pub refused_own: u64,
    /// Of these, because they would have met an affiliate's.
    pub refused_affiliate: u64,
    /// Changes that were accepted.
    pub changed: u64,
    /// Orders taken back.
    pub withdrawn: u64,
    /// Watt-hours that were still open of these.
    pub withdrawn_wh: i128,
    /// Orders taken back late.
    pub withdrawn_late: u64,
    /// Watt-hours of these.
    pub withdrawn_late_wh: i128,
    /// Watt-hours traded.
    pub traded_wh: i128,
}

/// Orders of one side that were taken back again and again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Repeated {
    /// Whose.
    pub participant: ParticipantId,
    /// For which interval.
    pub interval: DeliveryInterval,
    /// At which point.
    pub point: wattle_market::point::PointId,
    /// On which side.
    pub side: wattle_market::order::Side,
    /// How many were taken back.
    pub withdrawn: u64,
    /// What of that side the point traded for the interval in the end.
    pub traded: WattHours,
}

/// An order that was taken back, where that was done again and again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct TakenBack {
    /// Its id.
    #[serde(serialize_with = "as_text")]
    pub order: OrderId,
    /// Whose.
    pub participant: ParticipantId,
    /// For which interval.
    pub interval: DeliveryInterval,
    /// When, by the park's clock.
    pub at: Timestamp,
}

fn as_text<S: serde::Serializer>(order: &OrderId, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(order)
}

/// A price at which one side would have done better with the grid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct FarPrice {
    /// The interval.
    pub interval: DeliveryInterval,
    /// What was traded at; of continuous trades the one farthest off.
    pub price: Price,
    /// What the grid pays for own solar energy.
    pub feed_in: Price,
    /// The dearest price that the grid asks of any point.
    pub retail: Price,
    /// Who sold.
    pub sellers: BTreeSet<ParticipantId>,
    /// Who bought.
    pub buyers: BTreeSet<ParticipantId>,
}

/// Energy that affiliates traded on both sides of an interval. Affiliates are those that are
/// registered a day after its gate, or at the export's end: while they are registered the rules let
/// none of them meet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct SelfDealing {
    /// The interval.
    pub interval: DeliveryInterval,
    /// Their group.
    pub group: AffiliateGroupId,
    /// What members sold; in continuous matching, to members.
    pub sold: WattHours,
    /// What members bought; in continuous matching, of members.
    pub bought: WattHours,
    /// The most that can have gone from member to member. In an auction nobody has a counterparty;
    /// in continuous matching it is what did.
    pub between: WattHours,
    /// The members that sold.
    pub sellers: BTreeSet<ParticipantId>,
    /// The members that bought.
    pub buyers: BTreeSet<ParticipantId>,
    /// Whether the trades were made continuously, each with a counterparty.
    pub is_continuous: bool,
}

/// An auction that would have come out otherwise without a participant's late orders.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Influence {
    /// The interval.
    pub interval: DeliveryInterval,
    /// Whose late orders.
    pub participant: ParticipantId,
    /// How many there were.
    pub late_orders: u64,
    /// What he sold in the auction.
    pub sold: WattHours,
    /// What he bought.
    pub bought: WattHours,
    /// The price as it was.
    pub price: Option<Price>,
    /// The volume as it was.
    pub volume: WattHours,
    /// The price without them.
    pub price_without: Option<Price>,
    /// The volume without them.
    pub volume_without: WattHours,
}

/// Why there is no report.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum SurveillanceError {
    /// The export cannot be read.
    #[error(transparent)]
    Entries(#[from] EntriesError),
    /// The genesis does not decode.
    #[error("entry 0 is not a valid genesis record; export the ledger again")]
    Genesis,
    /// An entry has not its form.
    #[error("entry {0} is malformed; verify the export")]
    Malformed(u64),
}

/// Watches an export's market over a period of delivery.
///
/// # Errors
/// [`SurveillanceError`].
pub fn surveillance(
    source: &dyn Source,
    period: Period,
    progress: &mut dyn FnMut(Progress),
) -> Result<Surveillance, SurveillanceError> {
    let opening = Opening::read(source)?;
    if period.from.unwrap_or_default() < opening.complete_from().orders {
        return Err(EntriesError::Cut.into());
    }
    let of = Entries::open_partial(source)?.checkpoint().size();
    let mut watch = Watch::new(&opening, period);
    for entry in opening.entries()? {
        let entry = entry?;
        watch.entry(&entry)?;
        progress(Progress {
            done: entry.index + 1,
            of,
        });
    }
    Ok(watch.report())
}
