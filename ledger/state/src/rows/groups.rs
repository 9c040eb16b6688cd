//! An ordered map whose rows are hashed in groups, with one trie record per group.
//!
//! Some tables have very many rows that are added and removed together or in sequence, such as a
//! reading for each meter and interval. Hashing such rows as a group (formats.md, section 8),
//! instead of giving each a leaf, keeps the trie small.

mod cursor;
mod key;
mod members;

pub(crate) use cursor::OwnerRows;
pub use cursor::{RowCursor, Walk};
pub(crate) use key::OUTCOMES_TOGETHER;
pub use key::{GroupedKey, day_of};

use crate::rows::changes::Changes;
use crate::rows::trie::Trie;
use crate::rows::{RowError, RowVisitor, Rows, read_row};
use members::{DecodedRows, Members};
use std::ops::{Bound, ControlFlow, Range, RangeBounds};
use wattle_formats::codec;
use wattle_ordered::Map;

/// The key of a group: its owner and its number.
type GroupKey<K> = (<K as GroupedKey>::Owner, u64);

/// Groups that a commit considers for eviction, for each one that changed.
const AGED_PER_CHANGE: usize = 32;

/// One group of an owner.
#[derive(Debug, Clone, PartialEq)]
struct Group<V> {
    number: u64,
    members: Members<V>,
}

/// A table that stores many rows in each trie record.
#[derive(Clone)]
pub struct Groups<K: GroupedKey, V> {
    number: u8,
    /// Each owner's groups, sorted by number. No list is empty.
    owners: Map<K::Owner, Vec<Group<V>>>,
    changed: Changes<GroupKey<K>>,
    /// The last owner whose groups were considered for eviction.
    aged: Option<K::Owner>,
}

impl<K: GroupedKey, V> Groups<K, V> {
    /// Creates an empty table. `number` must be unique among the state's tables.
    pub fn new(number: u8) -> Groups<K, V> {
        Groups {
            number,
            owners: Map::new(),
            changed: Changes::none(),
            aged: None,
        }
    }

    /// The row of a key.
    pub fn get(&self, key: &K) -> Option<&V> {
        let (owner, number, place) = key.split();
        let members = self.members((owner, number))?;
        let found = find(members, place).ok()?;
        Some(&members[found].1)
    }

    /// Whether the key has a row.
    pub fn contains(&self, key: &K) -> bool {
        self.get(key).is_some()
    }

    /// The rows of a group.
    fn members(&self, (owner, number): GroupKey<K>) -> Option<&Members<V>> {
        let groups = self.groups_of(&owner);
        let found = find_group(groups, number).ok()?;
        Some(&groups[found].members)
    }

    /// An owner's groups.
    fn groups_of(&self, owner: &K::Owner) -> &[Group<V>] {
        self.owners.get(owner).map_or(&[], Vec::as_slice)
    }

