//! A park of real processes in a temporary folder.

use rustix::process::Signal;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use tempfile::TempDir;
use wattle_client::api::{EventOutcome, Ready, Status};
use wattle_client::{Author, Client, Credentials, Outcome, Trust};
use wattle_defaults::park::{AdministrativeKeys, founding_rules, genesis_body};
use wattle_formats::event::Action;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{Participant, ParticipantId, RuleSet};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_node::clock::{ClockSettings, wall_ms};
use wattle_node::config::RawConfig;
use wattle_node::process::{self, ParkDirectory, Process};
use wattle_node::{ports, setup};

pub(crate) use super::patience::PATIENCE;
pub(crate) use super::program::wattled;

/// 2027-01-15 16:00 in Shanghai.
pub const FIRST: DeliveryInterval = DeliveryInterval(2_000_000);

pub struct Park {
    pub folder: TempDir,
    pub genesis: Genesis,
    pub registrar: SigningKey,
    pub treasurer: SigningKey,
    pub regulator: SigningKey,
    pub configs: Vec<RawConfig>,
}

/// A running node; it is killed when the test ends.
pub struct Node {
    process: Process,
    pub ready: Ready,
    /// The certificates that clients trust, if the node uses TLS.
    trust: Option<Trust>,
}

impl Park {
    /// A park whose clock is the wall clock; its first interval is hours away.
    pub fn new(nodes: u64) -> Park {
        let now = DeliveryInterval::containing(Timestamp(wall_ms()));
        Park::create(
            nodes,
            |_| ClockSettings::default(),
            now.plus(12),
            &founding_rules(),
        )
    }

    /// One node whose clock stands half an hour before the first interval until it is advanced.
    /// The test activates the rule sets that it is about.
    pub fn stepped(first: DeliveryInterval) -> Park {
        Park::stepped_cluster(1, first, &[])
    }

    pub fn stepped_cluster(nodes: u64, first: DeliveryInterval, rules: &[RuleSet]) -> Park {
        let start = first.minus(2).start();
        let clock =
            |folder: &Path| ClockSettings::stepped(&folder.join("clock"), start, 240).unwrap();
        Park::create(nodes, clock, first, rules)
    }

    pub fn advance_to(&self, time: Timestamp) {
        self.configs[0].clock.step_file.unwrap().set(time).unwrap();
    }

    /// A park whose clock runs fast, for tests that need frequent seals and have no deadline.
    pub fn fast(nodes: u64, speed: u32) -> Park {
        Park::fast_from(nodes, speed, FIRST)
    }

    /// The same with another first interval.
    pub fn fast_from(nodes: u64, speed: u32, first: DeliveryInterval) -> Park {
        let base_ms = first.start().minus_millis(30 * 60_000).0;
        let wall_base_ms = wall_ms();
        let clock = ClockSettings {
            speed,
            wall_base_ms,
            base_ms,
            ..ClockSettings::default()
        };
        Park::create(nodes, |_| clock, first, &founding_rules())
    }

    fn create(
        nodes: u64,
        clock: impl Fn(&Path) -> ClockSettings,
        first: DeliveryInterval,
        rules: &[RuleSet],
    ) -> Park {
        let folder = tempfile::tempdir().unwrap();
        let [registrar, treasurer, regulator] = [1, 2, 3].map(|n| SigningKey::from_seed(&[n; 32]));
        let administrative_keys = AdministrativeKeys {
            registrar: registrar.public(),
            treasurer: treasurer.public(),
            regulator: regulator.public(),
        };
        let sign = |records| {
            let body = genesis_body("test", first, administrative_keys, records);
            Genesis::sign(&body, rules, None, &registrar)
        };

        let directory = ParkDirectory(folder.path());
        let (genesis, mut configs) = directory.found(nodes, clock(folder.path()), sign).unwrap();
        for config in &mut configs {
            config.raft.tick_ms = 20;
        }

        let park = Park {
            folder,
            genesis,
            registrar,
            treasurer,
            regulator,
            configs,
        };
        for config in &park.configs {
            park.write_config(config);
        }
        park
    }

