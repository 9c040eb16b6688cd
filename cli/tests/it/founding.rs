//! `node init` and `park init`.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use wattle_client::keyfile;
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::RuleSet;
use wattle_market::units::Price;

use super::parks::Park;
use super::program::{passphrase_file, wattle};

#[test]
fn founding_writes_keys_genesis_policy_and_network_key() {
    let park = Park::founded();
    let mode = |name: &str| fs::metadata(park.path(name)).unwrap().permissions().mode() & 0o777;
    for name in [
        "registrar.pem",
        "treasurer.pem",
        "regulator.pem",
        "network.key",
    ] {
        assert_eq!(mode(&format!("park/{name}")), 0o600, "{name}");
    }
    let network_key = fs::read_to_string(park.path("park/network.key")).unwrap();
    assert_eq!(network_key.trim_end().len(), 64);
    let policy = fs::read_to_string(park.path("park/policy")).unwrap();
    assert_eq!(policy, park.genesis.policy().to_string());
    let registrar = keyfile::read(&park.path("park/registrar.pem"), None).unwrap();
    let body = park.genesis.body();
    assert_eq!(body.registrar, registrar.public());
    assert_eq!(body.terms.feed_in, Price(415_500));
    assert_eq!(body.terms.export, Price(300_000));
    let rules = [RuleSet::FinalRuns, RuleSet::Fairness];
    assert_eq!(park.genesis.rules(), rules);
    assert_eq!(body.factor.source, "沪环气〔2022〕34号");
    assert_eq!(body.factor.milligrams_per_kwh, 420_000);
    let cosigner = keyfile::read(&park.path("node/keys/cosigner.pem"), None).unwrap();
    assert_eq!(body.nodes[0].cosigner, cosigner.public());

    let genesis = park.path("park/genesis");
    let printed = wattle(
        &park.path("x"),
        &["log", "policy", "--genesis", genesis.to_str().unwrap()],
    );
    assert_eq!(printed.succeeded().stdout, policy);
}

#[test]
fn park_can_be_founded_with_the_rules_of_the_first_release() {
    let park = Park::founded();
    let folder = park.path("second");
    let record = park.path("node/node.json");
    let words = [
        "park",
        "init",
        "--no-passphrase",
        "--rules",
        "none",
        "--node",
    ];
    wattle(&folder, &[&words[..], &[record.to_str().unwrap()]].concat()).succeeded();
    let genesis = Genesis::parse(&fs::read(folder.join("genesis")).unwrap()).unwrap();
    assert_eq!((genesis.body().version, genesis.rules()), (0, &[][..]));
    // The export price stays one fen below the lowest retail price.
    let lowest = genesis.body().tariffs[0].1.price_min().unwrap();
    assert_eq!(genesis.body().terms.export, Price(lowest.0 - 10_000));
}

#[test]
fn park_init_flags_override_the_settings_file() {
    let park = Park::founded();
    let record = park.path("node/node.json");
    let settings = park.path("park.toml");
    fs::write(
        &settings,
        "name = \"baoshan\"\nwheeling = \"0.07\"\nfeed_in = \"0.40\"\n",
    )
    .unwrap();
    let second = park.path("second");
    let words = [
        "park",
        "init",
        "--no-passphrase",
        "--json",
        "--feed-in",
        "0.41",
        "--first-interval",
        "2026-12-01T00:00",
        "--settings",
        settings.to_str().unwrap(),
        "--node",
        record.to_str().unwrap(),
    ];
    let founded = wattle(&second, &words).succeeded().json();
    assert!(
        founded["origin"]
            .as_str()
            .unwrap()
            .starts_with("wattle/baoshan/")
    );
    let genesis = fs::read(second.join("genesis")).unwrap();
    let genesis = Genesis::parse(&genesis).unwrap();
    assert_eq!(genesis.body().terms.feed_in, Price(410_000));
    assert_eq!(genesis.body().terms.wheeling, Price(70_000));
    assert_eq!(founded["first_interval"], genesis.body().first_interval.0);
}

#[test]
fn invalid_founding_creates_no_files() {
    let park = Park::founded();
    let record = park.path("node/node.json");
    let record = record.to_str().unwrap();
    let target = park.path("third");
    let rows: [(&[&str], i32, &str); 10] = [
        (&["--node", record, "--node", record], 2, ""),
        (&["--node", record, "--name", "Not A Name"], 2, ""),
        (&["--node", record, "--export", "0.9"], 2, ""),
        (
            &["--node", record, "--rules", "none", "--export", "0.3"],
            2,
            "",
        ),
        (&["--node", record, "--rules", "fair"], 2, "final-runs"),
        (&["--node", record, "--rules", "month-close"], 2, ""),
        (
            &["--node", record, "--rules", "none", "--rules", "fairness"],
            2,
            "none",
        ),
        (&["--node", record, "--published", "atlantis/10kV"], 2, ""),
        (
            &["--node", "/nonexistent/node.json"],
            1,
            "/nonexistent/node.json",
        ),
        (&["--node", record, "--settings", record], 2, ""),
    ];
    for (words, code, values) in rows {
        let words: Vec<&str> = ["park", "init", "--no-passphrase"]
            .iter()
            .chain(words)
            .copied()
            .collect();
        wattle(&target, &words).reported_with(code, values);
        assert!(!target.exists(), "{words:?}");
    }
    let words = ["park", "init", "--no-passphrase", "--node", record];
    wattle(&park.path("park"), &words).assert_error_snapshot(1);
    wattle(
        &park.path("node"),
        &["node", "init", "--id", "1", "--building", "1"],
    )
    .assert_error_snapshot(1);
}

#[test]
fn node_configuration_names_peers_and_passphrase() {
    let folder = tempfile::tempdir().unwrap();
    let passphrase = passphrase_file(folder.path(), "correct-horse");
    let node = folder.path().join("node");
    let words = [
        "node",
        "init",
        "--id",
        "2",
        "--building",
        "3",
        "--peer",
        "1=10.0.0.1:9080",
        "--peer",
        "3=10.0.0.3:9080",
        "--passphrase-file",
        &passphrase,
    ];
    let record = wattle(&node, &words).succeeded().json();
    let log = keyfile::read(&node.join("keys/log.pem"), Some("correct-horse")).unwrap();
    assert_eq!(record["log"], log.public().to_string());
    let config: toml::Table = fs::read_to_string(node.join("node.toml"))
        .unwrap()
        .parse()
        .unwrap();
    assert_eq!(config["node"].as_integer(), Some(2));
    assert_eq!(
        config["passphrase_file"].as_str(),
        Some(passphrase.as_str())
    );
    assert_eq!(
        config["peers"][1]["address"].as_str(),
        Some("10.0.0.3:9080")
    );
}

#[test]
fn founding_warns_only_if_the_regulators_key_shares_a_passphrase() {
    let park = Park::founded();
    let record = park.path("node/node.json");
    let passphrase = passphrase_file(park.folder.path(), "correct-horse");
    let key = park.genesis.body().regulator.to_string();
    let warns = |folder, options: &[&str]| {
        let words = [
            &["park", "init", "--node", record.to_str().unwrap()],
            options,
        ]
        .concat();
        let ended = wattle(&park.path(folder), &words).succeeded();
        ended.stderr.contains("key add KEY --role regulator")
    };
    assert!(warns("shared", &["--passphrase-file", &passphrase]));
    assert!(!warns(
        "own",
        &["--passphrase-file", &passphrase, "--regulator-key", &key]
    ));
    assert!(!warns("plain", &["--no-passphrase"]));
}
