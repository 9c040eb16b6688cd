//! Prepares the keys that sign repeatedly, in bounded memory.

use wattle_ordered::Map;

use super::{DecodedKey, PublicKey};

/// The cache starts over at this many keys. Each takes 250 bytes.
const KEYS_MAX: usize = 4_096;
/// This many keys get stored powers, of 8 kB each. Further keys are checked without them.
const POWERS_MAX: usize = 1_024;

/// Decoded keys. What is cached changes the time of a check, and never its result.
#[derive(Debug, Clone, Default)]
pub struct KeyCache {
    keys: Map<PublicKey, DecodedKey>,
    with_powers: usize,
}

impl KeyCache {
    /// The key, ready for a check. Its powers cost as much as one check, so they are stored at its
    /// second use.
    pub fn get(&mut self, key: &PublicKey) -> DecodedKey {
        if let Some(known) = self.keys.get_mut(key) {
            if self.with_powers < POWERS_MAX && known.store_powers() {
                self.with_powers += 1;
            }
            return known.clone();
        }

        if self.keys.len() == KEYS_MAX {
            *self = KeyCache::default();
        }
        let decoded = key.decoded();
        self.keys.insert(*key, decoded.clone());
        decoded
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hash::sha256;

    #[test]
    fn keys_and_their_powers_stay_within_the_limits() {
        let key = |number: usize| PublicKey(sha256(&[&number.to_le_bytes()]).0);
        let mut cache = KeyCache::default();
        for number in 0..2 * KEYS_MAX {
            cache.get(&key(number / 2));
        }
        let powers = cache
            .keys
            .values()
            .filter_map(|entry| entry.0.as_ref()?.powers.as_ref());
        assert_eq!(powers.count(), POWERS_MAX);

        cache.get(&key(KEYS_MAX));
        assert_eq!((cache.keys.len(), cache.with_powers), (1, 0));
    }
}
