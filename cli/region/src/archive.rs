//! Exports on disk, as directories or ZIP files.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;

pub use wattle_archive::increment::first_entry;
use wattle_archive::{Archive, ArchiveError, Writer, increment};
use wattle_client::export::{ExportError, Origin};
use wattle_formats::export::Source;
use wattle_verify::directory::Directory;

/// The files of an export.
#[derive(Debug)]
pub enum Files {
    /// In a directory.
    Directory(Directory),
    /// In a ZIP file.
    Packed(Archive<File>),
}

impl Files {
    /// Opens a directory, or a ZIP file of any name.
    ///
    /// # Errors
    /// [`ArchiveError`].
    pub fn open(path: &Path) -> Result<Files, ArchiveError> {
        if path.is_file() {
            return Archive::new(File::open(path)?).map(Files::Packed);
        }
        path.read_dir()?;
        Ok(Files::Directory(Directory::new(path)))
    }

    fn source(&self) -> &dyn Source {
        match self {
            Files::Directory(directory) => directory,
            Files::Packed(archive) => archive,
        }
    }
}

impl Source for Files {
    fn read(&self, path: &str, bytes_max: usize) -> io::Result<Option<Vec<u8>>> {
        self.source().read(path, bytes_max)
    }

    fn list(&self) -> io::Result<Vec<String>> {
        self.source().list()
    }
}

/// Writes what follows `after` entries as a ZIP file: an increment, or the full export for 0.
///
/// # Errors
/// If a file cannot be read or written.
pub fn pack<W: Write>(source: &dyn Source, after: u64, out: W) -> io::Result<W> {
    let (origin, mut writer) = (Origin::Files(source), Writer::new(out));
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
