//! Passes a device's responses to its meters and reports missed boundaries.
//!
//! `bus` decides when polled devices are read, and `subscription` follows an MQTT source.

pub(crate) mod bus;
mod station;
pub(crate) mod subscription;

use crate::battery::Controller;
use crate::board::{ProblemBoard, Subject};
use crate::clock::{ClockReading, ParkClock};
use crate::config::DeviceConfig;
use crate::counter::{LATE_MAX_MS, RegisterSample, ended};
use crate::meter::{Meter, MeterError, lock};
use crate::power::control::{ControlGuard, GridPower};
use crate::power::own_power;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex};
use std::time::Instant;
use wattle_devices::{DeviceAddress, DeviceError, Direction, Profiles, Register, Snapshot};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::samples::is_daylight;
use wattle_market::units::WattHours;

/// How far a device's clock may be off before its timestamps are ignored.
const CLOCK_OFF_MAX_S: i64 = 30;

/// One device, and the meters whose registers it shows.
#[derive(Debug)]
pub(crate) struct Reader {
    /// The device address.
    pub address: DeviceAddress,
    /// The available profiles.
    pub profiles: Arc<Profiles>,
    /// The meter for each of its energy registers.
    pub meters: Vec<(Direction, Arc<Mutex<Meter>>)>,
    /// Where problems are reported.
    pub board: Arc<ProblemBoard>,
    /// The device's latest response.
    pub shown: Arc<Mutex<Option<DeviceResponse>>>,
    /// Wakes the desk when there are new readings.
    pub bell: Sender<()>,
    /// Its battery's controller, if clients may control it.
    pub(crate) controller: Option<Controller>,
    pub(crate) config: DeviceConfig,
    pub(crate) time: Arc<ParkClock>,
    /// Whether a battery names this device as its `grid`.
    pub(crate) is_grid_meter: bool,
    pub(crate) observations: DeviceObservations,
}

/// What a reader remembers between responses.
#[derive(Debug, Default)]
pub(crate) struct DeviceObservations {
    power: ControlGuard,
    /// Whether the device's clock was read and is accurate.
    has_good_clock: bool,
    /// The seconds by which the device's clock is ahead.
    clock_off_s: i64,
    /// Whether the latest response came from a device with another serial number.
    is_foreign: bool,
    /// Totals for which no sample is expected, such as a sleeping inverter's.
    excused: BTreeSet<Direction>,
    /// For each total, the latest boundary for which no register was expected.
    exempt: BTreeMap<Direction, DeliveryInterval>,
    /// For each total, the latest boundary that was counted as missed.
    missed: BTreeMap<Direction, DeliveryInterval>,
}

/// A device's response and its time.
#[derive(Debug, Clone, Serialize)]
pub struct DeviceResponse {
    /// In park time.
    pub at_ms: Timestamp,
    #[serde(skip)]
    pub(crate) received: Instant,
    #[serde(skip)]
    pub(crate) grid: GridPower,
    /// The device's values.
    #[serde(flatten)]
    pub snapshot: Snapshot,
}

/// A problem that a reader reports about a device or meter.
#[derive(Debug, thiserror::Error)]
enum ReaderProblem {
    #[error("the device does not report {0:?} energy; run wattle meter test and correct `meters`")]
    NoTotal(Direction),
    #[error("the device clock is off by {0} s, so its stored readings are ignored; set the clock")]
    ClockOff(i64),
    #[error(
        "grid power contradicts the energy counter, so battery control is suspended; correct the \
         profile or power_multiplier"
    )]
    Power,
    #[error(
        "there is no valid reading for the latest interval, so its energy is estimated; check the \
         device and its connection"
    )]
    Gap,
}

impl Reader {
    fn report(&self, problem: Option<impl std::fmt::Display>) {
        self.board.set(
            Subject::Device(self.config.at.clone()),
            self.time.now(),
            problem,
        );
    }

