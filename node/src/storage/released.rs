//! Migrates the first release's store to the write-ahead log.
//!
//! It was one tree of sled 0.34 in `DATA/store`; the first byte of a key is its kind. sled takes
//! `sync_file_range` for durable, so that a power cut could leave its file empty.
//!
//! The directory name records the progress, so the migration survives a power cut at any point.
//! `store` is first renamed to `store.moving`, so that an older version finds no store and refuses
//! to start. It becomes `store.moved` once everything is in the new log, and only then does the
//! node vote.

use super::error::{corrupt, failed};
use super::{Identity, StorageError, change, lock};
use crate::folder;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use wattle_formats::codec;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::registration::NodeId;
use wattle_replica::output::{Durable, PendingEvent, StoredEntry, StoredReceipt};

/// The format version of the sled store.
const FORMAT: u32 = 0;
/// sled's page cache, which is small because everything is read once.
const CACHE_BYTES: u64 = 8 * 1024 * 1024;
/// How long sled's threads may take to let go of a folder that was closed.
const LOCK_TIMEOUT: Duration = Duration::from_secs(20);

const FORMAT_KEY: &[u8] = b"f";
const IDENTITY_KEY: &[u8] = b"i";
const HARD_STATE_KEY: &[u8] = b"h";
const SIGNED_KEY: &[u8] = b"s";
/// The entry before the first one that is kept; without it the log begins with entry 1.
const START_KEY: &[u8] = b"c";
const ENTRY_PREFIX: u8 = b'e';
const PENDING_PREFIX: u8 = b'p';
const RECEIPT_PREFIX: u8 = b'r';

/// The old store's paths at each stage of the migration.
#[derive(Debug)]
pub(super) struct Migration {
    store: PathBuf,
    moving: PathBuf,
    moved: PathBuf,
}

impl Migration {
    pub(super) fn of(data_dir: &Path) -> Migration {
        Migration {
            store: data_dir.join("store"),
            moving: data_dir.join("store.moving"),
            moved: data_dir.join("store.moved"),
        }
    }

    /// Returns the contents of an old store that still needs migrating, if any. `has_log` is
    /// whether the write-ahead log exists.
    pub(super) fn begin(
        &self,
        identity: Identity,
        has_log: bool,
    ) -> Result<Option<Durable>, StorageError> {
        if self.moving.exists() {
            return read(&self.moving, identity);
        }
        if !self.store.exists() {
            return Ok(None);
        }
        let Some(durable) = read(&self.store, identity)? else {
            // An older version that refused to start leaves an empty store.
            fs::remove_dir_all(&self.store).map_err(|error| failed(&self.store, error))?;
            return Ok(None);
        };
        if has_log {
            let reason = "both a legacy store and the write-ahead log contain votes";
            return Err(corrupt(&self.store, reason));
        }
        self.rename(&self.store, &self.moving)?;
        Ok(Some(durable))
    }

