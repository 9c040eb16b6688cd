//! Verifies a district of parks and publishes its totals.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod archive;
pub mod tables;
