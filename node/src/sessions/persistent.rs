//! The sessions of tenants' browsers, which outlive a restart and the browser's script storage.
//!
//! A session only names a key. The ledger decides on each request whether that key may still read.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Mutex;

use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_market::interval::Timestamp;

use crate::folder;
use crate::panics::lock;

/// By the hash of its cookie, each session's key and the time at which that expires.
type Rows = BTreeMap<Hash, (PublicKey, Timestamp)>;

#[derive(Debug, Default)]
pub(super) struct PersistentSessions {
    path: Option<PathBuf>,
    rows: Mutex<Rows>,
    /// Orders the writes, without making readers wait for the disk.
    writing: Mutex<()>,
}

impl PersistentSessions {
    /// Without a readable file, browsers sign in again.
    pub(super) fn open(path: PathBuf) -> PersistentSessions {
        let bytes = std::fs::read(&path).unwrap_or_default();
        PersistentSessions {
            path: Some(path),
            rows: Mutex::new(serde_json::from_slice(&bytes).unwrap_or_default()),
            writing: Mutex::default(),
        }
    }

    pub(super) fn key(&self, session: &Hash) -> Option<PublicKey> {
        lock(&self.rows).get(session).map(|(key, _)| *key)
    }

    pub(super) fn insert(&self, session: Hash, key: PublicKey, now: Timestamp, expires: Timestamp) {
        {
            let mut rows = lock(&self.rows);
            rows.retain(|_, (other, end)| *other != key && *end > now);
            rows.insert(session, (key, expires));
        }
        self.store();
    }

    pub(super) fn remove(&self, session: &Hash) {
        if lock(&self.rows).remove(session).is_some() {
            self.store();
        }
    }

    pub(super) fn keys(&self) -> Vec<PublicKey> {
        lock(&self.rows).values().map(|(key, _)| *key).collect()
    }

    fn store(&self) {
        let (_turn, Some(path)) = (self.writing.lock(), &self.path) else {
            return;
        };
        let bytes = serde_json::to_vec(&*lock(&self.rows)).expect("sessions are valid JSON");
        if let Err(error) = folder::write_durably(path, &bytes) {
            tracing::warn!(path = %path.display(), %error, "cannot store browser sessions");
        }
    }
}
