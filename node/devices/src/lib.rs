//! Reads meters and inverters: their registers, power, clock and names, over Modbus TCP and RTU,
//! over DL/T 645-2007, and over MQTT. Tells a battery what to do for some minutes.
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
//! * [`Device`]: the connection to one device; [`DeviceAddress`]: where it is and how it speaks.
//! * [`Snapshot`]: what a device says at one moment.
//! * [`Profiles`]: files that say which registers of a device mean what. Those of this package
//!   stand in `profiles/`; `docs/guides/integrator/add-a-device.md` says how to write another.
//! * [`scan`]: finds the devices of a network or a serial line.
//! * `simulated`, a feature: devices that answer on a socket, with the habits of real ones.
//!
//! # What this crate does not do
//! It knows no park and no keys, signs nothing and keeps nothing. It writes no register but those
//! that a profile names for its battery. Transformer ratios are the park's business, not the
//! meter's.

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod address;
mod battery;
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
pub use device::Device;
pub use error::DeviceError;
pub use line::Pace;
pub use profile::{Profile, Profiles};
pub use scan::{Found, ScanTarget, scan};
pub use snapshot::{
    Arrival, Basis, BillingRegisters, Direction, Frozen, Identity, Register, Snapshot,
};

/// Translates the messages of this package's errors, which are English by default.
pub fn set_translator(translator: impl tr::Translator + 'static) {
    tr::set_translator!(translator);
}
