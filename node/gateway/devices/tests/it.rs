//! Drivers against devices that answer on sockets of this machine.

#![allow(clippy::unwrap_used)]

#[path = "../../../tests/it/wording.rs"]
mod wording;

mod battery;
mod dlt645;
mod modbus;
mod mqtt;
mod scan;
mod serial;
