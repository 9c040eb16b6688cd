//! Builds a participant's view from a full export.

use crate::export::{Entries, EntriesError, Progress, Source, checkpoint_bytes, tile_bytes};
use crate::holders::gather;
use crate::log::tiles::{TileKind, files_of};
use crate::registration::ParticipantId;
use crate::view::{HEADER_PATH, Header, PartWriter, Record, part_path};
use std::io;

/// A summary of a written view.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WrittenView {
    /// Its header.
    pub header: Header,
    /// Leaves of the log.
    pub size: u64,
    /// Files written.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
}

/// Why a view could not be built.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum MakeError {
    /// The export cannot be read.
    #[error(transparent)]
    Entries(#[from] EntriesError),
    /// Nobody has that id.
    #[error("participant {0} is not in this ledger; check the ID in the registry")]
    UnknownParticipant(ParticipantId),
    /// A file of the export is missing or not what it should be.
    #[error("{0}; export the ledger again")]
    File(String),
    /// A file of the view cannot be written.
    #[error("cannot write view file {path}; check the directory and free disk space")]
    Write {
        /// Its path.
        path: String,
        /// The I/O error.
        #[source]
        source: io::Error,
    },
}

/// Builds a participant's view of a verified export, and passes its files to `write`, with
/// `checkpoint` last. The leaves are read twice, the first time to determine ownership.
///
/// # Errors
/// Any [`MakeError`].
pub fn make(
    source: &dyn Source,
    participant: ParticipantId,
    progress: &mut dyn FnMut(Progress),
    write: &mut dyn FnMut(&str, &[u8]) -> io::Result<()>,
) -> Result<WrittenView, MakeError> {
    let checkpoint = checkpoint_bytes(source).map_err(MakeError::File)?;
    let holders = gather(source)?;
    if holders.name(participant).is_none() {
        return Err(MakeError::UnknownParticipant(participant));
    }

    let mut files = Files {
        write,
        files: 0,
        bytes: 0,
    };
    let entries = Entries::open(source)?;
    let size = entries.checkpoint().size();

    let mut header = Header {
        participant,
        leaves: 0,
        parts: 0,
    };
    let mut parts = PartWriter::default();
    for entry in entries {
        let entry = entry?;
        if entry.index % 4_096 == 0 || entry.index + 1 == size {
            progress(Progress {
                done: entry.index + 1,
                of: size,
            });
        }
        if holders.audience(&entry.entry).includes(participant) {
            header.leaves += 1;
            let leaf = entry.entry.encode();
            let index = entry.index;
            let leaf = leaf.as_slice();
            if let Some(part) = parts.push(Record { index, leaf }) {
                files.part(&mut header, &part)?;
            }
        }
    }
    if let Some(part) = parts.finish() {
        files.part(&mut header, &part)?;
    }

    files.hashes(source, size)?;
    files.put(HEADER_PATH, header.to_string().as_bytes())?;

    if checkpoint_bytes(source).as_ref() != Ok(&checkpoint) {
        let reason =
            "the export changed while it was being read: create the view from a copy of it";
        return Err(MakeError::File(reason.to_owned()));
    }
    files.put("checkpoint", &checkpoint)?;

    Ok(WrittenView {
        header,
        size,
        files: files.files,
        bytes: files.bytes,
    })
}

/// Where the view's files go.
struct Files<'a> {
    write: &'a mut dyn FnMut(&str, &[u8]) -> io::Result<()>,
    files: u64,
    bytes: u64,
}

impl Files<'_> {
    fn put(&mut self, path: &str, bytes: &[u8]) -> Result<(), MakeError> {
        (self.write)(path, bytes).map_err(|source| MakeError::Write {
            path: path.to_owned(),
            source,
        })?;
        self.files += 1;
        self.bytes += bytes.len() as u64;
        Ok(())
    }

    fn part(&mut self, header: &mut Header, part: &[u8]) -> Result<(), MakeError> {
        self.put(&part_path(header.parts), part)?;
        header.parts += 1;
        Ok(())
    }

    fn hashes(&mut self, source: &dyn Source, size: u64) -> Result<(), MakeError> {
        for path in files_of(size) {
            if path.kind() == TileKind::Entries {
                continue;
            }
            let (_, mut bytes) = tile_bytes(source, path).map_err(MakeError::File)?;
            bytes.truncate(usize::from(path.width()) * 32);
            self.put(&path.to_string(), &bytes)?;
        }
        Ok(())
    }
}
