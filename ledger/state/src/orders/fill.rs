//! Fills, which move an order's traded quantity into its point's position.

use crate::State;
use crate::orders::OrderKey;
use wattle_formats::event::{OrderId, OrderItem};
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::units::{Money, Price, WattHours};

impl State {
    /// Fills all or part of an open order before gate closure. Any remainder stays open under the
    /// same ID. Returns the order as it was before the fill.
    ///
    /// A delegated key's usage is unchanged, because the quantity was counted at placement.
    ///
    /// # Panics
    /// If the order is not open, `filled` is not positive or exceeds the open quantity, or the
    /// price is worse than the order's limit.
    pub fn fill_order(
        &mut self,
        key: &(DeliveryInterval, OrderId),
        filled: WattHours,
        price: Price,
    ) -> OrderItem {
        // This trade bypasses the cached book, which must therefore be rebuilt.
        self.orders.books.remove(&key.0);
        self.fill(key, filled, price)
    }

    /// Like `fill_order`, for a trade that the cached book, if any, already reflects.
    pub(super) fn fill(&mut self, key: &OrderKey, filled: WattHours, price: Price) -> OrderItem {
        let order = self.orders.open.get(key).expect("only open orders trade");
        let participant = order.participant;
        let item = order.item;
        let held = order.reserved;
        let is_within = match item.side {
            Side::Sell => price >= item.limit,
            Side::Buy => price <= item.limit,
        };
        assert!(is_within, "an order trades within its limit");
        assert!(
            filled > WattHours::ZERO && filled <= item.quantity,
            "an order trades what is open of it"
        );
        let left = WattHours(item.quantity.0 - filled.0);
        let freed = part_of(held, filled, item.quantity);
        if left == WattHours::ZERO {
            self.orders.remove(key);
        } else {
            self.orders.reduce(key, left, freed);
        }
        let held = self.add_to_position(&item, filled, price, freed);
        self.accounts.replace_reservation(participant, freed, held);
        item
    }

    /// Adds a fill to its point's position, with collateral at the trade price, capped at the
    /// amount `freed` from the order. Returns that collateral, which the caller must reserve on the
    /// account.
    pub(crate) fn add_to_position(
        &mut self,
        item: &OrderItem,
        filled: WattHours,
        price: Price,
        freed: Money,
    ) -> Money {
        let at_price = OrderItem {
            quantity: filled,
            limit: price,
            ..*item
        };
        let needed = self.collateral_of(&at_price).unwrap_or(freed);
        // The trade price is no worse than the limit, so the cap applies only if the prices behind
        // the collateral rose after the order was placed.
        let reserved = needed.min(freed);
        let position = self.orders.positions.entry((item.interval, item.point));
        let cash = filled
            .cost(price)
            .expect("an order's bounds keep its cost in range");
        let forward = &mut position.forward;
        match item.side {
            Side::Sell => {
                forward.sold = sum(forward.sold, filled);
                forward.cash = forward.cash.checked_add(cash).expect("cash stays in range");
            }
            Side::Buy => {
                forward.bought = sum(forward.bought, filled);
                forward.cash = forward.cash.checked_sub(cash).expect("cash stays in range");
            }
        }
        position.reserved = position
            .reserved
            .checked_add(reserved)
            .expect("collateral stays in range");
        reserved
    }
}

/// The pro rata collateral for part of an order. The division is exact, because collateral is a
/// whole amount per watt-hour.
fn part_of(held: Money, part: WattHours, whole: WattHours) -> Money {
    let product = i128::from(held.0) * i128::from(part.0);
    assert_eq!(
        product % i128::from(whole.0),
        0,
        "collateral is so much for each watt-hour"
    );
    let freed = product / i128::from(whole.0);
    Money(i64::try_from(freed).expect("a part is no more than the whole"))
}

/// Cannot overflow: exposure limits bound a point's sales and purchases in one interval.
fn sum(a: WattHours, b: WattHours) -> WattHours {
    a.checked_add(b)
        .expect("a point's sales and purchases stay within their bound")
}
