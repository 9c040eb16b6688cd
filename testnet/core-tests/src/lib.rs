//! Builds the tests of the optimized packages without optimization.
//!
//! Cargo gives a package's tests the optimization level of its library, but optimizing them takes
//! longer than running them. The manifest therefore lists them as this package's targets. One whose
//! name ends in `_units` compiles a library's sources with their unit tests.
//!
//! # What this package does not do
//! It has no code or tests of its own. Each test stays beside the package that it checks.
//! `wattle-verify` builds its own tests, because its sources expect the core's lints.
