//! A witness of other parks' logs.
//!
//! It stores the last accepted checkpoint of each log, and cosigns only checkpoints that are
//! consistent with it (C2SP tlog-witness and tlog-cosignature). A checkpoint is persisted before
//! its cosignature is sent, so no crash can make the witness sign a smaller or conflicting head.
//!
//! # Layout
//! - [`config`]: the configuration file, and the policies of the logs
//! - [`store`]: each log's persistent state, locked by one process
//! - [`witness`]: request handling, with the time as an argument
//! - [`server`]: the HTTP routes, with limits on size and time
//! - [`pace`]: rate limiting
//! - [`reload`]: reloads policies at run time
//!
//! # Example
//! ```
//! use wattle_formats::keys::SigningKey;
//! use wattle_formats::log::policy::Policy;
//! use wattle_witness::store::Store;
//! use wattle_witness::witness::Witness;
//!
//! let folder = tempfile::tempdir()?;
//! let store = Store::open(folder.path())?;
//! let key = SigningKey::from_seed(&[7; 32]);
//! let witness = Witness::new("witness.example/w1", key, Vec::new(), store)?;
//! // It knows no log, so it cosigns nothing.
//! assert_eq!(witness.add_checkpoint(b"old 0\n", 1_800_000_000).status, 400);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # What this crate does not do
//! It reads no entries: a witness sees that a log is append-only, but not what it contains. It
//! makes no outgoing requests, and knows nothing of parks beyond their policies. It has no TLS, so
//! it needs a reverse proxy outside a trusted network.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod config;
pub mod pace;
pub mod reload;
pub mod server;
pub mod store;
pub mod witness;
