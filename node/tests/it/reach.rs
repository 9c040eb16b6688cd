//! Nodes that do not reach each other say so, with the cause.

use crate::park::{Park, wait_for};
use crate::wording;
use std::fs;
use wattle_formats::registration::NodeId;
use wattle_node::network::Cause;
use wattle_node::setup;

#[test]
fn cause_of_an_unreachable_peer_is_logged_once_and_shown_in_the_status() {
    let mut park = Park::new(4);
    // Node 2 has another network key, node 3 is down, and where node 4 should be is node 3's port.
    setup::create_network_key(&park.path("other.key")).unwrap();
    park.configs[1].network_key = "other.key".into();
    park.write_config(&park.configs[1]);
    let ports = [2, 3].map(|place: usize| park.configs[place].p2p_listen.clone());
    park.configs[0].peers[2].address = ports[0].clone();
    park.write_config(&park.configs[0]);
    let one = park.start(1);
    let _two = park.start(2);
    let file = park.path("node-1/stderr.log");
    let warnings = |node: u64| {
        let log = fs::read_to_string(&file).unwrap();
        let fields = format!("WARN code=node_unreachable node={node}");
        wording::lines_with(&log, &fields)
            .into_iter()
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    for (node, cause) in [
        (2, Cause::NoAnswer.advice()),
        (3, Cause::NobodyThere.advice()),
    ] {
        wording::check(cause);
        wait_for("the warning", || (!warnings(node).is_empty()).then_some(()));
        let told = warnings(node);
        assert_eq!(told.len(), 1, "{told:?}");
        assert!(told[0].contains(cause), "{told:?}");
        assert!(told[0].contains("(127.0.0.1) does not answer"), "{told:?}");
        let unreached = one.status().unreached;
        let unreached = unreached.iter().find(|one| one.node == NodeId(node));
        let text = unreached.unwrap().cause.clone().unwrap();
        assert!(text.contains(cause), "{text}");
    }
    let _three = park.start(3);
    wait_for("the other cause", || {
        let unreached = one.status().unreached;
        let four = unreached.into_iter().find(|one| one.node == NodeId(4))?;
        four.cause
            .filter(|cause| cause.contains(Cause::AnotherNode.advice()))
    });
    // Dials are retried after a delay, so the connection may follow some time after the start.
    wait_for("node 3", || {
        let unreached = one.status().unreached;
        unreached
            .iter()
            .all(|one| one.node != NodeId(3))
            .then_some(())
    });
    assert!(one.status().disk_free_bytes > Some(0));
}

#[test]
fn nodes_on_one_machine_connect_using_the_same_port_on_two_addresses() {
    let mut park = Park::new(2);
    let port = park.configs[0].p2p_listen.clone();
    let port = port.rsplit_once(':').unwrap().1;
    let second = format!("127.0.0.2:{port}");
    park.configs[1].p2p_listen.clone_from(&second);
    park.configs[0].peers[0].address = second;
    for config in &park.configs {
        park.write_config(config);
    }
    let nodes = [park.start(1), park.start(2)];
    wait_for("a leader", || nodes[0].status().leader);
    assert_eq!(nodes[0].status().unreached, []);
}
