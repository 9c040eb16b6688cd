//! What people ask of a log that was verified before.
//!
//! Nothing here decides what is true: every figure is the ledger's, or is compared with it. No node
//! links this package.
//!
//! # What this crate does not do
//!
//! It verifies nothing: whoever must not trust an export verifies it first.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod deliveries;
pub mod explain;
pub mod green_trace;
pub mod green_use;
pub mod intervals;
pub mod named;
pub mod opening;
pub mod over_issued;
mod rules_in_force;
pub mod surveillance;
pub mod what_if;
