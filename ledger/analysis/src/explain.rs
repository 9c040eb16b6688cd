//! Traces one point's settlement for one interval back to signed readings and orders.
//!
//! The log is replayed once, up to the interval's last settlement. The replayed ledger supplies the
//! point's energy, terms and orders. The interval is then settled again from these and the replay's
//! other inputs, and any mismatch with the log is listed in [`Explanation::differences`].

mod adjustment;
mod amounts;
mod gather;
mod metered;
mod signed;

use gather::ExplanationInputs;
use serde::Serialize;
use thiserror::Error;
use wattle_formats::derived::{Run, Standing, TradeRole};
use wattle_formats::export::{Entries, EntriesError, Source, is_cut};
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{MeterId, MeterKind, ParticipantId, Ratio, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::{
    ForwardPosition, ParkTerms, PointSettlement, PointTerms, PostingKind,
};
use wattle_market::spot::SpotFormula;
use wattle_market::units::{Money, Price, WattHours};
use wattle_state::ledger::Ledger;

/// The inputs and calculation of one settlement. Energy is in Wh, prices in micro-yuan per kWh and
/// money in nano-yuan. Entries are identified by their index in the log.
#[derive(Debug, Clone, Serialize)]
pub struct Explanation {
    /// The log's origin.
    pub origin: String,
    /// The number of entries in the export.
    pub size: u64,
    /// The export's root hash.
    pub root: Hash,
    /// The park's name.
    pub park: String,
    /// The park's local clock, minutes ahead of UTC.
    pub utc_offset_minutes: i16,
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// The point.
    pub point: PointId,
    /// The point's owner.
    pub participant: ParticipantId,
    /// The owner's name.
    pub name: String,
    /// The leaf that is explained.
    pub entry: u64,
    /// The park's leaf of the interval.
    pub interval_entry: u64,
    /// Whether this is the initial or final settlement.
    pub run: Run,
    /// Whether a later run can still change it.
    pub standing: Standing,
    /// The changes made by final settlement, if any. All other fields then show the combined result
    /// of both settlements.
    pub adjustment: Option<Adjustment>,
    /// Prices and limits.
    pub terms: TermsUsed,
    /// The point's meters.
    pub meters: Vec<MeterUsed>,
    /// The gate auction, where the interval had orders.
    pub auction: Option<Auction>,
    /// The gate of a continuous market, where the interval had orders or trades.
    pub continuous: Option<Continuous>,
    /// The point's orders for the interval, as far as they left an entry.
    pub orders: Vec<OrderUsed>,
    /// Sums of the filled orders.
    pub position: ForwardPosition,
    /// The recorded result of settlement steps 1 to 8. It matches the recomputed result unless
    /// `differences` says otherwise.
    pub line: PointSettlement,
    /// The pool's price.
    pub pool_price: Option<Price>,
    /// Watt-hours matched in the pool by all points.
    pub pool_volume: WattHours,
    /// Quantity × price = amount, by kind of posting.
    pub amounts: Vec<Amount>,
    /// The ledger's postings to the participant's account.
    pub postings: Vec<(PostingKind, Money)>,
    /// The ledger's sum of these.
    pub credit: Money,
    /// The line items of the grid-only baseline.
    pub grid_alone_amounts: Vec<Amount>,
    /// The ledger's sum of these.
    pub grid_alone: Money,
    /// Certificates issued to the point.
    pub issued: Option<Issued>,
    /// Certificates sent or received.
    pub deliveries: Vec<Delivery>,
    /// Mismatches between the recomputed and recorded values.
    pub differences: Vec<String>,
}

/// The changes that final settlement made for the point.
#[derive(Debug, Clone, Serialize)]
pub struct Adjustment {
    /// The leaf of the final run.
    pub entry: u64,
    /// The initial settlement, or `None` if it was on hold.
    pub before: Option<InitialSettlement>,
    /// Differences that were posted to the participant's account.
    pub postings: Vec<(PostingKind, Money)>,
    /// The point's meters whose data changed. If empty, the adjustment comes from changes at other
    /// points, through the pool, the imbalance price or the certificates.
    pub meters: Vec<MeterChange>,
    /// Other points whose own energy changed, with their leaves.
    pub others: Vec<(PointId, u64)>,
}

impl Adjustment {
    /// The sum of its postings, in nano-yuan.
    pub fn total(&self) -> i128 {
        self.postings
            .iter()
            .map(|(_, amount)| i128::from(amount.0))
            .sum()
    }
}

/// The result of the initial settlement.
#[derive(Debug, Clone, Serialize)]
pub struct InitialSettlement {
    /// Its leaf.
    pub entry: u64,
    /// Quantities and sums.
    pub line: PointSettlement,
    /// The pool's price.
    pub pool_price: Option<Price>,
    /// Quantity × price = amount, by kind of posting.
    pub amounts: Vec<Amount>,
    /// The grid-only baseline for these quantities.
    pub grid_alone: Money,
    /// Sum of the amounts.
    pub credit: Money,
}

/// One meter's data in the initial and final settlements.
#[derive(Debug, Clone, Serialize)]
pub struct MeterChange {
    /// In the initial settlement, or `None` if that was on hold.
    pub before: Option<MeterUsed>,
    /// In the final settlement.
    pub after: MeterUsed,
}

/// The prices used, and the entries that set them.
#[derive(Debug, Clone, Serialize)]
pub struct TermsUsed {
    /// The point's, pinned at gate closure.
    pub point: PointTerms,
    /// The park's, pinned at gate closure.
    pub park: ParkTerms,
    /// The park's as they were set. A fair interval can pin lower ones (rules.md, section 23).
    pub park_set: ParkTerms,
    /// The retail tariff.
    pub tariff: TariffId,
    /// The entry that set the tariff.
    pub tariff_entry: u64,
    /// The entry that set the park's prices.
    pub park_entry: u64,
    /// The entry of the standing instruction. Without one, the point is enrolled only if all points
    /// are (rules.md, section 23).
    pub instruction_entry: Option<u64>,
    /// The entry of the schedule that overrode the instruction in this interval.
    pub schedule_entry: Option<u64>,
    /// h, the price of a shortfall: the greatest of f and all points' retail prices.
    pub shortfall_price: Price,
    /// l, the price of an excess: the least of f0 and all points' retail prices.
    pub excess_price: Price,
    /// The spot price and formula, if prices follow the spot market (rules.md, section 25).
    pub market: Option<MarketUsed>,
}

/// An interval's spot price, and the formula that derives the point's price from it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct MarketUsed {
    /// The spot price.
    pub price: Price,
    /// Whether this is the estimate at gate closure rather than the actual price.
    pub is_estimate: bool,
    /// The entry that recorded it, or `None` if it is derived from earlier weeks or its bounds.
    pub entry: Option<u64>,
    /// How the point's retail price follows from it.
    pub retail: SpotFormula,
    /// The entry that set the formulas.
    pub formulas_entry: u64,
}

