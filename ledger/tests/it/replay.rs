//! Replaying a log with the hashes of its recorded leaves.

use crate::it::park::Park;
use wattle_formats::entry::Entry;
use wattle_formats::log::tree::HashedLeaf;
use wattle_state::ledger::{Ledger, begins_batch};

#[test]
fn altered_or_missing_recorded_leaves_do_not_affect_the_replayed_root() {
    let park = Park::with_default_tenants();
    let edits: [fn(&mut Vec<Vec<u8>>); 4] = [
        |_| {},
        |leaves| leaves[0][5] ^= 1,
        |leaves| leaves.reverse(),
        |leaves| leaves.truncate(1),
    ];
    for edit in edits {
        let mut replayed = Ledger::found(park.ledger.genesis());
        for leaves in park.leaves[1..].chunk_by(|_, next| !begins_batch(next)) {
            let entries: Vec<_> = leaves.iter().map(|it| Entry::decode(it).unwrap()).collect();
            let mut recorded = leaves.to_vec();
            edit(&mut recorded);
            let recorded: Vec<_> = recorded.into_iter().map(HashedLeaf::new).collect();
            let recorded: Vec<_> = recorded.iter().collect();
            replayed.replay_hashed(entries.iter(), &recorded).unwrap();
        }
        assert_eq!(replayed.root(), park.ledger.root());
    }
}
