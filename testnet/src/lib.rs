//! Simulates a park on one machine: its input data, the rules that its batteries and tenants
//! follow, and reports of the results.
//!
//! # Layout
//! The sources have three parts, whose modules are all exported from the crate root.
//!
//! * `harness`, which the other two build on:
//!   * input: [`profile`], [`datasets`], [`crowd`], battery `dispatch`, trading [`strategy`];
//!   * who signs what and when: [`keyring`], [`script`];
//!   * parks in this process: [`replay`], [`record`], `solo`;
//!   * node and gateway processes: [`park`], [`drive`], [`metered`];
//!   * results: `export`, [`audit`], [`report`], [`reconcile`].
//! * `demo`: your own readings ([`import`]), bad weather (`storm`), test cases in a text language
//!   ([`scenario`]) and a cross-check of `green` energy.
//! * `lab`: benchmarks ([`mod@bench`], [`load`], `verify_speed`), faults
//!   (`chaos`), random days ([`nightly`]) and forged exports ([`doctor`]).
//!
//! [`program`] is the command line, and [`table`] formats plain text.
//!
//! # Example
//! ```
//! use wattle_testnet::{datasets, replay};
//!
//! let profile = datasets::bundled(datasets::DEFAULT_FIRST_DAY, 1)?;
//! let report = replay::replay(&profile, &replay::ParkPrices::bundled())?;
//! assert_eq!(report.intervals, 96);
//! assert!(report.total(|tenant| tenant.received).0 > 0, "neighbors used each other's sun");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! **What this crate does not do.** It has no rules of its own: settlement is `wattle-market`'s,
//! and no figure in a report was estimated here. It measures nothing: the bundled values are other
//! people's, under labels chosen by us.

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod demo;
mod harness;
mod lab;
pub mod program;
pub mod table;

pub use {demo::*, harness::*, lab::*};
