//! The energy on notes. A note names no meter, so it gives only the change in purchases and sales.

use super::account::BilledPeriod;
use crate::bill::{LineKind, Note};
use crate::books::{Restatement, Withheld, narrow};
use bincode::{Decode, Encode};
use wattle_market::units::{Money, WattHours};

/// The sums of one participant's notes for one month. A reversed note cancels out.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
pub(super) struct NotedEnergy {
    imported: i128,
    received: i128,
    exported: i128,
    delivered: i128,
    cost: i128,
}

impl NotedEnergy {
    pub(super) fn add(&mut self, note: &Note) {
        use LineKind as Kind;
        for line in &note.lines {
            let energy = i128::from(line.energy.0);
            match line.kind {
                Kind::GridEnergy | Kind::TrueUp => self.imported += energy,
                Kind::Other if energy != 0 => self.imported += energy,
                Kind::SupplyBought | Kind::ForwardBought | Kind::PoolBought => {
                    self.received += energy
                }
                Kind::Excess => self.received -= energy,
                Kind::FeedIn | Kind::Export | Kind::SalesTrueUp => self.exported += energy,
                Kind::SupplySold | Kind::ForwardSold | Kind::PoolSold => self.delivered += energy,
                Kind::Shortfall => self.delivered -= energy,
                Kind::Wheeling | Kind::ValleyDeduction => {}
                // These are no part of the energy cost.
                Kind::Other
                | Kind::Demand
                | Kind::Capacity
                | Kind::Steps
                | Kind::PowerFactor
                | Kind::Overrun
                | Kind::Losses
                | Kind::CapRefund
                | Kind::Fee
                | Kind::LateFee
                | Kind::WriteOff => continue,
            }
            self.cost += i128::from(line.amount.0);
        }
    }

    /// Fills in `change`. The net change is consumption if the month's meters only consume, and
    /// generation if they only supply. With both kinds of meter, it cannot be attributed to either.
    pub(super) fn restatement(
        mut self,
        mut change: Restatement,
        meters: &[BilledPeriod],
    ) -> Option<Restatement> {
        if self == NotedEnergy::default() {
            return None;
        }

        let own = || meters.iter().filter(|meter| !meter.is_deducted);
        let consumes = own().any(|meter| !meter.kind.is_credit());
        let supplies = own().any(|meter| meter.kind.is_credit());

        let grid = self.imported - self.exported;
        let net = grid + self.received - self.delivered;
        let mut used = 0;
        let mut generated = 0;
        match (consumes, supplies) {
            (true, false) => {
                used = net;
                (self.imported, self.received, self.exported, self.delivered) =
                    (grid, net - grid, 0, 0);
            }
            (false, true) => {
                generated = -net;
                (self.imported, self.received, self.exported, self.delivered) =
                    (0, 0, -grid, grid - net);
            }
            // A neighbor's correction only moves energy between the grid and the park.
            _ if net == 0 => (self.received, self.delivered) = (-self.imported, -self.exported),
            _ => change.withheld = Some(Withheld::Consumption),
        }

        [
            change.used,
            change.generated,
            change.imported,
            change.received,
            change.exported,
            change.delivered,
        ] = [
            used,
            generated,
            self.imported,
            self.received,
            self.exported,
            self.delivered,
        ]
        .map(|energy| WattHours(narrow(energy)));
        change.cost = Money(narrow(self.cost));
        let point = meters.first().map(|meter| meter.point);
        change.point = point.filter(|point| meters.iter().all(|meter| meter.point == *point));
        Some(change)
    }
}
