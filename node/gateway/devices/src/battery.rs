//! Battery status, and the register writes that control a battery.

mod control;

pub use control::Control;

use serde::{Deserialize, Serialize};
use wattle_market::units::WattHours;

use crate::number::{Kind, Order};
use crate::point::{Image, Point, ScaleFactor};
use tr::tr;

/// A battery's status, as reported by its device.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Battery {
    /// The state of charge, in percent.
    pub level: u8,
    /// The capacity, if reported.
    pub capacity: Option<WattHours>,
    /// The power in watts, if reported. It is positive while charging.
    pub power_w: Option<i64>,
    /// The state of charge, in percent, that the inverter itself keeps for an outage, if reported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_level: Option<u8>,
}

impl Battery {
    /// A battery of which only the state of charge is known.
    #[must_use]
    pub fn new(level: u8) -> Battery {
        Battery {
            level,
            ..Battery::default()
        }
    }
}

/// A temporary power setpoint, after which the battery returns to local control.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatteryOrder {
    /// The power: positive to charge, negative to discharge and zero to idle.
    pub watts: i64,
    /// The duration. It is rounded up for devices that count in minutes.
    pub seconds: u16,
}

/// The table `battery` of a profile.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct BatteryAt {
    /// The state of charge, in percent.
    pub(crate) level: Point,
    /// If the profile has this point and the device reports no value, there is no battery.
    pub(crate) capacity: Option<Point>,
    pub(crate) power: Option<Point>,
    /// The state of charge, in percent, that the inverter keeps for an outage. It is only read.
    pub(crate) backup_level: Option<Point>,
    /// The rated power, to which percentage setpoints refer.
    pub(crate) full: Option<Point>,
    /// The writes, in order, that start charging.
    #[serde(default)]
    pub(crate) charge: Vec<Write>,
    /// The writes that start discharging.
    #[serde(default)]
    pub(crate) discharge: Vec<Write>,
    /// The writes that return the battery to local control.
    #[serde(default)]
    pub(crate) release: Vec<Write>,
}

/// A number that is written into registers.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Write {
    pub(crate) at: u16,
    #[serde(rename = "type")]
    kind: Kind,
    #[serde(default)]
    order: Order,
    value: Value,
    /// The register with the scale factor, a power of ten.
    pub(crate) scale: Option<u16>,
    /// Whether the device uses the opposite sign.
    #[serde(default)]
    reversed: bool,
    /// Whether it is sent in one request with the preceding, adjacent write.
    #[serde(default)]
    joined: bool,
    /// Whether the register cannot be read back.
    #[serde(default)]
    write_only: bool,
}

/// The value to write: a constant, or a value from the setpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(untagged)]
enum Value {
    Fixed(i64),
    Asked(SetpointValue),
}

/// A value taken from the setpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum SetpointValue {
    /// The power, without its sign.
    Watts,
    /// The absolute power as a percentage of the rated power.
    Percent,
    /// The duration in seconds.
    Seconds,
    /// The duration in minutes, rounded up.
    Minutes,
}

impl BatteryAt {
    /// Whether the profile supports battery control.
    pub(crate) fn is_controllable(&self) -> bool {
        !self.charge.is_empty() && !self.discharge.is_empty() && !self.release.is_empty()
    }

    /// Validates the control writes. The error says what to change.
    pub(crate) fn check(&self) -> Result<(), String> {
        let parts = [&self.charge, &self.discharge, &self.release];
        if parts.iter().any(|writes| !writes.is_empty()) && !self.is_controllable() {
            return Err(tr!(
                "battery control requires charge, discharge and release"
            ));
        }
        for pair in parts.iter().flat_map(|writes| writes.windows(2)) {
            let at = pair[1].at;
            if pair[1].joined && pair[0].at.checked_add(pair[0].kind.words()) != Some(at) {
                return Err(tr!(
                    "joined register {at} must follow the preceding write",
                    at
                ));
            }
        }
        for write in parts.into_iter().flatten() {
            if matches!(write.kind, Kind::F32 | Kind::F64) {
                return Err(tr!("register {} must be written as an integer", write.at));
            }
            if write.value == Value::Asked(SetpointValue::Percent) && self.full.is_none() {
                return Err(tr!(
                    "a percentage setpoint requires `full`, the rated power"
                ));
            }
        }
        Ok(())
    }

