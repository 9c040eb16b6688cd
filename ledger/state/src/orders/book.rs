//! The order book of one continuous interval. It is derived from the rows of open orders, so the
//! state root does not cover it.

use crate::orders::{OpenOrder, Orders};
use crate::trading::bounds::PriceBounds;
use wattle_formats::event::{OrderId, OrderItem};
use wattle_formats::limits::BOOK_ORDERS_MAX;
use wattle_formats::registration::ParticipantId;
use wattle_market::book::{self, Book, Event, Lifetime, NewOrder, Refusal, SelfTrade};
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::units::{Price, WattHours};
use wattle_ordered::Map;

/// A trade with a resting order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Match {
    pub(super) maker: OrderId,
    pub(super) quantity: WattHours,
    pub(super) price: Price,
}

/// An incoming order.
#[derive(Debug, Clone, Copy)]
pub(super) struct IncomingOrder<'a> {
    pub(super) participant: ParticipantId,
    pub(super) item: &'a OrderItem,
    pub(super) minimum: WattHours,
    pub(super) lifetime: Lifetime,
}

/// The matching engine's book, with a mapping between its `u32` order numbers and order IDs.
#[derive(Debug, Clone)]
pub(super) struct IntervalBook {
    book: Book,
    names: Map<u32, OrderId>,
    numbers: Map<OrderId, u32>,
    /// The number of the next order.
    next: u32,
}

impl IntervalBook {
    fn new() -> IntervalBook {
        IntervalBook {
            // The book's capacity fits all open orders, because the ledger enforces its own limit.
            book: Book::new(SelfTrade::Refused),
            names: Map::new(),
            numbers: Map::new(),
            next: 0,
        }
    }

    /// Whether the order numbers are exhausted. Rebuilding the book renumbers its orders.
    fn has_no_numbers_left(&self) -> bool {
        self.next == u32::MAX
    }

    fn name(&mut self, order: &OrderId) -> u32 {
        let number = self.next;
        self.next += 1;
        self.names.insert(number, *order);
        self.numbers.insert(*order, number);
        number
    }

    fn restore(&mut self, order: &OrderId, open: &OpenOrder) {
        let id = self.name(order);
        let resting = book::OpenOrder {
            id,
            account: open.participant.0,
            side: open.item.side,
            price: open.item.limit,
            quantity: open.item.quantity,
        };
        self.book
            .restore(&resting)
            .expect("an order that rested fits the book that it rested in");
    }

    fn new_order(&self, incoming: &IncomingOrder<'_>) -> NewOrder {
        NewOrder {
            id: self.next,
            account: incoming.participant.0,
            side: incoming.item.side,
            price: incoming.item.limit,
            quantity: incoming.item.quantity,
            lifetime: incoming.lifetime,
            minimum: incoming.minimum,
        }
    }

    /// Checks that the book would accept an order.
    pub(super) fn check_order(&self, incoming: &IncomingOrder<'_>) -> Result<(), Refusal> {
        self.book.judge(&self.new_order(incoming))
    }

    /// Submits an order that has passed `judge`, and returns its trades.
    pub(super) fn submit(&mut self, order: &OrderId, incoming: &IncomingOrder<'_>) -> Vec<Match> {
        let new = self.new_order(incoming);
        let number = self.name(order);
        let mut events = Vec::new();
        self.book.submit(&new, &mut |event| events.push(event));
        if self.book.order(number).is_none() {
            self.forget(order);
        }
        self.matches(&events)
    }

    /// Checks that the book would accept an amendment. `None` if the order is not in this book.
    pub(super) fn judge_change(
        &self,
        order: &OrderId,
        item: &OrderItem,
    ) -> Option<Result<(), Refusal>> {
        let number = self.numbers.get(order)?;
        let judged = self.book.judge_change(*number, item.limit, item.quantity);
        Some(judged)
    }

    /// Amends a resting order. Returns whether it kept its time priority, and its trades, or `None`
    /// if it is not in this book.
    pub(super) fn change(
        &mut self,
        order: &OrderId,
        item: &OrderItem,
    ) -> Option<(bool, Vec<Match>)> {
        let number = *self.numbers.get(order)?;
        let mut events = Vec::new();
        let mut sink = |event| events.push(event);
        self.book
            .change(number, item.limit, item.quantity, &mut sink);
        if self.book.order(number).is_none() {
            self.forget(order);
        }
        let kept = |event: &Event| {
            matches!(
                event,
                Event::Changed {
                    kept_priority: true,
                    ..
                }
            )
        };
        Some((events.iter().any(kept), self.matches(&events)))
    }

    /// Removes an order if it is still in the book.
    pub(super) fn remove(&mut self, order: &OrderId) {
        if let Some(number) = self.forget(order) {
            // A just-filled order has already left the book, so a refusal is ignored.
            self.book.cancel(number, &mut |_| {});
        }
    }

