//! Open orders, their matching by call auction or continuous trading, and the resulting forward
//! positions.

mod book;
mod continuous;
mod fill;
mod gate;
mod place;
mod sound;

use crate::rows::by_interval::ByInterval;
use crate::rows::parts;
use crate::rows::table::Table;
use crate::table_number;
use bincode::{Decode, Encode};
use book::IntervalBook;
pub use continuous::{Arrival, Session};
pub(crate) use place::{Candidate, Placement};
use std::collections::VecDeque;
use wattle_formats::event::{OrderId, OrderItem};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::ForwardPosition;
use wattle_market::units::{Money, WattHours};
use wattle_ordered::Map;

/// The key of an order's row.
pub(crate) type OrderKey = (DeliveryInterval, OrderId);

/// An order that is waiting to be matched.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct OpenOrder {
    /// The order's owner.
    pub participant: ParticipantId,
    /// The order's terms. The quantity is the unfilled remainder.
    pub item: OrderItem,
    /// Collateral held for it.
    pub reserved: Money,
}

/// What a point has traded forward for an interval.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
pub struct Position {
    /// The quantities sold and bought, and their net cash value.
    pub forward: ForwardPosition,
    /// Collateral held until settlement.
    pub reserved: Money,
}

/// Orders and positions.
#[derive(Debug, Clone)]
pub struct Orders {
    open: ByInterval<OrderId, OpenOrder>,
    /// Minimum quantities of open orders that have one.
    minimums: ByInterval<OrderId, WattHours>,
    positions: ByInterval<PointId, Position>,
    /// Collateral still reserved for trades that were settled at estimated prices.
    price_covers: ByInterval<PointId, Money>,
    /// The time priority of resting orders in continuous intervals.
    arrivals: ByInterval<OrderId, Arrival>,
    /// Continuous trading totals, kept until gate closure.
    sessions: Table<DeliveryInterval, Session>,
    /// Order books of continuous intervals, built on demand from `open`, `arrivals` and the price
    /// bounds.
    books: Map<DeliveryInterval, IntervalBook>,
    /// An index of `open`: each participant's order keys, sorted.
    held: Map<ParticipantId, VecDeque<OrderKey>>,
}

parts!(Orders {
    open, minimums, positions, price_covers, arrivals, sessions
} beside { books, held });

/// An order removed from the book at gate closure.
#[derive(Debug, Clone)]
struct ClosingOrder {
    id: OrderId,
    order: OpenOrder,
    minimum: WattHours,
}

impl Default for Orders {
    fn default() -> Orders {
        Orders {
            open: ByInterval::new(table_number::ORDERS),
            minimums: ByInterval::new(table_number::ORDER_MINIMUMS),
            positions: ByInterval::new(table_number::POSITIONS),
            price_covers: ByInterval::new(table_number::PRICE_COVERS),
            arrivals: ByInterval::new(table_number::ARRIVALS),
            sessions: Table::new(table_number::SESSIONS),
            books: Map::new(),
            held: Map::new(),
        }
    }
}

impl Orders {
    /// How many orders are open.
    pub fn count(&self) -> usize {
        self.open.len()
    }

    /// The open orders of an interval.
    pub fn of_interval(
        &self,
        interval: DeliveryInterval,
    ) -> impl Iterator<Item = (&OrderId, &OpenOrder)> {
        self.open.of(interval)
    }

    /// The open orders of a participant, by interval.
    pub fn of_participant(
        &self,
        participant: ParticipantId,
    ) -> impl Iterator<Item = (&OrderId, &OpenOrder)> {
        let keys = self.held.get(&participant).into_iter().flatten();
        keys.filter_map(|key| self.open.get(key).map(|order| (&key.1, order)))
    }

    /// The owner of an open order.
    pub(crate) fn holder(
        &self,
        interval: DeliveryInterval,
        order: &OrderId,
    ) -> Option<ParticipantId> {
        let order = self.open.get(&(interval, *order));
        order.map(|order| order.participant)
    }

    /// What a point has traded forward for an interval and not yet settled.
    pub fn position(&self, interval: DeliveryInterval, point: PointId) -> Position {
        self.positions
            .get(&(interval, point))
            .copied()
            .unwrap_or_default()
    }

    /// The forward positions of an unsettled interval, sorted by point.
    pub(crate) fn positions_of(
        &self,
        interval: DeliveryInterval,
    ) -> impl Iterator<Item = (PointId, &Position)> {
        let rows = self.positions.of(interval);
        rows.map(|(point, position)| (*point, position))
    }

    /// An open order's minimum fill, or zero if it has none.
    pub fn minimum(&self, interval: DeliveryInterval, order: &OrderId) -> WattHours {
        self.minimums
            .get(&(interval, *order))
            .copied()
            .unwrap_or_default()
    }

