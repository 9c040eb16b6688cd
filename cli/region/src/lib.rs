//! Verifies a district of parks and publishes its totals.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod archive;
pub mod claims;
pub mod collect;
mod error;
mod limits;
pub mod manifest;
pub mod publish;
pub mod roster;
pub mod status;
pub mod store;
mod survey;
pub mod sync;
pub mod tables;

pub use error::Error;

/// Translates this package's messages into the process's language.
pub fn speaks_here() {
    tr::set_translator!(wattle_words::language::Spoken);
}
