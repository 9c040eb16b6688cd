//! Simulated devices, which respond on a local socket and can reproduce the quirks of real ones.
//!
//! ```
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! use wattle_devices::simulated::{Quirks, Simulated};
//! use wattle_devices::{Device, Direction, Register, Snapshot};
//! use wattle_market::units::WattHours;
//!
//! let inverter = Simulated::profile("huawei-sun2000", Quirks::default(), || {
//!     let mut snapshot = Snapshot::default();
//!     let total = Register::new(Direction::Generation, WattHours(123_456_780));
//!     snapshot.registers.push(total);
//!     snapshot
//! })
//! .await?;
//! let snapshot = Device::open(&inverter.address()).await?.read().await?;
//! assert_eq!(snapshot.registers[0].energy, WattHours(123_456_780));
//! # Ok(())
//! # }
//! ```

mod dlt645;
mod modbus;
mod register_bank;

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};

use crate::address::{DeviceAddress, meter_number};
use crate::dlt645::number_bytes;
use crate::error::DeviceError;
pub use crate::mqtt::published;
use crate::profile::Profiles;
use crate::snapshot::{Direction, Snapshot};
use register_bank::{RegisterBank, RegisterMap};

/// Supplies a simulated device's values. It is called for each request.
pub(crate) type SnapshotSource = Arc<dyn Fn() -> Snapshot + Send + Sync>;

/// Quirks of real devices, all off by default.
#[derive(Debug, Clone, Default)]
pub struct Quirks {
    /// The local port to listen on, or 0 for any free one.
    pub port: u16,
    /// Requests that come sooner than this after a connection are lost.
    pub settles: Duration,
    /// Requests that come sooner than this after an answer are lost.
    pub pause: Duration,
    /// The first request of each connection is lost.
    pub swallows_first: bool,
    /// A second concurrent client is disconnected.
    pub one_client: bool,
    /// Every nth request gets a *busy* response. 0 disables this.
    pub busy_every: u64,
    /// Every nth response has one corrupted byte, at a varying position. 0 disables this.
    pub damages_every: u64,
    /// Every nth request breaks the connection. 0 disables this.
    pub breaks_every: u64,
    /// The first answer of each connection comes this much later.
    pub first_late: Duration,
    /// The delay before each Modbus response.
    pub slow: Duration,
    /// The SunSpec model list has no end marker, as on some SMA devices.
    pub no_end: bool,
    /// It speaks Modbus RTU, as behind a serial server.
    pub rtu: bool,
    /// Writes to this register are acknowledged but have no effect.
    pub ignores: Option<u16>,
    /// Before its first response on a connection, a frame of another unit arrives.
    pub stray_first: bool,
    /// A DL/T 645 line echoes each request before the response, as some adapters do.
    pub echoes: bool,
    /// A DL/T 645 meter splits its responses into several frames.
    pub splits: bool,
}

/// What the tasks of one simulated device share.
pub(crate) struct SharedState {
    pub(crate) quirks: Quirks,
    pub(crate) shown: SnapshotSource,
    pub(crate) requests: AtomicU64,
    pub(crate) clients: AtomicU64,
    pub(crate) is_asleep: AtomicBool,
    /// What was written into its registers.
    written: Mutex<WrittenRegisters>,
}

/// A device that answers on a port of this machine until it is dropped.
pub struct Simulated {
    socket: SocketAddr,
    scheme: &'static str,
    number: String,
    common: Arc<SharedState>,
    /// The registers of a Modbus device.
    shape: Option<Arc<Mutex<RegisterMap>>>,
    task: JoinHandle<()>,
}

impl Drop for Simulated {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Simulated {
    /// A Modbus device with the registers of a profile.
    ///
    /// # Errors
    /// If there is no such profile, or the port cannot be bound.
    pub async fn profile(
        name: &str,
        quirks: Quirks,
        shown: impl Fn() -> Snapshot + Send + Sync + 'static,
    ) -> Result<Simulated, DeviceError> {
        let profiles = Profiles::embedded()?;
        let profile = profiles.find(name)?;
        let variant = profiles.find(&format!("{name}+pv-input")).ok();
        let solar = variant.and_then(|mut one| one.layout.register.remove(&Direction::Generation));
        let unit = profile.head.unit;
        Simulated::modbus(
            RegisterMap::Profile(Box::new(profile), solar),
            unit,
            quirks,
            shown,
        )
        .await
    }

