//! Random call auctions, which the engine must clear as the reference does.

use wattle_fuzz::mutate::Mutator;
use wattle_market::auction::{Quote, clear};
use wattle_market::units::{Price, WattHours};
use wattle_testkit::reference;

/// Prices of a random auction lie on a grid of so many, so that levels have several orders.
const LEVELS: usize = 12;

fn quotes(rng: &mut Mutator) -> Vec<Quote<u32>> {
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
pub(super) fn compare(rng: &mut Mutator) -> Result<(), String> {
    let asks = quotes(rng);
    let bids = quotes(rng);
    let fast = clear(&asks, &bids);
    let slow = reference::auction::clear(&asks, &bids);
    if fast == slow {
        return Ok(());
    }
    Err(format!(
        "an auction differs from the reference: asks {asks:?}, bids {bids:?}, engine {fast:?}, \
         reference {slow:?}"
    ))
}