    /// The registers that orders write, by address and length.
    #[cfg(any(test, feature = "simulated"))]
    pub(crate) fn written(&self) -> impl Iterator<Item = (u16, u16)> + '_ {
        let parts = [&self.charge, &self.discharge, &self.release];
        let writes = parts.into_iter().flatten();
        writes.map(|write| (write.at, write.kind.words()))
    }

    /// The addresses of the charge writes' scale factors.
    #[cfg(any(test, feature = "simulated"))]
    pub(crate) fn scales(&self) -> impl Iterator<Item = u16> + '_ {
        self.charge.iter().filter_map(|write| write.scale)
    }

    /// Values that are read with each snapshot.
    pub(crate) fn points(&self) -> impl Iterator<Item = &Point> {
        [&self.capacity, &self.power, &self.backup_level]
            .into_iter()
            .flatten()
            .chain([&self.level])
    }

    /// The battery, if there is one.
    pub(crate) fn decode_battery(
        &self,
        image: &Image,
        base: u16,
    ) -> Result<Option<Battery>, String> {
        let value = |point: &Option<Point>| image.value(point.as_ref(), base);
        let capacity = value(&self.capacity)?;
        let level = self.level.value(image, base)?;
        // Hybrid-ready inverters list an absent battery with a rated power of 0.
        if self.capacity.is_some() && capacity.is_none() || value(&self.full)? == Some(0) {
            return Ok(None);
        }
        let Some(level) = level else {
            return Ok(None);
        };
        // An invalid setting must not cost the readings.
        let backup_level = value(&self.backup_level).ok().flatten();
        let backup_level = backup_level.and_then(|level| u8::try_from(level).ok());
        let odd = |_| tr!("state of charge out of range ({level}%)", level);
        Ok(Some(Battery {
            level: u8::try_from(level).map_err(odd)?.min(100),
            capacity: capacity.map(WattHours),
            power_w: value(&self.power)?,
            backup_level: backup_level.filter(|level| *level <= 100),
        }))
    }

    /// The writes for a setpoint, or for a release if `order` is `None`.
    pub(crate) fn writes(&self, order: Option<BatteryOrder>) -> &[Write] {
        match order {
            None => &self.release,
            Some(order) if order.watts < 0 => &self.discharge,
            Some(_) => &self.charge,
        }
    }

    /// The registers to read before these writes: the rated power and the scale factors.
    pub(crate) fn needs<'a>(
        &'a self,
        writes: &'a [Write],
    ) -> impl Iterator<Item = (u16, u16)> + 'a {
        let full = self.full.iter().flat_map(Point::needs);
        full.chain(writes.iter().filter_map(|write| Some((write.scale?, 1))))
    }
}

impl Write {
    /// Encodes the value as register words, or explains why it cannot be written.
    pub(crate) fn words(
        &self,
        order: Option<BatteryOrder>,
        full: Option<i64>,
        image: &Image,
        base: u16,
    ) -> Result<Vec<u16>, String> {
        let (watts, seconds) = order.map_or((0, 0), |order| {
            (i128::from(order.watts).abs(), i128::from(order.seconds))
        });
        // The value as a numerator and a denominator.
        let (above, below) = match self.value {
            Value::Fixed(number) => (i128::from(number), 1),
            Value::Asked(SetpointValue::Watts) => (watts, 1),
            Value::Asked(SetpointValue::Seconds) => (seconds, 1),
            Value::Asked(SetpointValue::Minutes) => ((seconds + 59) / 60, 1),
            Value::Asked(SetpointValue::Percent) => match full.filter(|full| *full > 0) {
                Some(full) => (watts.min(full.into()) * 100, i128::from(full)),
                None => return Err(tr!("the battery's rated power is not reported")),
            },
        };
        let ten = match self.scale {
            Some(scale) => ScaleFactor::read(image, base.wrapping_add(scale))?
                .ok_or_else(|| tr!("register {scale} has no valid scale factor", scale))?,
            None => ScaleFactor::NONE,
        };
        let sign = if self.reversed { -1 } else { 1 };
        let number = sign * above * ten.by / (below * ten.times);
        let at = base.wrapping_add(self.at);
        let words = self.kind.written(self.order, number);
        words.ok_or_else(|| tr!("{number} is out of range for register {at}", number, at))
    }
}
