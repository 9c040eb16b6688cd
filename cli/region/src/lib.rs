//! Verifies a district of parks and publishes its totals.
//!
//! # Layout
//! * [`roster`] lists the parks, and [`store`] keeps their files in a directory or in S3.
//! * [`sync`] verifies one park's new entries, updates its [`manifest`] and derives its [`status`].
//! * [`collect`] reduces entries to figures and assets, which [`claims`] and [`publish`] merge.
//! * [`archive`] opens exports, and [`tables`] writes a single park's entries as CSV or Parquet.
//!
//! ```
//! use wattle_region::{manifest::Manifest, store::Store};
//!
//! let directory = tempfile::tempdir()?;
//! let store = Store::open(&directory.path().to_string_lossy())?;
//! assert!(Manifest::load(&store, "lingang")?.is_none(), "the park was never synced");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # What this package does not do
//! It schedules no work across machines, runs no queries and writes to no park.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod archive;
pub mod claims;
pub mod collect;
mod error;
mod limits;
pub mod manifest;
pub mod publish;
pub mod ranking;
pub mod roster;
pub mod status;
pub mod store;
mod survey;
pub mod sync;
pub mod tables;

pub use error::Error;

/// Translates this package's messages into the process's language.
pub fn enable_translation() {
    tr::set_translator!(wattle_words::language::CatalogTranslator);
}
