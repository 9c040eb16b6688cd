//! Stores the last two snapshots in `DATA/snapshots`, one file each.
//!
//! A background thread writes each file atomically and durably. The node keeps running, and
//! compacts its log only once the file is durable. Startup uses the newest intact file, and sets
//! damaged ones aside with an alarm.
//!
//! ```text
//! "wattle/node-snapshot/v0\n" ‖ SHA-256 of the rest ‖ head ‖ parts ‖ ledger
//! ```
//!
//! The head and each part are prefixed with their length (u32, little-endian). The parts, preceded
//! by their count, are the partial tiles and the partial bundle at the head's size, each as a
//! length-prefixed path followed by its bytes. The ledger fills the rest of the file.
//!
//! Each snapshot has a position file in the same format, without the ledger and with the
//! domain `"wattle/node-snapshot-place/v0\n"`. If no snapshot is intact and in a known format, the
//! ledger is rebuilt from the local history up to that position (`rebuild`).

mod file;
pub(crate) mod progress;
pub(crate) mod rebuild;

pub use file::{SnapshotFile, SnapshotFileError, SnapshotPosition};

use crate::folder;
use std::fs;
use std::io::{self, BufRead as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, Receiver, SyncSender, TryRecvError};
use wattle_formats::genesis::Genesis;
use wattle_formats::log::tiles::TileFile;
use wattle_replica::config::StartError;
use wattle_replica::snapshot::{FrozenLedger, Snapshot};
use wattle_state::ledger::{Ledger, SignatureCheck};
use wattle_state::snapshot::Restoring;

/// The number of snapshots to keep, so that there is a fallback if the newest is damaged.
const SNAPSHOTS_RETAINED: usize = 2;
/// Snapshots that may wait for the one that is being written.
const WAITING_MAX: usize = 2;
const EXTENSION: &str = "snapshot";
const PLACE_EXTENSION: &str = "place";

/// Why snapshots cannot be used; the node stops.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    /// A file cannot be read or written.
    #[error(
        "cannot access snapshot path {path}; check the directory, its permissions and free \
         disk space"
    )]
    File {
        /// The file or folder.
        path: PathBuf,
        /// The underlying I/O error.
        #[source]
        source: io::Error,
    },
    /// The thread that writes them could not be started, or has ended.
    #[error("the snapshot writer thread is not running; restart the node")]
    Thread,
}

/// Writes one snapshot into a directory.
type Job = Box<dyn FnOnce(&Path) -> Result<StoredSnapshot, SnapshotError> + Send>;

/// A handle to the snapshot writer thread.
#[derive(Debug)]
pub struct Snapshots {
    files: SyncSender<Job>,
    written: Receiver<Result<StoredSnapshot, SnapshotError>>,
    /// The last one that is durable.
    last: Option<StoredSnapshot>,
    count: u64,
}

/// A durable snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoredSnapshot {
    /// Its Raft index.
    pub index: u64,
    /// Bytes of its file.
    pub bytes: u64,
}

/// Loads the newest intact snapshot, and sets damaged ones aside. It decodes the ledger as it is
/// read, so the returned file omits the ledger's bytes.
pub(crate) fn load_newest(
    folder: &Path,
    genesis: &Genesis,
) -> anyhow::Result<Option<((SnapshotFile, StoredSnapshot), Ledger)>> {
    let _watched = crate::watchdog::watch();
    let Some(mut opened) = open_newest(folder, &mut Vec::new())? else {
        return Ok(None);
    };
    let index = opened.position.head.entry.index;
    let file = &mut opened.ledger;
    let invalid = |error| StartError::Snapshot {
        index,
        reason: format!("{error}"),
    };
    let mut restoring = Restoring::of(genesis, SignatureCheck::Verify);
    while !file
        .fill_buf()
        .map_err(|source| failed(folder, source))?
        .is_empty()
    {
        restoring.push(file.buffer()).map_err(invalid)?;
        file.consume(file.buffer().len());
    }
    let ledger = restoring.finish().map_err(invalid)?;
    Ok(Some((contents(opened, Vec::new()), ledger)))
}

fn contents(opened: file::VerifiedSnapshot, ledger: Vec<u8>) -> (SnapshotFile, StoredSnapshot) {
    let SnapshotPosition { head, partials } = opened.position;
    let index = head.entry.index;
    let bytes = opened.bytes;
    let snapshot = Snapshot { head, ledger };
    (
        SnapshotFile { snapshot, partials },
        StoredSnapshot { index, bytes },
    )
}

fn open_newest(
    folder: &Path,
    broken: &mut Vec<PathBuf>,
) -> Result<Option<file::VerifiedSnapshot>, SnapshotError> {
    folder::create(folder).map_err(|source| failed(folder, source))?;
    for path in paths(folder, EXTENSION)?.into_iter().rev() {
        match intact(&path, file::open(&path))? {
            Ok(opened) => return Ok(Some(opened)),
            Err(error) => {
                tracing::error!(
                    file = %path.display(), %error,
                    "unusable snapshot, falling back to an older one; check the disk"
                );
                let aside = path.with_extension("broken");
                fs::rename(&path, &aside).map_err(|source| failed(&path, source))?;
                broken.push(aside);
            }
        }
    }
    Ok(None)
}