    pub fn id(&self) -> Hash {
        self.genesis.park()
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub fn config_path(&self, node: u64) -> PathBuf {
        ParkDirectory(self.folder.path()).config_path(node)
    }

    pub fn write_config(&self, config: &RawConfig) {
        setup::write_config(&self.config_path(config.node), config).unwrap();
    }

    /// Starts a node and waits until it listens.
    pub fn start(&self, node: u64) -> Node {
        let data_dir = self.path(&format!("node-{node}"));
        let config = self.configs.iter().find(|config| config.node == node);
        let has_tls = config.is_some_and(|config| config.tls.is_some());
        let mut node = Node::start(wattled(&self.config_path(node)), &data_dir);
        node.trust = has_tls.then(|| Trust::of_park(&self.genesis));
        node
    }

    /// Starts a node that is expected to fail, and returns its exit code and stderr.
    pub fn start_failing(&self, node: u64) -> (Option<i32>, String) {
        let output = wattled(&self.config_path(node)).output().unwrap();
        (
            output.status.code(),
            String::from_utf8(output.stderr).unwrap(),
        )
    }

    /// A client that signs with the principal registrar's key, which every node serves.
    pub fn client(&self, nodes: &[&Node]) -> Client {
        let urls: Vec<String> = nodes.iter().map(|node| node.url()).collect();
        let client = Client::new(&urls).unwrap().with_retries(PATIENCE);
        client
            .with_trust(Trust::of_park(&self.genesis))
            .with_credentials(self.credentials(&self.registrar))
    }

    pub fn credentials(&self, key: &SigningKey) -> Credentials {
        Credentials {
            park: self.id(),
            key: key.clone(),
        }
    }

    pub fn author(&self, client: &Client, key: &SigningKey) -> Author {
        Author::fetch(client, self.id(), key.clone()).unwrap()
    }
}

/// A port that nothing listens on at the moment, and that no other test of this process has.
pub fn free_port() -> u16 {
    ports::free_port().expect("a port is free")
}

impl Node {
    /// Runs a command that starts a node with this data folder, and waits until it listens.
    pub fn start(mut command: Command, data_dir: &Path) -> Node {
        // Tests read the log of the latest start alone.
        let log = data_dir.join("stderr.log");
        let _ = fs::remove_file(&log);
        let mut process = Process::spawn_node(&mut command, data_dir, &log).unwrap();
        let ready = process.wait_until_ready(data_dir, PATIENCE).unwrap();
        Node {
            process,
            ready,
            trust: None,
        }
    }

    pub fn url(&self) -> String {
        let scheme = self.trust.as_ref().map_or("http", |_| "https");
        format!("{scheme}://{}", self.ready.api_addr)
    }

    /// kill -9.
    pub fn kill(mut self) {
        self.process.kill().unwrap();
    }

    /// Sends SIGTERM and returns the exit status.
    pub fn terminate(self) -> ExitStatus {
        self.signal(Signal::TERM);
        self.wait()
    }

    /// Waits for the process to exit by itself.
    pub fn wait(mut self) -> ExitStatus {
        self.process.wait(PATIENCE).unwrap()
    }

    pub fn signal(&self, signal: Signal) {
        self.process.signal(signal).unwrap();
    }

    pub fn client(&self) -> Client {
        let client = Client::new(&[self.url()]).unwrap().with_retries(PATIENCE);
        client.with_trust(self.trust.clone().unwrap_or_default())
    }

    pub fn status(&self) -> Status {
        self.client().status().unwrap()
    }

    pub fn http_addr(&self) -> SocketAddr {
        self.ready.api_addr
    }
}

/// Polls until `ask` returns a value.
#[track_caller]
pub fn wait_for<T>(what: &str, mut ask: impl FnMut() -> Option<T>) -> T {
    process::wait_for(what, PATIENCE, || Ok(ask())).unwrap()
}

/// Signs and submits an action, and expects every item of it to be accepted.
#[track_caller]
pub fn submit(client: &Client, author: &mut Author, action: Action) -> EventOutcome {
    let event = author.sign(action, Timestamp(0));
    match client.submit(&event, PATIENCE).unwrap() {
        Outcome::Committed(outcome) => {
            assert_eq!(outcome.first_refusal(), None);
            outcome
        }
        Outcome::Pending(_) => panic!("the event stayed pending"),
    }
}

pub fn participant(id: u32) -> Action {
    let name = format!("Tenant {id}");
    Action::RegisterParticipant(Participant {
        id: ParticipantId(id),
        name,
    })
}
