//! A tenant who orders from several terminals and computers with one key, through real binaries.

use std::process::{Command, Output};
use std::thread;

use serde_json::Value;
use wattle_client::{Outbox, keyfile};
use wattle_testnet::keyring::Signer;

use crate::patience::PATIENCE;
use crate::small_park::SmallPark;
use crate::wording;

#[test]
fn orders_from_two_terminals_and_two_computers_are_all_recorded() {
    let park = SmallPark::of_nodes(2, 32);
    let write = |name: &str, signer: Signer| {
        let path = park.folder.path().join(name);
        keyfile::write(&path, &park.keyring.seed(&signer), None).unwrap();
        path
    };
    let key = write("tenant.pem", Signer::Tenant(3));
    let regulator = write("regulator.pem", Signer::Regulator);
    let run = |home: &str, key, line: &str| -> Output {
        Command::new(&park.wattle)
            .args(["--url", park.park.nodes()[0].url(), "--no-input", "--json"])
            .arg("--data-dir")
            .arg(park.folder.path().join(home))
            .arg("--key")
            .arg(key)
            .args(line.split_whitespace())
            .env_remove("WATTLE_URL")
            .output()
            .unwrap()
    };
    let interval = park.profile.first_interval.0 + 8;
    let orders: Vec<Value> = thread::scope(|scope| {
        let order = |place: usize| {
            let home = ["desk", "laptop"][place % 2];
            let line = format!(
                "buy {}kWh --point 4 --at #{interval} --price 0.5",
                place + 1
            );
            (home, line)
        };
        let run = &run;
        let key = &key;
        let running: Vec<_> = (0..8)
            .map(|place| {
                let (home, line) = order(place);
                scope.spawn(move || run(home, key, &line))
            })
            .collect();
        let ended = running.into_iter().map(|run| run.join().unwrap());
        ended
            .map(|output| {
                let stderr = String::from_utf8_lossy(&output.stderr);
                assert!(output.status.success(), "{stderr}");
                serde_json::from_slice(&output.stdout).unwrap()
            })
            .collect()
    });
    assert!(
        orders.iter().all(|order| order["orders"][0].is_string()),
        "{orders:?}"
    );

    // With one of two nodes down, nothing commits and orders queue in the outboxes. Both computers
    // use the same sequence numbers meanwhile, so the later one must sign again.
    let order = |home: &str, kwh: u32, seconds: u32| {
        let line =
            format!("buy {kwh}kWh --point 4 --at #{interval} --price 0.5 --timeout {seconds}");
        run(home, &key, &format!("{line} --yes=unconfirmed_order"))
    };
    let away = &park.park.nodes()[1];
    away.kill().unwrap();
    for (home, kwh) in [("desk", 9), ("desk", 10), ("laptop", 11)] {
        assert_eq!(order(home, kwh, 1).status.code(), Some(7));
    }
    // The second event is held until the first has an outcome, because it may need re-signing.
    let resent = run("desk", &key, "--timeout 1 outbox resend");
    assert_eq!(resent.status.code(), Some(7));
    let resent: Value = serde_json::from_slice(&resent.stdout).unwrap();
    let errors = resent.as_array().unwrap().iter().map(|row| &row["error"]);
    let errors: Vec<&str> = errors.map(|error| error.as_str().unwrap()).collect();
    let [sent, queued] = errors[..] else {
        panic!("{resent}")
    };
    assert_ne!(sent, queued);
    wording::check(queued);
    away.start().unwrap();
    away.wait_until_ready(PATIENCE).unwrap();
    for (home, kwh) in [("laptop", 12), ("desk", 13)] {
        let ordered = order(home, kwh, 60);
        assert!(ordered.status.success(), "{ordered:?}");
    }

    let list = run("desk", &key, "orders");
    let list: Value = serde_json::from_slice(&list.stdout).unwrap();
    let mut quantities: Vec<i64> = list["orders"]
        .as_array()
        .unwrap()
        .iter()
        .map(|order| order["quantity"].as_i64().unwrap())
        .collect();
    quantities.sort_unstable();
    assert_eq!(
        quantities,
        (1..=13).map(|kwh| kwh * 1_000).collect::<Vec<_>>()
    );
    for home in ["desk", "laptop"] {
        let outbox = Outbox::open(&park.folder.path().join(home).join("outbox")).unwrap();
        assert_eq!(outbox.waiting().unwrap(), [], "nothing waits in {home}");
    }
    let evidence = run("desk", &regulator, "evidence list");
    let evidence: Value = serde_json::from_slice(&evidence.stdout).unwrap();
    assert_eq!(evidence["evidence"], Value::Array(Vec::new()), "{evidence}");
}