    /// A SunSpec device with some models: 101 to 103 and 111 to 113 are inverters, 201 to 204 and
    /// 211 to 214 are meters, 701 is both, 122 is the grid state, and 124 is a battery of 20 kW.
    ///
    /// # Errors
    /// If a model is unknown, or the port cannot be bound.
    pub async fn sunspec(
        models: &[u16],
        quirks: Quirks,
        shown: impl Fn() -> Snapshot + Send + Sync + 'static,
    ) -> Result<Simulated, DeviceError> {
        let shape = RegisterMap::sunspec(models, quirks.no_end)?;
        Simulated::modbus(shape, 1, quirks, shown).await
    }

    /// A Modbus device with exactly these blocks of registers, each given with its first address.
    ///
    /// # Errors
    /// If the port cannot be bound.
    pub async fn registers(
        unit: u8,
        runs: &[(u16, &[u16])],
        quirks: Quirks,
    ) -> Result<Simulated, DeviceError> {
        let shape = RegisterMap::registers(runs);
        Simulated::modbus(shape, unit, quirks, Snapshot::default).await
    }

    async fn modbus(
        shape: RegisterMap,
        unit: u8,
        quirks: Quirks,
        shown: impl Fn() -> Snapshot + Send + Sync + 'static,
    ) -> Result<Simulated, DeviceError> {
        let scheme = if quirks.rtu { "rtu+tcp" } else { "tcp" };
        let common = SharedState::new(quirks, Arc::new(shown));
        let (listener, socket) = listen(common.quirks.port).await?;
        let shape = Arc::new(Mutex::new(shape));
        let serving = modbus::serve(listener, common.clone(), shape.clone(), unit);
        Ok(Simulated {
            socket,
            scheme,
            number: unit.to_string(),
            common,
            shape: Some(shape),
            task: tokio::spawn(serving),
        })
    }

    /// A DL/T 645-2007 meter with an address of twelve digits. It freezes its totals each day.
    ///
    /// # Errors
    /// If the address does not have twelve digits, or the port cannot be bound.
    pub async fn dlt645(
        number: &str,
        quirks: Quirks,
        shown: impl Fn() -> Snapshot + Send + Sync + 'static,
    ) -> Result<Simulated, DeviceError> {
        let number = meter_number(number).map_err(|reason| DeviceError::address(number, reason))?;
        let common = SharedState::new(quirks, Arc::new(shown));
        let (listener, socket) = listen(common.quirks.port).await?;
        let serving = dlt645::serve(listener, common.clone(), number_bytes(&number));
        Ok(Simulated {
            socket,
            scheme: "dlt645+tcp",
            number,
            common,
            shape: None,
            task: tokio::spawn(serving),
        })
    }

    /// Where the device is, without its profile.
    #[must_use]
    pub fn address(&self) -> DeviceAddress {
        let Simulated {
            socket,
            scheme,
            number,
            ..
        } = self;
        DeviceAddress::new(&format!("{scheme}://{socket}/{number}"))
    }

    /// Its socket.
    #[must_use]
    pub fn socket(&self) -> SocketAddr {
        self.socket
    }

    /// How many requests have come so far.
    #[must_use]
    pub fn requests(&self) -> u64 {
        self.common.requests.load(Ordering::SeqCst)
    }

    /// The values last written to these registers, or `None` unless all of them were written.
    #[must_use]
    pub fn written(&self, first: u16, count: u16) -> Option<Vec<u16>> {
        self.writes().words(first, count)
    }

    /// A handle for observing past and future register writes.
    #[must_use]
    pub fn writes(&self) -> Writes {
        Writes(self.common.clone())
    }

    /// Simulates replacing the device with a SunSpec device that has other models.
    ///
    /// # Errors
    /// If one of the models is not known.
    pub fn replace(&self, models: &[u16]) -> Result<(), DeviceError> {
        let other = RegisterMap::sunspec(models, self.common.quirks.no_end)?;
        if let Some(shape) = &self.shape {
            *shape.lock().unwrap_or_else(PoisonError::into_inner) = other;
        }
        Ok(())
    }

