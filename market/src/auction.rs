//! The uniform-price call auction, which maximizes volume and fills orders by price priority.
//!
//! It clears both the orders at gate closure and the metered energy in the surplus pool (rules.md,
//! section 6).

use std::cmp::Ordering;

use crate::order::Side;
use crate::share::share;
use crate::units::{Price, WattHours};

/// An order in the auction. Its limit is a market price, already adjusted for any wheeling charge
/// or tariff.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quote<K> {
    /// Identifies the order and breaks rounding ties. Unique within a side.
    pub key: K,
    /// The quantity bid or offered. Quotes without a positive quantity are ignored.
    pub quantity: WattHours,
    /// The worst price that its author accepts.
    pub limit: Price,
}

/// An auction's result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clearing<K> {
    /// The price of every fill, or `None` if nothing traded.
    pub price: Option<Price>,
    /// The energy that changed hands.
    pub volume: WattHours,
    /// The nonzero quantity sold by each ask, sorted by key.
    pub asks: Vec<(K, WattHours)>,
    /// The nonzero quantity bought by each bid, sorted by key.
    pub bids: Vec<(K, WattHours)>,
}

/// Clears `asks` against `bids`. The result does not depend on the order of either list.
///
/// # Panics
/// If the filled energy does not fit in `i64`, which [`crate::limits`] excludes, or a key that
/// is filled occurs twice on one side, which would make a tie depend on the order of the list.
pub fn clear<K: Ord + Clone>(asks: &[Quote<K>], bids: &[Quote<K>]) -> Clearing<K> {
    let Some(marginal) = volume_max(&best_first(asks, Side::Sell), &best_first(bids, Side::Buy))
    else {
        return Clearing {
            price: None,
            volume: WattHours::ZERO,
            asks: Vec::new(),
            bids: Vec::new(),
        };
    };
    Clearing {
        price: Some(midpoint_price(marginal.ask, marginal.bid)),
        volume: marginal.volume,
        asks: fill(marginal.volume, asks, marginal.ask, Side::Sell),
        bids: fill(marginal.volume, bids, marginal.bid, Side::Buy),
    }
}

/// The price that [`clear`] would find, without the fills.
pub(crate) fn price<K>(asks: &[Quote<K>], bids: &[Quote<K>]) -> Option<Price> {
    let marginal = volume_max(&best_first(asks, Side::Sell), &best_first(bids, Side::Buy))?;
    Some(midpoint_price(marginal.ask, marginal.bid))
}

/// A sort key that puts the most competitive limit first.
fn rank(limit: Price, side: Side) -> u64 {
    // Flipping the sign bit maps `i64` to `u64` and preserves the order.
    let ascending = (limit.0 as u64) ^ (1 << 63);
    match side {
        Side::Sell => ascending,
        Side::Buy => !ascending,
    }
}

/// The limit of a [`rank`].
fn limit(rank: u64, side: Side) -> Price {
    let ascending = match side {
        Side::Sell => rank,
        Side::Buy => !rank,
    };
    Price((ascending ^ (1 << 63)) as i64)
}

/// The limits and quantities of all quotes with a positive quantity, best first.
///
/// Integers sort fastest, so each quote is packed with its rank in the high bits and its quantity
/// in the low bits. A `u64` suffices within [`crate::limits`]; the fallback is a `u128`.
pub(crate) fn best_first<K>(quotes: &[Quote<K>], side: Side) -> Vec<(Price, i64)> {
    let taking_part = || {
        let quotes = quotes.iter().filter(|quote| quote.quantity.0 > 0);
        quotes.map(|quote| (rank(quote.limit, side), quote.quantity.0 as u64))
    };
    let best = taking_part()
        .map(|(rank, _)| rank)
        .min()
        .unwrap_or_default();
    let fits = taking_part().all(|(rank, quantity)| (rank - best).max(quantity) < 1 << 32);
    if fits {
        let packed = taking_part().map(|(rank, quantity)| (rank - best) << 32 | quantity);
        let mut packed: Vec<u64> = packed.collect();
        packed.sort_unstable();
        let unpack = |one: u64| (limit((one >> 32) + best, side), (one & 0xffff_ffff) as i64);
        packed.into_iter().map(unpack).collect()
    } else {
        let packed =
            taking_part().map(|(rank, quantity)| (u128::from(rank) << 64) + u128::from(quantity));
        let mut packed: Vec<u128> = packed.collect();
        packed.sort_unstable();
        let unpack = |one: u128| (limit((one >> 64) as u64, side), one as u64 as i64);
        packed.into_iter().map(unpack).collect()
    }
}

