//! A building whose meters are read over real sockets: simulated meters that follow a profile, and
//! a gateway process that signs their registers.

use std::fs::{self};
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, ensure};
use tokio::runtime::Runtime;
use wattle_client::api::MeterRegisters;
use wattle_client::keyfile;
use wattle_devices::simulated::{Quirks, Simulated};
use wattle_devices::{Direction, Frozen, Identity, Register, Snapshot};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::BuildingId;
use wattle_market::units::WattHours;
use wattle_node::clock::{ClockSettings, wall_ms};
use wattle_ordered::Map;

use crate::harness::drive::STEP_TIMEOUT;
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::park::{Park, Process, wait_for};
use crate::harness::script::{Script, meter_id};

/// Seconds of park time between two readings of a meter; the end of a quarter of an hour is always
/// read.
const EVERY_S: u64 = 450;
const MODBUS_PROFILE: &str = "generic-integer";

/// A meter's register at the end of each interval.
type RegisterSeries = Map<DeliveryInterval, WattHours>;

/// The type of the simulated meters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MeterModel {
    /// DL/T 645 meters, which count in steps of 10 Wh and freeze their total at each boundary.
    Dlt645,
    /// Modbus meters, which count single watt-hours and so reproduce the input exactly.
    Modbus,
}

/// A building's meters and its gateway, which stop on drop.
pub struct MeteredBuilding {
    folder: PathBuf,
    program: PathBuf,
    gateway: Option<Process>,
    meters: Vec<(usize, Simulated)>,
    /// Runs the simulated meters.
    _runtime: Runtime,
}

impl MeteredBuilding {
    /// Starts a building's DL/T 645 meters and configures its gateway, without starting it.
    ///
    /// # Errors
    /// If a file cannot be written or no port is free.
    pub fn new(
        park: &Park,
        script: &Script<'_>,
        keyring: &Keyring,
        whose: (BuildingId, PathBuf),
    ) -> anyhow::Result<Self> {
        Self::with_model(park, script, keyring, whose, MeterModel::Dlt645)
    }

    /// Like [`Self::new`], with a choice of meters.
    ///
    /// # Errors
    /// If a file cannot be written or no port is free.
    pub(crate) fn with_model(
        park: &Park,
        script: &Script<'_>,
        keyring: &Keyring,
        (building, program): (BuildingId, PathBuf),
        model: MeterModel,
    ) -> anyhow::Result<Self> {
        let folder = park.folder().join(format!("gateway-{}", building.0));
        fs::create_dir_all(&folder)?;
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()?;
        let clock = park.clock();
        let mut config = format!(
            "nodes = {:?}\ndata_dir = \".\"\nlisten = \"127.0.0.1:0\"\n\n[clock]\n{}",
            park.urls_from(building),
            toml::to_string(&clock)?,
        );
        let mut meters = Vec::new();
        for (place, course) in script.registers_in(building) {
            let id = meter_id(place);
            let number = format!("{:012}", id.0);
            let shown = {
                let number = number.clone();
                move || snapshot(&course, clock, &number)
            };
            let quirks = Quirks::default();
            let meter = match model {
                MeterModel::Dlt645 => runtime.block_on(Simulated::dlt645(&number, quirks, shown)),
                MeterModel::Modbus => {
                    runtime.block_on(Simulated::profile(MODBUS_PROFILE, quirks, shown))
                }
            }?;
            config += &format!(
                "\n[[device]]\nat = \"{}\"\nmeters = {{ import = {id} }}\nevery_s = {EVERY_S}\n",
                meter.address()
            );
            if model == MeterModel::Modbus {
                config += &format!("profile = {MODBUS_PROFILE:?}\n");
            }
            let seed = keyring.seed(&Signer::Meter(place));
            keyfile::write(&folder.join(format!("meter-{id}.pem")), &seed, None)?;
            meters.push((place, meter));
        }
        fs::write(folder.join("gateway.toml"), config)?;
        Ok(Self {
            folder,
            program,
            gateway: None,
            meters,
            _runtime: runtime,
        })
    }

    /// Starts the gateway.
    ///
    /// # Errors
    /// If the process cannot be started.
    pub fn start(&mut self) -> anyhow::Result<()> {
        let config = self.folder.join("gateway.toml");
        let mut command = Command::new(&self.program);
        command.args(["gateway", "run", "--config"]).arg(config);
        let gateway = Process::spawn(&mut command, &self.log());
        self.gateway = Some(gateway.context("cannot start the gateway")?);
        Ok(())
    }

    /// `kill -9`.
    ///
    /// # Errors
    /// If it does not run.
    pub fn kill(&mut self) -> anyhow::Result<()> {
        let mut gateway = self.gateway.take().context("the gateway is not running")?;
        Ok(gateway.kill()?)
    }

