//! Battery control for other programs, with limits on power, charge and duration.
//!
//! Only the device's reader accesses the battery, because many inverters accept one client at a
//! time.

mod controller;
mod outage;
mod response;

pub(crate) use controller::{Controller, unreleased};

use crate::meter::lock;
use crate::power::control::GridPower;
use crate::reader::DeviceResponse;
use serde::Deserialize;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, timeout};
use wattle_client::battery::{BatteryState, Limit, Order, Outage};
use wattle_devices::{DeviceAddress, Snapshot};
use wattle_market::interval::Timestamp;

/// The allowed setpoint durations, in seconds. Clients must renew longer ones, so that a client
/// that has crashed does no harm.
const SECONDS: std::ops::RangeInclusive<u16> = 10..=900;
/// The age above which a state of charge or grid power is ignored.
const FRESH_MS: u64 = 300_000;
/// The age up to which a separate grid meter's power shows that the grid is there.
const FLOW_FRESH_MS: u64 = 90_000;
/// A meter may show less than this without any flow. It applies before the transformer ratio.
const FLOW_MIN_W: u64 = 10;
/// How long a command may wait for the device.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(55);

/// `battery` of a device in `gateway.toml`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BatteryConfig {
    /// The name by which clients select it.
    pub name: String,
    /// The maximum charge power, in watts.
    pub charge_w: u32,
    /// The maximum discharge power, in watts.
    pub discharge_w: u32,
    /// The state of charge, in percent, at which discharging stops.
    #[serde(default = "default_min_level")]
    pub least: u8,
    /// The state of charge, in percent, at which charging stops.
    #[serde(default = "default_max_level")]
    pub most: u8,
    /// The address of the device that measures the grid connection. The default is the battery's
    /// own device.
    #[serde(default)]
    pub grid: Option<String>,
    /// Allows control of a device that would keep a setpoint after the gateway fails.
    #[serde(default)]
    pub allow_no_revert_timer: bool,
}

fn default_min_level() -> u8 {
    10
}

fn default_max_level() -> u8 {
    100
}

impl BatteryConfig {
    /// A battery that is no longer configured, and only has to be released.
    pub(crate) fn removed(name: String) -> BatteryConfig {
        BatteryConfig {
            name,
            charge_w: 0,
            discharge_w: 0,
            least: default_min_level(),
            most: default_max_level(),
            grid: None,
            allow_no_revert_timer: false,
        }
    }

    /// Validates the settings. The error says what to change.
    pub(crate) fn check(&self) -> Result<(), String> {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '-';
        if self.name.is_empty() || !self.name.chars().all(is_plain) {
            return Err("a battery name may contain only letters, digits and hyphens".to_owned());
        }
        if self.least >= self.most || self.most > 100 {
            return Err(
                "the battery's `least` and `most` must be 0 to 100, with `least` below `most`"
                    .to_owned(),
            );
        }
        Ok(())
    }
}

/// A device's latest response, shared between tasks.
pub(crate) type LatestResponse = Arc<Mutex<Option<DeviceResponse>>>;

/// A battery that clients may control.
#[derive(Debug)]
pub(crate) struct Battery {
    pub(crate) config: BatteryConfig,
    device: LatestResponse,
    /// The grid meter's latest response.
    grid: LatestResponse,
    status: Mutex<Status>,
    jobs: mpsc::Sender<Job>,
}

#[derive(Debug, Default)]
struct Status {
    /// The setpoint that the device has, or may have while `is_releasing`.
    setpoint: Option<Setpoint>,
    /// Whether the device's state is unknown until it confirms a release.
    is_releasing: bool,
    /// Whether the gateway is shutting down.
    is_closing: bool,
    /// Whether the grid is or may be gone, so that only releases are written.
    is_holding: bool,
    outage: Option<Outage>,
    detects_outages: Option<bool>,
    /// Why the latest setpoint was not written.
    fault: Option<String>,
    /// Says so if the device has confirmed its setpoint, but does not follow it.
    ignored: Option<String>,
}

impl Status {
    fn any_fault(&self) -> Option<String> {
        self.fault.clone().or_else(|| self.ignored.clone())
    }
}

