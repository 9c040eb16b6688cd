use crate::park::{Park, free_port, wait_for, wattled};
use crate::program::check_fatal;
use crate::wording;
use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt as _;
use wattle_node::config::{RawFollow, RawWitness};
use wattle_node::tls::RawTls;

#[test]
fn port_in_use_is_reported() {
    let mut park = Park::new(1);
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap().to_string();
    let free = format!("127.0.0.1:{}", free_port());
    for (api, p2p, key) in [
        (&address, &free, "api_listen"),
        (&free, &address, "p2p_listen"),
    ] {
        park.configs[0].api_listen = api.clone();
        park.configs[0].p2p_listen = p2p.clone();
        park.write_config(&park.configs[0]);
        let (code, text) = park.start_failing(1);
        assert_eq!(code, Some(1), "{text}");
        assert!(text.contains(&address) && text.contains(key), "{text}");
        assert!(!text.contains("panicked"), "{text}");
    }
}

#[test]
fn startup_error_names_a_data_directory_that_is_already_in_use() {
    let park = Park::new(1);
    let _running = park.start(1);
    let mut config = park.configs[0].clone();
    config.p2p_listen = "127.0.0.1:0".to_owned();
    park.write_config(&config);
    let (code, text) = park.start_failing(1);
    assert_eq!(code, Some(1));
    check_fatal(&text, "node-1");
}

#[test]
fn a_data_folder_of_another_park_is_refused_and_not_changed() {
    let park = Park::new(1);
    assert!(park.start(1).terminate().success());
    // Another park with the same keys: only the store can tell.
    let mut body = park.genesis.body().clone();
    body.name = "other".to_owned();
    let other = wattle_formats::genesis::Genesis::sign(&body, &[], None, &park.registrar).unwrap();
    fs::write(park.path("genesis"), other.signed()).unwrap();
    let (code, text) = park.start_failing(1);
    assert_eq!(code, Some(3));
    assert!(text.contains(&park.id().to_string()), "{text}");
    assert!(text.contains(&other.park().to_string()), "{text}");
    check_fatal(&text, "");
    fs::write(park.path("genesis"), park.genesis.signed()).unwrap();
    assert!(park.start(1).terminate().success());

    // Another park with other keys.
    let stranger = Park::new(1);
    fs::write(park.path("genesis"), stranger.genesis.signed()).unwrap();
    let (code, text) = park.start_failing(1);
    assert_eq!(code, Some(3));
    check_fatal(&text, "");
}

#[test]
fn invalid_configuration_error_names_the_setting() {
    let park = Park::new(2);
    let path = park.config_path(1);
    let good = fs::read_to_string(&path).unwrap();
    let cases = [
        ("node = 1", "node = 9", "9 1 2"),
        ("node = 1", "nod = 1", "nod"),
        ("node = 1", "node = \"one\"", "node"),
        (
            "api_listen = \"127.0.0.1:0\"",
            "api_listen = \"here\"",
            "here",
        ),
        ("speed = 1", "speed = 0", "clock.speed 0 1 10000"),
        ("tick_ms = 20", "tick_ms = 0", "raft.tick_ms"),
        (
            "heartbeat_ticks = 3",
            "heartbeat_ticks = 10",
            "raft.election_ticks",
        ),
        ("node = 2", "node = 3", "peers 2"),
        ("node = 2", "node = 1", "peers 1"),
        (
            "genesis = \"genesis\"",
            "genesis = \"network.key\"",
            "network.key",
        ),
        ("genesis = \"genesis\"", "genesis = \"nowhere\"", "nowhere"),
        (
            "network_key = \"network.key\"",
            "network_key = \"node-1/keys/log.pem\"",
            "log.pem",
        ),
    ];
    for (from, to, expected) in cases {
        assert!(good.contains(from), "{from} is not in\n{good}");
        fs::write(&path, good.replacen(from, to, 1)).unwrap();
        let (code, text) = park.start_failing(1);
        assert_eq!(code, Some(3), "{to}: {text}");
        check_fatal(&text, expected);
        assert!(!text.contains("panicked"), "{text}");
    }
    fs::write(&path, good).unwrap();
    let key = park.path("node-1/keys/log.pem");
    fs::set_permissions(&key, fs::Permissions::from_mode(0o644)).unwrap();
    let (code, text) = park.start_failing(1);
    assert_eq!(code, Some(3));
    assert!(
        wording::has_values(&text, "644") && text.contains("chmod 600"),
        "{text}"
    );
}

#[test]
fn invalid_command_line_exits_with_the_usage_error_code() {
    let run = |arguments: &[&str]| {
        let binary = env!("CARGO_BIN_EXE_wattled");
        std::process::Command::new(binary)
            .args(arguments)
            .output()
            .unwrap()
            .status
            .code()
    };
    assert_eq!(run(&["run"]), Some(2));
    assert_eq!(run(&["walk"]), Some(2));
    assert_eq!(run(&["run", "--config", "x", "--fast"]), Some(2));
    assert_eq!(run(&["--version"]), Some(0));
    let missing = wattled(std::path::Path::new("nowhere.toml"))
        .output()
        .unwrap();
    assert_eq!(missing.status.code(), Some(3));
}

