//! Minimum quantities in the call auction. An order that would be partly filled below its minimum
//! is removed, and the remaining orders are cleared again.
//!
//! The plain auction may fill any order partially, which does not suit an indivisible load. Such an
//! order sets a minimum; one equal to its quantity makes it fill-or-kill. Maximizing volume under
//! minimums is a knapsack problem, so this uses a bounded loop that can be checked by hand. In the
//! result, no filled order is below its minimum. A removed order is never reinstated, even if a
//! later round could fill it.
//!
//! Two rules choose the order to remove. [`clear_with_minimums`] breaks ties by key, so the same
//! one of two equal orders always loses. [`clear_with_minimums_by_lot`] uses a draw.

use std::cmp::{Ordering, Reverse};

use crate::auction::{Clearing, Quote, clear};
use crate::order::Side;
use crate::units::{Price, WattHours};

/// The most orders removed one at a time, which bounds the work at gate closure. If a fill is still
/// below its minimum after that, all orders with a minimum are removed at once.
pub(crate) const REMOVALS_MAX: usize = 256;

/// A quote that fills at least its minimum quantity, or not at all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MinimumQuote<K> {
    /// The quote.
    pub quote: Quote<K>,
    /// The minimum fill, from zero (any fill) to the whole quantity (fill-or-kill).
    pub minimum: WattHours,
}

/// An order removed from an auction that could not meet every minimum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Removal<K> {
    /// The order.
    pub key: K,
    /// Its side.
    pub side: Side,
    /// The quantity that it would have filled in the round in which it was removed.
    pub offered: WattHours,
}

/// The result of an auction with minimum quantities.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MinimumClearing<K> {
    /// The clearing of the remaining orders.
    pub clearing: Clearing<K>,
    /// The removed orders, in order of removal.
    pub removed: Vec<Removal<K>>,
}

impl<K: Ord> MinimumClearing<K> {
    /// Keeps the price between the highest bid and the lowest offer that are not completely filled
    /// (rules.md, section 33). Orders with a minimum and no fill do not count.
    pub fn clamp_price(&mut self, asks: &[MinimumQuote<K>], bids: &[MinimumQuote<K>]) {
        let Some(price) = self.clearing.price else {
            return;
        };
        let clearing = &self.clearing;
        let offers = open_limits(asks, |limit| limit < price, &clearing.asks, clearing.volume);
        let bids = open_limits(bids, |limit| limit > price, &clearing.bids, clearing.volume);
        self.clearing.price = Some(bids.fold(offers.fold(price, Price::min), Price::max));
    }
}

/// The limits of one side's orders that are better than the price, but not completely filled.
fn open_limits<K: Ord>(
    orders: &[MinimumQuote<K>],
    is_better: impl Fn(Price) -> bool,
    fills: &[(K, WattHours)],
    volume: WattHours,
) -> impl Iterator<Item = Price> {
    // Better orders are filled first, so none is left if the volume covers them all.
    let quantity =
        |quote: &Quote<K>| i128::from(quote.quantity.0.max(0) * i64::from(is_better(quote.limit)));
    let is_covered = orders
        .iter()
        .map(|order| quantity(&order.quote))
        .sum::<i128>()
        <= volume.0.into();
    let orders = if is_covered { &[] } else { orders };
    let orders = orders
        .iter()
        .filter(move |order| is_better(order.quote.limit));
    // Orders usually come in the order of their keys, as fills do, which saves most searches.
    let mut next = 0;
    orders.filter_map(move |MinimumQuote { quote, minimum }| {
        let place = match fills.get(next) {
            Some((key, _)) if *key == quote.key => Ok(next),
            _ => fills.binary_search_by(|(key, _)| key.cmp(&quote.key)),
        };
        next = place.map_or(next, |place| place + 1);
        let fill = place.map_or(WattHours::ZERO, |place| fills[place].1);
        (fill < quote.quantity && (fill.0 > 0 || minimum.0 <= 0)).then_some(quote.limit)
    })
}

/// Clears `asks` against `bids` until no filled order is below its minimum.
///
/// Among the orders with a nonzero fill below their minimum, each round removes the one with the
/// lowest ratio of fill to minimum. Ties remove the greatest key, then the ask. The result does not
/// depend on the order of either list. Keys must be unique within a side.
///
/// # Panics
/// Where [`clear`] does.
pub fn clear_with_minimums<K: Ord + Clone>(
    asks: &[MinimumQuote<K>],
    bids: &[MinimumQuote<K>],
) -> MinimumClearing<K> {
    clear_by(asks, bids, |missed, _| {
        missed.into_iter().min_by(BelowMinimumFill::cmp_for_removal)
    })
}

