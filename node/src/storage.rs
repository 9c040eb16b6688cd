//! A node's durable state: Raft entries, votes, the last signed checkpoint and pending events.
//!
//! It is stored in a write-ahead log, `DATA/wal`. `change` defines the contents of a record,
//! `record` its framing and `wal` the files. `released` migrates data folders from the first
//! release's sled store. Only `sums`, which can be rebuilt, is kept in sled.

mod change;
mod error;
mod record;
mod released;
mod sums;
mod wal;

pub use error::StorageError;
pub use sums::Sums;
pub(crate) use sums::contain_sled_panics;

use crate::folder;
use change::{Change, Metadata, WalReplay};
use error::{corrupt, failed};
use released::Migration;
use std::fs::{self, File, TryLockError};
use std::path::Path;
use wal::Wal;
use wattle_formats::hash::Hash;
use wattle_formats::registration::NodeId;
use wattle_replica::output::{Durable, WriteBatch};

/// During migration, a record is synced once this many bytes are buffered.
const MIGRATION_RECORD_BYTES: usize = 1024 * 1024;

/// The open log of one node.
#[derive(Debug)]
pub struct Storage {
    wal: Wal,
    known: Metadata,
    /// Encoded changes since the last sync. `last_entry` is the highest Raft index among them.
    waiting: Vec<u8>,
    last_entry: u64,
    syncs: u64,
    /// Held while the log is open, and released on drop.
    _lock: Lock,
}

/// The park and node that a data folder belongs to.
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

    /// Opens the log of a node that has run before. An empty log means that the node has lost its
    /// votes, so this fails instead of creating a new one.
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
        let failed = |source| failed(&folder, source);
        folder::create(data_dir).map_err(failed)?;
        let lock = lock(&data_dir.join("wal.lock"), &folder)?;
        let old = Migration::of(data_dir);
        if let Some(durable) = old.begin(identity, folder.exists())? {
            // An existing log is left over from an interrupted migration and was never used.
            if folder.exists() {
                fs::remove_dir_all(&folder).map_err(failed)?;
            }
            let mut storage = Storage::create(&folder, identity, lock)?;
            storage.import_legacy(&durable)?;
            old.end()?;
            return Ok((storage, durable));
        }
        old.end()?;
        let mut reading = WalReplay::default();
        let wal = if folder.exists() {
            Wal::open(&folder, |payload| reading.take(payload))?
        } else {
            None
        };
        let Some(wal) = wal else {
            if !may_be_new {
                return Err(StorageError::Forgotten { path: folder });
            }
            let mut storage = Storage::create(&folder, identity, lock)?;
            storage.sync()?;
            return Ok((storage, Durable::default()));
        };
        let (known, durable) = reading
            .finish()
            .map_err(|reason| corrupt(&folder, &reason))?;
        if let Some(found) = known.identity {
            found.check(identity, &folder)?;
        }
        let mut storage = Storage::with(wal, known, lock);
        storage.wal.forget(storage.known.start())?;
        Ok((storage, durable))
    }

    fn create(folder: &Path, identity: Identity, lock: Lock) -> Result<Storage, StorageError> {
        folder::create(folder).map_err(|source| failed(folder, source))?;
        let known = Metadata::of(identity);
        let mut storage = Storage::with(Wal::create(folder)?, known, lock);
        // Buffer a change so that the first record, which holds the identity, is always written.
        Change::HardState(Default::default()).write(&mut storage.waiting);
        Ok(storage)
    }

    fn with(wal: Wal, known: Metadata, lock: Lock) -> Storage {
        Storage {
            wal,
            known,
            waiting: Vec::new(),
            last_entry: 0,
            syncs: 0,
            _lock: lock,
        }
    }

    /// Copies the contents of a sled store into the log.
    fn import_legacy(&mut self, durable: &Durable) -> Result<(), StorageError> {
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
            if self.waiting.len() >= MIGRATION_RECORD_BYTES {
                self.sync()?;
            }
        }
        self.write(WriteBatch {
            hard_state: Some(durable.hard_state),
            ..WriteBatch::default()
        });
        self.sync()
    }

    /// Buffers a batch. [`Storage::sync`] makes all buffered batches durable atomically.
    ///
    /// # Panics
    /// If an entry would leave a gap, which Raft never does.
    pub fn write(&mut self, batch: WriteBatch) {
        self.write_hashed(batch, |_, _| false);
    }

    /// Like [`Storage::write`]. A promised event is not hashed again if `is_hash_of` confirms the
    /// hash in one of the batch's receipts, which are in the order of the promises.
    pub(crate) fn write_hashed(
        &mut self,
        batch: WriteBatch,
        is_hash_of: impl Fn(&Hash, &[u8]) -> bool,
    ) {
        let mut hashes =
            Vec::from_iter(batch.receipts_added.iter().map(|receipt| receipt.event)).into_iter();
        for change in Change::all(batch) {
            if let Change::Entry(entry) = &change {
                assert!(
                    self.known.may_follow(entry),
                    "Raft never leaves a gap between entries"
                );
                self.last_entry = self.last_entry.max(entry.index);
            }
            change.write(&mut self.waiting);
            match change {
                Change::Promise(pending) => {
                    let hash = hashes.find(|hash| is_hash_of(hash, &pending.event));
                    self.known.promise(pending, hash);
                }
                change => self.known.take(change),
            }
        }
    }

    /// Makes all that was written durable.
    ///
    /// # Errors
    /// Any [`StorageError`]. The process must then exit, because the state on disk is unknown.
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

    /// Whether an event is stored as pending and not yet recorded as applied.
    pub(crate) fn is_promised(&self, event: &Hash) -> bool {
        self.known.is_promised(event)
    }

    /// The number of disk syncs since the log was opened.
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
    let failed = |source| failed(path, source);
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
