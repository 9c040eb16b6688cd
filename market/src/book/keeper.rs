//! Support for callers that store orders themselves and use the book as an index. They can validate
//! a request before changing their own state, and rebuild the book from that state.

use super::{Book, NewOrder, OpenOrder, Refusal, price_in_range, quantity_in_range, rank};
use super::{NONE, Resting};
use crate::units::{Price, WattHours};

impl Book {
    /// Validates an order as [`submit`](Book::submit) would, without changing the book.
    ///
    /// # Errors
    /// The reason the order would be rejected.
    pub fn judge(&self, order: &NewOrder) -> Result<(), Refusal> {
        self.check(order).map(|_| ())
    }

    /// Validates an amendment as [`change`](Book::change) would, without changing the book.
    ///
    /// # Errors
    /// The reason the change would be rejected.
    pub fn judge_change(&self, id: u32, price: Price, quantity: WattHours) -> Result<(), Refusal> {
        self.check_change(id, price, quantity).map(|_| ())
    }

    /// Appends an order to its price level without matching. Restoring orders oldest first
    /// reproduces the original book.
    ///
    /// Restoring orders that cross leaves the book crossed, because only incoming orders match.
    ///
    /// # Errors
    /// A price or quantity out of range, an id that an open order has, or a full book.
    pub fn restore(&mut self, order: &OpenOrder) -> Result<(), Refusal> {
        let price = price_in_range(order.price)?;
        let quantity = quantity_in_range(order.quantity)?;
        if self.ids.contains(order.id, &self.orders) {
            return Err(Refusal::DuplicateId);
        }
        if self.orders.count() >= self.orders_max {
            return Err(Refusal::BookFull);
        }
        // Nothing below can be refused.
        self.rest(Resting {
            id: order.id,
            account: order.account,
            rank: rank(order.side, price),
            quantity,
            next: NONE,
            previous: NONE,
        });
        Ok(())
    }
}
