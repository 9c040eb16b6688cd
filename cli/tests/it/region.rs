//! `wattle region sync` on mirrors and deliveries. `testnet/recovery/run` covers real nodes.

mod monitor;

use std::fs;
use std::net::TcpListener;
use std::process::Stdio;

use super::day::{Day, months};
use monitor::{DAY, Monitor, SYNC, seal};

fn flip(bytes: &mut [u8]) {
    *bytes.last_mut().unwrap() ^= 1;
}

#[test]
fn sync_fetches_only_new_tiles_and_reports_an_older_mirror_as_lagging() {
    let monitor = Monitor::new(&DAY, "mirrors = ['@one']");
    let half = seal(&DAY, 1100);
    let all = DAY.leaves.len();
    monitor.sync("", 6, "unreachable no_source");
    monitor.export("one", &DAY, half);
    assert_eq!(monitor.sync("", 0, "verified")["new_entries"], half);
    monitor.export("one", &DAY, all);
    monitor.requests.lock().unwrap().clear();
    monitor.sync("--offline", 6, "unreachable no_source");
    assert!(monitor.requests.lock().unwrap().is_empty());
    assert_eq!(monitor.sync("", 0, "verified")["new_entries"], all - half);
    let bundles = monitor
        .requests
        .lock()
        .unwrap()
        .iter()
        .filter(|it| it.contains("entries"))
        .count();
    assert_eq!(bundles, all.div_ceil(256) - half / 256);
    let again = monitor.sync("", 0, "verified");
    assert!(again["bytes_fetched"] == 0 && again["bytes_stored"] == 0);
    monitor.reverify();

    // The first unsettled interval ends at 00:15 on 2 July, and is due an hour later.
    monitor.sync("--now 2026-07-04T01:15+08:00", 0, "verified");
    let late = "--now 2026-07-04T01:16+08:00";
    assert_eq!(
        monitor.sync(late, 5, "stalled settlement_overdue")["conditions"][0]["hours"],
        48
    );
    assert_eq!(monitor.run("region status").code, 5);
    monitor.export("one", &DAY, seal(&DAY, 300));
    assert_eq!(monitor.sync("", 0, "lagging behind")["size"], all);
    monitor.sync(late, 6, "unreachable outdated");
}

#[test]
fn damaged_mirror_does_not_make_the_park_invalid() {
    let monitor = Monitor::new(&DAY, "mirrors = ['@one', '@two']");
    let all = DAY.leaves.len();
    monitor.export("one", &DAY, all);
    monitor.edit("one/tile/entries/002", |bytes| bytes.truncate(999));
    let intact = monitor.sync("", 6, "unreachable incomplete")["size"].clone();
    monitor.edit("one/tile/entries/001", |bytes| flip(bytes));
    assert_eq!(monitor.sync("", 6, "unreachable altered")["size"], intact);
    monitor.export("two", &DAY, all);
    assert_eq!(
        monitor.sync("", 0, "verified")["sources"][0]["state"],
        "damaged"
    );
    monitor.reverify();
}

#[test]
fn forged_log_keeps_a_park_invalid_but_a_newer_format_reports_an_outdated_verifier() {
    let monitor = Monitor::new(&DAY, "exports = ['one']");
    let good = seal(&DAY, 300);
    let forged = seal(&DAY, 600) - 1;
    monitor.export("one", &DAY, good);
    monitor.sync("", 0, "verified");
    let mut leaves = DAY.leaves.clone();
    flip(&mut leaves[forged]);
    DAY.write(&leaves, &monitor.path("one"));
    let park = monitor.sync("", 5, "invalid rejected");
    assert!(park["conditions"][0]["entry"] == forged && park["size"] == good);
    monitor.export("one", &DAY, good);
    monitor.sync("", 5, "invalid rejected");
    monitor.reverify();
    monitor
        .run("verify out/export --policy policy --resume kept")
        .succeeded();
    let check = format!(
        "verify store/{} --policy policy --resume kept --verbose",
        park["evidence"][0].as_str().unwrap()
    );
    monitor.run(&check).claim("replay", "FAILED");

    leaves[forged][0] = 40;
    DAY.write(&leaves, &monitor.path("one"));
    monitor.sync("--store second", 6, "verifier_too_old newer_format");
}

#[test]
fn a_checkpoint_must_satisfy_the_pinned_policy() {
    let monitor = Monitor::new(&DAY, "exports = ['one']");
    monitor.export("one", &DAY, seal(&DAY, 300));
    let note = fs::read_to_string(monitor.path("one/checkpoint")).unwrap();
    let without_quorum = format!("{}\n", note.trim_end().rsplit_once('\n').unwrap().0);
    for (text, expected) in [
        (without_quorum, "unreachable unsigned"),
        (note.replace("/day/", "/other/"), "unreachable other_ledger"),
    ] {
        fs::write(monitor.path("one/checkpoint"), text).unwrap();
        assert_eq!(monitor.sync("", 6, expected)["size"], 0);
    }
    monitor
        .run("region sync --store one/store")
        .failed(5, "WATTLE_TRUST_EXPORT_FILES");
}

