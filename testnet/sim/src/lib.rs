//! A deterministic simulator of a park's replicas.
//!
//! Real replicas, real signatures and a real market run in one thread against a network that
//! delays, loses, duplicates and misdelivers messages, with partitions, clock skew, and crashes
//! between any two outputs. Disks slow down or hang, processes pause, and a node may miss thousands
//! of terms. All randomness comes from the seed, so every failure is reproducible.
//!
//! A run has two phases. In the first, faults are injected and safety must hold. In the second,
//! they end and the park must converge, in some seeds while a minority stays down.
//!
//! Even seeds run the default park of `wattle-defaults`, plus random further rule sets. Every fifth
//! seed, if its park has final settlement, skips ahead to it and crashes nodes as the month closes.
//!
//! # Layout
//!
//! * [`simulation`]: the event loop and the simulated nodes
//! * [`options`]: a run's parameters · [`random`]: seeded streams
//! * [`rules`]: the rule sets of a seed
//! * [`kind`]: the actions that must be generated · [`coverage`]: what the ledger accepted
//! * [`network`] · [`disk`] · [`park`] · [`workload`]
//! * `recall`: each signature is checked once, however many nodes ask
//! * `checkers`: the rules, one file each · [`failure`] · [`digest`]
//! * [`args`]: the command line of `wattle-sim`
//!
//! ```
//! use wattle_sim::options::Options;
//! use wattle_sim::simulation::run;
//!
//! let options = Options::draw(1, Some(1), Some(60));
//! assert_eq!(run(&options, None), run(&options, None));
//! ```
//!
//! # What this crate does not do
//!
//! It does not run the node's own I/O (sockets, files): crashes of real processes are the
//! testnet's, and torn writes those of the node's tests. Writes here are whole or absent.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod args;
pub(crate) mod checkers;
pub mod coverage;
pub mod digest;
pub mod disk;
pub mod failure;
pub mod kind;
pub mod network;
pub mod options;
pub mod park;
pub mod random;
pub(crate) mod recall;
pub mod rules;
pub mod simulation;
mod thin_link;
pub mod workload;
