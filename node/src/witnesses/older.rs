//! Stores witness cosignatures on older checkpoints, one file per size.
//!
//! A verifier whose policy requires witnesses needs their signatures on the last checkpoint before
//! a change of voters, long after it was superseded.

use crate::folder;
use crate::history::{CHECKPOINTS_KEPT_MAX, kept_sizes};
use crate::panics::lock;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::{fs, io};
use wattle_formats::log::note::{Note, NoteSignature};

use super::NOTE_LINES_MAX;

/// The stored cosignatures, as signed notes.
pub(super) struct CosignatureArchive {
    folder: PathBuf,
    /// One witness's thread writes at a time.
    writing: Mutex<()>,
}

impl CosignatureArchive {
    pub(super) fn new(folder: &Path) -> CosignatureArchive {
        CosignatureArchive {
            folder: folder.join("older"),
            writing: Mutex::new(()),
        }
    }

    /// Stores a witness's cosignature, and evicts the oldest checkpoints beyond the limit.
    ///
    /// # Errors
    /// Any I/O error. The cosignature may then not be stored.
    pub(super) fn keep(&self, size: u64, note: &Note, line: &NoteSignature) -> io::Result<()> {
        let _writing = lock(&self.writing);
        let path = self.folder.join(size.to_string());
        let known = self.note(size)?.filter(|known| known.text() == note.text());
        let mut kept = known.unwrap_or_else(|| note.clone());
        // A later cosignature by the same witness only has a newer timestamp.
        let is_there = |other: &&NoteSignature| other.name() == line.name();
        if kept.signatures().iter().find(is_there).is_some() || kept.add(line.clone()).is_err() {
            return Ok(());
        }
        folder::write_durably(&path, kept.to_string().as_bytes())?;
        self.forget_oldest()
    }

    /// Adds the stored witness cosignatures to a checkpoint.
    pub(super) fn with_lines(&self, size: u64, bytes: Vec<u8>) -> Vec<u8> {
        let Ok(mut note) = Note::parse(&bytes) else {
            return bytes;
        };
        let kept = self.note(size).ok().flatten();
        let Some(kept) = kept.filter(|kept| kept.text() == note.text()) else {
            return bytes;
        };
        for line in kept.signatures() {
            let is_there = |other: &NoteSignature| other.name() == line.name();
            let has_room = note.signatures().len() < NOTE_LINES_MAX;
            if has_room
                && !note.signatures().iter().any(is_there)
                && note.add(line.clone()).is_err()
            {
                return bytes;
            }
        }
        note.to_string().into_bytes()
    }

    fn note(&self, size: u64) -> io::Result<Option<Note>> {
        let bytes = folder::read_if_there(&self.folder.join(size.to_string()))?;
        // An invalid file is replaced when the next cosignature arrives.
        Ok(bytes.and_then(|bytes| Note::parse(&bytes).ok()))
    }

    fn forget_oldest(&self) -> io::Result<()> {
        let sizes = kept_sizes(&self.folder)?;
        let beyond = sizes.len().saturating_sub(CHECKPOINTS_KEPT_MAX);
        for size in sizes.iter().take(beyond) {
            fs::remove_file(self.folder.join(size.to_string()))?;
        }
        Ok(())
    }
}