/// Clears `asks` against `bids` until no filled order is below its minimum (rules.md, section 23).
///
/// Only orders at the marginal limit can be partially filled. If any missed minimum exceeds the
/// total volume at that limit, the order with the largest missed minimum is removed, because it
/// cannot fill there. Otherwise the one with the greatest `lot` is removed, with ties to the
/// greatest key. The result does not depend on the order of either list. Keys must be unique across
/// both sides.
///
/// # Panics
/// Where [`clear`] does.
pub fn clear_with_minimums_by_lot<K: Ord + Clone, L: Ord>(
    asks: &[MinimumQuote<K>],
    bids: &[MinimumQuote<K>],
    lot: impl Fn(&K) -> L,
) -> MinimumClearing<K> {
    clear_by(asks, bids, |missed, shared| {
        let is_hopeless = missed.iter().any(|one| one.minimum > shared);
        missed.into_iter().max_by_key(|one| {
            let key = one.removal.key.clone();
            (is_hopeless.then_some(one.minimum), lot(&key), key)
        })
    })
}

/// Clears repeatedly. `worst` chooses the order to remove, given the orders that missed their
/// minimum and the total volume filled at their limit.
fn clear_by<K: Ord + Clone>(
    asks: &[MinimumQuote<K>],
    bids: &[MinimumQuote<K>],
    worst: impl Fn(Vec<BelowMinimumFill<K>>, WattHours) -> Option<BelowMinimumFill<K>>,
) -> MinimumClearing<K> {
    let mut orders = asks.iter().chain(bids);
    if orders.all(|order| order.minimum.0 <= 0) {
        return MinimumClearing {
            clearing: clear(&quotes(asks), &quotes(bids)),
            removed: Vec::new(),
        };
    }

    let mut asks = asks.to_vec();
    let mut bids = bids.to_vec();
    // Presorting speeds up the sort in each round.
    asks.sort_by_key(|order| order.quote.limit);
    bids.sort_by_key(|order| Reverse(order.quote.limit));

    let mut removed = Vec::new();
    loop {
        let clearing = clear(&quotes(&asks), &quotes(&bids));
        let of_bids = missed(Side::Buy, &bids, &clearing.bids);
        let mut missed = missed(Side::Sell, &asks, &clearing.asks);
        missed.extend(of_bids);
        let shared = match missed.first() {
            Some(one) if one.removal.side == Side::Sell => {
                filled_at(one.limit, &asks, &clearing.asks)
            }
            Some(one) => filled_at(one.limit, &bids, &clearing.bids),
            None => WattHours::ZERO,
        };

        let Some(worst) = worst(missed, shared) else {
            return MinimumClearing { clearing, removed };
        };
        if removed.len() == REMOVALS_MAX {
            removed.extend(take_all(Side::Sell, &mut asks, &clearing.asks));
            removed.extend(take_all(Side::Buy, &mut bids, &clearing.bids));
            continue;
        }

        let orders = match worst.removal.side {
            Side::Sell => &mut asks,
            Side::Buy => &mut bids,
        };
        orders.retain(|order| order.quote.key != worst.removal.key);
        removed.push(worst.removal);
    }
}

fn quotes<K: Clone>(orders: &[MinimumQuote<K>]) -> Vec<Quote<K>> {
    orders.iter().map(|order| order.quote.clone()).collect()
}

fn filled<K: Ord>(key: &K, fills: &[(K, WattHours)]) -> WattHours {
    match fills.binary_search_by(|(filled, _)| filled.cmp(key)) {
        Ok(index) => fills[index].1,
        Err(_) => WattHours::ZERO,
    }
}

/// The total quantity filled at a limit price.
fn filled_at<K: Ord>(
    limit: Price,
    orders: &[MinimumQuote<K>],
    fills: &[(K, WattHours)],
) -> WattHours {
    let at_it = orders.iter().filter(|order| order.quote.limit == limit);
    WattHours(at_it.map(|order| filled(&order.quote.key, fills).0).sum())
}

/// An order filled above zero and below its minimum.
struct BelowMinimumFill<K> {
    removal: Removal<K>,
    minimum: WattHours,
    limit: Price,
}

