//! The file that saves a verification's result, so that the next one can resume from it.
//!
//! ```text
//! "wattle/verified/v0\n" ‖ u64 unchecked ‖ bytes checkpoint note ‖ snapshot
//! ```
//!
//! The file is trusted: anyone who can modify it can make any export pass. The verifier must keep
//! it safe, and never accept one from the supplier of an export.

use wattle_formats::export::CHECKPOINT_BYTES_MAX;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::Note;
use wattle_state::ledger::{Ledger, SignatureCheck};
use wattle_state::snapshot::{Restoring, SnapshotError};

/// The file's magic prefix.
pub const VERIFIED_DOMAIN: &[u8] = b"wattle/verified/v0\n";

/// Where a verification ended.
#[derive(Debug, Clone)]
pub struct Resumed {
    /// The ledger after the last leaf that was verified.
    pub ledger: Box<Ledger>,
    /// The number of entries at the start of the log that have never been verified.
    pub unchecked: u64,
}

/// Why a saved verification cannot be loaded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ResumeFileError {
    /// The prefix or the checkpoint is invalid.
    #[error("this is not a saved verification file")]
    NoFile,
    /// Its snapshot cannot be used.
    #[error("the saved snapshot is invalid: {0}")]
    Snapshot(#[from] SnapshotError),
    /// Its snapshot does not match its checkpoint.
    #[error("the saved snapshot does not match its checkpoint")]
    Mismatch,
}

/// Writes the file to `sink` in pieces.
///
/// # Errors
/// The first error from `sink`.
pub fn write<E>(
    (ledger, unchecked, note): (&mut Ledger, u64, &Note),
    sink: &mut dyn FnMut(&[u8]) -> Result<(), E>,
) -> Result<(), E> {
    let note = note.to_string();
    sink(VERIFIED_DOMAIN)?;
    sink(&unchecked.to_le_bytes())?;
    sink(&(note.len() as u64).to_le_bytes())?;
    sink(note.as_bytes())?;
    ledger.snapshot().write(sink)?;
    Ok(())
}

/// An incremental reader for the file, which accepts pieces of any length.
#[derive(Debug)]
pub struct Reading {
    /// Buffers the header until it is complete.
    waiting: Vec<u8>,
    before: Option<(u64, Checkpoint)>,
    restoring: Restoring,
}

impl Default for Reading {
    fn default() -> Reading {
        Reading {
            waiting: Vec::new(),
            before: None,
            // Author signatures are checked separately.
            restoring: Restoring::new(SignatureCheck::AlreadyVerified),
        }
    }
}

impl Reading {
    /// Consumes the next bytes.
    ///
    /// # Errors
    /// [`ResumeFileError`].
    pub fn push(&mut self, bytes: &[u8]) -> Result<(), ResumeFileError> {
        if self.before.is_some() {
            return Ok(self.restoring.push(bytes)?);
        }
        self.waiting.extend_from_slice(bytes);
        let Some((unchecked, note, length)) = parse_header(&self.waiting)? else {
            return Ok(());
        };
        let note = Note::parse(note).map_err(|_| ResumeFileError::NoFile)?;
        let checkpoint = Checkpoint::parse(note.text()).map_err(|_| ResumeFileError::NoFile)?;
        self.before = Some((unchecked, checkpoint));
        let waiting = std::mem::take(&mut self.waiting);
        Ok(self.restoring.push(&waiting[length..])?)
    }

    /// The verified checkpoint, which is known long before the snapshot has been read.
    pub fn checkpoint(&self) -> Option<&Checkpoint> {
        self.before.as_ref().map(|(_, checkpoint)| checkpoint)
    }

    /// Returns the saved verification, after all bytes have been pushed.
    ///
    /// # Errors
    /// [`ResumeFileError`].
    pub fn finish(self) -> Result<Resumed, ResumeFileError> {
        let (unchecked, checkpoint) = self.before.ok_or(ResumeFileError::NoFile)?;
        let ledger = self.restoring.finish()?;
        if ledger.checkpoint() != checkpoint || unchecked > checkpoint.size() {
            return Err(ResumeFileError::Mismatch);
        }
        Ok(Resumed {
            ledger: Box::new(ledger),
            unchecked,
        })
    }
}

/// How many entries were never verified, the note, and where the snapshot begins.
type FileHeader<'a> = (u64, &'a [u8], usize);

/// Parses the header before the snapshot. Returns `None` if it is still incomplete.
fn parse_header(bytes: &[u8]) -> Result<Option<FileHeader<'_>>, ResumeFileError> {
    let known = bytes.len().min(VERIFIED_DOMAIN.len());
    if bytes[..known] != VERIFIED_DOMAIN[..known] {
        return Err(ResumeFileError::NoFile);
    }
    let Some((unchecked, rest)) = bytes[known..].split_first_chunk::<8>() else {
        return Ok(None);
    };
    let Some((length, rest)) = rest.split_first_chunk::<8>() else {
        return Ok(None);
    };
    let length = usize::try_from(u64::from_le_bytes(*length))
        .ok()
        .filter(|length| *length <= CHECKPOINT_BYTES_MAX)
        .ok_or(ResumeFileError::NoFile)?;
    let note = rest.get(..length);
    Ok(note.map(|note| (u64::from_le_bytes(*unchecked), note, known + 16 + length)))
}
