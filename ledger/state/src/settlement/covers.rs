//! Collateral that stays reserved until an interval is settled at its spot price (rules.md, section
//! 25).

use super::InitialRun;
use crate::State;
use wattle_market::collateral::price_cover;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Money, WattHours};

impl State {
    /// Reserves what final settlement may still charge for imbalances settled at an estimated
    /// price. No funds check is needed, because the trades' collateral covered both settlements.
    pub(super) fn hold_for_price(&mut self, interval: DeliveryInterval, run: &InitialRun) {
        let Some(worst) = self.price_schedule().spot_extremes(interval) else {
            return;
        };
        for (point, line) in &run.settled.points {
            let deviates = |energy: WattHours| energy != WattHours::ZERO;
            if !deviates(line.tranches.long) && !deviates(line.tranches.short) {
                continue;
            }
            let cover = price_cover(line, &run.settled, worst);
            let holder = run.holders.of(*point);
            let held = self.accounts.reserve_saturating(holder, cover);
            if held > Money::ZERO {
                self.orders.cover_price(interval, *point, held);
            }
        }
    }

    /// Releases the collateral held against an interval's spot price, after final settlement.
    pub(crate) fn release_price_covers(&mut self, interval: DeliveryInterval) {
        for (point, held) in self.orders.take_price_covers(interval) {
            let holder = self.point(point).participant;
            self.accounts.release(holder, held);
        }
    }
}