    /// Removes the old store. Call it once its contents are durable in the write-ahead log.
    pub(super) fn end(&self) -> Result<(), StorageError> {
        if self.moving.exists() {
            self.rename(&self.moving, &self.moved)?;
            tracing::info!("store migrated to the write-ahead log");
        }
        if self.moved.exists() {
            fs::remove_dir_all(&self.moved).map_err(|error| failed(&self.moved, error))?;
        }
        Ok(())
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<(), StorageError> {
        let folder = from.parent().unwrap_or(Path::new("."));
        let renamed = fs::rename(from, to).and_then(|()| folder::sync(folder));
        renamed.map_err(|error| failed(from, error))
    }
}

/// Reads an old store; none if nothing was ever written to it.
fn read(folder: &Path, identity: Identity) -> Result<Option<Durable>, StorageError> {
    let _lock = lock(&folder.join("lock"), folder)?;
    remove_half_written_snapshots(folder).map_err(|error| failed(folder, error))?;
    let database = open(folder).map_err(|error| match error {
        sled::Error::Corruption { .. } => corrupt(folder, &error.to_string()),
        error => sled_failed(folder, error),
    })?;
    let mut durable = Durable::default();
    let mut format = None;
    let mut found = None;
    let mut values: Vec<Value> = Vec::new();
    let mut is_empty = true;
    for row in database.iter() {
        let (key, bytes) = row.map_err(|error| sled_failed(folder, error))?;
        is_empty = false;
        match (key.first(), &key[..]) {
            (_, FORMAT_KEY) => format = Some(decode::<u32>(folder, &bytes)?),
            (_, IDENTITY_KEY) => found = Some(decode::<Identity>(folder, &bytes)?),
            (_, HARD_STATE_KEY) => durable.hard_state = decode(folder, &bytes)?,
            (_, START_KEY) => durable.start = decode(folder, &bytes)?,
            (_, SIGNED_KEY) => durable.signed = Some(decode(folder, &bytes)?),
            (Some(&(ENTRY_PREFIX | PENDING_PREFIX)), key) => {
                add(&mut values, key, &bytes).map_err(|reason| corrupt(folder, reason))?;
            }
            (Some(&RECEIPT_PREFIX), key) => {
                let receipt = receipt(key, &bytes);
                let reason = "a receipt is stored under the wrong key";
                durable
                    .receipts
                    .push(receipt.ok_or_else(|| corrupt(folder, reason))?);
            }
            _ => return Err(corrupt(folder, "unknown record type")),
        }
    }
    if is_empty {
        return Ok(None);
    }
    let (Some(format), Some(found)) = (format, found) else {
        return Err(corrupt(folder, "the store has data but no node identity"));
    };
    if format != FORMAT {
        let path = folder.to_owned();
        return Err(StorageError::OtherFormat {
            path,
            found: format,
        });
    }
    found.check(identity, folder)?;
    for value in values {
        value.take(folder, &mut durable)?;
    }
    change::check(&durable).map_err(|reason| corrupt(folder, &reason))?;
    Ok(Some(durable))
}

/// A value, which sled held in records of 4 KiB: its key is followed by the record's number in two
/// bytes, big-endian.
#[derive(Debug)]
struct Value {
    key: Vec<u8>,
    bytes: Vec<u8>,
    records: usize,
}

/// Adds the next record, in the order of the keys.
fn add(values: &mut Vec<Value>, key: &[u8], bytes: &[u8]) -> Result<(), &'static str> {
    let (key, number) = key
        .split_last_chunk::<2>()
        .ok_or("a record's key is too short")?;
    let number = usize::from(u16::from_be_bytes(*number));
    let last = values.last_mut().filter(|last| last.key == key);
    match last {
        Some(last) if last.records == number => {
            last.bytes.extend_from_slice(bytes);
            last.records += 1;
            Ok(())
        }
        None if number == 0 => {
            values.push(Value {
                key: key.to_vec(),
                bytes: bytes.to_vec(),
                records: 1,
            });
            Ok(())
        }
        _ => Err("part of a multi-record value is missing"),
    }
}

impl Value {
    /// A promised event, or a block of entries, of which the first may be compacted.
    fn take(self, folder: &Path, durable: &mut Durable) -> Result<(), StorageError> {
        if self.key[0] == PENDING_PREFIX {
            if sha256(&[&self.bytes]).0[..] != self.key[1..] {
                let reason = "a pending event does not match its key";
                return Err(corrupt(folder, reason));
            }
            durable.pending.push(PendingEvent { event: self.bytes });
            return Ok(());
        }
        let entries: Vec<StoredEntry> = decode(folder, &self.bytes)?;
        let first = entries.first().map(|entry| entry.index.to_be_bytes());
        if first.is_none_or(|first| first != self.key[1..]) {
            return Err(corrupt(
                folder,
                "a block of entries is stored under the wrong key",
            ));
        }
        let start = durable.start.index;
        let kept = entries.into_iter().filter(|entry| entry.index > start);
        durable.entries.extend(kept);
        Ok(())
    }
}

fn receipt(key: &[u8], bytes: &[u8]) -> Option<StoredReceipt> {
    let (event, node) = key[1..].split_first_chunk::<32>()?;
    Some(StoredReceipt {
        event: Hash(*event),
        node: NodeId(u64::from_be_bytes(node.try_into().ok()?)),
        receipt: bytes.to_vec(),
    })
}

/// Where the same process has just closed the folder, sled's threads may hold it a moment longer.
fn open(folder: &Path) -> Result<sled::Db, sled::Error> {
    let start = Instant::now();
    loop {
        let settings = sled::Config::new()
            .path(folder)
            .cache_capacity(CACHE_BYTES)
            .flush_every_ms(None);
        match settings.open() {
            Err(sled::Error::Io(error))
                if error.to_string().contains("could not acquire lock")
                    && start.elapsed() < LOCK_TIMEOUT =>
            {
                std::thread::sleep(Duration::from_millis(5));
            }
            result => return result,
        }
    }
}

/// sled leaves these behind if killed while opening, and then cannot read them.
fn remove_half_written_snapshots(folder: &Path) -> std::io::Result<()> {
    for path in folder::with_extension(folder, "generating")? {
        tracing::warn!(file = %path.display(), "removing an incomplete store snapshot");
        fs::remove_file(&path)?;
    }
    Ok(())
}

fn decode<T: bincode::Decode<()>>(folder: &Path, bytes: &[u8]) -> Result<T, StorageError> {
    codec::decode(bytes).map_err(|error| corrupt(folder, &error.to_string()))
}

/// sled's errors are turned into text here, so that its types stay in this module.
fn sled_failed(folder: &Path, error: sled::Error) -> StorageError {
    let source = match error {
        sled::Error::Io(error) => error,
        other => std::io::Error::other(other.to_string()),
    };
    failed(folder, source)
}

#[cfg(test)]
mod tests;
