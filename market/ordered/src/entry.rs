//! The entry API of `Map`.

use crate::map::{Map, RowPosition};

/// A map entry, which may be vacant or occupied.
pub struct Entry<'a, K, V> {
    map: &'a mut Map<K, V>,
    key: K,
    position: RowPosition,
}

impl<'a, K, V> Entry<'a, K, V> {
    pub(crate) fn new(map: &'a mut Map<K, V>, key: K, position: RowPosition) -> Entry<'a, K, V> {
        Entry { map, key, position }
    }

    /// Returns the value, inserting `value` if the entry is vacant.
    pub fn or_insert(self, value: V) -> &'a mut V {
        self.or_insert_with(|| value)
    }

    /// Returns the value, inserting the result of `value` if the entry is vacant.
    pub fn or_insert_with(self, value: impl FnOnce() -> V) -> &'a mut V {
        let place = if self.position.is_there() {
            self.position
        } else {
            self.map.put(self.position, self.key, value())
        };
        self.map.row_mut(place)
    }

    /// Returns the value, inserting the default if the entry is vacant.
    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }
}
