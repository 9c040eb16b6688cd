//! A park of real node processes on loopback, each with its own data folder, keys and ports.

mod newcomer;
mod process;

pub use process::NodeProcess;
pub(crate) use process::{stat_time, status_kb};
pub use wattle_node::process::wait_for;
pub(crate) use wattle_node::process::{Process, free_address};

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context;
use wattle_client::Client;
use wattle_client::Credentials;
use wattle_client::api::Status;
use wattle_client::clock::StepFile;
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;
use wattle_market::point::BuildingId;
use wattle_node::clock::{ClockSettings, wall_ms};
use wattle_node::config::RawConfig;
use wattle_node::process::ParkDirectory;
use wattle_node::setup;

use crate::harness::drive::STEP_TIMEOUT;
use crate::harness::script::Script;

/// A park and its node processes.
#[derive(Debug)]
pub struct Park {
    folder: PathBuf,
    genesis: Genesis,
    clock: ClockSettings,
    nodes: Vec<NodeProcess>,
}

impl Park {
    /// Takes control of the clock of a stepped park that was left running.
    pub(crate) fn reopen(folder: &Path, program: &Path) -> anyhow::Result<Self> {
        let genesis = Genesis::parse(&fs::read(folder.join("genesis"))?)?;
        let mut nodes = Vec::new();
        let mut clock = ClockSettings::default();
        for record in &genesis.body().nodes {
            let path = ParkDirectory(folder).config_path(record.id.0);
            let config: RawConfig = toml::from_str(&fs::read_to_string(&path)?)?;
            clock = config.clock;
            nodes.push(NodeProcess::create(program, path, &config)?);
        }
        clock.step_file = Some(StepFile::new(folder.join("clock")));
        Ok(Self {
            folder: folder.to_owned(),
            genesis,
            clock,
            nodes,
        })
    }

    /// Writes keys, genesis and configurations to a directory without starting any process. Park
    /// time stands still until [`Park::advance_to`] is called; `speed` only scales timeouts.
    ///
    /// # Errors
    /// If a file cannot be written, no ports are free, or the script's genesis is invalid.
    pub fn stepped(
        folder: &Path,
        script: &Script<'_>,
        program: &Path,
        nodes: u64,
        speed: u32,
    ) -> anyhow::Result<Self> {
        fs::create_dir_all(folder)
            .with_context(|| format!("cannot create {}", folder.display()))?;
        let start = script.setup().first().context("the park is empty")?.at;
        let clock = ClockSettings::stepped(&folder.join("clock"), start, speed)?;

        let sign = |records| script.genesis(records);
        let (genesis, configs) = ParkDirectory(folder).found(nodes, clock, sign)?;
        fs::write(folder.join("policy"), genesis.policy().to_string())?;

        let nodes = configs
            .into_iter()
            .map(|config| create_node(folder, program, config));
        let nodes = nodes.collect::<Result<_, _>>()?;
        Ok(Self {
            folder: folder.to_owned(),
            genesis,
            clock,
            nodes,
        })
    }

    /// Starts every node and waits until all listen and know the same leader.
    ///
    /// # Errors
    /// If a process ends, or the park does not come up in time.
    pub fn start(&self) -> anyhow::Result<()> {
        for node in &self.nodes {
            node.start()?;
        }
        for node in &self.nodes {
            node.wait_until_ready(STEP_TIMEOUT)?;
        }
        wait_for("all nodes to agree on a leader", STEP_TIMEOUT, || {
            let statuses = self.statuses()?;
            let leader = statuses.first().and_then(|status| status.leader);
            let agreed = statuses.iter().all(|status| status.leader == leader);
            Ok((leader.is_some() && agreed).then_some(()))
        })
    }

    /// The park's genesis.
    #[must_use]
    pub fn genesis(&self) -> &Genesis {
        &self.genesis
    }

    /// The directory with all of the park's files.
    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// The nodes in the order of their ids.
    #[must_use]
    pub fn nodes(&self) -> &[NodeProcess] {
        &self.nodes
    }

    /// The nodes, for configuration before they start.
    pub(crate) fn nodes_mut(&mut self) -> &mut [NodeProcess] {
        &mut self.nodes
    }

    pub(crate) fn node(&self, id: NodeId) -> anyhow::Result<&NodeProcess> {
        let node = self.nodes.iter().find(|node| node.id() == id);
        node.with_context(|| format!("the park has no node {id}"))
    }

    /// The maximum of a metric over the nodes that report it.
    pub(crate) fn max_of<T: Ord>(&self, metric: fn(&NodeProcess) -> Option<T>) -> Option<T> {
        self.nodes.iter().filter_map(metric).max()
    }

    /// A client that signs its requests with `key`.
    pub fn client_as(&self, key: SigningKey, urls: &[String]) -> anyhow::Result<Client> {
        let park = self.genesis.park();
        Ok(client(urls)?.with_credentials(Credentials { park, key }))
    }

    /// Park time now.
    #[must_use]
    pub fn now(&self) -> Timestamp {
        self.clock.park_time(wall_ms())
    }

