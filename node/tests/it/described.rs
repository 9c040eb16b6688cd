//! Checks the OpenAPI description against a real node.

use crate::park::{Node, PATIENCE, Park, participant, submit, wait_for};
use crate::wording;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use wattle_client::api::Problem;
use wattle_formats::event::{Action, event_hash};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_market::interval::Timestamp;

/// Sends a signed request, and returns the status, media type and body.
fn signed_request(park: &Park, node: &Node, target: &str) -> (u16, String, String) {
    let credentials = park.credentials(match target {
        // The regulator cannot see invitations.
        "/v1/invitations" => &park.registrar,
        _ => &park.regulator,
    });
    let request = ureq::get(format!("{}{target}", node.url())).config();
    let mut request = request.http_status_as_error(false).build();
    let signed = credentials.sign("GET", target, node.status().park_time_ms);
    for (name, value) in signed.headers() {
        request = request.header(name, value);
    }
    let mut response = request.call().unwrap();
    let kind = response.headers()["content-type"].to_str().unwrap();
    let kind = kind.split(';').next().unwrap().to_owned();
    let body = response.body_mut().read_to_vec().unwrap();
    let text = String::from_utf8_lossy(&body).into_owned();
    (response.status().as_u16(), kind, text)
}

/// The names of an operation's parameters in a path or a query.
fn parameters<'a>(operation: &'a Value, place: &str) -> Vec<&'a str> {
    let all = operation["parameters"].as_array().unwrap().iter();
    let here = all.filter(|parameter| parameter["in"] == place);
    here.map(|parameter| parameter["name"].as_str().unwrap())
        .collect()
}

/// The validation error, if a response does not match a schema in the description.
fn mismatch(description: &Value, schema: &Value, answer: &Value) -> Option<String> {
    let root = json!({ "components": description["components"], "allOf": [schema] });
    let mut schemas = boon::Schemas::new();
    let mut compiler = boon::Compiler::new();
    compiler.add_resource("http://node/", root).unwrap();
    let compiled = compiler.compile("http://node/", &mut schemas);
    let compiled = compiled.unwrap_or_else(|error| panic!("{error:#}"));
    let result = schemas.validate(answer, compiled);
    result.err().map(|error| format!("{error:#}"))
}

/// Requests every `GET` path in the node's description with these parameter values, and validates
/// the responses. Returns the paths that answered with 200.
pub fn ask_everything(park: &Park, node: &Node, values: &[(&str, String)]) -> BTreeSet<String> {
    let (_, _, text) = signed_request(park, node, "/openapi.json");
    let description: Value = serde_json::from_str(&text).unwrap();
    let mut answered = BTreeSet::new();
    for (path, methods) in description["paths"].as_object().unwrap() {
        let operation = &methods["get"];
        if operation.is_null() {
            continue;
        }
        let value = |name| values.iter().find(|(of, _)| *of == name).map(|(_, is)| is);
        let mut target = path.clone();
        for name in parameters(operation, "path") {
            let value = value(name).unwrap_or_else(|| panic!("give {name} of {path} a value"));
            target = target.replace(&format!("{{{name}}}"), value);
        }
        let query = parameters(operation, "query").into_iter();
        let query = query.filter_map(|name| value(name).map(|value| format!("{name}={value}")));
        let query: Vec<String> = query.collect();
        if !query.is_empty() {
            target = format!("{target}?{}", query.join("&"));
        }
        let (status, kind, text) = signed_request(park, node, &target);
        let content = &operation["responses"][status.to_string()]["content"][&kind];
        assert!(content.is_object(), "{target}: {status} {kind}: {text}");
        if kind.ends_with("json") {
            let answer: Value = serde_json::from_str(&text).unwrap();
            let wrong = mismatch(&description, &content["schema"], &answer);
            assert_eq!(wrong, None, "{target}: {text}");
        }
        if status == 200 {
            answered.insert(path.clone());
        }
    }
    answered
}

#[test]
fn responses_match_the_openapi_description() {
    let park = Park::new(1);
    let node = park.start(1);
    let client = park.client(&[&node]);
    let mut registrar = park.author(&client, &park.registrar);
    submit(&client, &mut registrar, participant(1));
    let point = crate::market::point(ParticipantId(1), node.status().next_open().plus(96));
    submit(&client, &mut registrar, Action::RegisterPoint(point));
    let key = SigningKey::from_seed(&[7; 32]).public();
    let role = Role::Tenant(ParticipantId(1));
    let event = registrar.sign(Action::AddKey { key, role }, Timestamp(0));
    client.submit(&event, PATIENCE).unwrap();
    let office = node
        .client()
        .with_credentials(park.credentials(&park.registrar));
    office.invite(Some(ParticipantId(1)), None).unwrap();
    let sealed = wait_for("a seal", || node.status().sealed);
    let values = [
        ("hash", event_hash(event.bytes()).to_string()),
        ("key", key.to_string()),
        ("id", "1-2000000".to_owned()),
        ("participant", "1".to_owned()),
        ("point", "1".to_owned()),
        ("meter", "1".to_owned()),
        ("interval", "2000000".to_owned()),
        ("from", "0".to_owned()),
        ("to", "10".to_owned()),
        ("count", "2".to_owned()),
        ("size", sealed.size.to_string()),
        ("month", "2027-01".to_owned()),
        ("year", "2027".to_owned()),
        ("level", "0".to_owned()),
        ("index", "000".to_owned()),
        ("width", sealed.size.to_string()),
    ];
    let answered = ask_everything(&park, &node, &values);
    let description = wattle_node::api::description();
    let all = description["paths"].as_object().unwrap().iter();
    let silent =
        all.filter(|(path, methods)| methods.get("get").is_some() && !answered.contains(*path));
    let silent: Vec<&String> = silent.map(|(path, _)| path).collect();
    // This park has no witnesses, full tiles, certificates, corrections, evidence, meters, locked
    // months or TLS.
    let expected = [
        "/checkpoint/witnessed",
        "/tile/entries/{index}",
        "/tile/{level}/{index}",
        "/v1/certificates/{id}",
        "/v1/corrections/{hash}",
        "/v1/evidence/{id}",
        "/v1/readings",
        "/v1/state",
        "/v1/trust",
        "/v1/trust/certificate",
        "/v1/trust/network-key",
    ];
    assert_eq!(silent, expected);
}

#[test]
fn query_parameters_match_the_openapi_description() {
    let park = Park::new(1);
    let node = park.start(1);
    let description = wattle_node::api::description();
    let mut known = 0;
    let mut messages = std::collections::BTreeSet::new();
    for (path, methods) in description["paths"].as_object().unwrap() {
        let Some(operation) = methods.get("get") else {
            continue;
        };
        let query = parameters(operation, "query");
        if query.is_empty() {
            continue;
        }
        let path = path.replace("{id}", "1-2000000");
        let (status, _, text) = signed_request(&park, &node, &format!("{path}?nonsense=1"));
        let problem: Problem = serde_json::from_str(&text).unwrap();
        let names = query.join(", ");
        assert_eq!(status, 400);
        let (before, after) = problem.detail.rsplit_once(&names).expect(&problem.detail);
        // The list is complete only if the rest of the message is the same for every path.
        messages.insert(format!("{before}[parameters]{after}"));
        known += query.len();
    }
    assert!(known > 20, "{known}");
    assert_eq!(messages.len(), 1, "{messages:?}");
    wording::check(messages.first().unwrap());
}
