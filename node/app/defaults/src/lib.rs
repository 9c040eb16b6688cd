//! The default park, defined once for `wattle park init`, `wattle registrar start` and every test
//! harness.
//!
//! # Layout
//! * [`park`]: the default rule sets, prices and genesis.
//! * [`start`]: the events that complete the setup once the nodes are running.
//! * [`browser`]: the default terms of browser keys.
//! * [`published`]: published tariff tables and holiday calendars.
//! * [`province`]: each province's emission factor, feed-in price and hours.
//! * [`hours`]: time-of-use hours as a utility prints them.
//! * [`days`]: tariffs written as prices by month, day type and time of day.
//!
//! # Example
//! ```
//! use wattle_defaults::park;
//!
//! let tariff = park::tariff();
//! assert!(tariff.name.starts_with("shanghai-"));
//! assert_eq!(tariff.workdays().price_max(), tariff.prices.price_max());
//! ```
//!
//! # What this package does not do
//! It signs nothing and reads no files. The ledger does not depend on it, so changing a default
//! never changes how an existing log replays.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod browser;
pub mod days;
pub mod hours;
pub mod park;
pub mod province;
pub mod published;
pub mod start;

/// Lets this package's messages be translated.
pub fn enable_translation() {
    wattle_words::language::set_translator!(wattle_words::language::CatalogTranslator);
}