    /// Takes a response to a request that was sent at `asked`.
    async fn take(&mut self, snapshot: &Snapshot, asked: Timestamp, now: &ClockReading) {
        if let Some(clock) = snapshot.clock {
            let [early, late] = [asked.min(now.at), now.at].map(unix_seconds);
            let off = clock.saturating_sub(clock.clamp(early, late));
            self.observations.clock_off_s = off;
            self.observations.has_good_clock = off.saturating_abs() <= CLOCK_OFF_MAX_S;
            let problem =
                (!self.observations.has_good_clock).then_some(ReaderProblem::ClockOff(off));
            self.board
                .set(Subject::Clock(self.config.at.clone()), now.at, problem);
        }
        self.observations.excused.clear();
        for (direction, meter) in self.meters.clone() {
            let subject = Subject::Register(lock(&meter).id());
            let is_working = own_power(snapshot, direction).is_some_and(|watts| watts > 0);
            match snapshot.register(direction) {
                Some(register) => self.take_total(&meter, register, snapshot, now).await,
                None if !is_working
                    && snapshot.registers.is_empty()
                    && may_sleep(direction, &meter, now.at) =>
                {
                    self.board.set(subject, now.at, None::<ReaderProblem>);
                    self.observations.excused.insert(direction);
                }
                None => self
                    .board
                    .set(subject, now.at, Some(ReaderProblem::NoTotal(direction))),
            }
        }
    }

    async fn take_total(
        &mut self,
        meter: &Arc<Mutex<Meter>>,
        register: &Register,
        snapshot: &Snapshot,
        now: &ClockReading,
    ) {
        let id = lock(meter).id();
        let config = self.config.clone();
        let shown = (register.clone(), snapshot.clone());
        let seen = register_sample(register, now.at, self.observations.has_good_clock);
        let basis = register.basis;
        let step = register.resolution_wh;
        let is_periodic = register
            .arrival
            .is_some_and(|it| it.available_since.is_none());
        let serial = snapshot.identity.serial.clone();
        let moment = now.clone();
        let result = update(meter, move |meter| {
            meter.check_basis(basis)?;
            meter.kept.counter.interpolates = is_periodic;
            let current = meter
                .check_clock(&moment)
                .then(|| meter.cross_check(seen, &shown.0, &shown.1, &config));
            let taken = match current.flatten() {
                Some(seen) => meter.sample(&seen, &serial, step)?,
                None => meter.save().map(|()| 0)?,
            };
            meter.contradiction().map_or(Ok(taken), Err)
        })
        .await;
        if matches!(result, Ok(1..)) {
            self.wake_uplink();
        }
        let mut problem = result.err();
        self.observations.is_foreign = matches!(problem, Some(MeterError::Exchanged { .. }));
        let hybrid = problem.take_if(|error| {
            matches!(
                error,
                MeterError::IncludesBattery | MeterError::NeedsConnectionMeter
            )
        });
        if hybrid.is_some() {
            self.observations.excused.insert(register.direction);
        }
        self.board.set(Subject::Hybrid(id), now.at, hybrid);
        self.board.set(Subject::Register(id), now.at, problem);
    }

    /// Reports a failed read, unless the device is an inverter that has switched off for the night.
    fn report_read(&mut self, error: Option<DeviceError>) {
        let now = self.time.now();
        let is_silent = matches!(
            error,
            Some(
                DeviceError::Silent { .. }
                    | DeviceError::Unreachable { .. }
                    | DeviceError::Closed { .. }
            )
        );
        let is_asleep = is_silent
            && self.config.battery.is_none()
            && !self.meters.is_empty()
            && self
                .meters
                .iter()
                .all(|(direction, meter)| may_sleep(*direction, meter, now));
        if error.is_some() {
            let directions = self.meters.iter().map(|(direction, _)| *direction);
            self.observations.excused = directions.filter(|_| is_asleep).collect();
        }
        self.report(error.filter(|_| !is_asleep));
    }

    /// Tells the battery's controller of a complete reading, or of a failure without one.
    fn watch_grid(&mut self, snapshot: Option<&Snapshot>, now: &ClockReading) {
        let Some(controller) = &mut self.controller else {
            return;
        };
        let has_changed = if let Some(snapshot) = snapshot {
            controller.observe(snapshot, now)
        } else {
            controller.miss(now.at);
            false
        };

        controller.report(&self.config.at, &self.board, now.at);
        if has_changed {
            self.wake_uplink();
        }
    }

    fn wake_uplink(&self) {
        // The receiver is gone only during shutdown.
        let _ = self.bell.send(());
    }