impl<K: Ord> BelowMinimumFill<K> {
    /// Compares candidates for removal. The smallest is removed first.
    fn cmp_for_removal(&self, other: &BelowMinimumFill<K>) -> Ordering {
        // Compare the ratios of fill to minimum by cross-multiplying.
        let own = i128::from(self.removal.offered.0) * i128::from(other.minimum.0);
        let others = i128::from(other.removal.offered.0) * i128::from(self.minimum.0);
        let by_key = other.removal.key.cmp(&self.removal.key);
        let is_bid = |below_minimum: &BelowMinimumFill<K>| below_minimum.removal.side == Side::Buy;
        own.cmp(&others)
            .then(by_key)
            .then(is_bid(self).cmp(&is_bid(other)))
    }
}

fn missed<K: Ord + Clone>(
    side: Side,
    orders: &[MinimumQuote<K>],
    fills: &[(K, WattHours)],
) -> Vec<BelowMinimumFill<K>> {
    let candidates = orders.iter().filter(|order| order.minimum.0 > 0);
    candidates
        .filter_map(|order| {
            let offered = filled(&order.quote.key, fills);
            (offered.0 > 0 && offered < order.minimum).then(|| BelowMinimumFill {
                removal: Removal {
                    key: order.quote.key.clone(),
                    side,
                    offered,
                },
                minimum: order.minimum,
                limit: order.quote.limit,
            })
        })
        .collect()
}

/// Removes all orders with a minimum, and returns them sorted by key.
fn take_all<K: Ord + Clone>(
    side: Side,
    orders: &mut Vec<MinimumQuote<K>>,
    fills: &[(K, WattHours)],
) -> Vec<Removal<K>> {
    let (gone, left): (Vec<_>, Vec<_>) = std::mem::take(orders)
        .into_iter()
        .partition(|order| order.minimum.0 > 0);
    *orders = left;
    let mut gone: Vec<Removal<K>> = gone
        .into_iter()
        .map(|order| Removal {
            offered: filled(&order.quote.key, fills),
            key: order.quote.key,
            side,
        })
        .collect();
    gone.sort_by(|one, other| one.key.cmp(&other.key));
    gone
}

#[cfg(test)]
mod tests {
    use super::*;

    fn order(key: u32, quantity: i64, limit: i64, minimum: i64) -> MinimumQuote<u32> {
        MinimumQuote {
            quote: Quote {
                key,
                quantity: WattHours(quantity),
                limit: Price(limit),
            },
            minimum: WattHours(minimum),
        }
    }

    #[test]
    fn fill_or_kill_order_fills_completely_or_is_removed() {
        let bid = order(1, 10, 5, 10);
        let enough = clear_with_minimums(&[order(2, 10, 3, 0)], &[bid]);
        assert_eq!(enough.clearing.volume, WattHours(10));
        assert_eq!(enough.removed, []);
        let short = clear_with_minimums(&[order(2, 9, 3, 0)], &[bid]);
        assert_eq!(short.clearing.volume, WattHours(0));
        let removal = Removal {
            key: 1,
            side: Side::Buy,
            offered: WattHours(9),
        };
        assert_eq!(short.removed, [removal]);
    }

    #[test]
    fn auction_removes_the_order_with_the_lowest_fill_to_minimum_ratio() {
        // Two bids share 12 Wh, so each gets 6. That is further below a minimum of 12 than of 8.
        let ask = order(9, 12, 1, 0);
        let of = |first: i64, second: i64| {
            let bids = [order(1, 12, 5, first), order(2, 12, 5, second)];
            clear_with_minimums(&[ask], &bids)
        };
        let keys = |clearing: &MinimumClearing<u32>| -> Vec<u32> {
            clearing.removed.iter().map(|removal| removal.key).collect()
        };
        assert_eq!(keys(&of(12, 8)), [1]);
        assert_eq!(keys(&of(8, 12)), [2]);
        let tied = of(12, 12);
        assert_eq!(keys(&tied), [2], "the greatest key");
        assert_eq!(tied.clearing.bids, [(1, WattHours(12))]);
    }

    #[test]
    fn auction_removes_all_minimum_fill_orders_after_the_round_limit() {
        // One watt-hour is offered to 300 fill-or-kill bids of two each.
        let bids: Vec<_> = (0..300).map(|key| order(key, 2, 5, 2)).collect();
        let ask = [order(1_000, 1, 1, 0)];
        let cleared = clear_with_minimums(&ask, &bids);
        assert_eq!(cleared.removed.len(), 300);
        assert_eq!(cleared.clearing.volume, WattHours(0));
        let mut with_plain = bids.clone();
        with_plain.push(order(500, 1, 4, 0));
        let cleared = clear_with_minimums(&ask, &with_plain);
        assert_eq!(cleared.clearing.bids, [(500, WattHours(1))]);
    }
}
