//! Reads and verifies a park's ledger. This is the library for programs outside this repository.
//!
//! It re-exports five packages:
//!
//! | package | contents |
//! |---|---|
//! | `wattle-market` | units, intervals and the market's rules, as [`market`] |
//! | `wattle-formats` | the log, its entries, and the [`books`] that sum them |
//! | `wattle-state` | the state machine, which derives trades and bills, as [`state`] |
//! | `wattle-verify` | the verification of an export, as [`verify`] |
//! | `wattle-analysis` | carbon, green energy and surveillance reports, as [`analysis`] |
//!
//! Start from `examples/print_bills.rs`, which verifies an export and prints its bills.
//!
//! ```
//! use wattle_ledger::keys::SigningKey;
//!
//! let key = SigningKey::from_seed(&[7; 32]);
//! let signature = key.sign(b"12 kWh");
//! assert!(key.public().verify(b"12 kWh", &signature).is_ok());
//! assert!(key.public().verify(b"13 kWh", &signature).is_err());
//! ```
//!
//! # What this crate does not do
//!
//! It contacts no node, which is `wattle-client`'s job. It has no code of its own, and no package
//! of this repository depends on it.

pub use wattle_analysis as analysis;
pub use wattle_formats::*;
pub use wattle_market as market;
pub use wattle_state as state;

/// Verification of an export.
pub mod verify {
    pub use wattle_verify::*;

    /// An export's entries.
    pub mod entries {
        pub use wattle_formats::export::{Entries, EntriesError, IndexedEntry};
    }
}
