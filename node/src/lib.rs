//! A building's node: network, storage, API and clock around one replica.
//!
//! # Layout
//! - [`daemon`]: the process, which `wattled` and the testnet run
//! - [`config`], [`setup`]: what a node is started with, and what stands before its first start
//! - [`event_loop`]: the one thread that owns the replica, the store and the history
//! - [`storage`]: what a node must never lose, [`history`]: what never changes (C2SP tile files),
//!   [`snapshots`]: what lets the log be short
//! - [`evidence`]: what was signed twice, as files that convince others
//! - [`network`]: bytes between nodes (libp2p)
//! - [`api`]: HTTP, [`index`]: where in the log a participant finds his own
//! - [`tls`]: the API's certificate; [`sessions`]: browsers that were let in
//! - [`scrub`]: finds and repairs history files that the disk has changed
//! - [`witnesses`]: asks witnesses to cosign; `recorder`: signs what the node finds out by itself,
//!   which is evidence, and for `following` checkpoints of other logs
//! - [`watch`]: what the operator is told; [`notices`]: what gateways say of their meters
//! - [`webhooks`]: delivers alerts to chat groups and other systems
//! - [`clock`]: park time; `safeguards`: wrong clocks and lost data; `watchdog`: hanging disks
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
//! It decides nothing: what is true is the ledger's, and what a node says and when is the
//! replica's. It holds no tenant's key, and it signs no certificate: the command line does.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod api;
pub mod config;
pub mod daemon;
pub mod event_loop;
pub mod evidence;
pub mod history;
pub mod index;
pub mod network;
#[doc(hidden)]
pub mod ports;
pub mod restore;
pub mod scrub;
pub mod sessions;
pub mod setup;
pub mod snapshots;
pub mod storage;
pub mod tls;
mod upload_parser;
pub mod watch;
pub mod webhooks;
pub mod witnesses;

mod folder;
mod following;
mod lock_states;
mod memory;
pub mod notices;
mod recorder;
mod safeguards;
mod watchdog;

pub use wattle_client::clock;
