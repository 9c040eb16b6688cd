//! How many cases a campaign of seeded tests takes.
//!
//! A campaign takes a few of its seeds by default, so that the tests are quick to run by hand.
//! `.ci/run` sets `WATTLE_CAMPAIGNS=full`, which takes them all.

use std::ops::Range;

/// Whether campaigns take all their cases. Only then can a test expect every rare case to occur.
pub fn is_full() -> bool {
    std::env::var_os("WATTLE_CAMPAIGNS").is_some_and(|it| it == "full")
}

/// All of `seeds` in a full campaign, and otherwise the first fifth, rounded up.
pub fn seeds(seeds: Range<u64>) -> Range<u64> {
    let count = seeds.end - seeds.start;
    seeds.start..seeds.start + if is_full() { count } else { count.div_ceil(5) }
}

/// `count` in a full campaign, and otherwise a fifth of it, rounded up.
pub fn cases(count: u32) -> u32 {
    if is_full() { count } else { count.div_ceil(5) }
}
