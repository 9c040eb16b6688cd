//! Each mistake appears once, under its check.

use std::path::PathBuf;

use serde_json::json;
use wattle_client::api::{
    MeterNotice, NodeAddress, PriceBounds, SilentMeter, TimeHold, UnreachedNode,
};
use wattle_formats::hash::Hash;
use wattle_formats::registration::{MeterId, NodeId, RuleSet};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::Price;
use wattle_reports::checks::fault;

use super::*;
use crate::shared::client::registry_fixture::{registry, status};

const NOW_MS: u64 = 1_800_000_000_000;

/// A healthy park of three nodes.
fn healthy_park() -> Observations {
    let node = |id: u64| ObservedNode {
        url: format!("http://10.0.0.{id}:8080"),
        status: Ok(status(id)),
        ahead_ms: 40,
        earlier_roots: Vec::new(),
    };
    let mut registry = registry(&[(1, "mill")]);
    registry.rules = Some(vec![RuleSet::FinalRuns, RuleSet::Fairness]);
    registry.bounds_later = Some(PriceBounds {
        floor: Price::ZERO,
        cap: Price(1_200_000),
    });
    registry.meters = serde_json::from_value(json!([{
        "id": 7, "point": 3, "kind": "load", "key": "00".repeat(32), "from": 1, "register": 0,
        "rated_w": 1_000,
    }]))
    .unwrap();
    registry.points = serde_json::from_value(json!([{
        "id": 3, "participant": 1, "building": 1, "tariff": 1, "generation_w": 0,
        "connection_w": 1_000, "metering": "load_meter", "from": 1, "enrolled": true,
        "ask_limit": 0, "bid_limit": null, "retail": null,
    }]))
    .unwrap();
    Observations {
        faults: Vec::new(),
        addresses: Vec::new(),
        membership: Vec::new(),
        exposed_keys: 0,
        nodes: (1..=3).map(node).collect(),
        registry: Some(registry),
        pinned: Some(Hash::ZERO),
        secrets: vec![(PathBuf::from("/"), 0o700)],
        exposed: None,
        foreign: Vec::new(),
        waiting: 0,
        lost: Vec::new(),
    }
}

/// The checks, with the faults that each node would list.
fn diagnose(mut seen: Observations) -> Vec<Check> {
    let lists = statuses(&seen).map(|(_, status)| {
        let faults = fault::of_answers(status, seen.registry.as_ref(), Timestamp(NOW_MS));
        let faults = fault::reduce(faults, status);
        faults::NodeFaults { status, faults }
    });
    seen.faults = faults::merge(lists.collect());
    all(&seen)
}

fn lose(status: &mut Status, node: u64) {
    let node = NodeId(node);
    let cause = None;
    status.unreached.push(UnreachedNode { node, cause });
    status.sealing.needed = 3;
}

#[test]
fn unreachable_node_is_reported_once_and_fails_its_dependent_checks() {
    let mut seen = healthy_park();
    seen.nodes[2].status = Err(refused());
    seen.addresses = vec![NodeAddress::new(
        NodeId(3),
        Some("10.0.0.3:8080".into()),
        None,
    )];
    for node in &mut seen.nodes[..2] {
        lose(node.status.as_mut().unwrap(), 3);
    }
    let checks = diagnose(seen);
    let causes = Vec::from_iter(checks.iter().flat_map(Check::causes));
    assert_eq!(causes.len(), 1, "{causes:?}");
    assert_eq!(causes[0].problem.what, "node 3 does not answer");
    assert!(causes[0].problem.mend.contains("wattle node remove 3"));
    assert_eq!(causes[0].consequences.len(), 1);
    let failed = checks.iter().filter(|it| !it.problems.is_empty());
    let expected = [
        "nodes answer",
        "nodes reach each other",
        "the log is sealed",
    ];
    assert_eq!(Vec::from_iter(failed.map(|it| it.name)), expected);
}

#[test]
fn absent_learner_is_a_reminder_and_no_problem() {
    let mut seen = healthy_park();
    let key = "00".repeat(32);
    let learner = json!({
        "id": 3, "building": 3, "transport": key, "log": key, "cosigner": key, "batch": key,
        "receipt": key, "standing": "learner", "wanted": "learner",
    });
    seen.registry.as_mut().unwrap().nodes = vec![serde_json::from_value(learner).unwrap()];
    seen.nodes[2].status = Err(refused());
    seen.addresses = vec![NodeAddress::new(
        NodeId(3),
        Some("10.0.0.3:8080".into()),
        None,
    )];
    for node in &mut seen.nodes[..2] {
        let status = node.status.as_mut().unwrap();
        lose(status, 3);
        status.voters = vec![NodeId(1)];
        status.sealing.needed = 1;
    }

    let checks = diagnose(seen);
    assert!(
        checks.iter().all(|check| check.problems.is_empty()),
        "{checks:?}"
    );
    let warnings = |checks: Vec<Check>| {
        let all = checks.into_iter().flat_map(|check| check.warnings);
        Vec::from_iter(all.map(|finding| finding.problem.what))
    };
    let usual = warnings(diagnose(healthy_park()));
    let mut added = warnings(checks);
    added.retain(|warning| !usual.contains(warning));
    assert_eq!(added, ["node 3 does not answer"]);
}

