//! `gateway.toml`: which devices a gateway reads, and which meters of the park they are.

use crate::battery::BatteryConfig;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::num::NonZeroI32;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tr::tr;
use wattle_client::clock::{ClockSettings, SPEED_MAX};
use wattle_client::{Client, Trust};
use wattle_devices::{DeviceAddress, Direction, Profiles};
use wattle_formats::registration::MeterId;
use wattle_formats::saved_text;

/// Where the gateway listens unless told otherwise.
const LISTEN: &str = "127.0.0.1:8090";
/// The default polling period between interval boundaries, in seconds.
const DEFAULT_POLL_S: u64 = 60;
/// The most devices on one gateway.
const DEVICES_MAX: usize = 500;
/// The maximum size of a configuration file.
const FILE_BYTES_MAX: u64 = 1024 * 1024;

/// The configuration before validation. Paths are relative to the file's directory.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
struct RawConfig {
    nodes: Vec<String>,
    #[serde(default)]
    ca: Option<PathBuf>,
    data_dir: PathBuf,
    #[serde(default)]
    passphrase_file: Option<PathBuf>,
    #[serde(default)]
    profiles: Option<PathBuf>,
    #[serde(default = "listen")]
    listen: SocketAddr,
    #[serde(default)]
    clock: ClockSettings,
    clock_tolerance_s: Option<u16>,
    #[serde(default)]
    device: Vec<DeviceConfig>,
}

/// One device.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeviceConfig {
    /// The device address.
    pub at: String,
    /// The name of its profile, or the path of a profile file. If absent, the device is detected.
    #[serde(default)]
    pub profile: Option<String>,
    /// The meter ID for each of its energy registers.
    #[serde(default)]
    pub meters: BTreeMap<Direction, u32>,
    /// Seconds between two readings.
    #[serde(default = "every_s")]
    pub every_s: u64,
    /// Its battery, if clients may control it.
    #[serde(default)]
    pub battery: Option<BatteryConfig>,
    /// Signs generation even if it cannot be separated from battery flows or conversion losses.
    #[serde(default)]
    pub allow_hybrid_generation: bool,
    /// Converts grid power to the primary side, instead of the registered transformer ratio. A
    /// negative value also reverses the sign.
    #[serde(default)]
    pub power_multiplier: Option<NonZeroI32>,
    /// Whether power and energy counters are checked against each other.
    #[serde(default = "enabled")]
    pub check_power: bool,
    /// Whether the ratio that is set in the device must be the registered one.
    #[serde(default = "enabled")]
    pub check_ratio: bool,
    /// For how many seconds the value of an MQTT source that publishes only changes stays current.
    #[serde(default)]
    pub hold_s: u32,
    /// The directory to which files in the address are relative.
    #[serde(skip)]
    folder: PathBuf,
}

fn enabled() -> bool {
    true
}

fn listen() -> SocketAddr {
    LISTEN.parse().expect("the address is written correctly")
}

fn every_s() -> u64 {
    DEFAULT_POLL_S
}

/// A configuration that was checked.
#[derive(Debug)]
pub struct Config {
    /// Addresses of the park's nodes; the first one that answers is asked.
    pub nodes: Vec<String>,
    /// The only CAs trusted for the nodes' TLS certificates. The default is the CA of the park in
    /// `data_dir`, and the system's CAs.
    pub ca: Option<Trust>,
    /// The directory for keys, signed events and each meter's state.
    pub data_dir: PathBuf,
    /// A file whose first line is the passphrase of the keys, where they are encrypted.
    pub passphrase_file: Option<PathBuf>,
    /// Profiles that devices may have.
    pub profiles: Profiles,
    /// The address of the health and metrics endpoints.
    pub listen: SocketAddr,
    /// The source of park time. The default is the wall clock.
    pub clock: ClockSettings,
    /// How far the gateway's clock may differ from the park's.
    pub clock_tolerance_s: u16,
    /// A second directory for the battery socket, for clients that must not read the keys.
    pub control_dir: Option<PathBuf>,
    /// The devices.
    pub devices: Vec<DeviceConfig>,
}

/// Why a configuration cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("{}: {reason}", file.display())]
pub struct ConfigError {
    file: PathBuf,
    reason: String,
}

impl Config {
    /// Reads a configuration file.
    ///
    /// # Errors
    /// [`ConfigError`], which names the file, the key in it and what is wrong.
    pub fn load(file: &Path) -> Result<Config, ConfigError> {
        let odd = |reason: String| ConfigError {
            file: file.to_owned(),
            reason,
        };
        let size = std::fs::metadata(file).map_err(|e| odd(tr!("{e}; check the path", e)))?;
        if size.len() > FILE_BYTES_MAX {
            return Err(odd(tr!("the configuration file is too large")));
        }
        let text = std::fs::read(file)
            .and_then(saved_text::decode)
            .map_err(|error| odd(error.to_string()))?;
        Config::parse(file, &text)
    }

