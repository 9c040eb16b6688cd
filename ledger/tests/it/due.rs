//! Things that are due at the same moment are done in a fixed order.

use crate::it::joint::{DAY, at, joint_park};
use crate::it::park::{ALICE, Park};
use crate::it::runs;
use crate::it::trading::place;
use wattle_formats::entry::Entry;
use wattle_market::interval::Timestamp;
use wattle_market::order::Side;
use wattle_state::joint::joint_auction_due;

/// The names of the facts that are derived exactly at `moment`, without consecutive repeats.
fn done_at(park: &mut Park, moment: Timestamp) -> Vec<&'static str> {
    runs::catch_up(park, moment.minus_millis(1));
    assert_eq!(park.ledger.next_due(), moment);
    let applied = park.advance_to(moment);
    let leaves = applied.leaves.iter().map(|leaf| Entry::decode(leaf));
    let names = leaves.filter_map(|entry| match entry.unwrap() {
        Entry::Derived { fact, .. } => Some(fact.name()),
        _ => None,
    });
    let mut names: Vec<&str> = names.collect();
    names.dedup();
    names
}

#[test]
fn due_settlement_runs_before_the_day_ahead_auction() {
    let mut park = joint_park();
    let order = at(DAY, 1, Side::Sell, 1_000, 300_000);
    assert_eq!(park.submit(ALICE, place(order)), [0]);
    let names = done_at(&mut park, joint_auction_due(DAY));
    assert_eq!(
        names,
        ["point_settled", "interval_settled", "joint_cleared"]
    );
}

#[test]
fn due_initial_settlement_runs_before_final_settlement() {
    let names = done_at(&mut runs::park(), runs::due());
    assert_eq!(names, ["point_settled", "interval_settled", "month_closed"]);
}
