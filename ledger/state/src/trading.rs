//! Rules that limit trading: affiliates, halts, price bounds, the mode of the market, delegations.
//!
//! Orders are placed and matched in [`orders`](crate::orders).

pub mod affiliates;
pub mod bounds;
pub mod delegation;
pub mod halt;
pub(crate) mod modes;
pub mod price_index;
pub mod schedule;

use crate::registry::Registry;
use crate::rows::{RowError, parts};
use crate::trading::affiliates::Affiliates;
use crate::trading::bounds::{FloorAndCap, PriceBounds};
use crate::trading::delegation::Delegations;
use crate::trading::halt::Halts;
use crate::trading::modes::Modes;
use crate::trading::price_index::PriceIndex;
use crate::trading::schedule::Schedules;
use crate::{State, clock};
use wattle_formats::event::OrderItem;
use wattle_formats::registration::MarketMode;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;

/// The rules that limit trading, and the price index.
#[derive(Debug, Clone, Default)]
pub struct Trading {
    /// Groups of participants that count as one party for self-trade prevention.
    pub affiliates: Affiliates,
    /// Intervals in which the market is halted.
    pub halts: Halts,
    /// The floor and cap on limit prices.
    pub bounds: PriceBounds,
    /// Keys that trade for a tenant.
    pub delegations: Delegations,
    /// Daily volume-weighted average prices.
    pub index: PriceIndex,
    /// Standing instructions by weekday and time of day.
    pub schedules: Schedules,
    /// Call auction or continuous trading, by interval.
    pub modes: Modes,
}

parts!(Trading {
    affiliates,
    halts,
    bounds,
    delegations,
    index,
    schedules,
    modes
});

impl Trading {
    /// Validates restored price bounds, turnover and delegations.
    pub(crate) fn check(&self, registry: &Registry) -> Result<(), RowError> {
        self.bounds.check()?;
        self.index.check()?;
        self.delegations.check_keys(registry)
    }

    /// Rejects an order if the market is halted or its limit price is outside the price bounds.
    pub(crate) fn admit(&self, item: &OrderItem) -> Result<(), Rejection> {
        if self.halts.is_halted(item.interval) {
            return Err(Rejection::MarketHalted);
        }
        if !self.bounds.allow(item) {
            return Err(Rejection::OutsidePriceBounds);
        }
        Ok(())
    }

    /// Prunes rows that apply only to intervals before `next`.
    pub(crate) fn forget_before(&mut self, next: DeliveryInterval, utc_offset_minutes: i16) {
        self.halts.forget_before(next);
        self.bounds.forget_before(next);
        self.modes.forget_before(next);
        self.delegations.forget_before(next, utc_offset_minutes);
    }
}

impl State {
    /// Sets the floor and cap on limit prices from an interval on.
    pub(crate) fn set_price_bounds(
        &mut self,
        from: DeliveryInterval,
        bounds: FloorAndCap,
    ) -> Result<(), Rejection> {
        // The bounds determine which resting orders may trade, so the cached books become stale.
        self.orders.forget_books(from);
        let clock = clock::row(&self.clock);
        self.trading.bounds.set(clock, from, bounds)
    }

    /// Sets the market mode from an interval on.
    pub(crate) fn set_market_mode(
        &mut self,
        from: DeliveryInterval,
        mode: MarketMode,
    ) -> Result<(), Rejection> {
        let in_use = self.is_used_from(from);
        self.orders.forget_books(from);
        let clock = clock::row(&self.clock);
        self.trading.modes.set(clock, in_use, from, mode)
    }
}
