//! Compares one draft bill with a calculation from its registers and lease.

use super::check::CheckOutcome;
use crate::record::Override;
use crate::registration::ParticipantId;
use serde::{Deserialize, Serialize};
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, WattHours};

/// Why registers and leases do not determine all of a bill.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BillException {
    /// A register or an average price is missing.
    MissingInput,
    /// Some intervals are on hold.
    Held,
    /// Timing decides how much of a point's generation or storage it used itself.
    SelfUse,
    /// Timing decides how a parent's energy and that of its sub-meters offset each other.
    SubMeters,
    /// Import and export were measured in the same intervals, which are netted.
    BothDirections,
    /// Orders were filled, which need not match the meters.
    Orders,
    /// Some prices follow the spot market, or the park's average price.
    MarketPrices,
    /// The registers do not show at which price the energy flowed.
    Timing,
    /// The maximum demand is an estimate.
    Demand,
    /// The bill corrects an earlier month's estimate.
    TrueUp,
}

/// A register's advance that is billed in another band, because its own has no hours.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MovedBand {
    /// The register, from 0 (sharp peak) to 4 (deep valley).
    pub from: u8,
    /// The band whose price applies.
    pub to: u8,
    /// The advance, with the ratio applied.
    pub energy: WattHours,
}

impl MovedBand {
    /// A register's advance that is reassigned from band `from` to band `to`.
    pub fn new(from: u8, to: u8, energy: WattHours) -> MovedBand {
        MovedBand { from, to, energy }
    }
}

/// The check `lease.bill` of one participant.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct BillCheck {
    /// The participant.
    pub participant: ParticipantId,
    /// The result. A bill passes only if all of it was checked.
    pub outcome: CheckOutcome,
    /// The total of the draft.
    pub billed: Money,
    /// The lowest and highest total that the registers and lease allow, if they are known.
    pub expected: Option<(Money, Money)>,
    /// The energy on the bill less that of the registers: net, or else in one direction.
    pub energy_difference: WattHours,
    /// The main reason why the bill could not be checked wholly.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exception: Option<BillException>,
    /// The largest advance that is billed in another band.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub moved_band: Option<MovedBand>,
}

impl BillCheck {
    /// The stable name of the check.
    pub const CODE: &str = "lease.bill";
    /// A bill may differ from the calculation by this much, because its lines are rounded.
    pub const TOLERANCE: Money = Money(50 * Money::FEN.0);
    /// Its energy may differ by this much.
    pub const ENERGY_TOLERANCE: WattHours = WattHours(1_000);

    /// Compares a bill with its calculation, or with `None` if a register is missing.
    pub fn new(
        (participant, billed): (ParticipantId, Money),
        calculated: Option<((Money, Money), WattHours)>,
    ) -> BillCheck {
        let mut check = BillCheck {
            participant,
            outcome: CheckOutcome::NotChecked,
            billed,
            expected: calculated.map(|(range, _)| range),
            energy_difference: calculated.map_or(WattHours::ZERO, |(_, energy)| energy),
            exception: None,
            moved_band: None,
        };
        let tolerance = BillCheck::TOLERANCE.0.unsigned_abs();
        if check.excess().0.unsigned_abs() > tolerance || check.has_wrong_energy() {
            check.outcome = CheckOutcome::Failed;
        } else if check
            .expected
            .is_some_and(|(low, high)| low.0.abs_diff(high.0) <= tolerance)
        {
            check.outcome = CheckOutcome::Passed;
        } else {
            check.exception = Some(match calculated {
                Some(_) => BillException::Timing,
                None => BillException::MissingInput,
            });
        }
        check
    }

    /// Records that a part of the bill was not checked. A difference still fails it.
    #[must_use]
    pub fn except(mut self, exception: Option<BillException>) -> BillCheck {
        self.exception = self.exception.into_iter().chain(exception).min();
        if self.exception.is_some() && self.outcome == CheckOutcome::Passed {
            self.outcome = CheckOutcome::NotChecked;
        }
        self
    }

    /// Whether the bill has other energy than the registers.
    pub fn has_wrong_energy(&self) -> bool {
        self.energy_difference.0.unsigned_abs() > BillCheck::ENERGY_TOLERANCE.0.unsigned_abs()
    }

    /// The bill less the nearest total that is allowed.
    pub fn excess(&self) -> Money {
        let nearest = self
            .expected
            .map_or(self.billed, |(low, high)| self.billed.max(low).min(high));
        Money(self.billed.0.saturating_sub(nearest.0))
    }

    /// What an approval records for this failure, still without a reason.
    pub fn to_override(&self, month: LocalMonth) -> Override {
        let subject = (Some(self.participant), None);
        Override::new(month, BillCheck::CODE, subject, Some(self.excess().0))
    }
}
