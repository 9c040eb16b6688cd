//! Every route of the router against every kind of key, by signature and by cookie.

use crate::market::{BUYER, SELLER, meter_key, register, tenant};
use crate::membership::{newcomer, set};
use crate::park::{FIRST, Node, PATIENCE, Park, submit, wait_for};
use Class::{Ended, Meter, Neighbor, Office, OtherMeter, Owner, Round};
use std::io::{BufRead as _, BufReader};
use ureq::http::{Request, Response};
use wattle_client::api::MeterNotice;
use wattle_client::keyfile;
use wattle_formats::browser::{BrowserGrant, BrowserLimits, BrowserTerms, browser_key_message};
use wattle_formats::event::{Action, delegation_message, rotation_message};
use wattle_formats::hash::sha256;
use wattle_formats::keys::SigningKey;
use wattle_formats::nodes::NodeStanding;
use wattle_formats::record::PaymentOptions;
use wattle_formats::registration::{DelegationLimits, NodeId, ParticipantId, Role};
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};

const EXPIRY: DeliveryInterval = DeliveryInterval(FIRST.0 + 1);

/// A key's relation to participant 1 and meter 1, whose data is requested.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Class {
    Office,
    Owner,
    Neighbor,
    Meter,
    OtherMeter,
    Ended,
    Round,
}

const PUBLIC: &str = "/v1/backup /v1/addresses /v1/faults /v1/restores /v1/trust/certificate \
    / /verify /live /pages/{name} /open /close /livez /readyz /metrics \
    /openapi.json /checkpoint /checkpoint/{size} /checkpoint/witnessed /tile/{level}/{index} \
    /tile/{level}/{index}.p/{width} /v1/events /v1/events/{hash} /v1/events/{hash}/receipts \
    /v1/park /v1/keys /v1/keys/{key} /v1/genesis \
    /v1/witnesses /v1/logs /v1/status /v1/trust /signing /signing/reason /join/{id} \
    /join/{id}/request";

/// Who may use a route; `None` if it is public. An unlisted route must be private to its owner.
fn allowed(path: &str) -> Option<&'static [Class]> {
    Some(match path {
        _ if PUBLIC.split(' ').any(|public| public == path) => return None,
        "/office/meters/offline" => &[Office],
        _ if path == "/office" || path.starts_with("/office/meters") => &[Office, Round],
        _ if path.starts_with("/office") => &[Office],
        _ if path.starts_with("/tile/entries") || path == "/export.zip" => &[Office],
        "/v1/time" | "/v1/entries" | "/v1/reconciliation" | "/v1/references/{hash}" => &[Office],
        "/v1/state" | "/v1/books" | "/v1/corrections/{hash}" | "/v1/backup/report" => &[Office],
        "/v1/tls-certificate" | "/v1/requests" | "/v1/changes" | "/v1/log" => &[Office],
        "/v1/addresses/hint" | "/v1/faults/details" | "/v1/leaves" => &[Office],
        "/v1/trust/network-key" => &[Office],
        "/mine" => &[Office, Owner, Neighbor, Round],
        "/v1/surplus" | "/v1/months" | "/v1/outlook" => &[Office, Owner, Neighbor],
        "/v1/book" | "/v1/order-books" | "/v1/prices" | "/v1/price-index" => {
            &[Office, Owner, Neighbor]
        }
        "/v1/registry" => &[Office, Owner, Neighbor, Meter, OtherMeter, Round],
        "/v1/efficiency/inputs" | "/v1/efficiency/tests" => &[Owner],
        "/v1/efficiency/temperatures" => &[Office],
        "/v1/browser-keys" | "/v1/unconfirmed-deposits" | "/v1/unconfirmed-notes" => {
            &[Office, Owner, Neighbor]
        }
        "/office/invitations" => &[Office],
        _ if path.starts_with("/v1/invitations") => &[Office, Owner, Neighbor],
        "/v1/readings" => &[Office, Owner, Meter],
        "/v1/meters/{meter}/notice" => &[Meter],
        // Evidence is filtered per reader, which the evidence tests cover.
        "/v1/sessions" | "/v1/identifiers" | "/v1/evidence" | "/v1/evidence/{id}" => {
            &[Office, Owner, Neighbor, Meter, OtherMeter, Round]
        }
        _ => &[Office, Owner],
    })
}

