//! Facts derived by applying the rules, which replay must reproduce byte for byte.

mod billing;
mod scope;

pub use billing::{Backdated, BillingFact, Dispute, IssuedNote, MonthSummary};
pub use scope::{FactScope, Topic};

use crate::billing::{MonthCloseTerms, Party, UtilityBill};
use crate::certificate::{CertificateFact, PointCertificates};
use crate::event::{OrderId, OrderItem};
use crate::hash::Hash;
use crate::keys::PublicKey;
use crate::metering::MeteringCorrection;
use crate::registration::{CarbonFactor, MeterId, MeterKind, NodeId, ParticipantId, Role};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;
use wattle_market::capacity::CapacityPrices;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::joint::Leg;
use wattle_market::point::PointId;
use wattle_market::settlement::{Account, ParkTerms, PointSettlement, PointTerms, PostingKind};
use wattle_market::units::{Money, Price, WattHours};

/// One derived fact. Variants are only ever appended.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, IntoStaticStr)]
#[serde(tag = "fact", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Fact {
    /// Park: the call auction of an interval that had orders.
    IntervalCleared {
        /// The delivery interval.
        interval: DeliveryInterval,
        /// The clearing price, or `None` if nothing matched.
        price: Option<Price>,
        /// Watt-hours traded.
        volume: WattHours,
        /// Orders to buy that took part.
        bids: u32,
        /// Orders to sell that took part.
        offers: u32,
    },
    /// Participant: an order's result at gate closure. A nonzero fill is one leg of a trade at the
    /// clearing price; the other legs are the orders filled on the other side.
    OrderClosed {
        /// The order.
        #[serde(serialize_with = "as_text")]
        order: OrderId,
        /// What was ordered.
        item: OrderItem,
        /// Watt-hours filled.
        filled: WattHours,
        /// The clearing price; none where nothing was filled.
        price: Option<Price>,
    },
    /// Participant: one point's settlement of one interval, with the postings to their account.
    PointSettled {
        /// The delivery interval.
        interval: DeliveryInterval,
        /// The point.
        point: PointId,
        /// Which run.
        run: Run,
        /// Prices and limits of the point, as pinned at gate closure.
        terms: PointTerms,
        /// Meters whose energy is estimated.
        substituted: Vec<MeterKind>,
        /// Quantities and sums, step by step.
        line: Box<PointSettlement>,
        /// Postings to the participant's account, by kind; their sum is the point's credit.
        postings: Vec<(PostingKind, Money)>,
    },
    /// Park: an interval's settlement with the postings to the park's own accounts.
    IntervalSettled {
        /// The delivery interval.
        interval: DeliveryInterval,
        /// Which run.
        run: Run,
        /// Prices of the park, as pinned at gate closure.
        terms: ParkTerms,
        /// The emission factor in force.
        factor: CarbonFactor,
        /// The pool's price; none where nothing matched.
        pool_price: Option<Price>,
        /// Watt-hours matched in the pool.
        pool_volume: WattHours,
        /// Postings to clearing, grid, balancing and network.
        postings: Vec<(Account, PostingKind, Money)>,
    },
    /// Park: an interval that the rules could not settle; it waits for the registrar.
    SettlementHeld {
        /// The delivery interval.
        interval: DeliveryInterval,
        /// The broken invariant or overflow.
        reason: String,
    },
    /// Producer: certificates issued for metered generation; the parts sum to the quantity.
    CertificateIssued {
        /// The delivery interval. Together with the point, it identifies the certificate bundle.
        interval: DeliveryInterval,
        /// The generating point.
        point: PointId,
        /// Watt-hours generated.
        quantity: WattHours,
        /// Used at the point itself: cancelled, not tradable.
        self_used: WattHours,
        /// Taken into storage: retired.
        stored: WattHours,
        /// Lost at the point: retired, never claimable.
        lost: WattHours,
        /// Delivered to other points of the park: cancelled there.
        sent: WattHours,
        /// Left with the producer: exported.
        held: WattHours,
    },
    /// Sender and receiver, one leaf each: certificates were delivered and cancelled against the
    /// receiver's net demand in the same interval.
    CertificateDelivered {
        /// The delivery interval.
        interval: DeliveryInterval,
        /// The generating point.
        from: PointId,
        /// The consuming point.
        to: PointId,
        /// Watt-hours.
        quantity: WattHours,
    },
    /// Participant: a deposit (above zero) or a withdrawal (below zero), against the cash account.
    FundsMoved {
        /// Nano-yuan.
        amount: Money,
    },
    /// Participant: a later run changed the settlement of one point and interval. The postings are
    /// the differences.
    PointAdjusted {
        /// The delivery interval.
        interval: DeliveryInterval,
        /// The point.
        point: PointId,
        /// Which run.
        run: Run,
        /// Prices and limits of the point, as pinned at gate closure.
        terms: PointTerms,
        /// Meters whose energy is estimated in this run.
        substituted: Vec<MeterKind>,
        /// The previous run's result, or `None` if that run was put on hold.
        before: Option<Box<PointSettlement>>,
        /// This run's result.
        line: Box<PointSettlement>,
        /// Differences to the participant's account, by kind; their sum is that of the credits.
        postings: Vec<(PostingKind, Money)>,
    },
    /// Park: an interval that a later run adjusted, with the differences of the park's accounts.
    IntervalAdjusted {
        /// The delivery interval.
        interval: DeliveryInterval,
        /// Which run.
        run: Run,
        /// Prices of the park, as pinned at gate closure.
        terms: ParkTerms,
        /// The emission factor in force.
        factor: CarbonFactor,
        /// The pool's price in the run before.
        pool_price_before: Option<Price>,
        /// Watt-hours matched in the pool in the run before.
        pool_volume_before: WattHours,
        /// The pool's price in this run.
        pool_price: Option<Price>,
        /// Watt-hours matched in the pool in this run.
        pool_volume: WattHours,
        /// Differences to clearing, grid, balancing and network.
        postings: Vec<(Account, PostingKind, Money)>,
    },
    /// Producer: a certificate bundle before and after a later run. All zeros mean no bundle.
    CertificateAdjusted {
        /// The delivery interval.
        interval: DeliveryInterval,
        /// The generating point.
        point: PointId,
        /// The bundle before this run.
        before: PointCertificates,
        /// The bundle after it.
        after: PointCertificates,
    },
    /// Sender and receiver, one leaf each: the certificates delivered between them, before and
    /// after a later run.
    DeliveryAdjusted {
        /// The delivery interval.
        interval: DeliveryInterval,
        /// The generating point.
        from: PointId,
        /// The consuming point.
        to: PointId,
        /// Watt-hours before this run.
        before: WattHours,
        /// Watt-hours after it.
        after: WattHours,
    },
    /// Park: an interval that a later run could not settle; what was posted stands, and the
    /// interval waits for the registrar.
    RunHeld {
        /// The delivery interval.
        interval: DeliveryInterval,
        /// Which run.
        run: Run,
        /// The broken invariant or overflow.
        reason: String,
    },
    /// Park: all intervals of a local month are final.
    MonthClosed {
        /// Year of the Gregorian calendar.
        year: i64,
        /// Month, 1 to 12.
        month: u8,
        /// The first of its intervals that had a final run.
        first: DeliveryInterval,
        /// Its last interval.
        last: DeliveryInterval,
        /// Intervals in which a point took part.
        intervals: u32,
        /// Those of them that were adjusted.
        adjusted: u32,
    },
    /// Participant: the registrar corrected a reading of one of their meters.
    ReadingCorrected {
        /// The meter.
        meter: MeterId,
        /// The interval at whose end the register was read.
        interval: DeliveryInterval,
        /// What was recorded before.
        before: WattHours,
        /// What is recorded now.
        after: WattHours,
    },
    /// Park: a meter's key signed two conflicting readings for one interval, and is frozen.
    KeyFrozen {
        /// The meter.
        meter: MeterId,
        /// The key; the event before this leaf bears its signature.
        key: PublicKey,
        /// The interval.
        interval: DeliveryInterval,
        /// The register that was recorded first.
        recorded: WattHours,
        /// The register that the key signed later.
        claimed: WattHours,
    },
    /// Participant: an auction left an order out, because it would have filled less than the
    /// order's minimum.
    MinimumMissed {
        /// The order.
        #[serde(serialize_with = "as_text")]
        order: OrderId,
        /// The delivery interval.
        interval: DeliveryInterval,
        /// The order's minimum fill quantity.
        minimum: WattHours,
        /// What the round that left it out would have filled.
        offered: WattHours,
    },
    /// Park: an interval's orders were released without an auction, because the market is halted.
    AuctionHalted {
        /// The delivery interval.
        interval: DeliveryInterval,
        /// Orders to buy that were released.
        bids: u32,
        /// Orders to sell that were released.
        offers: u32,
    },
    /// Participant: they cancelled their open orders in bulk, except for firm ones.
    OrdersCancelled {
        /// The number of orders cancelled.
        cancelled: u32,
        /// Orders that stay because they are firm.
        firm: u32,
    },
    /// Participant: a register of one of their meters was restarted, or its ratio changed.
    RegisterRestarted {
        /// The meter.
        meter: MeterId,
        /// The interval.
        interval: DeliveryInterval,
        /// The register at the end of the old segment.
        last: WattHours,
        /// The register at the start of the new one.
        start: WattHours,
        /// The numerator of the new segment's transformer ratio.
        numerator: u32,
        /// The denominator of that ratio.
        denominator: u32,
    },
    /// Park: the price index of a local day whose last interval was settled.
    DayPriced {
        /// The first interval of the day.
        day: DeliveryInterval,
        /// The day's call auctions.
        auction: AveragePrice,
        /// The day's surplus pools, as the initial runs found them.
        pool: AveragePrice,
        /// Both.
        together: AveragePrice,
    },
    /// A change in a certificate's lifecycle after issuance.
    Certificate(CertificateFact),
    /// Participant: one leg of a continuous trade. The maker's leaf is immediately followed by the
    /// taker's, with the same price and quantity.
    OrderMatched {
        /// The order.
        #[serde(serialize_with = "as_text")]
        order: OrderId,
        /// The order, with the quantity that was open before this fill.
        item: OrderItem,
        /// Watt-hours traded.
        filled: WattHours,
        /// The resting order's limit price.
        price: Price,
        /// Whether this order was the maker or the taker.
        role: TradeRole,
    },
    /// Participant: the unfilled remainder of an immediate order was cancelled.
    RemainderCancelled {
        /// The order.
        #[serde(serialize_with = "as_text")]
        order: OrderId,
        /// What was ordered; its quantity is what was left.
        item: OrderItem,
    },
    /// Park: the gate of a continuous interval that had orders or trades.
    ContinuousClosed {
        /// The delivery interval.
        interval: DeliveryInterval,
        /// Trades, each of two legs.
        trades: u64,
        /// What was traded, and its volume-weighted price.
        traded: AveragePrice,
        /// Orders to buy that still rested.
        bids: u32,
        /// Orders to sell that still rested.
        offers: u32,
    },
    /// Participant: a point's demand charge and fixed fee for a closed month.
    PointCharged {
        /// Which month.
        month: LocalMonth,
        /// The point.
        point: PointId,
        /// Its peak 15-minute import, from any source.
        need: WattHours,
        /// The first interval with that import.
        at: DeliveryInterval,
        /// The demand charge: four times the import, times the price.
        demand: Money,
        /// The fixed fee.
        fee: Money,
    },
    /// Participant: their invoice for a closed month. Demand charges and fees are posted with it;
    /// the energy was posted as it was settled.
    MonthInvoiced {
        /// Which month.
        month: LocalMonth,
        /// What was posted for the month's intervals by all runs, by kind, zeros left out.
        postings: Vec<(PostingKind, Money)>,
        /// Demand charges of all their points.
        demand: Money,
        /// Fixed fees of all their points.
        fees: Money,
        /// The total payable, which is negative for a net credit.
        gross: Money,
        /// The VAT rate, in hundredths of a percent.
        vat_basis_points: u32,
        /// The VAT that the gross sum contains, with its sign.
        vat: Money,
        /// The net revenue for the same energy under the grid-only baseline.
        grid_alone: Money,
    },
    /// Park: the sums of a closed month, and the park's energy against its boundary meters.
    MonthBalanced {
        /// Which month.
        month: LocalMonth,
        /// The first interval that the month counts.
        first: DeliveryInterval,
        /// The last.
        last: DeliveryInterval,
        /// The terms under which it was closed.
        terms: MonthCloseTerms,
        /// The import at the boundary meters, or `None` if there are none or a reading is missing.
        imported: Option<WattHours>,
        /// The export at the boundary meters.
        exported: Option<WattHours>,
        /// The net export of all points, which is negative for a net import.
        net: WattHours,
        /// Imported less exported plus net; none where any of it is not known.
        losses: Option<WattHours>,
        /// The number of point-intervals that use an estimate.
        substituted: u32,
        /// Intervals that the final run could not settle.
        held: u32,
        /// Invoices of the month.
        invoices: u32,
        /// All demand charges, which the grid's account gets.
        demand: Money,
        /// All fixed fees, which the fees' account gets.
        fees: Money,
        /// What was collected for the grid: the postings of the month and the demand charges.
        collected: Money,
    },
    /// Park: a month could not be closed; nothing was posted, and it waits for the registrar.
    MonthHeld {
        /// Which month.
        month: LocalMonth,
        /// Why the close failed.
        reason: String,
    },
    /// Park: the utility's bill for a month was paid, and what was collected beyond it became
    /// residue.
    UtilityBilled {
        /// Which month.
        month: LocalMonth,
        /// The bill.
        bill: UtilityBill,
        /// What was collected for the grid.
        collected: Money,
        /// Collected less the bill's amount.
        residue: Money,
        /// To whom it belongs.
        residue_owner: ParticipantId,
    },
    /// Park: the postings of a utility bill were reversed.
    UtilityBillReversed {
        /// Which month.
        month: LocalMonth,
        /// The bill's amount.
        amount: Money,
        /// The residue that it had left.
        residue: Money,
    },
    /// The residue's owner: money from the residue's account (above zero) or to it.
    ResidueMoved {
        /// Nano-yuan.
        amount: Money,
    },
    /// The defaulter: how their debt for a month was covered.
    DefaultCovered {
        /// Which month.
        month: LocalMonth,
        /// The debt, which is the sum of the next three fields.
        debt: Money,
        /// The part covered by the balancing account.
        from_balancing: Money,
        /// The part covered from other participants' savings against the grid-only baseline.
        from_gains: Money,
        /// Still owed.
        uncovered: Money,
    },
    /// Participant: part of their trading savings in a month covers another's default.
    GainCut {
        /// Which month.
        month: LocalMonth,
        /// Their savings in the month, before any cut.
        gain: Money,
        /// Taken now.
        cut: Money,
        /// Taken by all defaults of the month so far; never more than the gain.
        cut_in_all: Money,
    },
    /// Participant: their default is cleared, and they may trade again.
    DefaultCleared,
    /// Park: the day-ahead auction of a day that had orders or block orders (bundles).
    JointCleared {
        /// The first interval of the day.
        day: DeliveryInterval,
        /// The intervals in which something was traded, in order.
        intervals: Vec<JointInterval>,
        /// Orders to buy that took part.
        bids: u32,
        /// Orders to sell that took part.
        offers: u32,
        /// Bundles that were accepted.
        accepted: u32,
        /// Bundles that were rejected.
        rejected: u32,
        /// Rejected bundles that would have beaten their limits at the final prices.
        profitable: u32,
        /// Bundles that took no part, because the market is halted in one of their intervals.
        left_out: u32,
        /// The number of clearing rounds.
        rounds: u32,
    },
    /// Participant: the result of a block order. If it is accepted, each leg trades at the clearing
    /// price of its interval.
    BundleClosed {
        /// The bundle.
        #[serde(serialize_with = "as_text")]
        bundle: OrderId,
        /// The first interval of its day.
        day: DeliveryInterval,
        /// The point.
        point: PointId,
        /// Its legs.
        legs: Vec<Leg>,
        /// The price at which each leg is valued: its interval's clearing price, or the neutral
        /// price if nothing was traded. Empty if the bundle was left out.
        prices: Vec<Price>,
        /// The minimum net proceeds.
        limit: Money,
        /// Its outcome.
        state: BundleState,
        /// Its net cash at these prices; none if it was left out.
        cash: Option<Money>,
        /// `cash` minus `limit`. If positive for a rejected bundle, it was rejected though
        /// profitable.
        surplus: Option<Money>,
    },
    /// Participant: what a joint auction filled of an order. The rest stays open until its gate.
    JointFilled {
        /// The order.
        #[serde(serialize_with = "as_text")]
        order: OrderId,
        /// The order, with the quantity that was open before this fill.
        item: OrderItem,
        /// Watt-hours filled.
        filled: WattHours,
        /// The price of the interval.
        price: Price,
    },
    /// The key's owner, or the park: a key signed two events with the same sequence number. The
    /// event before this leaf contains both as evidence.
    KeyConvicted {
        /// The key.
        key: PublicKey,
        /// What it is registered for.
        role: Role,
        /// The sequence.
        sequence: u64,
        /// SHA-256 of the evidence file.
        evidence: Hash,
        /// Whether it is an active meter key, which is frozen until the registrar lifts the freeze.
        frozen: bool,
    },
    /// Park: nodes signed two inconsistent tree heads. The event before this leaf contains both as
    /// evidence.
    NodesConvicted {
        /// Those that were not convicted before, ids ascending.
        nodes: Vec<NodeId>,
        /// Leaves of the smaller head.
        first_size: u64,
        /// Its root.
        first_root: Hash,
        /// Leaves of the larger head.
        second_size: u64,
        /// Its root.
        second_root: Hash,
        /// SHA-256 of the evidence file.
        evidence: Hash,
    },
    /// A reading has shown that closed months overestimated a non-reporting meter's energy, and the
    /// excess is refunded.
    ///
    /// Under the billing rules this is a true-up, and `energy` can be negative.
    EstimateRepaid {
        /// Which meter.
        meter: MeterId,
        /// The first interval of its gap.
        since: DeliveryInterval,
        /// The last interval of the month in which it is paid back.
        last: DeliveryInterval,
        /// The overestimated energy.
        energy: WattHours,
        /// What the closed months' estimate was billed at on average.
        price: Price,
        /// Above zero where the participant receives it.
        amount: Money,
    },
    /// Park: a month's final settlement began before all its spot prices were recorded. The
    /// estimates apply in place of the missing ones.
    EstimatesStand {
        /// The first interval without a price.
        first: DeliveryInterval,
        /// How many of the month have none.
        intervals: u32,
    },
    /// Park: the capacity charge of a closed month. The points' demand charges that follow are
    /// their shares of it.
    CapacityShared {
        /// Which month.
        month: LocalMonth,
        /// The utility's prices.
        prices: CapacityPrices,
        /// The total capacity charge.
        bill: Money,
        /// The part for uncontracted capacity, which no tenant is charged.
        unlet: Money,
    },
    /// A point's grid surcharges for a closed month, beyond its tariff and demand charge.
    GridCharged {
        /// Which month.
        month: LocalMonth,
        /// The point.
        point: PointId,
        /// What it took from the grid.
        energy: WattHours,
        /// The surcharge from tiered pricing.
        steps: Money,
        /// Its share of the utility's power factor adjustment.
        power_factor: Money,
        /// Its share of the utility's excess demand charge.
        overrun: Money,
    },
    /// Park: the utility's bill of a month was compared with what tenants paid for grid power.
    ResaleCapped {
        /// Which month.
        month: LocalMonth,
        /// The grid energy that was resold.
        sold: WattHours,
        /// What tenants paid for it.
        paid: Money,
        /// What they may pay at most.
        allowed: Money,
        /// The total refund.
        excess: Money,
    },
    /// A participant's refund for grid energy resold above the cap. It is negative when the utility
    /// bill is reversed.
    ResaleRepaid {
        /// Which month.
        month: LocalMonth,
        /// Their share of the refund.
        amount: Money,
    },
    /// The registrar changed metering data under the billing rules.
    MeteringCorrected(MeteringCorrection),
    /// Month close, notes and solar contracts under the billing rules.
    Billing(BillingFact),
    /// Participant: their details for bills.
    PartyRecorded(Box<Party>),
}

