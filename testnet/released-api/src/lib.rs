//! Names the released paths of the three libraries that outside programs use, so that the build
//! fails if one disappears. Most are re-exports, which `cargo-semver-checks` does not follow into
//! another package. A release adds its new paths, and none is ever removed.
//!
//! **What this crate does not do.** It checks no signature, field or variant, and runs nothing.
#![allow(deprecated, unused_imports)]

mod client;
mod ledger;
mod market;
