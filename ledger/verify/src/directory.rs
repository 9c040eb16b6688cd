//! Reads an export from a directory. This is the only module of the crate that opens files.

use std::fs;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use wattle_formats::export::{Source, gzip};
use wattle_formats::log::tiles::{TILE_WIDTH, TilePath};

/// The maximum number of files to list. An export's files grow by a few per 256 leaves.
const FILES_MAX: usize = 1 << 24;

/// A directory that holds `checkpoint` and `tile/`. Full entry bundles may be compressed, as in a
/// backup.
#[derive(Debug, Clone)]
pub struct Directory {
    root: PathBuf,
    /// The number of entries whose files need not be listed.
    known: u64,
}

impl Directory {
    /// The export at a path.
    pub fn new(root: impl Into<PathBuf>) -> Directory {
        Directory {
            root: root.into(),
            known: 0,
        }
    }

    /// Stops listing the subdirectories of `tile/` that were filled by the first `size` entries,
    /// so that a resumed verification does not slow down as the ledger grows.
    pub fn skip_listing_before(&mut self, size: u64) {
        self.known = size;
    }

    /// `tile/entries/x001` has bundles 1,000 to 1,999, and `tile/0/x001` has their hashes.
    fn is_known(&self, folder: &Path) -> bool {
        let end = |kind: &str| {
            let name = folder.strip_prefix(self.root.join(kind)).ok()?.to_str()?;
            let thousand: u16 = name.strip_prefix('x')?.parse().ok()?;
            Some((u64::from(thousand) + 1) * 1_000 * u64::from(TILE_WIDTH))
        };
        end("tile/entries")
            .or_else(|| end("tile/0"))
            .is_some_and(|end| end <= self.known)
    }

    /// Whether a directory is below the export's, but holds none of the log's files.
    fn is_foreign(&self, folder: &Path) -> bool {
        let is_below = |name: &str| folder.starts_with(self.root.join(name));
        folder != self.root && !is_below("tile") && !is_below("checkpoints")
    }

    fn list_below(&self, folder: &Path, paths: &mut Vec<String>) -> io::Result<()> {
        if self.is_known(folder) {
            return Ok(());
        }

        #[expect(clippy::disallowed_methods, reason = "reads the export")]
        let entries = match fs::read_dir(folder) {
            // A running node removes directories of outdated partial tiles.
            Err(error) if error.kind() == io::ErrorKind::NotFound && folder != self.root => {
                return Ok(());
            }
            // The top of a disk has `lost+found`, and a share has other users' directories.
            Err(error)
                if error.kind() == io::ErrorKind::PermissionDenied && self.is_foreign(folder) =>
            {
                return Ok(());
            }
            entries => entries?,
        };

        for entry in entries {
            let entry = entry?;
            // A link is listed as a file and never followed.
            if entry.file_type()?.is_dir() {
                self.list_below(&entry.path(), paths)?;
            } else if let Ok(path) = entry.path().strip_prefix(&self.root) {
                let parts: Vec<_> = path
                    .iter()
                    .map(|part| part.to_string_lossy().into_owned())
                    .collect();
                paths.push(parts.join("/"));
            }
            if paths.len() > FILES_MAX {
                return Err(io::Error::new(io::ErrorKind::InvalidData, "too many files"));
            }
        }
        Ok(())
    }

    fn read_file(&self, path: &str, bytes_max: usize) -> io::Result<Option<Vec<u8>>> {
        let path = self.root.join(path);
        #[expect(clippy::disallowed_methods, reason = "reads the export")]
        #[expect(clippy::disallowed_types, reason = "reads the export")]
        let found = fs::metadata(&path).and_then(|metadata| {
            if metadata.is_file() {
                Ok((fs::File::open(&path)?, metadata.len()))
            } else {
                // Opening a named pipe would block until it has a writer.
                Err(io::Error::new(
                    io::ErrorKind::InvalidData,
                    "not a regular file",
                ))
            }
        });
        let (file, length) = match found {
            Ok(found) => found,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(error),
        };
        // Reserving the whole length avoids copying the buffer as it grows.
        let mut bytes = Vec::with_capacity(usize::try_from(length).unwrap_or(0).min(bytes_max));
        let limit = u64::try_from(bytes_max)
            .unwrap_or(u64::MAX)
            .saturating_add(1);
        file.take(limit).read_to_end(&mut bytes)?;
        if bytes.len() > bytes_max {
            let reason = format!("exceeds the limit of {bytes_max} bytes");
            return Err(io::Error::new(io::ErrorKind::InvalidData, reason));
        }
        Ok(Some(bytes))
    }
}

fn compressed_path(path: &str) -> Option<String> {
    gzip::path_of(&path.parse::<TilePath>().ok()?)
}

impl Source for Directory {
    fn read(&self, path: &str, bytes_max: usize) -> io::Result<Option<Vec<u8>>> {
        match (self.read_file(path, bytes_max)?, compressed_path(path)) {
            (None, Some(path)) => self
                .read_file(&path, bytes_max)?
                .map(|packed| gzip::decompress(&packed, bytes_max))
                .transpose(),
            (plain, _) => Ok(plain),
        }
    }

    fn list(&self) -> io::Result<Vec<String>> {
        let mut paths = Vec::new();
        self.list_below(&self.root, &mut paths)?;
        paths.sort();
        // A compressed copy beside its plain bundle is never read, so it keeps its own name.
        let name = |path: &String| {
            let plain = path.strip_suffix(gzip::SUFFIX)?.to_owned();
            compressed_path(&plain)?;
            paths.binary_search(&plain).is_err().then_some(plain)
        };
        let names = paths
            .iter()
            .map(|path| name(path).unwrap_or_else(|| path.clone()));
        let mut names: Vec<String> = names.collect();
        names.sort();
        Ok(names)
    }
}
