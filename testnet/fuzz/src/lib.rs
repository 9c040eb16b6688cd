//! Fuzz targets: properties that must hold for any untrusted input.
//!
//! # Layout
//! * [`targets`]: one function for each parser of untrusted bytes, which panics if a property
//!   does not hold
//! * [`park`]: applies arbitrary actions to a small park, since no batch may crash a node
//! * [`rows`]: forged state rows, as a colluding quorum could sign them
//! * [`state`]: restores a state from such rows and continues from it
//! * [`seeds`]: valid inputs, generated from the types so that they follow format changes
//! * [`mutate`]: seeded random mutations
//!
//! # Example
//! ```
//! use wattle_fuzz::{mutate::Mutator, seeds::seeds, targets::TARGETS};
//!
//! for target in TARGETS {
//!     for seed in seeds(target.name) {
//!         (target.run)(&seed);
//!         (target.run)(&Mutator::new(1).change(&seed));
//!     }
//! }
//! ```
//!
//! # What this package does not do
//! It has no fuzzer. `tests/it.rs` runs seeds, corpora and some thousand changed ones on any
//! toolchain; the folder `libfuzzer` is a workspace of its own for `cargo fuzz`, and the only place
//! that knows libFuzzer.

pub mod mutate;
#[cfg(feature = "targets")]
pub mod park;
pub mod rows;
#[cfg(feature = "targets")]
pub mod seeds;
#[cfg(feature = "targets")]
pub mod state;
#[cfg(feature = "targets")]
pub mod targets;
