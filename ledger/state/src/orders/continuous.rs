//! Continuous trading: orders are matched as they are recorded, at the resting order's price.

use crate::orders::book::{IncomingOrder, Match};
use crate::orders::gate::count;
use crate::orders::{Candidate, ClosingOrder, OrderKey, Orders};
use crate::trading::price_index::{Turnover, Venue};
use crate::{Facts, State};
use bincode::{Decode, Encode};
use wattle_formats::derived::{Fact, TradeRole};
use wattle_formats::event::OrderId;
use wattle_formats::registration::MarketMode;
use wattle_formats::rejection::Rejection;
use wattle_market::book::Lifetime;
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::units::{Price, WattHours};

/// An order's time priority: the leaf and item of the event that queued it. At the same price, the
/// earlier arrival trades first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
pub struct Arrival {
    /// Index of the event's leaf.
    pub leaf: u64,
    /// The item's zero-based index in the event's list.
    pub item: u16,
}

/// An interval's continuous trading totals so far.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
pub struct Session {
    /// The number of trades. A buy and its matching sale count as one.
    pub trades: u64,
    /// Their energy and value.
    pub turnover: Turnover,
    /// The price of the latest trade.
    pub last: Price,
}

impl Orders {
    /// The time priority of an open order in a continuous interval.
    pub fn arrival(&self, interval: DeliveryInterval, order: &OrderId) -> Option<Arrival> {
        self.arrivals.get(&(interval, *order)).copied()
    }

    /// The continuous trading totals of each interval whose gate is open.
    pub fn sessions(&self) -> impl Iterator<Item = (&DeliveryInterval, &Session)> {
        self.sessions.iter()
    }

    /// An interval's continuous trading totals, from its first trade until gate closure.
    pub fn session(&self, interval: DeliveryInterval) -> Option<Session> {
        self.sessions.get(&interval).copied()
    }
}

impl State {
    pub(super) fn is_continuous(&self, interval: DeliveryInterval) -> bool {
        self.trading.modes.at(interval) == MarketMode::Continuous
    }

    /// Whether an interval's orders are firm, so that they cannot be cancelled or made less
    /// competitive.
    pub(super) fn is_firm(&self, interval: DeliveryInterval) -> bool {
        match self.trading.modes.at(interval) {
            MarketMode::CallAuction => self.clock().time >= interval.firm_from(),
            MarketMode::Continuous => !self.clock().is_gate_open(interval),
        }
    }

    /// Checks that a continuous interval's book would accept the order. Orders for a call auction
    /// always pass.
    pub(super) fn check_against_book(&mut self, candidate: &Candidate) -> Result<(), Rejection> {
        let interval = candidate.item.interval;
        if !self.is_continuous(interval) {
            return Ok(());
        }
        let rests = candidate.lifetime == Lifetime::Resting && candidate.replaced.is_none();
        if rests && self.orders.is_full(interval) {
            return Err(Rejection::BookFull);
        }
        let book = self.orders.book(interval, &self.trading.bounds);
        let incoming = incoming(candidate);
        let change = candidate
            .replaced
            .and_then(|key| book.judge_change(&key.1, &candidate.item));
        Ok(change.unwrap_or_else(|| book.check_order(&incoming))?)
    }

    /// Matches an order that is already stored in `open`. Any remainder rests in the book or is
    /// cancelled, depending on the order's lifetime.
    pub(super) fn match_order(
        &mut self,
        order: &OrderId,
        candidate: &Candidate,
        arrival: Arrival,
        facts: &mut Facts,
    ) {
        let interval = candidate.item.interval;
        let key = (interval, *order);
        let book = self.orders.book(interval, &self.trading.bounds);
        let changed = book.change(order, &candidate.item);
        let (kept, matches) =
            changed.unwrap_or_else(|| (false, book.submit(order, &incoming(candidate))));
        for one in &matches {
            self.trade(&key, one, facts);
        }
        let Some(left) = self.orders.open.get(&key).map(|order| order.item) else {
            return;
        };
        if candidate.lifetime == Lifetime::Resting {
            if !kept {
                self.orders.arrivals.insert(key, arrival);
            }
            return;
        }
        self.withdraw_order(&key);
        let fact = Fact::RemainderCancelled {
            order: *order,
            item: left,
        };
        facts.push((Some(candidate.participant), fact));
    }

    fn trade(&mut self, taker: &OrderKey, one: &Match, facts: &mut Facts) {
        let interval = taker.0;
        let price = one.price;
        let quantity = one.quantity;
        let parties = [
            ((interval, one.maker), TradeRole::Maker),
            (*taker, TradeRole::Taker),
        ];
        for (key, role) in parties {
            let order = self.orders.open.get(&key).expect("only open orders meet");
            let participant = order.participant;
            let item = self.fill(&key, quantity, price);
            let fact = Fact::OrderMatched {
                order: key.1,
                item,
                filled: quantity,
                price,
                role,
            };
            facts.push((Some(participant), fact));
        }
        let session = self.orders.sessions.entry(interval);
        session.trades += 1;
        session.turnover = session.turnover.add(Turnover::of(quantity, price));
        session.last = price;
        self.count_turnover(Venue::Auction, interval, Some(price), quantity);
    }

    /// Gate closure of a continuous interval: closes resting orders and releases their collateral.
    pub(super) fn close_session(
        &mut self,
        interval: DeliveryInterval,
        resting: &[ClosingOrder],
        facts: &mut Facts,
    ) {
        let session = self.orders.sessions.remove(&interval);
        if session.is_none() && resting.is_empty() {
            return;
        }
        let session = session.unwrap_or_default();
        let fact = Fact::ContinuousClosed {
            interval,
            trades: session.trades,
            traded: session.turnover.average(),
            bids: count(resting, Side::Buy),
            offers: count(resting, Side::Sell),
        };
        facts.push((None, fact));
        for due in resting {
            self.close_order(due, WattHours::ZERO, None, facts);
        }
    }
}

fn incoming(candidate: &Candidate) -> IncomingOrder<'_> {
    IncomingOrder {
        participant: candidate.participant,
        item: &candidate.item,
        minimum: candidate.minimum,
        lifetime: candidate.lifetime,
    }
}
