//! Imports files of readings into a running park, through the real binaries.

use std::fs;
use std::process::{Command, Output};

use wattle_client::{Author, Outbox, keyfile};
use wattle_formats::event::{Action, Reading};
use wattle_formats::metering::IntervalEnergy;
use wattle_formats::registration::Meter;
use wattle_market::units::WattHours;
use wattle_testnet::keyring::Signer;
use wattle_testnet::park::client;

use crate::patience::PATIENCE;
use crate::small_park::SmallPark;

/// Watt-hours of each meter in each interval.
const ENERGY: i64 = 20;

/// A file with `intervals` readings for each meter, from the meter's start.
fn file(meters: &[Meter], intervals: u64, first_energy: i64) -> String {
    let mut text = "meter,interval start,energy Wh\n".to_owned();
    for meter in meters {
        for place in 0..intervals {
            let energy = if place == 0 { first_energy } else { ENERGY };
            let start = meter.from.plus(place).start().0 / 1_000;
            let start = jiff::Timestamp::from_second(i64::try_from(start).unwrap()).unwrap();
            text += &format!("{},{start},{energy}\n", meter.id);
        }
    }
    text
}

fn import(park: &SmallPark, words: &[&str]) -> Output {
    let file = park.folder.path().join("readings.csv");
    reading(park, &[&["import", file.to_str().unwrap()], words].concat())
}

/// Runs `wattle reading …`.
fn reading(park: &SmallPark, words: &[&str]) -> Output {
    let home = park.folder.path().join("home");
    Command::new(&park.wattle)
        .args(["--url", park.park.nodes()[0].url(), "--no-input", "--json"])
        .args(["--data-dir", home.to_str().unwrap()])
        .arg("reading")
        .args(words)
        .env_remove("WATTLE_URL")
        .output()
        .unwrap()
}

/// A number of the report, summed over its meters.
#[track_caller]
fn sum(output: &Output, code: i32, name: &str) -> u64 {
    assert_eq!(output.status.code(), Some(code), "{output:?}");
    let report: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    let meters = report["meters"].as_array().unwrap().iter();
    meters.map(|meter| meter[name].as_u64().unwrap()).sum()
}

#[test]
fn a_file_of_readings_is_recorded_once_despite_retries_and_outages() {
    record_once(SmallPark::started(47), true);
    record_once(SmallPark::legacy(1, 47), false);
}