    /// Locates a key, giving access to its row and its neighbors with one search.
    pub fn place(&self, key: K) -> RowCursor<'_, K, V> {
        RowCursor::of(key, self.groups_of(&key.split().0))
    }

    /// A cursor for looking up keys in ascending order; see [`Walk`].
    pub fn walk(&self) -> Walk<'_, K, V> {
        let ahead = self.owners.iter().peekable();
        Walk { rows: self, ahead }
    }

    /// Runs `act` on one owner's rows, looking the owner up only once.
    pub(crate) fn with_owner<T>(
        &mut self,
        owner: K::Owner,
        act: impl FnOnce(OwnerRows<'_, K, V>) -> T,
    ) -> T {
        let groups = self.owners.entry(owner).or_default();
        let done = act(OwnerRows {
            owner,
            groups,
            changed: &mut self.changed,
        });
        if groups.is_empty() {
            self.owners.remove(&owner);
        }
        done
    }

    /// Sets a row.
    pub fn insert(&mut self, key: K, value: V) {
        self.insert_and_forget(key, value, 0);
    }

    /// Sets a row and removes its owner's earlier groups numbered below `before`, with one lookup.
    pub(crate) fn insert_and_forget(&mut self, key: K, value: V, before: u64) {
        let (owner, number, _) = key.split();
        let groups = self.owners.entry(owner).or_default();
        let changed = &mut self.changed;
        put(groups, changed, key, value);
        forget(changed, owner, groups, before.min(number), 0);
    }

    /// Sets rows, with one owner lookup for each run of rows that share an owner.
    pub(crate) fn insert_all(&mut self, rows: impl IntoIterator<Item = (K, V)>) {
        let mut rows = rows.into_iter().peekable();
        while let Some((key, value)) = rows.next() {
            let (owner, _, _) = key.split();
            let groups = self.owners.entry(owner).or_default();
            put(groups, &mut self.changed, key, value);
            while let Some((key, value)) = rows.next_if(|(key, _)| key.split().0 == owner) {
                put(groups, &mut self.changed, key, value);
            }
        }
    }

    /// Removes a row and returns its value.
    pub fn remove(&mut self, key: &K) -> Option<V> {
        let (owner, number, place) = key.split();
        let groups = self.owners.get_mut(&owner)?;
        let group = find_group(groups, number).ok()?;
        let members = &mut groups[group].members;
        let found = find(members, place).ok()?;
        let (_, value) = members.remove(found);
        self.changed.note(&(owner, number));
        if members.is_empty() {
            self.drain(owner, group..group + 1);
        }
        Some(value)
    }

    /// Removes each owner's groups numbered below `before`, except the latest of those.
    pub(crate) fn forget_all_but_latest(&mut self, before: u64) {
        for (owner, groups) in &mut self.owners {
            forget(&mut self.changed, *owner, groups, before, 1);
        }
    }

    /// Removes all groups whose keys are in `range`.
    pub(crate) fn remove_groups(&mut self, range: impl RangeBounds<(K::Owner, u64)>) {
        let bound = |bound: Bound<&(K::Owner, u64)>| bound.map(|(owner, _)| *owner);
        let owners = self.owners.range(prefix_bounds(&range, bound));
        let within = |owner: K::Owner, groups: &[Group<V>]| {
            let from = groups.partition_point(|group| is_before(&range, &(owner, group.number)));
            let until = groups.partition_point(|group| !is_after(&range, &(owner, group.number)));
            (owner, from..until)
        };
        let spans: Vec<_> = owners
            .map(|(owner, groups)| within(*owner, groups))
            .collect();
        for (owner, span) in spans {
            self.drain(owner, span);
        }
    }

    /// Removes an owner's groups by index.
    fn drain(&mut self, owner: K::Owner, span: Range<usize>) {
        let Some(groups) = self.owners.get_mut(&owner) else {
            return;
        };
        for group in groups.drain(span) {
            self.changed.note(&(owner, group.number));
        }
        if groups.is_empty() {
            self.owners.remove(&owner);
        }
    }

    /// All rows in the order of their keys.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (K, &V)> {
        self.range(..)
    }

    /// Copies of all rows in key order. Unlike [`Self::iter`], this leaves packed groups packed.
    pub fn scan(&self) -> impl Iterator<Item = (K, V)>
    where
        V: Clone,
    {
        self.owners.iter().flat_map(|(owner, groups)| {
            groups.iter().flat_map(|group| {
                let rows = group.members.copy().into_iter();
                rows.map(|(place, value)| (K::join(*owner, group.number, place), value))
            })
        })
    }

    /// Advances second-chance eviction by about `budget` groups.
    fn age(&mut self, mut budget: usize) {
        let start = self.aged.take().map_or(Bound::Unbounded, Bound::Excluded);
        for (owner, groups) in self.owners.range_mut((start, Bound::Unbounded)) {
            groups.iter_mut().for_each(|group| group.members.age());
            budget = budget.saturating_sub(groups.len());
            if budget == 0 {
                self.aged = Some(*owner);
                return;
            }
        }
    }

    /// The rows of a range of keys, in order.
    pub fn range(&self, range: impl RangeBounds<K>) -> impl DoubleEndedIterator<Item = (K, &V)> {
        let range = (range.start_bound().cloned(), range.end_bound().cloned());
        let owners = prefix_bounds(&range, |bound: Bound<&K>| bound.map(|key| key.split().0));
        let owners = self.owners.range(owners);
        owners.flat_map(move |(owner, groups)| {
            // Groups outside the range are neither visited nor decoded.
            let numbers = prefix_bounds(&range, |bound: Bound<&K>| {
                bound.map(|key| (key.split().0, key.split().1))
            });
            let is_over = |group: &Group<V>| is_before(&numbers, &(*owner, group.number));
            let has_begun = |group: &Group<V>| !is_after(&numbers, &(*owner, group.number));
            let from = groups.partition_point(is_over);
            let groups = &groups[from..];
            let groups = &groups[..groups.partition_point(has_begun)];
            groups
                .iter()
                .flat_map(move |group| rows_within(*owner, group, range))
        })
    }
}

