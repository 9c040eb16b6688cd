//! Queries and controls a building's battery through its gateway.
//!
//! The gateway listens on a socket in its data folder, so the folder's permissions control access.
//! Each request and each response is one line of JSON; docs/guides/operator/gateway.md describes
//! both for other programs.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_market::interval::Timestamp;
use wattle_market::units::WattHours;

/// The socket in a gateway's data folder.
pub const SOCKET: &str = "batteries.sock";
/// The response timeout, which allows for a slow device and for retries.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// A request for a battery's state, with an optional command.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Question {
    /// Its name. It can be left out where there is only one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub battery: Option<String>,
    /// The command, or `None` to only read the state.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<Order>,
}

/// A battery command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Order {
    /// Holds a power setpoint for a time, then returns control to the device.
    Power {
        /// Positive to charge, negative to discharge, and zero to idle.
        watts: i64,
        /// For how long: 10 to 900.
        seconds: u16,
    },
    /// Returns control to the device immediately.
    Release,
}

/// A battery's current state.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatteryState {
    /// Its name.
    pub battery: String,
    /// The state of charge in percent, or `None` without a recent reading.
    pub level: Option<u8>,
    /// The state of charge at which the gateway stops discharging.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub least: Option<u8>,
    /// The state of charge at which the gateway stops charging.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub most: Option<u8>,
    /// Its capacity, if reported.
    pub capacity: Option<WattHours>,
    /// Its power in watts, if reported. Positive while charging.
    pub power_w: Option<i64>,
    /// The power at the grid connection, if measured. Positive for import.
    pub grid_w: Option<i64>,
    /// How old these figures are.
    pub age_ms: u64,
    /// The setpoint after applying limits, or `None` while the device controls itself.
    pub told_w: Option<i64>,
    /// The limit that made the setpoint differ from the request.
    pub limit: Option<Limit>,
    /// Whether the device may still follow a setpoint, and the gateway is trying to release it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub releasing: bool,
    /// Why the latest setpoint failed, or has no effect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fault: Option<String>,
    /// The state of charge, in percent, that the inverter itself keeps for an outage, if reported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_level: Option<u8>,
    /// Whether the device can report an outage, or `None` before its first reading.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detects_outages: Option<bool>,
    /// The current outage, during which the gateway refuses setpoints.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outage: Option<Outage>,
}

/// A loss of the grid. It lasts until the grid has been back for five minutes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outage {
    /// When the gateway noticed it, in park time.
    pub since_ms: Timestamp,
    /// Since when the grid has been back, if it is.
    pub restored_ms: Option<Timestamp>,
}

impl Outage {
    /// An outage in which the grid is not back yet.
    #[must_use]
    pub fn new(since_ms: Timestamp) -> Outage {
        Outage {
            since_ms,
            restored_ms: None,
        }
    }
}

impl BatteryState {
    /// The state of a battery that has not reported yet.
    #[must_use]
    pub fn new(battery: &str) -> BatteryState {
        BatteryState {
            battery: battery.to_owned(),
            ..BatteryState::default()
        }
    }

    /// Describes the current outage, with the charge and the hours left where they are known.
    #[must_use]
    pub fn outage_text(&self) -> Option<String> {
        if self.outage?.restored_ms.is_some() {
            return Some(tr!(
                "the grid is back; control resumes once it has been stable for five minutes"
            ));
        }

        Some(match (self.level, self.hours_left()) {
            (Some(level), Some(hours)) => tr!(
                "the grid is down; the battery is at {0}%, which lasts about {1} hours at \
                 this load",
                level,
                format!("{hours:.1}")
            ),
            (Some(level), None) => tr!(
                "the grid is down; the battery is at {}%, and the hours left are unknown",
                level
            ),
            (None, _) => tr!("the grid is down, and the battery's charge is unknown"),
        })
    }

    /// Says so if the gateway would not notice an outage.
    #[must_use]
    pub fn detection_warning(&self) -> Option<String> {
        (self.detects_outages == Some(false)).then(|| {
            tr!(
                "the device of battery {} cannot report an outage, so a command could block the \
                 backup supply; if the site relies on that supply, turn battery control off",
                self.battery
            )
        })
    }

