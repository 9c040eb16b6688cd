//! A naive order book, with a sorted map of queues on each side. It is easy to verify by reading,
//! and is the baseline for the engine's speed.

use std::collections::{BTreeMap, VecDeque};

use wattle_market::book::{Event, Lifetime, NewOrder, OpenOrder, Refusal, SelfTrade};
use wattle_market::limits::{ENERGY_MAX_WH, PRICE_MAX};
use wattle_market::order::Side;
use wattle_market::units::{Price, WattHours};

/// A book that answers as [`wattle_market::book::Book`] must.
#[derive(Debug)]
pub struct Reference {
    self_trade: SelfTrade,
    orders_max: usize,
    bids: BTreeMap<Price, VecDeque<OpenOrder>>,
    offers: BTreeMap<Price, VecDeque<OpenOrder>>,
    /// The queue of each open order.
    places: BTreeMap<u32, (Side, Price)>,
}

impl Reference {
    /// An empty book.
    pub fn new(self_trade: SelfTrade, orders_max: usize) -> Reference {
        Reference {
            self_trade,
            orders_max,
            bids: BTreeMap::new(),
            offers: BTreeMap::new(),
            places: BTreeMap::new(),
        }
    }

    /// A side's orders in priority order.
    pub fn orders(&self, side: Side) -> Box<dyn Iterator<Item = OpenOrder> + '_> {
        match side {
            Side::Buy => Box::new(self.bids.values().rev().flatten().copied()),
            Side::Sell => Box::new(self.offers.values().flatten().copied()),
        }
    }

    /// An open order.
    pub fn order(&self, id: u32) -> Option<OpenOrder> {
        let queue = match self.places.get(&id)? {
            (Side::Buy, price) => &self.bids[price],
            (Side::Sell, price) => &self.offers[price],
        };
        queue.iter().find(|order| order.id == id).copied()
    }

    /// The resting orders that `order` would match, each with the quantity filled.
    fn met(&self, order: &OpenOrder) -> Vec<(OpenOrder, i64)> {
        let mut left = order.quantity.0;
        let mut met = Vec::new();
        for maker in self.orders(order.side.opposite()) {
            let is_within = match order.side {
                Side::Buy => maker.price <= order.price,
                Side::Sell => maker.price >= order.price,
            };
            if !is_within || left == 0 {
                break;
            }
            let quantity = left.min(maker.quantity.0);
            met.push((maker, quantity));
            left -= quantity;
        }
        met
    }

    fn check_trades(&self, order: &OpenOrder, minimum: i64) -> Result<(), Refusal> {
        let met = self.met(order);
        let meets_own = met.iter().any(|(maker, _)| maker.account == order.account);
        if meets_own && self.self_trade == SelfTrade::Refused {
            return Err(Refusal::SelfTrade);
        }
        if met.iter().map(|(_, quantity)| quantity).sum::<i64>() < minimum {
            return Err(Refusal::MinimumNotMet);
        }
        Ok(())
    }

    fn check(&self, order: &NewOrder) -> Result<OpenOrder, Refusal> {
        if order.price.0 < 0 || order.price.0 > PRICE_MAX {
            return Err(Refusal::PriceOutOfRange);
        }
        if order.quantity.0 < 1 || order.quantity.0 > ENERGY_MAX_WH {
            return Err(Refusal::QuantityOutOfRange);
        }
        if order.minimum.0 < 0 || order.minimum > order.quantity {
            return Err(Refusal::MinimumOutOfRange);
        }
        if self.places.contains_key(&order.id) {
            return Err(Refusal::DuplicateId);
        }
        if order.lifetime == Lifetime::Resting && self.places.len() >= self.orders_max {
            return Err(Refusal::BookFull);
        }
        let open = OpenOrder {
            id: order.id,
            account: order.account,
            side: order.side,
            price: order.price,
            quantity: order.quantity,
        };
        let is_whole = order.lifetime == Lifetime::FillOrKill;
        let minimum = if is_whole {
            order.quantity
        } else {
            order.minimum
        };
        self.check_trades(&open, minimum.0)?;
        Ok(open)
    }

    /// Matches a new order, and rests or cancels what is left of it.
    pub fn submit(&mut self, order: &NewOrder, events: &mut Vec<Event>) {
        let id = order.id;
        match self.check(order) {
            Err(refusal) => events.push(Event::Refused { id, refusal }),
            Ok(open) => {
                events.push(Event::Accepted { id });
                let left = self.trade(&open, events);
                if left > 0 && order.lifetime == Lifetime::Resting {
                    self.rest(OpenOrder {
                        quantity: WattHours(left),
                        ..open
                    });
                } else if left > 0 {
                    events.push(Event::Cancelled {
                        id,
                        quantity: WattHours(left),
                    });
                }
            }
        }
    }

    fn trade(&mut self, taker: &OpenOrder, events: &mut Vec<Event>) -> i64 {
        let mut left = taker.quantity.0;
        for (maker, quantity) in self.met(taker) {
            events.push(Event::Filled {
                maker: maker.id,
                taker: taker.id,
                price: maker.price,
                quantity: WattHours(quantity),
            });
            left -= quantity;
            self.reduce(&maker, WattHours(maker.quantity.0 - quantity));
        }
        left
    }

    fn side(&mut self, side: Side) -> &mut BTreeMap<Price, VecDeque<OpenOrder>> {
        match side {
            Side::Buy => &mut self.bids,
            Side::Sell => &mut self.offers,
        }
    }

    fn rest(&mut self, order: OpenOrder) {
        self.places.insert(order.id, (order.side, order.price));
        let queues = self.side(order.side);
        queues.entry(order.price).or_default().push_back(order);
    }

    /// Lowers an open order's quantity in its place, and removes the order at zero.
    fn reduce(&mut self, order: &OpenOrder, quantity: WattHours) {
        let queues = self.side(order.side);
        let queue = queues.entry(order.price).or_default();
        let place = queue.iter().position(|queued| queued.id == order.id);
        let place = place.expect("an open order is in its queue");
        queue[place].quantity = quantity;
        if quantity.0 > 0 {
            return;
        }

        queue.remove(place);
        if queue.is_empty() {
            queues.remove(&order.price);
        }
        self.places.remove(&order.id);
    }

    /// Cancels an open order.
    pub fn cancel(&mut self, id: u32, events: &mut Vec<Event>) {
        let Some(order) = self.order(id) else {
            let refusal = Refusal::UnknownOrder;
            return events.push(Event::Refused { id, refusal });
        };
        self.reduce(&order, WattHours::ZERO);
        let quantity = order.quantity;
        events.push(Event::Cancelled { id, quantity });
    }

    fn check_change(
        &self,
        id: u32,
        price: Price,
        quantity: WattHours,
    ) -> Result<(OpenOrder, OpenOrder), Refusal> {
        if price.0 < 0 || price.0 > PRICE_MAX {
            return Err(Refusal::PriceOutOfRange);
        }
        if quantity.0 < 1 || quantity.0 > ENERGY_MAX_WH {
            return Err(Refusal::QuantityOutOfRange);
        }
        let old = self.order(id).ok_or(Refusal::UnknownOrder)?;
        let new = OpenOrder {
            price,
            quantity,
            ..old
        };
        self.check_trades(&new, 0)?;
        Ok((old, new))
    }

    /// A change, or a replacement, which never keeps an order's place.
    pub fn change(
        &mut self,
        id: u32,
        price: Price,
        quantity: WattHours,
        may_keep: bool,
        events: &mut Vec<Event>,
    ) {
        let (old, new) = match self.check_change(id, price, quantity) {
            Ok(change) => change,
            Err(refusal) => return events.push(Event::Refused { id, refusal }),
        };
        let kept_priority = may_keep && old.price == price && quantity <= old.quantity;
        events.push(Event::Changed {
            id,
            price,
            quantity,
            kept_priority,
        });
        if kept_priority {
            return self.reduce(&old, quantity);
        }
        self.reduce(&old, WattHours::ZERO);
        let left = self.trade(&new, events);
        if left > 0 {
            self.rest(OpenOrder {
                quantity: WattHours(left),
                ..new
            });
        }
    }
}
