//! One replica of the park's log, as a pure state machine around Raft.
//!
//! [`Replica::handle`] takes an input and its time, and [`Replica::poll_output`] returns the
//! actions to perform. The replica uses no clock, disk, network or random numbers, so a simulator
//! can run years of faults in minutes and reproduce any run from its seed.
//!
//! # Layout
//!
//! * interface: [`config`] · [`input`] · [`output`] · [`message`] · [`limits`]
//! * [`replica`]: what happens at each input
//! * Raft: `consensus` (driver), `window` (in-memory log), [`election`] (timeouts), `guard`
//!   (message validation)
//! * events: `admission` (validation), `pending` (accepted events), `kept` (receipts of applied
//!   events), `queue` and `batch` (the leader's batching)
//! * members: `membership` (configuration changes) · `programs` (version compatibility)
//! * safeguards: [`time`] (wrong clocks) · [`quarantine`] (lost data)
//! * results: `commit` (applying entries) · [`sealing`] (cosigning checkpoints)
//! * snapshots: [`snapshot`] · `compaction` (scheduling) · `start` (recovery) · `catch_up` (for
//!   nodes that need compacted entries)
//!
//! ```
//! use wattle_replica::input::Input;
//! use wattle_replica::replica::Replica;
//! use wattle_market::interval::Timestamp;
//!
//! /// One turn of a node's loop: outputs are performed in order, each to its end.
//! fn turn(replica: &mut Replica, now: Timestamp, input: Input) -> usize {
//!     replica.handle(now, input);
//!     std::iter::from_fn(|| replica.poll_output()).map(|_performed| ()).count()
//! }
//! ```
//!
//! # What this crate does not do
//!
//! It performs no I/O, trusts peers only as far as Raft's crash-fault model requires, and never
//! transfers its state. The registrar decides membership; this crate applies one change at a time.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod config;
pub mod election;
pub mod input;
pub mod limits;
pub mod message;
pub mod output;
mod position;
pub mod quarantine;
pub mod replica;
pub mod sealing;
pub mod snapshot;
pub mod time;

mod admission;
mod batch;
mod byproducts;
mod catch_up;
mod commit;
mod compaction;
mod consensus;
#[cfg(test)]
mod fixture;
mod guard;
mod kept;
mod membership;
mod outbox;
mod pending;
mod programs;
mod queue;
mod start;
mod window;

pub use byproducts::LockDetector;
pub use config::{Config, NodeKeys, StartError};
pub use input::{ClientId, Input};
pub use output::{Alarm, Durable, Finding, Output, Response};
pub use replica::{Replica, Role};
