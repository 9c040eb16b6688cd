//! Cursors for accessing several rows without a separate search for each.

use super::{Group, GroupKey, GroupedKey, Groups, find, find_group, put};
use crate::rows::changes::Changes;
use std::iter::Peekable;
use wattle_ordered::Iter;

/// A key's position among its owner's rows, with access to its row (if any) and its neighbors.
pub struct RowCursor<'a, K: GroupedKey, V> {
    key: K,
    /// Groups before the key's own.
    earlier: &'a [Group<V>],
    /// The rows before the key in its group.
    before: &'a [(u8, V)],
    at: Option<&'a V>,
    /// The rows after the key in its group.
    after: &'a [(u8, V)],
    /// Groups after the key's own.
    later: &'a [Group<V>],
}

impl<'a, K: GroupedKey, V> RowCursor<'a, K, V> {
    pub(super) fn of(key: K, groups: &'a [Group<V>]) -> RowCursor<'a, K, V> {
        let (_, number, place) = key.split();
        let (earlier, members, later) = match find_group(groups, number) {
            Ok(here) => (
                &groups[..here],
                &groups[here].members[..],
                &groups[here + 1..],
            ),
            Err(gap) => (&groups[..gap], &[][..], &groups[gap..]),
        };
        let (before, at, after) = match find(members, place) {
            Ok(here) => (
                &members[..here],
                Some(&members[here].1),
                &members[here + 1..],
            ),
            Err(gap) => (&members[..gap], None, &members[gap..]),
        };
        RowCursor {
            key,
            earlier,
            before,
            at,
            after,
            later,
        }
    }

    /// The key.
    pub fn key(&self) -> K {
        self.key
    }

    /// The key's row, if it exists.
    pub fn at(&self) -> Option<&'a V> {
        self.at
    }

    /// The owner's last row before the key.
    pub fn before(&self) -> Option<(K, &'a V)> {
        let (owner, number, _) = self.key.split();
        let here = self.before.last().map(|row| (number, row));
        let row = here.or_else(|| self.earlier.last().and_then(Group::last));
        row.map(|(number, (place, row))| (K::join(owner, number, *place), row))
    }

    /// The owner's first row after the key.
    pub fn after(&self) -> Option<(K, &'a V)> {
        let (owner, number, _) = self.key.split();
        let here = self.after.first().map(|row| (number, row));
        let row = here.or_else(|| self.later.first().and_then(Group::first));
        row.map(|(number, (place, row))| (K::join(owner, number, *place), row))
    }
}

/// Mutable access to one owner's rows, without repeated owner lookups.
pub(crate) struct OwnerRows<'a, K: GroupedKey, V> {
    pub(super) owner: K::Owner,
    pub(super) groups: &'a mut Vec<Group<V>>,
    pub(super) changed: &'a mut Changes<GroupKey<K>>,
}

impl<K: GroupedKey, V> OwnerRows<'_, K, V> {
    /// Locates a key, which must belong to this owner.
    pub(crate) fn place(&self, key: K) -> RowCursor<'_, K, V> {
        self.check(&key);
        RowCursor::of(key, self.groups)
    }

    /// Sets a row of the owner.
    pub(crate) fn insert(&mut self, key: K, value: V) {
        self.check(&key);
        put(self.groups, self.changed, key, value);
    }

    fn check(&self, key: &K) {
        assert!(key.split().0 == self.owner, "the key is its owner's");
    }
}

/// A cursor that advances through owners in ascending order. Out-of-order keys fall back to a
/// search.
pub struct Walk<'a, K: GroupedKey, V> {
    pub(super) rows: &'a Groups<K, V>,
    pub(super) ahead: Peekable<Iter<'a, K::Owner, Vec<Group<V>>>>,
}

impl<'a, K: GroupedKey, V> Walk<'a, K, V> {
    /// Locates a key, advancing the cursor to its owner.
    pub fn place(&mut self, key: K) -> RowCursor<'a, K, V> {
        let owner = key.split().0;
        while self.ahead.next_if(|(next, _)| **next < owner).is_some() {}
        match self.ahead.peek() {
            Some((next, groups)) if **next == owner => RowCursor::of(key, groups),
            _ => RowCursor::of(key, self.rows.groups_of(&owner)),
        }
    }
}
