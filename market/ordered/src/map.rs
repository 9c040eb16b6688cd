//! The map, stored as a sequence of sorted vectors called pieces.

use crate::entry::Entry;
use crate::finger::Finger;
use crate::iter::{IntoIter, Iter, IterMut};
use std::borrow::Borrow;
use std::cmp::Ordering;
use std::fmt;
use std::ops::{Bound, Index, RangeBounds};

/// The target size of a piece, small enough that inserting or removing a row moves little data.
const PIECE_BYTES: usize = 4_096;
/// How many rows a lookup scans from the previous result before it falls back to a full search.
const FINGER_REACH: usize = 4;

/// An ordered map with a subset of the standard `BTreeMap`'s interface.
#[derive(Clone)]
pub struct Map<K, V> {
    /// The pieces, in ascending key order. None is empty.
    pieces: Vec<Vec<(K, V)>>,
    count: usize,
    /// The last lookup's position, allocated once the map grows beyond `FINGER_REACH` rows.
    finger: Option<Finger>,
}

/// A row's position, or its insertion point if the key is absent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RowPosition {
    piece: usize,
    row: usize,
    is_there: bool,
}

impl<K, V> Map<K, V> {
    /// The maximum number of rows per piece.
    const PIECE_ROWS_MAX: usize = match PIECE_BYTES.checked_div(size_of::<(K, V)>()) {
        Some(fit) if fit < 16 => 16,
        Some(fit) if fit < 128 => fit,
        _ => 128,
    };

    /// Creates an empty map.
    pub const fn new() -> Map<K, V> {
        Map {
            pieces: Vec::new(),
            count: 0,
            finger: None,
        }
    }

    /// How many rows there are.
    pub fn len(&self) -> usize {
        self.count
    }

    /// Whether there is no row.
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Removes all rows.
    pub fn clear(&mut self) {
        self.pieces.clear();
        self.count = 0;
    }

    /// All rows in the order of their keys.
    pub fn iter(&self) -> Iter<'_, K, V> {
        Iter::of(&self.pieces)
    }

    /// All rows in key order, with mutable values.
    pub fn iter_mut(&mut self) -> IterMut<'_, K, V> {
        IterMut::of(&mut self.pieces)
    }

    /// All keys in order.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + Clone {
        self.iter().map(|(key, _)| key)
    }

    /// All values in the order of their keys.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + Clone {
        self.iter().map(|(_, value)| value)
    }

    /// All values in key order, as mutable references.
    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.iter_mut().map(|(_, value)| value)
    }

    /// All keys in order.
    pub fn into_keys(self) -> impl DoubleEndedIterator<Item = K> {
        self.into_iter().map(|(key, _)| key)
    }

    /// All values in the order of their keys.
    pub fn into_values(self) -> impl DoubleEndedIterator<Item = V> {
        self.into_iter().map(|(_, value)| value)
    }

    /// The row with the least key.
    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        let (key, value) = self.pieces.first()?.first()?;
        Some((key, value))
    }

    /// The row with the greatest key.
    pub fn last_key_value(&self) -> Option<(&K, &V)> {
        let (key, value) = self.pieces.last()?.last()?;
        Some((key, value))
    }

    /// Removes and returns the row with the least key.
    pub fn pop_first(&mut self) -> Option<(K, V)> {
        let first = RowPosition {
            piece: 0,
            row: 0,
            is_there: true,
        };
        (!self.is_empty()).then(|| self.take(first))
    }

    /// Keeps only the rows for which `keep` returns true.
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        for piece in &mut self.pieces {
            piece.retain_mut(|(key, value)| keep(key, value));
        }
        self.pieces.retain(|piece| !piece.is_empty());
        self.count = self.pieces.iter().map(Vec::len).sum();
    }

    pub(crate) fn row_mut(&mut self, position: RowPosition) -> &mut V {
        &mut self.pieces[position.piece][position.row].1
    }

    /// Removes and returns an existing row.
    pub(crate) fn take(&mut self, RowPosition { piece, row, .. }: RowPosition) -> (K, V) {
        let taken = self.pieces[piece].remove(row);
        self.count -= 1;
        let left = self.pieces[piece].len();
        if left == 0 {
            self.pieces.remove(piece);
        } else if left < Self::PIECE_ROWS_MAX / 4 {
            self.join(piece);
        }
        taken
    }

    /// Merges a small piece with the next one, if that is also less than a quarter full.
    fn join(&mut self, piece: usize) {
        let next = piece + 1;
        let both = self.pieces.get(next).map(|next| next.len());
        if both.is_some_and(|next| next < Self::PIECE_ROWS_MAX / 4) {
            let mut next = self.pieces.remove(next);
            self.pieces[piece].append(&mut next);
        }
    }

    /// Inserts a row at a vacant position, and returns its position after any split.
    pub(crate) fn put(&mut self, position: RowPosition, key: K, value: V) -> RowPosition {
        let RowPosition {
            mut piece, mut row, ..
        } = position;
        self.count += 1;
        if self.count > FINGER_REACH {
            self.finger.get_or_insert_default();
        }

        match self.pieces.get_mut(piece) {
            None => self.pieces.push(Vec::new()),
            Some(rows) if rows.len() < Self::PIECE_ROWS_MAX => {}
            // Start a new piece instead of splitting, so that ascending inserts fill their pieces.
            Some(_) if row == Self::PIECE_ROWS_MAX => {
                (piece, row) = (piece + 1, 0);
                self.pieces.insert(piece, Vec::new());
            }
            Some(rows) => {
                let half = Self::PIECE_ROWS_MAX / 2;
                let upper = rows.split_off(half);
                self.pieces.insert(piece + 1, upper);
                if row > half {
                    (piece, row) = (piece + 1, row - half);
                }
            }
        }

        self.pieces[piece].insert(row, (key, value));
        RowPosition {
            piece,
            row,
            is_there: true,
        }
    }
}

