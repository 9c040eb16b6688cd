//! Device addresses, which give a device's location and protocol.

use std::fmt;
use std::net::ToSocketAddrs as _;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::error::DeviceError;
use crate::pace::Pace;
use crate::snapshot::Direction;
use tr::tr;

/// A device's location and protocol, as written in a configuration file or on the command line.
///
/// | `at` | what it means |
/// |---|---|
/// | `tcp://10.0.0.7:502/1` | Modbus TCP, unit 1; 502 is the usual port |
/// | `rtu+tcp://10.0.0.8:4001/3` | Modbus RTU through a serial server |
/// | `rtu:///dev/ttyUSB0?baud=9600&parity=even/3` | Modbus RTU at a serial port, unit 3 |
/// | `dlt645+tcp://10.0.0.8:8899/123456789012` | DL/T 645-2007 through a serial server |
/// | `dlt645:///dev/ttyUSB0/123456789012` | DL/T 645-2007 at a serial port |
/// | `mqtt://10.0.0.9/tele/meter/SENSOR` | what is published under a topic of an MQTT broker |
/// | `mqtts://broker/tele/meter/SENSOR` | the same over TLS |
///
/// `docs/reference/devices.md` lists the options that may follow the question mark.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
pub struct DeviceAddress {
    /// The address.
    pub at: String,
    /// The name of the device's profile, or the path of its file. If absent, the device is
    /// detected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub profile: Option<String>,
}

impl DeviceAddress {
    /// An address without a profile, so that the device is detected automatically.
    #[must_use]
    pub fn new(at: &str) -> DeviceAddress {
        let at = at.to_owned();
        let profile = None;
        DeviceAddress { at, profile }
    }

    /// The same device with a profile.
    #[must_use]
    pub fn with_profile(mut self, profile: &str) -> DeviceAddress {
        self.profile = Some(profile.to_owned());
        self
    }

    /// Validates the address without contacting the device.
    ///
    /// # Errors
    /// If the address is invalid. The error shows the expected form.
    pub fn check(&self) -> Result<(), DeviceError> {
        self.place().map(|_| ())
    }

    /// Identifies the serial port or socket that the device may share with others. MQTT sources
    /// and invalid addresses have none.
    #[must_use]
    pub fn bus(&self) -> Option<String> {
        let place = self
            .place()
            .ok()
            .filter(|place| place.speech != WireProtocol::Mqtt)?;
        Some(match place.line {
            Line::Tcp { host, port } => format!("{host}:{port}"),
            Line::Serial { path } => {
                std::fs::canonicalize(&path).map_or(path, |real| real.display().to_string())
            }
        })
    }

    /// Whether two addresses lead to one device, however they are spelled. Host names are resolved.
    #[must_use]
    pub fn is_same_place(&self, other: &DeviceAddress) -> bool {
        let (Ok(own), Ok(theirs)) = (self.place(), other.place()) else {
            return false;
        };
        let device = |place: &ParsedAddress| {
            let options = (place.options.serial.clone(), place.options.counts);
            let unit = place.unit.unwrap_or(crate::device::UNIT);
            (unit, place.meter.clone(), place.topic.clone(), options)
        };
        let sockets = |line: &Line| match line {
            Line::Tcp { host, port } => {
                Vec::from_iter((&host[..], *port).to_socket_addrs().into_iter().flatten())
            }
            Line::Serial { .. } => Vec::new(),
        };
        let has_same_socket = || {
            let known = sockets(&theirs.line);
            sockets(&own.line).iter().any(|one| known.contains(one))
        };

        let has_same_bus = self.bus().is_some() && self.bus() == other.bus();
        device(&own) == device(&theirs)
            && (own.line == theirs.line || has_same_bus || has_same_socket())
    }

    pub(crate) fn place(&self) -> Result<ParsedAddress, DeviceError> {
        parse(&self.at).map_err(|reason| DeviceError::address(&self.at, reason))
    }
}

impl ParsedAddress {
    /// The error for an invalid response from this device.
    pub(crate) fn unexpected(&self, reason: String) -> DeviceError {
        let at = self.at.clone();
        DeviceError::Odd { at, reason }
    }
}

impl fmt::Display for DeviceAddress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.at)
    }
}

/// A parsed device address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ParsedAddress {
    /// The original text.
    pub(crate) at: String,
    pub(crate) line: Line,
    pub(crate) speech: WireProtocol,
    /// The unit of a Modbus device.
    pub(crate) unit: Option<u8>,
    /// The twelve digits of a DL/T 645 meter.
    pub(crate) meter: Option<String>,
    /// The topic at an MQTT broker.
    pub(crate) topic: Option<String>,
    pub(crate) options: Options,
}

