//! An ordered map keyed by metering point.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Index;
use std::slice;

use bincode::de::{BorrowDecoder, Decoder};
use bincode::enc::Encoder;
use bincode::error::{DecodeError, EncodeError};
use bincode::{BorrowDecode, Decode, Encode};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::point::PointId;

/// A map from points to values, stored as a sorted vector.
///
/// Settlement iterates over all points many times. Maps with the same keys give each point the same
/// index, which avoids lookups. The bincode and serde encodings match a [`BTreeMap`]'s.
#[derive(Clone, PartialEq, Eq)]
pub struct Points<V> {
    /// Ascending, each point once.
    rows: Vec<(PointId, V)>,
}

impl<V> Points<V> {
    /// Creates an empty map.
    pub const fn new() -> Points<V> {
        Points { rows: Vec::new() }
    }

    /// Creates an empty map with capacity for `count` points.
    pub fn with_capacity(count: usize) -> Points<V> {
        Points {
            rows: Vec::with_capacity(count),
        }
    }

    /// How many points there are.
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Whether there is no point.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    fn find(&self, point: PointId) -> Result<usize, usize> {
        self.rows.binary_search_by_key(&point, |(at, _)| *at)
    }

    /// The index of a point. The hint `near` is tried first and then advanced past the result, so
    /// looking up consecutive points takes one comparison each.
    pub fn place(&self, point: PointId, near: &mut usize) -> Option<usize> {
        let place = match self.rows.get(*near) {
            Some((at, _)) if *at == point => *near,
            _ => self.find(point).ok()?,
        };
        *near = place + 1;
        Some(place)
    }

    /// The value of a point.
    pub fn get(&self, point: &PointId) -> Option<&V> {
        let place = self.find(*point).ok()?;
        Some(&self.rows[place].1)
    }

    /// A mutable reference to a point's value.
    pub fn get_mut(&mut self, point: &PointId) -> Option<&mut V> {
        let place = self.find(*point).ok()?;
        Some(&mut self.rows[place].1)
    }

    /// The value at an index.
    ///
    /// # Panics
    /// If the index is out of bounds.
    pub fn at(&self, place: usize) -> &V {
        &self.rows[place].1
    }

    /// A mutable reference to the value at an index.
    ///
    /// # Panics
    /// If the index is out of bounds.
    pub fn at_mut(&mut self, place: usize) -> &mut V {
        &mut self.rows[place].1
    }

    /// Sets a point's value and returns the old one. Inserting in ascending order shifts no rows.
    pub fn insert(&mut self, point: PointId, value: V) -> Option<V> {
        if self.rows.last().is_none_or(|(last, _)| *last < point) {
            self.rows.push((point, value));
            return None;
        }
        match self.find(point) {
            Ok(place) => Some(std::mem::replace(&mut self.rows[place].1, value)),
            Err(place) => {
                self.rows.insert(place, (point, value));
                None
            }
        }
    }

    /// Maps each value, keeping the keys.
    pub fn map<W>(&self, mut value: impl FnMut(&V) -> W) -> Points<W> {
        let rows = self.rows.iter();
        Points {
            rows: rows.map(|(point, of)| (*point, value(of))).collect(),
        }
    }

    /// Points and values in order.
    pub fn iter(&self) -> Iter<'_, V> {
        fn split<V>((point, value): &(PointId, V)) -> (&PointId, &V) {
            (point, value)
        }
        self.rows.iter().map(split)
    }

    /// Points and mutable values, in point order.
    pub fn iter_mut(&mut self) -> IterMut<'_, V> {
        fn split<V>((point, value): &mut (PointId, V)) -> (&PointId, &mut V) {
            (point, value)
        }
        self.rows.iter_mut().map(split)
    }

    /// The points in order.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &PointId> + ExactSizeIterator + Clone {
        self.rows.iter().map(|(point, _)| point)
    }

    /// The values in the order of their points.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + ExactSizeIterator + Clone {
        self.rows.iter().map(|(_, value)| value)
    }

    /// Mutable values, in point order.
    pub fn values_mut(&mut self) -> impl DoubleEndedIterator<Item = &mut V> + ExactSizeIterator {
        self.rows.iter_mut().map(|(_, value)| value)
    }
}

/// Points and values in order.
pub type Iter<'a, V> =
    std::iter::Map<slice::Iter<'a, (PointId, V)>, fn(&'a (PointId, V)) -> (&'a PointId, &'a V)>;
/// An iterator over points and mutable values, in point order.
pub type IterMut<'a, V> = std::iter::Map<
    slice::IterMut<'a, (PointId, V)>,
    fn(&'a mut (PointId, V)) -> (&'a PointId, &'a mut V),
>;

impl<V> Default for Points<V> {
    fn default() -> Points<V> {
        Points::new()
    }
}

impl<V: fmt::Debug> fmt::Debug for Points<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<V> Index<&PointId> for Points<V> {
    type Output = V;

    /// # Panics
    /// If there is no value for the point.
    fn index(&self, point: &PointId) -> &V {
        self.get(point).expect("there is a value for the point")
    }
}

impl<V> FromIterator<(PointId, V)> for Points<V> {
    /// Accepts rows in any order. If a point is repeated, its last value wins.
    fn from_iter<I: IntoIterator<Item = (PointId, V)>>(rows: I) -> Points<V> {
        let mut rows: Vec<(PointId, V)> = rows.into_iter().collect();
        if rows.windows(2).all(|pair| pair[0].0 < pair[1].0) {
            return Points { rows };
        }
        // The sort is stable and deduplication keeps the first value, so reverse to keep the last.
        rows.reverse();
        rows.sort_by_key(|(point, _)| *point);
        rows.dedup_by_key(|(point, _)| *point);
        Points { rows }
    }
}

impl<V, const N: usize> From<[(PointId, V); N]> for Points<V> {
    fn from(rows: [(PointId, V); N]) -> Points<V> {
        rows.into_iter().collect()
    }
}

impl<V> IntoIterator for Points<V> {
    type Item = (PointId, V);
    type IntoIter = std::vec::IntoIter<(PointId, V)>;

    fn into_iter(self) -> Self::IntoIter {
        self.rows.into_iter()
    }
}

impl<'a, V> IntoIterator for &'a Points<V> {
    type Item = (&'a PointId, &'a V);
    type IntoIter = Iter<'a, V>;

    fn into_iter(self) -> Iter<'a, V> {
        self.iter()
    }
}

