//! Meters that a person reads, through the real binaries.

use std::process::Output;

use wattle_client::{Author, Outbox, keyfile};
use wattle_formats::event::{Action, Reading};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::Meter;
use wattle_market::units::WattHours;
use wattle_testnet::keyring::Signer;
use wattle_testnet::park::{client, wait_for};

use crate::patience::PATIENCE;
use crate::small_park::{SmallPark, seal};
use crate::wording;

/// Asserts the exit code, and returns standard output and standard error together.
#[track_caller]
fn assert_exit(output: &Output, code: i32) -> String {
    let stdout = String::from_utf8_lossy(&output.stdout);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{stdout}{stderr}");
    format!("{stdout}{stderr}")
}

#[test]
fn manual_reading_is_recorded_once_and_a_conflicting_one_is_rejected() {
    let park = SmallPark::started(31);
    for (name, signer) in [
        ("meter.pem", Signer::Meter(0)),
        ("other.pem", Signer::Meter(1)),
    ] {
        let path = park.folder.path().join(name);
        keyfile::write(&path, &park.keyring.seed(&signer), None).unwrap();
    }
    let client = client(&park.park.urls_from(park.profile.points[0].building)).unwrap();
    let meter: Meter = park.registry().meters[0].clone();
    let until = |what: &str, is_so: &dyn Fn() -> bool| {
        wait_for(what, PATIENCE, || Ok(is_so().then_some(()))).unwrap();
    };
    park.park.advance_to(meter.from.plus(2).start()).unwrap();

    let submit = |key: &str, more_wh: i64, at: &str| {
        let register = meter.register.0 + more_wh;
        let line = format!(
            "metering read --automatic --meter {} --register {register}Wh {at}",
            meter.id
        );
        park.run(key, &line)
    };
    let at = format!("--at #{}", meter.from.plus(1).0);
    let accepted = |more_wh, at: &str| {
        let output = submit("meter.pem", more_wh, at);
        wording::assert_values(&assert_exit(&output, 0), "accepted");
    };
    accepted(10, &at);
    wording::check(&assert_exit(&submit("meter.pem", 10, &at), 0));
    let error = assert_exit(&submit("meter.pem", 11, &at), 1);
    assert!(
        error.contains("wattle correct reading --meter 1 "),
        "{error}"
    );
    accepted(20, "");
    let coming = format!("--at #{}", meter.from.plus(9_999).0);
    wording::check(&assert_exit(&submit("meter.pem", 30, &coming), 2));
    wording::check_with(
        &assert_exit(&submit("other.pem", 30, ""), 1),
        "403 forbidden 2",
    );

    // A reading that is still in the outbox counts as submitted.
    let key = SigningKey::from_seed(&park.keyring.seed(&Signer::Meter(0)));
    let waiting = Author::new(park.park.genesis().park(), key, 99).sign(
        Action::SubmitReadings(vec![Reading {
            interval: meter.from.plus(5),
            register: WattHours(meter.register.0 + 40),
        }]),
        park.park.now(),
    );
    let outbox = Outbox::open(&park.folder.path().join("home/outbox")).unwrap();
    park.park.advance_to(meter.from.plus(6).start()).unwrap();
    outbox.store(&waiting).unwrap();
    let at = format!("--at #{}", meter.from.plus(6).0);
    wording::check(&assert_exit(&submit("meter.pem", 41, &at), 1));
    wording::check(&assert_exit(&submit("meter.pem", 40, &at), 0));

    // Nobody reads the second meter.
    seal(&park.park);
    let silent = client.status().unwrap().silent;
    let second = silent.first.iter().find(|silent| silent.meter.0 == 2);
    assert_eq!(second.unwrap().since, meter.from);
    let status = assert_exit(&park.run("meter.pem", "node status"), 0);
    wording::check_with(
        wording::lines_with(&status, "2 2016-07-08T00:00+08:00")[0],
        "2",
    );
    // A testnet allows a reading ten real seconds, which are 100 minutes at this speed.
    park.park.advance_to(meter.from.plus(8).start()).unwrap();
    until("a line of the log", &|| {
        let log = std::fs::read_to_string(park.park.nodes()[0].log()).unwrap();
        !wording::lines_with(&log, "WARN code=meters_silent").is_empty()
    });
}