    /// The open orders of a participant for an interval.
    fn open_in_interval(
        &self,
        participant: ParticipantId,
        interval: DeliveryInterval,
    ) -> impl Iterator<Item = (&OrderKey, &OpenOrder)> {
        let held = self.held.get(&participant).into_iter();
        let keys = held.flat_map(move |held| {
            let from = held.partition_point(|key| key.0 < interval);
            held.range(from..).take_while(move |key| key.0 == interval)
        });
        keys.filter_map(|key| Some((key, self.open.get(key)?)))
    }

    /// How many orders of a participant are open.
    fn held_by(&self, participant: ParticipantId) -> usize {
        self.held.get(&participant).map_or(0, VecDeque::len)
    }

    fn key_of(&self, participant: ParticipantId, order: &OrderId) -> Option<OrderKey> {
        let held = self.held.get(&participant)?;
        held.iter().find(|(_, held)| held == order).copied()
    }

    fn insert(&mut self, id: OrderId, order: OpenOrder, minimum: WattHours) {
        let key = (order.item.interval, id);
        let held = self.held.entry(order.participant).or_default();
        // A day's orders usually arrive sorted, so appending is the common case.
        match held.back() {
            Some(last) if *last > key => {
                let place = held.partition_point(|other| *other < key);
                held.insert(place, key);
            }
            _ => held.push_back(key),
        }
        self.open.insert(key, order);
        if minimum > WattHours::ZERO {
            self.minimums.insert(key, minimum);
        }
    }

    /// Rebuilds the per-participant index after the rows are restored. Books are rebuilt on demand.
    pub(crate) fn index(&mut self) {
        self.books.clear();
        self.held.clear();
        for (key, order) in self.open.iter() {
            self.held
                .entry(order.participant)
                .or_default()
                .push_back(key);
        }
    }

    fn remove(&mut self, key: &OrderKey) -> Option<OpenOrder> {
        let order = self.open.remove(key)?;
        self.minimums.remove(key);
        self.arrivals.remove(key);
        if let Some(book) = self.books.get_mut(&key.0) {
            book.remove(&key.1);
        }
        self.remove_from_index(order.participant, key);
        Some(order)
    }

    /// Removes and returns an interval's orders, sorted by ID.
    fn take_interval(&mut self, interval: DeliveryInterval) -> Vec<ClosingOrder> {
        self.books.remove(&interval);
        self.arrivals.take(interval);
        let minimums: Map<OrderId, WattHours> = self.minimums.take(interval).into_iter().collect();
        let taken = self.open.take(interval).into_iter();
        taken
            .map(|(id, order)| {
                self.remove_from_index(order.participant, &(interval, id));
                let minimum = minimums.get(&id).copied().unwrap_or_default();
                ClosingOrder { id, order, minimum }
            })
            .collect()
    }

    /// Removes an order from the per-participant index.
    fn remove_from_index(&mut self, participant: ParticipantId, key: &OrderKey) {
        let held = self.held.get_mut(&participant);
        let held = held.expect("an open order has its holder");
        // Fast path: the orders for the next gate closure are at the front.
        if held.front() == Some(key) {
            held.pop_front();
        } else if let Ok(place) = held.binary_search(key) {
            held.remove(place);
        }
        if held.is_empty() {
            self.held.remove(&participant);
        }
    }

    /// Applies a partial fill: `left` stays open, and the order's collateral falls by `freed`. The
    /// fill counts toward the order's minimum.
    fn reduce(&mut self, key: &OrderKey, left: WattHours, freed: Money) {
        let order = self.open.get_mut(key).expect("only open orders trade");
        let filled = WattHours(order.item.quantity.0 - left.0);
        order.item.quantity = left;
        order.reserved = Money(order.reserved.0 - freed.0);
        let Some(minimum) = self.minimums.get(key).copied() else {
            return;
        };
        if filled >= minimum {
            self.minimums.remove(key);
        } else {
            self.minimums.insert(*key, WattHours(minimum.0 - filled.0));
        }
    }

    /// Whether a point has open orders or forward trades at or after an interval.
    pub(crate) fn is_committed(
        &self,
        participant: ParticipantId,
        point: PointId,
        from: DeliveryInterval,
    ) -> bool {
        let mut open = self
            .of_participant(participant)
            .map(|(_, order)| order.item);
        open.any(|item| item.point == point && item.interval >= from)
            || self.positions.from(from).any(|((_, at), _)| at == point)
    }

    /// Whether anybody has open orders or unsettled trades at or after an interval.
    pub(crate) fn is_used_from(&self, from: DeliveryInterval) -> bool {
        let open = self.open.from(from).next();
        let traded = self.positions.from(from).next();
        open.is_some() || traded.is_some()
    }

    /// Removes and returns an interval's positions, for settlement.
    pub(crate) fn take_positions(
        &mut self,
        interval: DeliveryInterval,
    ) -> Vec<(PointId, Position)> {
        self.positions.take(interval)
    }

    /// Records collateral that stays reserved for a point's trades until final settlement at the
    /// spot price.
    pub(crate) fn cover_price(&mut self, interval: DeliveryInterval, point: PointId, held: Money) {
        self.price_covers.insert((interval, point), held);
    }

