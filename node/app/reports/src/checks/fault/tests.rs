//! Each condition gives its own fault and no other, and one cause gives one fault.

use serde_json::{Value, json};
use wattle_client::api::{Fault, FaultCode, OFF_GRID_NOTICE, Status};
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;

use super::{describe, detect, reduce};

const NOW_MS: u64 = 1_800_000_000_000;
const DAY_MS: u64 = 86_400_000;

/// Node 1 of a healthy park of three, with some fields replaced.
pub(crate) fn status(changes: &Value) -> Status {
    let hash = "00".repeat(32);
    let mut status = json!({
        "park": hash, "name": "park", "origin": "wattle/park", "node": 1, "role": "leader",
        "leader": 1, "term": 3, "commit": 40, "applied": 40, "park_time_ms": NOW_MS,
        "clock_speed": 1, "log_time_ms": NOW_MS, "utc_offset_minutes": 480, "next_gate": 2_000_001,
        "next_settlement": 1_999_996, "tree_size": 90, "root": hash, "voters": [1, 2, 3],
        "window_bytes": 500, "window_bytes_max": 1_000, "compacted": 0, "version": "1",
        "disk_free_bytes": 1u64 << 30, "certificate_ends_ms": NOW_MS + 60 * DAY_MS,
        "sealing": sealing(3, 10_000),
        "clock_speed_now": 1, "learners": [], "unreached": [],
        "silent": { "count": 0, "first": [] }, "notices": { "count": 0, "first": [] },
        "edition": { "park": 1, "node": 1 },
        "recovery": { "key": hash, "previous": hash, "pending": false, "restores": [] },
        "evidence": wattle_client::api::EvidenceCounts::default(),
    });
    for (key, value) in changes.as_object().unwrap() {
        status[key] = value.clone();
    }
    serde_json::from_value(status).unwrap()
}

fn sealing(needed: u64, waited_ms: u64) -> Value {
    json!({
        "needed": needed, "voters": 3, "cosigners": [1], "unsealed": 2,
        "waiting_since_ms": NOW_MS - waited_ms,
    })
}

fn evidence(kept: u64, frozen_keys: u64) -> Value {
    json!({
        "kept": kept, "kept_and_recorded": 0, "convicted_sequences": 0, "convicted_nodes": [],
        "frozen_keys": frozen_keys,
    })
}

fn silent() -> Value {
    json!({ "count": 1, "first": [{ "meter": 7, "since": 1_999_000 }] })
}

fn list(changes: &Value, others: &[Fault]) -> Vec<Fault> {
    let status = status(changes);
    let own = detect::of_node(&status, Timestamp(NOW_MS));
    reduce(
        [&own, &detect::of_ledger(&status), others].concat(),
        &status,
    )
}

fn dead(node: u64) -> Fault {
    detect::unreachable(NodeId(node))
}

#[test]
fn a_park_just_within_every_limit_has_no_fault() {
    assert_eq!(list(&json!({}), &[]), []);
}

#[test]
fn each_condition_gives_one_fault_with_its_details_and_remedy() {
    let pending = json!({
        "key": "00".repeat(32), "previous": "00".repeat(32), "pending": true, "restores": [],
    });
    let notice = json!({ "meter": 7, "since_ms": NOW_MS, "text": OFF_GRID_NOTICE });
    let notices = json!({ "count": 1, "first": [notice] });
    #[rustfmt::skip]
    let cases = [
        (json!({ "leader": null }), "no_leader", "no leader", "node status"),
        (json!({ "sealing": sealing(3, 10_001) }), "sealing_stalled", "stalled", "node status"),
        (json!({ "has_forgotten": true }), "data_lost", "outdated copy", "node remove 1"),
        (json!({ "is_contradicted": true }), "ledger_contradicted", "node 1", "stop payouts"),
        (json!({ "window_bytes": 501 }), "raft_log_full", "node 1", "restart wattled"),
        (json!({ "catches_up_to": 400 }), "catching_up", "90/400", "node status"),
        (json!({ "clock_step_ms": -7_000 }), "clock_stepped", "-7 s", "confirm-time"),
        (json!({ "disk_free_bytes": 9_000_000 }), "disk_low", "9 MB", "disk space"),
        (json!({ "certificate_ends_ms": NOW_MS + 12 * DAY_MS }), "certificate_expiring",
            "node 1 expires in 12", "certificate --all"),
        (json!({ "certificate_ends_ms": NOW_MS - 1 }), "certificate_expiring", "has expired",
            "certificate --all"),
        (json!({ "has_retired_authority": true }), "certificate_expiring", "renewed", "--all"),
        (json!({ "time_hold": { "until_ms": null } }), "time_held", "3 days", "--hold-month-close"),
        (json!({ "time_hold": { "until_ms": NOW_MS + DAY_MS } }), "close_held", "2027-01-16",
            "confirm-time"),
        (json!({ "log_time_ms": NOW_MS + DAY_MS }), "ledger_ahead", "2027-01-16", "clocks.md"),
        (json!({ "recovery": pending }), "recovery_pending", "suspended", "recovery finish"),
        (json!({ "silent": silent() }), "meters_silent", ": 7", "metering read --meter 7"),
        (json!({ "silent": silent(), "notices": notices }), "off_grid", "off the grid: 7",
            "meter battery"),
        (json!({ "evidence": evidence(1, 0) }), "evidence_unrecorded", "node 1", "evidence list"),
        (json!({ "evidence": evidence(0, 1) }), "keys_frozen", "frozen", "lift-freeze"),
    ];
    for (changes, code, what, remedy) in cases {
        let faults = list(&changes, &[]);
        let codes = Vec::from_iter(faults.iter().map(|it| it.code.name()));
        assert_eq!(codes, [code], "{changes}");
        let problem = describe(&faults[0]);
        assert!(problem.what.contains(what), "{problem:?}");
        assert!(problem.mend.contains(remedy), "{problem:?}");
    }
}

