//! One point's amount of one interval, taken apart down to signed readings and orders.
//!
//! The log is replayed once, up to the interval's last run. The replayed ledger tells what the
//! point's meters, terms and orders came to, the interval is settled again from that and from the
//! other points' leaves, and every figure is compared with the log's: what does not agree is in
//! [`Explanation::differences`].

mod adjustment;
mod amounts;
mod gather;
mod metered;
mod signed;

use gather::Gathered;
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

/// All that one amount follows from. Energies in Wh, prices in micro-yuan per kWh, money in
/// nano-yuan, entries by their index in the log.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Explanation {
    /// The log.
    pub origin: String,
    /// Entries of the export.
    pub size: u64,
    /// What the export's entries hash to.
    pub root: Hash,
    /// The park's name.
    pub park: String,
    /// The park's local clock, minutes ahead of UTC.
    pub utc_offset_minutes: i16,
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// The point.
    pub point: PointId,
    /// Whose it is.
    pub participant: ParticipantId,
    /// His name.
    pub name: String,
    /// The leaf that is explained.
    pub entry: u64,
    /// The park's leaf of the interval.
    pub interval_entry: u64,
    /// Which run.
    pub run: Run,
    /// Whether a later run can still change it.
    pub standing: Standing,
    /// What the final run made of what the initial run had posted, where that differs. All other
    /// figures here are then those of both runs together.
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
    /// Steps 1 to 8 as the ledger has them, which are those recomputed unless a difference is
    /// listed.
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
    /// What the grid alone would have brought, likewise taken apart.
    pub grid_alone_amounts: Vec<Amount>,
    /// The ledger's sum of these.
    pub grid_alone: Money,
    /// Certificates issued to the point.
    pub issued: Option<Issued>,
    /// Certificates that came or went.
    pub deliveries: Vec<Delivery>,
    /// What was recomputed and does not agree with the ledger; empty where all does.
    pub differences: Vec<String>,
}

/// What a final run changed for the point.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Adjustment {
    /// The leaf of the final run.
    pub entry: u64,
    /// What the initial run had found; none where it was held.
    pub before: Option<Before>,
    /// Differences that were posted to the participant's account.
    pub postings: Vec<(PostingKind, Money)>,
    /// The point's meters that the final run saw otherwise. None of them: other points' figures
    /// changed, and with them the pool, the price of deviations or the certificates.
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

/// What the initial run had found.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Before {
    /// Its leaf.
    pub entry: u64,
    /// Quantities and sums.
    pub line: PointSettlement,
    /// The pool's price.
    pub pool_price: Option<Price>,
    /// Quantity × price = amount, by kind of posting.
    pub amounts: Vec<Amount>,
    /// What the grid alone would have brought on these figures.
    pub grid_alone: Money,
    /// Sum of the amounts.
    pub credit: Money,
}

/// One meter as both runs saw it.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct MeterChange {
    /// In the initial run; none where that was held.
    pub before: Option<MeterUsed>,
    /// In the final run.
    pub after: MeterUsed,
}

/// Prices that went in, and where they stand.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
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
    /// The entry of the standing instruction; none: there was none. Then the point is enrolled only
    /// if all are (rules.md, section 23).
    pub instruction_entry: Option<u64>,
    /// The entry of the schedule that took its place in this interval.
    pub schedule_entry: Option<u64>,
    /// h, the price of a shortfall: the greatest of f and all points' retail prices.
    pub shortfall_price: Price,
    /// l, the price of an excess: the least of f0 and all points' retail prices.
    pub excess_price: Price,
    /// What the prices follow from, where they follow the market's (rules.md, section 25).
    pub market: Option<MarketUsed>,
}

/// The market's price of an interval, and how the point's follows from it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct MarketUsed {
    /// The market's price.
    pub price: Price,
    /// Whether it is what the gate expected, and not what the market came to.
    pub is_estimate: bool,
    /// The entry that names it; none: it is reckoned from earlier weeks or from its bounds.
    pub entry: Option<u64>,
    /// How the point's retail price follows from it.
    pub retail: SpotFormula,
    /// The entry that set the formulas.
    pub formulas_entry: u64,
}

/// One meter's energy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct MeterUsed {
    /// The meter.
    pub meter: MeterId,
    /// What it counts.
    pub kind: MeterKind,
    /// The entry that registered it.
    pub registered: u64,
    /// Energy of the interval.
    pub energy: WattHours,
    /// What its register's watt-hours are multiplied with at the interval's end.
    pub ratio: Ratio,
    /// Where the register started anew between the two registers.
    pub restarts: Vec<Restart>,
    /// Where the energy comes from.
    #[serde(flatten)]
    pub basis: Basis,
}

