//! A slow, literal reference implementation of the call auction. It tries every price, and
//! allocates each level's remainder one watt-hour at a time.

use wattle_ordered::Map;

use wattle_market::auction::{Quote, clear};
use wattle_market::units::{Price, WattHours};

use crate::lab::doctor::SplitMix64;

/// Prices of a random auction lie on a grid of so many, so that levels have several orders.
const LEVELS: usize = 12;

/// Price, volume and what each order gets.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct ReferenceClearing {
    pub(super) price: Option<Price>,
    pub(super) volume: WattHours,
    asks: Map<u32, i64>,
    bids: Map<u32, i64>,
}

/// `Share`: pro rata by quantity, with the rest going to the largest remainders and ties to the
/// smaller key.
fn share(total: i64, orders: &[(u32, i64)]) -> Map<u32, i64> {
    let all: i64 = orders.iter().map(|(_, quantity)| quantity).sum();
    let mut parts: Map<u32, i64> = Map::new();
    let mut remainders = Vec::new();
    for (key, quantity) in orders {
        let product = i128::from(total) * i128::from(*quantity);
        let part = i64::try_from(product / i128::from(all)).expect("a part of an i64");
        parts.insert(*key, part);
        remainders.push((product % i128::from(all), *key));
    }
    let mut left = total - parts.values().sum::<i64>();
    while left > 0 {
        let largest = remainders.iter().map(|(remainder, _)| *remainder).max();
        let of_largest = remainders.iter().filter(|(one, _)| Some(*one) == largest);
        let winner = of_largest
            .map(|(_, key)| *key)
            .min()
            .expect("not all are served");
        remainders.retain(|(_, key)| *key != winner);
        *parts.entry(winner).or_default() += 1;
        left -= 1;
    }
    parts
}

/// Fills one side by levels in the order given.
fn fill(volume: i64, quotes: &[Quote<u32>], limits: &[i64]) -> Map<u32, i64> {
    let mut left = volume;
    let mut filled = Map::new();
    for limit in limits {
        let level: Vec<(u32, i64)> = quotes
            .iter()
            .filter(|quote| quote.limit.0 == *limit && quote.quantity.0 > 0)
            .map(|quote| (quote.key, quote.quantity.0))
            .collect();
        let wanted: i64 = level.iter().map(|(_, quantity)| quantity).sum();
        let given = wanted.min(left);
        if given > 0 {
            filled.extend(share(given, &level));
            left -= given;
        }
    }
    filled.retain(|_, quantity| *quantity > 0);
    filled
}

impl ReferenceClearing {
    /// Keeps the price between the orders that are left, by the text of section 33.
    pub(super) fn clamp(&mut self, asks: &[Quote<u32>], bids: &[Quote<u32>]) {
        let left = |quotes: &[Quote<u32>], fills: &Map<u32, i64>| -> Vec<Price> {
            let is_left = |it: &&Quote<u32>| *fills.get(&it.key).unwrap_or(&0) < it.quantity.0;
            quotes.iter().filter(is_left).map(|it| it.limit).collect()
        };
        self.price = self.price.map(|price| {
            let lowered = left(asks, &self.asks).into_iter().fold(price, Price::min);
            left(bids, &self.bids).into_iter().fold(lowered, Price::max)
        });
    }
}

/// Clears by the text of rules.md, section 6.
pub(super) fn slow(asks: &[Quote<u32>], bids: &[Quote<u32>]) -> ReferenceClearing {
    let mut limits: Vec<i64> = asks.iter().chain(bids).map(|quote| quote.limit.0).collect();
    limits.sort_unstable();
    limits.dedup();
    let sum = |quotes: &[Quote<u32>], takes: &dyn Fn(i64) -> bool| -> i64 {
        let quotes = quotes.iter().filter(|quote| takes(quote.limit.0));
        quotes.map(|quote| quote.quantity.0).sum()
    };
    let matched = limits.iter().map(|price| {
        let supply = sum(asks, &|limit| limit <= *price);
        supply.min(sum(bids, &|limit| limit >= *price))
    });
    let volume = matched.max().unwrap_or(0);
    let asked = fill(volume, asks, &limits);
    limits.reverse();
    let bid = fill(volume, bids, &limits);
    let limit = |quotes: &[Quote<u32>], key: &u32| {
        let quote = quotes.iter().find(|quote| quote.key == *key);
        quote.map(|quote| quote.limit.0)
    };
    let dearest = asked.keys().filter_map(|key| limit(asks, key)).max();
    let cheapest = bid.keys().filter_map(|key| limit(bids, key)).min();
    let price = dearest
        .zip(cheapest)
        .map(|(a, b)| Price(a + (b - a).div_euclid(2)));
    ReferenceClearing {
        price,
        volume: WattHours(volume),
        asks: asked,
        bids: bid,
    }
}

fn quotes(rng: &mut SplitMix64) -> Vec<Quote<u32>> {
    let count = rng.below(12);
    let keys = 1u32..;
    let mut quotes: Vec<Quote<u32>> = keys
        .take(count)
        .map(|key| {
            let great = rng.below(3) == 0;
            let quantity = rng.below(if great { 25_000 } else { 8 });
            Quote {
                key,
                quantity: WattHours(quantity as i64),
                limit: Price((rng.below(LEVELS) * 50_001) as i64),
            }
        })
        .collect();
    // The result must not depend on the order of the quotes.
    if !quotes.is_empty() {
        let turn = rng.below(quotes.len());
        quotes.rotate_left(turn);
    }
    quotes
}

/// Compares the engine with the reference on a random auction.
pub(super) fn compare(rng: &mut SplitMix64) -> Result<(), String> {
    let asks = quotes(rng);
    let bids = quotes(rng);
    let fast = clear(&asks, &bids);
    let of_side = |fills: &[(u32, WattHours)]| {
        let fills = fills.iter().map(|(key, quantity)| (*key, quantity.0));
        fills.collect::<Map<u32, i64>>()
    };
    let fast = ReferenceClearing {
        price: fast.price,
        volume: fast.volume,
        asks: of_side(&fast.asks),
        bids: of_side(&fast.bids),
    };
    let slow = slow(&asks, &bids);
    if fast == slow {
        return Ok(());
    }
    Err(format!(
        "an auction differs from the reference: asks {asks:?}, bids {bids:?}, engine {fast:?}, \
         reference {slow:?}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reference_model_allocates_by_largest_remainder() {
        let shared = share(8, &[(1, 5), (2, 3), (3, 7)]);
        assert_eq!(shared, Map::from([(1, 3), (2, 1), (3, 4)]));
        let tied = share(1, &[(2, 5), (1, 5)]);
        assert_eq!(tied, Map::from([(1, 1), (2, 0)]));
    }
}