/// One meter's energy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct MeterUsed {
    /// The meter.
    pub meter: MeterId,
    /// What it counts.
    pub kind: MeterKind,
    /// The entry that registered it.
    pub registered: u64,
    /// Energy of the interval.
    pub energy: WattHours,
    /// The transformer ratio at the end of the interval.
    pub ratio: Ratio,
    /// The register's breaks between the two readings.
    pub restarts: Vec<Restart>,
    /// Where the energy comes from.
    #[serde(flatten)]
    pub basis: Basis,
}

/// Where a meter's energy comes from.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "basis", rename_all = "snake_case")]
pub enum Basis {
    /// The difference between two register readings.
    Readings {
        /// At the interval's start.
        before: RegisterRead,
        /// At its end.
        after: RegisterRead,
    },
    /// An estimate: a share of the difference between the readings on either side of a gap.
    KnownGap {
        /// The last register before.
        before: RegisterRead,
        /// The first register after.
        after: RegisterRead,
        /// The energy between them.
        total: WattHours,
        /// Intervals of the gap.
        intervals: u64,
        /// This interval's weight: its energy a week earlier, or 1 where the whole gap has none.
        weight: WattHours,
        /// Sum of all weights.
        weights: WattHours,
    },
    /// An estimate of zero, because there is no later reading and more energy would favor the
    /// point.
    OpenGapNothing,
    /// An estimate without a later reading: the maximum of the previous seven days.
    OpenGapMost {
        /// The interval with that maximum.
        of: DeliveryInterval,
    },
    /// An estimate in a fair interval: the mean of earlier intervals, used until a reading arrives.
    Usual {
        /// Those intervals, latest first. If empty, no energy is counted yet.
        of: Vec<DeliveryInterval>,
    },
    /// An estimate in a fair interval with readings on both sides: a share of their difference.
    SettledGap {
        /// The last reading before the gap, if its signed event was found.
        before: Option<RegisterRead>,
        /// The first register after.
        after: RegisterRead,
        /// The energy between them.
        total: WattHours,
    },
    /// An estimate without any history: the rated power for 15 minutes.
    OpenGapRating {
        /// Watts.
        rated_w: u32,
    },
    /// Derived by the billing rules. The energy is the point's total of this kind, after
    /// deducting sub-meters.
    Billing {
        /// Whether this meter or one of its sub-meters is estimated.
        estimated: bool,
    },
}

