//! The auction against a reference that tries every price and hands out watt-hour by watt-hour.

use proptest::prelude::*;
use wattle_market::auction::{self, Clearing, Quote};
use wattle_market::units::{Price, WattHours};
use wattle_testkit::properties;
use wattle_testkit::property::occurs;
use wattle_testkit::reference;

type Fills = Vec<(u32, WattHours)>;

fn side() -> impl Strategy<Value = Vec<Quote<u32>>> {
    let quote = (0i64..40, -5i64..=30);
    prop::collection::vec(quote, 0..14).prop_map(|quotes| {
        let keyed = quotes.into_iter().zip(0u32..);
        keyed
            .map(|((quantity, limit), key)| Quote {
                // A key order that has nothing to do with the position.
                key: key * 7 % 17,
                quantity: WattHours(quantity),
                limit: Price(limit),
            })
            .collect()
    })
}

fn with_shuffle(
    side: impl Strategy<Value = Vec<Quote<u32>>>,
) -> impl Strategy<Value = (Vec<Quote<u32>>, Vec<Quote<u32>>)> {
    side.prop_flat_map(|quotes| (Just(quotes.clone()), Just(quotes).prop_shuffle()))
}

fn filled(fills: &Fills, key: u32) -> i64 {
    fills
        .iter()
        .find(|(filled, _)| *filled == key)
        .map_or(0, |(_, quantity)| quantity.0)
}

fn clear<K: Ord + Clone>(asks: &[Quote<K>], bids: &[Quote<K>]) -> Clearing<K> {
    let clearing = auction::clear(asks, bids);
    occurs("a trade", clearing.volume.0 > 0);
    clearing
}

properties! {
    #![proptest_config(ProptestConfig::with_cases(2048))]

    #[test]
    fn clearing_matches_the_brute_force_reference(asks in side(), bids in side()) {
        prop_assert_eq!(clear(&asks, &bids), reference::auction::clear(&asks, &bids));
    }

    #[test]
    fn scaling_limits_by_2_to_the_40_changes_no_fill(asks in side(), bids in side()) {
        // Scaling the limits by 2^40 must not change any fill.
        let wide = |quotes: &[Quote<u32>]| -> Vec<Quote<u32>> {
            let limit = |quote: &Quote<u32>| Price(quote.limit.0 << 40);
            quotes.iter().map(|quote| Quote { limit: limit(quote), ..*quote }).collect()
        };
        let clearing = clear(&asks, &bids);
        let wide = clear(&wide(&asks), &wide(&bids));
        prop_assert_eq!((clearing.volume, clearing.asks), (wide.volume, wide.asks));
        prop_assert_eq!(clearing.bids, wide.bids);
        prop_assert_eq!(clearing.price, wide.price.map(|price| Price(price.0 >> 40)));
    }

    #[test]
    fn clearing_is_independent_of_the_order_of_bids_and_offers(
        (asks, shuffled_asks) in with_shuffle(side()),
        (bids, shuffled_bids) in with_shuffle(side()),
    ) {
        prop_assert_eq!(clear(&asks, &bids), clear(&shuffled_asks, &shuffled_bids));
    }

    #[test]
    fn fills_respect_order_quantities_and_limits(asks in side(), bids in side()) {
        let clearing = clear(&asks, &bids);
        let sum = |fills: &Fills| fills.iter().map(|(_, quantity)| quantity.0).sum::<i64>();
        prop_assert_eq!(sum(&clearing.asks), clearing.volume.0);
        prop_assert_eq!(sum(&clearing.bids), clearing.volume.0);
        for ask in &asks {
            let quantity = filled(&clearing.asks, ask.key);
            prop_assert!(quantity <= ask.quantity.0);
            prop_assert!(quantity == 0 || Some(ask.limit) <= clearing.price);
        }
        for bid in &bids {
            let quantity = filled(&clearing.bids, bid.key);
            prop_assert!(quantity <= bid.quantity.0);
            prop_assert!(quantity == 0 || clearing.price.is_some_and(|price| bid.limit >= price));
        }
    }

    #[test]
    fn orders_are_filled_in_price_priority(asks in side(), bids in side()) {
        let clearing = clear(&asks, &bids);
        for (better, worse) in asks.iter().flat_map(|a| asks.iter().map(move |b| (a, b))) {
            if better.limit < worse.limit && filled(&clearing.asks, worse.key) > 0 {
                prop_assert_eq!(filled(&clearing.asks, better.key), better.quantity.0);
            }
        }
        for (better, worse) in bids.iter().flat_map(|a| bids.iter().map(move |b| (a, b))) {
            if better.limit > worse.limit && filled(&clearing.bids, worse.key) > 0 {
                prop_assert_eq!(filled(&clearing.bids, better.key), better.quantity.0);
            }
        }
    }

    #[test]
    fn removing_orders_that_miss_the_clearing_price_does_not_change_the_result(
        asks in side(),
        bids in side(),
    ) {
        let clearing = clear(&asks, &bids);
        let Some(price) = clearing.price else { return Ok(()) };
        // Orders that miss the price could only be unfilled; without them nothing changes.
        let near_asks: Vec<_> = asks.iter().filter(|ask| ask.limit <= price).copied().collect();
        let near_bids: Vec<_> = bids.iter().filter(|bid| bid.limit >= price).copied().collect();
        prop_assert_eq!(clear(&near_asks, &near_bids), clearing);
    }
}

