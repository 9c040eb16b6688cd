//! Finds devices: on the hosts of a network, or at a serial port.

use std::collections::VecDeque;
use std::net::Ipv4Addr;
use std::str::FromStr;
use std::time::Duration;

use tokio::task::JoinSet;

use crate::address::{DeviceAddress, MODBUS_PORT};
use crate::device::Device;
use crate::error::DeviceError;
use crate::profile::Profiles;
use crate::snapshot::Snapshot;
use tr::tr;

/// The most hosts probed concurrently.
const CONCURRENT_HOSTS_MAX: usize = 32;
/// The most hosts in one scan.
const HOSTS_MAX: u32 = 1024;
/// The default response timeout. Some inverters are silent for a second after a connection opens.
const DEFAULT_TIMEOUT: Duration = Duration::from_millis(1500);
/// Common factory settings for serial lines.
const SERIAL_DLT645: [&str; 2] = ["baud=2400&parity=even", "baud=9600&parity=even"];
const SERIAL_RTU: [&str; 2] = ["baud=9600&parity=none", "baud=9600&parity=even"];

/// The hosts or port to scan. Nothing else is contacted.
///
/// | text | what is asked |
/// |---|---|
/// | `10.0.0.7`, `meter.local:1502` | one host; port 502 unless another is named |
/// | `10.0.0.0/24`, `10.0.0.10-40` | the hosts of a network or a range, at most 1024 |
/// | `/dev/ttyUSB0` | a serial port, with the usual settings |
/// | `tcp://10.0.0.7:502/3` | one device at its address |
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScanTarget {
    kind: TargetKind,
    /// The Modbus unit IDs to probe.
    units: Vec<u8>,
    patience: Duration,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum TargetKind {
    Hosts { hosts: Vec<String>, port: u16 },
    Serial(String),
    Device(String),
}

/// A device that answered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DiscoveredDevice {
    /// Its address, which has no profile if the device could not be identified.
    pub address: DeviceAddress,
    /// Its values, if it was identified.
    pub snapshot: Option<Snapshot>,
}

impl FromStr for ScanTarget {
    type Err = DeviceError;

    fn from_str(text: &str) -> Result<ScanTarget, DeviceError> {
        let kind = parse(text).map_err(|reason| DeviceError::address(text, reason))?;
        // Huawei's plant and building controllers respond as unit 0.
        let units = match kind {
            TargetKind::Serial(_) => (1..=3).collect(),
            TargetKind::Hosts { .. } | TargetKind::Device(_) => vec![1, 0],
        };
        let patience = DEFAULT_TIMEOUT;
        Ok(ScanTarget {
            kind,
            units,
            patience,
        })
    }
}

impl ScanTarget {
    /// Sets the Modbus unit IDs to probe. The default is 1 and 0 on a network, and 1 to 3 on a
    /// serial line.
    #[must_use]
    pub fn with_units(mut self, units: impl IntoIterator<Item = u8>) -> ScanTarget {
        self.units = units.into_iter().collect();
        self
    }

    /// Sets the response timeout. The default is 1.5 seconds.
    #[must_use]
    pub fn with_patience(mut self, patience: Duration) -> ScanTarget {
        self.patience = patience;
        self
    }
}

fn parse(text: &str) -> Result<TargetKind, String> {
    if text.contains("://") {
        DeviceAddress::new(text)
            .check()
            .map_err(|error| error.to_string())?;
        return Ok(TargetKind::Device(text.to_owned()));
    }
    if text.starts_with('/') {
        return Ok(TargetKind::Serial(text.to_owned()));
    }
    let (range, port) = match text.rsplit_once(':') {
        Some((range, port)) if !range.contains(':') || range.ends_with(']') => {
            let port = port.parse().ok().filter(|port| *port != 0);
            (
                range,
                port.ok_or_else(|| tr!("the port must be 1 to 65535"))?,
            )
        }
        _ => (text, MODBUS_PORT),
    };
    let hosts =
        match range.split_once(['/', '-']) {
            Some((first, end)) if first.parse::<Ipv4Addr>().is_ok() => {
                let first = first.parse().map_err(|_| tr!("invalid start address"))?;
                range_hosts(first, end, range.contains('/'))?
            }
            _ => {
                let device = format!("tcp://{range}:{port}");
                DeviceAddress::new(&device).check().map_err(|_| {
                tr!("expected a host, a network (10.0.0.0/24), a range (10.0.0.10-40) or a serial \
                 port (/dev/ttyUSB0)")
            })?;
                vec![range.to_owned()]
            }
        };
    Ok(TargetKind::Hosts { hosts, port })
}

/// The hosts of `first/bits` or `first-last`.
fn range_hosts(first: Ipv4Addr, end: &str, is_network: bool) -> Result<Vec<String>, String> {
    let number = u32::from(first);
    let (start, last) = if is_network {
        let bits = end.parse::<u32>().ok().filter(|bits| *bits <= 32);
        let bits =
            bits.ok_or_else(|| tr!("the prefix length must be 0 to 32, as in 10.0.0.0/24"))?;
        let size = 1_u64 << (32 - bits);
        let start = u64::from(number) / size * size;
        // The first and last address of a network are no hosts.
        let edge = u64::from(size > 2);
        (start + edge, start + size - 1 - edge)
    } else {
        let last = match end.parse::<u8>() {
            Ok(last) => number & !0xFF | u32::from(last),
            Err(_) => end
                .parse::<Ipv4Addr>()
                .map_err(|_| tr!("invalid end of range"))?
                .into(),
        };
        (u64::from(number), u64::from(last))
    };
    if start > last {
        return Err(tr!("the range ends before it begins"));
    }
    if last - start >= u64::from(HOSTS_MAX) {
        return Err(tr!(
            "the range has more than {HOSTS_MAX} hosts; use a smaller range",
            HOSTS_MAX
        ));
    }
    // Both ends are addresses of 32 bits.
    let hosts = (start..=last).filter_map(|host| u32::try_from(host).ok());
    Ok(hosts.map(|host| Ipv4Addr::from(host).to_string()).collect())
}