#[test]
fn replaced_machine_that_still_runs_is_told_to_stop() {
    let mut seen = healthy_park();
    for node in &mut seen.nodes[..2] {
        let status = node.status.as_mut().unwrap();
        status.voters = vec![NodeId(1), NodeId(2), NodeId(4)];
        status.tree_size += 2;
    }

    let checks = diagnose(seen);
    let causes = checks.iter().flat_map(Check::causes);
    assert_eq!(
        Vec::from_iter(causes.map(|finding| &finding.problem.what)),
        ["node 3 still runs at http://10.0.0.3:8080, but was removed from the park"]
    );
}

#[test]
fn partitioned_node_is_reported_instead_of_the_healthy_majority() {
    let mut seen = healthy_park();
    for (place, lost) in [(0, 3), (1, 3), (2, 1), (2, 2)] {
        lose(seen.nodes[place].status.as_mut().unwrap(), lost);
    }
    let cut_off = seen.nodes[2].status.as_mut().unwrap();
    (cut_off.leader, cut_off.log_time_ms) = (None, Timestamp(NOW_MS - 900_000));
    let checks = diagnose(seen);
    let causes = checks.iter().flat_map(Check::causes);
    assert_eq!(
        Vec::from_iter(causes.map(|it| &it.problem.what)),
        ["node 3 is running, but other nodes cannot reach it"]
    );
}

fn refused() -> Problem {
    let url = "https://10.0.0.2:8080";
    let tried = vec![(url.to_owned(), "Connection refused".to_owned())];
    unanswered_problem(url, &ClientError::Unreachable { tried })
}

#[test]
fn tls_error_is_reported_with_its_remedy() {
    let url = "https://10.0.0.2:8080".to_owned();
    let reason = "it speaks plain HTTP; begin its address with http://".to_owned();
    let told = unanswered_problem(&url.clone(), &ClientError::Tls { url, reason });
    assert_eq!(
        told.what,
        "https://10.0.0.2:8080 does not answer: it speaks plain HTTP"
    );
    assert_eq!(told.mend, "begin its address with http://");
}

fn one(seen: &mut Observations) -> &mut Status {
    seen.nodes[1].status.as_mut().unwrap()
}

fn registered(seen: &mut Observations) -> &mut wattle_client::api::Registry {
    seen.registry.as_mut().unwrap()
}

#[test]
fn healthy_park_passes_every_doctor_check() {
    let found: Vec<Check> = diagnose(healthy_park());
    assert_eq!(found.len(), ALL.len() + WARNINGS.len());
    let problems: Vec<&Finding> = found.iter().flat_map(|check| &check.problems).collect();
    assert!(problems.is_empty(), "{problems:?}");
    assert!(found.iter().all(|check| check.checked));
}

#[test]
fn a_park_that_issues_no_invoices_gets_a_warning() {
    let mut seen = healthy_park();
    assert!(billing(&seen)[0].what.contains("rules month-close"));
    registered(&mut seen).rules = Some(wattle_defaults::park::RULES.to_vec());
    assert_eq!(billing(&seen), []);
}

#[test]
fn checks_that_need_a_node_are_unknown_if_none_answers() {
    let mut seen = healthy_park();
    for node in &mut seen.nodes {
        node.status = Err(refused());
    }
    seen.registry = None;
    let checked = all(&seen).into_iter().filter(|check| check.checked);
    let told: Vec<(&str, usize)> = checked
        .map(|check| (check.name, check.problems.len()))
        .collect();
    let expected = [
        ("rights of keys and folders", 0),
        ("nodes answer", 3),
        ("no signed event waits", 0),
    ];
    assert_eq!(told, expected);
}

#[test]
fn nodes_that_share_a_wrong_clock_get_both_times_and_no_advice_to_restore() {
    for (ahead_ms, time) in [(900_000_000, "2027-01-26"), (-900_000_000, "2027-01-05")] {
        let mut seen = healthy_park();
        for node in &mut seen.nodes {
            node.ahead_ms = ahead_ms;
            let status = node.status.as_mut().unwrap();
            status.park_time_ms = Timestamp(NOW_MS.saturating_add_signed(ahead_ms));
            status.time_hold = (ahead_ms > 0).then_some(TimeHold { until_ms: None });
        }

        let checks = diagnose(seen);
        let causes = Vec::from_iter(checks.iter().flat_map(Check::causes));
        assert_eq!(causes.len(), 2, "{causes:?}");
        let what = &causes[0].problem.what;
        assert!(what.contains("this computer shows 2027-01-15"), "{what}");
        assert_eq!(what.matches(time).count(), 3, "{what}");
        assert!(causes.iter().all(|it| !it.problem.mend.contains("restore")));
    }
}