/// The transport: a TCP socket or a serial port.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Line {
    Tcp { host: String, port: u16 },
    Serial { path: String },
}

/// The protocol spoken over the transport.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WireProtocol {
    ModbusTcp,
    ModbusRtu,
    Dlt645,
    Mqtt,
}

/// The options in an address's query string.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Options {
    pub(crate) baud: Option<u32>,
    pub(crate) parity: Option<Parity>,
    pub(crate) two_stop_bits: bool,
    /// The response timeout.
    pub(crate) timeout: Option<Duration>,
    /// The delay between requests.
    pub(crate) pause: Option<Duration>,
    /// The delay after connecting.
    pub(crate) settle: Option<Duration>,
    /// The number of attempts before the device counts as unresponsive.
    pub(crate) tries: Option<u32>,
    /// Seconds by which the device's clock is ahead of UTC.
    pub(crate) zone_s: Option<i64>,
    /// The MQTT user name.
    pub(crate) user: Option<String>,
    /// A file whose first line is the password.
    pub(crate) password_file: Option<String>,
    /// The direction to assign to an MQTT profile's only total.
    pub(crate) counts: Option<Direction>,
    /// The serial number of the meter, where several share a topic.
    pub(crate) serial: Option<String>,
    /// Whether the MQTT connection uses TLS.
    pub(crate) tls: bool,
    /// The only CAs that may certify the broker.
    pub(crate) ca_file: Option<String>,
    /// Set by the scheduler, not by the address.
    pub(crate) pace: Pace,
}

/// The parity bit of a serial line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Parity {
    None,
    Odd,
    Even,
}

/// The port of Modbus TCP.
pub(crate) const MODBUS_PORT: u16 = 502;
/// The port of MQTT.
const MQTT_PORT: u16 = 1883;
const MQTT_TLS_PORT: u16 = 8883;

fn forms() -> String {
    tr!(
        "use tcp://HOST:PORT/UNIT, rtu:///dev/ttyUSB0/UNIT, dlt645:///dev/ttyUSB0/METER or \
         mqtt://HOST/TOPIC"
    )
}

fn parse(at: &str) -> Result<ParsedAddress, String> {
    let (scheme, rest) = at.split_once("://").ok_or_else(forms)?;
    let (speech, is_tcp) = match scheme {
        "tcp" => (WireProtocol::ModbusTcp, true),
        "rtu+tcp" => (WireProtocol::ModbusRtu, true),
        "rtu" => (WireProtocol::ModbusRtu, false),
        "dlt645+tcp" => (WireProtocol::Dlt645, true),
        "dlt645" => (WireProtocol::Dlt645, false),
        "mqtt" | "mqtts" => return parse_mqtt(at, rest, scheme == "mqtts"),
        _ => {
            return Err(tr!(
                "unknown scheme {0}; {1}",
                format!("{scheme:?}"),
                forms()
            ));
        }
    };
    // The unit ID may come before or after the options.
    let (path, options) = rest.split_once('?').unwrap_or((rest, ""));
    let (options, behind) = match options.rsplit_once('/') {
        Some((options, number)) => (options, Some(number)),
        None => (options, None),
    };
    let (path, number) = match (behind, is_tcp) {
        (Some(number), _) => (path, Some(number)),
        (None, true) => match path.split_once('/') {
            Some((path, number)) => (path, Some(number)),
            None => (path, None),
        },
        (None, false) => split_serial(path, speech),
    };
    let number = number.filter(|number| !number.is_empty());
    let line = if is_tcp {
        tcp_line(
            path,
            (speech == WireProtocol::ModbusTcp).then_some(MODBUS_PORT),
        )?
    } else if path.starts_with('/') && path.len() > 1 {
        Line::Serial {
            path: path.to_owned(),
        }
    } else {
        return Err(tr!(
            "expected the full path of a serial port, such as /dev/ttyUSB0"
        ));
    };
    let (unit, meter) = match speech {
        WireProtocol::Dlt645 => (None, number.map(meter_number).transpose()?),
        _ => (number.map(unit_number).transpose()?, None),
    };
    Ok(ParsedAddress {
        at: at.to_owned(),
        line,
        speech,
        unit,
        meter,
        topic: None,
        options: parse_options(options)?,
    })
}