fn quote(key: u32, quantity: i64, limit: i64) -> Quote<u32> {
    Quote {
        key,
        quantity: WattHours(quantity),
        limit: Price(limit),
    }
}

#[test]
fn the_price_is_midway_between_the_last_filled_limits_rounded_to_the_ask() {
    // 10 at 3 and 10 at 4 meet 15 at 9: the second ask is filled in part, so a = 4, b = 9.
    let clearing = clear(
        &[quote(1, 10, 3), quote(2, 10, 4)],
        &[quote(1, 15, 9), quote(2, 5, 2)],
    );
    assert_eq!(clearing.price, Some(Price(6)));
    assert_eq!(clearing.asks, [(1, WattHours(10)), (2, WattHours(5))]);
    assert_eq!(clearing.bids, [(1, WattHours(15))]);
}

#[test]
fn a_partly_filled_level_is_shared_pro_rata() {
    let bids = [quote(9, 10, 5), quote(4, 10, 5), quote(6, 10, 5)];
    let clearing = clear(&[quote(1, 20, 5)], &bids);
    // 20 over three times 10: six each, and the two left over to the smaller keys.
    assert_eq!(
        clearing.bids,
        [(4, WattHours(7)), (6, WattHours(7)), (9, WattHours(6))]
    );
    assert_eq!(clearing.price, Some(Price(5)));
}

#[test]
fn auction_without_crossing_orders_has_no_clearing_price() {
    let clearing = clear(&[quote(1, 10, 6)], &[quote(1, 10, 5)]);
    assert_eq!((clearing.price, clearing.volume), (None, WattHours(0)));
    assert_eq!(clear::<u32>(&[], &[]).price, None);
    // A quote of zero quantity sets no price.
    assert_eq!(clear(&[quote(1, 0, 1)], &[quote(1, 10, 5)]).price, None);
}

#[test]
fn extreme_limits_do_not_overflow() {
    let clearing = clear(&[quote(1, 1, i64::MIN)], &[quote(1, 1, i64::MAX)]);
    assert_eq!(clearing.price, Some(Price(-1)));
}

#[test]
#[should_panic(expected = "a key stands once on its side")]
fn clearing_panics_on_a_duplicate_order_key_on_one_side() {
    clear(&[quote(1, 1, 0), quote(1, 1, 0)], &[quote(1, 2, 0)]);
}