/// Probes `target`, at most 32 hosts at once, and reports each device as soon as its host is done.
/// Returns the number of devices found.
///
/// A port other than 502 may belong to a serial server, so it is probed with Modbus TCP, DL/T 645
/// and Modbus RTU. Nothing is written to any device.
///
/// # Errors
/// If a serial port or a single device address cannot be opened. An unreachable host is not an
/// error.
pub async fn scan(
    target: &ScanTarget,
    mut on_found: impl FnMut(DiscoveredDevice),
) -> Result<usize, DeviceError> {
    let mut count = 0;
    let mut tell = |discovered: Vec<DiscoveredDevice>| {
        count += discovered.len();
        discovered.into_iter().for_each(&mut on_found);
    };
    let prober = Prober {
        profiles: Profiles::embedded()?,
        patience: target.patience,
    };
    match &target.kind {
        TargetKind::Device(at) => {
            let discovered = prober.ask(at, "").await?;
            tell(discovered.into_iter().collect());
        }
        TargetKind::Serial(path) => tell(prober.serial(path, &target.units).await?),
        TargetKind::Hosts { hosts, port } => {
            let mut waiting: VecDeque<String> = hosts.iter().cloned().collect();
            let mut asked = JoinSet::new();
            loop {
                while asked.len() < CONCURRENT_HOSTS_MAX
                    && let Some(host) = waiting.pop_front()
                {
                    let prober = prober.clone();
                    let units = target.units.clone();
                    let port = *port;
                    asked.spawn(async move { prober.host(&host, port, &units).await });
                }
                match asked.join_next().await {
                    // A failed task counts as a host without devices.
                    Some(discovered) => tell(discovered.unwrap_or_default()),
                    None => break,
                }
            }
        }
    }
    Ok(count)
}

/// Probes addresses one at a time.
#[derive(Clone)]
struct Prober {
    profiles: Profiles,
    patience: Duration,
}

impl Prober {
    /// The devices behind one port of a host.
    async fn host(&self, host: &str, port: u16, units: &[u8]) -> Vec<DiscoveredDevice> {
        let mut speeches = vec!["tcp"];
        if port != MODBUS_PORT {
            speeches.extend(["dlt645+tcp", "rtu+tcp"]);
        }
        let mut all = Vec::new();
        for speech in speeches {
            let places: Vec<String> = match speech {
                "dlt645+tcp" => vec![format!("{speech}://{host}:{port}")],
                _ => units
                    .iter()
                    .map(|unit| format!("{speech}://{host}:{port}/{unit}"))
                    .collect(),
            };
            for at in places {
                match self.ask(&at, "").await {
                    Ok(found) => add(&mut all, found),
                    // The port is unreachable, so other protocols would fail too.
                    Err(_) => return all,
                }
            }
            if !all.is_empty() {
                break;
            }
        }
        all
    }

    /// The devices at a serial port.
    async fn serial(&self, path: &str, units: &[u8]) -> Result<Vec<DiscoveredDevice>, DeviceError> {
        let mut all = Vec::new();
        for settings in SERIAL_DLT645 {
            add(
                &mut all,
                self.ask(&format!("dlt645://{path}"), settings).await?,
            );
        }
        for settings in SERIAL_RTU {
            for unit in units {
                add(
                    &mut all,
                    self.ask(&format!("rtu://{path}/{unit}"), settings).await?,
                );
            }
        }
        Ok(all)
    }

    /// Probes one address. Fails only if the address is invalid or no connection can be made.
    async fn ask(&self, at: &str, settings: &str) -> Result<Option<DiscoveredDevice>, DeviceError> {
        let known = match settings {
            "" => at.to_owned(),
            _ => format!("{at}?{settings}"),
        };
        let mut place = DeviceAddress::new(&known).place()?;
        place.options.timeout = place.options.timeout.or(Some(self.patience));
        place.options.tries = place.options.tries.or(Some(2));
        let opened = Device::open_address(place, None, &self.profiles).await;
        let mut device = match opened {
            Ok(device) => device,
            Err(DeviceError::Unrecognized { .. }) => {
                let address = DeviceAddress::new(&known);
                return Ok(Some(DiscoveredDevice {
                    address,
                    snapshot: None,
                }));
            }
            Err(error @ (DeviceError::Unreachable { .. } | DeviceError::PortDenied { .. })) => {
                return Err(error);
            }
            Err(_) => return Ok(None),
        };
        let snapshot = device.read().await.ok();
        let address = device.address().clone();
        Ok(Some(DiscoveredDevice { address, snapshot }))
    }
}

/// Adds a device, unless it was already found under another unit ID.
fn add(all: &mut Vec<DiscoveredDevice>, discovered: Option<DiscoveredDevice>) {
    let serial = |discovered: &DiscoveredDevice| {
        let identity = discovered
            .snapshot
            .as_ref()
            .map(|snapshot| snapshot.identity.clone());
        identity.filter(|identity| !identity.serial.is_empty())
    };
    if let Some(discovered) = discovered {
        let own = serial(&discovered);
        if own.is_none() || all.iter().all(|other| serial(other) != own) {
            all.push(discovered);
        }
    }
}
