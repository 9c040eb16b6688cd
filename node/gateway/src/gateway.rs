//! The running gateway: one task per bus, one thread for the park, and the health endpoints.

use crate::battery::{Battery, BatteryConfig, LatestResponse, unreleased};
use crate::board::ProblemBoard;
use crate::clock::ParkClock;
use crate::config::{Config, DeviceConfig};
use crate::control;
use crate::desk::Submitter;
use crate::health::{self, Health};
use crate::meter::{Meter, retired};
use crate::reader::{DeviceObservations, Reader, bus, subscription};
use anyhow::{Context as _, anyhow, bail};
use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::net::SocketAddr;
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use wattle_client::{Outbox, durable, keyfile};
use wattle_formats::registration::MeterId;
use wattle_words::shown;

/// How long shutdown waits for batteries to be released.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(30);
/// Locked while a gateway runs, because two of them could sign conflicting readings.
pub(crate) const LOCK_FILE: &str = "gateway.lock";
/// The directory of the meters' state files.
pub(crate) const METERS_FOLDER: &str = "meters";

/// A gateway that has bound its socket but is not running yet.
#[derive(Debug)]
pub struct Gateway {
    config: Config,
    listener: TcpListener,
    meters: BTreeMap<MeterId, Arc<Mutex<Meter>>>,
    /// Replaced devices whose readings are not all delivered.
    retired: Vec<Meter>,
    /// Held as long as the gateway lives.
    _lock: File,
}

impl Gateway {
    /// Loads the keys and each meter's state, and binds the health socket.
    ///
    /// # Errors
    /// If a key or a file cannot be used, another gateway runs in the folder, or the address is
    /// taken.
    pub async fn open(config: Config) -> anyhow::Result<Gateway> {
        let folder = &config.data_dir;
        durable::create_folder(&folder.join(METERS_FOLDER))
            .with_context(|| format!("cannot create {}", folder.display()))?;
        let path = folder.join(LOCK_FILE);
        let lock =
            File::create(&path).with_context(|| format!("cannot access {}", path.display()))?;
        if lock.try_lock().is_err() {
            bail!(
                "another gateway is running in {}; stop it first",
                folder.display()
            );
        }
        let passphrase = config.passphrase()?;
        let mut meters = BTreeMap::new();
        let mut retired = Vec::new();
        let devices = config.devices.iter();
        let pairs = devices.flat_map(|device| device.meters.values().map(move |id| (*id, device)));
        for (id, device) in pairs {
            let id = MeterId(id);
            retired.extend(retired::open(id, &config, passphrase.as_deref())?);
            let key = keyfile::read(&config.key_file(id), passphrase.as_deref());
            let key = key.with_context(|| {
                let folder = shown::path(folder);
                format!(
                    "meter {id} has no usable key; move a damaged one away, and create one: wattle \
                     --data-dir {folder} key new --meter {id}"
                )
            })?;
            let mut meter = Meter::open(&folder.join(METERS_FOLDER), (id, &device.at), key)?;
            meter.allow_hybrid_generation = device.allow_hybrid_generation;
            if config.clock.step_file.is_some() {
                // A stepped clock waits at the boundary until the reading is recorded.
                meter.confirm_ms = 0;
            }
            meters.insert(id, Arc::new(Mutex::new(meter)));
        }
        let listener = TcpListener::bind(config.listen).await;
        let listener = listener.with_context(|| format!("cannot listen on {}", config.listen))?;
        Ok(Gateway {
            config,
            listener,
            meters,
            retired,
            _lock: lock,
        })
    }

    /// The address of the health and metrics endpoints.
    ///
    /// # Errors
    /// If the socket's address cannot be read.
    pub fn address(&self) -> io::Result<SocketAddr> {
        self.listener.local_addr()
    }

