//! Formats a device's values in human-readable units.

use serde::Serialize;
use std::fmt::{self, Display, Formatter};
use tr::tr;
use unicode_width::UnicodeWidthStr as _;
use wattle_client::battery::{BatteryState, Limit};
use wattle_devices::{Basis, DeviceAddress, Direction, DiscoveredDevice, Register, Snapshot};
use wattle_words::{moment, shown};

/// A device's address and values.
#[derive(Debug, Serialize)]
pub(crate) struct DeviceOutput<'a> {
    pub(crate) address: &'a DeviceAddress,
    pub(crate) snapshot: Option<&'a Snapshot>,
}

impl<'a> From<&'a DiscoveredDevice> for DeviceOutput<'a> {
    fn from(discovered: &'a DiscoveredDevice) -> DeviceOutput<'a> {
        DeviceOutput {
            address: &discovered.address,
            snapshot: discovered.snapshot.as_ref(),
        }
    }
}

impl Display for DeviceOutput<'_> {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        let profile = self.address.profile.clone();
        let profile = profile.unwrap_or_else(|| tr!("not recognized"));
        writeln!(formatter, "{}  ({profile})", self.address.at)?;
        let Some(snapshot) = self.snapshot else {
            let advice = tr!("the device responded; specify its profile with --profile NAME");
            return writeln!(formatter, "  {advice}");
        };
        // Devices leave out what they do not know.
        let mut line = |name: String, value: Option<String>| match value.as_deref().map(str::trim) {
            None | Some("") => Ok(()),
            Some(value) => {
                let padding = 11_usize.saturating_sub(name.width());
                writeln!(formatter, "  {name}{:padding$} {value}", "")
            }
        };
        let identity = &snapshot.identity;
        let parts = [&identity.manufacturer, &identity.model, &identity.serial];
        let parts: Vec<&str> = parts.into_iter().map(|part| part.trim()).collect();
        let known: Vec<&str> = parts.into_iter().filter(|part| !part.is_empty()).collect();
        line(tr!("device" => "device"), Some(known.join(" ")))?;
        for Register {
            direction,
            energy,
            basis,
            ..
        } in &snapshot.registers
        {
            let value = match basis {
                Basis::IncludesBattery => {
                    tr!("{} (includes battery flows; not billable as solar)", energy)
                }
                Basis::PvInput => tr!("{} (DC input)", energy),
                _ => energy.to_string(),
            };
            line(label(*direction), Some(value))?;
        }
        line(tr!("device" => "power"), snapshot.power_w.map(own_power))?;
        line(
            tr!("device" => "connection"),
            snapshot.grid_w.map(grid_power),
        )?;
        line(tr!("Ratio"), snapshot.ratio.map(|it| it.to_string()))?;
        let battery = snapshot.battery.map(|battery| match battery.power_w {
            Some(watts) => format!("{} %, {}", battery.level, battery_power(watts)),
            None => format!("{} %", battery.level),
        });
        line(tr!("device" => "battery"), battery)?;
        let clock = snapshot.clock.and_then(|clock| u64::try_from(clock).ok());
        line(tr!("device" => "clock"), clock.map(moment::seconds_text))?;
        line(
            tr!("device" => "state"),
            snapshot
                .state
                .as_deref()
                .map(|state| tr!("device" => state)),
        )
    }
}

fn kilowatts(watts: i64) -> String {
    shown::kwh(watts.unsigned_abs().into())
}

fn own_power(watts: i64) -> String {
    match watts {
        ..0 => tr!("{} kW toward the grid", kilowatts(watts)),
        0 => "0.000 kW".to_owned(),
        1.. => grid_power(watts),
    }
}

fn grid_power(watts: i64) -> String {
    match watts {
        ..0 => tr!("{} kW to the grid", kilowatts(watts)),
        0 => tr!("no grid import"),
        1.. => tr!("{} kW from the grid", kilowatts(watts)),
    }
}

fn battery_power(watts: i64) -> String {
    match watts {
        ..0 => tr!("{} kW given", kilowatts(watts)),
        0 => tr!("rests"),
        1.. => tr!("{} kW taken", kilowatts(watts)),
    }
}

/// A battery in one line.
pub(crate) struct PrintedBattery<'a>(pub(crate) &'a BatteryState);

impl Display for PrintedBattery<'_> {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        let state = self.0;
        let level = state.level.map(|level| format!("{level} %"));
        let level = level.unwrap_or_else(|| tr!("no recent state of charge"));
        write!(formatter, "{}: {level}", state.battery)?;
        if let Some(watts) = state.power_w {
            write!(formatter, ", {}", battery_power(watts))?;
        }
        // A grid meter that lost its supply has only its last reading from before the outage.
        let is_grid_down = state.outage.is_some_and(|it| it.restored_ms.is_none());
        if let Some(watts) = state.grid_w.filter(|_| !is_grid_down) {
            write!(formatter, "; {}", grid_power(watts))?;
        }
        if let Some(fault) = &state.fault {
            write!(formatter, "; {}", tr!("last setpoint failed ({})", fault))?;
        }
        let control = match state.told_w {
            _ if state.releasing => {
                return write!(formatter, "; {}", tr!("release NOT confirmed, retrying"));
            }
            Some(watts) => tr!("told: {}", battery_power(watts)),
            None => tr!("under device control"),
        };
        let control = match state.limit {
            Some(Limit::Power) => tr!("{} (power limit reached)", control),
            Some(Limit::Level) => tr!("{} (state of charge limit reached)", control),
            _ => control,
        };
        write!(formatter, "; {control}")
    }
}

/// What `meter battery` adds about outages, one line each.
pub(crate) fn backup_lines(state: &BatteryState) -> Vec<String> {
    let level = match state.backup_level {
        Some(level) => tr!("the inverter's own backup level is {}%", level),
        None => tr!("the inverter's own backup level is unknown"),
    };
    let lines = state.outage_text().into_iter().chain([level]);
    lines.map(|line| format!("  {line}")).collect()
}

/// The name of an energy register, in the current language.
pub(crate) fn label(direction: Direction) -> String {
    match direction {
        Direction::Import => tr!("device" => "import"),
        Direction::Export => tr!("device" => "export"),
        Direction::Generation => tr!("device" => "generation"),
        Direction::Charge => tr!("device" => "charge"),
        Direction::Discharge => tr!("device" => "discharge"),
    }
}

/// The word that `meters` in `gateway.toml` takes.
pub(crate) fn name(direction: Direction) -> &'static str {
    direction.into()
}
