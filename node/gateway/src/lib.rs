//! Reads a building's meters and inverters every 15 minutes, signs the readings and submits them to
//! the park.
//!
//! # Layout
//! - [`config`]: what `gateway.toml` says
//! - [`counter`]: selects the register for each interval boundary
//! - [`meter`]: a meter's key and state, and all validation before signing
//! - `clock`: agreement with the park's time; `power`: power against energy counters
//! - `reader`: one scheduler per bus, and MQTT subscriptions
//! - [`battery`]: battery control for other programs; `control`: its socket
//! - `desk`: signs registers and talks to the park
//! - `board`: current problems; `notice`: reports them to the nodes
//! - [`health`]: status and metrics over HTTP
//! - [`gateway`]: starts and stops all of the above
//! - [`program`]: the command line; `add`, `registrar`, `migrate`, `files` and `printed` serve it
//!
//! # What this crate does not do
//! It applies no market rules, keeps no ledger, and writes only requested battery commands to
//! devices. It runs as a separate process, so that a malformed frame can never crash a node.
#![cfg_attr(test, allow(clippy::unwrap_used))]

mod add;
pub mod battery;
pub(crate) mod board;
mod clock;
pub mod config;
mod control;
pub mod counter;
pub(crate) mod desk;
mod device_output;
mod files;
pub mod gateway;
pub mod health;
pub mod meter;
mod migrate;
mod nodes;
mod notice;
mod power;
pub mod program;
pub(crate) mod reader;
mod registrar;