/// Where a meter's energy comes from.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "basis", rename_all = "snake_case")]
pub enum Basis {
    /// Two registers were there.
    Readings {
        /// At the interval's start.
        before: RegisterRead,
        /// At its end.
        after: RegisterRead,
    },
    /// A substitute: the difference of the registers around a gap, distributed over it.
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
    /// A substitute where no later register is known and more would favor the point: nothing.
    OpenGapNothing,
    /// A substitute where no later register is known: the most of the seven days before.
    OpenGapMost {
        /// The interval that had the most.
        of: DeliveryInterval,
    },
    /// An estimate of a fair interval: the mean of earlier ones, until a register tells.
    Usual {
        /// Those intervals, latest first; none: nothing is counted yet.
        of: Vec<DeliveryInterval>,
    },
    /// An estimate of a fair interval whose gap has its registers: a part of what they say.
    SettledGap {
        /// The last register before, if the interval's own log still tells who signed it.
        before: Option<RegisterRead>,
        /// The first register after.
        after: RegisterRead,
        /// The energy between them.
        total: WattHours,
    },
    /// A substitute without any history: the rating over a quarter of an hour.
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

/// A register and who signed it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct RegisterRead {
    /// It was read at the end of this interval.
    pub interval: DeliveryInterval,
    /// What it showed.
    pub register: WattHours,
    /// The entry of the signed event.
    pub entry: u64,
    /// Whose signature that is: the meter's key, or the registrar's for a meter's first register
    /// and for a correction.
    pub signer: PublicKey,
    /// What the meter had signed, where the registrar corrected it.
    pub corrects: Option<Correction>,
}

/// A register that the registrar corrected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Correction {
    /// What it showed.
    pub register: WattHours,
    /// The entry of the meter's own event.
    pub entry: u64,
    /// The meter's key.
    pub signer: PublicKey,
}

/// A register that started anew in the course of an interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Restart {
    /// Why.
    pub kind: RestartKind,
    /// In which interval.
    pub interval: DeliveryInterval,
    /// The last register before.
    pub last: WattHours,
    /// The first register after.
    pub start: WattHours,
    /// What the register's watt-hours are multiplied with from there on.
    pub ratio: Ratio,
    /// The registrar's event.
    pub entry: u64,
}

/// Why a register started anew.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum RestartKind {
    /// It was reset.
    Reset,
    /// Another device took its place.
    Replaced,
    /// Its transformers changed.
    Ratio,
}

/// The gate auction of the interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Auction {
    /// Its leaf.
    pub entry: u64,
    /// The one price; none where nothing matched.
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

/// The continuous market of the interval, as its gate tells it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Continuous {
    /// Its leaf.
    pub entry: u64,
    /// Trades of the whole park.
    pub trades: u64,
    /// Watt-hours traded.
    pub volume: WattHours,
    /// Their volume-weighted price; none where nothing traded.
    pub average: Option<Price>,
    /// Orders to buy that still rested.
    pub bids: u32,
    /// Orders to sell that still rested.
    pub offers: u32,
}

/// An order of the point for the interval.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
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
    /// The leaf that says that the auction left it out for its minimum.
    pub missed: Option<u64>,
    /// What of it was traded before the gate, continuously or in a joint auction.
    pub fills: Vec<FillUsed>,
    /// It is a bundle's leg; the bundle's least net cash, which counts instead of the limit.
    pub bundle: Option<Money>,
    /// What became of it.
    #[serde(flatten)]
    pub fate: Fate,
}

/// One trade of an order before its gate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct FillUsed {
    /// Its leaf.
    pub entry: u64,
    /// Traded.
    pub filled: WattHours,
    /// At this price.
    pub price: Price,
    /// Whether it rested or came in, in a continuous market; none: a joint auction filled it.
    pub role: Option<TradeRole>,
}

/// What became of an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(tag = "fate", rename_all = "snake_case")]
pub enum Fate {
    /// A rule refused it.
    Refused {
        /// The refusal's number.
        code: u16,
    },
    /// It was taken back, or what was left of an immediate order was.
    Cancelled {
        /// By the event of this entry.
        by_entry: u64,
    },
    /// All of it was traded before the gate.
    Traded {
        /// The leaf of its last trade.
        by_entry: u64,
    },
    /// The gate closed on it.
    Closed {
        /// The leaf that says so.
        by_entry: u64,
        /// Traded.
        filled: WattHours,
        /// The auction's price; none where nothing was filled.
        price: Option<Price>,
    },
    /// Nothing of it is in the log.
    Unknown,
}

/// One product that went into the sum.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Amount {
    /// The posting it is part of.
    pub kind: PostingKind,
    /// What the quantity is.
    pub what: &'static str,
    /// Watt-hours: above zero where the point is paid for them, below where it pays.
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
#[non_exhaustive]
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
#[non_exhaustive]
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

/// Why nothing is explained.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum ExplainError {
    /// The export cannot be read.
    #[error(transparent)]
    Entries(#[from] EntriesError),
    /// An entry that the explanation needs has not its form.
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
    /// Nothing is settled there.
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
    /// Figures of the log lie beyond what any settlement can have.
    #[error("an amount for {0} overflows 64 bits; verify the export")]
    OutOfRange(PointId),
}

/// Explains one point's settlement of one interval.
///
/// # Errors
/// [`ExplainError`]. Figures that do not agree with the ledger's are no error but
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
    match Gathered::read_from(source, point, interval, shortcut) {
        // A reading that the amount depends on precedes the cut.
        Err(ExplainError::Malformed(_)) if is_cut(source).unwrap_or(false) => {
            Err(EntriesError::Cut.into())
        }
        gathered => amounts::explanation(&checkpoint, gathered?),
    }
}
