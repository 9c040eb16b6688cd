//! Benchmarks of continuous matching, a park's size, the battery agent and measured sites.
//!
//! Results are compared with a baseline from the same run, because only ratios are meaningful on a
//! shared machine. `docs/reference/benchmarks.md` has the commands and results.

pub mod agent;
pub mod engine;
mod floor;
pub mod measured;
pub mod mix;
pub(crate) mod size;
pub(crate) mod traded;
pub mod workload;

pub use floor::FloorError;
