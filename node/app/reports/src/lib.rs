//! Tenant and accounting reports, shared by the CLI and the web pages.
//!
//! [`checks`] finds the problems that they report. Each report is a typed model built from API
//! responses. It serializes to JSON and renders as text, HTML or CSV through
//! [`wattle_words::document::Report`].
//!
//! # What this package does not do
//! It fetches nothing. Reports on a verified export are in `wattle-verdict`.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod account;
pub mod accounting;
pub mod alerts;
pub mod balance;
pub mod bands;
pub mod changes;
pub mod checks;
pub mod closing;
pub mod comparison;
pub mod contracts;
pub mod daily;
pub mod draft;
pub mod energy;
pub mod estimates;
pub mod footprint;
pub mod invoice;
pub mod labels;
pub mod leases;
pub mod log;
pub mod markup;
pub mod notes;
pub mod offers;
pub mod offline;
pub mod overcharge;
pub mod overview;
pub mod park;
pub mod payment;
pub mod payment_code;
pub mod price_basis;
pub mod quote;
pub mod receivables;
pub mod reconciliation;
pub mod savings;
pub mod schedule;
pub mod shared_energy;
pub mod sheet;
pub mod solar;
pub mod statement;
pub mod surplus;
pub mod trading;
pub mod usage;
pub mod year;
pub mod zero_carbon;

/// Enables translation of this package's messages.
pub fn enable_translation() {
    tr::set_translator!(wattle_words::language::CatalogTranslator);
}
