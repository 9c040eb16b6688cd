//! Clears one interval of the joint auction, giving bundle legs priority over simple orders.

use crate::auction::{Quote, best_first, fill, midpoint_price};
use crate::joint::{IntervalClearing, IntervalOrders};
use crate::order::Side;
use crate::units::{Price, WattHours};

/// An interval whose orders are sorted once, then cleared repeatedly as bundles are removed.
pub(super) struct IntervalAuction<'a, K> {
    orders: &'a IntervalOrders<K>,
    asks: Vec<(Price, i64)>,
    bids: Vec<(Price, i64)>,
    /// Whether unfilled orders bound the price.
    is_clamped: bool,
    /// The energy sold by the remaining bundles.
    pub(super) selling: i128,
    /// The energy bought by the remaining bundles.
    pub(super) buying: i128,
}

/// An interval's result in one clearing round.
#[derive(Clone, Copy)]
pub(super) struct RoundResult {
    /// The clearing price, or `None` if nothing trades.
    price: Option<Price>,
    /// `price`, or the neutral price if there is none.
    pub(super) reckoned: Price,
    /// The prices for valuing sell and buy legs: `reckoned`, or the limit of the best unfilled
    /// order on the same side if that is less favorable.
    pub(super) sale: Price,
    pub(super) purchase: Price,
    /// The side whose legs cannot all be filled.
    pub(super) stuck: Option<Side>,
    volume: i128,
    last_ask: Option<Price>,
    last_bid: Option<Price>,
}

/// One side's sorted orders, consumed best first.
struct Queue<'a> {
    left: std::slice::Iter<'a, (Price, i64)>,
    /// The best remaining order's limit and unfilled quantity.
    front: Option<(Price, i128)>,
    /// The limit of the last order that was at least partly filled.
    last: Option<Price>,
}

impl<'a> Queue<'a> {
    fn new(sorted: &'a [(Price, i64)]) -> Queue<'a> {
        let mut queue = Queue {
            left: sorted.iter(),
            front: None,
            last: None,
        };
        queue.step();
        queue
    }

    fn step(&mut self) {
        self.front = self
            .left
            .next()
            .map(|(limit, quantity)| (*limit, i128::from(*quantity)));
    }

    /// Fills up to `wanted` from the best remaining order, and returns the quantity filled.
    fn take(&mut self, wanted: i128) -> i128 {
        let Some((limit, left)) = &mut self.front else {
            return 0;
        };
        let taken = wanted.min(*left);
        *left -= taken;
        self.last = Some(*limit);
        if *left == 0 {
            self.step();
        }
        taken
    }

    /// Fills `wanted` regardless of price, and returns the unfilled remainder.
    fn take_at_any_limit(&mut self, mut wanted: i128) -> i128 {
        while wanted > 0 && self.front.is_some() {
            wanted -= self.take(wanted);
        }
        wanted
    }

    fn best_left(&self) -> Option<Price> {
        self.front.map(|(limit, _)| limit)
    }
}

impl<'a, K: Ord + Clone> IntervalAuction<'a, K> {
    pub(super) fn new(orders: &'a IntervalOrders<K>, is_clamped: bool) -> IntervalAuction<'a, K> {
        IntervalAuction {
            orders,
            asks: best_first(&orders.asks, Side::Sell),
            bids: best_first(&orders.bids, Side::Buy),
            is_clamped,
            selling: 0,
            buying: 0,
        }
    }

    /// Nets the legs against each other, matches the remainder against opposite orders at any
    /// price, then matches simple orders as in the call auction.
    pub(super) fn clear(&self) -> RoundResult {
        let mut asks = Queue::new(&self.asks);
        let mut bids = Queue::new(&self.bids);
        let excess = self.selling - self.buying;
        let unsold = bids.take_at_any_limit(excess.max(0));
        let unbought = asks.take_at_any_limit((-excess).max(0));
        let mut volume = self.selling.max(self.buying) - unsold - unbought;
        while let (Some((ask, offered)), Some((bid, wanted))) = (asks.front, bids.front) {
            if ask > bid {
                break;
            }
            let paired = offered.min(wanted);
            asks.take(paired);
            bids.take(paired);
            volume += paired;
        }
        let stuck = match (unsold > 0, unbought > 0) {
            (true, _) => Some(Side::Sell),
            (_, true) => Some(Side::Buy),
            (false, false) => None,
        };
        self.found(&asks, &bids, volume, stuck)
    }

    fn found(&self, asks: &Queue, bids: &Queue, volume: i128, stuck: Option<Side>) -> RoundResult {
        let neutral = self.orders.neutral;
        let has_legs = self.selling + self.buying > 0;
        let limits = match (asks.last, bids.last) {
            (Some(ask), Some(bid)) => Some((ask, bid)),
            (Some(ask), None) => Some((ask, neutral.max(ask))),
            (None, Some(bid)) => Some((neutral.min(bid), bid)),
            (None, None) => has_legs.then_some((neutral, neutral)),
        };
        let mut price = limits.map(|(ask, bid)| midpoint_price(ask, bid));
        if let Some(price) = price.as_mut()
            && self.is_clamped
        {
            *price = asks.best_left().map_or(*price, |left| left.min(*price));
            *price = bids.best_left().map_or(*price, |left| left.max(*price));
        }
        let reckoned = price.unwrap_or(neutral);
        RoundResult {
            price,
            reckoned,
            sale: asks.best_left().map_or(reckoned, |left| left.min(reckoned)),
            purchase: bids.best_left().map_or(reckoned, |left| left.max(reckoned)),
            stuck,
            volume,
            last_ask: asks.last,
            last_bid: bids.last,
        }
    }

    /// Computes the fills of the final round, in which all remaining legs must be fillable.
    pub(super) fn settle(&self, found: &RoundResult) -> IntervalClearing<K> {
        assert!(found.stuck.is_none(), "no bundle that is left is stuck");
        let energy = |value: i128| {
            WattHours(i64::try_from(value).expect("limits bound the energy of all orders"))
        };
        let side = |quotes: &[Quote<K>], legs: i128, last: Option<Price>, side: Side| {
            last.map_or_else(Vec::new, |last| {
                fill(energy(found.volume - legs), quotes, last, side)
            })
        };
        let selling = self.selling;
        let buying = self.buying;
        IntervalClearing {
            interval: self.orders.interval,
            price: found.price,
            reckoned: found.reckoned,
            volume: energy(found.volume),
            sold_in_bundles: energy(selling),
            bought_in_bundles: energy(buying),
            asks: side(&self.orders.asks, selling, found.last_ask, Side::Sell),
            bids: side(&self.orders.bids, buying, found.last_bid, Side::Buy),
        }
    }
}
