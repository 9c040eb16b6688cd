//! Random mutations of bytes.

use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{Rng as _, SeedableRng as _};

/// Mutates bytes deterministically for a seed.
#[derive(Debug, Clone)]
pub struct Mutator(SplitMix64);

/// Boundary values that tend to break parsers: 0, 1 and the limits of each integer width.
const EDGES: [u64; 10] = [
    0,
    1,
    0x7f,
    0xff,
    0xffff,
    u32::MAX as u64,
    1 << 40,
    i64::MAX as u64,
    i64::MIN as u64,
    u64::MAX,
];

impl Mutator {
    /// A mutator for a seed.
    pub fn new(seed: u64) -> Mutator {
        Mutator(SplitMix64::seed_from_u64(seed))
    }

    /// A number below `end`, or 0 if `end` is 0.
    pub fn below(&mut self, end: usize) -> usize {
        (self.0.next_u64() % end.max(1) as u64) as usize
    }

    /// The bytes with one to four changes.
    pub fn change(&mut self, bytes: &[u8]) -> Vec<u8> {
        let mut changed = bytes.to_vec();
        for _ in 0..=self.below(4) {
            self.change_once(&mut changed);
        }
        changed
    }

    fn change_once(&mut self, bytes: &mut Vec<u8>) {
        let at = self.below(bytes.len());
        match self.below(6) {
            0 if !bytes.is_empty() => bytes[at] ^= 1 << self.below(8),
            1 if !bytes.is_empty() => bytes[at] = self.0.next_u64() as u8,
            2 => bytes.truncate(at),
            3 => bytes.insert(at, self.0.next_u64() as u8),
            4 => {
                // Duplicate a slice.
                let end = (at + 1 + self.below(32)).min(bytes.len());
                let part = bytes[at.min(end)..end].to_vec();
                let to = self.below(bytes.len() + 1);
                bytes.splice(to..to, part);
            }
            _ => self.put_edge_at(bytes, at),
        }
    }

    /// Overwrites a random position with a boundary value.
    pub(crate) fn put_edge(&mut self, bytes: &mut [u8]) {
        let at = self.below(bytes.len());
        self.put_edge_at(bytes, at);
    }

    fn put_edge_at(&mut self, bytes: &mut [u8], at: usize) {
        let edge = EDGES[self.below(EDGES.len())].to_le_bytes();
        let width = 1 << self.below(4);
        for (place, byte) in bytes.iter_mut().skip(at).take(width).enumerate() {
            *byte = edge[place];
        }
    }
}
