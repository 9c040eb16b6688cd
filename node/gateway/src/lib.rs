//! Reads a building's meters and inverters at each quarter of an hour, signs their registers, and
//! has the park record them.
//!
//! ```
//! use wattle_gateway::counter::{Counter, Seen};
//! use wattle_market::interval::DeliveryInterval;
//! use wattle_market::units::WattHours;
//!
//! let interval = DeliveryInterval(1_980_960);
//! let mut counter = Counter::default();
//! let seen = |at, total| Seen { at, total: WattHours(total), wraps_at: None, frozen: None };
//! // Two seconds after its end: close enough to stand for it, once a later sample confirms it.
//! counter.validate(&seen(interval.end().plus_millis(2_000), 1_250), None).unwrap();
//! let later = seen(interval.end().plus_millis(60_000), 1_260);
//! let readings = counter.validate(&later, None).unwrap();
//! assert_eq!((readings[0].interval, readings[0].register), (interval, WattHours(1_250)));
//! ```
//!
//! # Layout
//! - [`config`]: what `gateway.toml` says
//! - [`counter`]: which total stands for the end of an interval
//! - [`meter`]: a meter's key and state, and all validation before signing
//! - `clock`: agreement with the park's time; `power`: power against energy counters
//! - [`reader`]: one scheduler per bus, and MQTT subscriptions
//! - [`battery`]: a battery that other programs steer; `control`: the socket at which they do
//! - [`desk`]: signs registers and talks to the park
//! - [`board`]: what is out of order; `notice`: tells the nodes
//! - [`health`]: the same over HTTP
//! - [`gateway`]: all of it at work
//! - [`program`]: the command line; `add`, `registrar`, `migrate`, `files` and `printed` serve it
//!
//! # What this crate does not do
//! It decides no rule of the park, keeps no log, and writes nothing to any device but what somebody
//! orders for a battery. A gateway is a process of its own, so that an odd frame never ends a node.
#![cfg_attr(test, allow(clippy::unwrap_used))]

mod add;
pub mod battery;
pub mod board;
mod clock;
pub mod config;
mod control;
pub mod counter;
pub mod desk;
mod files;
pub mod gateway;
pub mod health;
pub mod meter;
mod migrate;
mod nodes;
mod notice;
mod power;
mod printed;
pub mod program;
pub mod reader;
mod registrar;
