//! An ordered map that tracks changed rows, so that the state root can be updated incrementally.

use crate::rows::changes::Changes;
use crate::rows::trie::Trie;
use std::ops::RangeBounds;
use wattle_formats::codec;
use wattle_market::interval::DeliveryInterval;
use wattle_ordered::Map;

/// A state table, holding records of one kind.
///
/// A record's key in the trie is the table's number followed by the encoded key.
#[derive(Debug, Clone)]
pub struct Table<K, V> {
    number: u8,
    rows: Map<K, Row<V>>,
    changed: Changes<K>,
}

#[derive(Debug, Clone, Default)]
struct Row<V> {
    value: V,
    /// Whether the key is in `changed`. Final settlement changes a row thousands of times between
    /// two roots.
    is_dirty: bool,
}

impl<V> Row<V> {
    fn change<K: Ord + Clone>(&mut self, key: &K, changed: &mut Changes<K>) -> &mut V {
        if !std::mem::replace(&mut self.is_dirty, true) {
            changed.note(key);
        }
        &mut self.value
    }
}

fn key_value<'a, K, V>((key, row): (&'a K, &'a Row<V>)) -> (&'a K, &'a V) {
    (key, &row.value)
}

impl<K, V> Table<K, V>
where
    K: Ord + Clone + bincode::Encode,
    V: bincode::Encode,
{
    /// Creates an empty table. `number` must be unique among the state's tables.
    pub fn new(number: u8) -> Table<K, V> {
        Table {
            number,
            rows: Map::new(),
            changed: Changes::none(),
        }
    }

    /// The table's number.
    pub fn number(&self) -> u8 {
        self.number
    }

    /// The row of a key.
    pub fn get(&self, key: &K) -> Option<&V> {
        Some(&self.rows.get(key)?.value)
    }

    /// The row with the greatest key that is not above `key`.
    pub(crate) fn floor(&self, key: &K) -> Option<(&K, &V)> {
        self.rows.floor(key).map(key_value)
    }

    /// Mutable access to a row, which is marked as changed.
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        Some(self.rows.get_mut(key)?.change(key, &mut self.changed))
    }

    /// Mutable access to a row, inserting the default value if it is absent.
    pub fn entry(&mut self, key: K) -> &mut V
    where
        V: Default,
    {
        let row = self.rows.entry(key.clone()).or_default();
        row.change(&key, &mut self.changed)
    }

    /// Sets a row.
    pub fn insert(&mut self, key: K, value: V) {
        self.changed.note(&key);
        self.rows.insert(
            key,
            Row {
                value,
                is_dirty: true,
            },
        );
    }

    /// Removes a row and returns its value.
    pub fn remove(&mut self, key: &K) -> Option<V> {
        let row = self.rows.remove(key)?;
        self.changed.note(key);
        Some(row.value)
    }

    /// Whether the key has a row.
    pub fn contains(&self, key: &K) -> bool {
        self.rows.contains_key(key)
    }

    /// All rows in the order of their keys.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        self.rows.iter().map(key_value)
    }

    /// The rows of a range of keys, in order.
    pub fn range(&self, range: impl RangeBounds<K>) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        self.rows.range(range).map(key_value)
    }

    /// The number of rows.
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Whether there is no row.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Appends a row without marking it as changed. Returns false, and does nothing, unless its key
    /// is greater than all others.
    pub(crate) fn append(&mut self, key: K, value: V) -> bool {
        let ascends = self
            .rows
            .last_key_value()
            .is_none_or(|(last, _)| *last < key);
        if ascends {
            self.rows.insert(
                key,
                Row {
                    value,
                    is_dirty: false,
                },
            );
        }
        ascends
    }

    /// Writes the changes since the last commit to the trie.
    pub fn commit(&mut self, trie: &mut Trie) {
        let mut record = Record::default();
        for key in self.changed.take() {
            let value = self.rows.get_mut(&key).map(|row| {
                row.is_dirty = false;
                &row.value
            });
            record.set(trie, self.number, &key, value);
        }
    }
}

impl<O, V> Table<(O, DeliveryInterval), V>
where
    O: Ord + Copy + bincode::Encode,
    V: bincode::Encode,
{
    /// An owner's latest row at or before an interval.
    pub(crate) fn in_force(&self, owner: O, at: DeliveryInterval) -> Option<&V> {
        let (key, value) = self.floor(&(owner, at))?;
        (key.0 == owner).then_some(value)
    }
}

/// Reusable buffers for encoding a trie record.
#[derive(Default)]
pub(crate) struct Record {
    path: Vec<u8>,
    value: Vec<u8>,
}

impl Record {
    /// Writes a record to the trie, or removes it if `value` is `None`.
    pub(crate) fn set<K, V>(&mut self, trie: &mut Trie, table: u8, key: &K, value: Option<&V>)
    where
        K: bincode::Encode,
        V: bincode::Encode,
    {
        let Record { path, value: bytes } = self;
        path.clear();
        path.push(table);
        codec::encode_onto(key, path);
        match value {
            Some(value) => {
                bytes.clear();
                codec::encode_onto(value, bytes);
                trie.insert(path, bytes);
            }
            None => trie.remove(path),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    proptest! {
        #[test]
        fn trie_root_reflects_every_table_change_after_commit(
            rounds in prop::collection::vec(prop::collection::vec((0..4, 0u8..6), 0..8), 1..12),
        ) {
            let mut table = Table::<u8, u8>::new(9);
            let mut trie = Trie::default();
            let mut model = BTreeMap::new();
            for steps in rounds {
                for (kind, key) in steps {
                    match kind {
                        0 => {
                            table.insert(key, 100);
                            model.insert(key, 100);
                        }
                        1 => {
                            *table.entry(key) += 1;
                            *model.entry(key).or_default() += 1;
                        }
                        2 => {
                            let rows = table.get_mut(&key).into_iter().chain(model.get_mut(&key));
                            rows.for_each(|row| *row += 1);
                        }
                        _ => prop_assert_eq!(table.remove(&key), model.remove(&key)),
                    }
                }
                table.commit(&mut trie);
                let mut rebuilt = Trie::default();
                model.iter().for_each(|(key, value)| rebuilt.insert(&[9, *key], &[*value]));
                prop_assert_eq!(trie.root(), rebuilt.root());
            }
        }
    }
}
