//! What a node must never lose: Raft entries, votes, the last signed checkpoint, promised events.
//!
//! All of it stands in a write-ahead log of our own, `DATA/wal`: `change` is what a record says,
//! `wal` the files, `record` the bytes. A data folder of the first release held it in sled, and
//! `released` moves it over. sled keeps `sums`, which can be made again.

mod change;
mod error;
mod record;
mod released;
mod sums;
mod wal;

pub use error::StorageError;
pub use sums::{Sums, outlive_panics};

use crate::folder;
use change::{Change, Known, Reading};
use released::Move;
use std::fs::{self, File, TryLockError};
use std::path::Path;
use wal::Wal;
use wattle_formats::hash::Hash;
use wattle_formats::registration::NodeId;
use wattle_replica::output::{Durable, WriteBatch};

/// Bytes of an old store's entries that go into one record.
const MOVED_TOGETHER: usize = 1024 * 1024;

/// The open log of one node.
#[derive(Debug)]
pub struct Storage {
    wal: Wal,
    known: Known,
    /// What was written since the last sync, and the highest index of an entry in it.
    waiting: Vec<u8>,
    last_entry: u64,
    syncs: u64,
    /// Held while the log is open; closing the file releases it.
    _lock: Lock,
}

/// Whose data a folder holds: a park's id and a node's.
#[derive(Debug, Clone, Copy, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub struct Identity {
    /// The park.
    pub park: Hash,
    /// The node.
    pub node: NodeId,
}

impl Identity {
    fn check(self, expected: Identity, path: &Path) -> Result<(), StorageError> {
        if self == expected {
            return Ok(());
        }
        Err(StorageError::OtherIdentity {
            path: path.to_owned(),
            found: self,
            expected,
        })
    }
}

impl Storage {
    /// Opens the log in a node's data folder, making it if there is none, and reads what is
    /// durable.
    ///
    /// # Errors
    /// Any [`StorageError`]; each says what to do.
    pub fn open(data_dir: &Path, identity: Identity) -> Result<(Storage, Durable), StorageError> {
        Storage::open_with(data_dir, identity, true)
    }

    /// Opens the log of a node that has run before: one that is empty now has forgotten its votes,
    /// and is refused without a trace.
    ///
    /// # Errors
    /// Any [`StorageError`]; each says what to do.
    pub fn reopen(data_dir: &Path, identity: Identity) -> Result<(Storage, Durable), StorageError> {
        Storage::open_with(data_dir, identity, false)
    }

    fn open_with(
        data_dir: &Path,
        identity: Identity,
        may_be_new: bool,
    ) -> Result<(Storage, Durable), StorageError> {
        let folder = data_dir.join("wal");
        let failed = |source| StorageError::Folder {
            path: folder.clone(),
            source,
        };
        folder::create(data_dir).map_err(failed)?;
        let lock = lock(&data_dir.join("wal.lock"), &folder)?;
        let old = Move::of(data_dir);
        if let Some(durable) = old.begin(identity, folder.exists())? {
            // Whatever is there was cut off while it was written, and nobody relied on it.
            if folder.exists() {
                fs::remove_dir_all(&folder).map_err(failed)?;
            }
            let mut storage = Storage::create(&folder, identity, lock)?;
            storage.take_over(&durable)?;
            old.end()?;
            return Ok((storage, durable));
        }
        old.end()?;
        let mut reading = Reading::default();
        let wal = match folder.exists() {
            true => Wal::open(&folder, |payload| reading.take(payload))?,
            false => None,
        };
        let Some(wal) = wal else {
            if !may_be_new {
                return Err(StorageError::Forgotten { path: folder });
            }
            let mut storage = Storage::create(&folder, identity, lock)?;
            storage.sync()?;
            return Ok((storage, Durable::default()));
        };
        let (known, durable) = reading.finish().map_err(|reason| StorageError::Corrupt {
            path: folder.clone(),
            reason,
        })?;
        if let Some(found) = known.identity {
            found.check(identity, &folder)?;
        }
        let mut storage = Storage::with(wal, known, lock);
        storage.wal.forget(storage.known.start())?;
        Ok((storage, durable))
    }

