//! Every path reports how far its response is committed and sealed, or has a reason not to. A path
//! that is missing from the table fails the test.

use crate::park::{Node, Park, participant, submit, wait_for};
use serde_json::Value;
use std::collections::BTreeSet;
use wattle_formats::event::{Action, event_hash};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_market::interval::Timestamp;

/// How a path reports it.
enum StageReporting {
    /// The response to this query has `log`, with `committed` and `sealed`.
    Log(&'static str),
    /// The response to this query has these members instead.
    Own(&'static str, &'static [&'static str]),
    /// Not at all, for this reason.
    Not(&'static str),
}

use StageReporting::{Log, Not, Own};

const BYTES: &str = "bytes that were signed: what covers them is the checkpoint's to say";
const SEALED: &str = "a checkpoint is what seals";
const FILES: &str = "two signatures, which prove without any log";

const TABLE: &[(&str, StageReporting)] = &[
    ("/v1/events", Not("submit: the answer is that of the next")),
    ("/v1/events/{hash}", Own("", &["leaf", "sealed"])),
    (
        "/v1/events/{hash}/receipts",
        Not("promises, which the node keeps until a seal"),
    ),
    ("/v1/evidence", Log("")),
    ("/v1/evidence/{id}", Not(FILES)),
    (
        "/v1/sessions",
        Not("a ticket for a browser, which no log has"),
    ),
    ("/v1/invitations", Not("stored outside the ledger")),
    (
        "/v1/invitations/{id}/cancel",
        Not("stored outside the ledger"),
    ),
    ("/v1/keys", Log("")),
    ("/v1/keys/{key}", Log("")),
    (
        "/v1/status",
        Own("", &["tree_size", "sealed", "sealing", "log_time_ms"]),
    ),
    ("/v1/genesis", Not(BYTES)),
    ("/v1/trust", Not(BYTES)),
    ("/v1/time", Not("confirms the node's clock")),
    ("/v1/load-profile", Not("input for estimates")),
    ("/v1/efficiency", Not("an estimate, which is never sealed")),
    ("/v1/efficiency/tests", Not("stored outside the ledger")),
    ("/v1/efficiency/inputs", Not("stored outside the ledger")),
    (
        "/v1/efficiency/temperatures",
        Not("stored outside the ledger"),
    ),
    ("/v1/backup", Not("stored outside the ledger")),
    ("/v1/addresses", Not("stored outside the ledger")),
    ("/v1/addresses/hint", Not("stored outside the ledger")),
    ("/v1/restores", Not("each plan carries its own signatures")),
    ("/v1/faults", Not("stored outside the ledger")),
    ("/v1/faults/details", Not("stored outside the ledger")),
    ("/v1/trust/certificate", Not("stored outside the ledger")),
    ("/v1/trust/network-key", Not("stored outside the ledger")),
    ("/v1/leaves", Not("the backup compares them with the root")),
    ("/v1/backup/report", Not("stored outside the ledger")),
    ("/v1/tls-certificate", Not("stored outside the ledger")),
    (
        "/v1/closing-balance",
        Log("?participant=1&interval=2000000"),
    ),
    ("/v1/registry", Log("")),
    ("/v1/park", Log("")),
    ("/v1/outlook", Log("?from=2000000&to=2000010")),
    ("/v1/outlook/contracts", Log("?participant=1")),
    (
        "/v1/readings",
        Not("has `log` as well, but no meter is there"),
    ),
    (
        "/v1/meters/{meter}/notice",
        Not("what a gateway tells a node, which no log has"),
    ),
    ("/v1/references/{hash}", Log("")),
    ("/v1/browser-keys", Log("")),
    ("/v1/unconfirmed-deposits", Log("")),
    ("/v1/unconfirmed-notes", Log("")),
    ("/v1/identifiers", Log("")),
    ("/v1/book", Log("?interval=2000000")),
    ("/v1/order-books", Log("?from=2000000&to=2000010")),
    ("/v1/prices", Log("?from=2000000&to=2000010")),
    ("/v1/price-index", Log("?from=2000000&to=2000010")),
    ("/v1/orders", Log("?participant=1")),
    ("/v1/trades", Log("?participant=1&from=2000000&to=2000010")),
    ("/v1/bundles", Log("?participant=1&from=2000000&to=2000010")),
    ("/v1/balance", Log("?participant=1")),
    (
        "/v1/statement",
        Log("?participant=1&from=2000000&to=2000010"),
    ),
    ("/v1/days", Log("?participant=1&from=2000000&to=2000010")),
    ("/v1/green", Log("?participant=1&interval=2000000")),
    ("/v1/invoices", Log("?participant=1")),
    ("/v1/months", Log("")),
    ("/v1/declarations", Own("?year=2027", &["declarations"])),
    ("/v1/billing", Log("")),
    ("/v1/corrections", Log("")),
    ("/v1/disputes", Log("")),
    ("/v1/requests", Log("")),
    ("/v1/log", Log("?from=0")),
    ("/v1/surplus", Own("", &["days", "has_unknown", "hours"])),
    (
        "/v1/changes",
        Own("", &["months", "other_changes", "pending"]),
    ),
    ("/v1/corrections/{hash}", Not(BYTES)),
    ("/v1/books", Not("the input of a calculation")),
    ("/v1/state", Not("a snapshot, which includes its own size")),
    ("/v1/draft", Own("", &["pending", "draft"])),
    (
        "/v1/reconciliation",
        Own("?month=2027-01", &["pending", "reconciliation"]),
    ),
    (
        "/v1/certificates",
        Log("?participant=1&from=2000000&to=2000010"),
    ),
    (
        "/v1/certificates/{id}",
        Not("has `log` as well, but no certificate is there before a final run"),
    ),
    ("/v1/entries", Log("?from=0&count=10")),
    (
        "/v1/witnesses",
        Not("sizes that witnesses cosigned, which are sealed"),
    ),
    ("/v1/logs", Log("")),
    ("/checkpoint", Not(SEALED)),
    ("/checkpoint/witnessed", Not(SEALED)),
    ("/checkpoint/{size}", Not(SEALED)),
    ("/tile/{level}/{index}", Not(BYTES)),
    ("/tile/{level}/{index}.p/{width}", Not(BYTES)),
    ("/tile/entries/{index}", Not(BYTES)),
    ("/tile/entries/{index}.p/{width}", Not(BYTES)),
    ("/livez", Not("says nothing of the ledger")),
    ("/readyz", Not("says nothing of the ledger")),
    ("/openapi.json", Not("says nothing of the ledger")),
    ("/metrics", Not("has both sizes, as figures")),
];

/// All paths, by the description that the router is made with.
fn routed() -> BTreeSet<String> {
    let description = wattle_node::api::description();
    let paths = description["paths"].as_object().unwrap();
    paths.keys().cloned().collect()
}

/// Requests a path as the regulator.
fn get_as_regulator(park: &Park, node: &Node, target: &str) -> Value {
    let credentials = park.credentials(&park.regulator);
    let mut request = ureq::get(format!("{}{target}", node.url()));
    let signed = credentials.sign("GET", target, node.status().park_time_ms);
    for (name, value) in signed.headers() {
        request = request.header(name, value);
    }
    let mut response = request
        .call()
        .unwrap_or_else(|error| panic!("{target}: {error}"));
    let text = response.body_mut().read_to_string().unwrap();
    serde_json::from_str(&text).unwrap_or_else(|error| panic!("{target}: {error}: {text}"))
}

#[test]
fn every_api_route_reports_committed_and_sealed_sizes_or_is_exempt() {
    let named = TABLE.iter().map(|(path, _)| (*path).to_owned()).collect();
    assert_eq!(
        routed(),
        named,
        "say in this table how each path tells committed, sealed and final apart"
    );
    let park = Park::new(1);
    let node = park.start(1);
    let client = park.client(&[&node]);
    let mut registrar = park.author(&client, &park.registrar);
    submit(&client, &mut registrar, participant(1));
    let key = SigningKey::from_seed(&[7; 32]).public();
    let role = Role::Tenant(ParticipantId(1));
    let event = registrar.sign(Action::AddKey { key, role }, Timestamp(0));
    client.submit(&event, crate::park::PATIENCE).unwrap();
    let hash = event_hash(event.bytes());
    wait_for("a seal", || node.status().sealed);
    for (path, told) in TABLE {
        let path = path.replace("{hash}", &hash.to_string());
        let path = path.replace("{key}", &key.to_string());
        match told {
            Log(query) => {
                let target = format!("{path}{query}");
                let answer = get_as_regulator(&park, &node, &target);
                let log = &answer["log"];
                let committed = log["committed"].as_u64();
                let sealed = log["sealed"].as_u64();
                assert!(
                    sealed > Some(0) && sealed <= committed,
                    "{target}: {answer}"
                );
                assert!(committed <= Some(node.status().tree_size), "{answer}");
            }
            Own(query, members) => {
                let answer = get_as_regulator(&park, &node, &format!("{path}{query}"));
                for member in *members {
                    assert!(answer.get(member).is_some(), "{path}: {member}: {answer}");
                }
            }
            Not(reason) => assert!(reason.len() > 10, "{path}"),
        }
    }
    assert!(node.terminate().success());
}