impl Basis {
    /// Whether the energy is an estimate.
    pub fn is_estimate(&self) -> bool {
        !matches!(
            self,
            Basis::Readings { .. } | Basis::Billing { estimated: false }
        )
    }
}

/// A register reading and its signer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct RegisterRead {
    /// It was read at the end of this interval.
    pub interval: DeliveryInterval,
    /// The register value.
    pub register: WattHours,
    /// The entry of the signed event.
    pub entry: u64,
    /// The meter's key, or the registrar's for a meter's first reading and for a correction.
    pub signer: PublicKey,
    /// The meter's original reading, if the registrar corrected it.
    pub corrects: Option<Correction>,
}

/// A reading that the registrar corrected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Correction {
    /// The original register value.
    pub register: WattHours,
    /// The entry of the meter's own event.
    pub entry: u64,
    /// The meter's key.
    pub signer: PublicKey,
}

/// A break in a meter's register during an interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Restart {
    /// The cause of the break.
    pub kind: RestartKind,
    /// In which interval.
    pub interval: DeliveryInterval,
    /// The last register before.
    pub last: WattHours,
    /// The first register after.
    pub start: WattHours,
    /// The transformer ratio after the break.
    pub ratio: Ratio,
    /// The registrar's event.
    pub entry: u64,
}

/// The cause of a break in a register.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum RestartKind {
    /// It was reset.
    Reset,
    /// The meter was replaced.
    Replaced,
    /// The transformer ratio changed.
    Ratio,
}

/// The gate auction of the interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Auction {
    /// Its leaf.
    pub entry: u64,
    /// The clearing price, or `None` if nothing matched.
    pub price: Option<Price>,
    /// Watt-hours traded.
    pub volume: WattHours,
    /// Orders to buy.
    pub bids: u32,
    /// Orders to sell.
    pub offers: u32,
    /// The market was halted, and the orders were released without an auction.
    pub is_halted: bool,
}

/// The interval's continuous trading, as recorded at gate closure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Continuous {
    /// Its leaf.
    pub entry: u64,
    /// Trades of the whole park.
    pub trades: u64,
    /// Watt-hours traded.
    pub volume: WattHours,
    /// Their volume-weighted price; none where nothing traded.
    pub average: Option<Price>,
    /// Bids that were still resting.
    pub bids: u32,
    /// Offers that were still resting.
    pub offers: u32,
}

/// An order of the point for the interval.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct OrderUsed {
    /// `KEY-SEQUENCE-ITEM`.
    pub order: String,
    /// The entry of the signed event.
    pub entry: u64,
    /// Buy or sell.
    pub side: Side,
    /// Ordered.
    pub quantity: WattHours,
    /// The worst price accepted.
    pub limit: Price,
    /// The least quantity accepted, where it has one.
    pub minimum: Option<WattHours>,
    /// Entries that changed quantity and limit to what they are here.
    pub changed_by: Vec<u64>,
    /// The entry that excluded it from the auction because its minimum was not met.
    pub missed: Option<u64>,
    /// Its fills before gate closure, from continuous trading or a day-ahead auction.
    pub fills: Vec<FillUsed>,
    /// For a leg of a block order, the block's net cash limit, which replaces the limit price.
    pub bundle: Option<Money>,
    /// The order's outcome.
    #[serde(flatten)]
    pub fate: OrderOutcome,
}

/// One trade of an order before its gate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct FillUsed {
    /// Its leaf.
    pub entry: u64,
    /// Traded.
    pub filled: WattHours,
    /// At this price.
    pub price: Price,
    /// Maker or taker in continuous trading, or `None` for a day-ahead fill.
    pub role: Option<TradeRole>,
}