impl<V> Group<V> {
    /// The first row, with the group's number.
    fn first(&self) -> Option<(u64, &(u8, V))> {
        self.members.first().map(|row| (self.number, row))
    }

    /// The last row, with the group's number.
    fn last(&self) -> Option<(u64, &(u8, V))> {
        self.members.last().map(|row| (self.number, row))
    }
}

impl<K: GroupedKey + std::fmt::Debug, V: std::fmt::Debug> std::fmt::Debug for Groups<K, V> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

/// Sets a row among its owner's groups.
fn put<K: GroupedKey, V>(
    groups: &mut Vec<Group<V>>,
    changed: &mut Changes<GroupKey<K>>,
    key: K,
    value: V,
) {
    let (owner, number, place) = key.split();
    changed.note(&(owner, number));
    let group = find_group(groups, number).unwrap_or_else(|gap| {
        // A group usually grows to the size of the previous one.
        let expected = gap
            .checked_sub(1)
            .and_then(|last| groups[last].members.cached())
            .map_or(0, Vec::len);
        let members = Members::new(Vec::with_capacity(expected));
        groups.insert(gap, Group { number, members });
        gap
    });
    let members = &mut groups[group].members;
    match find(members, place) {
        Ok(found) => members[found].1 = value,
        Err(gap) => members.insert(gap, (place, value)),
    }
}

/// Removes an owner's groups numbered below `before`, except the latest `keep` of those.
fn forget<O: Ord + Copy, V>(
    changed: &mut Changes<(O, u64)>,
    owner: O,
    groups: &mut Vec<Group<V>>,
    before: u64,
    keep: usize,
) {
    if groups.first().is_none_or(|first| first.number >= before) {
        return;
    }
    let past = groups.partition_point(|group| group.number < before);
    for group in groups.drain(..past.saturating_sub(keep)) {
        changed.note(&(owner, group.number));
    }
}

/// Finds a group's index in its owner's list. `Err` holds the insertion point.
fn find_group<V>(groups: &[Group<V>], number: u64) -> Result<usize, usize> {
    let Some(back) = groups
        .last()
        .and_then(|last| last.number.checked_sub(number))
    else {
        return Err(groups.len());
    };
    // Group numbers are usually consecutive.
    let expected = usize::try_from(back)
        .ok()
        .and_then(|back| (groups.len() - 1).checked_sub(back));
    match expected.filter(|expected| groups[*expected].number == number) {
        Some(found) => Ok(found),
        None => groups.binary_search_by_key(&number, |group| group.number),
    }
}

/// Finds the index of the row at position `place` in a group. `Err` holds the insertion point.
fn find<V>(members: &[(u8, V)], place: u8) -> Result<usize, usize> {
    // In a full group, this touches one cache line instead of two.
    if members
        .get(usize::from(place))
        .is_some_and(|row| row.0 == place)
    {
        return Ok(place.into());
    }
    let Some(((last, _), earlier)) = members.split_last() else {
        return Err(0);
    };
    // Fast path: rows usually arrive in order and without gaps.
    let Some(back) = last.checked_sub(place) else {
        return Err(members.len());
    };
    let expected = earlier.len().checked_sub(back.into());
    match expected.filter(|expected| members[*expected].0 == place) {
        Some(found) => Ok(found),
        None => members.binary_search_by_key(&place, |(place, _)| *place),
    }
}

