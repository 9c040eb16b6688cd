//! The set: a map's keys.

use crate::map::Map;
use std::borrow::Borrow;
use std::fmt;
use std::ops::RangeBounds;

/// An ordered set with a subset of the standard `BTreeSet`'s interface.
#[derive(Clone, PartialEq, Eq)]
pub struct Set<K> {
    rows: Map<K, ()>,
}

impl<K> Set<K> {
    /// Creates an empty set.
    pub const fn new() -> Set<K> {
        Set { rows: Map::new() }
    }

    /// How many members there are.
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Whether there is no member.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Removes all members.
    pub fn clear(&mut self) {
        self.rows.clear();
    }

    /// All members in order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &K> + Clone {
        self.rows.keys()
    }

    /// The least member.
    pub fn first(&self) -> Option<&K> {
        self.rows.first_key_value().map(|(key, ())| key)
    }

    /// Removes and returns the least member.
    pub fn pop_first(&mut self) -> Option<K> {
        self.rows.pop_first().map(|(key, ())| key)
    }

    /// Keeps only the members for which `keep` returns true.
    pub fn retain(&mut self, mut keep: impl FnMut(&K) -> bool) {
        self.rows.retain(|key, ()| keep(key));
    }
}

impl<K: Ord> Set<K> {
    /// Whether this is a member.
    pub fn contains<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.rows.contains_key(key)
    }

    /// Adds a member, and returns whether it is new.
    pub fn insert(&mut self, key: K) -> bool {
        self.rows.insert(key, ()).is_none()
    }

    /// Removes a member, and returns whether it was present.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.rows.remove(key).is_some()
    }

    /// Whether both have no member in common.
    pub fn is_disjoint(&self, other: &Set<K>) -> bool {
        !self.iter().any(|key| other.contains(key))
    }

    /// The members within a range, in order. An inverted range is empty.
    pub fn range(&self, range: impl RangeBounds<K>) -> impl DoubleEndedIterator<Item = &K> {
        self.rows.range(range).map(|(key, ())| key)
    }
}

impl<K> Default for Set<K> {
    fn default() -> Set<K> {
        Set::new()
    }
}

impl<K: fmt::Debug> fmt::Debug for Set<K> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_set().entries(self.iter()).finish()
    }
}

impl<K: Ord> Extend<K> for Set<K> {
    fn extend<I: IntoIterator<Item = K>>(&mut self, keys: I) {
        for key in keys {
            self.insert(key);
        }
    }
}

impl<K: Ord> FromIterator<K> for Set<K> {
    fn from_iter<I: IntoIterator<Item = K>>(keys: I) -> Set<K> {
        let mut set = Set::new();
        set.extend(keys);
        set
    }
}

impl<K: Ord, const N: usize> From<[K; N]> for Set<K> {
    fn from(keys: [K; N]) -> Set<K> {
        keys.into_iter().collect()
    }
}

/// An owning iterator over a set's members.
type Keys<K> = std::iter::Map<crate::IntoIter<K, ()>, fn((K, ())) -> K>;

impl<K> IntoIterator for Set<K> {
    type Item = K;
    type IntoIter = Keys<K>;

    fn into_iter(self) -> Keys<K> {
        fn key<K>((key, ()): (K, ())) -> K {
            key
        }
        self.rows.into_iter().map(key)
    }
}

/// A borrowing iterator over a set's members.
type KeysIn<'a, K> = std::iter::Map<crate::Iter<'a, K, ()>, fn((&'a K, &'a ())) -> &'a K>;

impl<'a, K> IntoIterator for &'a Set<K> {
    type Item = &'a K;
    type IntoIter = KeysIn<'a, K>;

    fn into_iter(self) -> KeysIn<'a, K> {
        fn key<'a, K>((key, ()): (&'a K, &'a ())) -> &'a K {
            key
        }
        self.rows.iter().map(key)
    }
}

impl<K: serde::Serialize> serde::Serialize for Set<K> {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self)
    }
}
