//! The map: sorted pieces of memory, one after the other.

use crate::entry::Entry;
use crate::finger::Finger;
use crate::iter::{IntoIter, Iter, IterMut};
use std::borrow::Borrow;
use std::cmp::Ordering;
use std::fmt;
use std::ops::{Bound, Index, RangeBounds};

/// A piece is about this long, so that one row is put in or taken out without moving much.
const PIECE_BYTES: usize = 4_096;
/// The rows that a lookup compares from the previous result on, before it searches the whole map.
const FINGER_REACH: usize = 4;

/// An ordered map: its interface is that of the standard `BTreeMap`, as far as it goes.
#[derive(Clone)]
pub struct Map<K, V> {
    /// Ascending; none is empty.
    pieces: Vec<Vec<(K, V)>>,
    count: usize,
    /// A map gets one when it grows beyond `FINGER_REACH` rows.
    finger: Option<Finger>,
}

/// The place of a row, or the one that it would have: its piece, and where in it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Place {
    piece: usize,
    row: usize,
    is_there: bool,
}

impl<K, V> Map<K, V> {
    /// The most rows of a piece.
    const ROOM: usize = match PIECE_BYTES.checked_div(size_of::<(K, V)>()) {
        Some(fit) if fit < 16 => 16,
        Some(fit) if fit < 128 => fit,
        _ => 128,
    };

    /// Without a row.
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

    /// Takes all rows out.
    pub fn clear(&mut self) {
        self.pieces.clear();
        self.count = 0;
    }

    /// All rows in the order of their keys.
    pub fn iter(&self) -> Iter<'_, K, V> {
        Iter::of(&self.pieces)
    }

    /// All rows in the order of their keys, with values to be changed.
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

    /// All values in the order of their keys, to be changed.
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

    /// Takes the row with the least key out.
    pub fn pop_first(&mut self) -> Option<(K, V)> {
        let first = Place {
            piece: 0,
            row: 0,
            is_there: true,
        };
        (!self.is_empty()).then(|| self.take(first))
    }

    /// Takes the row with the greatest key out.
    pub fn pop_last(&mut self) -> Option<(K, V)> {
        let piece = self.pieces.len().checked_sub(1)?;
        let row = self.pieces[piece].len() - 1;
        let is_there = true;
        Some(self.take(Place {
            piece,
            row,
            is_there,
        }))
    }

    /// Keeps the rows that a rule says.
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        for piece in &mut self.pieces {
            piece.retain_mut(|(key, value)| keep(key, value));
        }
        self.pieces.retain(|piece| !piece.is_empty());
        self.count = self.pieces.iter().map(Vec::len).sum();
    }

    pub(crate) fn row_mut(&mut self, place: Place) -> &mut V {
        &mut self.pieces[place.piece][place.row].1
    }

    /// Takes a row out that is there.
    pub(crate) fn take(&mut self, Place { piece, row, .. }: Place) -> (K, V) {
        let taken = self.pieces[piece].remove(row);
        self.count -= 1;
        let left = self.pieces[piece].len();
        if left == 0 {
            self.pieces.remove(piece);
        } else if left < Self::ROOM / 4 {
            self.join(piece);
        }
        taken
    }

    /// Puts a small piece together with its neighbor, if the two stay well below their room.
    fn join(&mut self, piece: usize) {
        let next = piece + 1;
        let both = self.pieces.get(next).map(|next| next.len());
        if both.is_some_and(|next| next < Self::ROOM / 4) {
            let mut next = self.pieces.remove(next);
            self.pieces[piece].append(&mut next);
        }
    }

    /// Puts a row at a place where none is; where it lies then.
    pub(crate) fn put(&mut self, place: Place, key: K, value: V) -> Place {
        let Place {
            mut piece, mut row, ..
        } = place;
        self.count += 1;
        if self.count > FINGER_REACH {
            self.finger.get_or_insert_default();
        }
        match self.pieces.get_mut(piece) {
            None => self.pieces.push(Vec::new()),
            Some(rows) if rows.len() < Self::ROOM => {}
            // Rows that come in order fill their pieces.
            Some(_) if row == Self::ROOM => {
                (piece, row) = (piece + 1, 0);
                self.pieces.insert(piece, Vec::new());
            }
            Some(rows) => {
                let half = Self::ROOM / 2;
                let upper = rows.split_off(half);
                self.pieces.insert(piece + 1, upper);
                if row > half {
                    (piece, row) = (piece + 1, row - half);
                }
            }
        }
        self.pieces[piece].insert(row, (key, value));
        Place {
            piece,
            row,
            is_there: true,
        }
    }
}

