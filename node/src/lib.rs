//! A building's node: the network, storage, HTTP API and clock around one replica.
//!
//! # Layout
//! - [`daemon`]: the process, which `wattled` and the testnet run
//! - [`config`], [`setup`]: the configuration file, and key generation before the first start
//! - `event_loop`: the one thread that owns the replica, the store and the history
//! - [`storage`]: the write-ahead log; [`history`]: the immutable leaves (C2SP tile files);
//!   [`snapshots`]: saved states that allow the Raft log to be compacted
//! - [`evidence`]: self-contained proofs of double-signing
//! - [`network`]: transport between nodes (libp2p)
//! - [`api`]: HTTP; [`index`]: leaf positions by participant, interval, time and hash
//! - [`tls`]: the API's certificate; `sessions`: browser sessions
//! - `scrub`: finds and repairs corrupt history files
//! - [`witnesses`]: asks witnesses to cosign; `recorder`: submits the node's own events, which are
//!   evidence and the checkpoints of followed logs (`following`)
//! - [`watch`]: operator log messages; `notices`: meter fault notices from gateways
//! - [`webhooks`]: delivers alerts to chat groups and other systems
//! - [`clock`]: park time; `safeguards`: wrong clocks and lost data; `watchdog`: hanging disks
//! - `clones`: stops one of two processes that run with the same keys
//! - `panics`: a bug in a reader costs one request, and any other stops the node
//!
//! # Example
//! ```
//! use wattle_formats::registration::NodeId;
//! use wattle_market::point::BuildingId;
//! use wattle_node::setup::create_node_keys;
//!
//! let folder = tempfile::tempdir()?;
//! // Each building makes its own keys; the registrar puts the records into the genesis.
//! let record = create_node_keys(folder.path(), NodeId(1), BuildingId(1), None)?;
//! assert_eq!(record.id, NodeId(1));
//! assert!(folder.path().join("keys/transport.pem").exists());
//! // Keys that exist are never overwritten.
//! assert!(create_node_keys(folder.path(), NodeId(1), BuildingId(1), None).is_err());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # What this crate does not do
//! It contains no ledger rules or consensus logic, which belong to the ledger and the replica. It
//! holds no tenant's key, and TLS certificates are signed by the CLI.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod api;
pub mod config;
pub mod daemon;
pub(crate) mod event_loop;
pub mod evidence;
pub mod history;
pub mod index;
pub mod network;
pub mod ports;
pub mod process;
pub mod restore;
pub(crate) mod scrub;
pub(crate) mod sessions;
pub mod setup;
pub mod snapshots;
pub mod storage;
pub mod tls;
mod upload_parser;
pub mod watch;
pub mod webhooks;
pub mod witnesses;

mod clones;
mod folder;
mod following;
mod lock_states;
mod memory;
pub(crate) mod notices;
mod panics;
mod recorder;
mod replacement;
mod safeguards;
mod watchdog;

// The unit tests share the park of the integration tests, which uses this name.
#[cfg(test)]
extern crate self as wattle_node;

pub use wattle_client::clock;
