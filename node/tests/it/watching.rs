//! Tests of monitoring: metrics, the dashboard and alert rules, and log output.

use crate::market::{BUYER, SELLER, order, register, tenant};
use crate::park::{FIRST, Node, Park, submit, wait_for, wattled};
use crate::wording;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{ErrorKind, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};
use wattle_client::api::FaultCode;
use wattle_market::order::Side;

pub fn metrics(node: &Node) -> String {
    let mut answer = ureq::get(format!("{}/metrics", node.url())).call().unwrap();
    answer.body_mut().read_to_string().unwrap()
}

/// Reads a file of the checkout.
fn read_repository_file(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)).unwrap()
}

/// The type and help text of each metric, by name.
pub fn figures(page: &str) -> BTreeMap<&str, (&str, &str)> {
    let about = |what: &str| {
        let lines = page.lines().filter_map(move |line| line.strip_prefix(what));
        let named = lines.map(|line| line.split_once(' ').unwrap());
        named.collect::<BTreeMap<_, _>>()
    };
    let kinds = about("# TYPE ");
    let figures = about("# HELP ").into_iter();
    figures
        .map(|(name, help)| (name, (kinds[name], help)))
        .collect()
}

/// All names of metrics in a text that has other words as well.
fn names(text: &str) -> BTreeSet<&str> {
    let is_part = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let words = text.split(|c| !is_part(c));
    // Package file names end with an underscore, and are not metrics.
    let is_whole = |word: &&str| !word.ends_with('_');
    let mine = |word: &&str| word.starts_with("wattle_") || word.starts_with("process_");
    let words = words.filter(is_whole);
    words.filter(mine).collect()
}

#[test]
fn every_metric_has_help_and_no_raw_path_becomes_a_label() {
    let park = Park::new(1);
    let node = park.start(1);
    for path in ["/v1/keys/abc", "/v1/keys/def", "/nonsense", "/v1/status"] {
        let _ = ureq::get(format!("{}{path}", node.url())).call();
    }
    let page = metrics(&node);
    let figures = figures(&page);
    for line in page.lines().filter(|line| !line.starts_with('#')) {
        let (name, value) = line.rsplit_once(' ').unwrap();
        assert!(value.parse::<f64>().is_ok(), "{line}");
        let name = name.split('{').next().unwrap();
        let parts = ["", "_bucket", "_sum", "_count"];
        let mut families = parts.iter().filter_map(|part| name.strip_suffix(part));
        assert!(
            families.any(|family| figures.contains_key(family)),
            "{line}"
        );
    }
    for line in [
        r#"wattle_http_requests_total{route="/v1/keys/{key}",status="4xx"} 2"#,
        r#"wattle_http_requests_total{route="none",status="4xx"} 1"#,
        r#"wattle_http_request_duration_seconds_count{route="/v1/status"} 1"#,
        "wattle_http_connections_max 512",
    ] {
        assert!(
            page.contains(&format!("\n{line}\n")),
            "{line} is not in\n{page}"
        );
    }
    assert!(
        !page.contains("abc") && !page.contains("nonsense"),
        "{page}"
    );
    check_with_promtool(&page);
}

/// Lints a scrape with `promtool`, if it is installed.
fn check_with_promtool(page: &str) {
    let mut tool = Command::new("promtool");
    tool.args(["check", "metrics"]).stdin(Stdio::piped());
    let child = tool.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    let mut child = match child {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            let _ = writeln!(
                std::io::stderr(),
                "skipped: promtool is not installed (apt install prometheus)"
            );
            return;
        }
        child => child.unwrap(),
    };
    child
        .stdin
        .take()
        .unwrap()
        .write_all(page.as_bytes())
        .unwrap();
    let said = child.wait_with_output().unwrap();
    let said = [said.stdout, said.stderr].concat();
    // These two predate the rule on base units, and have equivalents in seconds.
    let old = ["wattle_park_time_ms ", "wattle_seal_waiting_ms "];
    let said = String::from_utf8(said).unwrap();
    let said = said.lines().filter(|line| !line.is_empty());
    let new: Vec<&str> = said
        .filter(|line| !old.iter().any(|name| line.starts_with(name)))
        .collect();
    assert!(new.is_empty(), "{new:#?}");
}

