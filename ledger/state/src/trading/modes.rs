//! The market mode: a call auction at gate closure, or continuous matching.

use crate::clock::Clock;
use crate::rows::in_force::InForce;
use crate::rows::parts;
use crate::table_number;
use wattle_formats::limits::MARKET_MODES_MAX;
use wattle_formats::registration::MarketMode;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;

/// Modes of the market by their first interval.
#[derive(Debug, Clone)]
pub struct Modes {
    rows: InForce<MarketMode>,
}

parts!(Modes { rows });

impl Default for Modes {
    fn default() -> Modes {
        Modes {
            rows: InForce::new(table_number::MARKET_MODES),
        }
    }
}

impl Modes {
    /// The mode in force in an interval. The default is the call auction.
    pub fn at(&self, interval: DeliveryInterval) -> MarketMode {
        let row = self.rows.at(interval).copied();
        row.unwrap_or(MarketMode::CallAuction)
    }

    /// Sets the mode from an interval on. `in_use` means that orders or trades exist there or
    /// later. They rely on the current mode, so the change is rejected.
    pub(crate) fn set(
        &mut self,
        clock: &Clock,
        in_use: bool,
        from: DeliveryInterval,
        mode: MarketMode,
    ) -> Result<(), Rejection> {
        clock.check_gate(from)?;
        if in_use {
            return Err(Rejection::MarketInUse);
        }
        if !self.rows.has_room(from, MARKET_MODES_MAX) {
            return Err(Rejection::TooManyModes);
        }
        self.rows.set(from, mode);
        Ok(())
    }

    /// Prunes modes that are superseded at or before `next`.
    pub(crate) fn forget_before(&mut self, next: DeliveryInterval) {
        self.rows.forget_before(next);
    }
}