    /// Removes and returns the collateral that `cover_price` recorded for an interval.
    pub(crate) fn take_price_covers(
        &mut self,
        interval: DeliveryInterval,
    ) -> Vec<(PointId, Money)> {
        self.price_covers.take(interval)
    }

    /// Restores a position that could not be settled.
    pub(crate) fn restore_position(
        &mut self,
        interval: DeliveryInterval,
        point: PointId,
        position: Position,
    ) {
        self.positions.insert((interval, point), position);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use wattle_formats::keys::PublicKey;
    use wattle_market::order::Side;
    use wattle_market::units::Price;

    #[derive(Debug, Clone)]
    enum Step {
        Insert(OrderId, OpenOrder, WattHours),
        Remove(prop::sample::Index),
        Reduce(prop::sample::Index),
        Take(DeliveryInterval),
    }

    fn step() -> impl Strategy<Value = Step> {
        let name = (0u8..3, 0u64..4, 0u16..3);
        let id = name.prop_map(|(key, sequence, item)| OrderId {
            key: PublicKey([key; 32]),
            sequence,
            item,
        });
        let order = (0u32..3, 0u64..4, 2i64..9).prop_map(|(participant, interval, quantity)| {
            let item = OrderItem {
                point: PointId(participant),
                interval: DeliveryInterval(interval),
                side: Side::Buy,
                quantity: WattHours(quantity),
                limit: Price(1),
            };
            let participant = ParticipantId(participant);
            let reserved = Money(0);
            OpenOrder {
                participant,
                item,
                reserved,
            }
        });
        let insert = (id, order, 0i64..9);
        prop_oneof![
            6 => insert.prop_map(|(id, order, least)| Step::Insert(id, order, WattHours(least))),
            2 => any::<prop::sample::Index>().prop_map(Step::Remove),
            1 => any::<prop::sample::Index>().prop_map(Step::Reduce),
            1 => (0u64..4).prop_map(|at| Step::Take(DeliveryInterval(at))),
        ]
    }

    fn any_open(orders: &Orders, index: prop::sample::Index) -> Option<OrderKey> {
        let keys: Vec<OrderKey> = orders.open.iter().map(|(key, _)| key).collect();
        (!keys.is_empty()).then(|| keys[index.index(keys.len())])
    }

    fn perform(orders: &mut Orders, step: Step) {
        match step {
            Step::Insert(id, order, minimum) => {
                let minimum = minimum.min(order.item.quantity);
                // Order IDs are unique.
                if orders.open.iter().all(|((_, open), _)| open != id) {
                    orders.insert(id, order, minimum);
                }
            }
            Step::Remove(index) => {
                if let Some(key) = any_open(orders, index) {
                    assert!(orders.remove(&key).is_some());
                }
            }
            Step::Reduce(index) => {
                let Some(key) = any_open(orders, index) else {
                    return;
                };
                let quantity = orders.open.get(&key).unwrap().item.quantity;
                if quantity.0 > 1 {
                    orders.reduce(&key, WattHours(quantity.0 - 1), Money(0));
                }
            }
            Step::Take(interval) => {
                let open: Vec<(OrderId, OpenOrder)> = orders
                    .of_interval(interval)
                    .map(|(id, order)| (*id, order.clone()))
                    .collect();
                let least = |(id, _): &(OrderId, _)| orders.minimum(interval, id);
                let minimums: Vec<WattHours> = open.iter().map(least).collect();
                let due = orders.take_interval(interval);
                let taken = due.iter().map(|due| (due.id, due.order.clone()));
                assert_eq!(taken.collect::<Vec<_>>(), open);
                let taken = due.iter().map(|due| due.minimum);
                assert_eq!(taken.collect::<Vec<_>>(), minimums);
                assert_eq!(orders.of_interval(interval).count(), 0);
            }
        }
    }

    proptest! {
        /// The per-participant index matches the rows after any sequence of operations.
        #[test]
        fn per_participant_index_always_matches_the_open_orders(
            steps in prop::collection::vec(step(), 0..80),
        ) {
            let mut orders = Orders::default();
            for step in steps {
                perform(&mut orders, step);
                let mut again = orders.clone();
                again.index();
                prop_assert_eq!(&orders.held, &again.held);
                for (key, _) in orders.minimums.iter() {
                    prop_assert!(orders.open.contains(&key));
                }
                let pairs = (0..3).flat_map(|one| (0..4).map(move |at| (one, at)));
                for (participant, interval) in pairs {
                    let participant = ParticipantId(participant);
                    let interval = DeliveryInterval(interval);
                    let own = orders.open_in_interval(participant, interval);
                    let own = own.map(|(key, order)| (*key, order));
                    let of_interval = orders.open.iter().filter(|((at, _), order)| {
                        *at == interval && order.participant == participant
                    });
                    prop_assert_eq!(own.collect::<Vec<_>>(), of_interval.collect::<Vec<_>>());
                }
            }
        }
    }
}
