//! `add` a second time: moved, replaced and mistyped devices.

use std::fs;
use std::path::Path;

use serde_json::Value;
use tokio::runtime::Runtime;
use wattle_devices::simulated::{Quirks, Simulated};
use wattle_devices::{Direction, Identity, Register};
use wattle_gateway::config::Config;
use wattle_market::units::WattHours;

use crate::{ended, roof, run};

/// A device with a profile, a serial number and some registers.
fn device(profile: &str, serial: &str, totals: &[(Direction, i64)]) -> (Runtime, Simulated) {
    let mut snapshot = roof();
    snapshot.identity = Identity::new("Huawei", "SUN2000-8KTL", serial);
    let register = |(direction, total): &(_, _)| Register::new(*direction, WattHours(*total));
    snapshot.registers = totals.iter().map(register).collect();

    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
        .unwrap();
    let device = Simulated::profile(profile, Quirks::default(), move || snapshot.clone());
    let device = runtime.block_on(device).unwrap();
    (runtime, device)
}

fn inverter(serial: &str) -> (Runtime, Simulated) {
    device("huawei-sun2000", serial, &[(Direction::Generation, 5_000)])
}

#[track_caller]
fn add(folder: &Path, at: &str, options: &str, code: i32, told: &[&str]) {
    let line = format!("add {at} {options} --config gateway.toml --node http://127.0.0.1:1");
    ended(&run(folder, &line), code, told);
}

fn offers(folder: &Path) -> Vec<Value> {
    serde_json::from_slice(&fs::read(folder.join("gateway/adopt.json")).unwrap()).unwrap()
}

#[test]
fn other_device_takes_a_working_ones_place_only_on_request_and_gets_a_new_key() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let file = folder.join("gateway.toml");
    let (_runtime, old) = inverter("GR1");
    add(folder, &old.address().at, "--meter generation=4", 0, &[]);
    let text = fs::read_to_string(&file).unwrap() + "# The roof is slow.\nevery_s = 7\n";
    fs::write(&file, &text).unwrap();
    let first = offers(folder).remove(0);

    let (_runtime, new) = inverter("GR2");
    let at = new.address().at;
    add(folder, &at, "--meter generation=4", 1, &["still answers"]);
    assert_eq!(fs::read_to_string(&file).unwrap(), text);

    add(folder, &at, "--meter generation=4 --force", 0, &[]);
    let second = offers(folder).remove(0);
    assert!(first["is_replaced"].is_null() && second["is_replaced"] == true);
    assert_ne!(first["key"], second["key"]);
    let devices = Config::load(&file).unwrap().devices;
    assert_eq!(
        (devices.len(), &devices[0].at, devices[0].every_s),
        (1, &at, 7)
    );
    assert!(
        fs::read_to_string(&file)
            .unwrap()
            .contains("# The roof is slow.")
    );

    add(folder, &at, "--meter generation=4", 0, &[]);
    assert_eq!(offers(folder), [second]);
}

#[test]
fn moved_device_keeps_its_key_unless_a_new_one_is_requested() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let key_after = |options: &str| {
        let (_runtime, moved) = inverter("GR1");
        add(
            folder,
            &moved.address().at,
            &format!("--meter generation=4 {options}"),
            0,
            &[],
        );
        let offer = offers(folder).remove(0);
        assert!(offer["is_replaced"].is_null());
        offer["key"].clone()
    };

    let first = key_after("");
    assert_eq!(key_after(""), first);
    assert_ne!(key_after("--new-key"), first);
}

#[test]
fn device_under_another_spelling_is_found_and_its_id_can_be_corrected() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let (_runtime, meter) = device("generic-integer", "", &[(Direction::Import, 5_000_000)]);
    let at = meter.address().at;
    let as_meter = |id: u32| format!("--profile generic-integer --force --meter import={id}");
    add(folder, &at, &as_meter(3), 0, &[]);

    let options = "--profile generic-integer --meter generation=4";
    for other in [
        at.replace("127.0.0.1", "localhost"),
        format!("{at}?timeout_ms=900"),
    ] {
        add(
            folder,
            &other,
            options,
            1,
            &["already meter 3", "--instead-of 3"],
        );
    }

    add(
        folder,
        &at,
        &format!("{options} --instead-of 3"),
        0,
        &["plant's output as import"],
    );
    let [offer] = &offers(folder)[..] else {
        panic!("{:?}", offers(folder));
    };
    assert!(offer["meter"] == 4 && offer["kind"] == "generation" && offer["ratio"] == 1);
}

#[test]
fn plants_own_meter_is_read_in_its_dominant_register() {
    for (import, export, register) in [
        (900_000, 2_000, Some(900_000)),
        (2_000, 900_000, Some(900_000)),
        (2_000, 3_000, None),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let totals = [(Direction::Import, import), (Direction::Export, export)];
        let (_runtime, meter) = device("generic-integer", "", &totals);
        let options = "--profile generic-integer --meter generation=4";
        match register {
            Some(total) => {
                add(folder.path(), &meter.address().at, options, 0, &[]);
                assert_eq!(offers(folder.path())[0]["register"], total);
            }
            None => add(
                folder.path(),
                &meter.address().at,
                options,
                1,
                &["--meter export=4"],
            ),
        }
    }
}
