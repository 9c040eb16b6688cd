//! Price bounds: the floor and cap on an order's limit price.

use crate::clock::Clock;
use crate::rows::in_force::InForce;
use crate::rows::{RowError, parts, require};
use crate::table_number;
use wattle_formats::event::OrderItem;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::limits::PRICE_MAX;
use wattle_market::units::Price;

/// The floor and the cap, both inclusive.
pub type FloorAndCap = (Price, Price);

/// Floors and caps by their first interval.
#[derive(Debug, Clone)]
pub struct PriceBounds {
    rows: InForce<FloorAndCap>,
}

parts!(PriceBounds { rows });

impl Default for PriceBounds {
    fn default() -> PriceBounds {
        PriceBounds {
            rows: InForce::new(table_number::PRICE_BOUNDS),
        }
    }
}

impl PriceBounds {
    /// Checks that each floor and cap is in the valid price range, and that no floor exceeds its
    /// cap.
    pub(crate) fn check(&self) -> Result<(), RowError> {
        let is_sound = |(floor, cap): &FloorAndCap| {
            Price::ZERO <= *floor && floor <= cap && cap.0 <= PRICE_MAX
        };
        let holds = self.rows.iter().all(|(_, row)| is_sound(row));
        require(
            table_number::PRICE_BOUNDS,
            holds,
            "has a floor above its cap",
        )
    }

    /// The bounds in force in an interval. The default is the full price range.
    pub fn at(&self, interval: DeliveryInterval) -> FloorAndCap {
        let row = self.rows.at(interval).copied();
        row.unwrap_or((Price::ZERO, Price(PRICE_MAX)))
    }

    /// The current and scheduled bounds, each with its first interval.
    pub fn schedule(&self) -> impl Iterator<Item = (DeliveryInterval, FloorAndCap)> {
        self.rows.iter().map(|(from, bounds)| (*from, *bounds))
    }

    /// Whether an order's limit lies within the bounds of its interval.
    pub fn allow(&self, item: &OrderItem) -> bool {
        let (floor, cap) = self.at(item.interval);
        (floor..=cap).contains(&item.limit)
    }

    /// Sets floor and cap from an interval on.
    pub(crate) fn set(
        &mut self,
        clock: &Clock,
        from: DeliveryInterval,
        (floor, cap): FloorAndCap,
    ) -> Result<(), Rejection> {
        clock.check_gate(from)?;
        if floor < Price::ZERO || cap > Price(PRICE_MAX) || floor > cap {
            return Err(Rejection::PriceBoundsInvalid);
        }
        self.rows.set(from, (floor, cap));
        Ok(())
    }

    /// Prunes bounds that are superseded at or before `next`.
    pub(crate) fn forget_before(&mut self, next: DeliveryInterval) {
        self.rows.forget_before(next);
    }
}
