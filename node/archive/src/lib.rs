//! Ledger exports as ZIP files (docs/reference/formats/log-files.md).
//!
//! # Layout
//! - `reader`: an untrusted ZIP file as an export; `index`: its central directory; `limits`
//! - `writer`: streams files into a ZIP file; [`increment`]: marks an export without a beginning
//!
//! The `zip` crate only writes. Its reader sizes the index as the file demands, and needs
//! JavaScript bindings in WebAssembly.
//!
//! ```
//! use wattle_archive::{Archive, Writer};
//! use wattle_formats::export::Source as _;
//!
//! let mut writer = Writer::new(Vec::new());
//! writer.file("park/checkpoint", b"note")?;
//! let archive = Archive::new(std::io::Cursor::new(writer.finish()?))?;
//! assert_eq!(archive.read("checkpoint", 100)?, Some(b"note".to_vec()));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # What this package does not do
//! It verifies no ledger and extracts nothing to disk.
#![cfg_attr(test, allow(clippy::unwrap_used))]

mod error;
pub mod increment;
mod index;
mod limits;
mod reader;
#[cfg(not(target_arch = "wasm32"))]
mod writer;

pub use error::ArchiveError;
pub use reader::Archive;
#[cfg(not(target_arch = "wasm32"))]
pub use writer::{Writer, pack};

#[cfg(test)]
mod tests;