    /// Runs until `stop` completes.
    ///
    /// # Errors
    /// If the stored genesis is invalid, or the outbox cannot be used.
    pub async fn run(mut self, stop: impl Future<Output = ()>) -> anyhow::Result<()> {
        let clock = Arc::new(ParkClock::new(
            self.config.clock,
            self.config.clock_tolerance_s,
        ));
        let board = Arc::new(ProblemBoard::connecting(clock.now()));
        let outbox = Outbox::open(&self.config.data_dir.join("outbox"))?;
        let (bell, heard) = mpsc::channel();
        let (readers, batteries) = self.readers(&clock, &board, &bell)?;
        let configured = &readers[..self.config.devices.len()];
        let device = |reader: &Reader| (reader.config.clone(), reader.shown.clone());
        let health = Health {
            board: board.clone(),
            meters: self.meters.values().cloned().collect(),
            devices: configured.iter().map(device).collect(),
            batteries: batteries.clone(),
            clock: self.config.clock,
        };
        let mut tasks = JoinSet::new();
        let offered = &batteries[..configured
            .iter()
            .filter(|one| one.controller.is_some())
            .count()];
        if !offered.is_empty() {
            let shared = self.config.control_dir.iter().map(|folder| (folder, true));
            for (folder, is_shared) in [(&self.config.data_dir, false)].into_iter().chain(shared) {
                tasks.spawn(control::serve(
                    control::listen(folder, is_shared)?,
                    offered.to_vec(),
                ));
            }
        }
        let mut buses = BTreeMap::<_, Vec<_>>::new();
        for reader in readers {
            match reader.address.bus() {
                Some(bus) => buses.entry(bus).or_default().push(reader),
                None => drop(tasks.spawn(subscription::run(reader))),
            }
        }
        for readers in buses.into_values() {
            tasks.spawn(bus::run(readers));
        }
        drop(bell);
        let office = Submitter {
            nodes: self.config.nodes.clone(),
            ca: self.config.ca.clone(),
            folder: self.config.data_dir.clone(),
            outbox,
            meters: self.meters.values().cloned().collect(),
            retired: std::mem::take(&mut self.retired),
            clock,
            board,
        };
        let mut desk = JoinSet::new();
        desk.spawn_blocking(move || office.work(&heard));
        let result = tokio::select! {
            () = stop => Ok(()),
            served = health::serve(self.listener, health) => {
                served.context("the health endpoint stopped")
            }
            Some(ended) = desk.join_next() => {
                let ended = ended.unwrap_or_else(|panic| Err(panic.into()));
                ended.context("the task that submits readings stopped")
            }
            // These tasks never end by themselves, so this was a panic. It is in the log.
            Some(_) = tasks.join_next() => Err(anyhow!("a device task stopped")),
        };
        let deadline = Instant::now() + SHUTDOWN_TIMEOUT;
        while batteries.iter().filter(|battery| !battery.close()).count() > 0 {
            if Instant::now() >= deadline {
                tracing::error!("a battery's release is unconfirmed; the next start retries it");
                break;
            }
            sleep(Duration::from_millis(50)).await;
        }
        // Dropping the readers closes the wake-up channel, so the desk exits after its current
        // round.
        tasks.shutdown().await;
        if let Some(ended) = desk.join_next().await {
            ended??;
        }
        result
    }

    /// The configured devices, followed by removed batteries that still have to be released.
    fn readers(
        &self,
        clock: &Arc<ParkClock>,
        board: &Arc<ProblemBoard>,
        bell: &Sender<()>,
    ) -> anyhow::Result<(Vec<Reader>, Vec<Arc<Battery>>)> {
        let Config {
            devices, data_dir, ..
        } = &self.config;
        let configured = || devices.iter().filter_map(|device| device.battery.as_ref());
        let mut all: Vec<_> = devices
            .iter()
            .map(|one| (one.clone(), one.battery.clone()))
            .collect();
        for (name, address) in unreleased(data_dir)? {
            if configured().all(|battery| battery.name != name) {
                all.push((
                    DeviceConfig::without_meters(address),
                    Some(BatteryConfig::removed(name)),
                ));
            }
        }
        let profiles = Arc::new(self.config.profiles.clone());
        let mut said = BTreeMap::<String, LatestResponse>::new();
        let mut readers = Vec::new();
        let mut batteries = Vec::new();
        for (config, battery) in all {
            let shown = said.entry(config.at.clone()).or_default().clone();
            let controller = battery.map(|battery| {
                let grid = battery.grid.as_ref().unwrap_or(&config.at);
                let sources = (shown.clone(), said.entry(grid.clone()).or_default().clone());
                let (battery, controller) =
                    Battery::new(battery, sources, data_dir, config.address());
                batteries.push(battery);
                controller
            });
            let meter =
                |(direction, id): (&_, &u32)| (*direction, self.meters[&MeterId(*id)].clone());
            readers.push(Reader {
                address: config.address(),
                profiles: profiles.clone(),
                meters: config.meters.iter().map(meter).collect(),
                board: board.clone(),
                shown,
                bell: bell.clone(),
                controller,
                time: clock.clone(),
                is_grid_meter: configured()
                    .any(|battery| battery.grid.as_ref() == Some(&config.at)),
                observations: DeviceObservations::default(),
                config,
            });
        }
        Ok((readers, batteries))
    }
}