/// One interval of a joint auction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct JointInterval {
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// The clearing price.
    pub price: Price,
    /// Watt-hours traded, in bundles or not.
    pub volume: WattHours,
    /// What bundles sold of it.
    pub sold_in_bundles: WattHours,
    /// What bundles bought of it.
    pub bought_in_bundles: WattHours,
}

/// The auction result of a block order.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BundleState {
    /// All legs were filled.
    Accepted,
    /// Not filled: a leg could not be filled completely, or the limit was not met.
    Rejected,
    /// Excluded because one of its intervals was not in the auction.
    LeftOut,
}

/// An order's role in a continuous trade.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TradeRole {
    /// The resting order, which set the price.
    Maker,
    /// The incoming or amended order.
    Taker,
}

impl TradeRole {
    /// The role's name in lower case.
    pub fn name(self) -> &'static str {
        match self {
            TradeRole::Maker => "maker",
            TradeRole::Taker => "taker",
        }
    }
}

/// Energy and its volume-weighted price.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct AveragePrice {
    /// Watt-hours.
    pub volume: WattHours,
    /// Rounded down; null if nothing was traded.
    pub price: Option<Price>,
}

/// The settlement status of an interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Standing {
    /// Final settlement is not enabled for the interval, so the initial settlement is final.
    Only,
    /// Awaiting final settlement.
    Provisional,
    /// Final settlement is complete.
    Final,
    /// Final settlement failed and is on hold. The initial postings still apply.
    Held,
}

/// Which settlement run a figure is from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Run {
    /// An hour after delivery, with estimates for missing readings.
    Initial,
    /// On the 8th of the next month, on the readings as they are by then.
    Final,
}

impl Fact {
    /// The fact's name in snake case.
    pub fn name(&self) -> &'static str {
        match self {
            Fact::Certificate(fact) => fact.name(),
            Fact::Billing(fact) => fact.name(),
            other => other.into(),
        }
    }
}

fn as_text<S: serde::Serializer>(order: &OrderId, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(order)
}
