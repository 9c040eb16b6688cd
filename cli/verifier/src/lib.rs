//! The browser verifier: the same code and checks as `wattle verify`, in a page that makes no
//! network requests.
//!
//! `cli/verifier/make` builds this package for wasm32 and compresses it. `wattle log verifier`
//! combines the result with the page in `cli/verifier/page` into one file.
//!
//! # Layout
//! - `bridge`: the functions exported to and imported from the page's script
//! - `file`: the self-contained HTML file
//! - `inspection`: an export, its verdict, and every page about it, with monthly reports and bills
//! - `index`: the entries that mention each ID; `leaves`: entries by their index
//! - `tree`: entries as text in which every id is a link
//!
//! # What this package does not do
//! It reads no files and no clock: the page supplies both. It has no threads, so it takes several
//! times as long as the command line.
#![cfg_attr(test, allow(clippy::unwrap_used))]

#[cfg(target_arch = "wasm32")]
mod bridge;
#[cfg(not(target_arch = "wasm32"))]
mod file;
mod index;
mod inspection;
mod leaves;
mod tree;

#[cfg(not(target_arch = "wasm32"))]
pub use file::file;
pub use inspection::Inspection;

/// Lets all texts be translated.
pub fn enable_translation() {
    wattle_words::enable_translation();
    wattle_reports::enable_translation();
    wattle_verdict::enable_translation();
    tr::set_translator!(wattle_words::language::CatalogTranslator);
}
