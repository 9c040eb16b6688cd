//! Updates a park: immutable objects first, then the manifest, by compare-and-swap.
//!
//! An object's name contains the manifest revision that it was written for. Once that revision
//! exists, no job can commit the object any more, so it is safe to delete unless it is referenced.

use super::{Manifest, Object, key};
use crate::Error;
use crate::store::{Store, Version};
use std::collections::BTreeSet;
use std::hash::{BuildHasher as _, RandomState};
use wattle_formats::hash::sha256;

pub(crate) struct Transaction<'a> {
    pub(crate) store: &'a Store,
    pub(crate) manifest: Manifest,
    /// The bytes of objects written so far.
    pub(crate) written: u64,
    id: &'a str,
    version: Option<Version>,
}

impl<'a> Transaction<'a> {
    pub(crate) fn begin(store: &'a Store, id: &'a str) -> Result<Transaction<'a>, Error> {
        let (bytes, version) = store.get_versioned(&key(id))?.unzip();
        let manifest = bytes.map_or(Ok(Manifest::unsynced()), |bytes| {
            Manifest::parse(&bytes, id)
        })?;
        Ok(Transaction {
            store,
            manifest,
            written: 0,
            id,
            version,
        })
    }

    /// A unique name for the objects of a range, which the next commit must reference.
    pub(crate) fn stem(&self, from: u64, to: u64) -> String {
        let revision = self.manifest.revision + 1;
        let random = RandomState::new().hash_one(to);
        format!("{from:012}-{to:012}-{revision}-{random:016x}")
    }

    pub(crate) fn put(&mut self, name: &str, bytes: &[u8]) -> Result<Object, Error> {
        let key = format!("parks/{}/{name}", self.id);
        self.store.put(&key, bytes)?;
        self.written += bytes.len() as u64;
        Ok(Object {
            key,
            bytes: bytes.len() as u64,
            sha256: sha256(&[bytes]),
        })
    }

    pub(crate) fn keep_evidence(
        &mut self,
        size: u64,
        extension: &str,
        bytes: &[u8],
    ) -> Result<(), Error> {
        let hash = sha256(&[bytes]);
        if self
            .manifest
            .evidence
            .iter()
            .all(|kept| kept.sha256 != hash)
        {
            let object = self.put(
                &format!("evidence/{size}-{:.16}.{extension}", hash.to_string()),
                bytes,
            )?;
            self.manifest.evidence.push(object);
        }
        Ok(())
    }

    /// Whether another job has replaced the manifest.
    pub(crate) fn is_overtaken(&self) -> bool {
        let current = self.store.get_versioned(&key(self.id));
        current.is_ok_and(|current| current.map(|(_, version)| version) != self.version)
    }

    pub(crate) fn commit(&mut self) -> Result<(), Error> {
        self.manifest.revision += 1;
        let bytes = serde_json::to_vec_pretty(&self.manifest).expect("a manifest is valid JSON");
        self.version = Some(
            self.store
                .replace(&key(self.id), &bytes, self.version.as_ref())?,
        );
        // The update is complete. The next commit deletes whatever this one cannot.
        let _ = self.sweep();
        Ok(())
    }

    /// Deletes superseded objects, and those of jobs that were killed or overtaken.
    fn sweep(&self) -> Result<(), Error> {
        let manifest = &self.manifest;
        let segments = manifest
            .segments
            .iter()
            .chain(manifest.abandoned.iter().flatten());
        let objects = segments
            .map(|segment| &segment.archive)
            .chain(manifest.parts.values())
            .chain(&manifest.state)
            .chain(&manifest.collector);
        let used: BTreeSet<&String> = objects.map(|it| &it.key).chain(&manifest.retired).collect();
        let unused = |directory: &str| -> Result<Vec<String>, Error> {
            let mut keys = self
                .store
                .list(&format!("parks/{}/{directory}/", self.id))?;
            let revision = |key: &str| stem_of(key)?.split('-').nth(2)?.parse::<u64>().ok();
            keys.retain(|key| {
                !used.contains(key) && revision(key).is_some_and(|it| it <= manifest.revision)
            });
            Ok(keys)
        };
        // A job writes its state first. An archive without one is not a job's leftover: it may be
        // all that remains after a manifest was lost.
        let states = unused("state")?;
        let mut archives = if states.is_empty() {
            Vec::new()
        } else {
            unused("archive")?
        };
        archives.retain(|key| states.iter().any(|state| stem_of(state) == stem_of(key)));
        [archives, unused("parts")?, states]
            .concat()
            .iter()
            .try_for_each(|key| self.store.delete(key))
    }
}

fn stem_of(key: &str) -> Option<&str> {
    key.rsplit('/').next()?.split('.').next()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sweep_deletes_only_objects_that_can_no_longer_be_committed() {
        let scratch = tempfile::tempdir().unwrap();
        let store = Store::open(scratch.path().to_str().unwrap()).unwrap();
        let job = || {
            let mut job = Transaction::begin(&store, "a-1").unwrap();
            let state = job
                .put(&format!("state/{}.zst", job.stem(0, 9)), b"state")
                .unwrap();
            job.manifest.state = Some(state.clone());
            (job, state)
        };
        let (mut winner, first) = job();
        let (mut loser, lost) = job();
        winner.commit().unwrap();
        assert!(matches!(loser.commit(), Err(Error::Conflict)));
        let (mut next, second) = job();
        winner.sweep().unwrap();
        let kept = || [&first, &lost, &second].map(|object| object.read(&store).is_ok());
        assert_eq!(kept(), [true, false, true]);
        next.commit().unwrap();
        assert_eq!(kept(), [false, false, true]);
    }
}