impl Snapshots {
    /// Starts the thread that writes to a folder. `last` is what the node has started from.
    ///
    /// # Errors
    /// [`SnapshotError::Thread`].
    pub fn start(folder: &Path, last: Option<StoredSnapshot>) -> Result<Snapshots, SnapshotError> {
        let (files, to_write) = mpsc::sync_channel::<Job>(WAITING_MAX);
        let (report, written) = mpsc::channel();
        let folder = folder.to_owned();
        std::thread::Builder::new()
            .name("snapshots".to_owned())
            .spawn(move || {
                for job in to_write {
                    let _watched = crate::watchdog::watch();
                    #[cfg(test)]
                    crate::panics::tests::trip("snapshot");
                    let result = job(&folder);
                    let failed = result.is_err();
                    if report.send(result).is_err() || failed {
                        return;
                    }
                }
            })
            .map_err(|_| SnapshotError::Thread)?;
        Ok(Snapshots {
            files,
            written,
            last,
            count: 0,
        })
    }

    /// Hands a snapshot to the thread. The replica takes no other before this one is durable,
    /// except at the end of a catch-up.
    ///
    /// # Errors
    /// [`SnapshotError::Thread`].
    pub fn write(&self, file: SnapshotFile) -> Result<(), SnapshotError> {
        let job: Job = Box::new(move |folder| write(folder, &file));
        self.files.send(job).map_err(|_| SnapshotError::Thread)
    }

    /// Like [`Self::write`], but the thread also serializes the ledger.
    pub(crate) fn stream(
        &self,
        frozen: FrozenLedger,
        partials: Vec<TileFile>,
    ) -> Result<(), SnapshotError> {
        let FrozenLedger { head, mut ledger } = frozen;
        let position = SnapshotPosition { head, partials };
        let job: Job = Box::new(move |folder| {
            store(folder, &position, &mut |out| {
                file::stream(out, &position, &mut ledger)
            })
        });
        self.files.send(job).map_err(|_| SnapshotError::Thread)
    }

    /// The next snapshot that has become durable since the last call, if any.
    ///
    /// # Errors
    /// The writer thread's error.
    pub(crate) fn next_written(&mut self) -> Result<Option<StoredSnapshot>, SnapshotError> {
        match self.written.try_recv() {
            Ok(written) => {
                let written = written?;
                self.last = Some(written);
                self.count += 1;
                Ok(Some(written))
            }
            Err(TryRecvError::Empty) => Ok(None),
            Err(TryRecvError::Disconnected) => Err(SnapshotError::Thread),
        }
    }

    /// The last durable one.
    pub fn last(&self) -> Option<StoredSnapshot> {
        self.last
    }

    /// How many were written since the start.
    pub fn count(&self) -> u64 {
        self.count
    }
}

/// Separates a damaged file (the inner error) from a failure that stops the node.
fn intact<T>(
    path: &Path,
    read: io::Result<Result<T, SnapshotFileError>>,
) -> Result<anyhow::Result<T>, SnapshotError> {
    match read {
        Ok(content) => Ok(content.map_err(anyhow::Error::from)),
        Err(error) if folder::is_damage(&error) => Ok(Err(error.into())),
        Err(source) => Err(failed(path, source)),
    }
}

fn failed(path: &Path, source: io::Error) -> SnapshotError {
    SnapshotError::File {
        path: path.to_owned(),
        source,
    }
}

/// Files of an extension, oldest first: names are numbers of one width.
fn paths(folder: &Path, extension: &str) -> Result<Vec<PathBuf>, SnapshotError> {
    folder::with_extension(folder, extension).map_err(|source| failed(folder, source))
}

/// The positions of the retained snapshots, newest first. Unreadable ones are skipped.
///
/// # Errors
/// [`SnapshotError::File`].
pub(crate) fn read_places(folder: &Path) -> Result<Vec<SnapshotPosition>, SnapshotError> {
    let _watched = crate::watchdog::watch();
    let mut places = Vec::new();
    for path in paths(folder, PLACE_EXTENSION)?.into_iter().rev() {
        match intact(
            &path,
            fs::read(&path).map(|bytes| SnapshotPosition::decode(&bytes)),
        )? {
            Ok(place) => places.push(place),
            Err(error) => tracing::error!(
                file = %path.display(), %error,
                "cannot read a snapshot's saved position; check the disk"
            ),
        }
    }
    Ok(places)
}

/// Writes a snapshot durably and removes the oldest. The position file is written first, so that
/// every snapshot has one.
///
/// # Errors
/// [`SnapshotError::File`].
pub fn write(folder: &Path, file: &SnapshotFile) -> Result<StoredSnapshot, SnapshotError> {
    store(folder, &file.place(), &mut |out| {
        out.write_all(&file.encode())
    })
}

fn store(
    folder: &Path,
    position: &SnapshotPosition,
    fill: &mut folder::Fill,
) -> Result<StoredSnapshot, SnapshotError> {
    let index = position.head.entry.index;
    let path = folder.join(format!("{index:020}.{PLACE_EXTENSION}"));
    folder::write_durably(&path, &position.encode()).map_err(|source| failed(&path, source))?;
    let path = path.with_extension(EXTENSION);
    let written = folder::stream_durably(&path, fill).and_then(|()| fs::metadata(&path));
    let bytes = written.map_err(|source| failed(&path, source))?.len();
    for extension in [EXTENSION, PLACE_EXTENSION] {
        let mut all = paths(folder, extension)?;
        all.truncate(all.len().saturating_sub(SNAPSHOTS_RETAINED));
        for old in all {
            // A failure is harmless, and removal is retried after the next snapshot.
            let _ = fs::remove_file(&old);
        }
    }
    Ok(StoredSnapshot { index, bytes })
}

#[cfg(test)]
mod tests;
