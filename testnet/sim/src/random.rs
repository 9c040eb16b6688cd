//! Seeded random numbers, with one named stream for each concern.
//!
//! An extra draw in one stream does not shift the others, so a change to the workload leaves a
//! seed's network behavior unchanged.

use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{Rng as _, SeedableRng as _};

/// A stream of numbers: SplitMix64 (Steele, Lea and Flood, 2014).
#[derive(Debug, Clone)]
pub struct Stream(SplitMix64);

impl Stream {
    /// The stream of a seed for one concern.
    pub fn new(seed: u64, concern: &str) -> Stream {
        let mut state = seed ^ 0x5851_f42d_4c95_7f2d;
        for byte in concern.bytes() {
            state = (state ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3);
        }
        let mut stream = Stream(SplitMix64::seed_from_u64(state));
        stream.bits();
        stream
    }

    /// The next 64 bits.
    pub fn bits(&mut self) -> u64 {
        self.0.next_u64()
    }

    /// A number below `end`.
    ///
    /// # Panics
    /// If `end` is 0.
    pub fn below(&mut self, end: u64) -> u64 {
        assert!(end > 0, "there is no number below 0");
        self.bits() % end
    }

    /// A number from `least` to `most`, both included.
    pub fn between(&mut self, least: u64, most: u64) -> u64 {
        least + self.below(most - least + 1)
    }

    /// Returns `true` with a probability of `per_mille` in 1,000.
    pub fn chance(&mut self, per_mille: u64) -> bool {
        self.below(1_000) < per_mille
    }

    /// A number from `least` to `most` with this chance, and otherwise 0. It always draws both.
    pub(crate) fn sometimes(&mut self, per_mille: u64, least: u64, most: u64) -> u64 {
        let value = self.between(least, most);
        if self.chance(per_mille) { value } else { 0 }
    }

    /// One of the items.
    ///
    /// # Panics
    /// If there are none.
    pub fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[usize::try_from(self.below(items.len() as u64)).expect("an index in memory")]
    }

    /// An index, drawn in proportion to the weights. At least one must be positive.
    pub(crate) fn weighted(&mut self, mut weights: impl Iterator<Item = u64> + Clone) -> usize {
        let drawn = self.below(weights.clone().sum());
        let mut sum = 0;
        let index = weights.position(|weight| {
            sum += weight;
            drawn < sum
        });
        index.expect("the draw is below the sum of the weights")
    }

    /// 32 bytes for a key.
    pub fn bytes(&mut self) -> [u8; 32] {
        let mut bytes = [0; 32];
        self.0.fill_bytes(&mut bytes);
        bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn random_streams_are_reproducible_and_differ_by_seed_and_label() {
        let draw = |seed, concern| {
            let mut stream = Stream::new(seed, concern);
            [stream.bits(), stream.bits()]
        };
        assert_eq!(draw(1, "network"), draw(1, "network"));
        assert_ne!(draw(1, "network"), draw(2, "network"));
        assert_ne!(draw(1, "network"), draw(1, "crashes"));
    }

    #[test]
    fn random_values_stay_within_their_bounds() {
        let mut stream = Stream::new(3, "test");
        let draws: Vec<u64> = (0..1_000).map(|_| stream.between(5, 9)).collect();
        assert!((5..=9).all(|value| draws.contains(&value)));
        assert!(draws.iter().all(|value| (5..=9).contains(value)));
        assert!(!stream.chance(0) && stream.chance(1_000));
    }
}
