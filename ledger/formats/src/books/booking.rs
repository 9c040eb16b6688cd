//! What each fact means for the books. The matches have no wildcard, so that a new fact does not
//! compile until it is classified.

use super::{ChargeKind, Energy};
use crate::bill::{Bill, BilledMeter};
use crate::billing::UtilityBill;
use crate::derived::{BillingFact, Dispute, Fact, IssuedNote, MonthSummary, Run};
use crate::registration::{CarbonFactor, MeterId, MeterKind, ParticipantId};
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::settlement::supply::SupplyDelivery;
use wattle_market::settlement::{ParkTerms, PointSettlement, PointTerms, PostingKind};
use wattle_market::units::{Money, Price, WattHours};

/// The effect of a fact on energy or money.
#[derive(Debug, Clone, Copy)]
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
    Close(MonthClose),
    /// The wheeling, fee and balancing income that a close moves to the residue.
    Sweep(&'a MonthSummary),
    /// A month's utility bill, or `None` if it was reversed.
    UtilityBill(LocalMonth, Option<&'a UtilityBill>),
    /// The grid energy that was resold in a month under a cap, and its charges before refunds.
    Resale(LocalMonth, WattHours, Money),
    /// A tenant's objection.
    Dispute(&'a Dispute),
    /// The fact changes no total, or only itemizes another fact.
    None,
}

/// One point's initial or final settlement of an interval.
#[derive(Debug, Clone, Copy)]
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
    /// The difference between this settlement and the one that it replaces, if any.
    // Most callers read one or two fields, and inlining removes the others.
    #[inline(always)]
    pub fn change(&self) -> Energy {
        match self.before {
            Some(before) => Energy::of(self.line) - Energy::of(before),
            None => Energy::of(self.line),
        }
    }
}

/// The park's part of an initial or final settlement.
#[derive(Debug, Clone, Copy)]
pub struct IntervalRun<'a> {
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// The park's prices.
    pub terms: &'a ParkTerms,
    /// The emission factor in force.
    pub factor: &'a CarbonFactor,
    /// The pool's price, if anything was traded in it.
    pub pool_price: Option<Price>,
}

/// The park's sums at a month close.
#[derive(Debug, Clone, Copy, bincode::Encode, bincode::Decode)]
pub struct MonthClose {
    /// The month.
    pub month: LocalMonth,
    /// Its first and last billed interval.
    pub period: (DeliveryInterval, DeliveryInterval),
    /// The landlord's own account.
    pub landlord: ParticipantId,
    /// The net export of all points.
    pub net: WattHours,
    /// The main meters' import and export, if they were read at both ends of the period.
    pub main_meter: Option<(WattHours, WattHours)>,
    /// Whether any interval is estimated.
    pub has_estimates: bool,
    /// Whether any interval's final settlement is on hold.
    pub is_held: bool,
    /// The number of invoices.
    pub invoices: u32,
    /// The grid charges collected, less the payments for exports.
    pub collected: Money,
}

impl MonthClose {
    /// Its billed intervals.
    pub fn range(&self) -> IntervalRange {
        self.period.into()
    }
}

/// A true-up as the ledger records it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, bincode::Encode, bincode::Decode)]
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
            Fact::IntervalSettled { interval, terms, factor, pool_price, .. }
            | Fact::IntervalAdjusted { interval, terms, factor, pool_price, .. } => {
                let interval = *interval;
                let pool_price = *pool_price;
                Booking::Interval(IntervalRun { interval, terms, factor, pool_price })
            }
            &Fact::EstimateRepaid { meter, since, last, energy, price, amount } => {
                Booking::TrueUp(TrueUp { meter, since, last, energy, price, amount })
            }
            &Fact::MonthInvoiced { month, gross, demand, fees, .. } => {
                Booking::Invoice { month, gross, demand, fees }
            }
            &Fact::MonthBalanced {
                month, first, last, terms, imported, exported, net, substituted, held, invoices,
                collected, ..
            } => Booking::Close(MonthClose {
                month,
                period: (first, last),
                landlord: terms.residue_owner,
                net,
                main_meter: imported.zip(exported),
                has_estimates: substituted > 0,
                is_held: held > 0,
                invoices,
                collected,
            }),
            &Fact::ResaleCapped { month, sold, paid, .. } => Booking::Resale(month, sold, paid),
            Fact::UtilityBilled { month, bill, .. } => Booking::UtilityBill(*month, Some(bill)),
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
            // These itemize an invoice.
            | Fact::PointCharged { .. }
            | Fact::GridCharged { .. }
            | Fact::CapacityShared { .. }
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
            BillingFact::Closed(summary) => Booking::Sweep(summary),
            BillingFact::Disputed(dispute) => Booking::Dispute(dispute),
            BillingFact::Supplied {
                interval,
                point,
                deliveries,
            } => Booking::Deliveries(*interval, *point, deliveries),
            BillingFact::Locked { .. }
            | BillingFact::Reopened { .. }
            | BillingFact::Backdated(_)
            | BillingFact::Prorated { .. }
            | BillingFact::Leased { .. }
            | BillingFact::Suspended { .. }
            | BillingFact::SupplyChanged(_) => Booking::None,
        }
    }
}
