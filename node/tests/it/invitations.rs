//! Invitations on a node. `testnet/browser/join.test.mjs` covers the browser's side.

use crate::market::{BUYER, SELLER, register, tenant};
use crate::park::{FIRST, Node, Park, wait_for};
use serde_json::json;
use wattle_client::api::Invitation;
use wattle_client::{Client, ClientError};
use wattle_formats::browser::browser_key_message;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::Timestamp;

struct Fixture {
    node: Node,
    park: Park,
}

impl Fixture {
    fn new() -> Fixture {
        let park = Park::stepped(FIRST);
        let node = park.start(1);
        register(&park, &node.client(), FIRST);
        Fixture { node, park }
    }

    fn restart(self) -> Fixture {
        self.node.kill();
        let node = self.park.start(1);
        wait_for("the registry", || {
            node.client().key(&tenant(BUYER).public()).ok()
        });
        Fixture { node, ..self }
    }

    fn client(&self, key: &SigningKey) -> Client {
        self.node
            .client()
            .with_credentials(self.park.credentials(key))
    }

    fn invite(&self, hours: u16) -> Result<Invitation, u16> {
        self.client(&self.park.registrar)
            .invite(Some(SELLER), Some(hours))
            .map_err(status)
    }

    fn open(&self, id: &str) -> u16 {
        http(ureq::get(format!("{}/join/{id}", self.node.url())).call())
    }

    fn accept(&self, id: &str, seed: u8, holder: ParticipantId, label: &str) -> u16 {
        let key = SigningKey::from_seed(&[seed; 32]);
        let proof = key.sign(&browser_key_message(
            &self.park.id(),
            &key.public(),
            Some(holder),
        ));
        let body = json!({ "key": key.public(), "proof": proof, "label": label });
        http(ureq::post(format!("{}/join/{id}/request", self.node.url())).send(body.to_string()))
    }

    fn advance_to(&self, time: Timestamp) {
        self.park.advance_to(time);
        wait_for("the clock", || {
            (self.node.status().park_time_ms == time).then_some(())
        });
    }
}

fn status(error: ClientError) -> u16 {
    match error {
        ClientError::Problem(problem) => problem.status,
        other => panic!("{other:?}"),
    }
}

fn http(response: Result<ureq::http::Response<ureq::Body>, ureq::Error>) -> u16 {
    match response {
        Err(ureq::Error::StatusCode(status)) => status,
        response => response.unwrap().status().as_u16(),
    }
}

#[test]
fn invitation_enrolls_one_key_survives_a_crash_and_expires() {
    let fixture = Fixture::new();
    let Invitation { id, expires_ms, .. } = fixture.invite(1).unwrap();
    assert_eq!(
        expires_ms.0,
        fixture.node.status().park_time_ms.0 + 3_600_000
    );
    // Neither a preview nor an invalid request uses it.
    assert_eq!(fixture.open(&id), 200);
    assert_eq!(fixture.accept(&id, 70, BUYER, "phone"), 400);
    for label in [
        "",
        " phone",
        "a\nb",
        "a\u{202e}b",
        &"x".repeat(65),
        &"x".repeat(2_000),
    ] {
        assert_eq!(fixture.accept(&id, 70, SELLER, label), 400, "{label:?}");
    }
    assert_eq!(fixture.accept(&id, 71, SELLER, "手机"), 200);

    let fixture = fixture.restart();
    fixture.advance_to(expires_ms.minus_millis(1));
    assert_eq!(fixture.accept(&id, 70, SELLER, "phone"), 404);
    assert_eq!(fixture.accept(&id, 71, SELLER, "手机"), 200);
    fixture.advance_to(expires_ms);
    assert_eq!(
        (fixture.open(&id), fixture.accept(&id, 71, SELLER, "手机")),
        (410, 404)
    );
    let listed = fixture
        .client(&fixture.park.registrar)
        .invitations()
        .unwrap();
    assert_eq!(listed.invitations, []);

    let file = fixture.park.path("node-1/invitations.json");
    assert!(file.is_file());
    std::fs::write(file, "[{").unwrap();
    let fixture = fixture.restart();
    assert_eq!(fixture.open(&id), 404);
    assert_eq!(fixture.open(&fixture.invite(1).unwrap().id), 200);
}

#[test]
fn invitation_limit_rejects_new_invitations_until_one_expires() {
    let fixture = Fixture::new();
    assert_eq!(
        (fixture.invite(0), fixture.invite(721)),
        (Err(400), Err(400))
    );
    let open: Vec<_> = (1..=8)
        .map(|hours| fixture.invite(hours).unwrap())
        .collect();
    assert_eq!(fixture.invite(1), Err(409));
    fixture
        .client(&tenant(BUYER))
        .invite(Some(BUYER), None)
        .unwrap();
    fixture.advance_to(open[0].expires_ms);
    fixture.invite(1).unwrap();
    assert_eq!(
        (fixture.open(&open[0].id), fixture.open(&open[1].id)),
        (404, 200)
    );
}

#[test]
fn tenant_and_treasurer_can_create_list_and_cancel_only_their_own_invitations() {
    let fixture = Fixture::new();
    let registrar = fixture.client(&fixture.park.registrar);
    let all =
        [None, Some(SELLER), Some(BUYER)].map(|holder| registrar.invite(holder, None).unwrap());
    assert_eq!(
        registrar
            .invite(Some(ParticipantId(99)), None)
            .map_err(status),
        Err(404)
    );
    for (key, own) in [
        (&fixture.park.treasurer, &all[0]),
        (&tenant(SELLER), &all[1]),
    ] {
        let client = fixture.client(key);
        assert_eq!(
            client.invitations().unwrap().invitations,
            std::slice::from_ref(own)
        );
        for other in all.iter().filter(|it| *it != own) {
            assert_eq!(
                client.invite(other.participant, None).map_err(status),
                Err(403)
            );
            assert_eq!(
                client.cancel_invitation(&other.id).map_err(status),
                Err(404)
            );
        }
        client.cancel_invitation(&own.id).unwrap();
    }
    assert_eq!(all.map(|it| fixture.open(&it.id)), [404, 404, 200]);
}

#[test]
fn invitation_link_with_a_plain_http_or_loopback_address_gets_a_warning() {
    for (origin, for_tenant, for_office) in [
        ("https://power.example.com", false, false),
        ("https://10.0.0.1:8080", false, false),
        ("http://10.0.0.1:8080", true, true),
        ("http://127.0.0.1:8080", true, false),
        ("https://LocalHost", true, false),
        ("https://[::1]:8080", true, false),
    ] {
        let warns = |participant| {
            let invitation = Invitation {
                id: "1-0".into(),
                url: format!("{origin}/join/1-0"),
                participant,
                expires_ms: Timestamp(0),
                request: None,
            };
            invitation.address_warning().is_some()
        };
        assert_eq!(
            (warns(Some(SELLER)), warns(None)),
            (for_tenant, for_office),
            "{origin}"
        );
    }
}