/// The traded volume and the marginal limits, where supply meets demand.
struct Marginal {
    volume: WattHours,
    /// The highest limit of a filled ask.
    ask: Price,
    /// The lowest limit of a filled bid.
    bid: Price,
}

/// The midpoint of the marginal limits, rounded toward the ask.
pub(crate) fn midpoint_price(ask: Price, bid: Price) -> Price {
    assert!(
        ask <= bid,
        "the last ask filled costs no more than the last bid pays"
    );
    let distance = i128::from(bid.0) - i128::from(ask.0);
    // The midpoint of two `i64` values fits in `i64`.
    Price((i128::from(ask.0) + distance / 2) as i64)
}

/// Walks both sorted sides from their best ends, pairing watt-hour by watt-hour while the ask is
/// not above the bid. When that stops, no price lets more trade: at any price, either the asks
/// within it or the bids within it have been used up.
fn volume_max(asks: &[(Price, i64)], bids: &[(Price, i64)]) -> Option<Marginal> {
    let mut volume = 0i128;
    let mut last = None;
    let mut asks = asks.iter().copied();
    let mut bids = bids.iter().copied();
    let mut ask = asks.next();
    let mut bid = bids.next();
    while let (Some((ask_limit, ask_left)), Some((bid_limit, bid_left))) = (ask, bid) {
        if ask_limit > bid_limit {
            break;
        }
        let paired = ask_left.min(bid_left);
        volume += i128::from(paired);
        last = Some((ask_limit, bid_limit));
        ask = match ask_left - paired {
            0 => asks.next(),
            left => Some((ask_limit, left)),
        };
        bid = match bid_left - paired {
            0 => bids.next(),
            left => Some((bid_limit, left)),
        };
    }
    let volume = i64::try_from(volume).expect("limits bound the energy of all orders");
    last.map(|(ask, bid)| Marginal {
        volume: WattHours(volume),
        ask,
        bid,
    })
}

/// Allocates `volume` to one side. Quotes better than the marginal limit fill completely, and those
/// at it share the rest pro rata. Returns the nonzero fills, sorted by key.
pub(crate) fn fill<K: Ord + Clone>(
    volume: WattHours,
    quotes: &[Quote<K>],
    marginal: Price,
    side: Side,
) -> Vec<(K, WattHours)> {
    let mut fills = Vec::with_capacity(quotes.len());
    let mut at_margin = Vec::new();
    let mut left = i128::from(volume.0);
    for quote in quotes.iter().filter(|quote| quote.quantity.0 > 0) {
        let distance = match side {
            Side::Sell => quote.limit.cmp(&marginal),
            Side::Buy => marginal.cmp(&quote.limit),
        };
        match distance {
            Ordering::Less => {
                left -= i128::from(quote.quantity.0);
                fills.push((quote.key.clone(), quote.quantity));
            }
            Ordering::Equal => at_margin.push((quote.key.clone(), quote.quantity)),
            Ordering::Greater => {}
        }
    }
    let left = i64::try_from(left).expect("better quotes hold less than the volume");
    let shared = share(WattHours(left), &at_margin);
    fills.extend(shared.into_iter().filter(|(_, quantity)| quantity.0 > 0));
    // If the quotes were sorted by key, this only merges two sorted runs.
    fills.sort_by(|(one, _), (other, _)| one.cmp(other));
    assert!(
        fills.windows(2).all(|pair| pair[0].0 < pair[1].0),
        "a key stands once on its side"
    );
    fills
}
