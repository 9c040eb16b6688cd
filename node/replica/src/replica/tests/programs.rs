//! Parks with mixed node versions. Existing rule sets stand in for future ones.

use super::membership::registrar_event;
use super::*;
use crate::fixture::{FIRST_INTERVAL, genesis, node_record, registrar};
use wattle_formats::edition::{EDITIONS, Edition, Editions};
use wattle_formats::event::Action;
use wattle_formats::genesis::Genesis;
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::RuleSet;

/// A release whose newest edition adds the price index and all later rule sets.
const NEWER: Editions = Editions(&[
    Edition {
        actions: 55,
        rules: 1,
    },
    Edition {
        actions: 55,
        rules: 5,
    },
]);

/// The first release, which announces no edition.
const FIRST: Editions = Editions(&[Edition {
    actions: 55,
    rules: 5,
}]);

fn first_release(config: Config) -> Config {
    Config {
        editions: FIRST,
        ..config
    }
}

fn upgraded(config: Config) -> Config {
    Config {
        editions: NEWER,
        ..config
    }
}

fn activation(sequence: u64, rules: RuleSet) -> SignedEvent {
    let from = FIRST_INTERVAL.next();
    registrar_event(sequence, Action::ActivateRules { rules, from })
}

impl Park {
    /// Nodes 1 and 2 are upgraded, node 3 runs the first release.
    fn half_upgraded() -> Park {
        let mut park = Park::new(3);
        for id in [1, 2] {
            let config = upgraded(config(3, id));
            park.nodes[id as usize - 1] = Node::start_with(config, Durable::default());
        }
        park.nodes[2] = Node::start_with(first_release(config(3, 3)), Durable::default());
        park.tick(40);
        park
    }

    fn upgrade(&mut self, id: u64) {
        let at = id as usize - 1;
        let node = self.nodes.remove(at).restart_with(upgraded(config(3, id)));
        self.nodes.insert(at, node);
        for other in &mut self.nodes {
            let peer = NodeId(id);
            other.handle(self.now, Input::PeerUnreachable { peer });
        }
        self.tick(40);
    }

    fn outcome(&mut self, node: u64, client: u64, event: &SignedEvent) -> Response {
        self.submit(node, client, event);
        self.tick(10);
        let answer = self.nodes[node as usize - 1].answer(client);
        answer.expect("it is answered").clone()
    }
}

#[test]
fn new_action_is_rejected_until_every_node_is_upgraded() {
    let mut park = Park::half_upgraded();
    let news = activation(1, RuleSet::PriceIndex);
    for node in [1, 2] {
        let refused = Response::TooOld {
            nodes: vec![NodeId(3)],
        };
        assert_eq!(park.outcome(node, node, &news), refused);
    }
    // Actions that the first release supports are still accepted.
    assert_eq!(committed(Some(&park.outcome(1, 3, &event(3, 1)))).1, [0]);
    assert_eq!(committed(Some(&park.outcome(3, 4, &event(3, 2)))).1, [0]);
    park.assert_agree();

    park.upgrade(3);
    let news = activation(3, RuleSet::PriceIndex);
    for node in 1..=3 {
        let outcome = park.outcome(node, 10 + node, &news);
        assert_eq!(committed(Some(&outcome)).1, [0]);
    }
    park.assert_agree();
}

#[test]
fn action_of_the_current_edition_is_accepted_while_a_node_is_offline() {
    let mut park = Park::half_upgraded();
    park.upgrade(3);
    let first = park.outcome(1, 1, &activation(1, RuleSet::PriceIndex));
    assert_eq!(committed(Some(&first)).1, [0]);
    let leader = park.leader();
    let away = (1..=3).find(|id| *id != leader).unwrap();
    let peer = NodeId(away);
    let others = park.nodes.iter_mut();
    for node in others.filter(|node| node.replica.node() != peer) {
        node.handle(park.now, Input::PeerUnreachable { peer });
    }
    let second = activation(2, RuleSet::Certificates);
    park.submit(leader, 2, &second);
    let (_, outcome) = committed(park.nodes[leader as usize - 1].answer(2));
    assert_eq!(outcome, [0]);
}

#[test]
fn rule_set_in_the_genesis_is_accepted_without_peers_announcing_support() {
    let mut park = Park::half_upgraded();
    let founding = |rules: &[RuleSet]| {
        let genesis = genesis(3);
        Genesis::sign(genesis.body(), rules, None, &registrar()).unwrap()
    };
    let again = activation(1, RuleSet::PriceIndex);
    for (rules, too_old) in [(&[][..], vec![NodeId(3)]), (&[RuleSet::PriceIndex], vec![])] {
        let config = Config {
            genesis: founding(rules),
            ..upgraded(config(3, 1))
        };
        park.nodes[0] = Node::start_with(config, Durable::default());
        let peer = NodeId(2);
        park.nodes[0]
            .replica
            .programs
            .record_edition(peer, NEWER.newest());
        assert_eq!(park.nodes[0].replica.too_old_for(&again), too_old);
    }
}

