//! Reports on a verified export, shared by the CLI and the browser verifier.
//!
//! # Layout
//! - `verdict`: the result; `told`: its findings; `figures`: its totals; `page`: the signed report
//! - `months`: whether anyone was overcharged; `dropped`: what a restore discarded
//! - `earlier`: the reader's earlier copy; `succession`: changes of voters, and the next policy
//! - `previous`: this computer's earlier verifications
//! - `coverage`: what every report states about its data
//! - `reports`: carbon, green energy, certificates and market surveillance
//!
//! # What this package does not do
//! It has no checks of its own (`wattle-verify` does), and opens no file.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod brief;
pub mod corrections;
pub mod coverage;
pub mod dropped;
pub mod earlier;
pub mod figures;
mod months;
pub mod page;
mod period;
pub mod previous;
pub mod recovery;
pub mod reports;
pub mod succession;
pub mod told;
pub mod verdict;

pub use verdict::Verdict;

/// Lets this package's texts be translated.
pub fn enable_translation() {
    tr::set_translator!(wattle_words::language::CatalogTranslator);
}
