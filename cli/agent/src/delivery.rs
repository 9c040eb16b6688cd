//! The energy that a site's owner has sold ahead, which its battery must deliver.

use std::collections::BTreeMap;

use serde::Serialize;
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::units::{Price, WattHours};

/// A point's orders, by interval.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Deliveries {
    intervals: BTreeMap<DeliveryInterval, Orders>,
}

/// Consecutive intervals in which a plan delivers less than was sold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Shortfall {
    /// The first interval.
    pub first: DeliveryInterval,
    /// The last interval.
    pub last: DeliveryInterval,
    /// The energy that is not delivered.
    pub missing: WattHours,
}

/// Watt-hours, and the nano-yuan of the sales.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Orders {
    sold: i64,
    bought: i64,
    revenue: i128,
}

impl Deliveries {
    /// Adds an order or a fill. A purchase only reduces what is due in its interval.
    pub fn add(&mut self, at: DeliveryInterval, side: Side, quantity: WattHours, price: Price) {
        let orders = self.intervals.entry(at).or_default();
        match side {
            Side::Buy => orders.bought = orders.bought.saturating_add(quantity.0),
            Side::Sell => {
                orders.sold = orders.sold.saturating_add(quantity.0);
                orders.revenue += i128::from(quantity.0) * i128::from(price.0);
            }
        }
    }

    /// The energy that the point must export in an interval.
    #[must_use]
    pub fn due(&self, at: DeliveryInterval) -> WattHours {
        let orders = self.intervals.get(&at).copied().unwrap_or_default();
        WattHours(orders.sold.saturating_sub(orders.bought).max(0))
    }

    /// Whether nothing is due.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.intervals.keys().all(|at| self.due(*at).0 == 0)
    }

    /// The mean price of an interval's sales.
    pub(crate) fn price(&self, at: DeliveryInterval) -> Price {
        let orders = self.intervals.get(&at).copied().unwrap_or_default();
        Price(orders.revenue.checked_div(orders.sold.into()).unwrap_or(0) as i64)
    }
}
