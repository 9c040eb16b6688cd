//! Measurements of the market's rules: continuous matching, the call auction, the joint auction,
//! settlement, the state root, the replay of a node's own log; of files of readings, of a
//! reading's way into the log, of a gateway, and of the battery's agent.
//!
//! Whatever is measured is measured beside something else in the same run, because only ratios
//! mean anything on a machine that others use too. `docs/reference/benchmarks.md` has the commands
//! and what they gave.

pub mod agent;
pub mod auction;
pub mod engine;
pub mod files;
mod floor;
pub mod gateway;
pub mod joint;
pub mod measured;
pub mod mix;
mod naive;
pub mod reading;
pub mod replay;
pub mod root;
pub mod settlement;
pub(crate) mod size;
pub(crate) mod traded;
pub mod workload;

pub use floor::FloorError;
