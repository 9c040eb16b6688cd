//! The energy of common areas and losses that tenants share (docs/reference/shared-energy.md).

use super::{Audience, Record};
use crate::bill::LineKind;
use crate::books::narrow;
use crate::event::Action;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::interval::LocalMonth;
use wattle_market::point::PointId;
use wattle_market::resale::WHOLE_BP;
use wattle_market::units::WattHours;

/// What the tenants share from a month on.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct SharingRule {
    /// The first month.
    pub from: LocalMonth,
    /// The landlord's metering points that supply common areas.
    pub common_points: Vec<PointId>,
    /// Whether the losses between the main meter and the metering points are shared too.
    pub shares_losses: bool,
}

/// One month's calculation. Its rate is that month's loss uplift.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct SharedEnergy {
    /// The month.
    pub month: LocalMonth,
    /// The measured use of the common areas.
    pub common_use: WattHours,
    /// The losses that the month shares; null if it shares none.
    pub losses: Option<WattHours>,
    /// The energy that all other points bought, from any source.
    pub basis: WattHours,
    /// The part of the total that is on the tenants' bills.
    pub charged: WattHours,
    /// The fixed loss uplift that the rate replaces, in basis points.
    pub replaced_bp: u32,
}

impl SharingRule {
    /// A rule without common points or losses ends the sharing.
    pub fn new(from: LocalMonth, common_points: Vec<PointId>, shares_losses: bool) -> SharingRule {
        SharingRule {
            from,
            common_points,
            shares_losses,
        }
    }

    /// Whether it shares anything.
    pub fn is_on(&self) -> bool {
        self.shares_losses || !self.common_points.is_empty()
    }

    /// The action that records it.
    pub fn action(&self) -> Action {
        Record::action(Audience::Everyone, Record::SHARING_RULE, self)
    }
}

impl SharedEnergy {
    /// The lines of a bill whose energy makes up the basis.
    pub const BASIS: [LineKind; 6] = [
        LineKind::GridEnergy,
        LineKind::SupplyBought,
        LineKind::ForwardBought,
        LineKind::PoolBought,
        LineKind::Shortfall,
        LineKind::TrueUp,
    ];

    /// A month in which nothing is shared yet.
    pub fn new(month: LocalMonth, replaced_bp: u32) -> SharedEnergy {
        SharedEnergy {
            month,
            common_use: WattHours::ZERO,
            losses: None,
            basis: WattHours::ZERO,
            charged: WattHours::ZERO,
            replaced_bp,
        }
    }

    /// The common use and the losses. Negative losses reduce it, but not below zero.
    pub fn total(&self) -> WattHours {
        let losses = self.losses.unwrap_or_default();
        WattHours(self.common_use.0.saturating_add(losses.0).max(0))
    }

    /// The total in basis points of the basis. It is rounded down, so that the shares cannot exceed
    /// the total, and it is at most 100%.
    pub fn rate_bp(&self) -> u32 {
        let total = i128::from(self.total().0) * i128::from(WHOLE_BP);
        let rate = total.checked_div(self.basis.0.into()).unwrap_or(0);
        u32::try_from(rate.clamp(0, WHOLE_BP.into())).expect("it was clamped")
    }

    /// The share that goes with some grid energy.
    pub fn share_of(&self, grid_energy: WattHours) -> WattHours {
        let share = i128::from(grid_energy.0) * i128::from(self.rate_bp());
        WattHours(narrow(share / i128::from(WHOLE_BP)))
    }

    /// The part of the total that stays with the landlord.
    pub fn retained(&self) -> WattHours {
        WattHours(self.total().0.saturating_sub(self.charged.0))
    }

    /// The action that records it.
    pub fn action(&self) -> Action {
        Record::action(Audience::Everyone, Record::SHARED_ENERGY, self)
    }

    /// The action that withdraws a month's calculation.
    pub fn withdrawal(month: LocalMonth) -> Action {
        SharedEnergy::new(month, 0).action()
    }

    /// Whether this record withdraws an earlier calculation, which a basis of zero indicates.
    pub fn is_withdrawal(&self) -> bool {
        self.basis == WattHours::ZERO
    }

    fn is_valid(&self) -> bool {
        self.common_use.min(self.basis) >= WattHours::ZERO
            && self.charged <= self.total()
            && self.replaced_bp <= WHOLE_BP
    }
}

impl Record {
    /// A [`SharingRule`].
    pub(crate) const SHARING_RULE: u16 = 17;
    /// A [`SharedEnergy`], or the [`LossBalance`](super::LossBalance) that follows it.
    pub(crate) const SHARED_ENERGY: u16 = 18;

    /// The rule in this record.
    pub fn sharing_rule(&self) -> Option<SharingRule> {
        self.read_public(Record::SHARING_RULE)
    }

    /// The calculation in this record, if it is of that kind and valid.
    pub fn shared_energy(&self) -> Option<SharedEnergy> {
        self.read_public(Record::SHARED_ENERGY)
            .filter(SharedEnergy::is_valid)
    }
}