/// Binary search for the first index in `0..count` at which `holds` is false, or `count`.
fn partition_point(count: usize, holds: impl Fn(usize) -> bool) -> usize {
    let mut from = 0;
    let mut until = count;
    while from < until {
        let middle = from + (until - from) / 2;
        if holds(middle) {
            from = middle + 1;
        } else {
            until = middle;
        }
    }
    from
}

impl RowPosition {
    pub(crate) const fn is_there(self) -> bool {
        self.is_there
    }
}

impl<K: Ord, V> Map<K, V> {
    /// The position of the first row whose key is not less than `key`.
    pub(crate) fn find<Q: Ord + ?Sized>(&self, key: &Q) -> RowPosition
    where
        K: Borrow<Q>,
    {
        let Some(finger) = &self.finger else {
            return self.search(key);
        };
        let place = self
            .find_near(finger, key)
            .unwrap_or_else(|| self.search(key));
        let row = place.row.saturating_sub((!place.is_there).into());
        finger.set(place.piece, row);
        place
    }

    /// The same result as `search`, if the rows at the finger determine it.
    fn find_near<Q: Ord + ?Sized>(&self, finger: &Finger, key: &Q) -> Option<RowPosition>
    where
        K: Borrow<Q>,
    {
        let (piece, start) = finger.get();
        let rows = self.pieces.get(piece)?;
        for row in start..start + FINGER_REACH {
            let order = match rows.get(row) {
                Some((other, _)) => other.borrow().cmp(key),
                None if piece + 1 == self.pieces.len() => Ordering::Greater,
                None => return None,
            };
            if order.is_ge() {
                let is_there = order.is_eq();
                // A missing key belongs here only if the previous row is known to be smaller.
                return (is_there || row > start).then_some(RowPosition {
                    piece,
                    row,
                    is_there,
                });
            }
        }
        None
    }

    fn search<Q: Ord + ?Sized>(&self, key: &Q) -> RowPosition
    where
        K: Borrow<Q>,
    {
        let ends_before = |piece: usize| {
            let last = self.pieces[piece].last();
            last.is_some_and(|(last, _)| last.borrow() < key)
        };
        let piece = partition_point(self.pieces.len().saturating_sub(1), ends_before);
        let Some(rows) = self.pieces.get(piece) else {
            return RowPosition {
                piece,
                row: 0,
                is_there: false,
            };
        };
        let row = partition_point(rows.len(), |row| rows[row].0.borrow() < key);
        let is_there = rows.get(row).is_some_and(|row| row.0.borrow() == key);
        RowPosition {
            piece,
            row,
            is_there,
        }
    }

