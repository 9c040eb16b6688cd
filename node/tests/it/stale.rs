//! Reads from nodes that are cut off from the majority.

use crate::membership::join;
use crate::park::{Node, Park, free_port, participant, submit, wait_for};
use crate::requests::get;
use std::time::Duration;
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Money;
use wattle_node::setup;

const WARNING: &str = r#"id="stale""#;

fn wait_until_stale(node: &Node, is_stale: bool) {
    let client = node.client();
    wait_for("the header and the pages", || {
        client.keys().unwrap();
        let pages = ["/", "/verify", "/mine"].map(|path| get(node, path).1.contains(WARNING));
        (client.stale_ms().is_some() == is_stale && pages == [is_stale; 3]).then_some(())
    });
}

#[test]
fn client_skips_an_isolated_node_or_reports_how_stale_its_response_is() {
    let mut park = Park::new(3);
    let [one, two, three] = [1, 2, 3].map(|node| park.start(node));
    let client = park.client(&[&one, &two]);
    submit(
        &client,
        &mut park.author(&client, &park.registrar),
        participant(1),
    );
    let mut treasurer = park.author(&client, &park.treasurer);
    let id = ParticipantId(1);
    let mut deposit = |amount| {
        let action = Action::Deposit {
            participant: id,
            amount: Money(amount),
            reference: format!("BANK-{amount}"),
        };
        submit(&client, &mut treasurer, action).leaf
    };
    // The second deposit makes the commit of the first one durable at every node.
    deposit(5_000);
    let leaf = deposit(1);
    wait_for("replication", || {
        (three.status().tree_size > leaf).then_some(())
    });
    assert!(three.terminate().success());
    let leaf = deposit(4_000);
    wait_for("replication", || {
        (one.status().tree_size > leaf).then_some(())
    });

    // With another network key, the node cannot talk to its peers.
    setup::create_network_key(&park.path("other.key")).unwrap();
    park.configs[2].network_key = "other.key".into();
    park.configs[2].p2p_listen = format!("127.0.0.1:{}", free_port());
    park.write_config(&park.configs[2]);
    let three = park.start(3);
    wait_until_stale(&three, true);
    let read = |nodes: &[&Node]| {
        let client = park
            .client(nodes)
            .with_credentials(park.credentials(&park.registrar));
        (client.balance(id).unwrap().balance.0, client.stale_ms())
    };
    assert_eq!(read(&[&three, &one]).0, 9_001);
    let age = || {
        let status = three.status();
        status.park_time_ms.0 - status.log_time_ms.0
    };
    let before = age();
    let (balance, stale_ms) = read(&[&three]);
    let after = age();
    assert!((5_000..=5_001).contains(&balance));
    assert!((before..=after).contains(&stale_ms.unwrap()));
}

#[test]
fn cut_off_node_serves_only_the_administrative_keys_that_a_restore_needs() {
    let first = DeliveryInterval(2_000_000);
    let park = Park::stepped_cluster(2, first, &[]);
    let [one, two] = [1, 2].map(|node| park.start(node));
    let client = park.client(&[&one, &two]);
    let mut registrar = park.author(&client, &park.registrar);
    // The second entry makes the commit of the first one durable at both nodes.
    submit(&client, &mut registrar, participant(1));
    let leaf = submit(&client, &mut registrar, participant(2)).leaf;
    wait_for("replication", || {
        (one.status().tree_size > leaf).then_some(())
    });
    assert!(one.terminate().success() && two.terminate().success());

    park.advance_to(first.minus(1).start());
    let one = park.start(1);
    let read = |key| {
        let client = one.client().with_retries(Duration::ZERO);
        let client = client.with_credentials(park.credentials(key));
        client.balance(ParticipantId(1))
    };
    wait_for("the registrar's read", || read(&park.registrar).ok());
    for key in [&park.regulator, &park.treasurer] {
        let error = read(key).unwrap_err();
        assert!(error.to_string().contains("out of sync"), "{error}");
    }

    let _two = park.start(2);
    wait_for("the majority", || read(&park.regulator).ok());
}

#[test]
fn learner_reports_itself_as_stale_while_the_leader_is_down() {
    let mut park = Park::new(1);
    let leader = park.start(1);
    let client = leader.client();
    let mut registrar = park.author(&client, &park.registrar);
    let learner = join(&mut park, &client, &mut registrar, 2);
    wait_until_stale(&learner, false);
    leader.kill();
    wait_until_stale(&learner, true);
    assert_eq!(get(&learner, "/readyz").0, 503);
    let _leader = park.start(1);
    wait_until_stale(&learner, false);
}