    fn create(folder: &Path, identity: Identity, lock: Lock) -> Result<Storage, StorageError> {
        let failed = |source| StorageError::Folder {
            path: folder.to_owned(),
            source,
        };
        folder::create(folder).map_err(failed)?;
        let known = Known::of(identity);
        let mut storage = Storage::with(Wal::create(folder)?, known, lock);
        // The first record says whose the log is, even if nothing else is to be said.
        Change::HardState(Default::default()).write(&mut storage.waiting);
        Ok(storage)
    }

    fn with(wal: Wal, known: Known, lock: Lock) -> Storage {
        Storage {
            wal,
            known,
            waiting: Vec::new(),
            last_entry: 0,
            syncs: 0,
            _lock: lock,
        }
    }

    /// Writes what an old store held.
    fn take_over(&mut self, durable: &Durable) -> Result<(), StorageError> {
        self.write(WriteBatch {
            restarted: Some(durable.start),
            signed: durable.signed,
            pending_added: durable.pending.clone(),
            receipts_added: durable.receipts.clone(),
            ..WriteBatch::default()
        });
        for entry in &durable.entries {
            self.write(WriteBatch {
                entries: vec![entry.clone()],
                ..WriteBatch::default()
            });
            if self.waiting.len() >= MOVED_TOGETHER {
                self.sync()?;
            }
        }
        self.write(WriteBatch {
            hard_state: Some(durable.hard_state),
            ..WriteBatch::default()
        });
        self.sync()
    }

    /// Takes a batch in. It is durable after [`Storage::sync`], together with all others since the
    /// last one: all of them or none.
    ///
    /// # Panics
    /// If an entry would leave a gap, which Raft never does.
    pub fn write(&mut self, batch: WriteBatch) {
        for change in Change::all(batch) {
            if let Change::Entry(entry) = &change {
                assert!(
                    self.known.may_follow(entry),
                    "Raft never leaves a gap between entries"
                );
                self.last_entry = self.last_entry.max(entry.index);
            }
            change.write(&mut self.waiting);
            self.known.take(&change);
        }
    }

    /// Makes all that was written durable.
    ///
    /// # Errors
    /// Any [`StorageError`]; the process must then end, since what was written is not known.
    pub fn sync(&mut self) -> Result<(), StorageError> {
        if self.waiting.is_empty() {
            return Ok(());
        }
        let known = &self.known;
        self.wal
            .append(&self.waiting, self.last_entry, || known.payload())?;
        self.waiting.clear();
        self.last_entry = 0;
        self.syncs += 1;
        self.wal.forget(self.known.start())
    }

    /// Whether an event is promised to a client and not known to be applied.
    pub fn is_promised(&self, event: &Hash) -> bool {
        self.known.is_promised(event)
    }

    /// How often the disk was waited for.
    pub fn syncs(&self) -> u64 {
        self.syncs
    }
}

/// A locked file. Closing it would not release the lock while a child process that is just starting
/// shares its descriptor.
#[derive(Debug)]
struct Lock(File);

impl Drop for Lock {
    fn drop(&mut self) {
        let _ = self.0.unlock();
    }
}

/// Holds a lock file for a folder that only one process may use.
fn lock(path: &Path, folder: &Path) -> Result<Lock, StorageError> {
    let failed = |source| StorageError::Folder {
        path: path.to_owned(),
        source,
    };
    let file = File::options()
        .create(true)
        .write(true)
        .truncate(false)
        .open(path);
    let file = file.map_err(failed)?;
    match file.try_lock() {
        Ok(()) => Ok(Lock(file)),
        Err(TryLockError::WouldBlock) => Err(StorageError::InUse {
            path: folder.to_owned(),
        }),
        Err(TryLockError::Error(source)) => Err(failed(source)),
    }
}

#[cfg(test)]
mod tests;
