//! A park of one or a few nodes, for testing the `wattle` binary.

use std::path::{Path, PathBuf};
use std::process::Command;

use wattle_formats::keys::SigningKey;
use wattle_formats::limits::SEAL_INTERVAL_MS;
use wattle_market::units::Price;
use wattle_testnet::datasets;
use wattle_testnet::drive::{self, Tally};
use wattle_testnet::keyring::{Keyring, Signer};
use wattle_testnet::park::{Park, wait_for};
use wattle_testnet::profile::ParkProfile;
use wattle_testnet::replay::ParkPrices;
use wattle_testnet::script::Script;

use crate::patience::PATIENCE;

/// The program that runs a node.
pub(crate) const NODE: &str = env!("CARGO_BIN_EXE_wattle-testnet");

/// The default park with the bundled tenants. Its clock stands two hours before the first interval
/// until the test advances it.
pub(crate) struct SmallPark {
    pub(crate) folder: tempfile::TempDir,
    pub(crate) park: Park,
    pub(crate) profile: ParkProfile,
    pub(crate) keyring: Keyring,
    /// The command line's binary.
    pub(crate) wattle: PathBuf,
}

impl SmallPark {
    /// Starts it, with keys that follow from a seed.
    pub(crate) fn started(seed: u8) -> Self {
        Self::of_nodes(1, seed)
    }

    /// The same, with more nodes.
    pub(crate) fn of_nodes(nodes: u64, seed: u8) -> Self {
        Self::start(nodes, seed, false)
    }

    /// A park as version 0.1 could create it: no rule sets, and the 2023 tariff.
    pub(crate) fn legacy(nodes: u64, seed: u8) -> Self {
        Self::start(nodes, seed, true)
    }

    fn start(nodes: u64, seed: u8, is_legacy: bool) -> Self {
        let wattle = wattle();
        let folder = tempfile::tempdir().unwrap();
        let profile = datasets::bundled(datasets::DEFAULT_FIRST_DAY, 1).unwrap();
        let mut prices = ParkPrices::bundled();
        let keyring = Keyring::from_seed([seed; 32]);
        let script = if is_legacy {
            prices.tariff = wattle_testkit::shanghai::two_part(Price(650_000));
            Script::new(&profile, &prices, &keyring).without_rules()
        } else {
            Script::new(&profile, &prices, &keyring)
        };
        let park = Park::stepped(
            &folder.path().join("park"),
            &script,
            NODE.as_ref(),
            nodes,
            600,
        )
        .unwrap();
        park.start().unwrap();
        drive::register(&park, &script, &keyring, &Tally::default()).unwrap();
        Self {
            folder,
            park,
            profile,
            keyring,
            wattle,
        }
    }

    /// The whole registry, as the registrar reads it.
    pub(crate) fn registry(&self) -> wattle_client::api::Registry {
        let key = SigningKey::from_seed(&self.keyring.seed(&Signer::Registrar));
        let urls = [self.park.nodes()[0].url().to_owned()];
        self.park.client_as(key, &urls).unwrap().registry().unwrap()
    }

    /// Runs a `wattle` command with one of the directory's key files.
    pub(crate) fn run(&self, key: &str, line: &str) -> std::process::Output {
        let path = |name: &str| self.folder.path().join(name).to_str().unwrap().to_owned();
        Command::new(&self.wattle)
            .args(["--url", self.park.nodes()[0].url(), "--no-input"])
            .args(["--data-dir", &path("home"), "--key", &path(key)])
            .args(line.split_whitespace())
            .env_remove("WATTLE_URL")
            .output()
            .unwrap()
    }
}

/// The names of the checks that passed without a warning, from `wattle doctor --json`.
pub(crate) fn passed_checks(json: &str) -> Vec<String> {
    let checks: Vec<serde_json::Value> = serde_json::from_str(json).unwrap();
    let passed = checks.iter().filter(|check| {
        check["checked"] == true && check["problems"][0].is_null() && check["warnings"][0].is_null()
    });
    passed
        .map(|check| check["name"].as_str().unwrap().to_owned())
        .collect()
}

/// Advances park time until a seal is due, and waits until everything recorded so far is sealed.
pub(crate) fn seal(park: &Park) {
    let node = &park.nodes()[0];
    let recorded = node.status().unwrap().tree_size;
    park.advance_to(park.now().plus_millis(SEAL_INTERVAL_MS))
        .unwrap();
    wait_for("a seal", PATIENCE, || {
        Ok(node
            .status()?
            .sealed
            .filter(|sealed| sealed.size >= recorded))
    })
    .unwrap();
}

/// The CLI binary. Cargo builds it only if its package is part of the test run.
pub(crate) fn wattle() -> PathBuf {
    let wattle = Path::new(NODE).with_file_name("wattle");
    let version = |binary: &Path| {
        let output = Command::new(binary).arg("--version").output().ok()?;
        Some(
            String::from_utf8(output.stdout)
                .ok()?
                .split_once(' ')?
                .1
                .to_owned(),
        )
    };
    assert_eq!(
        version(&wattle),
        version(NODE.as_ref()),
        "wattle is missing or from another commit; run cargo test --workspace --all-features"
    );
    wattle
}
