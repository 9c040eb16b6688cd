//! The formats of a park's log and its entries.
//!
//! A verifier, gateway or witness needs only this package. It defines how every value is encoded,
//! signed and hashed, and how leaves form a C2SP transparency log. Their effects are defined by the
//! state machine (`wattle-state`).
//!
//! # Layout
//!
//! * what is signed: [`genesis`] · [`event`] · [`batch`] · [`change`] · [`receipt`]
//! * compatibility between releases: [`edition`]
//! * log entries: [`entry`] · [`derived`]
//! * shared types: [`registration`] · [`nodes`] · [`certificate`] · [`billing`] · [`rejection`] ·
//!   [`limits`] · [`browser`] · [`identifier`] · [`record`]
//! * the log: [`log`] (tree, tiles, proofs, signed notes, checkpoints, cosignatures, policy)
//! * files for others: [`export`] · [`view`] · [`evidence`]
//! * log readers: [`books`] · [`holders`]
//! * primitives: [`codec`] · [`hash`] · [`keys`] · [`hex`]
//!
//! ```
//! use wattle_formats::keys::SigningKey;
//!
//! let key = SigningKey::from_seed(&[7; 32]);
//! let signature = key.sign(b"12 kWh");
//! assert!(key.public().verify(b"12 kWh", &signature).is_ok());
//! assert!(key.public().verify(b"13 kWh", &signature).is_err());
//! ```
//!
//! # What this crate does not do
//!
//! It decides nothing: whether an event is accepted, and what it leads to, follows from the state.
//! It has no clock, no random numbers and no network, and opens no file.
#![cfg_attr(test, allow(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod admission;
pub mod batch;
pub mod bill;
pub mod billing;
pub mod books;
pub mod browser;
pub mod certificate;
pub mod change;
pub mod codec;
pub mod derived;
pub mod edition;
pub mod entry;
pub mod event;
pub mod evidence;
pub mod export;
pub mod genesis;
pub mod hash;
pub mod hex;
pub mod holders;
pub mod identifier;
pub mod keys;
pub mod lease;
pub mod limits;
pub mod log;
pub mod metering;
pub mod nodes;
pub mod receipt;
pub mod record;
pub mod recovery;
pub mod registration;
pub mod rejection;
pub mod saved_text;
pub mod spot;
pub mod supply;
pub mod trace;
pub mod view;
pub mod yearly;
