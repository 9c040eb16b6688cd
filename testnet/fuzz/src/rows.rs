//! Forged state rows. The snapshot, roots and tree are computed to match them, because a fuzzer
//! cannot find valid hashes.

use crate::mutate::Mutator;
use wattle_formats::codec;
use wattle_formats::entry::Entry;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::log::Tree;
use wattle_formats::log::tree::leaf_hash;
use wattle_ordered::Set;
use wattle_state::clock::Clock;
use wattle_state::ledger::Ledger;
use wattle_state::rows::trie::Trie;
use wattle_state::snapshot::{SNAPSHOT_DOMAIN, SnapshotHead};
use wattle_state::table_number;

/// A row of the state: key bytes with the table's number before them, and value bytes.
pub type Row = (Vec<u8>, Vec<u8>);

/// A forged state, with the seal that commits to it.
#[derive(Debug, Clone)]
pub struct Forged {
    /// The snapshot.
    pub snapshot: Vec<u8>,
    /// The seal that is the last leaf of its tree.
    pub seal: Vec<u8>,
    /// How many rows it has.
    pub rows: usize,
}

/// The rows of a ledger, in the order of a snapshot.
pub fn rows_of(ledger: &Ledger) -> Vec<Row> {
    let mut rows = Vec::new();
    for table in ledger.state().by_number().values() {
        let _ = table.each(&mut |key, value| {
            rows.push((key.to_vec(), value.to_vec()));
            std::ops::ControlFlow::Continue(())
        });
    }
    rows
}

/// The state root of arbitrary rows, optionally with another leaf count in the clock's row.
fn root(rows: &[Row], leaves: Option<u64>) -> Hash {
    let mut trie = Trie::default();
    for (key, value) in rows {
        match leaves.filter(|_| *key == [table_number::CLOCK]) {
            Some(leaves) => trie.insert(key, &with_leaf_count(value, leaves)),
            None => trie.insert(key, value),
        }
    }
    trie.root()
}

/// The clock's row with another leaf count. An undecodable row is returned unchanged.
fn with_leaf_count(clock: &[u8], leaves: u64) -> Vec<u8> {
    match codec::decode::<Clock>(clock) {
        Ok(clock) => codec::encode(&Clock { leaves, ..clock }),
        Err(_) => clock.to_vec(),
    }
}

/// Builds a snapshot of `rows`, and the seal that commits to them as the leaf after `before`.
pub fn forge(genesis: &Genesis, before: &Tree, mut rows: Vec<Row>) -> Forged {
    let size = before.size() + 1;
    if let Some((_, clock)) = rows
        .iter_mut()
        .find(|(key, _)| *key == [table_number::CLOCK])
    {
        *clock = with_leaf_count(clock, size);
    }
    let state_root = root(&rows, Some(size - 1));
    let seal = Entry::Seal { state_root }.encode();
    let mut tree = before.clone();
    tree.push(leaf_hash(&seal));
    let head = SnapshotHead {
        park: genesis.park(),
        genesis: genesis.signed().to_vec(),
        root: tree.root(),
        tree,
        state_root: root(&rows, None),
        rows: rows.len() as u64,
    };
    let mut snapshot = SNAPSHOT_DOMAIN.to_vec();
    let mut field = |bytes: &[u8]| {
        snapshot.extend((bytes.len() as u64).to_le_bytes());
        snapshot.extend_from_slice(bytes);
    };
    field(&codec::encode(&head));
    for (key, value) in &rows {
        field(key);
        field(value);
    }
    let digest = sha256(&[&snapshot]);
    snapshot.extend_from_slice(&digest.0);
    Forged {
        snapshot,
        seal,
        rows: rows.len(),
    }
}

/// Mutates rows by deleting them, copying values between them or inserting boundary values. `other`
/// holds the rows of another state of the same park.
pub fn change(mutator: &mut Mutator, rows: &mut Vec<Row>, other: &[Row]) {
    for _ in 0..=mutator.below(3) {
        if rows.is_empty() {
            return;
        }
        // Half of the draws are uniform over tables, so that small tables are mutated too.
        let table = rows[mutator.below(rows.len())].0[0];
        let tables: Set<u8> = rows.iter().map(|row| row.0[0]).collect();
        let table = match mutator.below(2) {
            0 => table,
            _ => *tables
                .iter()
                .nth(mutator.below(tables.len()))
                .unwrap_or(&table),
        };
        let places: Vec<usize> = (0..rows.len())
            .filter(|at| rows[*at].0[0] == table)
            .collect();
        let at = places[mutator.below(places.len())];
        match mutator.below(8) {
            0 => {
                rows.remove(at);
            }
            1 => rows.retain(|row| row.0[0] != table),
            2 => rows[at].1 = rows[places[mutator.below(places.len())]].1.clone(),
            3 => {
                // A whole table as it was at another time.
                let first = places[0];
                rows.retain(|row| row.0[0] != table);
                let taken = other.iter().filter(|row| row.0[0] == table).cloned();
                rows.splice(first..first, taken);
            }
            4 => {
                let byte = 1 + mutator.below(rows[at].0.len());
                if let Some(byte) = rows[at].0.get_mut(byte) {
                    *byte ^= 1 << mutator.below(8);
                }
            }
            5 => rows[at].1 = mutator.change(&rows[at].1),
            _ => mutator.put_edge(&mut rows[at].1),
        }
    }
}