/// The billing rules take interval energy directly, and earlier rules add it up into registers.
fn record_once(park: SmallPark, has_billing: bool) {
    let client = client(&park.park.urls_from(park.profile.points[0].building)).unwrap();
    let meters: Vec<Meter> = park.registry().meters[..3].to_vec();
    let home = park.folder.path().join("home");
    fs::create_dir_all(&home).unwrap();
    for (place, meter) in meters.iter().enumerate() {
        let path = home.join(format!("meter-{}.pem", meter.id));
        keyfile::write(&path, &park.keyring.seed(&Signer::Meter(place)), None).unwrap();
    }
    let write = |intervals, first| {
        let path = park.folder.path().join("readings.csv");
        fs::write(path, file(&meters, intervals, first)).unwrap();
    };
    let until = |intervals| {
        let time = meters[0].from.plus(intervals).start();
        park.park.advance_to(time).unwrap();
    };

    until(5);
    let later = meters.iter().map(|meter| Meter {
        from: meter.from.plus(9_000),
        ..meter.clone()
    });
    let path = park.folder.path().join("readings.csv");
    fs::write(path, file(&later.collect::<Vec<_>>(), 2, ENERGY)).unwrap();
    let useless = import(&park, &[]);
    assert_eq!(sum(&useless, 1, "to_come"), 6);
    assert_eq!(sum(&useless, 1, "too_old"), 0);

    write(4, ENERGY);
    let tried = import(&park, &["--dry-run"]);
    assert_eq!(sum(&tried, 0, "new"), 12);
    assert_eq!(sum(&tried, 0, "recorded"), 0);
    assert_eq!(sum(&import(&park, &[]), 0, "recorded"), 12);
    let again = import(&park, &[]);
    assert_eq!(
        (sum(&again, 0, "recorded"), sum(&again, 0, "known")),
        (0, 12)
    );

    // A meter that gave another register for the same time would be frozen.
    write(4, ENERGY + 1);
    let corrected = import(&park, &[]);
    assert_eq!(sum(&corrected, 1, "differing"), 3);
    assert_eq!(sum(&corrected, 1, "recorded"), 0);
    let told = String::from_utf8_lossy(&corrected.stderr).into_owned();
    let remedy = if has_billing {
        "add --replace"
    } else {
        "wattle correct reading --meter 3 "
    };
    assert!(told.contains(remedy), "{told}");

    // The node goes down, and the first meter's next event is left in the outbox.
    until(8);
    write(7, ENERGY);
    let node = &park.park.nodes()[0];
    let key = park.keyring.key(&Signer::Meter(0));
    let next = client.key(&key.public()).unwrap().next_sequence;
    node.kill().unwrap();
    assert_eq!(import(&park, &[]).status.code(), Some(6));
    let interval = meters[0].from.plus(4);
    let energy = WattHours(ENERGY);
    let register = WattHours(meters[0].register.0 + 5 * ENERGY);
    let action = if has_billing {
        Action::SubmitEnergy(vec![IntervalEnergy { interval, energy }])
    } else {
        Action::SubmitReadings(vec![Reading { interval, register }])
    };
    let signed = Author::new(park.park.genesis().park(), key, next).sign(action, park.park.now());
    Outbox::open(&home.join("outbox"))
        .unwrap()
        .store(&signed)
        .unwrap();
    node.start().unwrap();
    node.wait_until_ready(PATIENCE).unwrap();
    let rest = import(&park, &[]);
    assert_eq!((sum(&rest, 0, "recorded"), sum(&rest, 0, "known")), (8, 13));
    assert_eq!(sum(&import(&park, &["--dry-run"]), 0, "known"), 21);

    // The same through a watched directory, which sets invalid files aside.
    until(8);
    let folder = park.folder.path().join("incoming");
    fs::create_dir_all(folder.join("imported")).unwrap();
    fs::write(folder.join("imported/day.csv"), "an earlier one").unwrap();
    fs::write(folder.join("day.csv"), file(&meters, 8, ENERGY)).unwrap();
    fs::write(folder.join("notes.txt"), "call the electrician").unwrap();
    fs::write(folder.join(".day.csv.part"), "half a f").unwrap();
    let output = reading(&park, &["watch", folder.to_str().unwrap(), "--once"]);
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    assert!(folder.join("imported/2-day.csv").is_file());
    assert!(folder.join(".day.csv.part").is_file());
    let why = fs::read_to_string(folder.join("left/notes.txt.txt")).unwrap();
    assert!(why.contains("next: "), "{why}");
    write(8, ENERGY);
    assert_eq!(sum(&import(&park, &["--dry-run"]), 0, "known"), 24);
}

#[test]
fn file_multiplier_must_match_the_meter_ratio_and_the_watcher_uses_a_saved_profile() {
    check_multiplier(SmallPark::started(48), 0);
    check_multiplier(SmallPark::legacy(1, 48), 4 * 2);
}

