//! What tenants paid for grid energy, and how that compares with the utility's price.

use crate::bill::LineKind;
use bincode::{Decode, Encode};
use std::ops::AddAssign;

/// The grid energy on some bills and notes, in watt-hours and nano-yuan.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
pub struct GridPurchases {
    /// The energy.
    pub energy: i128,
    /// Energy, demand and other grid charges, less cap refunds.
    pub paid: i128,
    /// Fixed fees.
    pub fees: i128,
}

impl GridPurchases {
    /// Adds a line of a bill or note, unless it has nothing to do with grid energy.
    pub fn add_line(&mut self, kind: LineKind, energy: i128, amount: i128) {
        use LineKind as Kind;

        match kind {
            Kind::GridEnergy | Kind::TrueUp | Kind::Other => {
                self.energy += energy;
                self.paid += amount;
            }
            Kind::Demand
            | Kind::Capacity
            | Kind::Steps
            | Kind::PowerFactor
            | Kind::Overrun
            | Kind::Losses
            | Kind::CapRefund => self.paid += amount,
            Kind::Fee => self.fees += amount,
            Kind::SupplyBought
            | Kind::ForwardBought
            | Kind::PoolBought
            | Kind::Shortfall
            | Kind::Wheeling
            | Kind::LateFee
            | Kind::WriteOff
            | Kind::FeedIn
            | Kind::Export
            | Kind::SupplySold
            | Kind::ForwardSold
            | Kind::PoolSold
            | Kind::Excess
            | Kind::SalesTrueUp
            | Kind::ValleyDeduction => {}
        }
    }

    /// The average price in micro-yuan per kWh.
    pub fn price(&self) -> Option<i128> {
        average_price(self.paid, self.energy)
    }

    /// The markup on the utility's price in basis points, without fixed fees.
    pub fn markup_bp(&self, utility_price: i128) -> Option<i128> {
        let cost = self.energy.max(0).checked_mul(utility_price)?;
        Some(average_price(self.paid.checked_mul(10_000)?, cost)? - 10_000)
    }

    /// The same purchases, with the fixed fees counted as grid charges.
    #[must_use]
    pub fn with_fees(self) -> GridPurchases {
        GridPurchases {
            paid: self.paid + self.fees,
            fees: 0,
            ..self
        }
    }
}

impl AddAssign for GridPurchases {
    fn add_assign(&mut self, other: GridPurchases) {
        self.energy += other.energy;
        self.paid += other.paid;
        self.fees += other.fees;
    }
}

/// Nano-yuan per watt-hour, which is micro-yuan per kWh. Halves round away from zero. `None`
/// unless the energy is positive.
pub fn average_price(amount: i128, energy: i128) -> Option<i128> {
    (energy > 0).then(|| amount.saturating_add(amount.signum() * (energy / 2)) / energy)
}
