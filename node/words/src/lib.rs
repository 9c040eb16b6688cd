//! Parses and formats amounts, times and translated messages for terminals, web pages and print.
//!
//! # Layout
//! - `shown`: money, prices and energies; `amount`: the same as people type them
//! - `moment`: times in the park's clock
//! - `text`: sanitizes untrusted text for display
//! - `document` and `table`: report layout, rendered for the `terminal` or as `html`; `csv`
//! - `language`: the English and Chinese catalogs in `locales/`
//!
//! ```
//! use wattle_market::units::Money;
//! use wattle_words::language::{Language, within};
//! use wattle_words::shown;
//!
//! wattle_words::enable_translation();
//! let amount = || shown::amount(Money(7_500_000_000));
//! assert_eq!(amount(), "7.50 CNY");
//! assert_eq!(within(Language::Chinese, amount), "7.50 元");
//! ```
//!
//! # What this package does not do
//! It makes no requests and decides no rule. The command line parses its own time arguments.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod amount;
pub mod csv;
pub mod date;
pub mod display_name;
pub mod document;
pub mod html;
pub mod language;
pub mod moment;
pub mod shown;
pub mod table;
pub mod terminal;
pub mod text;
pub mod view;

/// Enables translation of this package's messages. A dependent package calls this, and enables its
/// own with `tr::set_translator!(wattle_words::language::CatalogTranslator)`.
pub fn enable_translation() {
    tr::set_translator!(language::CatalogTranslator);
}
