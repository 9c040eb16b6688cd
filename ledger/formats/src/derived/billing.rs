//! Facts of the billing rules (docs/reference/formats/billing.md).

use crate::bill::{Bill, BilledMeter, Note};
use crate::lease::Lease;
use crate::registration::ParticipantId;
use crate::supply::SupplyContract;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::settlement::supply::SupplyDelivery;
use wattle_market::units::{Money, Price};

/// A fact of the billing rules.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize, IntoStaticStr)]
#[serde(tag = "billing", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum BillingFact {
    /// Park: a month's inputs are frozen.
    #[strum(serialize = "month_locked")]
    Locked {
        /// The month.
        month: LocalMonth,
        /// False if the deadline passed without the treasurer's approval.
        is_approved: bool,
        /// When final settlement starts.
        closes_at: Timestamp,
    },
    /// Park: the treasurer withdrew the approval.
    #[strum(serialize = "month_reopened")]
    Reopened {
        /// The month.
        month: LocalMonth,
    },
    /// Park for prices, participant for tenancy: a change applies retroactively.
    Backdated(Backdated),
    /// Participant: a meter's readings and energy for the bill.
    MeterBilled(Box<BilledMeter>),
    /// Participant: the share of the month for which a point pays demand charges and fees.
    #[strum(serialize = "point_prorated")]
    Prorated {
        /// The month.
        month: LocalMonth,
        /// The point.
        point: PointId,
        /// The intervals in which it was active.
        occupied: u32,
        /// The intervals of the calendar month.
        intervals: u32,
        /// The demand that the registrar entered, in watts.
        entered_w: Option<u32>,
    },
    /// Participant: the final bill.
    Billed(Box<Bill>),
    /// Park: the last entry of a month close.
    #[strum(serialize = "billing_closed")]
    Closed(MonthSummary),
    /// Participant: a note was posted.
    NoteIssued(Box<IssuedNote>),
    /// Participant: they dispute a bill or note.
    Disputed(Dispute),
    /// Participant: their orders are suspended for arrears. No money moves.
    #[strum(serialize = "orders_suspended")]
    Suspended {
        /// The month that the treasurer named.
        month: LocalMonth,
        /// The arrears at that time.
        debt: Money,
    },
    /// Each affected party: a solar contract was offered, accepted or given notice.
    SupplyChanged(Box<SupplyContract>),
    /// Participant: a point's contract deliveries, which replace any from the initial settlement.
    /// The point's settlement line includes them as forward trades.
    Supplied {
        /// The interval.
        interval: DeliveryInterval,
        /// The plant or the buyer.
        point: PointId,
        /// By contract and buyer.
        deliveries: Vec<SupplyDelivery>,
    },
    /// Participant: the lease under which a point is billed for a month.
    #[strum(serialize = "point_leased")]
    Leased {
        /// The month.
        month: LocalMonth,
        /// The point.
        point: PointId,
        /// Its terms.
        lease: Lease,
    },
}

/// A retroactive change of prices, terms or tenancy.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Backdated {
    /// The entry of the registrar's event.
    pub event: u64,
    /// The name of the action, such as `set_tariff`.
    pub action: String,
    /// The first affected interval.
    pub first: DeliveryInterval,
    /// The last interval whose gate had closed.
    pub last: DeliveryInterval,
    /// The affected point, unless the change applies to the whole park.
    pub point: Option<PointId>,
    /// The registrar's reason. It is empty for a calendar that was set without one.
    pub reason: String,
}

/// How a month was closed, and the income that moved to the residue.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct MonthSummary {
    /// The month.
    pub month: LocalMonth,
    /// Whether the treasurer approved it.
    pub is_approved: bool,
    /// Its terms.
    pub terms: BillingTerms,
    /// The retail price under average-price resale.
    pub average_price: Option<Price>,
    /// Wheeling income.
    pub wheeling: Money,
    /// Fixed fees.
    pub fees: Money,
    /// Balancing income.
    pub balancing: Money,
}

/// A posted note.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct IssuedNote {
    /// The park's notes are numbered consecutively from 1.
    pub number: u64,
    /// The entry of the treasurer's event. Automatic cap refunds have none.
    pub event: Option<u64>,
    /// When it was posted.
    pub time: Timestamp,
    /// Its content.
    pub note: Note,
}

/// A tenant's objection.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Dispute {
    /// The entry of the tenant's event.
    pub event: u64,
    /// The tenant.
    pub participant: ParticipantId,
    /// The disputed month.
    pub month: LocalMonth,
    /// The number of the disputed note, if any.
    pub note: Option<u64>,
    /// The tenant's reason.
    pub reason: String,
}

impl Backdated {
    /// Whether the change is a tariff's new version.
    pub fn is_of_tariff(&self) -> bool {
        matches!(self.action.as_str(), "set_tariff" | "set_calendar_tariff")
    }
}

impl BillingFact {
    /// The fact's name in snake case.
    pub fn name(&self) -> &'static str {
        self.into()
    }

    /// The billing month that the fact names.
    pub fn month(&self) -> Option<LocalMonth> {
        match self {
            BillingFact::Locked { month, .. }
            | BillingFact::Reopened { month }
            | BillingFact::Prorated { month, .. }
            | BillingFact::Leased { month, .. }
            | BillingFact::Suspended { month, .. } => Some(*month),
            BillingFact::MeterBilled(meter) => Some(meter.month),
            BillingFact::Billed(bill) => Some(bill.month),
            BillingFact::Closed(summary) => Some(summary.month),
            BillingFact::NoteIssued(issued) => Some(issued.note.month),
            BillingFact::Disputed(dispute) => Some(dispute.month),
            BillingFact::Backdated(_)
            | BillingFact::SupplyChanged(_)
            | BillingFact::Supplied { .. } => None,
        }
    }

    /// What the fact moves from its participant's account to the residue.
    pub fn to_residue(&self) -> Money {
        match self {
            BillingFact::Billed(bill) => bill.to_residue,
            BillingFact::NoteIssued(issued) => issued.note.total(),
            _ => Money::ZERO,
        }
    }
}

impl From<BillingFact> for super::Fact {
    fn from(fact: BillingFact) -> Self {
        Self::Billing(fact)
    }
}