/// `HOST:PORT/TOPIC?OPTIONS`; a topic has slashes of its own.
fn parse_mqtt(at: &str, rest: &str, tls: bool) -> Result<ParsedAddress, String> {
    let (path, options) = rest.split_once('?').unwrap_or((rest, ""));
    let (broker, topic) = path.split_once('/').unwrap_or((path, ""));
    let is_topic = |c: char| !c.is_control() && !"+#".contains(c);
    if topic.is_empty() || !topic.chars().all(is_topic) {
        return Err(tr!(
            "expected a topic after the broker, such as mqtt://HOST/tele/meter/SENSOR"
        ));
    }
    let options = Options {
        tls,
        ..parse_options(options)?
    };
    if options.ca_file.is_some() && !tls {
        return Err(tr!("ca_file requires TLS; use mqtts://"));
    }
    Ok(ParsedAddress {
        at: at.to_owned(),
        line: tcp_line(broker, Some(if tls { MQTT_TLS_PORT } else { MQTT_PORT }))?,
        speech: WireProtocol::Mqtt,
        unit: None,
        meter: None,
        topic: Some(topic.trim_end_matches('/').to_owned()),
        options,
    })
}

/// Splits `/dev/ttyUSB0/3` into the port and the unit ID or meter address. A device file's name may
/// itself be a number, so the last component is split off only if it has the right form, and a unit
/// ID never directly follows `/dev/pts`.
fn split_serial(path: &str, speech: WireProtocol) -> (&str, Option<&str>) {
    let Some((port, number)) = path.rsplit_once('/') else {
        return (path, None);
    };
    let is_number = !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit());
    let is_meant = match speech {
        WireProtocol::Dlt645 => number.len() == METER_DIGITS,
        _ => !port.ends_with("/pts"),
    };
    if is_number && is_meant {
        (port, Some(number))
    } else {
        (path, None)
    }
}

fn tcp_line(path: &str, default_port: Option<u16>) -> Result<Line, String> {
    let (host, port) = match path.rsplit_once(':') {
        // A bare IPv6 address has colons of its own.
        Some((host, port)) if !host.contains(':') || host.ends_with(']') => {
            let odd = || {
                tr!(
                    "invalid port {port}; use 1 to 65535",
                    port = format!("{port:?}")
                )
            };
            let port = port.parse().ok().filter(|port| *port != 0);
            (host, port.ok_or_else(odd)?)
        }
        _ => {
            let missing = || tr!("expected the serial server's port after the host, such as :4001");
            (path, default_port.ok_or_else(missing)?)
        }
    };
    let host = host.trim_start_matches('[').trim_end_matches(']');
    let is_host = |c: char| c.is_ascii_alphanumeric() || ".-_:%".contains(c);
    if host.is_empty() || !host.chars().all(is_host) {
        return Err(tr!(
            "invalid host name or IP address {host}",
            host = format!("{host:?}")
        ));
    }
    Ok(Line::Tcp {
        host: host.to_owned(),
        port,
    })
}

fn unit_number(number: &str) -> Result<u8, String> {
    let unit = number.parse().ok().filter(|unit| *unit <= 247);
    unit.ok_or_else(|| {
        tr!(
            "invalid Modbus unit ID {number}; use 0 to 247",
            number = format!("{number:?}")
        )
    })
}

/// Digits of a DL/T 645 meter's address.
pub(crate) const METER_DIGITS: usize = 12;

pub(crate) fn meter_number(number: &str) -> Result<String, String> {
    let is_number = number.len() == METER_DIGITS && number.bytes().all(|b| b.is_ascii_digit());
    if is_number {
        Ok(number.to_owned())
    } else {
        Err(tr!(
            "invalid meter address {number}; use {METER_DIGITS} digits with leading zeros, or \
             omit it if this is the only meter on the bus",
            number = format!("{number:?}"),
            METER_DIGITS
        ))
    }
}

fn parse_options(text: &str) -> Result<Options, String> {
    let mut options = Options::default();
    for part in text.split('&').filter(|part| !part.is_empty()) {
        let (name, value) = part.split_once('=').unwrap_or((part, ""));
        let odd = || {
            tr!(
                "invalid value {value} for {name}",
                value = format!("{value:?}"),
                name
            )
        };
        let number = || {
            value
                .parse::<u32>()
                .ok()
                .filter(|number| *number <= 600_000)
        };
        let time = || {
            let milliseconds = number().map(u64::from).map(Duration::from_millis);
            milliseconds.ok_or_else(odd)
        };
        match name {
            "baud" => options.baud = Some(number().filter(|baud| *baud >= 300).ok_or_else(odd)?),
            "parity" => {
                options.parity = Some(match value {
                    "none" => Parity::None,
                    "odd" => Parity::Odd,
                    "even" => Parity::Even,
                    _ => return Err(tr!("{}; use none, odd or even", odd())),
                });
            }
            "stop" => {
                options.two_stop_bits = match value {
                    "1" => false,
                    "2" => true,
                    _ => return Err(format!("{}; use 1 or 2", odd())),
                }
            }
            "timeout_ms" => options.timeout = Some(time()?),
            "pause_ms" => options.pause = Some(time()?),
            "settle_ms" => options.settle = Some(time()?),
            "tries" => {
                let tries = number().filter(|tries| (1..=10).contains(tries));
                options.tries = Some(tries.ok_or_else(odd)?);
            }
            "zone" => options.zone_s = Some(zone(value).ok_or_else(odd)?),
            "user" => options.user = Some(value.to_owned()),
            "password_file" => options.password_file = Some(value.to_owned()),
            "ca_file" => options.ca_file = Some(value.to_owned()),
            "serial" => options.serial = Some(value.to_owned()),
            "counts" => options.counts = Some(value.parse().map_err(|_| odd())?),
            _ => {
                return Err(tr!(
                    "unknown option {name}; use baud, parity, stop, timeout_ms, pause_ms, \
                     settle_ms, tries or zone (for MQTT: user, password_file, ca_file, counts or \
                     serial)",
                    name = format!("{name:?}")
                ));
            }
        }
    }
    Ok(options)
}

