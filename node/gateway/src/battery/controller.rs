//! Keeps a battery either on a confirmed setpoint or on its way back to local control.
//!
//! An intent file is written before the first setpoint and removed after a confirmed release.
//! After a restart or a failed write the device's state is unknown, so it is released. It is
//! also released when the grid fails, because a setpoint could keep it from supplying the site.

use super::outage::{Evidence, OutageWatch};
use super::response::ResponseWatch;
use super::{Battery, Job, Setpoint};
use crate::board::{ProblemBoard, Subject};
use crate::clock::ClockReading;
use anyhow::Context as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};
use tokio::sync::mpsc;
use tokio::time::Instant;
use wattle_client::api::OFF_GRID_NOTICE;
use wattle_client::battery::Order;
use wattle_client::durable;
use wattle_devices::{BatteryOrder, Control, Device, DeviceAddress, DeviceError, Snapshot};
use wattle_market::interval::Timestamp;

const FOLDER: &str = "batteries";
const RELEASE_RETRY: Duration = Duration::from_secs(2);
/// A device that responds but does not apply the release is spared constant writes.
const REJECTED_RETRY_MAX: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(crate) struct Controller {
    battery: Arc<Battery>,
    jobs: mpsc::Receiver<Job>,
    intent: PathBuf,
    address: DeviceAddress,
    /// When the device's revert timer runs out.
    reverts_at: Instant,
    retry_at: Instant,
    retry: Duration,
    watch: OutageWatch,
    response: ResponseWatch,
}

/// The name and address of each battery that an earlier process may have left with a setpoint.
pub(crate) fn unreleased(data_dir: &Path) -> anyhow::Result<Vec<(String, DeviceAddress)>> {
    let folder = data_dir.join(FOLDER);
    durable::create_folder(&folder)?;
    let mut found = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if let Some(name) = entry.file_name().to_string_lossy().strip_suffix(".json") {
            let bytes = fs::read(entry.path());
            let bytes = bytes.with_context(|| format!("cannot read {}", entry.path().display()))?;
            match serde_json::from_slice(&bytes) {
                Ok(address) => found.push((name.to_owned(), address)),
                // A configured battery is released regardless of the content.
                Err(error) => tracing::error!(battery = name, %error, "damaged intent file"),
            }
        }
    }
    Ok(found)
}

impl Controller {
    pub(super) fn new(
        battery: Arc<Battery>,
        jobs: mpsc::Receiver<Job>,
        data_dir: &Path,
        address: DeviceAddress,
    ) -> Controller {
        let intent = data_dir
            .join(FOLDER)
            .join(format!("{}.json", battery.name()));
        battery.status().is_releasing = intent.exists();
        let watch = OutageWatch::open(intent.with_extension("outage"));
        let now = Instant::now();
        let mut controller = Controller {
            battery,
            jobs,
            intent,
            address,
            reverts_at: now,
            retry_at: now,
            retry: RELEASE_RETRY,
            watch,
            response: ResponseWatch::default(),
        };
        controller.apply_outage();
        controller
    }

    /// Takes a complete reading of the device. Returns whether an outage has begun or ended.
    pub(crate) fn observe(&mut self, snapshot: &Snapshot, now: &ClockReading) -> bool {
        let detects_outages = Some(snapshot.grid_state.is_some());
        let before = std::mem::replace(&mut self.battery.status().detects_outages, detects_outages);
        if before != detects_outages
            && let Some(warning) = self.battery.state().detection_warning()
        {
            tracing::warn!("{warning}");
        }

        let config = &self.battery.config;
        let command_w = self.battery.status().setpoint.map(|it| it.watts);
        let ignored = self
            .response
            .observe(command_w, snapshot.battery, config, now.at);
        self.battery.status().ignored = ignored;

        let has_flow = self.battery.has_flow(snapshot, now.at);
        self.watch
            .observe(Evidence::of(snapshot.grid_state, has_flow), now);
        self.apply_outage()
    }

