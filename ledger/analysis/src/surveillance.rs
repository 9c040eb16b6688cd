//! Market surveillance: concentration, withdrawn orders, self-dealing, and late orders that moved a
//! price (docs/guides/auditor/surveillance.md).
//!
//! It takes one pass over an export. Every figure is a count or sum over entries, or comes from
//! rerunning an auction with the market's own code. Each auction is first rerun unchanged and must
//! reproduce the recorded result. The figures are leads, not proof of misconduct.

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
use wattle_formats::export::{EntriesError, Progress, Source};
use wattle_formats::registration::{AffiliateGroupId, ParticipantId};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::{Price, WattHours};

pub use shares::{Concentration, Share};
pub use short::ShortSeller;
pub use unbacked::UnbackedPair;

/// An order is *late* if it was placed or last changed within this time of gate closure. A
/// withdrawal is late within this time of orders becoming firm.
pub(crate) const LATE_MS: u64 = 10 * 60_000;
/// Withdrawals are *repeated* from this many orders for the same side, point and interval.
pub const REPEATED_MIN: u64 = 3;

/// The report.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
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
    /// Energy traded ahead on each local day, keyed by the day's first interval.
    pub days: BTreeMap<DeliveryInterval, Concentration>,
    /// Orders by participant.
    pub conduct: BTreeMap<ParticipantId, Conduct>,
    /// Repeated withdrawals for the same side, point and interval.
    pub repeated: Vec<RepeatedWithdrawals>,
    /// Trades between affiliates.
    pub self_dealing: Vec<SelfDealing>,
    /// Auctions whose price or volume would have differed without one participant's late orders.
    pub influences: Vec<Influence>,
    /// The individual orders behind `repeated`.
    pub taken_back: Vec<WithdrawnOrder>,
    /// Intervals with a price below the feed-in price or above the highest retail price.
    pub far_prices: Vec<FarPrice>,
    /// Sellers who left at least half of their sales undelivered, in eight or more intervals.
    pub short_sellers: Vec<ShortSeller>,
    /// Pairs whose meters backed at most half of their trades, in eight or more intervals.
    pub unbacked_pairs: Vec<UnbackedPair>,
    /// Measured generation between 22:00 and 04:00, in Wh, if it totals at least 1 kWh.
    pub night_generation: BTreeMap<ParticipantId, i128>,
    /// Intervals with trades that are not settled yet, so their grid prices are not recorded.
    pub not_compared: u64,
    /// The number of auctions that were rerun.
    pub auctions: u64,
    /// Intervals whose settlement is held.
    pub held: BTreeSet<DeliveryInterval>,
    /// Intervals whose orders were released because the market was halted.
    pub halted: BTreeSet<DeliveryInterval>,
    /// Auctions whose rerun did not reproduce the recorded result. Empty for a verified export.
    pub differences: Vec<String>,
}

/// A participant's order activity in the period.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Conduct {
    /// Orders that were accepted.
    pub placed: u64,
    /// Watt-hours of these when they were placed.
    pub placed_wh: i128,
    /// Orders that were rejected.
    pub refused: u64,
    /// Of these, the orders that would have crossed the participant's own.
    pub refused_own: u64,
    /// Of these, the orders that would have crossed an affiliate's.
    pub refused_affiliate: u64,
    /// Changes that were accepted.
    pub changed: u64,
    /// Orders withdrawn.
    pub withdrawn: u64,
    /// Their unfilled watt-hours.
    pub withdrawn_wh: i128,
    /// Orders withdrawn late.
    pub withdrawn_late: u64,
    /// Watt-hours of these.
    pub withdrawn_late_wh: i128,
    /// Watt-hours traded.
    pub traded_wh: i128,
}

/// Repeated withdrawals for the same side, point and interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct RepeatedWithdrawals {
    /// The owner of the orders.
    pub participant: ParticipantId,
    /// For which interval.
    pub interval: DeliveryInterval,
    /// At which point.
    pub point: wattle_market::point::PointId,
    /// On which side.
    pub side: wattle_market::order::Side,
    /// The number of orders withdrawn.
    pub withdrawn: u64,
    /// The energy that the point actually traded on that side in the interval.
    pub traded: WattHours,
}

/// One order in a series of repeated withdrawals.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct WithdrawnOrder {
    /// Its id.
    #[serde(serialize_with = "as_text")]
    pub order: OrderId,
    /// Its owner.
    pub participant: ParticipantId,
    /// For which interval.
    pub interval: DeliveryInterval,
    /// The park time of the withdrawal.
    pub at: Timestamp,
}

fn as_text<S: serde::Serializer>(order: &OrderId, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(order)
}

/// A price at which one side would have done better with the grid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct FarPrice {
    /// The interval.
    pub interval: DeliveryInterval,
    /// The traded price. With continuous trading, the most extreme one.
    pub price: Price,
    /// The feed-in price.
    pub feed_in: Price,
    /// The highest retail price of any point.
    pub retail: Price,
    /// Who sold.
    pub sellers: BTreeSet<ParticipantId>,
    /// Who bought.
    pub buyers: BTreeSet<ParticipantId>,
}

/// Energy that affiliates traded on both sides of an interval. The groups are those registered a
/// day after gate closure, or at the end of the export, because the rules already prevent trades
/// between registered affiliates.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SelfDealing {
    /// The interval.
    pub interval: DeliveryInterval,
    /// Their group.
    pub group: AffiliateGroupId,
    /// What members sold; in continuous matching, to members.
    pub sold: WattHours,
    /// What members bought; in continuous matching, from members.
    pub bought: WattHours,
    /// The energy traded between members. This is exact in continuous matching, and an upper bound
    /// in an auction, which has no counterparties.
    pub between: WattHours,
    /// The members that sold.
    pub sellers: BTreeSet<ParticipantId>,
    /// The members that bought.
    pub buyers: BTreeSet<ParticipantId>,
    /// Whether the trades were made continuously, each with a counterparty.
    pub is_continuous: bool,
}

/// An auction whose result would have differed without a participant's late orders.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Influence {
    /// The interval.
    pub interval: DeliveryInterval,
    /// The owner of the late orders.
    pub participant: ParticipantId,
    /// How many there were.
    pub late_orders: u64,
    /// The energy that the participant sold in the auction.
    pub sold: WattHours,
    /// The energy that the participant bought in the auction.
    pub bought: WattHours,
    /// The actual clearing price.
    pub price: Option<Price>,
    /// The actual volume.
    pub volume: WattHours,
    /// The price without them.
    pub price_without: Option<Price>,
    /// The volume without them.
    pub volume_without: WattHours,
}

/// Why there is no report.
#[derive(Debug, Error)]
pub enum SurveillanceError {
    /// The export cannot be read.
    #[error(transparent)]
    Entries(#[from] EntriesError),
    /// An entry is malformed.
    #[error("entry {0} is malformed; verify the export")]
    Malformed(u64),
}

/// Computes an export's surveillance report for a delivery period.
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
    let of = opening.checkpoint()?.size();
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
