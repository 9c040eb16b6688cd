//! Checks that `Map` and `Set` behave like the standard library's B-tree collections.
#![allow(clippy::unwrap_used)] // A failed unwrap in a test is its failure.

use proptest::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use wattle_ordered::{Map, Set, sort_once};

/// Large rows have small pieces, so that few rows already fill several.
type Value = [u64; 40];

fn value(number: u16) -> Value {
    [number.into(); 40]
}

#[derive(Debug, Clone)]
enum Step {
    Insert(u16, u16),
    Ascending(u16),
    Remove(u16),
    Change(u16),
    Retain(u16),
    PopFirst,
    /// Looks up nearby keys, starting from the position that the previous step left.
    Walk(u16, Vec<i16>),
}

fn step() -> impl Strategy<Value = Step> {
    let key = 0u16..400;
    prop_oneof![
        8 => (key.clone(), any::<u16>()).prop_map(|(key, value)| Step::Insert(key, value)),
        2 => (1u16..60).prop_map(Step::Ascending),
        6 => key.clone().prop_map(Step::Remove),
        4 => (key.clone(), prop::collection::vec(-2i16..6, 1..40))
            .prop_map(|(key, strides)| Step::Walk(key, strides)),
        2 => key.prop_map(Step::Change),
        1 => (2u16..5).prop_map(Step::Retain),
        1 => Just(Step::PopFirst),
    ]
}

fn perform(step: Step, map: &mut Map<u16, Value>, like: &mut BTreeMap<u16, Value>) {
    match step {
        Step::Insert(key, number) => {
            assert_eq!(
                map.insert(key, value(number)),
                like.insert(key, value(number))
            );
        }
        Step::Ascending(count) => {
            let after = like.last_key_value().map_or(0, |(key, _)| key + 1);
            let rows = (after..after.saturating_add(count)).map(|key| (key, value(key)));
            map.extend(rows.clone());
            like.extend(rows);
        }
        Step::Remove(key) => assert_eq!(map.remove(&key), like.remove(&key)),
        Step::Change(key) => {
            map.entry(key).or_insert([7; 40])[0] += 1;
            like.entry(key).or_insert([7; 40])[0] += 1;
        }
        Step::Retain(part) => {
            map.retain(|key, _| key % part != 0);
            like.retain(|key, _| key % part != 0);
        }
        Step::Walk(mut key, strides) => {
            for stride in strides {
                assert_eq!(map.floor(&key), like.range(..=key).next_back());
                assert_eq!(map.get(&key), like.get(&key));
                assert_eq!(map.range(key..).next(), like.range(key..).next());
                key = key.saturating_add_signed(stride);
            }
        }
        Step::PopFirst => assert_eq!(map.pop_first(), like.pop_first()),
    }
}

fn bound() -> impl Strategy<Value = Bound<u16>> {
    prop_oneof![
        Just(Bound::Unbounded),
        (0u16..400).prop_map(Bound::Included),
        (0u16..400).prop_map(Bound::Excluded),
    ]
}

proptest! {
    #[test]
    fn map_operations_match_the_standard_btree_map(
        steps in prop::collection::vec(step(), 0..300),
        ranges in prop::collection::vec((bound(), bound()), 8),
    ) {
        let mut map = Map::new();
        let mut like = BTreeMap::new();
        for step in steps {
            perform(step, &mut map, &mut like);
            prop_assert_eq!(map.len(), like.len());
            prop_assert_eq!(map.is_empty(), like.is_empty());
        }
        prop_assert!(map.iter().eq(&like) && map.iter().rev().eq(like.iter().rev()));
        prop_assert!(map.iter_mut().eq(like.iter_mut()));
        prop_assert_eq!(map.first_key_value(), like.first_key_value());
        prop_assert_eq!(map.last_key_value(), like.last_key_value());
        for key in 0..400 {
            prop_assert_eq!(map.get(&key), like.get(&key));
            prop_assert_eq!(map.contains_key(&key), like.contains_key(&key));
        }
        for range in ranges {
            // The standard library panics where a range ends before it begins.
            let is_in = |key: &u16| std::ops::RangeBounds::contains(&range, key);
            let expected: Vec<u16> = like.keys().copied().filter(is_in).collect();
            let found: Vec<u16> = map.range(range).map(|(key, _)| *key).collect();
            prop_assert_eq!(&found, &expected);
            let back: Vec<u16> = map.range(range).rev().map(|(key, _)| *key).collect();
            prop_assert!(back.iter().eq(expected.iter().rev()));
            let changed: Vec<u16> = map.range_mut(range).map(|(key, _)| *key).collect();
            prop_assert_eq!(changed, expected);
        }
        // Equality does not depend on the insertion order.
        let again: Map<u16, Value> = like.clone().into_iter().rev().collect();
        prop_assert!(again == map);
        for key in [0, 137, 399] {
            let mut lower = map.clone();
            let mut like = like.clone();
            prop_assert!(lower.split_off(&key).into_iter().eq(like.split_off(&key)));
            prop_assert_eq!(lower.len(), like.len());
            prop_assert!(lower.into_iter().eq(like));
        }
        prop_assert!(map.into_iter().eq(like));
    }

    #[test]
    fn sort_once_sorts_and_removes_duplicates(items in prop::collection::vec(0u16..300, 0..400)) {
        let mut sorted = items.clone();
        sort_once(&mut sorted);
        let expected: BTreeSet<u16> = items.into_iter().collect();
        prop_assert!(sorted.iter().eq(&expected));
    }

    #[test]
    fn set_operations_match_the_standard_btree_set(
        keys in prop::collection::vec(0u16..400, 0..600),
    ) {
        let mut set = Set::new();
        let mut like = BTreeSet::new();
        for key in &keys {
            prop_assert_eq!(set.insert(*key), like.insert(*key));
        }
        for key in keys.iter().step_by(3) {
            prop_assert_eq!(set.remove(key), like.remove(key));
        }
        prop_assert_eq!(set.first(), like.first());
        prop_assert!(set.range(100..200).eq(like.range(100..200)));
        let even = Set::from_iter((0..200).map(|key| 2 * key));
        let even_like = like.clone();
        let even_like: BTreeSet<u16> = even_like.into_iter().filter(|key| key % 2 == 0).collect();
        prop_assert_eq!(set.is_disjoint(&even), even_like.is_empty());
        prop_assert!((&set).into_iter().eq(&like));
        prop_assert!(set.into_iter().eq(like));
    }
}

#[test]
fn serde_and_debug_output_match_the_standard_collections() {
    let rows = [("b".to_owned(), 2), ("a".to_owned(), 1)];
    let map: Map<String, i32> = rows.clone().into();
    assert_eq!(map["a"], 1);
    let text = serde_json::to_string(&map).unwrap();
    assert_eq!(text, r#"{"a":1,"b":2}"#);
    assert_eq!(
        serde_json::from_str::<Map<String, i32>>(&text).unwrap(),
        map
    );
    assert_eq!(format!("{map:?}"), format!("{:?}", BTreeMap::from(rows)));
    let set = Set::from([3, 1, 2, 3]);
    assert_eq!(serde_json::to_string(&set).unwrap(), "[1,2,3]");
    assert_eq!(format!("{set:?}"), "{1, 2, 3}");
}

#[test]
fn constants_can_borrow_an_empty_map_or_set() {
    const MAP: &Map<u8, u8> = &Map::new();
    static SET: &Set<u8> = &Set::new();
    assert_eq!(MAP.get(&1), None);
    assert!(!SET.contains(&1));
}