type Mistake = (
    &'static str,
    fn(&mut Observations),
    &'static str,
    &'static str,
);

/// Each case has the check, the mistake, and text expected in the problem and in its remedy.
#[rustfmt::skip]
const MISTAKES: [Mistake; 39] = [
    ("rights of keys and folders", |seen| seen.secrets[0].1 = 0o755, "mode 755", "chmod 700 /"),
    ("rights of keys and folders",
        |seen| seen.secrets.push(("/d/registrar.pem".into(), 0o644)), "644",
        "chmod 600 /d/registrar.pem"),
    ("rights of keys and folders",
        |seen| seen.foreign = vec!["/wal".into(), "/keys/api.pem".into()],
        "/wal and 1 more: the owner differs", "chown -R --reference=/ /"),
    ("nodes answer", |seen| seen.nodes[1].status = Err(refused()), "10.0.0.2", "firewalls"),
    ("nodes are of one park", |seen| one(seen).park = Hash([1; 32]), "another park", "--data-dir"),
    ("programs are of one version", |seen| one(seen).version = "9.9.9".to_owned(), "node 2 9.9.9",
        "docs/guides/operator/upgrade.md"),
    ("clocks agree", |seen| seen.nodes[1].ahead_ms = 3_600_000, "node 2 is 3600.0 s ahead",
        "timedatectl"),
    ("clocks agree", |seen| seen.nodes[1].ahead_ms = -9_000, "node 2 is 9.0 s behind",
        "timedatectl"),
    ("clocks agree", |seen| seen.nodes.iter_mut().for_each(|node| node.ahead_ms = 9_000),
        "(9.0 s ahead), node 3 shows", "timedatectl"),
    ("clocks agree", |seen| {
        seen.nodes.truncate(1);
        seen.nodes[0].ahead_ms = -9_000;
    }, "(9.0 s behind)", "each clock"),
    ("clocks agree", |seen| {
        seen.nodes.truncate(2);
        seen.nodes[1].ahead_ms = 9_000;
    }, "node 2 is 9.0 s ahead: it shows", "on that host"),
    ("ledger time is current", |seen| one(seen).clock_step_ms = Some(-7_000), "-7 s",
        "confirm-time"),
    ("ledger time is current", |seen| {
        seen.nodes[1].ahead_ms = 0;
        one(seen).time_hold = Some(TimeHold { until_ms: None });
    }, "3 days", "--hold-month-close"),
    ("ledger time is current", |seen| {
        seen.nodes[1].ahead_ms = 0;
        one(seen).time_hold = Some(TimeHold { until_ms: Some(Timestamp(1_800_086_400_000)) });
    }, "2027-01-16", "confirm-time"),
    ("ledger time is current", |seen| for node in &mut seen.nodes {
        node.status.as_mut().unwrap().log_time_ms = Timestamp(1_800_086_400_000);
    }, "2027-01-16", "clocks.md"),
    ("ledgers match", |seen| one(seen).is_contradicted = true, "node 2", "backup-and-recovery"),
    ("ledgers match", |seen| seen.nodes[2].status.as_mut().unwrap().root = Hash([9; 32]),
        "1 and 3", "backup-and-recovery"),
    ("ledgers match", |seen| for place in [0, 1] {
        seen.nodes[place].earlier_roots.push((7, Hash([place as u8; 32])));
    }, "1 and 2", "backup-and-recovery"),
    ("certificates last", |seen| {
        one(seen).certificate_ends_ms = Some(Timestamp(NOW_MS + 800 * 86_400_000));
        one(seen).has_retired_authority = true;
    }, "node 2", "--all"),
    ("nodes know what they signed", |seen| one(seen).has_forgotten = true, "outdated copy",
        "wattle node remove 2"),
    ("disks have room", |seen| one(seen).disk_free_bytes = Some(9_000_000), "9 MB", "disk space"),
    ("certificates last", |seen| {
        one(seen).certificate_ends_ms = Some(Timestamp(NOW_MS + 12 * 86_400_000));
    }, "node 2 expires in 12", "node certificate --all"),
    ("nodes reach each other", |seen| {
        let cause = Some("nobody listens there; start that node".to_owned());
        one(seen).unreached.push(UnreachedNode { node: NodeId(3), cause });
    }, "node 3 is running", "firewalls"),
    ("a leader is known", |seen| for node in &mut seen.nodes {
        node.status.as_mut().unwrap().leader = None;
    }, "has no leader", "wattle node status"),
    ("nodes have the whole log", |seen| one(seen).catches_up_to = Some(400), "90/400",
        "wattle node status"),
    ("nodes have the whole log", |seen| one(seen).log_time_ms.0 -= 90_000, "node 2 is 90 s behind",
        "wattle node status"),
    ("the log is sealed", |seen| {
        one(seen).tree_size += 1;
        one(seen).sealing.waiting_since_ms = Some(Timestamp(1_799_999_900_000));
    }, "stalled", "systemctl"),
    ("the park is started", |seen| registered(seen).rules = Some(vec![]),
        "final-runs, rules fairness", "wattle registrar start"),
    ("no recovery is pending", |seen| for node in &mut seen.nodes {
        let recovery = json!({ "previous": Hash::ZERO, "pending": true, "restores": [] });
        node.status.as_mut().unwrap().recovery = serde_json::from_value(recovery).unwrap();
    }, "suspended", "wattle recovery finish"),
    ("the market is open", |seen| registered(seen).halted = true, "halted",
        "wattle registrar market resume"),
    ("holidays are known", |seen| {
        let tariff = json!({
            "id": 1, "from": 1, "price": 1,
            "by_calendar": {
            "months": [vec![0; 12], vec![0; 12], vec![1; 12], vec![0; 12]],
            "days": [[{ "until_quarter": 96, "price": 1 }], [{ "until_quarter": 96, "price": 2 }]],
        },
        });
        registered(seen).tariffs = vec![serde_json::from_value(tariff).unwrap()];
    }, "2027 holiday", "wattle registrar calendar 2027"),
    ("the market's prices are signed", |seen| {
        let spot = json!({ "terms": [], "next": 9, "expected": [], "missing_since": 1_900_000 });
        registered(seen).spot = Some(serde_json::from_value(spot).unwrap());
    }, "missing since 2024", "wattle registrar spot prices FILE"),
    ("months are approved", |seen| {
        let billing = json!({ "from": 1, "meters": [], "overdue_approval": "2026-11" });
        registered(seen).billing = Some(serde_json::from_value(billing).unwrap());
    }, "2026-11 is not approved", "wattle billing approve"),
    ("meters report", |seen| {
        one(seen).tree_size += 1;
        let since = DeliveryInterval(2_000_000);
        one(seen).silent.first.push(SilentMeter { meter: MeterId(7), since });
        one(seen).silent.count = 1;
    }, "meter 7 of participant mill (#1) has not reported", "wattle metering read --meter 7"),
    ("meters report", |seen| {
        one(seen).tree_size += 1;
        let since = DeliveryInterval(2_000_000);
        one(seen).silent.first.push(SilentMeter { meter: MeterId(7), since });
        one(seen).silent.count = 31;
    }, "30 more meters", "gateway"),
    ("meters report", |seen| {
        let text = "no answer from 10.0.0.7".to_owned();
        one(seen).notices.first.push(MeterNotice::new(MeterId(7), Timestamp(1), text));
    }, "meter 7 reports: no answer", "wattle meter check"),
    ("nobody signed twice", |seen| one(seen).evidence.kept = 3, "node 2 has evidence",
        "evidence list"),
    ("nobody signed twice", |seen| {
        one(seen).tree_size += 1;
        one(seen).evidence.frozen_keys = 1;
    }, "meter keys are frozen", "wattle registrar key lift-freeze"),
    ("no signed event waits", |seen| seen.waiting = 2, "2 submissions", "wattle outbox resend"),
];

#[test]
fn each_park_fault_fails_only_its_own_doctor_check_and_has_a_remedy() {
    for (name, break_it, what, mend) in MISTAKES {
        let mut seen = healthy_park();
        break_it(&mut seen);
        let found = diagnose(seen);
        let told: Vec<&Check> = found
            .iter()
            .filter(|check| !check.problems.is_empty())
            .collect();
        assert_eq!(told.len(), 1, "{what}: {told:?}");
        let problems = &told[0].problems;
        assert_eq!((told[0].name, problems.len()), (name, 1), "{problems:?}");
        let text = problems[0].problem.what.clone() + &problems[0].consequences.concat();
        assert!(text.contains(what), "{problems:?}");
        assert!(problems[0].problem.mend.contains(mend), "{problems:?}");
    }
    for (name, ..) in ALL {
        let mut tried = MISTAKES.iter().map(|(tried, ..)| *tried);
        assert!(
            tried.any(|tried| tried == name),
            "nothing shows that {name:?} finds a mistake"
        );
    }
}
