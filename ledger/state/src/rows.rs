//! The tables that make up the state.
//!
//! The state root, snapshots and restores all use one list of tables, so none can omit a table.
//! Other fields (order books, counts, caches) are derived from the rows and the genesis, and are
//! rebuilt after a restore.

pub mod by_interval;
mod changes;
pub mod groups;
pub(crate) mod in_force;
pub mod table;
pub mod trie;

use crate::rows::table::Table;
use crate::rows::trie::Trie;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use wattle_formats::codec;
use wattle_ordered::Map;

/// Receives a row's encoded key and value, and returns whether to continue.
pub type RowVisitor<'a> = dyn FnMut(&[u8], &[u8]) -> ControlFlow<()> + 'a;

/// A type-erased table. A row's key bytes are the table's number followed by the encoded key.
pub trait Rows {
    /// The table's number.
    fn number(&self) -> u8;

    /// How many rows there are.
    fn count(&self) -> u64;

    /// Writes the changes since the last commit to the trie.
    fn commit(&mut self, trie: &mut Trie);

    /// Visits each row's encoded key and value in key order, until the visitor breaks.
    fn each(&self, visit: &mut RowVisitor<'_>) -> ControlFlow<()>;

    /// Resets the table to empty, without recording the removals for the trie.
    fn clear(&mut self);

    /// Restores a row, whose key must be greater than all existing keys. The row is not marked as
    /// changed, because the caller inserts it into the trie.
    ///
    /// # Errors
    /// [`RowError`].
    fn load(&mut self, key: &[u8], value: &[u8]) -> Result<(), RowError>;
}

/// Why a row cannot be restored.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RowError {
    /// The table number is unknown, or the key is empty.
    #[error("unknown table number {0:?}")]
    NoTable(Option<u8>),
    /// The key or value is not canonically encoded.
    #[error("a row of table {0} is malformed")]
    Malformed(u8),
    /// The row's key is not greater than the previous row's.
    #[error("the rows of table {0} are out of order")]
    Order(u8),
    /// A required row is missing.
    #[error("the state is missing {0}")]
    Missing(&'static str),
    /// The row contradicts another row, or exceeds a bound that the rules maintain.
    #[error("invalid state: a row of table {table} {what}")]
    Unsound {
        /// The table's number.
        table: u8,
        /// What is wrong with it.
        what: &'static str,
    },
}

/// Returns [`RowError::Unsound`] unless an invariant of the table holds.
pub(crate) fn require(table: u8, holds: bool, what: &'static str) -> Result<(), RowError> {
    if holds {
        Ok(())
    } else {
        Err(RowError::Unsound { table, what })
    }
}

impl<K, V> Rows for Table<K, V>
where
    K: Ord + Clone + bincode::Encode + bincode::Decode<()>,
    V: bincode::Encode + bincode::Decode<()>,
{
    fn number(&self) -> u8 {
        Table::number(self)
    }

    fn count(&self) -> u64 {
        self.len() as u64
    }

    fn commit(&mut self, trie: &mut Trie) {
        Table::commit(self, trie);
    }

    fn each(&self, visit: &mut RowVisitor<'_>) -> ControlFlow<()> {
        for (key, value) in self.iter() {
            let mut bytes = vec![Table::number(self)];
            bytes.extend(codec::encode(key));
            visit(&bytes, &codec::encode(value))?;
        }
        ControlFlow::Continue(())
    }

    fn clear(&mut self) {
        *self = Table::new(Table::number(self));
    }

    fn load(&mut self, key: &[u8], value: &[u8]) -> Result<(), RowError> {
        let number = Table::number(self);
        let (key, row) = read_row::<K, V>(number, key, value)?;
        if !self.append(key, row) {
            return Err(RowError::Order(number));
        }
        Ok(())
    }
}

/// Decodes a row's key and value.
///
/// # Errors
/// [`RowError::NoTable`] and [`RowError::Malformed`].
pub(crate) fn read_row<K, V>(number: u8, key: &[u8], value: &[u8]) -> Result<(K, V), RowError>
where
    K: bincode::Encode + bincode::Decode<()>,
    V: bincode::Encode + bincode::Decode<()>,
{
    let Some((&first, key_bytes)) = key.split_first() else {
        return Err(RowError::NoTable(None));
    };
    if first != number {
        return Err(RowError::NoTable(Some(first)));
    }
    let malformed = |_| RowError::Malformed(number);
    let key: K = codec::decode(key_bytes).map_err(malformed)?;
    let row: V = codec::decode(value).map_err(malformed)?;
    // Require the canonical encoding, or equal states could have different roots.
    if codec::encode(&key) != key_bytes || codec::encode(&row) != value {
        return Err(RowError::Malformed(number));
    }
    Ok((key, row))
}

/// A part of the state: its tables, and those of its parts.
pub(crate) trait Part {
    fn tables<'a>(&'a self, found: &mut Vec<&'a dyn Rows>);
    fn tables_mut<'a>(&'a mut self, found: &mut Vec<&'a mut dyn Rows>);
}

/// A table is a part by itself.
impl<T: Rows> Part for T {
    fn tables<'a>(&'a self, found: &mut Vec<&'a dyn Rows>) {
        found.push(self);
    }

    fn tables_mut<'a>(&'a mut self, found: &mut Vec<&'a mut dyn Rows>) {
        found.push(self);
    }
}

/// Implements `Part` from a list of tables and nested parts. Fields derived from the rows or the
/// genesis are listed after `beside`. Omitting a field is a compile error.
macro_rules! parts {
    ($part:ident { $($field:ident),+ } $(beside { $($beside:ident),+ })?) => {
        impl $crate::rows::Part for $part {
            fn tables<'a>(&'a self, found: &mut Vec<&'a dyn $crate::rows::Rows>) {
                let $part { $($field,)+ $($($beside: _,)+)? } = self;
                $($crate::rows::Part::tables($field, found);)+
            }

            fn tables_mut<'a>(
                &'a mut self,
                found: &mut Vec<&'a mut dyn $crate::rows::Rows>,
            ) {
                let $part { $($field,)+ $($($beside: _,)+)? } = self;
                $($crate::rows::Part::tables_mut($field, found);)+
            }
        }
    };
}
pub(crate) use parts;

/// A part's tables by number, which is their order in a snapshot.
pub(crate) fn by_number(part: &impl Part) -> BTreeMap<u8, &dyn Rows> {
    let mut found = Vec::new();
    part.tables(&mut found);
    let count = found.len();
    let tables: BTreeMap<u8, &dyn Rows> =
        found.into_iter().map(|one| (one.number(), one)).collect();
    assert_eq!(tables.len(), count, "no two tables have one number");
    tables
}

/// Restores rows into a part's tables and into the trie.
pub(crate) fn load<'a>(
    part: &mut impl Part,
    trie: &mut Trie,
    rows: impl Iterator<Item = (&'a [u8], &'a [u8])>,
) -> Result<(), RowError> {
    let mut found = Vec::new();
    part.tables_mut(&mut found);
    let tables = found.into_iter().map(|table| (table.number(), table));
    let mut tables: Map<u8, &mut dyn Rows> = tables.collect();
    for (key, value) in rows {
        let number = key.first().copied();
        let table = number.and_then(|number| tables.get_mut(&number));
        table.ok_or(RowError::NoTable(number))?.load(key, value)?;
        trie.insert(key, value);
    }
    Ok(())
}
