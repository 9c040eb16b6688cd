//! Auctions with minimum quantities against the rule followed word by word.

use proptest::prelude::*;
use wattle_market::auction::{Quote, clear};
use wattle_market::minimum::{
    self, MinimumClearing, MinimumQuote, Removal, clear_with_minimums_by_lot,
};
use wattle_market::order::Side;
use wattle_market::units::{Price, WattHours};
use wattle_testkit::properties;
use wattle_testkit::property::occurs;

type Orders = Vec<MinimumQuote<u32>>;

fn plain(orders: &Orders) -> Vec<Quote<u32>> {
    orders.iter().map(|order| order.quote).collect()
}

fn fill_of(key: u32, fills: &[(u32, WattHours)]) -> i64 {
    fills
        .iter()
        .find(|(filled, _)| *filled == key)
        .map_or(0, |(_, quantity)| quantity.0)
}

/// A literal implementation of the rule. The generated order sets are too small to reach its limit
/// on removals.
fn reference(mut asks: Orders, mut bids: Orders) -> MinimumClearing<u32> {
    let mut removed = Vec::new();
    loop {
        let clearing = clear(&plain(&asks), &plain(&bids));
        let mut missed = Vec::new();
        for (side, orders, fills) in [
            (Side::Sell, &asks, &clearing.asks),
            (Side::Buy, &bids, &clearing.bids),
        ] {
            for order in orders {
                let filled = fill_of(order.quote.key, fills);
                if filled > 0 && filled < order.minimum.0 {
                    missed.push((filled, order.minimum.0, order.quote.key, side));
                }
            }
        }
        // Removes the smallest fill relative to its minimum. Ties go to the greatest key, then to
        // asks.
        let is_worst = |one: &(i64, i64, u32, Side)| {
            missed.iter().all(|other| {
                let own = one.0 * other.1;
                let others = other.0 * one.1;
                own < others || (own == others && one.2 >= other.2)
            })
        };
        let Some(worst) = missed.iter().find(|one| is_worst(one)).copied() else {
            assert!(missed.is_empty());
            return MinimumClearing { clearing, removed };
        };
        let (offered, _, key, side) = worst;
        let orders = if side == Side::Sell {
            &mut asks
        } else {
            &mut bids
        };
        orders.retain(|order| order.quote.key != key);
        removed.push(Removal {
            key,
            side,
            offered: WattHours(offered),
        });
    }
}

/// Offsets the bids' keys so that they follow those of the asks.
fn apart(mut bids: Orders) -> Orders {
    for order in &mut bids {
        order.quote.key += 100;
    }
    bids
}

/// A literal implementation of the rule with draws (rules.md, section 23).
fn reference_by_lot(asks: Orders, bids: Orders, lots: &[u8; 4]) -> MinimumClearing<u32> {
    let mut out = Vec::new();
    let lot = |key: u32| lots[key as usize % 4];
    loop {
        let left = |orders: &Orders| -> Orders {
            let is_in = |order: &&MinimumQuote<u32>| {
                let mut gone = out.iter();
                gone.all(|removal: &Removal<u32>| removal.key != order.quote.key)
            };
            orders.iter().filter(is_in).copied().collect()
        };
        let asks = left(&asks);
        let bids = left(&bids);
        let clearing = clear(&plain(&asks), &plain(&bids));
        let missed = |orders: &Orders, fills: &[(u32, WattHours)]| -> Orders {
            let is_missed = |order: &&MinimumQuote<u32>| {
                let filled = fill_of(order.quote.key, fills);
                0 < filled && filled < order.minimum.0
            };
            orders.iter().filter(is_missed).copied().collect()
        };
        let of_asks = missed(&asks, &clearing.asks);
        let of_bids = missed(&bids, &clearing.bids);
        assert!(of_asks.is_empty() || of_bids.is_empty(), "one side misses");
        let (side, orders, mut missed, fills) = if of_asks.is_empty() {
            (Side::Buy, &bids, of_bids, &clearing.bids)
        } else {
            (Side::Sell, &asks, of_asks, &clearing.asks)
        };
        let Some(limit) = missed.first().map(|order| order.quote.limit) else {
            let removed = out;
            return MinimumClearing { clearing, removed };
        };
        assert!(missed.iter().all(|order| order.quote.limit == limit));
        let there = orders.iter().filter(|order| order.quote.limit == limit);
        let to_share: i64 = there.map(|order| fill_of(order.quote.key, fills)).sum();
        let greatest = missed.iter().map(|order| order.minimum).max().unwrap();
        if greatest.0 > to_share {
            missed.retain(|order| order.minimum == greatest);
        }
        let greatest = missed.iter().map(|order| lot(order.quote.key)).max();
        missed.retain(|order| Some(lot(order.quote.key)) == greatest);
        let key = missed.iter().map(|order| order.quote.key).max().unwrap();
        let offered = WattHours(fill_of(key, fills));
        out.push(Removal { key, side, offered });
    }
}