/// `advance` is how far imported energy moves the register under the park's rules.
fn check_multiplier(park: SmallPark, advance: i64) {
    let meter = park.registry().meters[0].clone();
    let path = |name: &str| park.folder.path().join(name).to_str().unwrap().to_owned();
    fs::create_dir_all(path("home")).unwrap();
    fs::create_dir_all(path("in")).unwrap();
    let key = park
        .folder
        .path()
        .join(format!("home/meter-{}.pem", meter.id));
    keyfile::write(&key, &park.keyring.seed(&Signer::Meter(0)), None).unwrap();
    park.park.advance_to(meter.from.plus(4).start()).unwrap();
    let time = |place| {
        jiff::Timestamp::from_millisecond(i64::try_from(meter.from.plus(place).start().0).unwrap())
            .unwrap()
    };
    let rows: String = (0..4)
        .map(|place| format!("{},2,80,7\n", time(place)))
        .collect();
    let table = format!("start,Wh,multiplier,extra\n{rows}");
    fs::write(path("readings.csv"), &table).unwrap();

    // Each question names the option that answers it.
    let id = meter.id.to_string();
    let profile = path("in/profile.txt");
    let mut words = vec!["--meter", &id];
    let asks = |words: &[&str], option: &str| {
        let output = import(&park, words);
        assert_eq!(output.status.code(), Some(2), "{output:?}");
        assert!(format!("{output:?}").contains(option), "{output:?}");
    };
    for option in ["secondary", "column:extra=ignore"] {
        asks(&words, option);
        words.extend(["--as", option]);
    }
    asks(&words, "ignore-ratio");
    let overridden = import(
        &park,
        &[&words[..], &["--as", "ignore-ratio", "--dry-run"]].concat(),
    );
    assert_eq!(sum(&overridden, 0, "new"), 4);
    let from = time(0);
    let opening = meter.register.0;
    let ratio = format!(
        "registrar meter-ratio --meter {id} --from {from} --register \
         {opening}Wh --ratio 400/5"
    );
    let key = park.folder.path().join("registrar.pem");
    keyfile::write(&key, &park.keyring.seed(&Signer::Registrar), None).unwrap();
    let output = park.run("registrar.pem", &ratio);
    assert!(output.status.success(), "{output:?}");
    asks(
        &[
            "--meter",
            &id,
            "--as",
            "column:#3=ignore",
            "--as",
            "column:#4=ignore",
        ],
        "--as primary",
    );
    words.extend(["--dry-run", "--save-profile", &profile]);
    assert_eq!(sum(&import(&park, &words), 0, "total_wh"), 4 * 2 * 80);

    fs::write(path("in/.parsing"), "a.csv").unwrap();
    fs::write(path("in/a.csv"), &table).unwrap();
    fs::File::create(path("in/b.csv"))
        .unwrap()
        .set_len(3 << 30)
        .unwrap();
    fs::write(path("in/c.csv"), &table).unwrap();
    let output = reading(
        &park,
        &["watch", &path("in"), "--once", "--profile", &profile],
    );
    for name in ["left/a.csv", "left/b.csv", "imported/c.csv", "profile.txt"] {
        assert!(
            fs::exists(path(&format!("in/{name}"))).unwrap(),
            "{name}: {output:?}"
        );
    }

    // The next reading sheet must continue the last register.
    park.park.advance_to(meter.from.plus(5).start()).unwrap();
    let sheet = |previous: i64| {
        let text = format!(
            "time,previous reading,register Wh\n{},{previous},{}\n",
            time(5),
            previous + 1
        );
        fs::write(path("readings.csv"), text).unwrap();
    };
    sheet(opening + 5_000);
    asks(&words[..2], &WattHours(opening + advance).to_string());
    sheet(opening + advance);
    assert_eq!(sum(&import(&park, &words[..2]), 0, "recorded"), 1);
}

#[test]
fn replay_settles_the_whole_period_of_a_reading_sheet() {
    let folder = tempfile::tempdir().unwrap();
    let sheet = "表号,抄表日期,上期读数,本期读数,倍率\n7,2026-07-03,200,230,20\n";
    fs::write(folder.path().join("sheet.csv"), sheet).unwrap();
    let line = "replay --data sheet.csv --as kWh --as since=2026-07-01 --as spread";
    let output = Command::new(env!("CARGO_BIN_EXE_wattle-testnet"))
        .args(line.split(' '))
        .current_dir(folder.path())
        .output()
        .unwrap();
    let shown = String::from_utf8_lossy(&output.stdout);
    assert!(shown.contains(" 600.0 kWh"), "{output:?}");
}
