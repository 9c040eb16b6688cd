//! Finds wasted energy in meter data and verifies savings (IPMVP Option C).
//!
//! # Layout
//! * [`date`], [`day`], [`hours`] and [`inputs`]: measured days, and what the user adds to them.
//! * [`baseline`]: expected consumption by time of week, temperature, holidays and production.
//! * [`findings`], [`demand`], [`alerts`] and [`solar`]: savings opportunities and new waste.
//! * [`savings`]: the effect of a measure, with its confidence interval.
//! * [`holiday`] and [`switch_off`]: what might be switched off, and the test that proves it.
//! * [`report`] and [`evidence`]: all results for one site, which `document` and [`chart`] lay out.
//!
//! # Example
//! ```
//! use wattle_efficiency::{baseline::Baseline, day::Day};
//! use wattle_words::date::Date;
//!
//! let days: Vec<Day> = (0..28).map(|day| Day::new(Date::from_number(day), vec![240.0])).collect();
//! let baseline = Baseline::fit(&days).expect("four weeks are enough");
//! assert!((baseline.total(&days[0]).unwrap() - 240.0).abs() < 0.01);
//! ```
//!
//! # What this package does not do
//! It reads no files and no clock. Its results are statistical estimates in floating point, and
//! never affect the ledger or a bill.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod alerts;
pub mod baseline;
pub mod chart;
pub mod day;
pub mod demand;
mod document;
pub mod evidence;
pub mod findings;
pub mod holiday;
pub mod hours;
pub mod inputs;
pub mod limits;
pub mod report;
pub mod savings;
pub mod solar;
mod statistics;
pub mod switch_off;

/// Enables translation of this package's texts.
pub fn enable_translation() {
    tr::set_translator!(wattle_words::language::CatalogTranslator);
}
