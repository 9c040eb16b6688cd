//! Invalid input from people, meters, files and other programs, through the real binaries. Each
//! case must give a clear message and the right exit code, and leave the park unchanged.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Command, Output};

use wattle_client::author::Author;
use wattle_client::client::{Client, ClientError, Outcome};
use wattle_client::keyfile;
use wattle_formats::event::{Action, Reading};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::BuildingId;
use wattle_market::units::WattHours;
use wattle_testnet::keyring::{Keyring, Signer};
use wattle_testnet::park::{Park, client, wait_for};
use wattle_testnet::profile::{ParkProfile, park_time};

use crate::patience::PATIENCE;
use crate::small_park::{NODE, SmallPark, seal};
use crate::wording;

/// A park of one node.
struct Fixture {
    folder: tempfile::TempDir,
    park: Park,
    profile: ParkProfile,
    keyring: Keyring,
    wattle: PathBuf,
}

impl Fixture {
    fn started() -> Fixture {
        let SmallPark {
            folder,
            park,
            profile,
            keyring,
            wattle,
        } = SmallPark::started(9);
        Fixture {
            wattle,
            folder,
            park,
            profile,
            keyring,
        }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Runs the command line with a data folder of its own.
    fn wattle(&self, args: &[&str]) -> Output {
        Command::new(&self.wattle)
            .args(["--url", self.park.nodes()[0].url(), "--no-input"])
            .arg("--data-dir")
            .arg(self.path("home"))
            .args(args)
            .env_remove("WATTLE_URL")
            .output()
            .unwrap()
    }

    #[track_caller]
    fn fails(&self, args: &[&str], code: i32, values: &str) -> String {
        let output = self.wattle(args);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{args:?}: {stderr}");
        wording::assert_values(&stderr, values);
        assert!(!stderr.contains("panicked"), "{args:?}: {stderr}");
        stderr.into_owned()
    }

    /// Checks that a buy order for the offices' point 4 fails.
    #[track_caller]
    fn order_fails(&self, key: &str, quantity: &str, limit: &str, at: &str, code: i32, why: &str) {
        let key = self.path(key);
        let args = [
            "--key",
            key.to_str().unwrap(),
            "buy",
            quantity,
            "--point",
            "4",
            "--price",
            limit,
            "--at",
            at,
        ];
        self.fails(&args, code, why);
    }

    /// Posts raw bytes and returns the whole response.
    fn post(&self, body: &[u8]) -> String {
        let address = self.park.nodes()[0].url().strip_prefix("http://").unwrap();
        let mut stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        let head = format!(
            "POST /v1/events HTTP/1.1\r\nhost: {address}\r\ncontent-length: {}\r\n\
             connection: close\r\n\r\n",
            body.len()
        );
        stream.write_all(head.as_bytes()).unwrap();
        // A node may close before it has read all of a body that is too long.
        let _ = stream.write_all(body);
        let mut answer = Vec::new();
        let _ = stream.read_to_end(&mut answer);
        String::from_utf8_lossy(&answer).into_owned()
    }

    fn client(&self) -> Client {
        client(&self.park.urls_from(BuildingId(1))).unwrap()
    }

    fn entries(&self) -> u64 {
        let kinds = self.client().status().unwrap();
        kinds.tree_size
    }
}

/// Text form of an interval's start for the command line.
fn at(interval: DeliveryInterval) -> String {
    park_time(interval).replace(' ', "T")
}

#[test]
fn bad_input_is_rejected_with_a_reason_and_loses_no_ledger_entries() {
    let fixture = Fixture::started();
    let offices = fixture.keyring.seed(&Signer::Tenant(3));
    keyfile::write(&fixture.path("offices.pem"), &offices, None).unwrap();
    keyfile::generate(&fixture.path("stranger.pem"), None).unwrap();
    keyfile::generate(&fixture.path("locked.pem"), Some("right")).unwrap();
    fs::write(fixture.path("wrong"), "wrong\n").unwrap();
    let owner_only = std::os::unix::fs::PermissionsExt::from_mode(0o600);
    fs::set_permissions(fixture.path("wrong"), owner_only).unwrap();

    orders_are_refused(&fixture);
    keys_are_refused(&fixture);
    bytes_are_refused(&fixture);
    registers_are_refused(&fixture);
    nodes_do_not_start(&fixture);
    a_truncated_export_fails(&fixture);

    let log = fs::read_to_string(fixture.park.nodes()[0].log()).unwrap();
    assert!(!log.contains("panicked"), "{log}");
    let before = fixture.entries();
    fixture.park.nodes()[0].kill().unwrap();
    fixture.park.nodes()[0].start().unwrap();
    fixture.park.nodes()[0].wait_until_ready(PATIENCE).unwrap();
    // The node must win an election before it knows what was committed.
    wait_for("all that was recorded", PATIENCE, || {
        Ok((fixture.client().status()?.tree_size >= before).then_some(()))
    })
    .unwrap();
    fixture.park.stop().unwrap();
}

fn orders_are_refused(fixture: &Fixture) {
    let day = DeliveryInterval::PER_DAY;
    let later = &at(DeliveryInterval::containing(fixture.park.now()).plus(day));
    let past = &at(fixture.profile.first_interval.minus(day));
    let refused = |quantity, limit, at, code, why| {
        fixture.order_fails("offices.pem", quantity, limit, at, code, why);
    };
    refused("0kWh", "0.5", later, 4, "quantity_zero");
    refused("99999999999999999999kWh", "0.5", later, 2, "");
    refused("2000000000Wh", "0.5", later, 4, "quantity_too_large");
    refused("1000kWh", "0.5", later, 4, "exceeds_capacity");
    refused("1.5kWh", "0.5", past, 4, "before_first_interval");
    refused("1.5kWh", "0.0000001", later, 2, "");
    let key = fixture.path("offices.pem");
    let order = ["buy", "60kWh", "--per-interval", "--point", "4"];
    let many = [
        "--price",
        "100",
        "--yes",
        "--at",
        later,
        "--intervals",
        "40",
    ];
    // 40 times 6,000 yuan and their wheeling are more than the opening deposit of 200,000.
    let args = [&["--key", key.to_str().unwrap()], &order[..], &many[..]].concat();
    fixture.fails(&args, 4, "outside_price_bounds");
    let registrar = fixture.path("registrar.pem");
    keyfile::write(&registrar, &fixture.keyring.seed(&Signer::Registrar), None).unwrap();
    let raised = fixture.wattle(&[
        "--key",
        registrar.to_str().unwrap(),
        "registrar",
        "start",
        "--cap",
        "100",
    ]);
    assert!(raised.status.success(), "{raised:?}");
    fixture.fails(&args, 4, "insufficient_collateral");
    fixture.order_fails("stranger.pem", "1kWh", "0.5", later, 4, "unknown_key");
}

fn keys_are_refused(fixture: &Fixture) {
    let path = |name: &str| fixture.path(name).to_str().unwrap().to_owned();
    fixture.fails(&["--frobnicate"], 2, "--frobnicate");
    let list = ["orders", "--participant", "offices"];
    let missing = path("missing.pem");
    fixture.fails(
        &[&["--key", &missing], &list[..]].concat(),
        1,
        "missing.pem",
    );
    let locked = path("locked.pem");
    let wrong = path("wrong");
    let args = ["--key", &locked, "--passphrase-file", &wrong];
    wording::check(&fixture.fails(&[&args[..], &list[..]].concat(), 1, "locked.pem"));
    fs::write(fixture.path("nokey.pem"), "not a key").unwrap();
    let owner_only = std::os::unix::fs::PermissionsExt::from_mode(0o600);
    fs::set_permissions(fixture.path("nokey.pem"), owner_only).unwrap();
    let nokey = path("nokey.pem");
    fixture.fails(&[&["--key", &nokey], &list[..]].concat(), 1, "nokey.pem");
}

fn bytes_are_refused(fixture: &Fixture) {
    let answer = fixture.post(b"these are not an event");
    assert!(answer.starts_with("HTTP/1.1 400"), "{answer}");
    assert!(answer.contains("malformed_event"), "{answer}");
    let answer = fixture.post(&vec![0; 100_000]);
    assert!(answer.starts_with("HTTP/1.1 413"), "{answer}");
    // A sequence number that is far ahead, and one that is already used.
    let client = fixture.client();
    let park = fixture.park.genesis().park();
    let key = || fixture.keyring.key(&Signer::Tenant(3));
    let cancel = || Action::CancelOrders(Vec::new());
    let ahead = Author::new(park, key(), 1_000).sign(cancel(), fixture.park.now());
    let refused = client.submit(&ahead, PATIENCE);
    assert!(refusal(refused).contains("wrong_sequence"));
    let used = Author::new(park, key(), 1).sign(cancel(), fixture.park.now());
    let refused = client.submit(&used, PATIENCE);
    assert!(refusal(refused).contains("sequence_used"));
}

fn refusal(result: Result<Outcome, ClientError>) -> String {
    match result {
        Err(ClientError::Refused(refusal)) => refusal.name,
        other => panic!("expected a refusal, got {other:?}"),
    }
}

fn registers_are_refused(fixture: &Fixture) {
    let client = fixture.client();
    let first = fixture.profile.first_interval;
    fixture.park.advance_to(first.plus(1).end()).unwrap();
    let key = fixture.keyring.key(&Signer::Meter(0));
    let mut meter = Author::new(fixture.park.genesis().park(), key, 1);
    let mut read = |interval, register| {
        let readings = vec![Reading {
            interval,
            register: WattHours(register),
        }];
        let event = meter.sign(Action::SubmitReadings(readings), fixture.park.now());
        match client.submit(&event, PATIENCE).unwrap() {
            Outcome::Committed(outcome) => outcome.items[0].name.clone(),
            other => panic!("expected an outcome, got {other:?}"),
        }
    };
    assert_eq!(read(first, 1_000), "accepted");
    assert_eq!(read(first.plus(1), 999), "register_runs_backwards");
    assert_eq!(read(first.plus(900), 2_000), "reading_from_future");
}

/// Starts another node with a configuration that differs from the running one's.
fn start_other(fixture: &Fixture, change: impl Fn(String) -> String) -> (Option<i32>, String) {
    let config = fixture.park.folder().join("node-1.toml");
    let other = fixture.park.folder().join("other.toml");
    fs::write(&other, change(fs::read_to_string(config).unwrap())).unwrap();
    let output = Command::new(NODE)
        .args(["node", "run", "--config"])
        .arg(&other)
        .output()
        .unwrap();
    (
        output.status.code(),
        String::from_utf8_lossy(&output.stderr).into_owned(),
    )
}

fn nodes_do_not_start(fixture: &Fixture) {
    let (code, message) = start_other(fixture, |config| config);
    assert_eq!(code, Some(1), "a data folder has one node: {message}");
    // With the same keys in another data directory, the ports conflict instead.
    let keys = fixture.path("other-data/keys");
    fs::create_dir_all(&keys).unwrap();
    for entry in fs::read_dir(fixture.park.nodes()[0].data().join("keys")).unwrap() {
        let entry = entry.unwrap();
        fs::copy(entry.path(), keys.join(entry.file_name())).unwrap();
    }
    let data = fixture.park.nodes()[0].data().to_str().unwrap().to_owned();
    let other = fixture.path("other-data").to_str().unwrap().to_owned();
    let (code, message) = start_other(fixture, |config| config.replace(&data, &other));
    assert_eq!(code, Some(1), "{message}");
    wording::check(wording::last_line(&message));
    let (code, message) = start_other(fixture, |config| config.replace("api_listen", "api_lisen"));
    assert_eq!(code, Some(3), "{message}");
    assert!(message.contains("api_lisen"), "{message}");
}

fn a_truncated_export_fails(fixture: &Fixture) {
    seal(&fixture.park);
    keyfile::write(
        &fixture.path("regulator.pem"),
        &fixture.keyring.seed(&Signer::Regulator),
        None,
    )
    .unwrap();
    let key = fixture.path("regulator.pem").to_str().unwrap().to_owned();
    let out = fixture.path("export").to_str().unwrap().to_owned();
    let policy = fixture
        .park
        .folder()
        .join("policy")
        .to_str()
        .unwrap()
        .to_owned();
    let output = fixture.wattle(&["--key", &key, "export", "--out", &out]);
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    let output = fixture.wattle(&["verify", &out, "--policy", &policy]);
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stdout)
    );
    let bundle = fixture.path("export/tile/entries/000.p");
    let bundle = match fs::read_dir(bundle) {
        Ok(mut entries) => entries.next().unwrap().unwrap().path(),
        Err(_) => fixture.path("export/tile/entries/000"),
    };
    let bytes = fs::read(&bundle).unwrap();
    fs::write(&bundle, &bytes[..bytes.len() - 7]).unwrap();
    let output = fixture.wattle(&["verify", &out, "--policy", &policy, "--verbose"]);
    assert_eq!(output.status.code(), Some(5));
    let stdout = String::from_utf8_lossy(&output.stdout);
    assert!(
        stdout.contains("form") && stdout.contains("FAILED"),
        "{stdout}"
    );
}
