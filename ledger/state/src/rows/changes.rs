//! Tracks which keys of a table have changed since the state root was last computed.

use wattle_ordered::sort_once;

/// Below this many keys, deduplication waits until `take`.
const UNSORTED_MAX: usize = 1_024;

/// Keys of changed rows.
///
/// Keys are appended, possibly with duplicates, and are sorted and deduplicated only in `take` or
/// when the list has doubled. A long list thus stays within twice the number of changed rows.
#[derive(Debug, Clone)]
pub(crate) struct Changes<K> {
    keys: Vec<K>,
    /// The length that triggers the next deduplication.
    sort_at: usize,
}

impl<K: Ord + Clone> Changes<K> {
    /// No row has changed.
    pub(crate) const fn none() -> Changes<K> {
        Changes {
            keys: Vec::new(),
            sort_at: UNSORTED_MAX,
        }
    }

    /// Records the key of a changed row.
    pub(crate) fn note(&mut self, key: &K) {
        let keys = &mut self.keys;
        // Consecutive writes to the same row are common.
        if keys.last() == Some(key) {
            return;
        }
        keys.push(key.clone());
        if keys.len() >= self.sort_at {
            sort_once(keys);
            self.sort_at = UNSORTED_MAX.max(2 * keys.len());
        }
    }

    /// Returns the sorted, distinct keys and clears the list.
    pub(crate) fn take(&mut self) -> Vec<K> {
        let mut keys = std::mem::replace(self, Changes::none()).keys;
        sort_once(&mut keys);
        keys
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    proptest! {
        #[test]
        fn changed_keys_are_returned_sorted_and_deduplicated(
            rounds in prop::collection::vec(
                (1u32..3_000, prop::collection::vec(any::<u32>(), 0..5_000)),
                1..4,
            ),
        ) {
            let mut changes = Changes::none();
            for (distinct, keys) in rounds {
                let keys: Vec<u32> = keys.into_iter().map(|key| key % distinct).collect();
                for key in &keys {
                    changes.note(key);
                    let kept = changes.keys.len();
                    prop_assert!(kept < UNSORTED_MAX.max(2 * distinct as usize + 1));
                }
                let expected: BTreeSet<u32> = keys.into_iter().collect();
                let taken = changes.take();
                prop_assert_eq!(taken, expected.into_iter().collect::<Vec<u32>>());
            }
        }
    }
}
