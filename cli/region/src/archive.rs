//! Exports on disk, as directories or ZIP files.

use std::fs::File;
use std::io;
use std::path::Path;

pub use wattle_archive::increment::first_entry;
pub use wattle_archive::pack;
use wattle_archive::{Archive, ArchiveError};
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
