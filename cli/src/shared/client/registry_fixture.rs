//! Node responses for use in tests.

use wattle_client::api::{Registry, Status};

/// The registry of a park with these participants and nothing else.
pub(crate) fn registry(participants: &[(u32, &str)]) -> Registry {
    let participants: Vec<_> = participants
        .iter()
        .map(|(id, name)| serde_json::json!({ "id": id, "name": name }))
        .collect();
    let answer = serde_json::json!({
        "park": "00".repeat(32),
        "participants": participants,
        "points": [],
        "meters": [],
        "nodes": [],
        "tariffs": [],
        "terms": { "feed_in": 415_500, "export": 300_000, "wheeling": 50_000 },
        "factor": { "name": "f", "year": 2022, "milligrams_per_kwh": 420_000, "source": "s" },
        "boundary": [], "month_terms": [], "calendars": [], "fixed_terms": [], "halted": false,
        "log": { "committed": 0, "sealed": 0 },
    });
    serde_json::from_value(answer).unwrap()
}

/// The status of a node in a healthy three-node park.
pub(crate) fn status(node: u64) -> Status {
    let hash = "00".repeat(32);
    let answer = serde_json::json!({
        "park": hash,
        "name": "park",
        "origin": "wattle/park",
        "node": node,
        "role": if node == 1 { "leader" } else { "follower" },
        "leader": 1,
        "term": 3,
        "commit": 40,
        "applied": 40,
        "park_time_ms": 1_800_000_000_000u64,
        "clock_speed": 1,
        "log_time_ms": 1_800_000_000_000u64,
        "utc_offset_minutes": 480,
        "next_gate": 2_000_001,
        "next_settlement": 1_999_990,
        "tree_size": 90,
        "root": hash,
        "state_root": hash,
        "sealed": null,
        "voters": [1, 2, 3],
        "window_bytes": 0,
        "window_bytes_max": 1,
        "snapshot": null,
        "compacted": 0,
        "catches_up_to": null,
        "evidence": {
            "kept": 1,
            "kept_and_recorded": 1,
            "convicted_sequences": 1,
            "convicted_nodes": [],
            "frozen_keys": 0,
        },
        "disk_free_bytes": 50_000_000_000u64,
        "clock_speed_now": 1, "learners": [], "unreached": [],
        "silent": { "count": 0, "first": [] }, "notices": { "count": 0, "first": [] },
        "edition": { "park": 1, "node": 1 },
        "recovery": { "key": hash, "previous": hash, "pending": false, "restores": [] },
        "sealing": wattle_client::api::Sealing::default(),
        "version": env!("CARGO_PKG_VERSION"),
    });
    serde_json::from_value(answer).unwrap()
}
