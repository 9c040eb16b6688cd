//! Amounts, times and sentences as people write and read them: on a terminal, on a page or on
//! paper.
//!
//! # Layout
//! - `shown`: money, prices and energies; `amount`: the same as people type them
//! - `moment`: times in the park's clock
//! - `text`: text from elsewhere, which stays text
//! - `document` and `table`: report layout, rendered for the `terminal` or as `html`; `csv`
//! - `language`: the English and Chinese catalogs in `locales/`
//!
//! ```
//! use wattle_market::units::Money;
//! use wattle_words::language::{Language, within};
//! use wattle_words::shown;
//!
//! wattle_words::speaks_here();
//! let amount = || shown::amount(Money(7_500_000_000));
//! assert_eq!(amount(), "7.50 CNY");
//! assert_eq!(within(Language::Chinese, amount), "7.50 元");
//! ```
//!
//! # What this package does not do
//! It asks nobody and decides nothing. Times as people type them are the command line's.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod amount;
pub mod csv;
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

/// Lets this package's own texts be translated; what builds on it calls it, and does the same for
/// its own: `tr::set_translator!(wattle_words::language::Spoken)`.
pub fn speaks_here() {
    tr::set_translator!(language::Spoken);
}
