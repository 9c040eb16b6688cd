//! A node that has missed more terms than one message may add.

use super::*;
use crate::limits::TERM_LEAD_MAX;
use crate::snapshot::Manifest;

#[test]
fn node_returns_after_any_number_of_missed_terms() {
    for missed in [TERM_LEAD_MAX, TERM_LEAD_MAX + 1, 20 * TERM_LEAD_MAX] {
        let mut park = Park::new(3);
        park.tick(40);
        for node in &mut park.nodes[..2] {
            node.durable.hard_state.term += missed;
        }
        park.nodes = park.nodes.drain(..).map(|node| node.restart(3)).collect();

        park.tick(80);
        park.submit(3, 1, &event(3, 1));
        committed(park.nodes[2].answer(1));
        park.assert_agree();
    }
}

#[test]
fn only_a_members_manifest_raises_the_term_and_it_is_stored_at_once() {
    let mut node = Node::start(3, 3, Durable::default());
    for (from, claimed, steps) in [(9, 9, 0), (2, 1, 0), (1, 1, 1), (1, 1, 2)] {
        let manifest = Manifest {
            to: NodeId(3),
            from: NodeId(claimed),
            term: 1 << 40,
            entry: EntryId { index: 9, term: 1 },
            roster: node.replica.consensus.roster().clone(),
            size: 9,
            root: Hash::ZERO,
        };
        let input = Input::PeerMessage {
            from: NodeId(from),
            bytes: PeerMessage::Manifest(manifest).encode(),
        };
        assert_eq!(node.handle(start(), input), []);
        assert_eq!(node.durable.hard_state.term, steps * TERM_LEAD_MAX);
    }
}