    /// How long the charge above `least` lasts at the present discharge power.
    fn hours_left(&self) -> Option<f64> {
        let watts = self.power_w.filter(|watts| *watts < 0)?.unsigned_abs();
        let percent = self.level?.saturating_sub(self.least.unwrap_or(0));
        Some(self.capacity?.0 as f64 * f64::from(percent) / 100.0 / watts as f64)
    }
}

/// A limit that the gateway's configuration sets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Limit {
    /// The maximum power.
    Power,
    /// The minimum or maximum state of charge.
    Level,
}

/// The gateway's response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// The battery's current state.
    State(BatteryState),
    /// An error message with a remedy.
    Error(String),
}

/// Why a battery request failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum BatteryError {
    /// No gateway listens.
    #[error("{}", tr!("cannot reach the gateway at {0} ({1}); configure a battery in \
         gateway.toml and start the gateway", socket.display(), error))]
    NoGateway {
        /// Its socket.
        socket: PathBuf,
        /// The I/O error.
        error: io::Error,
    },
    /// The gateway rejected the request, or the device did not respond.
    #[error("{}", tr!("the gateway rejected the request: {0}", _0))]
    Refused(String),
    /// The gateway's response cannot be parsed.
    #[error("{}", tr!("invalid response from the gateway ({0}); use the same version of wattle \
         and wattle-gateway", _0))]
    Odd(#[from] serde_json::Error),
}

/// Sends a request to the gateway that uses this data folder.
///
/// # Errors
/// [`BatteryError`].
pub fn ask(folder: &Path, question: &Question) -> Result<BatteryState, BatteryError> {
    let socket = folder.join(SOCKET);
    let line = serde_json::to_string(question)?;
    let answer =
        exchange(&socket, &line).map_err(|error| BatteryError::NoGateway { socket, error })?;
    match serde_json::from_str(&answer)? {
        Answer::State(state) => Ok(state),
        Answer::Error(text) => Err(BatteryError::Refused(text)),
    }
}

fn exchange(socket: &Path, line: &str) -> io::Result<String> {
    let mut stream = crate::system::connect_local(socket, RESPONSE_TIMEOUT)?;
    stream.write_all(format!("{line}\n").as_bytes())?;
    let mut answer = String::new();
    BufReader::new(stream).read_line(&mut answer)?;
    if answer.is_empty() {
        Err(io::ErrorKind::UnexpectedEof.into())
    } else {
        Ok(answer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn battery_protocol_examples_in_the_gateway_guide_round_trip() {
        let manual = include_str!("../../../docs/guides/operator/gateway.md");
        let lines = manual.lines().filter(|line| line.starts_with("{\""));
        let mut questions = 0;
        let mut answers = 0;
        for line in lines {
            if let Ok(question) = serde_json::from_str::<Question>(line) {
                assert_eq!(serde_json::to_string(&question).unwrap(), line);
                questions += 1;
            } else {
                let answer: Answer = serde_json::from_str(line).unwrap();
                assert_eq!(serde_json::to_string(&answer).unwrap(), line);
                answers += 1;
            }
        }
        assert_eq!((questions, answers), (3, 2));
    }

    #[test]
    fn hours_left_count_the_charge_above_the_floor_and_need_a_discharge() {
        let mut state = BatteryState::new("hall");
        state.level = Some(70);
        state.least = Some(10);
        state.capacity = Some(WattHours(200_000));
        state.power_w = Some(-24_000);
        assert_eq!(state.outage_text(), None);

        state.outage = Some(Outage::new(Timestamp(1)));
        let text = state.outage_text().unwrap();
        assert!(text.contains("70%") && text.contains(" 5.0 "), "{text}");

        for power_w in [None, Some(0), Some(5_000)] {
            state.power_w = power_w;
            assert_eq!(state.hours_left(), None);
        }
    }

    #[test]
    fn unreachable_gateway_error_says_to_start_the_gateway() {
        let folder = tempfile::tempdir().unwrap();
        let error = ask(folder.path(), &Question::default()).unwrap_err();
        assert!(error.to_string().contains("start the gateway"), "{error}");
    }
}
