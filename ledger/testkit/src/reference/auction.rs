//! A call auction that tries every limit as the price, and allocates each level's remainder one
//! watt-hour at a time.

use wattle_market::auction::{Clearing, Quote};
use wattle_market::units::{Price, WattHours};

type Fills = Vec<(u32, WattHours)>;

/// Clears by the text of rules.md, section 6.
pub fn clear(asks: &[Quote<u32>], bids: &[Quote<u32>]) -> Clearing<u32> {
    let mut prices = Vec::from_iter(asks.iter().chain(bids).map(|quote| quote.limit));
    prices.sort_unstable();
    prices.dedup();

    let matched = |price: &Price| {
        let supply = asks.iter().filter(|ask| ask.limit <= *price);
        let demand = bids.iter().filter(|bid| bid.limit >= *price);
        quantity(supply).min(quantity(demand))
    };
    let volume = prices.iter().map(matched).max().unwrap_or(0);
    let sold = fill(volume, asks, prices.iter());
    let bought = fill(volume, bids, prices.iter().rev());

    let sellers = asks.iter().filter(|ask| filled(&sold, ask) > 0);
    let buyers = bids.iter().filter(|bid| filled(&bought, bid) > 0);
    let highest_ask = sellers.map(|ask| ask.limit.0).max();
    let lowest_bid = buyers.map(|bid| bid.limit.0).min();
    let midway = |(ask, bid): (i64, i64)| Price(ask + (bid - ask).div_euclid(2));
    Clearing {
        price: highest_ask.zip(lowest_bid).map(midway),
        volume: WattHours(volume),
        asks: sold,
        bids: bought,
    }
}

/// Keeps the price between the orders that are left, by the text of section 33.
pub fn clamp(clearing: &mut Clearing<u32>, asks: &[Quote<u32>], bids: &[Quote<u32>]) {
    let limits_left = |quotes: &[Quote<u32>], fills: &Fills| {
        let left = quotes
            .iter()
            .filter(|quote| filled(fills, quote) < quote.quantity.0);
        Vec::from_iter(left.map(|quote| quote.limit)).into_iter()
    };
    clearing.price = clearing.price.map(|price| {
        let lowered = limits_left(asks, &clearing.asks).fold(price, Price::min);
        limits_left(bids, &clearing.bids).fold(lowered, Price::max)
    });
}

fn quantity<'a>(quotes: impl Iterator<Item = &'a Quote<u32>>) -> i64 {
    quotes.map(|quote| quote.quantity.0).sum()
}

fn filled(fills: &Fills, quote: &Quote<u32>) -> i64 {
    let own = fills.iter().find(|(key, _)| *key == quote.key);
    own.map_or(0, |(_, quantity)| quantity.0)
}

/// Fills one side level by level, in the order of `prices`.
fn fill<'a>(volume: i64, quotes: &[Quote<u32>], prices: impl Iterator<Item = &'a Price>) -> Fills {
    let mut left = volume;
    let mut fills = Vec::new();
    for price in prices {
        let level = quotes
            .iter()
            .filter(|quote| quote.limit == *price && quote.quantity.0 > 0);
        let level = Vec::from_iter(level.copied());
        let given = quantity(level.iter()).min(left);
        fills.extend(share(given, &level));
        left -= given;
    }
    assert_eq!(left, 0, "a side has less than the volume");

    fills.retain(|(_, quantity)| quantity.0 > 0);
    fills.sort();
    fills
}

/// Shares pro rata. The rest goes to the largest remainders, and a tie to the smaller key.
fn share(total: i64, level: &[Quote<u32>]) -> Fills {
    let sum = i128::from(quantity(level.iter()));
    let mut parts = Vec::from_iter(level.iter().map(|quote| {
        let product = i128::from(total) * i128::from(quote.quantity.0);
        let part = i64::try_from(product / sum).expect("a part is at most the total");
        (quote.key, part, product % sum)
    }));

    let left = total - parts.iter().map(|(_, part, _)| part).sum::<i64>();
    for _ in 0..left {
        let (_, part, remainder) = parts
            .iter_mut()
            .min_by_key(|(key, _, remainder)| (-*remainder, *key))
            .expect("only a level with orders has a rest");
        *part += 1;
        *remainder = -1;
    }
    let shares = parts.into_iter();
    shares
        .map(|(key, part, _)| (key, WattHours(part)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shared(total: i64, orders: &[(u32, i64)]) -> Vec<i64> {
        let level = Vec::from_iter(orders.iter().map(|&(key, quantity)| Quote {
            key,
            quantity: WattHours(quantity),
            limit: Price(0),
        }));
        Vec::from_iter(share(total, &level).iter().map(|(_, part)| part.0))
    }

    #[test]
    fn reference_model_allocates_by_largest_remainder() {
        assert_eq!(shared(8, &[(1, 5), (2, 3), (3, 7)]), [3, 1, 4]);
        assert_eq!(shared(1, &[(2, 5), (1, 5)]), [0, 1]);
    }
}
