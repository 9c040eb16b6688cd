//! A device's values at one time.

use std::time::Instant;

use serde::{Deserialize, Serialize};
use wattle_market::units::WattHours;

use crate::battery::Battery;
use crate::connection::GridState;

/// A device's values at one time. Values that it does not report are absent.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    /// The identity that the device reports.
    pub identity: Identity,
    /// One energy register for each direction that the device meters. Empty while it sleeps.
    pub registers: Vec<Register>,
    /// Active power in watts at the device's own terminals. Positive flows from the grid's side
    /// into what is behind the device; negative flows toward the grid, so a working solar inverter
    /// has a negative power.
    pub power_w: Option<i64>,
    /// Power in watts at the connection to the grid, where the device has a meter there too.
    /// Positive comes from the grid.
    #[serde(default)]
    pub grid_w: Option<i64>,
    /// Its battery, where it has one.
    #[serde(default)]
    pub battery: Option<Battery>,
    /// The device's own clock in Unix seconds, where it has one.
    pub clock: Option<i64>,
    /// The operating state in plain words, such as `asleep` or `stopped by a fault`.
    pub state: Option<String>,
    /// What it reports about the grid, or `None` if it cannot tell.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grid_state: Option<GridState>,
    /// The age of the totals in milliseconds, for devices that publish instead of being polled.
    #[serde(default)]
    pub age_ms: u64,
    /// The transformer ratio that is set in the meter but not applied to its values.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ratio: Option<i64>,
}

impl Snapshot {
    /// The register that counts in one direction.
    #[must_use]
    pub fn register(&self, direction: Direction) -> Option<&Register> {
        let is_wanted = |register: &&Register| register.direction == direction;
        self.registers.iter().find(is_wanted)
    }

    /// Whether the device shows any sign of a battery.
    pub(crate) fn has_battery(&self) -> bool {
        let counts = |direction| self.register(direction).is_some_and(|one| one.energy.0 > 0);
        self.battery.is_some() || counts(Direction::Charge) || counts(Direction::Discharge)
    }

    /// Fills in missing values from `other`.
    pub(crate) fn complete(&mut self, other: Snapshot) {
        self.identity.complete(other.identity);
        for register in other.registers {
            if self.register(register.direction).is_none() {
                self.registers.push(register);
            }
        }
        self.power_w = self.power_w.or(other.power_w);
        self.grid_w = self.grid_w.or(other.grid_w);
        self.battery = self.battery.or(other.battery);
        self.clock = self.clock.or(other.clock);
        self.state = self.state.take().or(other.state);
        self.grid_state = self.grid_state.or(other.grid_state);
    }
}

/// A device's identity. Fields that it does not report are empty.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The manufacturer's name.
    pub manufacturer: String,
    /// The model name.
    pub model: String,
    /// Its serial number. Another number at the same address is another device.
    pub serial: String,
}

impl Identity {
    /// An identity with its three parts.
    #[must_use]
    pub fn new(manufacturer: &str, model: &str, serial: &str) -> Identity {
        Identity {
            manufacturer: manufacturer.to_owned(),
            model: model.to_owned(),
            serial: serial.to_owned(),
        }
    }

    fn complete(&mut self, other: Identity) {
        let parts = [
            (&mut self.manufacturer, other.manufacturer),
            (&mut self.model, other.model),
            (&mut self.serial, other.serial),
        ];
        for (own, other) in parts {
            if own.is_empty() {
                *own = other;
            }
        }
    }
}

/// A total that a device has counted since it was made or reset.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Register {
    /// What is counted.
    pub direction: Direction,
    /// The total in whole watt-hours, in the device's own terms: a transformer's ratio is not
    /// applied unless the device applies it.
    pub energy: WattHours,
    /// The register's resolution in watt-hours, at least 1.
    pub resolution_wh: i64,
    /// The total at which the register wraps to 0, in watt-hours, if known.
    pub wraps_at: Option<i64>,
    /// The total that the device stored at its latest freeze, if any.
    pub frozen: Option<Frozen>,
    /// Where the energy is measured.
    #[serde(default)]
    pub basis: Basis,
    /// How the value arrived, if it was published over MQTT.
    #[serde(skip)]
    pub arrival: Option<Arrival>,
}

/// Where a register measures. This matters for the generation of hybrid inverters.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Basis {
    /// At the device's AC terminals.
    #[default]
    Terminals,
    /// Solar yield, which the device has separated from battery flows.
    PvYield,
    /// At the DC solar input, before conversion losses.
    PvInput,
    /// At the AC terminals of an inverter with a battery. This is not solar generation.
    IncludesBattery,
}

/// The MQTT message that carried a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Arrival {
    /// When it was received.
    pub at: Instant,
    /// Whether the broker had retained it, so that its age is unknown.
    pub is_retained: bool,
    /// For a source that publishes only changes, since when it has been continuously available.
    pub available_since: Option<Instant>,
    /// When the device measured it, in Unix milliseconds by its own clock.
    pub measured_ms: Option<i64>,
}

/// Time-of-use and demand registers at the start of a day, before the transformer ratio.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BillingRegisters {
    /// The device's local date, as `YYYY-MM-DD`.
    pub date: String,
    /// Rates 1 to 5: sharp, peak, flat, valley and deep valley.
    pub bands: Option<[WattHours; 5]>,
    /// The maximum demand of the month up to that time, in watts.
    pub demand_w: Option<i64>,
}

impl Register {
    /// A register with a resolution of 1 Wh and no other metadata.
    #[must_use]
    pub fn new(direction: Direction, energy: WattHours) -> Register {
        Register {
            direction,
            energy,
            resolution_wh: 1,
            wraps_at: None,
            frozen: None,
            basis: Basis::Terminals,
            arrival: None,
        }
    }
}

/// What a register counts. Profiles and configuration files use the names in lower case.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize,
)]
#[serde(rename_all = "lowercase")]
#[derive(strum::EnumString, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum Direction {
    /// Energy that came from the grid's side.
    Import,
    /// Energy that went toward the grid.
    Export,
    /// Energy that a generator has made.
    Generation,
    /// Energy that went into a battery.
    Charge,
    /// Energy that came out of a battery.
    Discharge,
}

/// A total that a device stored at an hour or day boundary of its own clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Frozen {
    /// The boundary by the device's clock, in Unix seconds.
    pub at: i64,
    /// The total in whole watt-hours.
    pub energy: WattHours,
}

impl Frozen {
    /// A total at a boundary.
    #[must_use]
    pub fn new(at: i64, energy: WattHours) -> Frozen {
        Frozen { at, energy }
    }
}
