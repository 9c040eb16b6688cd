//! Reads the energy registers, power, clock and identity of meters and inverters over Modbus TCP,
//! Modbus RTU, DL/T 645-2007 and MQTT. Also writes temporary battery setpoints.
//!
//! ```no_run
//! # async fn read() -> Result<(), wattle_devices::DeviceError> {
//! use wattle_devices::{Device, DeviceAddress, Direction};
//!
//! let address = DeviceAddress::new("tcp://10.0.0.7:502/1");
//! let mut device = Device::open(&address).await?;
//! let snapshot = device.read().await?;
//! if let Some(register) = snapshot.register(Direction::Generation) {
//!     println!("{} Wh", register.energy.0);
//! }
//! # Ok(())
//! # }
//! ```
//!
//! # Layout
//! * [`Device`]: the connection to one device; [`DeviceAddress`]: its location and protocol.
//! * [`Snapshot`]: a device's values at one time.
//! * [`Profiles`]: register maps. The built-in ones are in `profiles/`, and
//!   `docs/guides/integrator/add-a-device.md` explains how to write another.
//! * [`scan`]: finds the devices on a network or a serial line.
//! * `simulated`, a feature: simulated devices on local sockets, with the quirks of real ones.
//!
//! # What this crate does not do
//! It has no knowledge of parks or keys, and signs and stores nothing. It writes only the battery
//! control registers that a profile lists. Transformer ratios are applied by the park, not here.

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod address;
mod battery;
mod connection;
mod device;
pub mod dlt645;
mod echo;
mod error;
mod layout;
mod line;
mod modbus;
mod mqtt;
mod number;
mod pace;
mod point;
mod profile;
mod record;
mod scan;
#[cfg(any(test, feature = "simulated"))]
pub mod simulated;
mod snapshot;
mod sunspec;
mod topics;

pub use address::DeviceAddress;
pub use battery::{Battery, BatteryOrder, Control};
pub use connection::GridState;
pub use device::Device;
pub use error::DeviceError;
pub use line::Pace;
pub use profile::{Profile, Profiles};
pub use scan::{DiscoveredDevice, ScanTarget, scan};
pub use snapshot::{
    Arrival, Basis, BillingRegisters, Direction, Frozen, Identity, Register, Snapshot,
};

/// Translates the messages of this package's errors, which are English by default.
pub fn set_translator(translator: impl tr::Translator + 'static) {
    tr::set_translator!(translator);
}
