//! Writing a ZIP file.

use std::io::{self, Write};

use wattle_client::export::{ExportError, Origin};
use wattle_formats::export::Source;
use zip::write::{SimpleFileOptions, StreamWriter};
use zip::{CompressionMethod, ZipWriter};

use crate::increment;

/// Hashes and signatures do not compress, so higher levels gain little.
const LEVEL: i64 = 3;

/// Streams files into a ZIP file. Equal files give equal bytes, because no time is recorded.
pub struct Writer<W: Write>(ZipWriter<StreamWriter<W>>);

impl<W: Write> Writer<W> {
    /// Starts an empty archive.
    pub fn new(out: W) -> Writer<W> {
        Writer(ZipWriter::new_stream(out))
    }

    /// Adds a file.
    ///
    /// # Errors
    /// If writing fails, or the path was added before.
    pub fn file(&mut self, path: &str, bytes: &[u8]) -> io::Result<()> {
        let options = SimpleFileOptions::DEFAULT
            .compression_method(CompressionMethod::Deflated)
            .compression_level(Some(LEVEL))
            .unix_permissions(0o600);
        self.0.start_file(path, options)?;
        self.0.write_all(bytes)
    }

    /// Writes the index and returns the output.
    ///
    /// # Errors
    /// If writing fails.
    pub fn finish(self) -> io::Result<W> {
        Ok(self.0.finish()?.into_inner())
    }
}

/// Writes an export as a ZIP file: the increment after `after` entries, or all of it if that is 0.
///
/// # Errors
/// If a file cannot be read or written.
pub fn pack<W: Write>(source: &dyn Source, after: u64, out: W) -> io::Result<W> {
    let origin = Origin::Files(source);
    let mut writer = Writer::new(out);
    if after > 0 {
        writer.file(increment::FILE, after.to_string().as_bytes())?;
    }
    let mut sink = |path: &str, bytes: &[u8]| {
        writer
            .file(path, bytes)
            .map_err(|source| ExportError::Write {
                path: path.into(),
                source,
            })
    };
    let note = origin.checkpoint().map_err(io::Error::other)?;
    origin
        .stream(&note, after, &mut sink, |_, _| {})
        .map_err(io::Error::other)?;
    writer.finish()
}
