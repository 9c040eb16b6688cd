//! The one way in which requests read the history and its index.
//!
//! A request takes a permit, lets the event loop hand out index cursors, and then reads on a
//! blocking thread. The threads that carry replication never wait for a file.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::log::tiles::{TILE_WIDTH, parse_bundle};

use super::Api;
use super::failure::{Failure, calculate};
use crate::event_loop::View;
use crate::folder;
use crate::history::{HistoryReader, Suspects};
use crate::index::Offsets;

/// Requests that read at the same time. With two, one long read does not stop all others.
const READERS: usize = 2;
/// A request that gets no permit in this time is refused.
const WAIT_MAX: Duration = Duration::from_secs(8);
const WIDTH: u64 = TILE_WIDTH as u64;
/// The number of entries that a long read decodes at a time.
pub(super) const ENTRIES_AT_ONCE: usize = 1_024;

pub(super) fn permits() -> Arc<Semaphore> {
    Arc::new(Semaphore::new(READERS))
}

impl Api {
    /// Runs `find` on the event loop, and `work` on the ledger as it was at that moment.
    pub(super) async fn read<Q: Send + 'static, T: Send + 'static>(
        &self,
        find: impl FnOnce(&View) -> Q + Send + 'static,
        work: impl FnOnce(Q, &Log) -> Result<T, Failure> + Send + 'static,
    ) -> Result<T, Failure> {
        let permit = self.permit().await?;
        let files = self.history.clone();
        let asked = self.ask(move |view| {
            let log = Log {
                files,
                suspects: view.history.suspects(),
                offsets: view.index.offsets(),
                open: view.history.open_bundle(),
                size: view.history.size(),
            };
            // A ledger is large, and every future that awaits this one would reserve room for it.
            (Box::new(find(view)), log)
        });
        let (found, log) = asked.await?;
        blocking(permit, move || work(*found, &log)).await
    }

    /// The same for work that needs nothing from the event loop.
    pub(super) async fn read_files<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Api) -> Result<T, Failure> + Send + 'static,
    ) -> Result<T, Failure> {
        let api = self.clone();
        blocking(self.permit().await?, move || work(&api)).await
    }

    async fn permit(&self) -> Result<OwnedSemaphorePermit, Failure> {
        let permit = tokio::time::timeout(WAIT_MAX, Arc::clone(&self.readers).acquire_owned());
        let permit = permit.await.map_err(|_| Failure::overloaded())?;
        permit.map_err(|_| Failure::stopping())
    }
}

/// The permit stays with the work, which goes on even if its request is dropped.
async fn blocking<T: Send + 'static>(
    permit: OwnedSemaphorePermit,
    work: impl FnOnce() -> Result<T, Failure> + Send + 'static,
) -> Result<T, Failure> {
    calculate(move || {
        let _permit = permit;
        work()
    })
    .await?
}

/// The ledger's entries at one moment.
pub(super) struct Log {
    files: HistoryReader,
    suspects: Suspects,
    offsets: Offsets,
    /// The first entry of the open bundle, and its bytes.
    open: (u64, Vec<u8>),
    size: u64,
}

impl Log {
    /// The encoded entries at some indexes. Ascending indexes open each file once.
    pub(super) fn leaves(&self, indexes: &[u64]) -> Result<Vec<Vec<u8>>, Failure> {
        let mut leaves = Vec::with_capacity(indexes.len());
        for indexes in indexes.chunk_by(|a, b| a / WIDTH == b / WIDTH) {
            if indexes[0] < self.open.0 {
                self.read_stored(indexes, &mut leaves)?;
            } else {
                let read = self.read_open(indexes, &mut leaves);
                read.map_err(|error| Failure::internal("read an entry bundle", &error))?;
            }
        }
        Ok(leaves)
    }

    /// The decoded entries at some indexes.
    pub(super) fn entries(&self, indexes: &[u64]) -> Result<Vec<Entry>, Failure> {
        let decode = |leaf: Vec<u8>| Entry::decode(&leaf);
        let entries: Result<_, _> = self.leaves(indexes)?.into_iter().map(decode).collect();
        entries.map_err(|error| Failure::internal("decode a ledger entry", &error))
    }

    /// The facts at some indexes, each with its index.
    pub(super) fn facts(&self, indexes: &[u64]) -> Result<Vec<(u64, Fact)>, Failure> {
        let entries = indexes.iter().zip(self.entries(indexes)?);
        let facts = entries.filter_map(|(index, entry)| match entry {
            Entry::Derived { fact, .. } => Some((*index, fact)),
            _ => None,
        });
        Ok(facts.collect())
    }

    /// Reads from one full bundle, and compares each leaf with its checksum in the index.
    fn read_stored(&self, indexes: &[u64], leaves: &mut Vec<Vec<u8>>) -> Result<(), Failure> {
        let _watched = crate::watchdog::watch();
        let bundle = indexes[0] / WIDTH;
        let damaged = || {
            self.suspects.add(bundle);
            Failure::damaged()
        };
        let unread = |error: io::Error| {
            if folder::is_lasting(&error) {
                damaged()
            } else {
                Failure::internal("read an entry bundle", &error)
            }
        };

        let mut file = self.files.open_bundle(bundle).map_err(unread)?;
        for run in indexes.chunk_by(|a, b| a + 1 == *b) {
            let (range, stored) = indexed(self.offsets.find(run[0], run.len()))?;
            let bytes = file.read(range).map_err(unread)?;
            let parsed = parse_bundle(&bytes, run.len() as u16).map_err(|_| damaged())?;
            for (leaf, stored) in parsed.into_iter().zip(stored) {
                leaves.push(
                    stored
                        .matches(leaf)
                        .then(|| leaf.to_vec())
                        .ok_or_else(damaged)?,
                );
            }
        }
        Ok(())
    }

    fn read_open(&self, indexes: &[u64], leaves: &mut Vec<Vec<u8>>) -> io::Result<()> {
        let (first, bytes) = &self.open;
        let open = parse_bundle(bytes, (self.size - first) as u16).map_err(io::Error::other)?;
        for index in indexes {
            let leaf = open.get((index - first) as usize);
            leaves.push(leaf.ok_or(io::ErrorKind::NotFound)?.to_vec());
        }
        Ok(())
    }
}

/// What an index cursor has read.
pub(super) fn indexed<T>(found: io::Result<T>) -> Result<T, Failure> {
    found.map_err(|error| {
        if folder::is_lasting(&error) {
            Failure::damaged()
        } else {
            Failure::internal("read the index", &error)
        }
    })
}