#[derive(Debug, Clone, Copy)]
struct Setpoint {
    watts: i64,
    limit: Option<Limit>,
    seconds: u16,
    until: Instant,
}

/// A client's order, and the channel for its result.
type Job = (Order, oneshot::Sender<Result<(), String>>);

impl Battery {
    /// A battery and its controller, which first releases any setpoint left in `data_dir`.
    pub(crate) fn new(
        config: BatteryConfig,
        (device, grid): (LatestResponse, LatestResponse),
        data_dir: &Path,
        address: DeviceAddress,
    ) -> (Arc<Battery>, Controller) {
        let (sender, jobs) = mpsc::channel(1);
        let battery = Arc::new(Battery {
            config,
            device,
            grid,
            status: Mutex::default(),
            jobs: sender,
        });
        (
            battery.clone(),
            Controller::new(battery, jobs, data_dir, address),
        )
    }

    pub(crate) fn name(&self) -> &str {
        &self.config.name
    }

    fn status(&self) -> MutexGuard<'_, Status> {
        lock(&self.status)
    }

    pub(crate) fn state(&self) -> BatteryState {
        let mut state = BatteryState::new(&self.config.name);
        (state.least, state.most) = (Some(self.config.least), Some(self.config.most));
        let age = |response: &DeviceResponse| {
            response.received.elapsed().as_millis() as u64 + response.snapshot.age_ms
        };
        if let Some(response) = last(&self.device) {
            state.age_ms = age(&response);
            let fresh = response
                .snapshot
                .battery
                .filter(|_| state.age_ms <= FRESH_MS);
            state.level = fresh.map(|battery| battery.level);
            state.capacity = fresh.and_then(|battery| battery.capacity);
            state.power_w = fresh.and_then(|battery| battery.power_w);
            state.backup_level = fresh.and_then(|battery| battery.backup_level);
        }
        if let Some(response) = last(&self.grid) {
            state.age_ms = state.age_ms.max(age(&response));
            if let (GridPower::Watts(watts), ..=FRESH_MS) = (response.grid, age(&response)) {
                state.grid_w = Some(watts);
            }
        }
        let status = self.status();
        state.told_w = status.setpoint.map(|setpoint| setpoint.watts);
        state.limit = status.setpoint.and_then(|setpoint| setpoint.limit);
        state.releasing = status.is_releasing;
        state.fault = status.any_fault();
        state.outage = status.outage;
        state.detects_outages = status.detects_outages;
        state
    }

    /// Whether power flows at the grid connection, if that is known. `own` is the device's reading.
    fn has_flow(&self, own: &Snapshot, now: Timestamp) -> Option<bool> {
        let watts = if self.config.grid.is_some() {
            let DeviceResponse {
                at_ms, snapshot, ..
            } = last(&self.grid)?;
            let is_fresh = now.minus_millis(FLOW_FRESH_MS) <= at_ms.minus_millis(snapshot.age_ms);
            snapshot.grid_w.or(snapshot.power_w).filter(|_| is_fresh)
        } else {
            own.grid_w
        };
        watts.map(|watts| watts.unsigned_abs() >= FLOW_MIN_W)
    }

    /// Validates an order, passes it to the controller and waits for the result.
    pub(crate) async fn execute(&self, order: Order) -> Result<(), String> {
        if let Order::Power { watts, seconds } = order {
            if !SECONDS.contains(&seconds) {
                let least = SECONDS.start();
                let most = SECONDS.end();
                return Err(format!(
                    "invalid setpoint duration {seconds}: expected {least} to {most} seconds; \
                     renew the setpoint before it expires to run longer"
                ));
            }
            self.allowed(watts)?;
        }
        let (done, answer) = oneshot::channel();
        let gone = "the gateway is shutting down".to_owned();
        let telling = async {
            self.jobs
                .send((order, done))
                .await
                .map_err(|_| gone.clone())?;
            answer.await.map_err(|_| gone.clone())?
        };
        let late = "the device timed out; try again in a minute".to_owned();
        timeout(COMMAND_TIMEOUT, telling).await.map_err(|_| late)?
    }

    /// The power that may be commanded now, or why the battery must be under local control.
    fn allowed(&self, watts: i64) -> Result<(i64, Option<Limit>), String> {
        let state = self.state();
        let reason = if self.status().is_closing {
            "the gateway is shutting down; try again later"
        } else if state.outage.is_some() {
            "the site is off the grid; try again five minutes after the grid has returned"
        } else if self.status().is_holding {
            "its inverter is or was disconnected, and no grid meter has shown the grid for five \
             minutes; check the meter that `grid` names in gateway.toml"
        } else if state.releasing {
            "its last release is not confirmed yet; check the device"
        } else if last(&self.grid).is_some_and(|shown| shown.grid == GridPower::Contradicted) {
            "grid power contradicts the energy counter; correct the profile or power_multiplier"
        } else if let Some(level) = state.level {
            return Ok(self.clamp_power(watts, level));
        } else {
            "it has not reported its state of charge recently; check the device"
        };
        Err(format!(
            "battery {} cannot be controlled because {reason}",
            self.name()
        ))
    }

    /// Clamps a power to the configured limits, and returns the limit that applied.
    fn clamp_power(&self, watts: i64, level: u8) -> (i64, Option<Limit>) {
        let BatteryConfig { least, most, .. } = self.config;
        let charge = self.config.charge_w;
        let discharge = self.config.discharge_w;
        if watts > 0 && level >= most || watts < 0 && level <= least {
            return (0, Some(Limit::Level));
        }
        let allowed = watts.clamp(-i64::from(discharge), charge.into());
        (allowed, (allowed != watts).then_some(Limit::Power))
    }

    /// Ends control for shutdown, and returns whether the battery is under local control.
    pub(crate) fn close(&self) -> bool {
        let mut status = self.status();
        status.is_closing = true;
        status.setpoint.is_none() && !status.is_releasing
    }
}

