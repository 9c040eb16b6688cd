//! Fuzzes the ledger with an arbitrary opening state, as a colluding quorum could sign it.
//!
//! The input is a list of rows, each a length-prefixed key and value (`u16`, little-endian), ended
//! by an empty key. Steps in the format of [`crate::park`] follow. The ledger may reject the rows,
//! but if it accepts them, no later step may make it panic.

use crate::park;
use crate::rows::{Row, forge};
use wattle_formats::codec;
use wattle_formats::hash::Hash;
use wattle_formats::log::Tree;
use wattle_state::clock::Clock;
use wattle_state::ledger::{Ledger, SignatureCheck};
use wattle_state::table_number;

/// The bytes of a target: rows, then steps.
pub fn encode(rows: &[Row], steps: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for (key, value) in rows {
        for field in [key, value] {
            let length = u16::try_from(field.len()).expect("a row of a seed is short");
            bytes.extend(length.to_le_bytes());
            bytes.extend_from_slice(field);
        }
    }
    bytes.extend([0, 0]);
    bytes.extend_from_slice(steps);
    bytes
}

/// Rows from bytes of any kind, and what follows them.
fn decode(bytes: &[u8]) -> (Vec<Row>, &[u8]) {
    fn field(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
        let (length, rest) = bytes.split_first_chunk::<2>()?;
        rest.split_at_checked(usize::from(u16::from_le_bytes(*length)))
    }
    let mut rows = Vec::new();
    let mut rest = bytes;
    while let Some((key, after)) = field(rest) {
        rest = after;
        let Some((value, after)) = field(rest).filter(|_| !key.is_empty()) else {
            break;
        };
        rest = after;
        rows.push((key.to_vec(), value.to_vec()));
    }
    (rows, rest)
}

/// Restores the rows as a verifier does, and runs the steps if they are accepted. Returns whether
/// they were.
///
/// # Panics
/// If the ledger does, which no signed input may cause.
pub fn restore_and_run(bytes: &[u8]) -> bool {
    let (rows, steps) = decode(bytes);
    let clock = rows.iter().find(|(key, _)| *key == [table_number::CLOCK]);
    let clock = clock.and_then(|(_, value)| codec::decode::<Clock>(value).ok());
    let size = clock.map_or(1, |clock| clock.leaves).clamp(1, 1 << 40) - 1;
    // The hashes of the preceding leaves are arbitrary too.
    let edge = vec![Hash::default(); size.count_ones() as usize];
    let before = Tree::from_edge(size, edge).expect("an edge of as many hashes fits");
    let forged = forge(&park::genesis(), &before, rows);
    let restored = Ledger::restore(&forged.snapshot, SignatureCheck::AlreadyVerified);
    match restored {
        Ok(ledger) => {
            park::follow(ledger, steps);
            true
        }
        Err(_) => false,
    }
}

/// The target.
pub fn run(bytes: &[u8]) {
    restore_and_run(bytes);
}