/// The outcome of an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(tag = "fate", rename_all = "snake_case")]
pub enum OrderOutcome {
    /// The order was rejected.
    Refused {
        /// The rejection code.
        code: u16,
    },
    /// The order, or the remainder of an immediate order, was cancelled.
    Cancelled {
        /// By the event of this entry.
        by_entry: u64,
    },
    /// All of it was traded before the gate.
    Traded {
        /// The leaf of its last trade.
        by_entry: u64,
    },
    /// The order was closed at gate closure.
    Closed {
        /// The leaf that says so.
        by_entry: u64,
        /// Traded.
        filled: WattHours,
        /// The auction's price; none where nothing was filled.
        price: Option<Price>,
    },
    /// The log has no outcome for the order.
    Unknown,
}

/// One line item: a quantity times a price.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Amount {
    /// The posting it is part of.
    pub kind: PostingKind,
    /// A description of the quantity.
    pub what: &'static str,
    /// Watt-hours, positive if the point is paid for them and negative if it pays.
    pub quantity: WattHours,
    /// Per kWh.
    pub price: Price,
    /// Their product, exactly.
    pub amount: Money,
}

impl Amount {
    /// The sum of the amounts of one kind, in nano-yuan.
    pub fn total(amounts: &[Amount], kind: PostingKind) -> i128 {
        let of_kind = amounts.iter().filter(|amount| amount.kind == kind);
        of_kind.map(|amount| i128::from(amount.amount.0)).sum()
    }
}

/// A certificate bundle of the point's own generation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Issued {
    /// Its leaf.
    pub entry: u64,
    /// Generated.
    pub quantity: WattHours,
    /// Used at the point itself.
    pub self_used: WattHours,
    /// Taken into storage.
    pub stored: WattHours,
    /// Lost.
    pub lost: WattHours,
    /// Delivered to other points.
    pub sent: WattHours,
    /// Left with the producer.
    pub held: WattHours,
}

/// Certificates between two points.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Delivery {
    /// One of its two leaves.
    pub entry: u64,
    /// The generating point.
    pub from: PointId,
    /// The consuming point.
    pub to: PointId,
    /// Watt-hours.
    pub quantity: WattHours,
}

/// Why a settlement cannot be explained.
#[derive(Debug, Error)]
pub enum ExplainError {
    /// The export cannot be read.
    #[error(transparent)]
    Entries(#[from] EntriesError),
    /// An entry that the explanation needs is malformed.
    #[error("entry {0} is malformed; verify the export")]
    Malformed(u64),
    /// No such point.
    #[error("{0} is not registered in this export; check the ID in the registry")]
    UnknownPoint(PointId),
    /// The interval is held.
    #[error(
        "settlement of interval {interval} is on hold (entry {entry}): {reason}; contact the \
         registrar"
    )]
    Held {
        /// Which interval.
        interval: DeliveryInterval,
        /// The leaf that says so.
        entry: u64,
        /// The ledger's reason.
        reason: String,
    },
    /// The export has no settlement for this point and interval.
    #[error(
        "the export has no settlement for {point} in interval {interval}; choose interval {from} \
         or later, ending at least an hour before the export was made"
    )]
    NotSettled {
        /// The point.
        point: PointId,
        /// Which interval.
        interval: DeliveryInterval,
        /// The point's first interval.
        from: DeliveryInterval,
    },
    /// The log's values are out of range for any valid settlement.
    #[error("an amount for {0} overflows 64 bits; verify the export")]
    OutOfRange(PointId),
}

/// Explains one point's settlement of one interval.
///
/// # Errors
/// [`ExplainError`]. Mismatches with the ledger are not errors, and are listed in
/// [`Explanation::differences`].
pub fn explain(
    source: &dyn Source,
    point: PointId,
    interval: DeliveryInterval,
) -> Result<Explanation, ExplainError> {
    explain_from(source, point, interval, &mut None)
}

/// Like [`explain`], with a `shortcut`: the caller's own state of this log, up to which entries are
/// scanned instead of replayed. It is ignored if it is past the interval's gate closure, and is
/// replaced by a state from about a day before the interval.
///
/// # Errors
/// [`ExplainError`].
pub fn explain_from(
    source: &dyn Source,
    point: PointId,
    interval: DeliveryInterval,
    shortcut: &mut Option<Ledger>,
) -> Result<Explanation, ExplainError> {
    let checkpoint = Entries::open_partial(source)?.checkpoint().clone();
    match ExplanationInputs::read_from(source, point, interval, shortcut) {
        // A reading that the amount depends on precedes the cut.
        Err(ExplainError::Malformed(_)) if is_cut(source).unwrap_or(false) => {
            Err(EntriesError::Cut.into())
        }
        inputs => amounts::explanation(&checkpoint, inputs?),
    }
}