fn last(latest: &LatestResponse) -> Option<DeviceResponse> {
    lock(latest).clone()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn battery(text: &str) -> Arc<Battery> {
        let config: BatteryConfig = toml::from_str(text).unwrap();
        config.check().unwrap();
        let folder = tempfile::tempdir().unwrap();
        let address = DeviceAddress::new("tcp://device/1");
        Battery::new(config, Default::default(), folder.path(), address).0
    }

    #[test]
    fn battery_setpoint_is_clamped_to_power_and_state_of_charge_limits() {
        let battery = battery("name = 'a'\ncharge_w = 5000\ndischarge_w = 3000\nmost = 90");
        assert_eq!(battery.clamp_power(4_000, 50), (4_000, None));
        assert_eq!(battery.clamp_power(9_000, 50), (5_000, Some(Limit::Power)));
        assert_eq!(
            battery.clamp_power(-9_000, 50),
            (-3_000, Some(Limit::Power))
        );
        assert_eq!(battery.clamp_power(1, 90), (0, Some(Limit::Level)));
        assert_eq!(battery.clamp_power(-1, 10), (0, Some(Limit::Level)));
        assert_eq!(battery.clamp_power(-1, 90), (-1, None));
    }

    #[test]
    fn invalid_battery_config_is_rejected() {
        let head = "charge_w = 1\ndischarge_w = 1";
        for odd in [
            "name = 'a b'",
            "name = 'a'\nleast = 90\nmost = 80",
            "name = 'a'\nmost = 101",
        ] {
            let config: BatteryConfig = toml::from_str(&format!("{odd}\n{head}")).unwrap();
            assert!(config.check().is_err(), "{odd}");
        }
    }

    #[tokio::test]
    async fn battery_command_needs_a_state_of_charge_and_a_valid_duration() {
        let battery = battery("name = 'a'\ncharge_w = 5000\ndischarge_w = 3000");
        let order = |seconds| Order::Power { watts: 1, seconds };
        let refused = battery.execute(order(60)).await.unwrap_err();
        assert!(refused.contains("state of charge"), "{refused}");
        let refused = battery.execute(order(901)).await.unwrap_err();
        assert!(refused.contains("10 to 900"), "{refused}");
    }
}