impl<'a, V> IntoIterator for &'a mut Points<V> {
    type Item = (&'a PointId, &'a mut V);
    type IntoIter = IterMut<'a, V>;

    fn into_iter(self) -> IterMut<'a, V> {
        self.iter_mut()
    }
}

impl<V: Encode> Encode for Points<V> {
    fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
        self.rows.encode(encoder)
    }
}

impl<C, V: Decode<C>> Decode<C> for Points<V> {
    fn decode<D: Decoder<Context = C>>(decoder: &mut D) -> Result<Self, DecodeError> {
        let rows: Vec<(PointId, V)> = Decode::decode(decoder)?;
        Ok(rows.into_iter().collect())
    }
}

impl<'de, C, V: Decode<C>> BorrowDecode<'de, C> for Points<V> {
    fn borrow_decode<D: BorrowDecoder<'de, Context = C>>(
        decoder: &mut D,
    ) -> Result<Self, DecodeError> {
        Decode::decode(decoder)
    }
}

impl<V: Serialize> Serialize for Points<V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self)
    }
}

impl<'de, V: Deserialize<'de>> Deserialize<'de> for Points<V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let rows: BTreeMap<PointId, V> = Deserialize::deserialize(deserializer)?;
        Ok(rows.into_iter().collect())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    type Steps = Vec<(u32, Option<i64>)>;

    fn steps() -> impl Strategy<Value = Steps> {
        prop::collection::vec(
            (0u32..40, prop::option::weighted(0.8, any::<i64>())),
            0..120,
        )
    }

    /// Applies the steps to both map types, checking that they agree.
    fn build_both_maps(
        steps: &Steps,
    ) -> Result<(Points<i64>, BTreeMap<PointId, i64>), TestCaseError> {
        let mut points = Points::new();
        let mut map = BTreeMap::new();
        for (point, value) in steps {
            let point = PointId(*point);
            if let Some(value) = value {
                prop_assert_eq!(points.insert(point, *value), map.insert(point, *value));
            }
        }
        Ok((points, map))
    }

    proptest! {
        #[test]
        fn point_map_behaves_like_a_btree_map(
            steps in steps(),
            wanted in 0u32..45,
            near in 0..50usize,
        ) {
            let (mut points, mut map) = build_both_maps(&steps)?;
            prop_assert!(points.iter().eq(&map));
            prop_assert!(points.keys().eq(map.keys()) && points.values().eq(map.values()));
            prop_assert_eq!((points.len(), points.is_empty()), (map.len(), map.is_empty()));
            let wanted = PointId(wanted);
            prop_assert_eq!(points.get(&wanted), map.get(&wanted));
            let mut behind = near;
            let place = map.keys().position(|point| *point == wanted);
            prop_assert_eq!(points.place(wanted, &mut behind), place);
            prop_assert_eq!(behind, place.map_or(near, |place| place + 1));
            if let Some(value) = points.get_mut(&wanted) {
                *value ^= 1;
                map.entry(wanted).and_modify(|value| *value ^= 1);
            }
            for (place, (_, value)) in map.iter_mut().enumerate() {
                *value ^= 2;
                *points.at_mut(place) ^= 2;
                prop_assert_eq!(points.at(place), value);
            }
            let thirds: Vec<i64> = map.values().map(|value| value / 3).collect();
            prop_assert!(points.map(|value| value / 3).values().eq(&thirds));
            prop_assert!(points.into_iter().eq(map));
        }

        #[test]
        fn point_map_collected_from_unsorted_rows_matches_a_btree_map(rows in steps()) {
            let row = |(point, value): &(u32, Option<i64>)| Some((PointId(*point), (*value)?));
            let rows = || rows.iter().filter_map(row);
            let map: BTreeMap<PointId, i64> = rows().collect();
            prop_assert!(rows().collect::<Points<i64>>().into_iter().eq(map));
        }

        #[test]
        fn point_map_has_the_same_bincode_and_json_as_a_btree_map(steps in steps()) {
            let (points, map) = build_both_maps(&steps)?;
            let config = bincode::config::legacy();
            let bytes = bincode::encode_to_vec(&points, config).unwrap();
            prop_assert_eq!(&bytes, &bincode::encode_to_vec(&map, config).unwrap());
            let read: (Points<i64>, usize) = bincode::decode_from_slice(&bytes, config).unwrap();
            prop_assert_eq!(&read.0, &points);
            let text = serde_json::to_string(&points).unwrap();
            prop_assert_eq!(&text, &serde_json::to_string(&map).unwrap());
            prop_assert_eq!(serde_json::from_str::<Points<i64>>(&text).unwrap(), points);
        }
    }
}