#[test]
fn split_view_alert_persists_until_the_user_chooses_a_history() {
    let other = Day::closed();
    let verified = seal(&DAY, 600);
    for (size, switch) in [
        (seal(&other, 300), true),
        (seal(&other, 900), false),
        (seal(&other, 900), true),
    ] {
        let monitor = Monitor::new(&DAY, "mirrors = ['@one', '@two']");
        monitor.export("one", &DAY, verified);
        monitor.sync("", 0, "verified");
        monitor.export("one", &other, size);
        let park = monitor.sync("--checkpoints-only", 5, "split_view fork");
        let evidence = park["evidence"][0].as_str().unwrap();
        monitor
            .run(&format!("evidence verify store/{evidence} --policy policy"))
            .succeeded();
        monitor.export("one", &DAY, DAY.leaves.len());
        assert_eq!(
            monitor.sync("--rebuild", 5, "split_view fork")["size"],
            verified
        );

        let resolve = |id: &str| {
            monitor.run(&format!(
                "region resolve --park a --reason inquiry --accept {id}"
            ))
        };
        resolve(&"0".repeat(64)).failed(2, "region status");
        let choice = park["pending"]
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["keeps_verified"] != switch);
        resolve(choice.unwrap()["id"].as_str().unwrap()).succeeded();
        monitor.export("two", &other, size);
        let after = monitor.sync("", 0, "verified");
        assert_eq!(after["size"], if switch { size } else { DAY.leaves.len() });
        assert_eq!(
            after["sources"][usize::from(!switch)]["state"],
            "superseded"
        );
        assert_eq!(after["evidence"], park["evidence"]);
        monitor.reverify();
        assert_eq!(monitor.path("out/abandoned-1/checkpoint").exists(), switch);
    }
}

#[test]
fn increments_are_accepted_in_any_order_and_a_gap_is_reported_as_incomplete() {
    let monitor = Monitor::new(&DAY, "exports = ['inbox']");
    let sizes = [
        0,
        seal(&DAY, 300),
        seal(&DAY, 900),
        seal(&DAY, 1500),
        DAY.leaves.len(),
    ];
    fs::create_dir(monitor.path("inbox")).unwrap();
    let deliver = |number: usize| {
        monitor.export("park", &DAY, sizes[number]);
        monitor
            .run(&format!(
                "export --from park --out inbox/{number}.zip --since {}",
                sizes[number - 1]
            ))
            .succeeded();
    };
    [4, 1, 2].into_iter().for_each(deliver);
    assert_eq!(
        monitor.sync("--offline", 6, "unreachable incomplete")["size"],
        sizes[2]
    );
    fs::remove_file(monitor.path("inbox/1.zip")).unwrap();
    deliver(3);
    assert_eq!(monitor.sync("--offline", 0, "verified")["size"], sizes[4]);
    assert_eq!(monitor.sync("--offline", 0, "verified")["bytes_fetched"], 0);
    monitor.reverify();
    fs::write(monitor.path("inbox/5.zip"), b"PK\x03\x04").unwrap();
    monitor.sync("--offline", 6, "unreachable incomplete");
}

#[test]
fn a_damaged_store_is_rebuilt_from_its_archives_and_the_park() {
    let monitor = Monitor::new(&DAY, "exports = ['one']");
    monitor.export("one", &DAY, seal(&DAY, 900));
    monitor.sync("", 0, "verified");
    let manifest = monitor.manifest("a");
    monitor.edit(&format!("store/{}", manifest.state.unwrap().key), |bytes| {
        flip(bytes)
    });
    monitor.export("one", &DAY, DAY.leaves.len());
    fs::remove_file(monitor.path("one/tile/entries/000")).unwrap();
    monitor.sync("", 0, "verified");
    let totals = monitor.totals("a");
    for segment in monitor.manifest("a").segments {
        monitor.edit(&format!("store/{}", segment.archive.key), |bytes| {
            flip(bytes)
        });
    }
    monitor
        .run("region extract --park a --out out")
        .failed(1, "--rebuild");
    monitor.sync("--rebuild", 1, "failed");
    monitor.export("one", &DAY, DAY.leaves.len());
    monitor.sync("--rebuild", 0, "verified");
    assert_eq!(monitor.totals("a"), totals);
    monitor.reverify();
}

