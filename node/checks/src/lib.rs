//! What is wrong, found in what a node answers: the command line tells it, and so do the pages of a
//! node.
//!
//! # Layout
//! - `node`: mistakes that one node can tell of itself and its park, each with what mends it
//! - `fault`: the description and remedy of each fault that the nodes list
//! - `time`: clock steps, and ledger time that is on hold or ahead
//! - `order`: what the ledger would refuse of an order, and what a person would regret
//! - `advice`: how a limit compares with the grid's prices
//! - `price`: what energy costs at a point, and what an order can cost at most
//! - `price_change`: old and new prices, and likely typing errors
//! - `draft`, `energy_balance`: draft bills with flags; `billing`: the remedy for each
//! - `reconciliation`: closed and drafted months, from the books and a state
//! - `participant`: whom a sentence is about
//!
//! # What this package does not do
//! It asks nobody: answers are arguments. It changes nothing, and what it lets pass the ledger may
//! still refuse.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod advice;
pub mod billing;
#[cfg(feature = "draft")]
pub mod draft;
#[cfg(feature = "draft")]
pub mod energy_balance;
pub mod fault;
pub mod node;
pub mod order;
pub mod participant;
pub mod price;
pub mod price_change;
mod problem;
#[cfg(feature = "draft")]
pub mod reconciliation;
pub mod time;

/// Lets this package's texts be translated.
pub fn speaks_here() {
    tr::set_translator!(wattle_words::language::Spoken);
}
