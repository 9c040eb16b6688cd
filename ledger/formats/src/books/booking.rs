//! What each fact means for the books. The matches have no wildcard, so that a new fact does not
//! compile until it is classified.

use super::{ChargeKind, Energy};
use crate::bill::{Bill, BilledMeter};
use crate::derived::{BillingFact, Fact, IssuedNote, Run};
use crate::registration::{CarbonFactor, MeterId, MeterKind, ParticipantId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::settlement::supply::SupplyDelivery;
use wattle_market::settlement::{ParkTerms, PointSettlement, PointTerms, PostingKind};
use wattle_market::units::{Money, Price, WattHours};

/// The effect of a fact on energy or money.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub enum Booking<'a> {
    /// A point's settlement, which replaces any earlier one of the same interval.
    Point(PointRun<'a>),
    /// The prices and emission factor of an interval. It follows the interval's points.
    Interval(IntervalRun<'a>),
    /// A point's deliveries under solar contracts, which replace any earlier ones.
    Deliveries(DeliveryInterval, PointId, &'a [SupplyDelivery]),
    /// A meter's part of a bill.
    Meter(&'a BilledMeter),
    /// The correction of an estimate in closed months.
    TrueUp(TrueUp),
    /// A month's invoice. Under the billing rules, a [`Booking::Bill`] follows with the total.
    Invoice {
        /// The month.
        month: LocalMonth,
        /// The total payable.
        gross: Money,
        /// The demand charges and grid surcharges in it.
        demand: Money,
        /// The fixed fees in it.
        fees: Money,
    },
    /// A month's bill.
    Bill(&'a Bill),
    /// A debit or credit note.
    Note(&'a IssuedNote),
    /// A resale refund that is on no bill; positive for a credit.
    Refund(LocalMonth, Money),
    /// A shared default or a transfer of the residue; positive for a credit.
    Transfer(ChargeKind, Money),
    /// A deposit, or a withdrawal if it is negative.
    Payment(Money),
    /// The park's energy balance at a month close.
    Close {
        /// The month.
        month: LocalMonth,
        /// The landlord's own account.
        landlord: ParticipantId,
        /// The net export of all points.
        net: WattHours,
        /// The main meters' import less export, unless a reading is missing or an interval is held.
        main_meter: Option<WattHours>,
    },
    /// The amount of a month's utility bill, or `None` if it was reversed.
    UtilityBill(LocalMonth, Option<Money>),
    /// The fact changes no total, or only itemizes another fact.
    None,
}

/// One point's initial or final settlement of an interval.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct PointRun<'a> {
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// The metering point.
    pub point: PointId,
    /// Which settlement this is.
    pub run: Run,
    /// Whether the postings are differences from an earlier settlement.
    pub is_adjustment: bool,
    /// The point's prices and limits.
    pub terms: &'a PointTerms,
    /// The meters whose energy is estimated.
    pub substituted: &'a [MeterKind],
    /// The settlement that it replaces.
    pub before: Option<&'a PointSettlement>,
    /// The result.
    pub line: &'a PointSettlement,
    /// The postings to the participant's account.
    pub postings: &'a [(PostingKind, Money)],
}

impl PointRun<'_> {
    /// What it adds to a running total that already contains the settlement it replaces.
    pub fn change(&self) -> Energy {
        Energy::of(self.line) - self.before.map(Energy::of).unwrap_or_default()
    }
}

/// The park's part of an initial or final settlement.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct IntervalRun<'a> {
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// The park's prices.
    pub terms: &'a ParkTerms,
    /// The emission factor in force.
    pub factor: &'a CarbonFactor,
}

/// A true-up as the ledger records it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, bincode::Encode, bincode::Decode)]
#[non_exhaustive]
pub struct TrueUp {
    /// The meter.
    pub meter: MeterId,
    /// The first estimated interval.
    pub since: DeliveryInterval,
    /// The last interval of the month whose bill carries it.
    pub last: DeliveryInterval,
    /// The energy that was overestimated.
    pub energy: WattHours,
    /// The average price of that energy.
    pub price: Price,
    /// The amount; positive for a credit.
    pub amount: Money,
}

impl<'a> Booking<'a> {
    /// Classifies a fact.
    pub fn of(fact: &'a Fact) -> Booking<'a> {
        match fact {
            Fact::PointSettled { interval, point, run, terms, substituted, line, postings }
            | Fact::PointAdjusted {
                interval, point, run, terms, substituted, line, postings, ..
            } => {
                let before = match fact {
                    Fact::PointAdjusted { before, .. } => Some(before.as_deref()),
                    _ => None,
                };
                Booking::Point(PointRun {
                    interval: *interval,
                    point: *point,
                    run: *run,
                    is_adjustment: before.is_some(),
                    terms,
                    substituted,
                    before: before.flatten(),
                    line,
                    postings,
                })
            }
            Fact::IntervalSettled { interval, terms, factor, .. }
            | Fact::IntervalAdjusted { interval, terms, factor, .. } => {
                Booking::Interval(IntervalRun { interval: *interval, terms, factor })
            }
            &Fact::EstimateRepaid { meter, since, last, energy, price, amount } => {
                Booking::TrueUp(TrueUp { meter, since, last, energy, price, amount })
            }
            &Fact::MonthInvoiced { month, gross, demand, fees, .. } => {
                Booking::Invoice { month, gross, demand, fees }
            }
            &Fact::MonthBalanced { month, terms, imported, exported, net, held, .. } => {
                let main_meter = imported.zip(exported).filter(|_| held == 0);
                Booking::Close {
                    month,
                    landlord: terms.residue_owner,
                    net,
                    main_meter: main_meter.and_then(|(import, export)| import.checked_sub(export)),
                }
            }
            Fact::UtilityBilled { month, bill, .. } => {
                Booking::UtilityBill(*month, Some(bill.amount))
            }
            Fact::UtilityBillReversed { month, .. } => Booking::UtilityBill(*month, None),
            Fact::ResaleRepaid { month, amount } => Booking::Refund(*month, *amount),
            Fact::FundsMoved { amount } => Booking::Payment(*amount),
            Fact::ResidueMoved { amount } => Booking::Transfer(ChargeKind::Residue, *amount),
            Fact::GainCut { cut, .. } => {
                Booking::Transfer(ChargeKind::Cut, Money(cut.0.saturating_neg()))
            }
            Fact::DefaultCovered { from_balancing, from_gains, .. } => {
                let covered = from_balancing.0.saturating_add(from_gains.0);
                Booking::Transfer(ChargeKind::Covered, Money(covered))
            }
            Fact::Billing(fact) => Booking::of_billing(fact),

            // Trades are paid for when their interval is settled.
            Fact::IntervalCleared { .. }
            | Fact::OrderClosed { .. }
            | Fact::MinimumMissed { .. }
            | Fact::AuctionHalted { .. }
            | Fact::OrdersCancelled { .. }
            | Fact::DayPriced { .. }
            | Fact::OrderMatched { .. }
            | Fact::RemainderCancelled { .. }
            | Fact::ContinuousClosed { .. }
            | Fact::JointCleared { .. }
            | Fact::BundleClosed { .. }
            | Fact::JointFilled { .. }
            // Certificates have a register of their own.
            | Fact::CertificateIssued { .. }
            | Fact::CertificateDelivered { .. }
            | Fact::CertificateAdjusted { .. }
            | Fact::DeliveryAdjusted { .. }
            | Fact::Certificate(_)
            // Corrected readings take effect in final settlement.
            | Fact::ReadingCorrected { .. }
            | Fact::RegisterRestarted { .. }
            | Fact::MeteringCorrected(_)
            // These itemize an invoice or a refund.
            | Fact::PointCharged { .. }
            | Fact::GridCharged { .. }
            | Fact::CapacityShared { .. }
            | Fact::ResaleCapped { .. }
            // These record a status.
            | Fact::SettlementHeld { .. }
            | Fact::RunHeld { .. }
            | Fact::MonthHeld { .. }
            | Fact::MonthClosed { .. }
            | Fact::EstimatesStand { .. }
            | Fact::DefaultCleared
            | Fact::KeyFrozen { .. }
            | Fact::KeyConvicted { .. }
            | Fact::NodesConvicted { .. }
            | Fact::PartyRecorded(_) => Booking::None,
        }
    }

    fn of_billing(fact: &'a BillingFact) -> Booking<'a> {
        match fact {
            BillingFact::MeterBilled(meter) => Booking::Meter(meter),
            BillingFact::Billed(bill) => Booking::Bill(bill),
            BillingFact::NoteIssued(note) => Booking::Note(note),
            BillingFact::Supplied {
                interval,
                point,
                deliveries,
            } => Booking::Deliveries(*interval, *point, deliveries),
            BillingFact::Locked { .. }
            | BillingFact::Reopened { .. }
            | BillingFact::Backdated(_)
            | BillingFact::Prorated { .. }
            | BillingFact::Closed(_)
            | BillingFact::Disputed(_)
            | BillingFact::Suspended { .. }
            | BillingFact::SupplyChanged(_) => Booking::None,
        }
    }
}
