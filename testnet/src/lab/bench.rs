//! Benchmarks of continuous matching, the call and day-ahead auctions, settlement, the state root,
//! local replay, meter file parsing, reading latency, a gateway and the battery agent.
//!
//! Results are compared with a baseline from the same run, because only ratios are meaningful on a
//! shared machine. `docs/reference/benchmarks.md` has the commands and results.

pub mod agent;
pub mod auction;
pub mod engine;
pub mod files;
mod floor;
pub mod gateway;
pub mod joint;
pub mod measured;
pub mod mix;
pub mod reading;
pub mod replay;
pub mod root;
pub mod settlement;
pub(crate) mod size;
pub(crate) mod traded;
pub mod workload;

pub use floor::FloorError;
