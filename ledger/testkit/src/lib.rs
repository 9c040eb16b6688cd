//! Drives a real ledger in one process: it signs events and batches, steps the clock and exports.
//!
//! [`Driver::found`] gives a park the [`DEFAULT_RULES`]. A test of older rules must ask for them,
//! by passing its own genesis to [`Driver::from_genesis`]. [`reference`](mod@reference) has the
//! market's rules in their most literal form.
//!
//! # What this package does not do
//! It runs no consensus, network or storage, and no program that a park installs depends on it.

pub mod campaign;
mod driver;
mod node;
pub mod property;
pub mod reference;
pub mod shanghai;

pub use driver::{DEFAULT_RULES, Driver, OPERATOR, Seal};
pub use node::Node;
