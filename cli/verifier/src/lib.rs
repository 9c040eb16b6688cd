//! The verifier of a park's log, for a browser: the same rules as `wattle verify`, from the
//! same code, in a page that loads nothing and sends nothing.
//!
//! `cli/verifier/make` builds this package for wasm32 and puts it, packed, beside the page in
//! `cli/verifier/page`, from which `wattle log verifier` makes one file.
//!
//! # Layout
//! - `bridge`: what the page's script calls, and what it is asked for
//! - `file`: the page with everything in it
//! - `inspection`: an export, its verdict, and every page about it, with monthly reports and bills
//! - `index`: which entries concern whom; `leaves`: entries by their number
//! - `tree`: entries as text in which every id is a link
//!
//! # What this package does not do
//! It reads no file and no clock: the page gives it both. It has no threads, so that it takes
//! several times as long as the command line.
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
pub fn speak() {
    wattle_words::speaks_here();
    wattle_reports::speaks_here();
    wattle_verdict::speaks_here();
    tr::set_translator!(wattle_words::language::Spoken);
}