    /// Puts the device to sleep, so that it drops all connections, or wakes it.
    pub fn sleep(&self, is_asleep: bool) {
        self.common.is_asleep.store(is_asleep, Ordering::SeqCst);
    }
}

/// What was written into the registers of a simulated device.
#[derive(Clone)]
pub struct Writes(Arc<SharedState>);

impl Writes {
    /// Some registers, if all of them were written.
    #[must_use]
    pub fn words(&self, first: u16, count: u16) -> Option<Vec<u16>> {
        self.0.written().bank.read(first, count)
    }

    /// The time since the last write.
    #[must_use]
    pub fn rest(&self) -> Duration {
        let last = self.0.written().last;
        last.map_or(Duration::MAX, |last| last.elapsed())
    }
}

/// Registers that were written, and when the last one was.
#[derive(Default)]
pub(crate) struct WrittenRegisters {
    pub(crate) bank: RegisterBank,
    pub(crate) last: Option<Instant>,
}

/// The faults injected into one request.
pub(crate) struct RequestFaults {
    pub(crate) is_busy: bool,
    /// The seed for corrupting the response, if it is to be corrupted.
    damage: Option<u64>,
    /// The connection ends.
    pub(crate) breaks: bool,
}

impl RequestFaults {
    /// Applies any corruption to a response.
    pub(crate) fn maybe_corrupt(&self, mut bytes: Vec<u8>) -> Vec<u8> {
        if let Some(number) = self.damage {
            // Any hash that can hit every byte position will do.
            let mixed = number.wrapping_mul(0x9E37_79B9_7F4A_7C15);
            let place = (mixed >> 32) as usize % bytes.len();
            bytes[place] ^= (mixed >> 24) as u8 | 1;
        }
        bytes
    }
}

impl SharedState {
    pub(crate) fn written(&self) -> MutexGuard<'_, WrittenRegisters> {
        self.written.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn next_request_faults(&self) -> RequestFaults {
        let number = self.requests.fetch_add(1, Ordering::SeqCst) + 1;
        let is_number = |every: u64| every > 0 && number.is_multiple_of(every);
        let is_asleep = self.is_asleep.load(Ordering::SeqCst);
        RequestFaults {
            is_busy: is_number(self.quirks.busy_every),
            damage: is_number(self.quirks.damages_every).then_some(number),
            breaks: is_asleep || is_number(self.quirks.breaks_every),
        }
    }

    fn new(quirks: Quirks, shown: SnapshotSource) -> Arc<SharedState> {
        Arc::new(SharedState {
            quirks,
            shown,
            requests: AtomicU64::new(0),
            clients: AtomicU64::new(0),
            is_asleep: AtomicBool::new(false),
            written: Mutex::default(),
        })
    }
}

async fn listen(port: u16) -> Result<(TcpListener, SocketAddr), DeviceError> {
    let trouble = |error: io::Error| DeviceError::Unreachable {
        at: format!("local port {port}"),
        reason: error.to_string(),
    };
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))
        .await
        .map_err(trouble)?;
    let socket = listener.local_addr().map_err(trouble)?;
    Ok((listener, socket))
}

/// Serves each client in its own task. Dropping the device closes all connections.
async fn serve_clients<T>(
    listener: TcpListener,
    common: Arc<SharedState>,
    talk: impl Fn(TcpStream, Arc<SharedState>) -> T,
) where
    T: Future<Output = io::Result<()>> + Send + 'static,
{
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => {
                let Ok((stream, _)) = accepted else { return };
                let clients = common.clients.load(Ordering::SeqCst);
                let is_asleep = common.is_asleep.load(Ordering::SeqCst);
                if is_asleep || common.quirks.one_client && clients > 0 {
                    continue;
                }
                common.clients.fetch_add(1, Ordering::SeqCst);
                let talking = talk(stream, common.clone());
                let common = common.clone();
                connections.spawn(async move {
                    // A client's disconnection is not an error.
                    let _gone = talking.await;
                    common.clients.fetch_sub(1, Ordering::SeqCst);
                });
            }
            Some(_) = connections.join_next() => {}
        }
    }
}