#[test]
fn outdated_node_cannot_join_until_it_is_upgraded() {
    let mut park = Park::half_upgraded();
    park.upgrade(3);
    park.outcome(1, 1, &activation(1, RuleSet::PriceIndex));
    let registration = registrar_event(2, Action::RegisterNode(node_record(4)));
    let registered = |config| Config {
        registration: Some(registration.bytes().to_vec()),
        ..config
    };
    let old = Node::start_with(registered(first_release(config(3, 4))), Durable::default());
    park.nodes.push(old);
    park.outcome(1, 2, &registration);
    park.tick(40);
    let waiting = Alarm::ProgramTooOld { node: NodeId(4) };
    let leader = park.leader() as usize - 1;
    assert_eq!(park.nodes[leader].alarms, [waiting]);
    let standing = |park: &Park| {
        let members = park.nodes[leader].replica.ledger().members();
        members.membership().standing(NodeId(4))
    };
    assert_eq!(standing(&park), None);
    assert_eq!(park.nodes[3].leaves.len(), 1);

    let old = park.nodes.pop().unwrap();
    let newer = old.restart_with(registered(upgraded(config(3, 4))));
    park.nodes.push(newer);
    park.tick(40);
    assert_eq!(standing(&park), Some(NodeStanding::Learner));
    assert_eq!(park.nodes[3].leaves, park.nodes[leader].leaves);
}

#[test]
fn unknown_action_reports_this_node_as_too_old() {
    let mut park = Park::new(3);
    park.tick(40);
    let mut bytes = event(3, 1).bytes().to_vec();
    let action = 1 + 32 + 8 + 8;
    let next = EDITIONS.0.last().unwrap().actions;
    bytes[action..][..4].copy_from_slice(&next.to_le_bytes());
    let input = Input::Submit {
        wants_receipt: true,
        client: ClientId(1),
        event: bytes,
    };
    park.nodes[1].handle(park.now, input);
    let refused = Response::TooOld {
        nodes: vec![NodeId(2)],
    };
    assert_eq!(park.nodes[1].answer(1), Some(&refused));
}

#[test]
fn pending_event_does_not_block_the_removal_of_an_unreachable_peer() {
    let mut park = Park::new(3);
    park.tick(40);
    let leader = park.leader();
    let door = leader % 3 + 1;
    let peer = NodeId((leader + 1) % 3 + 1);
    park.nodes[leader as usize - 1].handle(park.now, Input::PeerUnreachable { peer });
    let removal = Action::SetNodeStanding {
        node: peer,
        standing: NodeStanding::Removed,
    };
    for (number, action) in (1..).zip([Action::SetEdition(EDITIONS.newest()), removal]) {
        park.submit(door, number, &registrar_event(number, action));
        assert_eq!(
            committed(park.nodes[door as usize - 1].answer(number)).1,
            [0]
        );
    }
}

#[test]
fn node_stops_when_the_ledger_requires_a_newer_edition() {
    let too_new = registrar_event(1, Action::SetEdition(EDITIONS.newest() + 1));
    let mut park = Park::new(3);
    park.tick(40);
    assert_eq!(
        park.outcome(1, 1, &too_new),
        Response::TooOld {
            nodes: vec![NodeId(1)]
        }
    );

    let id = genesis(3).park();
    let mut body = too_new.bytes()[..1 + 32 + 8 + 8].to_vec();
    body.extend(999u32.to_le_bytes());
    let signature = registrar().sign(&[b"wattle/event/v0\n", &id.0[..], &body].concat());
    let [unknown, forged] =
        [signature.0, [0; 64]].map(|signature| [&body[..], &signature].concat());
    for (event, stops) in [
        (too_new.bytes().to_vec(), true),
        (unknown, true),
        (forged, false),
    ] {
        let data = Batch::sign(
            id,
            (NodeId(1), &node_keys(1).batch),
            1,
            start(),
            vec![event],
        )
        .encode();
        let durable = Durable {
            entries: vec![StoredEntry {
                index: 1,
                term: 1,
                data,
            }],
            hard_state: StoredHardState {
                term: 1,
                vote: 0,
                commit: 1,
            },
            ..Durable::default()
        };
        let node = Node::start(3, 2, durable);
        assert_eq!(
            (node.stopped.is_some(), node.leaves.len() == 1),
            (stops, stops)
        );
    }
}