    fn forget(&mut self, order: &OrderId) -> Option<u32> {
        let number = self.numbers.remove(order)?;
        self.names.remove(&number);
        Some(number)
    }

    fn matches(&self, events: &[Event]) -> Vec<Match> {
        let matches = events.iter().filter_map(|event| match event {
            Event::Filled {
                maker,
                price,
                quantity,
                ..
            } => Some(Match {
                maker: *self.names.get(maker).expect("a resting order has a name"),
                quantity: *quantity,
                price: *price,
            }),
            Event::Refused { .. } => unreachable!("the book was asked before"),
            Event::Accepted { .. } | Event::Changed { .. } | Event::Cancelled { .. } => None,
        });
        matches.collect()
    }

    /// One side's orders and their open quantities, in price-time priority.
    fn queue(&self, side: Side) -> Vec<(OrderId, WattHours)> {
        let orders = self.book.orders(side);
        orders
            .map(|order| (self.names[&order.id], order.quantity))
            .collect()
    }
}

impl Orders {
    /// The book of a continuous interval.
    pub(super) fn book(
        &mut self,
        interval: DeliveryInterval,
        bounds: &PriceBounds,
    ) -> &mut IntervalBook {
        let kept = self.books.get(&interval);
        if kept.is_none_or(IntervalBook::has_no_numbers_left) {
            let built = self.build(interval, bounds);
            self.books.insert(interval, built);
        }
        let book = self.books.get_mut(&interval);
        book.expect("the book was just built")
    }

    fn build(&self, interval: DeliveryInterval, bounds: &PriceBounds) -> IntervalBook {
        let mut resting: Vec<_> = self
            .of_interval(interval)
            .filter(|(_, order)| bounds.allow(&order.item))
            .collect();
        resting.sort_by_key(|(id, _)| self.arrival(interval, id));
        let mut built = IntervalBook::new();
        for (id, order) in resting {
            built.restore(id, order);
        }
        built
    }

    /// Whether a continuous interval has reached its limit of resting orders. Orders outside the
    /// price bounds count too, because they return to the book if the bounds are widened.
    pub(super) fn is_full(&self, interval: DeliveryInterval) -> bool {
        is_full_with(self.open.count_of(interval))
    }

    /// Drops the books of all intervals from one on. They are built again when they are needed.
    pub(crate) fn forget_books(&mut self, from: DeliveryInterval) {
        self.books.retain(|interval, _| *interval < from);
    }

    /// One side's resting orders and their open quantities in price-time priority, rebuilt from the
    /// rows. Orders outside the price bounds are excluded.
    pub fn queue(
        &self,
        interval: DeliveryInterval,
        side: Side,
        bounds: &PriceBounds,
    ) -> Vec<(OrderId, WattHours)> {
        self.build(interval, bounds).queue(side)
    }

    /// Like [`Orders::queue`], but read from the cached book, if there is one.
    pub fn running_queue(
        &self,
        interval: DeliveryInterval,
        side: Side,
    ) -> Option<Vec<(OrderId, WattHours)>> {
        let book = self.books.get(&interval)?;
        Some(book.queue(side))
    }
}

fn is_full_with(orders: usize) -> bool {
    orders >= BOOK_ORDERS_MAX as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn order_book_capacity_counts_every_open_order_of_the_interval() {
        use wattle_formats::keys::PublicKey;
        use wattle_market::point::PointId;
        use wattle_market::units::Money;
        let interval = DeliveryInterval(7);
        let mut orders = Orders::default();
        let name = |item| OrderId {
            key: PublicKey([1; 32]),
            sequence: 1,
            item,
        };
        let open = OpenOrder {
            participant: ParticipantId(1),
            item: OrderItem {
                point: PointId(1),
                interval,
                side: Side::Sell,
                quantity: WattHours(1),
                limit: Price(1),
            },
            reserved: Money(0),
        };
        for item in 0..3 {
            orders.insert(name(item), open.clone(), WattHours::ZERO);
        }
        assert_eq!(orders.open.count_of(interval), 3);
        for item in [1, 1, 0] {
            orders.remove(&(interval, name(item)));
        }
        assert_eq!(orders.open.count_of(interval), 1);
        assert!(!orders.is_full(interval));
        // Test the limit by count, without inserting a million orders.
        let most = BOOK_ORDERS_MAX as usize;
        assert!(is_full_with(most) && is_full_with(most + 1) && !is_full_with(most - 1));
    }

    #[test]
    fn order_book_is_rebuilt_when_its_order_numbers_run_out() {
        let interval = DeliveryInterval(7);
        let mut orders = Orders::default();
        let bounds = PriceBounds::default();
        orders.book(interval, &bounds).next = u32::MAX - 1;
        assert_eq!(orders.book(interval, &bounds).next, u32::MAX - 1);
        orders.book(interval, &bounds).next = u32::MAX;
        assert_eq!(orders.book(interval, &bounds).next, 0);
    }
}