    /// Notes that the device has not answered.
    pub(crate) fn miss(&mut self, now: Timestamp) {
        self.watch.miss(now);
        self.apply_outage();
    }

    /// Makes the battery follow the watch. Returns whether an outage has begun or ended.
    fn apply_outage(&mut self) -> bool {
        let outage = self.watch.outage();
        let mut status = self.battery.status();
        let has_changed = status.outage.is_some() != outage.is_some();
        status.outage = outage;
        status.is_holding = self.watch.is_holding();

        // The device may also follow a setpoint that this gateway does not know of.
        if has_changed && outage.is_some() {
            status.is_releasing = true;
            self.retry_at = Instant::now();
        }
        has_changed
    }

    /// Raises or clears the battery's fault, and the outage for the device at `at` and its grid
    /// meter. The texts become public, so they omit the charge.
    pub(crate) fn report(&self, at: &str, board: &ProblemBoard, now: Timestamp) {
        let config = &self.battery.config;
        let fault = self.battery.status().any_fault();
        board.set(Subject::Battery(config.name.clone()), now, fault);

        let subject = Subject::Outage {
            battery: config.name.clone(),
            devices: config.grid.iter().cloned().chain([at.to_owned()]).collect(),
        };
        let text = format!("{OFF_GRID_NOTICE}, so its battery takes no commands");
        board.set(subject, now, self.watch.outage().map(|_| text));
    }

    /// Whether [`Controller::step`] has anything to do.
    pub(crate) fn is_due(&self) -> bool {
        let (current, is_releasing) = {
            let status = self.battery.status();
            (status.setpoint, status.is_releasing)
        };
        match current {
            _ if !self.jobs.is_empty() => true,
            _ if is_releasing => Instant::now() >= self.retry_at,
            None => false,
            Some(current) => self
                .continued(current)
                .is_none_or(|next| next.watts != current.watts || self.needs_timer(next)),
        }
    }

    /// The current setpoint under the present limits, unless it has to end.
    fn continued(&self, current: Setpoint) -> Option<Setpoint> {
        let (watts, limit) = self.battery.allowed(current.watts).ok()?;
        let next = Setpoint {
            watts,
            limit: limit.or(current.limit),
            ..current
        };
        (Instant::now() < current.until).then_some(next)
    }

    /// Whether a renewed setpoint is about to outlast the device's timer.
    fn needs_timer(&self, setpoint: Setpoint) -> bool {
        let margin = Duration::from_secs(setpoint.seconds.into()) / 3;
        self.reverts_at < setpoint.until.min(Instant::now() + margin)
    }

    /// The setpoint for an order. Increases of up to 1% of the maximum power are not written.
    /// Decreases always are, because they may protect the grid connection.
    fn ordered(&self, order: Order, current: Option<Setpoint>) -> Result<Option<Setpoint>, String> {
        let Order::Power { watts, seconds } = order else {
            return Ok(None);
        };
        let (watts, limit) = self.battery.allowed(watts)?;
        let config = &self.battery.config;
        let deadband = 0..=i64::from(config.charge_w.max(config.discharge_w)) / 100;
        let kept = current.map(|current| current.watts);
        let kept =
            kept.filter(|old| old.signum() == watts.signum() && deadband.contains(&(watts - old)));
        self.persist().map_err(|error| {
            format!(
                "cannot write {}: {error}; check the disk",
                self.intent.display()
            )
        })?;
        let until = Instant::now() + Duration::from_secs(seconds.into());
        Ok(Some(Setpoint {
            watts: kept.unwrap_or(watts),
            limit,
            seconds,
            until,
        }))
    }

    fn persist(&self) -> io::Result<()> {
        if self.intent.exists() {
            Ok(())
        } else {
            durable::replace(&self.intent, &serde_json::to_vec(&self.address)?)
        }
    }