/// Parses a UTC offset such as `+08:00` into seconds.
fn zone(text: &str) -> Option<i64> {
    let (sign, rest) = match text.split_at_checked(1)? {
        ("+", rest) => (1, rest),
        ("-", rest) => (-1, rest),
        _ => return None,
    };
    let (hours, minutes) = rest.split_once(':')?;
    let number = |text: &str, most: i64| {
        let is_number = text.len() == 2 && text.bytes().all(|byte| byte.is_ascii_digit());
        let number = text.parse::<i64>().ok()?;
        (is_number && number <= most).then_some(number)
    };
    Some(sign * (number(hours, 14)? * 3600 + number(minutes, 59)? * 60))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn place(at: &str) -> ParsedAddress {
        DeviceAddress::new(at).place().unwrap()
    }

    #[test]
    fn documented_address_forms_are_parsed() {
        let device = place("tcp://10.0.0.7:502/1");
        let host = "10.0.0.7".to_owned();
        let port = 502;
        assert_eq!(device.line, Line::Tcp { host, port });
        assert_eq!(
            (device.speech, device.unit),
            (WireProtocol::ModbusTcp, Some(1))
        );
        assert_eq!(
            place("tcp://10.0.0.7"),
            ParsedAddress {
                at: "tcp://10.0.0.7".into(),
                unit: None,
                ..device
            }
        );

        let device = place("rtu:///dev/ttyUSB0?baud=9600&parity=even/3");
        let path = "/dev/ttyUSB0".to_owned();
        assert_eq!(device.line, Line::Serial { path });
        assert_eq!(device.unit, Some(3));
        assert_eq!(device.options.baud, Some(9600));
        assert_eq!(device.options.parity, Some(Parity::Even));
        let other = place("rtu:///dev/ttyUSB0/3?baud=9600&parity=even");
        assert_eq!(
            (other.line, other.unit, other.options),
            (device.line, device.unit, device.options)
        );

        let device = place("dlt645+tcp://10.0.0.8:8899/123456789012");
        assert_eq!(device.meter.as_deref(), Some("123456789012"));
        let device = place("dlt645:///dev/pts/4?zone=-03:30");
        assert_eq!((device.meter, device.options.zone_s), (None, Some(-12_600)));
        let device = place("mqtt://10.0.0.9/tele/hall 3/SENSOR?user=a&counts=generation");
        let host = "10.0.0.9".to_owned();
        let port = 1883;
        assert_eq!(device.line, Line::Tcp { host, port });
        assert_eq!(device.topic.as_deref(), Some("tele/hall 3/SENSOR"));
        assert_eq!(device.options.counts, Some(Direction::Generation));
        let host = "fe80::1%eth0".to_owned();
        let port = 502;
        assert_eq!(
            place("tcp://[fe80::1%eth0]:502/1").line,
            Line::Tcp { host, port }
        );
    }

    #[test]
    fn invalid_address_error_shows_the_expected_form() {
        let cases = [
            ("10.0.0.7", "tcp://HOST"),
            ("http://10.0.0.7", "tcp://HOST"),
            ("tcp://10.0.0.7:0/1", "1 to 65535"),
            ("tcp://10.0.0.7/300", "0 to 247"),
            ("tcp:///1", "host"),
            ("rtu+tcp://10.0.0.7/1", "serial server's port"),
            ("rtu://ttyUSB0/1", "full path"),
            ("dlt645+tcp://10.0.0.8:8899/12345", "leading zeros"),
            ("rtu:///dev/ttyUSB0?parity=some/1", "even"),
            ("tcp://10.0.0.7/1?speed=9", "timeout_ms"),
            ("mqtt://10.0.0.9", "expected a topic"),
            ("mqtt://10.0.0.9/tele/#", "topic"),
        ];
        for (at, advice) in cases {
            let error = DeviceAddress::new(at).check().unwrap_err().to_string();
            assert!(error.contains(advice), "{at}: {error}");
        }
    }
}