    /// Makes a meter stop or resume responding.
    pub fn sleep(&self, place: usize, is_asleep: bool) {
        let meter = self.meters.iter().find(|(known, _)| *known == place);
        if let Some((_, meter)) = meter {
            meter.sleep(is_asleep);
        }
    }

    /// The path of the gateway's log.
    #[must_use]
    pub fn log(&self) -> PathBuf {
        self.folder.join("gateway.log")
    }

    /// The gateway's folder.
    #[must_use]
    pub fn folder(&self) -> &std::path::Path {
        &self.folder
    }

    /// The meters' indices in the profile.
    pub fn places(&self) -> impl Iterator<Item = usize> + '_ {
        self.meters.iter().map(|(place, _)| *place)
    }

    /// Advances park time to the end of an interval and waits until the park has recorded every
    /// meter's register for it.
    ///
    /// # Errors
    /// If the gateway does not deliver them.
    pub fn read_interval(
        &mut self,
        park: &Park,
        keyring: &Keyring,
        interval: DeliveryInterval,
    ) -> anyhow::Result<()> {
        park.advance_to(interval.end())?;
        let waited = wait_for("the gateway's readings", STEP_TIMEOUT, || {
            let meters = self.recorded(park, keyring, (interval, interval))?;
            let is_read =
                |meter: &MeterRegisters| meter.registers.iter().any(|one| one.interval == interval);
            Ok(meters.iter().all(is_read).then_some(()))
        });
        waited.with_context(|| format!("see {}", self.log().display()))
    }

    /// Each meter's recorded registers in a range of intervals.
    ///
    /// # Errors
    /// If the gateway has exited, or no node responds.
    pub fn recorded(
        &mut self,
        park: &Park,
        keyring: &Keyring,
        (first, last): (DeliveryInterval, DeliveryInterval),
    ) -> anyhow::Result<Vec<MeterRegisters>> {
        if let Some(gateway) = &mut self.gateway {
            let ended = gateway.exit_status()?;
            ensure!(
                ended.is_none(),
                "the gateway exited; see {}",
                self.log().display()
            );
        }
        let urls = park.urls_from(BuildingId(1));
        let registers = self.meters.iter().map(|(place, _)| {
            let client = park.client_as(keyring.key(&Signer::Meter(*place)), &urls)?;
            Ok(client.registers(meter_id(*place), first, last)?)
        });
        registers.collect()
    }
}

/// A meter's current values. Its register rises linearly within an interval, and is frozen at each
/// boundary.
fn snapshot(course: &RegisterSeries, clock: ClockSettings, serial: &str) -> Snapshot {
    let now = clock.park_time(wall_ms());
    let (before, total) = totals(course, now);
    let interval = DeliveryInterval::containing(now);
    let seconds = |time: Timestamp| i64::try_from(time.0 / 1_000).unwrap_or(i64::MAX);
    let mut register = Register::new(Direction::Import, total);
    register.frozen = Some(Frozen::new(seconds(interval.start()), before));
    let mut snapshot = Snapshot {
        identity: Identity::new("", "", serial),
        ..Snapshot::default()
    };
    snapshot.registers.push(register);
    snapshot.clock = Some(seconds(now));
    snapshot
}

/// The register at the last interval boundary, and at `now`.
fn totals(course: &RegisterSeries, now: Timestamp) -> (WattHours, WattHours) {
    let interval = DeliveryInterval::containing(now);
    let at = |end: DeliveryInterval| {
        let known = course.range(..=end).next_back();
        known.map_or(0, |(_, register)| register.0)
    };
    let before = at(interval.minus(1));
    let after = at(interval);
    let elapsed = i64::try_from(now.0 - interval.start().0).unwrap_or(0);
    let length = DeliveryInterval::LENGTH_MS as i64;
    let total = before + (after - before) * elapsed / length;
    (WattHours(before), WattHours(total))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn simulated_register_is_interpolated_linearly_between_readings() {
        let first = DeliveryInterval(1_000);
        let registers = [(first, 100), (first.next(), 400)];
        let course: RegisterSeries = registers
            .into_iter()
            .map(|(interval, register)| (interval, WattHours(register)))
            .collect();
        let at = |time| {
            let (before, total) = totals(&course, time);
            (before.0, total.0)
        };
        assert_eq!(at(first.minus(3).start()), (0, 0));
        assert_eq!(at(first.start().plus_millis(450_000)), (0, 50));
        assert_eq!(at(first.end()), (100, 100));
        assert_eq!(at(first.end().plus_millis(300_000)), (100, 200));
        assert_eq!(at(first.plus(9).start()), (400, 400));
    }
}