    /// Publishes a response for `/status` and battery control.
    fn show(&mut self, snapshot: Snapshot, now: Timestamp) {
        let grid = self
            .grid_power(&snapshot, now)
            .unwrap_or(GridPower::Unknown);
        let problem = (grid == GridPower::Contradicted).then_some(ReaderProblem::Power);
        self.board
            .set(Subject::Power(self.config.at.clone()), now, problem);
        let response = DeviceResponse {
            at_ms: now,
            received: Instant::now(),
            grid,
            snapshot,
        };
        *lock(&self.shown) = Some(response);
    }

    fn grid_power(&mut self, snapshot: &Snapshot, now: Timestamp) -> Option<GridPower> {
        let raw = match &self.config.battery {
            _ if self.is_grid_meter => snapshot.grid_w.or(snapshot.power_w)?,
            Some(battery) if battery.grid.is_none() => snapshot.grid_w?,
            _ => return None,
        };
        let registered = self.meters.iter().find_map(|(direction, meter)| {
            lock(meter)
                .ratio()
                .filter(|_| matches!(direction, Direction::Import | Direction::Export))
        });
        let configured = self
            .config
            .power_multiplier
            .map(|factor| f64::from(factor.get()));
        let own = snapshot.ratio.map(|ratio| ratio as f64);
        let ratio = registered
            .or(configured.map(f64::abs))
            .or(own)
            .unwrap_or(1.0);
        let watts = (raw as f64 * configured.unwrap_or(ratio)).round() as i64;
        Some(if self.config.check_power {
            self.observations.power.check(now, watts, snapshot, ratio)
        } else {
            GridPower::Watts(watts)
        })
    }

    /// Reports the meters that have no register for the latest boundary whose window has closed.
    fn audit(&mut self, now: Timestamp) {
        let interval = ended(now.minus_millis(LATE_MAX_MS + 1));
        for (direction, meter) in &self.meters {
            // Blocking here would stall the runtime while another thread saves the state.
            let Ok(mut meter) = meter.try_lock() else {
                continue;
            };
            let counter = &meter.kept.counter;
            let DeviceObservations {
                exempt,
                excused,
                missed,
                ..
            } = &mut self.observations;
            // A new meter cannot have a register for the boundary before it was added.
            let initial = interval.minus(counter.has_started().into());
            let exempt = exempt.entry(*direction).or_insert(initial);
            if excused.contains(direction) {
                *exempt = interval;
            }
            let is_missing = *exempt < interval && !counter.covers(interval);
            if is_missing && missed.insert(*direction, interval) != Some(interval) {
                meter.missed += 1;
            }
            self.board.set(
                Subject::Gap(meter.id()),
                now,
                is_missing.then_some(ReaderProblem::Gap),
            );
        }
    }
}

/// Whether a missing total is that of a sleeping inverter, by the rule that the nodes' alerts use.
fn may_sleep(direction: Direction, meter: &Mutex<Meter>, now: Timestamp) -> bool {
    let now = DeliveryInterval::containing(now);
    let registration = lock(meter).kept.registration;
    !matches!(direction, Direction::Import | Direction::Export)
        && registration.is_none_or(|known| !is_daylight(now, known.utc_offset_minutes))
}

/// Changes a meter off the runtime's threads, because that may write its file.
async fn update<T: Send + 'static>(
    meter: &Arc<Mutex<Meter>>,
    change: impl FnOnce(&mut Meter) -> T + Send + 'static,
) -> T {
    let meter = meter.clone();
    match tokio::task::spawn_blocking(move || change(&mut lock(&meter))).await {
        Ok(result) => result,
        Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
        // The runtime is shutting down.
        Err(_) => std::future::pending().await,
    }
}

fn unix_seconds(time: Timestamp) -> i64 {
    (time.0 / 1_000).cast_signed()
}

fn register_sample(register: &Register, at: Timestamp, is_clock_right: bool) -> RegisterSample {
    let frozen = register.frozen.filter(|_| is_clock_right);
    let frozen = frozen.and_then(|frozen| {
        let seconds = u64::try_from(frozen.at).ok()?;
        Some((Timestamp(seconds.checked_mul(1_000)?), frozen.energy))
    });
    RegisterSample {
        at,
        total: register.energy,
        wraps_at: register.wraps_at.map(WattHours),
        frozen,
    }
}