#[test]
fn limited_killed_and_concurrent_syncs_reach_the_totals_of_a_full_sync() {
    let day = months::record(true);
    let monitor = Monitor::new(&day, "");
    monitor.roster(&[("a", "mirrors = ['@one']"), ("whole", "exports = ['one']")]);
    monitor.export("one", &day, day.leaves.len());
    monitor.sync("--park whole", 0, "verified");
    let mut size = 0;
    for _ in 0..2 {
        let park = monitor.sync(
            "--park a --download-limit 1",
            6,
            "limit_exceeded unfinished",
        );
        size += park["new_entries"].as_u64().unwrap();
        assert!(park["new_entries"] != 0 && park["size"] == size);
    }
    let start = || {
        monitor
            .command(&format!("{SYNC} --park a"))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap()
    };
    monitor.requests.lock().unwrap().clear();
    let mut killed = start();
    while monitor.requests.lock().unwrap().len() < 6 && killed.try_wait().unwrap().is_none() {
        std::thread::sleep(std::time::Duration::from_millis(5));
    }
    killed.kill().unwrap();
    killed.wait().unwrap();
    assert_eq!(
        [start(), start()].map(|mut job| job.wait().unwrap().code()),
        [Some(0); 2]
    );
    assert_eq!(monitor.totals("a"), monitor.totals("whole"));
    let files = |name| {
        fs::read_dir(monitor.path("store/parks/a").join(name))
            .unwrap()
            .count()
    };
    assert_eq!([files("state"), files("archive")], [2, 3]);
    monitor.reverify();

    // The archives alone are enough for a rebuild, including those of unfinished jobs.
    fs::remove_dir_all(monitor.path("one")).unwrap();
    let park = monitor.sync("--park a --rebuild", 6, "unreachable no_source");
    assert_eq!(park["new_entries"], day.leaves.len());
    assert_eq!(monitor.totals("a"), monitor.totals("whole"));
}

#[test]
fn estimated_readings_alert_is_raised_only_if_readings_are_overdue() {
    // A park that imports its readings at the end of the month has none before.
    let importing = months::record(false);
    let monitor = Monitor::new(&importing, "exports = ['one']");
    monitor.export("one", &importing, seal(&importing, 1500));
    monitor.sync("", 0, "verified");
    let silenced = months::record_metered(48);
    let monitor = Monitor::new(&silenced, "exports = ['one']");
    monitor.export("one", &silenced, seal(&silenced, 2000));
    assert_eq!(
        monitor.sync("", 5, "estimates estimated")["conditions"][0]["percent"],
        100
    );
}

#[test]
fn sync_retries_an_overloaded_mirror_and_keeps_progress_if_a_file_is_missing() {
    let monitor = Monitor::new(&DAY, "mirrors = ['@one']");
    monitor.export("one", &DAY, DAY.leaves.len());
    fs::remove_file(monitor.path("one/tile/entries/003")).unwrap();
    let first = monitor.sync("", 6, "unreachable incomplete")["size"]
        .as_u64()
        .unwrap();
    assert!((513..=768).contains(&first), "{first}");
    monitor.export("one", &DAY, DAY.leaves.len());
    for (path, status) in [
        ("checkpoint", 503),
        ("tile/entries/003", 429),
        ("tile/entries/003", 502),
    ] {
        monitor
            .refusals
            .lock()
            .unwrap()
            .push((format!("one/{path}"), status));
    }
    let rest = monitor.sync("", 0, "verified");
    assert_eq!(rest["new_entries"], DAY.leaves.len() as u64 - first);
    assert!(monitor.refusals.lock().unwrap().is_empty());
    monitor.reverify();
}

#[test]
fn a_hanging_or_broken_park_does_not_hold_up_the_others() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let hanging = format!("mirrors = ['http://{}']", silent.local_addr().unwrap());
    let monitor = Monitor::new(&DAY, &hanging);
    monitor.sync(
        "--timeout 600 --time-limit 1",
        6,
        "limit_exceeded time_limit",
    );
    monitor.sync(
        "--timeout 600 --memory-limit 1",
        6,
        "limit_exceeded memory_limit",
    );
    monitor.export("one", &DAY, seal(&DAY, 300));
    monitor.roster(&[
        ("a", &hanging),
        ("b", "ca = 'missing'"),
        ("c", "exports = ['one']"),
    ]);
    let all = monitor.run(&format!("{SYNC} --jobs 1 --timeout 1"));
    assert_eq!(
        (all.code, &all.json()["counts"]),
        (
            1,
            &serde_json::json!({"failed": 1, "unreachable": 1, "verified": 1})
        )
    );
    // SHA-256 of a, b and c starts with ca978112ca1bbdca, 3e23e8160039594a and 2e7d2c03a9507ae2.
    let shard = |index| {
        monitor
            .run(&format!("region status --json --shard {index}/16"))
            .json()["parks"]
            .as_array()
            .unwrap()
            .len()
    };
    assert_eq!([10, 2, 0].map(shard), [2, 1, 0]);
}
