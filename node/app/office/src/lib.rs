//! The work that the CLI and the web pages share: it turns files and typed values into the actions
//! to sign.
//!
//! ```
//! let settings = wattle_office::documents::settings("markup_limit_bp = 800")?;
//! assert_eq!(settings.markup_limit_bp, 800);
//! # Ok::<(), toml::de::Error>(())
//! ```
//!
//! # Layout
//! * [`plan`] has one planner for each task that ends in a signature.
//! * [`review`] stands between every plan and its signature.
//! * `records` answers the planners from a ledger, for a node and for tests.
//! * [`readings`], [`bank`] and [`utility_bill`] compare inputs with the ledger.
//! * [`price_basis`] finds where a month's prices come from.
//! * [`layout`] collects the questions about a file, and [`values`] parses typed values.
//! * [`upload`] previews a file from a browser, and [`entry`] reviews a form.
//! * [`checklist`], [`bills`] and [`directory`] are the models of the office's lists.
//! * [`documents`] and [`xlsx`] prepare a month's files.
//!
//! # What this package does not do
//! It opens no files, contacts no node and holds no key.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod bank;
pub mod billing_sheet;
pub mod bills;
pub mod changes;
pub mod checklist;
pub mod directory;
pub mod documents;
pub mod entry;
mod fields;
pub mod first_day;
pub mod layout;
pub mod limits;
mod park;
pub mod plan;
pub mod price_basis;
pub mod province;
pub mod readings;
pub mod records;
pub mod review;
pub mod upload;
pub mod utility_bill;
pub mod values;
#[cfg(not(target_arch = "wasm32"))]
pub mod xlsx;

pub use fields::Fields;
pub use park::{MeterKey, Park, Period, Records};

/// Enables translation of the messages of this package and of `wattle-files`.
pub fn enable_translation() {
    wattle_files::set_translator(wattle_words::language::CatalogTranslator);
    tr::set_translator!(wattle_words::language::CatalogTranslator);
}
