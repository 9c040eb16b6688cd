//! Compares an incremental update of the state root with a full recalculation.

use serde::Serialize;
use wattle_formats::hash::Hash;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;
use wattle_state::accounts::Account;
use wattle_state::journal::AccountId;
use wattle_state::rows::table::Table;
use wattle_state::rows::trie::Trie;
use wattle_state::table_number;

use crate::lab::measure::{median, rounded, timed};
use crate::lab::random::Random;

/// What a state root took.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct RootFigures {
    /// How many accounts the state has.
    pub rows: u32,
    /// How many of them changed since the root before.
    pub changed: u32,
    /// Processor time of the thread for the root after these changes, the median of the passes.
    pub update_us: f64,
    /// For each account that changed.
    pub update_ns_each: f64,
    /// For a full recalculation of the same root.
    pub whole_us: f64,
    /// `update_us / whole_us`.
    pub ratio: f64,
}

fn account(balance: u32) -> Account {
    Account {
        balance: Money(i64::from(balance)),
        ..Account::default()
    }
}

fn root_of(table: &mut Table<AccountId, Account>, trie: &mut Trie) -> Hash {
    table.commit(trie);
    trie.root()
}

/// The root of all rows of a table, computed from scratch.
fn root_from_scratch(table: &Table<AccountId, Account>) -> (Hash, f64) {
    let mut copy = Table::new(table_number::ACCOUNTS);
    for (id, account) in table.iter() {
        copy.insert(*id, *account);
    }
    timed(|| root_of(&mut copy, &mut Trie::default()))
}

/// Changes `changed` of `rows` accounts in each pass, and updates the root.
///
/// # Panics
/// If the updated root differs from a full recalculation, which is a bug.
pub fn measure(rows: u32, changed: u32, passes: usize, seed: u64) -> RootFigures {
    let mut random = Random::new(seed);
    let mut table = Table::new(table_number::ACCOUNTS);
    let id = |participant| AccountId::Participant(ParticipantId(participant));
    for participant in 0..rows {
        table.insert(id(participant), account(participant));
    }
    let mut trie = Trie::default();
    root_of(&mut table, &mut trie);
    let mut update_ns = Vec::new();
    let mut whole_ns = Vec::new();
    for _ in 0..passes.max(1) {
        for _ in 0..changed {
            let balance = random.below(u32::MAX);
            table.insert(id(random.below(rows)), account(balance));
        }
        let (updated, ns) = timed(|| root_of(&mut table, &mut trie));
        update_ns.push(ns);
        let (expected, ns) = root_from_scratch(&table);
        whole_ns.push(ns);
        assert_eq!(updated, expected, "the root follows from the content alone");
    }
    let update = median(update_ns);
    let whole = median(whole_ns);
    RootFigures {
        rows,
        changed,
        update_us: rounded(update / 1e3, 1),
        update_ns_each: rounded(update / f64::from(changed.max(1)), 1),
        whole_us: rounded(whole / 1e3, 1),
        ratio: rounded(update / whole, 6),
    }
}
