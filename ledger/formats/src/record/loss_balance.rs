//! The losses that wait to be shared (docs/reference/shared-energy.md).

use super::{Audience, Record};
use crate::event::Action;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::WattHours;

/// Starts the content, which tells it from the calculation that has the same kind. An office
/// browser may sign that kind, and only an edition could let it sign another.
const TAG: [u8; 4] = *b"loss";

/// How a month's losses are known.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LossBasis {
    /// All meters were read in one round.
    Measured,
    /// A meter was not read, so the month shares at the last measured rate.
    Provisional,
    /// The grid's energy covers other days than the bills, or is unknown. Nothing is shared.
    Unaligned,
}

/// One month of the account between the park's losses and the tenants' shares of them.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct LossBalance {
    /// The month.
    pub month: LocalMonth,
    /// How its losses are known.
    pub basis: LossBasis,
    /// What earlier months left to be shared. It is negative if they shared too much.
    pub brought_forward: WattHours,
    /// What the month adds. An estimate in it cancels out in the month that has the true-up.
    pub added: WattHours,
    /// What the month shares.
    pub shared: WattHours,
    /// The end of the days that `added` covers; null if the month's losses are unknown.
    pub last: Option<DeliveryInterval>,
    /// The billed energy after that end, by which the next month's losses are reduced.
    pub overhang: WattHours,
    /// The latest earlier month's measured losses, in basis points of the tenants' energy.
    pub last_rate_bp: Option<u32>,
}

impl LossBalance {
    /// What the month can share if its losses are measured.
    pub fn available(&self) -> WattHours {
        WattHours(self.brought_forward.0.saturating_add(self.added.0).max(0))
    }

    /// What waits for the next month.
    pub fn carried_forward(&self) -> WattHours {
        let total = self.brought_forward.0.saturating_add(self.added.0);
        WattHours(total.saturating_sub(self.shared.0))
    }

    /// The same month with other losses, after a correction. It never shares what had to wait.
    #[must_use]
    pub fn corrected(&self, added: WattHours) -> LossBalance {
        let mut balance = LossBalance { added, ..*self };
        if self.basis == LossBasis::Measured {
            let rise = added.0.saturating_sub(self.added.0).max(0);
            balance.shared = balance
                .available()
                .min(WattHours(self.shared.0.saturating_add(rise)));
        }
        balance
    }

    /// The action that records it. It must follow the month's calculation, which cancels it.
    pub fn action(&self) -> Action {
        Record::action(Audience::Everyone, Record::SHARED_ENERGY, &(TAG, *self))
    }
}

impl Record {
    /// The balance in this record.
    pub fn loss_balance(&self) -> Option<LossBalance> {
        let (tag, balance): ([u8; 4], LossBalance) = self.read_public(Record::SHARED_ENERGY)?;
        (tag == TAG).then_some(balance)
    }
}
