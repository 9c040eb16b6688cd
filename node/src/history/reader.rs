//! Reads the history's files while they are written.

use super::kept_sizes;
use super::storage::{self, StoredBundle};
use crate::folder;
use crate::panics::lock;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use wattle_formats::log::tiles::{TILE_WIDTH, TilePath, truncate};

/// Attempts to read a partial file, which a wider one may replace between listing and reading.
const READ_ATTEMPTS_MAX: usize = 4;

/// Reads checkpoints and tiles from the folder; cheap to clone.
#[derive(Debug, Clone)]
pub struct HistoryReader {
    folder: PathBuf,
    /// The last checkpoint that this process has published, which no damage to its file affects.
    pub(super) published: Arc<Mutex<Option<String>>>,
}

impl HistoryReader {
    pub(crate) fn new(folder: &Path) -> HistoryReader {
        HistoryReader {
            folder: folder.to_owned(),
            published: Arc::default(),
        }
    }

    /// The last published checkpoint.
    pub fn checkpoint(&self) -> io::Result<Option<Vec<u8>>> {
        match lock(&self.published).clone() {
            Some(note) => Ok(Some(note.into_bytes())),
            None => folder::read_if_there(&self.folder.join("checkpoint")),
        }
    }

    /// The published checkpoint of a size, with the signatures it had last.
    pub fn checkpoint_of(&self, size: u64) -> io::Result<Option<Vec<u8>>> {
        let note = folder::read_if_there(&self.folder.join("checkpoints").join(size.to_string()));
        // A power cut may leave the last ones empty.
        note.map(|note| note.filter(|note| !note.is_empty()))
    }

    /// Opens a full bundle, so that parts of it can be read.
    pub(crate) fn open_bundle(&self, number: u64) -> io::Result<StoredBundle> {
        StoredBundle::open(&self.folder, number)
    }

    /// An unchecked tile or bundle of any width in the history. A missing partial file is cut from
    /// the full file or a wider partial one, so that older checkpoints can still be copied.
    pub fn tile(&self, path: &TilePath) -> io::Result<Option<Vec<u8>>> {
        if let Some(bytes) = storage::read(&self.folder, path)? {
            return Ok(Some(bytes));
        }
        let Some(full) = path.full() else {
            return Ok(None);
        };
        if path.is_full() {
            return Ok(None);
        }
        for _ in 0..READ_ATTEMPTS_MAX {
            if let Some(bytes) = storage::read(&self.folder, &full)? {
                return Ok(truncate(bytes, path));
            }
            let mut partials = self.folder.join(full.to_string()).into_os_string();
            partials.push(".p");
            let widths = kept_sizes(Path::new(&partials))?;
            let mut covering = widths.range(u64::from(path.width())..u64::from(TILE_WIDTH));
            let Some(width) = covering.next_back() else {
                return Ok(None);
            };
            let wider = Path::new(&partials).join(width.to_string());
            if let Some(bytes) = folder::read_if_there(&wider)? {
                return Ok(truncate(bytes, path));
            }
        }
        Ok(None)
    }
}
