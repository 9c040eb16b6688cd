//! `wattle agent` in a running park, through the real binaries. It places orders, and buys energy
//! for a flexible load from neighbors.

use std::process::{Child, Command, Stdio};

use serde_json::Value;
use wattle_client::keyfile;
use wattle_market::interval::DeliveryInterval;
use wattle_testnet::drive::{Driver, Tally};
use wattle_testnet::keyring::Signer;
use wattle_testnet::park::wait_for;
use wattle_testnet::replay::ParkPrices;
use wattle_testnet::script::Script;

use crate::patience::PATIENCE;
use crate::small_park::SmallPark;

/// The electric truck depot. In the morning it generates less than it uses.
const POINT: u32 = 7;
const DEPOT: Signer = Signer::Tenant(6);
/// Two hours of 20 kW at noon.
const CHARGERS: &str = "chargers=40kWh/20kW/12:00-14:00";

/// The agent's process, which is killed on drop.
struct Agent(Child);

impl Drop for Agent {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Sends the depot's readings up to the start of an interval.
fn report_until(park: &SmallPark, end: DeliveryInterval) {
    let prices = ParkPrices::bundled();
    let script = Script::new(&park.profile, &prices, &park.keyring);
    let mut driver = Driver::new(&park.park, &park.profile, &park.keyring);
    let is_depots = |place: usize| park.profile.meters[place].point.0 == POINT;
    for (_, mut steps) in script.timeline().take_while(|(now, _)| *now <= end) {
        steps.retain(|step| matches!(step.signer, Signer::Meter(place) if is_depots(place)));
        driver.submit(steps, &Tally::default()).unwrap();
    }
}

#[test]
fn agent_places_orders_and_buys_day_ahead_for_a_flexible_load() {
    let park = SmallPark::started(41);
    for (name, signer) in [
        ("depot.pem", DEPOT),
        ("hall.pem", Signer::Tenant(7)),
        ("registrar.pem", Signer::Registrar),
    ] {
        let path = park.folder.path().join(name);
        keyfile::write(&path, &park.keyring.seed(&signer), None).unwrap();
    }
    let done = |key: &str, line: &str| -> Value {
        let output = park.run(key, &format!("{line} --json"));
        assert!(output.status.success(), "{line}: {output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    };
    done("registrar.pem", "registrar rules activate joint-auction");
    live(&park, &done);
}

fn live(park: &SmallPark, done: &dyn Fn(&str, &str) -> Value) {
    // The agent trains on the night's readings, and bids two hours before the auction at noon.
    let noon = park.profile.first_interval.plus(12 * 4);
    report_until(park, noon.minus(2 * 4));
    let path = |name: &str| park.folder.path().join(name);
    let log = std::fs::File::create(path("agent.log")).unwrap();
    let agent = Command::new(&park.wattle)
        .args([
            "--url",
            park.park.nodes()[0].url(),
            "--no-input",
            "--data-dir",
        ])
        .arg(path("agent"))
        .arg("--key")
        .arg(path("depot.pem"))
        .args(["agent", "run", "--point", &POINT.to_string(), "--trade"])
        .args([
            "--battery",
            "200kWh",
            "--power",
            "60kW",
            "--movable",
            CHARGERS,
        ])
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(log)
        .spawn();
    let _agent = Agent(agent.unwrap());
    let told = |what: &str| {
        let log = std::fs::read_to_string(path("agent.log")).unwrap();
        format!("{what}: {log}")
    };

    let asked = wait_for("a bundle", PATIENCE, || {
        let bundles = done("depot.pem", "bundle list");
        let open = bundles["open"].as_array().unwrap().first().cloned();
        Ok(open)
    });
    let asked = asked.unwrap_or_else(|error| panic!("{}", told(&format!("{error:#}"))));
    let legs = asked["legs"].as_array().unwrap();
    let energy: i64 = legs
        .iter()
        .map(|leg| leg["quantity"].as_i64().unwrap())
        .sum();
    assert_eq!(energy, 40_000, "{asked}");
    // The hall has a solar surplus, and sells it below the retail price.
    let sold: String = legs
        .iter()
        .map(|leg| format!(" --leg #{}=sell:{}Wh", leg["interval"], leg["quantity"]))
        .collect();
    done(
        "hall.pem",
        &format!("bundle place --point 8 --limit 0{sold} --yes=offer_too_low"),
    );
    park.park.advance_to(noon.start()).unwrap();
    let closed = wait_for("the auction", PATIENCE, || {
        let bundles = done("depot.pem", "bundle list --to tomorrow");
        Ok(bundles["closed"].as_array().unwrap().first().cloned())
    });
    let closed = closed.unwrap();
    assert_eq!(closed["bundle"], asked["bundle"]);
    assert_eq!(closed["state"], "accepted", "{closed}");

    let orders = done("depot.pem", "orders --participant ev-depot");
    let orders = orders["orders"].as_array().unwrap();
    assert!(!orders.is_empty(), "{}", told("no order"));
}

#[test]
fn battery_plan_uses_late_readings_the_monthly_peak_and_the_parks_demand_price() {
    let park = SmallPark::started(42);
    let path = |name: &str| park.folder.path().join(name);
    keyfile::write(&path("depot.pem"), &park.keyring.seed(&DEPOT), None).unwrap();
    let first = park.profile.first_interval;
    keyfile::write(
        &path("registrar.pem"),
        &park.keyring.seed(&Signer::Registrar),
        None,
    )
    .unwrap();
    let terms = format!("--demand 44.8 --fee 0 --vat 13% --residue-owner 1 --from {first}");
    let output = park.run(
        "registrar.pem",
        &format!("registrar month-close set {terms}"),
    );
    assert!(output.status.success(), "{output:?}");
    park.park.advance_to(first.plus(104).start()).unwrap();
    let done = |line: &str| -> Value {
        let output = park.run("depot.pem", &format!("{line} --json"));
        assert!(output.status.success(), "{line}: {output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    };
    // The day is settled on estimates. It had 20 kW, 40 kW from 03:00 to 06:00, and 60 kW once.
    for (place, _) in park
        .profile
        .meters
        .iter()
        .enumerate()
        .filter(|(_, meter)| meter.point.0 == POINT)
    {
        let key = format!("meter-{place}.pem");
        let known = park.registry().meters.remove(place);
        keyfile::write(&path(&key), &park.keyring.seed(&Signer::Meter(place)), None).unwrap();
        let mut text = "time,kWh\n".to_owned();
        for at in 0..96 {
            let kwh = match at {
                _ if known.kind != wattle_formats::registration::MeterKind::Load => 0,
                12..24 => 10,
                60 => 15,
                _ => 5,
            };
            text += &format!(
                "{},{kwh}\n",
                wattle_words::moment::interval_text(first.plus(at), 480)
            );
        }
        std::fs::write(path("late.csv"), text).unwrap();
        let line = format!(
            "reading import {} --meter {} --as energy",
            path("late.csv").display(),
            known.id
        );
        let output = park.run(&key, &line);
        assert!(output.status.success(), "{output:?}");
    }
    let plan = |more: &str| done(&format!("agent plan --battery 200kWh --power 60kW {more}"));
    let plain = plan("");
    assert_eq!(plain["peak"]["month_w"], 60_000);
    assert_eq!(plain["site"]["demand_charge"], 44_800_000_000_i64);
    assert!(
        plain["steps"][0]["setpoint"]["import_most"]
            .as_i64()
            .unwrap()
            >= 15_000
    );
    let consumed = |plan: &Value| {
        let sum = |key: &str| {
            plan["steps"]
                .as_array()
                .unwrap()
                .iter()
                .map(|step| step[key].as_f64().unwrap())
                .sum::<f64>()
        };
        ((sum("bought") - sum("charged") + sum("given")) / 1e3).round()
    };
    let chargers = "--movable chargers=60kWh/20kW/03:00-06:00";
    assert_eq!(consumed(&plan(chargers)), consumed(&plain));
    assert_eq!(
        consumed(&plan(&format!("{chargers}/new"))),
        consumed(&plain) + 120.0
    );

    // Backdate a logged plan to the interval of the peak, which is already measured.
    let output = park.run(
        "depot.pem",
        "agent run --once --battery 200kWh --power 60kW",
    );
    assert!(output.status.success(), "{output:?}");
    let log = path("home/agent-7.jsonl");
    let mut note: Value = serde_json::from_slice(&std::fs::read(&log).unwrap()).unwrap();
    note["at"] = first.plus(60).0.into();
    std::fs::write(&log, note.to_string()).unwrap();
    let report = done("agent report");
    assert_eq!(report["ways"][0]["months"][0]["greatest"], 15_000);
    assert_eq!(report.get("unused"), Some(&Value::Null));

    done("efficiency record --measure LED=2016-07-09");
    let report = done("efficiency report");
    assert_eq!(report["measured_days"], 1);
    assert_eq!(report["measures"][0]["status"], "short_baseline");
}
