//! Stores evidence of double-signing in `DATA/evidence`, one file per contradiction.
//!
//! Each file is named by its hash and written once, atomically and durably. A full store keeps the
//! oldest files, so that an offender cannot evict the first evidence by producing more. A file
//! about two heads is replaced only by one about the same heads with more signatures.

mod find;
pub(crate) mod record;

use crate::folder;
use std::path::{Path, PathBuf};
use std::{fs, io};
use wattle_formats::evidence::{Evidence, Subject};
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_ordered::Map;

/// The most files about conflicting events.
const EVENT_FILES_MAX: usize = 256;
/// The most such files per key. The first already convicts the key.
const EVENT_FILES_PER_KEY_MAX: usize = 2;
/// The most files about conflicting heads.
const HEAD_FILES_MAX: usize = 64;
/// The limit on the total size of all files.
const BYTES_MAX: u64 = 32 * 1024 * 1024;

/// The evidence that a node keeps.
#[derive(Debug)]
pub struct EvidenceStore {
    folder: PathBuf,
    kept: Map<Subject, StoredEvidence>,
    bytes: u64,
}

/// A stored evidence file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoredEvidence {
    /// Its name.
    pub id: Hash,
    /// Its length.
    pub bytes: u64,
    lines: usize,
}

/// The result of storing evidence.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StoreOutcome {
    /// It was newly stored.
    New,
    /// It replaced one about the same heads with fewer signatures.
    Extended,
    /// Equivalent or stronger evidence is already stored.
    Known,
    /// A storage limit has been reached.
    Full,
}

/// The folder cannot be used; the node stops.
#[derive(Debug, thiserror::Error)]
#[error(
    "cannot access evidence path {path}; check the directory, its permissions and free disk space"
)]
pub struct EvidenceFolderError {
    path: PathBuf,
    #[source]
    source: io::Error,
}

impl EvidenceStore {
    /// Opens the directory, creating it if needed. Invalid files are left in place for inspection
    /// and are not counted.
    ///
    /// # Errors
    /// [`EvidenceFolderError`].
    pub fn open(folder: &Path) -> Result<EvidenceStore, EvidenceFolderError> {
        let failed = |path: &Path| {
            let path = path.to_owned();
            move |source| EvidenceFolderError { path, source }
        };
        folder::create(folder).map_err(failed(folder))?;
        let mut store = EvidenceStore {
            folder: folder.to_owned(),
            kept: Map::new(),
            bytes: 0,
        };
        for entry in fs::read_dir(folder).map_err(failed(folder))? {
            let path = entry.map_err(failed(folder))?.path();
            let bytes = match fs::read(&path) {
                Err(error) if folder::is_damage(&error) => {
                    tracing::error!(path = %path.display(), %error, "cannot read evidence");
                    continue;
                }
                bytes => bytes.map_err(failed(&path))?,
            };
            match Evidence::parse(&bytes) {
                Ok(evidence) if path == store.path(&evidence.id()) => store.insert(&evidence),
                _ => {
                    tracing::warn!(path = %path.display(), "invalid file in the evidence \
                         directory");
                }
            }
        }
        Ok(store)
    }

    /// Stores evidence durably, if it is new and there is room.
    ///
    /// # Errors
    /// [`EvidenceFolderError`].
    pub fn record(&mut self, evidence: &Evidence) -> Result<StoreOutcome, EvidenceFolderError> {
        let subject = evidence.subject();
        let before = self.kept.get(&subject).copied();
        match before {
            Some(before) if before.lines >= evidence.lines() => return Ok(StoreOutcome::Known),
            None if !self.has_room(&subject) => return Ok(StoreOutcome::Full),
            _ => {}
        }
        if self.bytes + evidence.bytes().len() as u64 > BYTES_MAX {
            return Ok(StoreOutcome::Full);
        }
        let path = self.path(&evidence.id());
        folder::write_durably(&path, evidence.bytes())
            .map_err(|source| EvidenceFolderError { path, source })?;
        if let Some(before) = before {
            self.bytes -= before.bytes;
            // If removal fails, the next start uses the file with more signatures.
            let _ = fs::remove_file(self.path(&before.id));
        }
        self.insert(evidence);
        Ok(match before {
            Some(_) => StoreOutcome::Extended,
            None => StoreOutcome::New,
        })
    }

    /// Whether evidence on this subject would be stored, so that callers can avoid building it.
    pub(crate) fn wants(&self, subject: &Subject) -> bool {
        let is_complete = matches!(subject, Subject::Events { .. });
        match self.kept.get(subject) {
            Some(_) => !is_complete,
            None => self.has_room(subject),
        }
    }

    /// All stored evidence.
    pub fn list(&self) -> impl Iterator<Item = (&Subject, &StoredEvidence)> {
        self.kept.iter()
    }

    /// How many files are kept.
    pub fn len(&self) -> usize {
        self.kept.len()
    }

    /// Whether nothing is kept.
    pub fn is_empty(&self) -> bool {
        self.kept.is_empty()
    }

    /// What a file is about.
    pub(crate) fn subject_of(&self, id: &Hash) -> Option<Subject> {
        let mut kept = self.kept.iter();
        kept.find(|(_, kept)| kept.id == *id)
            .map(|(subject, _)| *subject)
    }

    /// The path of the file with this ID.
    pub fn path(&self, id: &Hash) -> PathBuf {
        self.folder.join(id.to_string())
    }

    fn has_room(&self, subject: &Subject) -> bool {
        let of_key = |key: &PublicKey| {
            let least = Subject::Events {
                key: *key,
                sequence: 0,
            };
            let most = Subject::Events {
                key: *key,
                sequence: u64::MAX,
            };
            self.kept.range(least..=most).count()
        };
        let is_event = |subject: &&Subject| matches!(subject, Subject::Events { .. });
        let events = self.kept.keys().filter(is_event).count();
        match subject {
            Subject::Events { key, .. } => {
                events < EVENT_FILES_MAX && of_key(key) < EVENT_FILES_PER_KEY_MAX
            }
            Subject::Heads { .. } => self.kept.len() - events < HEAD_FILES_MAX,
        }
    }

    fn insert(&mut self, evidence: &Evidence) {
        let stored = StoredEvidence {
            id: evidence.id(),
            bytes: evidence.bytes().len() as u64,
            lines: evidence.lines(),
        };
        let known = self.kept.get(&evidence.subject());
        if known.is_none_or(|known| known.lines < stored.lines) {
            self.kept.insert(evidence.subject(), stored);
        }
        self.bytes += stored.bytes;
    }
}

#[cfg(test)]
mod tests;
