//! An exported log as a folder of files, read without trusting it.
//!
//! Only the format is checked here. Verify an untrusted export with `wattle-verify` before reading
//! the same files.

mod entries;
pub mod gzip;
pub mod unsealed;

pub use entries::{Entries, EntriesError, IndexedEntry, genesis};

use crate::log::checkpoint::Checkpoint;
use crate::log::note::Note;
use crate::log::tiles::{TileKind, TilePath};
use std::io;

/// The file that marks a cut export, which omits the start of its log.
pub const START_FILE: &str = "start";
/// The longest start file: a seal and a path of at most 40 hashes.
pub const START_BYTES_MAX: usize = 4_096;
/// The longest checkpoint file that is read.
pub const CHECKPOINT_BYTES_MAX: usize = 64 * 1024;
/// The longest tile or bundle: 256 leaves of 65,535 bytes with their lengths.
pub const FILE_BYTES_MAX: usize = 256 * (65_535 + 2);

/// A source of an export's files, by their C2SP paths.
pub trait Source {
    /// A file's bytes; none if there is no such file.
    ///
    /// # Errors
    /// If it cannot be read, or is longer than `bytes_max` (`InvalidData`).
    fn read(&self, path: &str, bytes_max: usize) -> io::Result<Option<Vec<u8>>>;

    /// The paths of all files, relative, with `/`.
    ///
    /// # Errors
    /// If they cannot be listed.
    fn list(&self) -> io::Result<Vec<String>>;
}

/// Progress in reading a log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Progress {
    /// Leaves done.
    pub done: u64,
    /// Leaves in all.
    pub of: u64,
}

/// Whether an export omits the start of its log.
///
/// # Errors
/// If its files cannot be read.
pub fn is_cut(source: &dyn Source) -> std::io::Result<bool> {
    let start = source.read(START_FILE, START_BYTES_MAX);
    Ok(start?.is_some())
}

/// The bytes of the checkpoint.
///
/// # Errors
/// A message if the file is missing or unreadable.
pub fn checkpoint_bytes(source: &dyn Source) -> Result<Vec<u8>, String> {
    match source.read("checkpoint", CHECKPOINT_BYTES_MAX) {
        Ok(Some(bytes)) => Ok(bytes),
        Ok(None) => Err("the `checkpoint` file is missing".to_owned()),
        Err(error) => Err(format!("cannot read `checkpoint`: {error}")),
    }
}

/// The checkpoint, and the signed note that it is. No signature is checked.
///
/// # Errors
/// What is wrong with it, as a sentence.
pub fn checkpoint(source: &dyn Source) -> Result<(Note, Checkpoint), String> {
    let bytes = checkpoint_bytes(source)?;
    let note = Note::parse(&bytes);
    let note = note.map_err(|error| format!("`checkpoint` is not a signed note: {error}"))?;
    match Checkpoint::parse(note.text()) {
        Ok(checkpoint) => Ok((note, checkpoint)),
        Err(error) => Err(format!(
            "`checkpoint` is not a valid tlog-checkpoint: {error}"
        )),
    }
}

/// The path and bytes of a tile or bundle. A missing partial tile falls back to the full tile,
/// which begins with the same content and may have replaced it (C2SP tlog-tiles).
///
/// # Errors
/// A message if the file is missing, unreadable or of the wrong length.
pub fn tile_bytes(source: &dyn Source, path: TilePath) -> Result<(TilePath, Vec<u8>), String> {
    let candidates = [Some(path), path.full().filter(|_| !path.is_full())];
    for candidate in candidates.into_iter().flatten() {
        match source.read(&candidate.to_string(), FILE_BYTES_MAX) {
            Ok(Some(bytes)) => {
                let length = usize::from(candidate.width()) * 32;
                let is_hashes = matches!(candidate.kind(), TileKind::Hashes(_));
                if is_hashes && bytes.len() != length {
                    return Err(format!(
                        "{candidate} is {} bytes, expected {length}",
                        bytes.len()
                    ));
                }
                return Ok((candidate, bytes));
            }
            Ok(None) => {}
            Err(error) => return Err(format!("cannot read {candidate}: {error}")),
        }
    }
    Err(format!("{path} is missing"))
}