fn orders() -> impl Strategy<Value = Orders> {
    let one = (0i64..12, 0i64..8, 0i64..=4);
    prop::collection::vec(one, 0..10).prop_map(|orders| {
        let keyed = orders.into_iter().enumerate();
        keyed
            .map(|(key, (quantity, limit, quarters))| MinimumQuote {
                quote: Quote {
                    key: key as u32,
                    quantity: WattHours(quantity),
                    limit: Price(limit),
                },
                minimum: WattHours(quantity * quarters / 4),
            })
            .collect()
    })
}

fn clear_with_minimums<K: Ord + Clone>(
    asks: &[MinimumQuote<K>],
    bids: &[MinimumQuote<K>],
) -> MinimumClearing<K> {
    let cleared = minimum::clear_with_minimums(asks, bids);
    occurs("a trade", cleared.clearing.volume.0 > 0);
    if asks.iter().chain(bids).any(|it| it.minimum.0 > 0) {
        occurs("a missed minimum", !cleared.removed.is_empty());
    }
    cleared
}

properties! {
    #![proptest_config(ProptestConfig::with_cases(1024))]

    #[test]
    fn clearing_with_minimum_fills_matches_the_reference(asks in orders(), bids in orders()) {
        prop_assert_eq!(clear_with_minimums(&asks, &bids), reference(asks, bids));
    }

    #[test]
    fn clearing_with_a_tie_breaking_draw_matches_the_reference(
        asks in orders(),
        bids in orders().prop_map(apart),
        lots in any::<[u8; 4]>(),
    ) {
        let lot = |key: &u32| lots[*key as usize % 4];
        let cleared = clear_with_minimums_by_lot(&asks, &bids, lot);
        occurs("a missed minimum", !cleared.removed.is_empty());
        prop_assert_eq!(cleared, reference_by_lot(asks, bids, &lots));
    }

    #[test]
    fn draw_breaks_ties_between_all_or_nothing_orders_regardless_of_size(
        (one, other) in (10i64..20, 10i64..20),
        spare in 0i64..10,
        lots in any::<bool>().prop_map(|first| [first, !first]),
    ) {
        let order = |key: u32, thousands: i64, limit: i64| MinimumQuote {
            quote: Quote { key, quantity: WattHours(thousands * 1_000), limit: Price(limit) },
            minimum: WattHours(0),
        };
        let all = |order: MinimumQuote<u32>| MinimumQuote {
            minimum: order.quote.quantity,
            ..order
        };
        let bids = [all(order(0, one, 5)), all(order(1, other, 5))];
        // Enough for either and not for both.
        let ask = order(2, (one.max(other) + spare).min(one + other - 1), 1);
        let cleared = clear_with_minimums_by_lot(&[ask], &bids, |key| lots[*key as usize]);
        occurs("a win of the smaller order", (one < other) != lots[0]);
        let winner = u32::from(lots[0]);
        prop_assert_eq!(&cleared.clearing.bids, &[(winner, bids[winner as usize].minimum)]);
    }

    #[test]
    fn no_filled_order_is_below_its_minimum(asks in orders(), bids in orders()) {
        let cleared = clear_with_minimums(&asks, &bids);
        for (orders, fills) in [(&asks, &cleared.clearing.asks), (&bids, &cleared.clearing.bids)] {
            for order in orders {
                let filled = fill_of(order.quote.key, fills);
                prop_assert!(filled == 0 || filled >= order.minimum.0);
            }
        }
        for removal in &cleared.removed {
            let fills = match removal.side {
                Side::Sell => &cleared.clearing.asks,
                Side::Buy => &cleared.clearing.bids,
            };
            prop_assert_eq!(fill_of(removal.key, fills), 0);
        }
    }

    #[test]
    fn clearing_without_minimum_fills_equals_the_plain_auction(
        mut asks in orders(),
        mut bids in orders(),
    ) {
        for order in asks.iter_mut().chain(&mut bids) {
            order.minimum = WattHours(0);
        }
        let cleared = clear_with_minimums(&asks, &bids);
        prop_assert_eq!(cleared.clearing, clear(&plain(&asks), &plain(&bids)));
        prop_assert!(cleared.removed.is_empty());
    }

    #[test]
    fn clearing_with_minimum_fills_is_independent_of_input_order(
        (asks, shuffled) in orders().prop_flat_map(|o| (Just(o.clone()), Just(o).prop_shuffle())),
        bids in orders(),
    ) {
        let mut reversed = bids.clone();
        reversed.reverse();
        prop_assert_eq!(
            clear_with_minimums(&asks, &bids),
            clear_with_minimums(&shuffled, &reversed)
        );
    }
}