#[test]
fn dashboard_and_alerts_use_only_existing_metrics() {
    let park = Park::new(1);
    let page = metrics(&park.start(1));
    let figures = figures(&page);
    let is_there = |name: &str| {
        let family = name.strip_suffix("_bucket").unwrap_or(name);
        figures.contains_key(family)
    };
    for file in ["alerts.yml", "alerts_test.yml", "dashboard.json"] {
        let text = read_repository_file(&format!("packaging/monitoring/{file}"));
        let named = names(&text);
        let is_read = named.contains("wattle_faults") || named.len() > 10;
        assert!(is_read, "{file}: {named:?}");
        let selectors = text.split("code=").skip(1);
        let codes = selectors.filter_map(|rest| rest.split('"').nth(1));
        for code in codes.flat_map(|it| it.split('|')) {
            assert_ne!(FaultCode::named(code), FaultCode::Other, "{file}: {code}");
        }
        let unknown: Vec<_> = named.iter().filter(|name| !is_there(name)).collect();
        assert!(unknown.is_empty(), "{file}: no node has {unknown:?}");
    }
}

/// The JSON log records of a module in `wattle_node::watch` that have `field`, if there are any.
fn records(file: &Path, module: &str, field: &str) -> Option<Vec<Value>> {
    let mut records = Vec::new();
    let text = fs::read_to_string(file).unwrap();
    // The last line may be half written.
    let whole = text.rsplit_once('\n').map_or("", |(whole, _)| whole);
    for line in whole.lines() {
        let value: Value =
            serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"));
        for key in ["timestamp", "level", "target", "message"] {
            assert!(value[key].is_string(), "{line}");
        }
        if value["target"] == format!("wattle_node::watch::{module}") && !value[field].is_null() {
            records.push(value);
        }
    }
    (!records.is_empty()).then_some(records)
}

#[test]
fn elections_gate_closures_and_settlements_are_logged_once_as_json() {
    let park = Park::stepped(FIRST);
    let start = || {
        let mut command = wattled(&park.config_path(1));
        command.env("WATTLE_LOG_FORMAT", "json");
        Node::start(command, &park.path("node-1"))
    };
    let node = start();
    let client = park.client(&[&node]);
    let interval = park.genesis.body().first_interval.plus(2);
    register(&park, &client, interval);
    for (id, side, limit) in [(SELLER, Side::Sell, 450_000), (BUYER, Side::Buy, 550_000)] {
        let mut author = park.author(&client, &tenant(id));
        submit(&client, &mut author, order(id, interval, side, limit));
    }
    let file = park.path("node-1/stderr.log");
    park.advance_to(interval.settlement_due());
    let settled = wait_for("a settlement", || records(&file, "market", "substituted"));
    // 2,000,002 quarters of an hour after 1970-01-01T08:00+08:00.
    let start_of_delivery = "2027-01-15T16:30:00+08:00";
    assert_eq!(settled[0]["interval"], start_of_delivery);
    assert_eq!(settled[0]["points"], 2);
    assert!(settled[0]["substituted"].is_u64(), "{settled:?}");
    let leads = wait_for("the leader", || records(&file, "leadership", "node"));
    assert_eq!((leads.len(), &leads[0]["node"]), (1, &Value::from("1")));
    // A gate is logged at the end of its batch, which can follow that batch's settlement.
    let gates = wait_for("the gate", || records(&file, "market", "filled"));
    for records in [&settled, &leads, &gates] {
        wording::check(records[0]["message"].as_str().unwrap());
    }
    assert_eq!(gates.len(), 1, "{gates:?}");
    for (key, value) in [
        ("level", Value::from("INFO")),
        ("interval", Value::from(start_of_delivery)),
        ("orders", Value::from(2)),
        ("filled", Value::from(2)),
        ("energy_kwh", Value::from(10.0)),
        ("price_cny_per_kwh", Value::from(0.5)),
    ] {
        assert_eq!(gates[0][key], value, "{key}");
    }
    let cleared = "wattle_cleared_interval_start_seconds{market=\"gate\"}";
    assert!(metrics(&node).contains(cleared));

    // A restart replays these events without logging them again, and keeps the metrics.
    assert!(node.terminate().success());
    let node = start();
    wait_for("the leader", || records(&file, "leadership", "node"));
    assert_eq!(records(&file, "market", "filled"), None);
    assert!(metrics(&node).contains(cleared));
}
