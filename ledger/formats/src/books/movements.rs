//! What month closes and notes post to an account, in addition to interval settlements.

use super::Booking;
use crate::derived::Fact;
use serde::{Deserialize, Serialize};
use wattle_market::units::Money;

/// The category of a monthly charge or credit.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChargeKind {
    /// Demand charges of an invoice.
    Demand,
    /// Fixed fees of an invoice.
    Fees,
    /// The participant's unpaid debt, covered by others.
    Covered,
    /// The participant's share of another participant's unpaid debt.
    Cut,
    /// Residue allocated to the participant.
    Residue,
    /// A true-up of estimated usage.
    Repaid,
    /// A refund of grid charges above the resale cap.
    Resale,
    /// A bill's loss uplift, cap refund and rounding.
    Billed,
    /// A debit or credit note.
    Note,
}

/// The nonzero amounts that a fact posts to its participant's account; positive for a credit.
pub fn movements(fact: &Fact) -> impl Iterator<Item = (ChargeKind, Money)> + use<> {
    let debit = |kind, amount: Money| Some((kind, Money(amount.0.saturating_neg())));
    let posted = match Booking::of(fact) {
        Booking::Invoice { demand, fees, .. } => [
            debit(ChargeKind::Demand, demand),
            debit(ChargeKind::Fees, fees),
        ],
        Booking::Bill(bill) => [debit(ChargeKind::Billed, bill.to_residue), None],
        Booking::Note(issued) => [debit(ChargeKind::Note, issued.note.total()), None],
        Booking::TrueUp(true_up) => [Some((ChargeKind::Repaid, true_up.amount)), None],
        Booking::Refund(_, amount) => [Some((ChargeKind::Resale, amount)), None],
        Booking::Transfer(kind, amount) => [Some((kind, amount)), None],
        Booking::Point(_)
        | Booking::Interval(_)
        | Booking::Deliveries(..)
        | Booking::Meter(_)
        | Booking::Payment(_)
        | Booking::Close(_)
        | Booking::Sweep(_)
        | Booking::Resale(..)
        | Booking::Dispute(_)
        | Booking::UtilityBill(..)
        | Booking::None => [None, None],
    };
    posted
        .into_iter()
        .flatten()
        .filter(|(_, amount)| *amount != Money::ZERO)
}