#[test]
fn offline_voter_stalls_sealing_only_if_the_quorum_is_lost() {
    let three = list(&json!({}), &[dead(3)]);
    assert_eq!(three.len(), 1);
    assert_eq!(three[0].consequences, [FaultCode::SealingStalled]);
    assert!(describe(&three[0]).mend.contains("remove 3` and then add"));
    let five = json!({ "voters": [1, 2, 3, 4, 5], "sealing": sealing(4, 0) });
    assert_eq!(list(&five, &[dead(3)]), [dead(3)]);
}

#[test]
fn lost_majority_is_reported_as_one_fault_per_unreachable_node() {
    let changes = json!({ "leader": null, "sealing": sealing(3, 60_000), "silent": silent() });
    let faults = list(&changes, &[dead(2), dead(3)]);
    assert_eq!(faults.len(), 2, "{faults:?}");
    for fault in faults {
        let expected = ["no_leader", "sealing_stalled", "meters_silent"];
        assert_eq!(fault.consequences, expected.map(FaultCode::named));
        assert!(!describe(&fault).mend.contains("node remove"));
    }
}

#[test]
fn learner_without_its_voters_says_that_nothing_can_be_recorded() {
    let learner = |voters: &[u64], lost: &[u64]| {
        let unreached = Vec::from_iter(lost.iter().map(|node| json!({ "node": node })));
        let changes = json!({ "node": 4, "voters": voters, "unreached": unreached });
        let faults = list(&changes, &Vec::from_iter(lost.iter().copied().map(dead)));
        describe(&faults[0])
    };

    let problem = learner(&[1], &[1]);
    assert!(
        problem.what.contains("nothing can be recorded"),
        "{problem:?}"
    );
    assert!(
        problem.mend.contains("wattle setup --restore"),
        "{problem:?}"
    );

    // The others can elect a leader, or the leader may still reach them.
    for lost in [&[1][..], &[2, 3]] {
        assert!(
            !learner(&[1, 2, 3], lost)
                .what
                .contains("nothing can be recorded")
        );
    }
}

#[test]
fn offline_learner_is_not_reported_as_the_cause_of_stalled_sealing() {
    let faults = list(&json!({ "sealing": sealing(3, 60_000) }), &[dead(4)]);
    assert_eq!(
        faults,
        [dead(4), Fault::new(FaultCode::SealingStalled, None)]
    );
}

#[test]
fn missing_readings_are_reported_as_a_consequence_of_a_ledger_time_hold() {
    let changes = json!({ "time_hold": { "until_ms": null }, "silent": silent() });
    let faults = list(&changes, &[]);
    assert_eq!((faults.len(), faults[0].code), (1, FaultCode::TimeHeld));
    assert_eq!(faults[0].consequences, [FaultCode::MetersSilent]);
}

#[test]
fn clock_skew_on_several_followers_is_reported_as_one_fault() {
    let skew = |node: Option<u64>| Fault::new(FaultCode::ClockSkew, node.map(NodeId));
    assert_eq!(list(&json!({}), &[skew(Some(2))]), [skew(Some(2))]);
    let both = [skew(Some(2)), skew(Some(3))];
    assert_eq!(list(&json!({}), &both), [skew(None)]);
}

#[test]
fn node_that_catches_up_without_a_leader_does_not_speak_for_the_park() {
    let joining = json!({ "node": 4, "leader": null, "catches_up_to": 400 });
    let own = list(&joining, &[]);
    let reported = detect::of_node(&status(&joining), Timestamp(NOW_MS));
    assert_eq!(own, list(&json!({}), &reported));
    assert_eq!(own.len(), 1, "{own:?}");
    assert_eq!(own[0].consequences, []);

    let with_outage = list(&json!({}), &[reported, vec![dead(3)]].concat());
    assert_eq!(with_outage[0].consequences, [FaultCode::SealingStalled]);
    assert!(!describe(&with_outage[0]).mend.contains("recovery"));
}