/// Whether a key can grant browser keys to anyone. `invitations.rs` tests to whom.
fn can_invite(name: &str) -> bool {
    let issuers = ["registrar", "treasurer", "tenant", "neighbor"];
    issuers.contains(&name.trim_end_matches(" (cookie)"))
}

/// A well-formed request target for a route, about participant 1 and an interval.
pub fn target(path: &str, operation: &serde_json::Value, at: DeliveryInterval) -> String {
    let mut target = path.to_owned();
    let parameters = operation["parameters"].as_array().into_iter().flatten();
    for parameter in parameters.filter(|it| it["in"] == "query" && it["required"] == true) {
        let separator = if target.contains('?') { '&' } else { '?' };
        let name = parameter["name"].as_str().unwrap();
        target += &format!("{separator}{name}={{{name}}}");
    }
    target += match path.rsplit('/').next().unwrap() {
        _ if path.starts_with("/office") => "",
        "billing" | "corrections" | "disputes" | "draft" => "?participant={participant}",
        "declarations" => "&participant={participant}",
        "readings" => "&interval={interval}",
        "order" => "?side=buy&point=1&interval=2000009&quantity=1&limit=0.5",
        _ => "",
    };
    let value = |name| match name {
        "id" if path.contains("certificates") => "1-2000000".to_owned(),
        "hash" | "event" | "id" | "sha256" | "key" => MeterNotice::hash("").to_string(),
        "interval" | "from" | "to" => at.0.to_string(),
        "month" => LocalMonth::of(at, 480).to_string(),
        "day" => wattle_words::moment::day_and_time(at, 480).0,
        "year" => (LocalMonth::of(at, 480).0 / 12).to_string(),
        "index" => "000".to_owned(),
        "name" => "page.js".to_owned(),
        _ => "1".to_owned(),
    };
    let parts = target.split(['{', '}']).enumerate();
    parts
        .map(|(place, part)| {
            if place % 2 == 0 {
                part.to_owned()
            } else {
                value(part)
            }
        })
        .collect()
}

fn key(seed: u8) -> SigningKey {
    SigningKey::from_seed(&[seed; 32])
}

pub struct Fixture {
    pub node: Node,
    pub park: Park,
    agent: ureq::Agent,
}

impl Fixture {
    fn new() -> Fixture {
        let fixture = Fixture::of(Park::stepped(FIRST));
        register(&fixture.park, &fixture.node.client(), FIRST);
        fixture
    }

    pub fn of(park: Park) -> Fixture {
        let node = park.start(1);
        let config = ureq::Agent::config_builder()
            .http_status_as_error(false)
            .max_redirects(0)
            .proxy(None)
            .timeout_recv_response(Some(PATIENCE));
        let agent = config.build().new_agent();
        Fixture { node, park, agent }
    }

    pub fn submit(&self, key: &SigningKey, action: Action) {
        let client = self.node.client();
        submit(&client, &mut self.park.author(&client, key), action);
    }

    fn office(&self) -> wattle_client::Client {
        self.park
            .client(&[&self.node])
            .with_credentials(self.park.credentials(&self.park.treasurer))
    }

    fn add(&self, seed: u8, role: Role) -> SigningKey {
        let action = Action::AddKey {
            key: key(seed).public(),
            role,
        };
        self.submit(&self.park.registrar, action);
        key(seed)
    }

    fn revoke(&self, key: &SigningKey) {
        let key = key.public();
        self.submit(&self.park.registrar, Action::RevokeKey { key });
    }

    fn delegate(&self, seed: u8, by: &SigningKey, until: DeliveryInterval) -> SigningKey {
        let delegate = key(seed);
        let key = delegate.public();
        let limits = DelegationLimits {
            points: vec![PointId(1)],
            order_energy: WattHours(1),
            day_energy: WattHours(1),
            day_money: Money(1),
            from: FIRST,
            until,
        };
        let proof = delegate.sign(&delegation_message(&self.park.id(), &by.public(), &key));
        self.submit(by, Action::Delegate { key, limits, proof });
        delegate
    }