    /// Parses and validates `text` as the content of `file`, which need not exist yet.
    ///
    /// # Errors
    /// As [`Config::load`].
    pub fn parse(file: &Path, text: &str) -> Result<Config, ConfigError> {
        let odd = |reason: String| ConfigError {
            file: file.to_owned(),
            reason,
        };
        let written: RawConfig = toml::from_str(text).map_err(|error| odd(error.to_string()))?;
        written
            .check(file.parent().unwrap_or(Path::new(".")))
            .map_err(odd)
    }

    /// The meters of all devices.
    pub(crate) fn meters(&self) -> impl Iterator<Item = MeterId> {
        let ids = self
            .devices
            .iter()
            .flat_map(|device| device.meters.values());
        ids.map(|id| MeterId(*id))
    }

    pub(crate) fn has_meter(&self, meter: MeterId) -> bool {
        self.meters().any(|own| own == meter)
    }

    pub(crate) fn key_file(&self, meter: MeterId) -> PathBuf {
        self.data_dir.join(format!("meter-{meter}.pem"))
    }

    /// Reads the keys' passphrase, if a passphrase file is configured.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub(crate) fn passphrase(&self) -> Result<Option<String>, ConfigError> {
        let Some(file) = &self.passphrase_file else {
            return Ok(None);
        };
        let text = wattle_client::keyfile::read_passphrase(file).map_err(|error| ConfigError {
            file: file.clone(),
            reason: error.to_string(),
        })?;
        Ok(Some(text.to_string()))
    }
}

impl RawConfig {
    fn check(self, folder: &Path) -> Result<Config, String> {
        Client::new(&self.nodes).map_err(|error| format!("nodes: {error}"))?;
        let ca = self.ca.as_ref().map(|file| Trust::only(&folder.join(file)));
        let ca = ca.transpose().map_err(|error| format!("ca: {error}"))?;
        let speed_min = self.clock.speed_min();
        if !(speed_min..=SPEED_MAX).contains(&self.clock.speed) {
            return Err(tr!(
                "clock.speed must be {speed_min} to {SPEED_MAX}",
                speed_min,
                SPEED_MAX
            ));
        }
        if self.device.len() > DEVICES_MAX {
            return Err(tr!(
                "a gateway supports at most {DEVICES_MAX} devices",
                DEVICES_MAX
            ));
        }
        let mut profiles = Profiles::embedded().map_err(|error| error.to_string())?;
        if let Some(own) = &self.profiles {
            let added = profiles.add_folder(&folder.join(own));
            added.map_err(|error| error.to_string())?;
        }
        let mut devices = self.device;
        let places: BTreeSet<String> = devices.iter().map(|device| device.at.clone()).collect();
        let mut taken = BTreeSet::new();
        let mut names = BTreeSet::new();
        let grids: BTreeSet<String> = devices
            .iter()
            .filter_map(|device| device.battery.as_ref()?.grid.clone())
            .collect();
        for device in &mut devices {
            folder.clone_into(&mut device.folder);
            let at = device.at.clone();
            // The path of a profile is relative to this file too.
            if let Some(profile) = &mut device.profile {
                *profile = profile_from(folder, profile);
            }
            device
                .check(&profiles, grids.contains(&at))
                .map_err(|reason| tr!("device {at}: {reason}", at, reason))?;
            if let Some(battery) = &device.battery {
                if !names.insert(battery.name.clone()) {
                    return Err(tr!(
                        "device {at}: duplicate battery name {}",
                        battery.name,
                        at
                    ));
                }
                if let Some(grid) = battery.grid.as_ref().filter(|grid| !places.contains(*grid)) {
                    return Err(tr!(
                        "device {at}: the battery's grid meter {grid} is not a configured device",
                        at,
                        grid
                    ));
                }
            }
            for meter in device.meters.values() {
                if !taken.insert(*meter) {
                    return Err(tr!(
                        "device {at}: meter {meter} is already assigned to a device",
                        at,
                        meter
                    ));
                }
            }
        }
        Ok(Config {
            nodes: self.nodes,
            ca,
            data_dir: folder.join(self.data_dir),
            passphrase_file: self.passphrase_file.map(|file| folder.join(file)),
            profiles,
            listen: self.listen,
            clock: self.clock,
            clock_tolerance_s: self.clock_tolerance_s.unwrap_or(crate::clock::TOLERANCE_S),
            control_dir: None,
            devices,
        })
    }
}

impl DeviceConfig {
    /// A device without meters.
    pub(crate) fn without_meters(DeviceAddress { at, profile }: DeviceAddress) -> DeviceConfig {
        DeviceConfig {
            at,
            profile,
            meters: BTreeMap::new(),
            every_s: DEFAULT_POLL_S,
            battery: None,
            allow_hybrid_generation: false,
            power_multiplier: None,
            check_power: true,
            check_ratio: true,
            hold_s: 0,
            folder: PathBuf::new(),
        }
    }

    /// The device's address and profile, with file paths resolved.
    #[must_use]
    pub fn address(&self) -> DeviceAddress {
        // Earlier releases looked in the working directory, which remains the fallback.
        let Ok(at) = map_files(&self.at, |file| {
            let beside = self.folder.join(file);
            let path = if beside.exists() { beside } else { file.into() };
            Ok::<_, std::convert::Infallible>(path.display().to_string())
        });
        let address = DeviceAddress::new(&at);
        match &self.profile {
            Some(profile) => address.with_profile(profile),
            None => address,
        }
    }

