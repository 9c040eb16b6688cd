use super::*;
use crate::rows::table::Table;
use proptest::prelude::*;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;

type Key = (MeterId, DeliveryInterval);

fn key() -> impl Strategy<Value = Key> {
    let meters = 0u32..3;
    (meters, 0u64..300).prop_map(|(meter, at)| (MeterId(meter), DeliveryInterval(at)))
}

proptest! {
    #[test]
    fn bulk_insert_matches_individual_inserts(
        rows in prop::collection::vec((key(), any::<i64>()), 0..60),
        more in prop::collection::vec((key(), any::<i64>()), 0..60),
    ) {
        let mut together = Groups::<Key, i64>::new(12);
        let mut alone = Groups::new(12);
        let mut trie = Trie::default();
        let mut other = Trie::default();
        for mut rows in [rows, more] {
            together.insert_all(rows.iter().copied());
            rows.iter().for_each(|(key, value)| alone.insert(*key, *value));
            together.commit(&mut trie);
            alone.commit(&mut other);
            // Repeat with each owner's rows adjacent.
            rows.sort();
            together.insert_all(rows.iter().copied());
            rows.iter().for_each(|(key, value)| alone.insert(*key, *value));
        }
        prop_assert_eq!(&together.owners, &alone.owners);
        together.commit(&mut trie);
        alone.commit(&mut other);
        prop_assert_eq!(trie.root(), other.root());
    }

    #[test]
    fn grouped_table_matches_a_plain_table_in_lookups_and_ranges(
        steps in prop::collection::vec((key(), prop::option::of(any::<i64>())), 0..200),
        ends in (key(), key()),
    ) {
        let mut groups: Groups<Key, i64> = Groups::new(12);
        let mut table: Table<Key, i64> = Table::new(12);
        for (key, value) in steps {
            match value {
                Some(value) => {
                    groups.insert(key, value);
                    table.insert(key, value);
                }
                None => prop_assert_eq!(groups.remove(&key), table.remove(&key)),
            }
            prop_assert_eq!(groups.get(&key), table.get(&key));
        }
        let plain = |rows: Vec<(&Key, &i64)>| -> Vec<(Key, i64)> {
            rows.into_iter().map(|(key, value)| (*key, *value)).collect()
        };
        let grouped = |rows: Vec<(Key, &i64)>| -> Vec<(Key, i64)> {
            rows.into_iter().map(|(key, value)| (key, *value)).collect()
        };
        prop_assert_eq!(grouped(groups.iter().collect()), plain(table.iter().collect()));
        let from = ends.0.min(ends.1);
        let to = ends.0.max(ends.1);
        prop_assert_eq!(
            grouped(groups.range(from..to).collect()),
            plain(table.range(from..to).collect())
        );
        prop_assert_eq!(
            grouped(groups.range(from..=to).rev().collect()),
            plain(table.range(from..=to).rev().collect())
        );
    }

    /// A key's neighbors match range searches of a plain `Table`, limited to the owner's rows.
    #[test]
    fn neighbor_lookup_returns_only_rows_with_the_same_key_prefix(
        rows in prop::collection::vec((key(), any::<i64>()), 0..60),
        key in key(),
    ) {
        let mut groups: Groups<Key, i64> = Groups::new(12);
        let mut table: Table<Key, i64> = Table::new(12);
        for (key, value) in rows {
            groups.insert(key, value);
            table.insert(key, value);
        }
        let (meter, at) = key;
        let row = |(key, value): (&Key, &i64)| (*key, *value);
        let before = table.range((meter, DeliveryInterval(0))..key);
        let behind = (meter, at.next())..=(meter, DeliveryInterval(u64::MAX));
        let cursor = groups.place(key);
        prop_assert_eq!(
            cursor.before().map(|(key, value)| (key, *value)),
            before.into_iter().next_back().map(row)
        );
        prop_assert_eq!(cursor.at(), table.get(&key));
        prop_assert_eq!(
            cursor.after().map(|(key, value)| (key, *value)),
            table.range(behind).next().map(row)
        );
    }

    /// `Walk` matches direct lookups in any order. `with_owner` matches direct lookups and inserts,
    /// even for an owner without rows.
    #[test]
    fn cursor_lookups_match_direct_lookups(
        rows in prop::collection::vec((key(), any::<i64>()), 0..60),
        asked in prop::collection::vec(key(), 0..20),
        put in key(),
    ) {
        let mut groups: Groups<Key, i64> = Groups::new(12);
        rows.iter().for_each(|(key, value)| groups.insert(*key, *value));
        let around = |cursor: RowCursor<'_, Key, i64>| {
            let copied = |(key, value): (Key, &i64)| (key, *value);
            (cursor.before().map(copied), cursor.at().copied(), cursor.after().map(copied))
        };
        let mut walk = groups.walk();
        for key in asked {
            prop_assert_eq!(around(walk.place(key)), around(groups.place(key)));
        }
        let expected = around(groups.place(put));
        let owners = groups.owners.len();
        let found = groups.with_owner(put.0, |rows| around(rows.place(put)));
        prop_assert_eq!(found, expected);
        prop_assert_eq!(groups.owners.len(), owners, "who has no rows is no owner");
        let mut other = groups.clone();
        groups.with_owner(put.0, |mut rows| rows.insert(put, 7));
        other.insert(put, 7);
        prop_assert_eq!(&groups.owners, &other.owners);
        let mut trie = Trie::default();
        let mut same = Trie::default();
        groups.commit(&mut trie);
        other.commit(&mut same);
        prop_assert_eq!(trie.root(), same.root());
    }

    /// Removal drops exactly the selected groups, with all their rows.
    #[test]
    fn group_removal_drops_exactly_the_selected_groups(
        rows in prop::collection::vec((key(), any::<i64>()), 0..60),
        ends in (key(), key()),
        put in key(),
    ) {
        let mut groups: Groups<Key, i64> = Groups::new(12);
        rows.iter().for_each(|(key, value)| groups.insert(*key, *value));
        let group = |(meter, at): Key| (meter, day_of(at));
        let left = |groups: &Groups<Key, i64>| -> Vec<Key> {
            groups.iter().map(|(key, _)| key).collect()
        };
        let all = left(&groups);
        let keys = |stays: &dyn Fn(Key) -> bool| -> Vec<Key> {
            all.iter().copied().filter(|key| stays(*key)).collect()
        };

        let range = group(ends.0).min(group(ends.1))..group(ends.0).max(group(ends.1));
        let mut some = groups.clone();
        some.remove_groups(range.clone());
        prop_assert_eq!(left(&some), keys(&|key| !range.contains(&group(key))));

        let mut latest = groups.clone();
        latest.forget_all_but_latest(2);
        let follows = |(meter, day): (MeterId, u64)| {
            all.iter().any(|key| key.0 == meter && day < day_of(key.1) && day_of(key.1) < 2)
        };
        prop_assert_eq!(left(&latest), keys(&|key| !follows(group(key))));

        let mut kept = groups.clone();
        kept.insert_and_forget(put, 0, 2);
        let before = 2.min(day_of(put.1));
        let mut expected = keys(&|key| key.0 != put.0 || day_of(key.1) >= before);
        if let Err(gap) = expected.binary_search(&put) {
            expected.insert(gap, put);
        }
        prop_assert_eq!(left(&kept), expected);

        // The root is the same whether or not the removed rows were ever committed.
        for mut groups in [some, latest, kept] {
            let mut trie = Trie::default();
            let mut changed = Groups::<Key, i64>::new(12);
            rows.iter().for_each(|(key, value)| changed.insert(*key, *value));
            changed.commit(&mut trie);
            changed.remove_groups(..);
            groups.iter().for_each(|(key, value)| changed.insert(key, *value));
            changed.commit(&mut trie);
            let mut whole = Trie::default();
            groups.commit(&mut whole);
            prop_assert_eq!(whole.root(), trie.root());
        }
    }

    /// The root depends only on the content, and rows survive a restore.
    #[test]
    fn grouped_table_restores_to_the_same_rows_and_trie_root(
        steps in prop::collection::vec((key(), prop::option::of(any::<i64>())), 0..100),
    ) {
        let mut groups = Groups::<Key, i64>::new(12);
        let mut trie = Trie::default();
        for (key, value) in steps {
            match value {
                Some(value) => groups.insert(key, value),
                None => drop(groups.remove(&key)),
            }
            if key.1.0 % 7 == 0 {
                groups.commit(&mut trie);
            }
        }
        groups.commit(&mut trie);
        let mut again = Groups::<Key, i64>::new(12);
        let mut other = Trie::default();
        let visited = groups.each(&mut |key, value| {
            again.load(key, value).expect("what was handed out is well formed");
            other.insert(key, value);
            ControlFlow::Continue(())
        });
        prop_assert!(visited.is_continue());
        prop_assert_eq!(again.owners, groups.owners);
        prop_assert_eq!(trie.root(), other.root());
    }
}

fn loaded(key: (u32, u64), members: &[(u8, i64)]) -> Result<(), RowError> {
    let mut groups: Groups<Key, i64> = Groups::new(12);
    let mut bytes = vec![12];
    bytes.extend(codec::encode(&key));
    groups.load(&bytes, &codec::encode(&members.to_vec()))
}

#[test]
fn restore_rejects_an_empty_unsorted_or_out_of_range_group() {
    assert_eq!(loaded((1, 2), &[(0, 5), (95, 6)]), Ok(()));
    let malformed = Err(RowError::Malformed(12));
    assert_eq!(loaded((1, 2), &[]), malformed, "no rows");
    assert_eq!(
        loaded((1, 2), &[(3, 5), (3, 6)]),
        malformed,
        "one place twice"
    );
    assert_eq!(loaded((1, 2), &[(4, 5), (3, 6)]), malformed, "not in order");
    assert_eq!(loaded((1, 2), &[(96, 5)]), malformed, "a day has 96 places");
    assert_eq!(loaded((1, u64::MAX), &[(1, 5)]), malformed, "no such day");
}
