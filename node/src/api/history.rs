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
use crate::history::HistoryReader;
use crate::index::Offsets;
use crate::scrub::Scrub;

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
        let scrub = Arc::clone(&self.scrub);
        let asked = self.ask(move |view| {
            let log = Log {
                files,
                scrub,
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
    scrub: Arc<Scrub>,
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
            let read = if indexes[0] < self.open.0 {
                self.read_stored(indexes, &mut leaves)
            } else {
                self.read_open(indexes, &mut leaves)
            };
            read.map_err(|error| {
                self.scrub.suspect(indexes[0] / WIDTH);
                if self.scrub.damaged() > 0 {
                    return Failure::damaged_history();
                }
                Failure::internal(
                    "read an entry bundle",
                    &format!("entry {}: {error}", indexes[0]),
                )
            })?;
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

    fn read_stored(&self, indexes: &[u64], leaves: &mut Vec<Vec<u8>>) -> io::Result<()> {
        let _watched = crate::watchdog::watch();
        let mut file = self.files.open_bundle(indexes[0] / WIDTH)?;
        for run in indexes.chunk_by(|a, b| a + 1 == *b) {
            let range = self.offsets.bytes_of(run[0], run.len())?;
            // A damaged index must not decide how much memory is used.
            let length = range.len().min(run.len() * (usize::from(u16::MAX) + 2));
            let bytes = file.read(range.start as usize..range.start as usize + length)?;
            let parsed = parse_bundle(&bytes, run.len() as u16).map_err(io::Error::other)?;
            leaves.extend(parsed.into_iter().map(<[u8]>::to_vec));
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
    found.map_err(|error| Failure::internal("read the index", &error))
}
