//! Increments: exports that contain only what follows an earlier checkpoint.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use tr::tr;
use wattle_archive::increment::FILE;
use wattle_client::export::{ExportError, Exported, Origin};
use wattle_formats::export::{self, CHECKPOINT_BYTES_MAX};
use wattle_formats::log::{Checkpoint, Note};
use wattle_verify::resume::Reading;

use crate::shared::exports::destination::Destination;
use crate::shared::exports::verified;
use crate::shared::terminal::failure::{Exit, Failure};

/// What the recipient of an export already has. The default is nothing.
#[derive(Default)]
pub(crate) struct IncrementBase {
    size: u64,
    checkpoint: Option<Checkpoint>,
}

impl IncrementBase {
    /// Reads `--since`: an export, a checkpoint, a `--resume` file or a number of entries.
    pub(crate) fn read(path: &Path) -> Result<IncrementBase, Failure> {
        let size = path.to_str().and_then(|text| text.parse().ok());
        if let Some(size) = size.filter(|_| !path.exists()) {
            return Ok(IncrementBase {
                size,
                checkpoint: None,
            });
        }
        let checkpoint = if verified::is_export(path) {
            export::checkpoint(&verified::open_any(path, [])?)
                .ok()
                .map(|(_, found)| found)
        } else {
            let mut head = Vec::new();
            let mut state = Reading::default();
            let limit = 2 * CHECKPOINT_BYTES_MAX as u64;
            let read = File::open(path).and_then(|file| file.take(limit).read_to_end(&mut head));
            read.map_err(|error| Failure::file("read", path, &error))?;
            parse(&head).or_else(|| state.push(&head).ok().and(state.checkpoint().cloned()))
        };
        let size = checkpoint.as_ref().map(Checkpoint::size).ok_or_else(|| {
            Failure::usage(
                tr!("{} contains no checkpoint", path.display()),
                tr!("set --since to an earlier export, a checkpoint, a --resume file or a number of entries"),
            )
        })?;
        Ok(IncrementBase { size, checkpoint })
    }

    /// Fails if the ledger of `note` is shorter or belongs to another park. Neither is a fork.
    pub(crate) fn check(&self, note: &str) -> Result<(), Failure> {
        let Some(latest) = parse(note.as_bytes()) else {
            return Ok(());
        };
        if self
            .checkpoint
            .as_ref()
            .is_some_and(|known| known.origin() != latest.origin())
        {
            return Err(Failure::new(
                Exit::Failure,
                tr!("these are different ledgers and cannot be compared"),
                tr!("use two exports or checkpoints from the same park"),
            ));
        }
        if self.size > latest.size() {
            return Err(Failure::new(
                Exit::Failure,
                tr!(
                    "the source has {0} sealed entries, fewer than the {1} of --since",
                    latest.size(),
                    self.size
                ),
                tr!("check --since, or use a node or export that is up to date"),
            ));
        }
        Ok(())
    }

    /// Copies what follows, after proving that it continues the earlier checkpoint.
    pub(crate) fn copy(
        &self,
        origin: Origin<'_>,
        note: &str,
        out: &mut Destination,
        progress: impl FnMut(u64, u64),
    ) -> Result<Exported, ExportError> {
        if let Some(earlier) = &self.checkpoint {
            origin.check_continues(note, earlier)?;
        }
        let mut sink = |path: &str, bytes: &[u8]| {
            out.file(path, bytes).map_err(|source| ExportError::Write {
                path: out.path().to_owned(),
                source,
            })
        };
        if self.size > 0 {
            sink(FILE, self.size.to_string().as_bytes())?;
        }
        origin.stream(note, self.size, &mut sink, progress)
    }

    pub(crate) fn size(&self) -> u64 {
        self.size
    }
}

fn parse(note: &[u8]) -> Option<Checkpoint> {
    Checkpoint::parse(Note::parse(note).ok()?.text()).ok()
}