#[test]
fn corrupt_entry_bundle_is_rewritten_from_the_raft_log_at_startup() {
    use crate::park::{participant, submit};
    let park = Park::new(1);
    let node = park.start(1);
    let client = park.client(&[&node]);
    let mut registrar = park.author(&client, &park.registrar);
    // Enough leaves for one full bundle, which is then changed.
    for number in 1..=130 {
        submit(&client, &mut registrar, participant(number));
    }
    assert!(node.terminate().success());
    let bundle = park.path("node-1/history/tile/entries/000");
    let intact = fs::read(&bundle).unwrap();
    let mut bytes = intact.clone();
    bytes[40] ^= 1;
    fs::write(&bundle, bytes).unwrap();
    let node = park.start(1);
    assert_eq!(fs::read(&bundle).unwrap(), intact);
    let repaired = "\nwattle_history_repaired_files_total 1\n";
    assert!(crate::watching::metrics(&node).contains(repaired));
}

#[test]
fn sighup_does_not_stop_the_node() {
    let park = Park::new(1);
    let node = park.start(1);
    let log = || fs::read_to_string(park.path("node-1/stderr.log")).unwrap();
    node.signal(rustix::process::Signal::HUP);
    // It is the daemon's only notice without fields.
    let notice = wait_for("the node to say so", || {
        let log = log();
        let mut notices = wording::lines_with(&log, "INFO wattle_node::daemon:").into_iter();
        notices.find(|line| !line.contains('=')).map(str::to_owned)
    });
    wording::check(&notice);
    assert_eq!(node.status().node.0, 1);
    assert!(node.terminate().success());
}

#[test]
fn data_directory_readable_by_others_causes_a_warning() {
    let park = Park::new(1);
    let folder = park.path("node-1");
    for (mode, is_named) in [(0o700, false), (0o755, true), (0o750, true)] {
        fs::set_permissions(&folder, fs::Permissions::from_mode(mode)).unwrap();
        assert!(park.start(1).terminate().success());
        let said = fs::read_to_string(folder.join("stderr.log")).unwrap();
        assert_eq!(said.contains("chmod 700"), is_named, "{mode:o}: {said}");
    }
}

/// Collects the names of all keys in a document, including those of tables.
fn keys(value: &toml::Value, found: &mut Vec<String>) {
    match value {
        toml::Value::Table(table) => {
            for (name, inner) in table {
                found.push(name.clone());
                keys(inner, found);
            }
        }
        toml::Value::Array(items) => items.iter().for_each(|item| keys(item, found)),
        _ => {}
    }
}

#[test]
fn every_node_configuration_key_is_documented() {
    let park = Park::new(2);
    let file = || Some("file".into());
    let mut config = park.configs[0].clone();
    (
        config.registration,
        config.passphrase_file,
        config.event_key,
    ) = (file(), file(), file());
    config.clock.slow_from_ms = Some(1);
    config.allow_http = true;
    config.tls = Some(RawTls {
        certificate: "file".into(),
        key: "file".into(),
        optional: true,
    });
    let text = String::new;
    config.witness.push(RawWitness {
        url: text(),
        ca: None,
        vkey: text(),
    });
    config.follow.push(RawFollow {
        url: text(),
        ca: file(),
    });
    let mut found = Vec::new();
    keys(&toml::Value::try_from(&config).unwrap(), &mut found);
    assert!(found.len() > 30, "{found:?}");
    let manual = include_str!("../../../docs/reference/configuration.md");
    let (_, manual) = manual.split_once("## node.toml").unwrap();
    for key in found {
        let written = [format!("`{key}`"), format!("[{key}]")];
        let is_there = written.iter().any(|written| manual.contains(written));
        assert!(is_there, "docs/reference/configuration.md lacks {key}");
    }
}

#[test]
fn only_a_declared_test_clock_can_be_stepped() {
    let park = Park::stepped(crate::park::FIRST);
    let mut config = park.configs[0].clone();
    config.clock.speed = 1;
    park.write_config(&config);
    let (code, message) = park.start_failing(1);
    assert_eq!(code, Some(3), "{message}");
    check_fatal(&message, "clock.speed 1");

    park.write_config(&park.configs[0]);
    std::fs::remove_file(park.path("clock")).unwrap();
    let (code, message) = park.start_failing(1);
    assert_eq!(code, Some(3), "{message}");
    // The parser first quotes the line, and underlines it as far as the temporary path goes.
    wording::check_with(wording::last_line(message.trim_end()), "step_file");
}
