//! Finds problems in a node's responses, for the command line and the node's web pages to report.
//!
//! # Layout
//! - `node`: problems in one node's status and registry, each with its remedy
//! - `fault`: the description and remedy of each fault that the nodes list
//! - `membership`: what the park's voters and learners need next
//! - `order`: orders that the ledger would reject, or that look like typing errors
//! - `advice`: how a limit compares with the grid's prices
//! - `price`: what energy costs at a point and in the pool, and what an order can cost at most
//! - `price_change`: old and new prices, and likely typing errors
//! - `draft`, `energy_balance`: draft bills with flags; `billing`: the remedy for each
//! - `reconciliation`: closed and drafted months, from the books and a state
//! - `participant`: how messages refer to a participant
//!
//! # What this module does not do
//! It makes no requests: responses are passed as arguments. It changes nothing, and the ledger may
//! still reject an action that passes these checks.

pub mod advice;
pub mod billing;
pub mod draft;
pub mod energy_balance;
pub mod fault;
pub mod membership;
pub mod node;
pub mod order;
pub mod participant;
pub mod price;
pub mod price_change;
mod problem;
pub mod reconciliation;
