//! Classifies facts by topic and interval. All code that groups facts uses this, so a new fact is
//! classified only here.

use super::{BillingFact, Fact};
use wattle_market::interval::DeliveryInterval;

/// What a fact is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    /// Orders, auctions and prices.
    Trades,
    /// Delivered energy and its cost.
    Settlement,
    /// Certificates of origin.
    Certificates,
    /// Money outside interval settlement: funds, months, bills and defaults.
    Money,
    /// Corrected readings and restarted registers.
    Readings,
    /// Double-signing by keys and nodes.
    Contradictions,
}

/// A fact's topic, and the interval whose books it belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FactScope {
    /// What it is about.
    pub topic: Topic,
    /// The interval whose totals balance within this fact's batch, at gate closure or in one
    /// settlement run. `None` if the totals span several batches or intervals, or there are none.
    pub interval: Option<DeliveryInterval>,
}

impl Fact {
    /// The fact's topic and interval.
    pub fn place(&self) -> FactScope {
        let (topic, interval) = match self {
            Fact::IntervalCleared { interval, .. }
            | Fact::MinimumMissed { interval, .. }
            | Fact::AuctionHalted { interval, .. }
            | Fact::ContinuousClosed { interval, .. } => (Topic::Trades, Some(*interval)),
            Fact::OrderClosed { item, .. } => (Topic::Trades, Some(item.interval)),
            Fact::OrdersCancelled { .. }
            | Fact::OrderMatched { .. }
            | Fact::RemainderCancelled { .. }
            | Fact::JointCleared { .. }
            | Fact::BundleClosed { .. }
            | Fact::JointFilled { .. }
            | Fact::Billing(BillingFact::SupplyChanged(_))
            | Fact::DayPriced { .. } => (Topic::Trades, None),

            Fact::PointSettled { interval, .. }
            | Fact::Billing(BillingFact::Supplied { interval, .. })
            | Fact::IntervalSettled { interval, .. }
            | Fact::SettlementHeld { interval, .. }
            | Fact::PointAdjusted { interval, .. }
            | Fact::IntervalAdjusted { interval, .. } => (Topic::Settlement, Some(*interval)),
            Fact::RunHeld { .. } | Fact::MonthClosed { .. } | Fact::EstimatesStand { .. } => {
                (Topic::Settlement, None)
            }

            Fact::CertificateIssued { interval, .. }
            | Fact::CertificateDelivered { interval, .. }
            | Fact::CertificateAdjusted { interval, .. }
            | Fact::DeliveryAdjusted { interval, .. } => (Topic::Certificates, Some(*interval)),
            Fact::Certificate(_) => (Topic::Certificates, None),

            Fact::FundsMoved { .. }
            | Fact::PointCharged { .. }
            | Fact::CapacityShared { .. }
            | Fact::GridCharged { .. }
            | Fact::ResaleCapped { .. }
            | Fact::ResaleRepaid { .. }
            | Fact::MonthInvoiced { .. }
            | Fact::MonthBalanced { .. }
            | Fact::MonthHeld { .. }
            | Fact::UtilityBilled { .. }
            | Fact::UtilityBillReversed { .. }
            | Fact::ResidueMoved { .. }
            | Fact::EstimateRepaid { .. }
            | Fact::DefaultCovered { .. }
            | Fact::Billing(_)
            | Fact::PartyRecorded(_)
            | Fact::GainCut { .. }
            | Fact::DefaultCleared => (Topic::Money, None),

            Fact::ReadingCorrected { .. }
            | Fact::MeteringCorrected(_)
            | Fact::RegisterRestarted { .. } => (Topic::Readings, None),
            Fact::KeyFrozen { .. } | Fact::KeyConvicted { .. } | Fact::NodesConvicted { .. } => {
                (Topic::Contradictions, None)
            }
        };
        FactScope { topic, interval }
    }
}