/// Maps key bounds to prefix bounds. These are inclusive, because an excluded key can share its
/// prefix with keys in the range.
fn prefix_bounds<K, O>(
    range: &impl RangeBounds<K>,
    owner: impl Fn(Bound<&K>) -> Bound<O>,
) -> Bounds<O> {
    let close = |bound: Bound<O>| match bound {
        Bound::Included(owner) | Bound::Excluded(owner) => Bound::Included(owner),
        Bound::Unbounded => Bound::Unbounded,
    };
    (
        close(owner(range.start_bound())),
        close(owner(range.end_bound())),
    )
}

type Bounds<K> = (Bound<K>, Bound<K>);

fn is_before<K: Ord>(range: &impl RangeBounds<K>, key: &K) -> bool {
    match range.start_bound() {
        Bound::Included(start) => key < start,
        Bound::Excluded(start) => key <= start,
        Bound::Unbounded => false,
    }
}

fn is_after<K: Ord>(range: &impl RangeBounds<K>, key: &K) -> bool {
    match range.end_bound() {
        Bound::Included(end) => key > end,
        Bound::Excluded(end) => key >= end,
        Bound::Unbounded => false,
    }
}

/// The rows of a group that lie within a range, in order.
fn rows_within<K: GroupedKey, V>(
    owner: K::Owner,
    group: &Group<V>,
    range: Bounds<K>,
) -> impl DoubleEndedIterator<Item = (K, &V)> {
    let Group { number, members } = group;
    let key = move |place: u8| K::join(owner, *number, place);
    let from = members.partition_point(|(place, _)| is_before(&range, &key(*place)));
    let members = &members[from..];
    let until = members.partition_point(|(place, _)| !is_after(&range, &key(*place)));
    let rows = members[..until].iter();
    rows.map(move |(place, value)| (key(*place), value))
}

impl<K, V> Rows for Groups<K, V>
where
    K: GroupedKey,
    V: bincode::Encode + bincode::Decode<()>,
{
    fn number(&self) -> u8 {
        self.number
    }

    fn count(&self) -> u64 {
        self.owners.values().map(|groups| groups.len() as u64).sum()
    }

    fn commit(&mut self, trie: &mut Trie) {
        let changed = self.changed.take();
        for key @ (owner, number) in &changed {
            let mut path = vec![self.number];
            codec::encode_onto(key, &mut path);
            let groups = self
                .owners
                .get_mut(owner)
                .map_or(&mut [][..], Vec::as_mut_slice);
            match find_group(groups, *number) {
                Ok(found) => trie.insert(&path, &groups[found].members.commit()),
                Err(_) => trie.remove(&path),
            }
        }
        self.age(changed.len() * AGED_PER_CHANGE);
    }

    fn each(&self, visit: &mut RowVisitor<'_>) -> ControlFlow<()> {
        for (owner, groups) in &self.owners {
            for group in groups {
                let mut bytes = vec![self.number];
                codec::encode_onto(&(*owner, group.number), &mut bytes);
                visit(&bytes, &group.members.encoded())?;
            }
        }
        ControlFlow::Continue(())
    }

    fn clear(&mut self) {
        *self = Groups::new(self.number);
    }

    fn load(&mut self, key: &[u8], value: &[u8]) -> Result<(), RowError> {
        let table = self.number;
        let (group, members) = read_row::<GroupKey<K>, DecodedRows<V>>(table, key, value)?;
        let ascends = members.windows(2).all(|pair| pair[0].0 < pair[1].0);
        let (owner, number) = group;
        let are_places = members
            .iter()
            .all(|(place, _)| K::join(owner, number, *place).split() == (owner, number, *place));
        if members.is_empty() || !ascends || !are_places {
            return Err(RowError::Malformed(table));
        }
        let last = self.owners.last_key_value();
        let last = last.and_then(|(owner, groups)| Some((*owner, groups.last()?.number)));
        if last.is_some_and(|last| last >= group) {
            return Err(RowError::Order(table));
        }
        let groups = self.owners.entry(owner).or_default();
        let members = Members::from_encoded(value);
        groups.push(Group { number, members });
        Ok(())
    }
}

#[cfg(test)]
mod tests;