    /// The pause between two readings.
    #[must_use]
    pub fn every(&self) -> Duration {
        Duration::from_secs(self.every_s)
    }

    fn check(&self, profiles: &Profiles, is_grid_meter: bool) -> Result<(), String> {
        // A missing profile file stops only its own device.
        let file = self.profile.as_deref().and_then(profile_file);
        let checked = if file.is_some_and(|file| std::fs::File::open(file).is_err()) {
            self.address().check()
        } else {
            profiles.check(&self.address())
        };
        checked.map_err(|error| error.to_string())?;
        self.battery.as_ref().map_or(Ok(()), BatteryConfig::check)?;
        // A battery or grid meter needs no billing meters of its own.
        if self.meters.is_empty() && self.battery.is_none() && !is_grid_meter {
            return Err(tr!("assign a meter ID, such as `meters = { import = 3 }`"));
        }
        if !(1..=900).contains(&self.every_s) {
            return Err(tr!("every_s must be 1 to 900 seconds"));
        }
        Ok(())
    }
}

/// Resolves a profile file's path against `folder`. Profile names are returned unchanged.
pub(crate) fn profile_from(folder: &Path, profile: &str) -> String {
    match profile_file(profile) {
        Some(_) => folder.join(profile).to_string_lossy().into_owned(),
        None => profile.to_owned(),
    }
}

/// The file that a profile names, without its variants.
pub(crate) fn profile_file(profile: &str) -> Option<&str> {
    profile
        .split('+')
        .next()
        .filter(|name| name.ends_with(".toml"))
}

/// Replaces the file names among the options of a device address.
pub(crate) fn map_files<E>(at: &str, map: impl Fn(&str) -> Result<String, E>) -> Result<String, E> {
    let Some((path, options)) = at.split_once('?') else {
        return Ok(at.to_owned());
    };
    let options = options
        .split('&')
        .map(|option| match option.split_once('=') {
            Some((name @ ("password_file" | "ca_file"), file)) => {
                Ok(format!("{name}={}", map(file)?))
            }
            _ => Ok(option.to_owned()),
        });
    Ok(format!(
        "{path}?{}",
        options.collect::<Result<Vec<_>, E>>()?.join("&")
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn load(text: &str) -> Result<Config, ConfigError> {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("gateway.toml");
        std::fs::write(&file, text).unwrap();
        Config::load(&file)
    }

    #[test]
    fn profile_file_is_resolved_against_the_config_directory() {
        let at = |profile| profile_from(Path::new("/home/a"), profile);
        assert_eq!(at("acme.toml"), "/home/a/acme.toml");
        assert_eq!(at("/etc/acme.toml+swap"), "/etc/acme.toml+swap");
        assert_eq!(at("sun2000"), "sun2000");
    }

    const BATTERY: &str = "name = 'hall-3', charge_w = 5000, discharge_w = 5000";

    const HEAD: &str = "nodes = [\"http://127.0.0.1:8080\"]\ndata_dir = \"data\"\n";

    #[test]
    fn minimal_device_config_loads_with_default_port_and_poll_interval() {
        let device = "[[device]]\nat = \"tcp://10.0.0.7/1\"\nmeters = { import = 3, export = 4 }\n";
        let config = load(&format!("{HEAD}{device}")).unwrap();
        assert_eq!(config.listen.port(), 8090);
        assert_eq!(config.devices[0].meters[&Direction::Export], 4);
        assert_eq!(config.devices[0].every(), Duration::from_secs(60));
    }

    #[test]
    fn invalid_config_error_names_the_problem() {
        let device = |rest: &str| format!("{HEAD}[[device]]\n{rest}\n");
        let cases = [
            ("nodes = []\ndata_dir = \"data\"".to_owned(), "nodes"),
            (format!("{HEAD}node = 3"), "node"),
            (
                device("at = \"10.0.0.7\"\nmeters = { import = 3 }"),
                "tcp://HOST",
            ),
            (device("at = \"tcp://a/1\"\nmeters = {}"), "import = 3"),
            (
                device("at = \"tcp://a/1\"\nmeters = { load = 3 }"),
                "import",
            ),
            (
                device("at = \"tcp://a/1\"\nprofile = \"acme\"\nmeters = { import = 3 }"),
                "huawei-sun2000",
            ),
            (
                device("at = \"tcp://a/1\"\nmeters = { import = 3, export = 3 }"),
                "already",
            ),
            (device("at = \"tcp://a/1\""), "import = 3"),
            (
                device(&format!(
                    "at = \"tcp://a/1\"\nbattery = {{ {BATTERY}, grid = 'b' }}"
                )),
                "grid meter b is not",
            ),
        ];
        for (text, advice) in cases {
            let error = load(&text).unwrap_err().to_string();
            assert!(error.contains(advice), "{text}\n{error}");
        }
    }
}
