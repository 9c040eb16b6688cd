//! Persistent storage of the checkpoints that a witness has accepted.
//!
//! `FOLDER/<SHA-256 of the origin>/checkpoint` holds the last accepted note with the witness's own
//! cosignature, and is the only source of the size and root. Deleting or restoring that file makes
//! the witness forget what it signed, so a copy of it is evidence, not a backup.

use std::fs::{self, File, TryLockError};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use wattle_client::durable;

/// The maximum size of a stored note, which has only signatures by a policy's keys.
const NOTE_BYTES_MAX: u64 = 128 * 1024;
/// The most pairs of conflicting notes kept for each log. Further ones would prove nothing more.
pub(crate) const CONTRADICTIONS_MAX: usize = 16;

/// Why the store cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// Another process has it.
    #[error("{path} is in use by another process; use a separate directory for each witness")]
    InUse {
        /// The lock file.
        path: PathBuf,
    },
    /// A file cannot be read or written.
    #[error("cannot access {path}; check the directory, its permissions and free disk space")]
    File {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        #[source]
        source: io::Error,
    },
}

/// The folder of a witness, locked for this process.
#[derive(Debug)]
pub struct Store {
    folder: PathBuf,
    /// Holds the lock until the process ends.
    _lock: File,
}

impl Store {
    /// Opens and locks the directory, creating it if necessary.
    ///
    /// # Errors
    /// Any [`StoreError`].
    pub fn open(folder: &Path) -> Result<Store, StoreError> {
        let path = folder.join("lock");
        let failed = |source| StoreError::File {
            path: path.clone(),
            source,
        };
        fs::create_dir_all(folder).map_err(failed)?;
        let mut options = fs::OpenOptions::new();
        let lock = options.create(true).truncate(false).write(true);
        let lock = lock.open(&path).map_err(failed)?;
        match lock.try_lock() {
            Ok(()) => Ok(Store {
                folder: folder.to_owned(),
                _lock: lock,
            }),
            Err(TryLockError::WouldBlock) => Err(StoreError::InUse { path }),
            Err(TryLockError::Error(source)) => Err(failed(source)),
        }
    }

    /// A log's last accepted note.
    ///
    /// # Errors
    /// [`StoreError::File`].
    pub fn read(&self, log: &str) -> Result<Option<Vec<u8>>, StoreError> {
        let path = self.path(log);
        let read = || -> io::Result<Option<Vec<u8>>> {
            let file = match File::open(&path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
                opened => opened?,
            };
            let mut bytes = Vec::new();
            file.take(NOTE_BYTES_MAX).read_to_end(&mut bytes)?;
            Ok(Some(bytes))
        };
        read().map_err(|source| StoreError::File {
            path: path.clone(),
            source,
        })
    }

    /// Durably replaces a log's last accepted note.
    ///
    /// # Errors
    /// [`StoreError::File`]. The stored note is then either the old or the new one, never a mix.
    pub fn write(&self, log: &str, note: &str) -> Result<(), StoreError> {
        let path = self.path(log);
        let written = self
            .create_folder(log)
            .and_then(|_| durable::replace(&path, note.as_bytes()));
        written.map_err(|source| StoreError::File { path, source })
    }

    /// Stores two conflicting notes as `contradiction-NAME.first` and `.other`, and returns the
    /// second file's path. Returns `None` if this pair is already stored or the limit is reached.
    ///
    /// # Errors
    /// [`StoreError::File`].
    pub(crate) fn keep_contradiction(
        &self,
        log: &str,
        name: &str,
        (first, other): (&str, &str),
    ) -> Result<Option<PathBuf>, StoreError> {
        let file = |end: &str| {
            self.folder
                .join(log)
                .join(format!("contradiction-{name}.{end}"))
        };
        let path = file("other");
        let kept = || -> io::Result<bool> {
            self.create_folder(log)?;
            if path.exists() || self.contradictions(log).len() >= CONTRADICTIONS_MAX {
                return Ok(false);
            }
            durable::replace(&file("first"), first.as_bytes())?;
            durable::create(&path, other.as_bytes())?;
            Ok(true)
        };
        match kept() {
            Ok(is_new) => Ok(is_new.then_some(path)),
            Err(source) => Err(StoreError::File { path, source }),
        }
    }

    /// Keeps a cosigned note whose entries a restore discarded, and returns its path.
    ///
    /// # Errors
    /// [`StoreError::File`].
    pub(crate) fn keep_discarded(
        &self,
        log: &str,
        name: &str,
        note: &str,
    ) -> Result<PathBuf, StoreError> {
        let path = self.folder.join(log).join(format!("discarded-{name}"));
        match durable::replace(&path, note.as_bytes()) {
            Ok(()) => Ok(path),
            Err(source) => Err(StoreError::File { path, source }),
        }
    }

    /// The `.other` files of a log's stored contradictions.
    pub fn contradictions(&self, log: &str) -> Vec<PathBuf> {
        let entries = fs::read_dir(self.folder.join(log));
        let paths = entries.into_iter().flatten().flatten();
        let is_one = |path: &PathBuf| {
            let name = path.file_name().and_then(|name| name.to_str());
            name.is_some_and(|name| name.starts_with("contradiction-") && name.ends_with(".other"))
        };
        let mut found: Vec<PathBuf> = paths.map(|entry| entry.path()).filter(is_one).collect();
        found.sort();
        found
    }

    /// The path of a log's last accepted note.
    pub fn path(&self, log: &str) -> PathBuf {
        self.folder.join(log).join("checkpoint")
    }

    fn create_folder(&self, log: &str) -> io::Result<()> {
        let folder = self.folder.join(log);
        if !folder.is_dir() {
            fs::create_dir_all(&folder)?;
            wattle_client::system::sync_directory(&self.folder)?;
        }
        Ok(())
    }
}