    /// A browser key of the office, or else of the owner.
    fn browser(&self, seed: u8, class: Class, until: DeliveryInterval) -> SigningKey {
        let participant = (class != Office).then_some(SELLER);
        let limits = BrowserLimits {
            permissions: Vec::new(),
            event_amount: Money(0),
            day_amount: Money(0),
            min_price: Default::default(),
            max_price: Default::default(),
        };
        let terms = BrowserTerms {
            expires: until.start(),
            limits,
            ceiling: None,
        };
        self.grant(seed, participant, terms)
    }

    /// A meter reader's phone. Version 0.6 gave it a price range.
    pub fn reader(
        &self,
        seed: u8,
        max_price: Option<Price>,
        until: DeliveryInterval,
    ) -> SigningKey {
        let prices = self.office().registry().unwrap().price_range();
        let mut terms = wattle_defaults::browser::reader(prices, self.node.status().park_time_ms);
        terms.expires = until.start();
        terms.limits.max_price = max_price.unwrap_or(terms.limits.max_price);
        self.grant(seed, None, terms)
    }

    fn grant(
        &self,
        seed: u8,
        participant: Option<ParticipantId>,
        terms: BrowserTerms,
    ) -> SigningKey {
        let public = key(seed).public();
        let grant = BrowserGrant {
            key: public,
            participant,
            label: "browser".into(),
            terms,
            proof: key(seed).sign(&browser_key_message(&self.park.id(), &public, participant)),
        };
        self.submit(
            &self.park.registrar,
            Action::GrantBrowserKey(Box::new(grant)),
        );
        key(seed)
    }

    pub fn call(
        &self,
        method: &str,
        target: &str,
        headers: &[(&str, String)],
    ) -> Response<ureq::Body> {
        let mut request = Request::builder()
            .method(method)
            .uri(self.node.url() + target);
        for (name, value) in headers {
            request = request.header(*name, value);
        }
        match method {
            "GET" => self.agent.run(request.body(()).unwrap()).unwrap(),
            _ => self.agent.run(request.body("").unwrap()).unwrap(),
        }
    }

    fn ticket(&self, key: &SigningKey) -> String {
        let client = self
            .node
            .client()
            .with_credentials(self.park.credentials(key));
        format!("/open?ticket={}", client.session().unwrap().ticket)
    }