    /// The value of a key.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        let RowPosition {
            piece,
            row,
            is_there,
        } = self.find(key);
        is_there.then(|| &self.pieces[piece][row].1)
    }

    /// A mutable reference to the value of a key.
    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let place = self.find(key);
        place.is_there.then(|| self.row_mut(place))
    }

    /// Whether a key has a row.
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.find(key).is_there
    }

    /// Sets the value of a key, and returns the previous value.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        let place = self.find(&key);
        if place.is_there {
            return Some(std::mem::replace(self.row_mut(place), value));
        }
        self.put(place, key, value);
        None
    }

    /// Removes a key and returns its value.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let place = self.find(key);
        place.is_there.then(|| self.take(place).1)
    }

    /// The entry of a key, for reading or inserting with a single search.
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        let place = self.find(&key);
        Entry::new(self, key, place)
    }

    /// The row with the greatest key that is not above `key`.
    pub fn floor(&self, key: &K) -> Option<(&K, &V)> {
        let (key, value) = match self.bound_position(key, true) {
            (piece, 0) => self.pieces[piece.checked_sub(1)?].last()?,
            (piece, row) => &self.pieces[piece][row - 1],
        };
        Some((key, value))
    }

    /// Removes and returns the rows whose keys are at least `key`.
    pub fn split_off(&mut self, key: &K) -> Map<K, V> {
        let RowPosition { piece, row, .. } = self.find(key);
        let mut pieces = self.pieces.split_off((piece + 1).min(self.pieces.len()));
        if let Some(rows) = self.pieces.get_mut(piece).map(|rows| rows.split_off(row)) {
            pieces.insert(0, rows);
        }
        for side in [&mut self.pieces, &mut pieces] {
            side.retain(|piece| !piece.is_empty());
        }
        let count = pieces.iter().map(Vec::len).sum();
        self.count -= count;
        Map {
            pieces,
            count,
            finger: self.finger.clone(),
        }
    }

    /// The rows in a range of keys, in order. An inverted range is empty.
    pub fn range(&self, range: impl RangeBounds<K>) -> Iter<'_, K, V> {
        let from = self.from(&range);
        let until = self.until(&range);
        Iter::between(&self.pieces, from, until)
    }

    /// The rows in a range of keys, in order, with mutable values.
    pub fn range_mut(&mut self, range: impl RangeBounds<K>) -> IterMut<'_, K, V> {
        let from = self.from(&range);
        let until = self.until(&range);
        IterMut::between(&mut self.pieces, from, until)
    }

    /// Where a range begins.
    fn from(&self, range: &impl RangeBounds<K>) -> (usize, usize) {
        match range.start_bound() {
            Bound::Unbounded => (0, 0),
            Bound::Included(key) => self.bound_position(key, false),
            Bound::Excluded(key) => self.bound_position(key, true),
        }
    }

    /// The first position after a range.
    fn until(&self, range: &impl RangeBounds<K>) -> (usize, usize) {
        match range.end_bound() {
            Bound::Unbounded => (self.pieces.len(), 0),
            Bound::Included(key) => self.bound_position(key, true),
            Bound::Excluded(key) => self.bound_position(key, false),
        }
    }

    /// The position of a key or, if `behind` is set and the key exists, the position after it.
    fn bound_position(&self, key: &K, behind: bool) -> (usize, usize) {
        let place = self.find(key);
        (
            place.piece,
            place.row + usize::from(behind && place.is_there),
        )
    }
}

impl<K, V> Default for Map<K, V> {
    fn default() -> Map<K, V> {
        Map::new()
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for Map<K, V> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_map().entries(self.iter()).finish()
    }
}

/// Compares the rows, regardless of how they are divided into pieces.
impl<K: PartialEq, V: PartialEq> PartialEq for Map<K, V> {
    fn eq(&self, other: &Map<K, V>) -> bool {
        self.count == other.count && self.iter().eq(other.iter())
    }
}

impl<K: Eq, V: Eq> Eq for Map<K, V> {}

impl<K: Ord + Borrow<Q>, Q: Ord + ?Sized, V> Index<&Q> for Map<K, V> {
    type Output = V;

    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("the key has a row")
    }
}

impl<K: Ord, V> Extend<(K, V)> for Map<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, rows: I) {
        for (key, value) in rows {
            self.insert(key, value);
        }
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for Map<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(rows: I) -> Map<K, V> {
        let mut map = Map::new();
        map.extend(rows);
        map
    }
}

impl<K: Ord, V, const N: usize> From<[(K, V); N]> for Map<K, V> {
    fn from(rows: [(K, V); N]) -> Map<K, V> {
        rows.into_iter().collect()
    }
}

impl<K, V> IntoIterator for Map<K, V> {
    type Item = (K, V);
    type IntoIter = IntoIter<K, V>;

    fn into_iter(self) -> IntoIter<K, V> {
        IntoIter::of(self.pieces)
    }
}

impl<'a, K, V> IntoIterator for &'a Map<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V>;

    fn into_iter(self) -> Iter<'a, K, V> {
        self.iter()
    }
}

impl<'a, K, V> IntoIterator for &'a mut Map<K, V> {
    type Item = (&'a K, &'a mut V);
    type IntoIter = IterMut<'a, K, V>;

    fn into_iter(self) -> IterMut<'a, K, V> {
        self.iter_mut()
    }
}

impl<K: serde::Serialize, V: serde::Serialize> serde::Serialize for Map<K, V> {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self)
    }
}

impl<'de, K, V> serde::Deserialize<'de> for Map<K, V>
where
    K: Ord + serde::Deserialize<'de>,
    V: serde::Deserialize<'de>,
{
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Map<K, V>, D::Error> {
        let rows = std::collections::BTreeMap::deserialize(deserializer)?;
        Ok(rows.into_iter().collect())
    }
}
