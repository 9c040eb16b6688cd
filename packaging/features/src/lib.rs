//! Lets `cargo test --workspace --all-features` reuse the build of the demo.
//!
//! Test-only and optional dependencies enable extra features in shared packages, and Cargo then
//! rebuilds everything above those packages. This manifest enables the same features for every
//! command that selects the whole workspace. `testnet/tests/tidy.rs` reports any that are missing.
//!
//! # What this package does not do
//! It has no code and nothing depends on it, so it does not affect packages built with `-p`.

// Cargo warns of a dependency that no source names.
use {ahash as _, idna as _, num_traits as _, regex as _, tokio as _, url as _, zerocopy as _};