    /// Performs the next order, correction or release.
    pub(crate) async fn step(
        &mut self,
        device: Result<&mut Device, DeviceError>,
        board: &ProblemBoard,
        now: Timestamp,
    ) -> Result<(), DeviceError> {
        let current = self.battery.status().setpoint;
        let (target, reply) = match self.jobs.try_recv() {
            // The client has timed out, and must not get its setpoint later.
            Ok((Order::Power { .. }, reply)) if reply.is_closed() => return Ok(()),
            Ok((order, reply)) => match self.ordered(order, current) {
                Ok(target) => (target, Some(reply)),
                Err(reason) => {
                    let _gone = reply.send(Err(reason));
                    return Ok(());
                }
            },
            Err(_) => (current.and_then(|current| self.continued(current)), None),
        };
        self.battery.status().setpoint = current.or(target);
        let result = match device {
            Ok(device) => self.write(device, target, current.is_some()).await,
            Err(error) => Err(error),
        };
        self.record(current, target, &result);
        let name = self.battery.name();
        let (is_releasing, fault) = {
            let status = self.battery.status();
            (status.is_releasing, status.any_fault())
        };
        let unconfirmed = result.as_ref().err().filter(|_| is_releasing).map(|error| {
            format!("it may still follow a setpoint, and the release is being retried: {error}")
        });
        board.set(Subject::Release(name.to_owned()), now, unconfirmed);
        board.set(Subject::Battery(name.to_owned()), now, fault);
        if let Some(reply) = reply {
            let _gone = reply.send(result.clone().map_err(|error| error.to_string()));
        }
        result
    }

    async fn write(
        &mut self,
        device: &mut Device,
        target: Option<Setpoint>,
        is_renewal: bool,
    ) -> Result<(), DeviceError> {
        let options = Control {
            allow_no_revert_timer: self.battery.config.allow_no_revert_timer,
            keep_timer: is_renewal && target.is_some_and(|target| !self.needs_timer(target)),
        };
        let order = target.map(|Setpoint { watts, seconds, .. }| BatteryOrder { watts, seconds });
        let begun = Instant::now();
        let battery = self.battery.name();
        match (device.control(order, options).await?, order) {
            (true, Some(BatteryOrder { watts, seconds })) => {
                self.reverts_at = begun + Duration::from_secs(seconds.into());
                tracing::info!(battery, watts, seconds, "setpoint confirmed");
            }
            (true, None) => tracing::info!(battery, "returned to device control"),
            (false, _) => {}
        }
        Ok(())
    }

    fn record(
        &mut self,
        before: Option<Setpoint>,
        target: Option<Setpoint>,
        result: &Result<(), DeviceError>,
    ) {
        let mut status = self.battery.status();
        let was_idle = before.is_none() && !status.is_releasing;
        if target.is_some() || was_idle {
            status.fault = result
                .as_ref()
                .err()
                .filter(|_| target.is_some())
                .map(ToString::to_string);
        }
        match result {
            Ok(()) => (status.setpoint, status.is_releasing) = (target, false),
            // These errors occur before any setpoint is written.
            Err(DeviceError::NoRevertTimer { .. } | DeviceError::NoBattery { .. }) if was_idle => {
                status.setpoint = None;
            }
            Err(error) => {
                let is_rejected = matches!(
                    error,
                    DeviceError::Refused { .. } | DeviceError::NotApplied { .. }
                );
                self.retry = match target {
                    Some(_) => Duration::ZERO,
                    None if is_rejected => {
                        (self.retry * 2).clamp(RELEASE_RETRY, REJECTED_RETRY_MAX)
                    }
                    None => RELEASE_RETRY,
                };
                self.retry_at = Instant::now() + self.retry;
                status.is_releasing = true;
            }
        }
        let stored = if status.setpoint.is_some() || status.is_releasing {
            self.persist()
        } else if self.intent.exists() {
            fs::remove_file(&self.intent)
        } else {
            Ok(())
        };
        if let Err(error) = stored {
            tracing::warn!(%error, file = %self.intent.display(), "cannot update the intent file");
        }
    }
}