    /// Moves the clock forward to `time`.
    ///
    /// # Errors
    /// If the step file cannot be written.
    pub fn advance_to(&self, time: Timestamp) -> anyhow::Result<()> {
        while self.now() < time {
            let file = self.step_file()?;
            file.set(time).context("cannot advance the test clock")?;
        }
        Ok(())
    }

    /// Lets a stepped clock continue in real time. Nodes that restart do not need the step file.
    ///
    /// # Errors
    /// If the step file or a configuration cannot be written.
    pub(crate) fn release_clock(&self) -> anyhow::Result<()> {
        let file = self.step_file()?;
        let now = self.now();
        let wall_base_ms = wall_ms();
        let clock = ClockSettings {
            wall_base_ms,
            base_ms: now.0,
            slow_from_ms: Some(now.0),
            step_file: None,
            ..self.clock
        };
        for node in &self.nodes {
            let config = node.read_config()?;
            setup::write_config(node.config(), &RawConfig { clock, ..config })?;
        }
        Ok(file.release(now, wall_base_ms)?)
    }

    /// Lets a stepped clock run in real time until it is advanced again.
    pub(crate) fn run_clock(&self) -> anyhow::Result<()> {
        let file = self.step_file()?;
        Ok(file.release(self.now(), wall_ms())?)
    }

    fn step_file(&self) -> anyhow::Result<StepFile> {
        self.clock.step_file.context("the clock is not stepped")
    }

    /// The park's clock.
    #[must_use]
    pub fn clock(&self) -> ClockSettings {
        self.clock
    }

    /// All API addresses, rotated to start with the building's own node.
    #[must_use]
    pub fn urls_from(&self, building: BuildingId) -> Vec<String> {
        let own = usize::from(building.0.saturating_sub(1)) % self.nodes.len();
        let round = self.nodes.iter().cycle().skip(own).take(self.nodes.len());
        round.map(|node| node.url().to_owned()).collect()
    }

    /// The status of each running node.
    ///
    /// # Errors
    /// If one does not respond.
    pub fn statuses(&self) -> anyhow::Result<Vec<Status>> {
        let running = self.nodes.iter().filter(|node| node.is_started());
        running.map(NodeProcess::status).collect()
    }

    /// Waits until every node has settled all intervals before `next_settlement` and all have the
    /// same sealed checkpoint. Returns their statuses.
    ///
    /// # Errors
    /// If they do not agree in time. The error lists each node's progress.
    pub(crate) fn wait_until_sealed(
        &self,
        next_settlement: wattle_market::interval::DeliveryInterval,
        time_max: Duration,
    ) -> anyhow::Result<Vec<Status>> {
        let mut last = Vec::new();
        let agreed = wait_for("one sealed checkpoint on all nodes", time_max, || {
            let statuses = self.statuses()?;
            let first = statuses.first().context("no node is running")?;
            let head_of = |status: &Status| status.sealed.as_ref().map(|it| (it.size, it.root));
            let head = head_of(first);
            let is_head = |status: &Status| {
                let sealed = head_of(status);
                sealed == head
                    && status.next_settlement >= next_settlement
                    && status.state_root == first.state_root
                    && sealed.is_some_and(|(size, _)| size == status.tree_size)
            };
            let agreed = head.is_some() && statuses.iter().all(is_head);
            last.clone_from(&statuses);
            Ok(agreed.then_some(statuses))
        });
        agreed.with_context(|| {
            let lines = last.iter().map(|status| {
                let sealed = status.sealed.as_ref().map(|sealed| sealed.size);
                format!(
                    "node {} ({}): {} leaves, sealed {sealed:?}, next settlement {}",
                    status.node, status.role, status.tree_size, status.next_settlement
                )
            });
            lines.collect::<Vec<_>>().join("; ")
        })
    }

    /// Asks every node to stop and waits for it.
    ///
    /// # Errors
    /// If one ends with a failure.
    pub fn stop(&self) -> anyhow::Result<()> {
        let results: Vec<_> = self.nodes.iter().map(NodeProcess::stop).collect();
        results.into_iter().collect()
    }

    /// Leaves the processes running on drop.
    pub(crate) fn leave_running(&self) {
        for node in &self.nodes {
            node.leave_running();
        }
    }
}

/// A client that retries failed requests for up to a minute.
///
/// # Errors
/// If an address is invalid.
pub fn client(urls: &[String]) -> anyhow::Result<Client> {
    Ok(Client::new(urls)?.with_retries(Duration::from_secs(60)))
}

/// Writes a new node's configuration, with full paths and an API address that survives a restart.
fn create_node(folder: &Path, program: &Path, config: RawConfig) -> anyhow::Result<NodeProcess> {
    let path = ParkDirectory(folder).config_path(config.node);
    let config = RawConfig {
        data_dir: folder.join(&config.data_dir),
        genesis: folder.join(&config.genesis),
        network_key: folder.join(&config.network_key),
        api_listen: free_address()?,
        ..config
    };
    NodeProcess::create(program, path, &config)
}
