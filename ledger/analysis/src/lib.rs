//! Analyses of a verified log: carbon, green energy, surveillance and explanations.
//!
//! Every figure comes from the ledger or is checked against it. Nodes do not link this crate.
//!
//! # What this crate does not do
//!
//! It does not verify exports. Verify an untrusted export first.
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