/// The first of so many places of which something does not hold that holds of all before it.
fn first_that_is_not(count: usize, holds: impl Fn(usize) -> bool) -> usize {
    let (mut from, mut until) = (0, count);
    while from < until {
        let middle = from + (until - from) / 2;
        match holds(middle) {
            true => from = middle + 1,
            false => until = middle,
        }
    }
    from
}

impl Place {
    pub(crate) const fn is_there(self) -> bool {
        self.is_there
    }
}

impl<K: Ord, V> Map<K, V> {
    /// Where the first row is whose key is not before this one.
    pub(crate) fn find<Q: Ord + ?Sized>(&self, key: &Q) -> Place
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
    fn find_near<Q: Ord + ?Sized>(&self, finger: &Finger, key: &Q) -> Option<Place>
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
                return (is_there || row > start).then_some(Place {
                    piece,
                    row,
                    is_there,
                });
            }
        }
        None
    }

    fn search<Q: Ord + ?Sized>(&self, key: &Q) -> Place
    where
        K: Borrow<Q>,
    {
        let ends_before = |piece: usize| {
            let last = self.pieces[piece].last();
            last.is_some_and(|(last, _)| last.borrow() < key)
        };
        let piece = first_that_is_not(self.pieces.len().saturating_sub(1), ends_before);
        let Some(rows) = self.pieces.get(piece) else {
            return Place {
                piece,
                row: 0,
                is_there: false,
            };
        };
        let row = first_that_is_not(rows.len(), |row| rows[row].0.borrow() < key);
        let is_there = rows.get(row).is_some_and(|row| row.0.borrow() == key);
        Place {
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
        let Place {
            piece,
            row,
            is_there,
        } = self.find(key);
        is_there.then(|| &self.pieces[piece][row].1)
    }

    /// The value of a key, to be changed.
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

    /// Sets the value of a key; gives the one that it had.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        let place = self.find(&key);
        if place.is_there {
            return Some(std::mem::replace(self.row_mut(place), value));
        }
        self.put(place, key, value);
        None
    }

    /// Takes a key's row out; gives its value.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let place = self.find(key);
        place.is_there.then(|| self.take(place).1)
    }

    /// The place of a key, for one search whatever is then done there.
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        let place = self.find(&key);
        Entry::new(self, key, place)
    }

    /// The row with the greatest key that is not above `key`.
    pub fn floor(&self, key: &K) -> Option<(&K, &V)> {
        let (key, value) = match self.beside(key, true) {
            (piece, 0) => self.pieces[piece.checked_sub(1)?].last()?,
            (piece, row) => &self.pieces[piece][row - 1],
        };
        Some((key, value))
    }

    /// Takes the rows from a key on out.
    pub fn split_off(&mut self, key: &K) -> Map<K, V> {
        let Place { piece, row, .. } = self.find(key);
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

    /// The rows of a range of keys, in order; none where it ends before it begins.
    pub fn range(&self, range: impl RangeBounds<K>) -> Iter<'_, K, V> {
        let (from, until) = (self.from(&range), self.until(&range));
        Iter::between(&self.pieces, from, until)
    }

    /// The rows of a range of keys, in order, with values to be changed.
    pub fn range_mut(&mut self, range: impl RangeBounds<K>) -> IterMut<'_, K, V> {
        let (from, until) = (self.from(&range), self.until(&range));
        IterMut::between(&mut self.pieces, from, until)
    }

    /// Where a range begins.
    fn from(&self, range: &impl RangeBounds<K>) -> (usize, usize) {
        match range.start_bound() {
            Bound::Unbounded => (0, 0),
            Bound::Included(key) => self.beside(key, false),
            Bound::Excluded(key) => self.beside(key, true),
        }
    }

    /// The first place behind a range.
    fn until(&self, range: &impl RangeBounds<K>) -> (usize, usize) {
        match range.end_bound() {
            Bound::Unbounded => (self.pieces.len(), 0),
            Bound::Included(key) => self.beside(key, true),
            Bound::Excluded(key) => self.beside(key, false),
        }
    }

    /// The place of a key, or the one behind its row.
    fn beside(&self, key: &K, behind: bool) -> (usize, usize) {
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

/// The rows decide, however they lie.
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