    fn cookie(&self, key: &SigningKey) -> [(&'static str, String); 1] {
        let opened = self.call("GET", &self.ticket(key), &[]);
        let cookie = opened.headers()["set-cookie"].to_str().unwrap();
        [("cookie", cookie.split(';').next().unwrap().to_owned())]
    }

    /// Active keys, each with the class that it has after [`Fixture::end_keys`].
    fn keys(&self) -> Vec<(&'static str, Class, SigningKey)> {
        let park = &self.park;
        let of_node =
            |id| keyfile::read(&park.path(&format!("node-{id}/keys/receipt.pem")), None).unwrap();
        let owner = tenant(SELLER);
        let later = EXPIRY.next();
        vec![
            ("registrar", Office, park.registrar.clone()),
            ("treasurer", Office, park.treasurer.clone()),
            ("regulator", Office, park.regulator.clone()),
            ("node", Office, of_node(1)),
            (
                "node's event key",
                Office,
                self.add(10, Role::Node(NodeId(1))),
            ),
            ("tenant", Owner, owner.clone()),
            ("delegate", Owner, self.delegate(11, &owner, later)),
            ("phone", Owner, self.browser(40, Owner, later)),
            ("office browser", Office, self.browser(41, Office, later)),
            ("meter reader", Round, self.reader(45, None, later)),
            (
                "earlier meter reader",
                Office,
                self.reader(46, Some(Price(1_600_000)), later),
            ),
            ("expired phone", Ended, self.browser(42, Owner, EXPIRY)),
            (
                "expired office browser",
                Ended,
                self.browser(43, Office, EXPIRY),
            ),
            (
                "revoked office browser",
                Ended,
                self.browser(44, Office, later),
            ),
            ("neighbor", Neighbor, tenant(BUYER)),
            ("meter", Meter, meter_key(1)),
            ("other meter", OtherMeter, meter_key(3)),
            ("revoked tenant", Ended, self.add(20, Role::Tenant(SELLER))),
            ("revoked regulator", Ended, self.add(21, Role::Regulator)),
            ("revoked meter", Ended, meter_key(2)),
            ("rotated tenant", Ended, self.add(22, Role::Tenant(SELLER))),
            ("revoked delegate", Ended, self.delegate(23, &owner, later)),
            ("expired delegate", Ended, self.delegate(24, &owner, EXPIRY)),
            (
                "revoked key's delegate",
                Ended,
                self.delegate(25, &key(20), later),
            ),
            // A rotation hands delegations over to the new key.
            (
                "rotated key's delegate",
                Owner,
                self.delegate(26, &key(22), later),
            ),
            ("removed node", Ended, {
                // While node 2 has not reported its version, no browser key can be granted.
                self.submit(&park.registrar, Action::RegisterNode(newcomer(park, 2).1));
                of_node(2)
            }),
            (
                "removed node's event key",
                Ended,
                self.add(27, Role::Node(NodeId(2))),
            ),
        ]
    }

    fn end_keys(&self) {
        for key in [key(20), key(21), key(44), meter_key(2)] {
            self.revoke(&key);
        }
        let new = key(30).public();
        let proof = key(30).sign(&rotation_message(&self.park.id(), &key(22).public(), &new));
        self.submit(&key(22), Action::RotateKey { new, proof });
        self.submit(
            &tenant(SELLER),
            Action::RevokeDelegate {
                key: key(23).public(),
            },
        );
        let client = self.node.client();
        let mut registrar = self.park.author(&client, &self.park.registrar);
        set(&client, &mut registrar, 2, NodeStanding::Removed);
        self.advance_to(EXPIRY.start());
    }

    pub fn advance_to(&self, time: Timestamp) {
        self.park.advance_to(time);
        wait_for("the clock", || {
            (self.node.status().park_time_ms == time).then_some(())
        });
    }
}

#[test]
fn empty_backup_report_is_accepted_only_if_the_signed_body_hash_matches() {
    let fixture = Fixture::new();
    let credentials = fixture.park.credentials(&fixture.park.registrar);
    for (signed_body, status) in [("{}", 400), ("", 204)] {
        let target = format!(
            "/v1/backup/report?sha256={}",
            sha256(&[signed_body.as_bytes()])
        );
        let signed = credentials.sign("POST", &target, fixture.node.status().park_time_ms);
        assert_eq!(
            fixture.call("POST", &target, &signed.headers()).status(),
            status
        );
        let backup = fixture.node.client().backup().unwrap();
        assert_eq!(backup.age_s.is_some(), status == 204);
    }
}

#[test]
fn payment_code_counts_only_from_the_registrars_key() {
    let fixture = Fixture::new();
    for (signer, code) in [
        (&fixture.park.registrar, "wxp://landlord"),
        (&fixture.park.treasurer, "wxp://other"),
    ] {
        let options = PaymentOptions {
            code: code.to_owned(),
            ..PaymentOptions::default()
        };
        fixture.submit(signer, options.action());

        let registry = fixture.office().registry().unwrap();
        assert_eq!(registry.payment_options().code, "wxp://landlord");
    }
}

#[test]
fn a_tenant_lists_only_their_own_browser_keys() {
    let fixture = Fixture::new();
    let office = fixture.browser(40, Office, EXPIRY);
    let phone = fixture.browser(41, Owner, EXPIRY);
    let both = [office.public(), phone.public()];
    for (reader, expected) in [
        (office, &both[..]),
        (phone, &both[1..]),
        (tenant(BUYER), &[]),
    ] {
        let client = fixture
            .node
            .client()
            .with_credentials(fixture.park.credentials(&reader));
        let keys = client.browser_keys().unwrap().keys;
        assert_eq!(Vec::from_iter(keys.iter().map(|it| it.key)), expected);
    }
    // The list of all keys has no office browsers.
    let all = fixture.office().keys().unwrap().keys;
    assert!(all.iter().all(|it| it.role != Role::Clerk));
}

#[test]
fn every_route_admits_exactly_the_active_keys_of_its_audience() {
    let fixture = Fixture::new();
    let keys = fixture.keys();
    // Every key can still sign in one millisecond before the expiry.
    fixture.advance_to(EXPIRY.start().minus_millis(1));
    let cookies: Vec<_> = keys.iter().map(|(.., key)| fixture.cookie(key)).collect();
    let tickets: Vec<_> = keys.iter().map(|(.., key)| fixture.ticket(key)).collect();
    fixture.end_keys();
    let listed = fixture.office().keys().unwrap().keys;
    for ((name, class, key), ticket) in keys.iter().zip(tickets) {
        let opened = fixture.call("GET", &ticket, &[]);
        assert_eq!(
            opened.headers().contains_key("set-cookie"),
            *class != Ended,
            "{name}"
        );
        if let Some(row) = listed.iter().find(|row| row.key == key.public()) {
            assert_eq!(
                row.expired || row.revoked.is_some(),
                *class == Ended,
                "{name}"
            );
        }
    }

    let description = wattle_node::api::description();
    let mut routes = wattle_node::api::routes();
    // Signing out ends the cookies.
    routes.sort_by_key(|(_, path)| path == "/close");
    for (method, path) in routes {
        let target = target(&path, &description["paths"][&path][method], FIRST);
        let method = method.to_uppercase();
        let audience = allowed(&path);
        let check = |name: &str, class: Option<Class>, headers: &[(&str, String)]| {
            let response = fixture.call(&method, &target, headers);
            let status = response.status().as_u16();
            let case = format!("{method} {target} as {name}: {status}");
            let expected: &[u16] = match (audience, class) {
                // A key that has ended must not take the visitor's list for the whole one.
                (None, Some(Ended)) if path == "/v1/keys" => &[403],
                (None, _) => &[200, 303, 400, 404],
                (Some(_), None) => &[401],
                (Some(audience), Some(class)) if !audience.contains(&class) => &[403],
                _ if path == "/v1/time" && !matches!(name, "registrar" | "treasurer") => &[403],
                _ if path == "/v1/tls-certificate" && name != "registrar" => &[403],
                _ if path == "/v1/trust/network-key" && name != "registrar" => &[403],
                // These nodes have no TLS.
                _ if path == "/v1/trust/network-key" => &[404],
                _ if path == "/v1/addresses/hint" && name != "registrar" => &[403],
                _ if path == "/v1/addresses/hint" => &[400],
                _ if path.starts_with("/v1/invitations") && !can_invite(name) => &[403],
                _ if method == "POST" && path == "/v1/invitations" => &[400],
                // The empty body is not valid evidence.
                _ if method == "POST" && path == "/v1/evidence" => &[400],
                _ if path.starts_with("/v1/efficiency/") => &[400],
                _ => &[200, 204, 303, 404],
            };
            assert!(expected.contains(&status), "{case}");
            if audience.is_some() {
                assert_eq!(response.headers()["cache-control"], "no-store", "{case}");
            }
        };
        let signed = |key: &SigningKey| {
            fixture
                .park
                .credentials(key)
                .sign(&method, &target, EXPIRY.start())
                .headers()
        };
        check("anonymous", None, &[]);
        check("unregistered", Some(Ended), &signed(&key(99)));
        for ((name, class, key), cookie) in keys.iter().zip(&cookies) {
            check(name, Some(*class), &signed(key));
            // A cookie authorizes reads only.
            let class = (method == "GET").then_some(*class);
            check(&format!("{name} (cookie)"), class, cookie);
        }
    }
}

#[test]
fn live_stream_carries_only_public_data_after_its_key_is_revoked() {
    let fixture = Fixture::new();
    let events = |headers: &[(&str, String)]| {
        let body = fixture.call("GET", "/live", headers).into_body();
        let lines = BufReader::new(body.into_reader()).lines();
        lines.map(Result::unwrap).filter(|line| !line.is_empty())
    };
    let mut open = events(&fixture.cookie(&tenant(SELLER)));
    fixture.revoke(&tenant(SELLER));
    let public = events(&[]).next().unwrap();
    assert!(public.starts_with("data:"));
    // A seal may still change the page. Keep-alive comments bound the wait.
    assert!(open.by_ref().take(4).any(|event| event == public));
}
