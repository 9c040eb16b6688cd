//! One draft bill against a calculation from its registers and lease.

use super::check::CheckOutcome;
use crate::record::Override;
use crate::registration::ParticipantId;
use serde::{Deserialize, Serialize};
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, WattHours};

/// The check `lease.bill` of one participant.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct BillCheck {
    /// The participant.
    pub participant: ParticipantId,
    /// The result. A bill is not checked if a register is missing, or if its amount depends on an
    /// estimate of when the energy was used.
    pub outcome: CheckOutcome,
    /// The total of the draft.
    pub billed: Money,
    /// The lowest and highest total that the registers and lease allow, if they are known.
    pub expected: Option<(Money, Money)>,
    /// The energy on the bill less that of the registers.
    pub energy_difference: WattHours,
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
        };
        let tolerance = BillCheck::TOLERANCE.0.unsigned_abs();
        if check.excess().0.unsigned_abs() > tolerance || check.has_wrong_energy() {
            check.outcome = CheckOutcome::Failed;
        } else if check
            .expected
            .is_some_and(|(low, high)| low.0.abs_diff(high.0) <= tolerance)
        {
            check.outcome = CheckOutcome::Passed;
        }
        check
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
