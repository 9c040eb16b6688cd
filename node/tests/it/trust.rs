//! TLS trust follows the registrar's key.

use crate::park::{Node, Park, free_port, submit, wait_for};
use crate::tls::{certify_by, with_tls};
use std::fs;
use wattle_client::{Client, ClientError, Trust};
use wattle_formats::event::{Action, rotation_message};
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_formats::recovery::{Operation, Request};
use wattle_formats::registration::Role;

fn key(seed: u8) -> SigningKey {
    SigningKey::from_seed(&[seed; 32])
}

fn park() -> Park {
    let mut park = Park::new(1);
    park.configs[0].api_listen = format!("127.0.0.1:{}", free_port());
    with_tls(park)
}

/// Starts the node with a certificate from a new CA that `registrar` endorses.
fn serve(park: &Park, registrar: &SigningKey) -> Node {
    certify_by(park, registrar.clone(), "127.0.0.1", 90);
    let node = park.start(1);
    let client = node.client().with_trust(Trust::unverified());
    wait_for("a leader", || client.status().unwrap().leader);
    node
}

/// Whether a new process with this data directory accepts the node.
fn accepts(park: &Park, directory: &str, node: &Node) -> bool {
    fs::create_dir_all(park.path(directory)).unwrap();
    let trust = Trust::of_park(&park.genesis).stored_in(&park.path(directory));
    match Client::new(&[node.url()])
        .unwrap()
        .with_trust(trust)
        .status()
    {
        Ok(_) => true,
        Err(ClientError::Tls { .. }) => false,
        Err(error) => panic!("{error}"),
    }
}

fn record(park: &Park, node: &Node, author: &SigningKey, action: Action) {
    let client = node.client();
    submit(&client, &mut park.author(&client, author), action);
}

fn rotate(park: &Park, node: &Node, old: &SigningKey, new: &SigningKey) {
    let proof = new.sign(&rotation_message(&park.id(), &old.public(), &new.public()));
    record(
        park,
        node,
        old,
        Action::RotateKey {
            new: new.public(),
            proof,
        },
    );
}

#[test]
fn ca_of_a_retired_registrar_key_is_trusted_until_replaced_and_cannot_be_reissued() {
    let park = park();
    let node = serve(&park, &park.registrar);
    let running = park.client(&[&node]);
    running.status().unwrap();
    let original = ["api.crt", "api.pem"].map(|name| (name, fs::read(park.path(name)).unwrap()));
    rotate(&park, &node, &park.registrar, &key(10));
    let spare = key(11).public();
    let role = Role::Registrar;
    record(&park, &node, &key(10), Action::AddKey { key: spare, role });
    record(
        &park,
        &node,
        &key(11),
        Action::RevokeKey {
            key: key(10).public(),
        },
    );
    assert!(accepts(&park, "tenant", &node) && accepts(&park, "tenant", &node));
    node.kill();

    for retired in [&park.registrar, &key(10)] {
        let node = serve(&park, retired);
        assert!(!accepts(&park, "tenant", &node) && !accepts(&park, "newcomer", &node));
    }
    // A client that knows of the retirement does not depend on the node's record.
    fs::remove_file(park.path("node-1/tls-authorities.json")).unwrap();
    assert!(!accepts(&park, "tenant", &serve(&park, &park.registrar)));

    let node = serve(&park, &key(11));
    assert!(accepts(&park, "tenant", &node) && accepts(&park, "absent", &node));
    running.status().unwrap();
    assert_eq!(
        Client::new(&[node.url()])
            .unwrap()
            .discover()
            .unwrap()
            .park(),
        park.id()
    );
    node.kill();
    for (name, bytes) in original {
        fs::write(park.path(name), bytes).unwrap();
    }
    assert!(!accepts(&park, "tenant", &park.start(1)));
}

#[test]
fn tls_trust_moves_to_the_registrar_appointed_by_the_recovery_key() {
    let park = park();
    let node = serve(&park, &park.registrar);
    let recovery = key(20);
    let lost = key(21);
    let new = key(22);
    let request = |previous, operation, signers: &[&SigningKey]| {
        let mut request = Request::new(park.id(), previous, operation);
        signers.iter().for_each(|key| request.approve(key));
        let id = request.id();
        record(
            &park,
            &node,
            &park.treasurer,
            Action::Recovery(Box::new(request)),
        );
        id
    };
    let set = Operation::SetKey {
        key: Some(recovery.public()),
    };
    let id = request(
        Hash::ZERO,
        set,
        &[&park.registrar, &park.treasurer, &recovery],
    );
    rotate(&park, &node, &park.registrar, &lost);
    assert!(accepts(&park, "tenant", &node));
    let replace = Operation::ReplaceOffice {
        role: Role::Registrar,
        key: new.public(),
    };
    request(id, replace, &[&recovery, &new]);
    node.kill();

    let node = serve(&park, &new);
    assert!(accepts(&park, "tenant", &node) && accepts(&park, "absent", &node));
    node.kill();
    assert!(!accepts(&park, "tenant", &serve(&park, &lost)));
}
