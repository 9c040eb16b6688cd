//! Checks the history in the background and repairs corrupt files, since startup reads only the end
//! of the log.
//!
//! A thread slowly and repeatedly checks each bundle and the tiles above it against the node's open
//! tiles, and then checks the index files. A bundle that a request could not read goes first. A
//! damaged file is renamed, so that it is not served, and is requested from the peers until one of
//! them supplies it. A damaged index file is built again from the history.

mod peers;
mod startup;
#[cfg(test)]
mod tests;

pub(crate) use peers::{PeerHistory, PieceInbox};
pub(crate) use startup::{NotRepaired, open_index};

use crate::event_loop::{Handle, LoopClosed, View};
use crate::history::{BundleStorage, FullFiles, HistoryError, Suspects};
use crate::panics::lock;
use anyhow::Context as _;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use wattle_formats::hash::Hash;
use wattle_formats::log::tiles::{TILE_WIDTH, TilePath};
use wattle_formats::log::tree::Tree;

/// Between two bundles: a year of a park of a hundred tenants is read in an hour and a half.
const BUNDLE_PAUSE: Duration = Duration::from_millis(100);
/// Between two passes, and between two checks of the published checkpoint's partial files.
const PASS_PAUSE: Duration = Duration::from_secs(30);
/// Between two checks of the index.
const INDEX_CHECK_PERIOD: Duration = Duration::from_secs(3_600);
/// Between two looks for an index file in which a read has met damage.
const INDEX_POLL: Duration = Duration::from_secs(1);
/// Between two attempts to repair a file.
const RETRY: Duration = Duration::from_secs(5);

/// The scrub's findings, shared with the code that reports them.
#[derive(Debug, Default)]
pub struct Scrub {
    checked: AtomicU64,
    /// The files that could not be repaired.
    damaged: Mutex<BTreeSet<TilePath>>,
}

impl Scrub {
    /// Bundles that were checked since the start.
    pub(crate) fn checked(&self) -> u64 {
        self.checked.load(Ordering::Relaxed)
    }

    /// Files of the history that are damaged or missing, as far as is known.
    pub(crate) fn damaged(&self) -> u64 {
        lock(&self.damaged).len() as u64
    }

    /// The first of those files.
    pub(crate) fn first_damaged(&self) -> Option<TilePath> {
        lock(&self.damaged).first().copied()
    }
}

/// Starts the thread, which ends with the process, or with the loop that it asks.
/// `peers` fetches damaged files, and `storage` is the form for intact bundles.
///
/// # Errors
/// If the thread cannot be started.
pub(crate) fn start(
    handle: Handle,
    peers: PeerHistory,
    storage: BundleStorage,
) -> anyhow::Result<Arc<Scrub>> {
    let checker = Checker::new(peers);
    let scrub = Arc::clone(&checker.scrub);
    let mut worker = Worker {
        handle,
        runtime: tokio::runtime::Handle::current(),
        checker,
        suspects: Suspects::default(),
        next_retry: Instant::now(),
        next_rebuild: Instant::now(),
        storage,
        next_partials: Instant::now() + PASS_PAUSE,
    };
    std::thread::Builder::new()
        .name("scrub".to_owned())
        .spawn(move || worker.run())
        .context("cannot start the thread that checks the history")?;
    Ok(scrub)
}

/// Decides what is checked when.
struct Worker {
    handle: Handle,
    runtime: tokio::runtime::Handle,
    checker: Checker,
    suspects: Suspects,
    next_retry: Instant,
    next_rebuild: Instant,
    storage: BundleStorage,
    next_partials: Instant,
}

impl Worker {
    fn run(&mut self) -> Result<(), LoopClosed> {
        self.suspects = self.ask(|view| view.history.suspects())?;
        let mut next_index = Instant::now();
        loop {
            let mut files = self.ask(|view| view.history.full_files())?;
            let mut storage = Some(self.storage);
            let mut converted = 0;
            for bundle in 0..files.bundles() {
                let is_intact = self.checker.check(&mut files, bundle);
                match storage
                    .filter(|_| is_intact)
                    .map(|it| files.convert(bundle, it))
                {
                    Some(Ok(true)) => converted += 1,
                    Some(Err(error)) => {
                        tracing::warn!(%error, bundle, "cannot convert a history file; will retry");
                        storage = None;
                    }
                    Some(Ok(false)) | None => {}
                }
                self.pause(BUNDLE_PAUSE)?;
            }
            if let Some(form) = storage.filter(|_| converted > 0) {
                tracing::info!(files = converted, ?form, "finished converting the history");
            }
            if next_index <= Instant::now() {
                for checked in self.ask(|view| view.index.files())?.checks() {
                    if let Err(error) = checked {
                        tracing::error!(%error, "cannot read an index file");
                    }
                    self.pause(BUNDLE_PAUSE)?;
                }
                next_index = Instant::now() + INDEX_CHECK_PERIOD;
            }
            self.pause(PASS_PAUSE)?;
        }
    }

    /// Waits, while handling the checks and repairs that cannot wait for the next pass.
    fn pause(&mut self, time: Duration) -> Result<(), LoopClosed> {
        let end = Instant::now() + time;
        while Instant::now() < end {
            std::thread::sleep(BUNDLE_PAUSE);
            while let Some(suspect) = self.suspects.first() {
                let mut files = self.ask(|view| view.history.full_files())?;
                self.checker.check(&mut files, suspect.index());
                self.suspects.remove(suspect.index());
            }
            if self.checker.scrub.damaged() > 0 && self.next_retry <= Instant::now() {
                let mut files = self.ask(|view| view.history.full_files())?;
                self.checker.retry(&mut files);
                self.next_retry = Instant::now() + RETRY;
            }
            if self.next_rebuild <= Instant::now() {
                self.next_rebuild = self.rebuild_index()?;
            }
            if self.next_partials <= Instant::now() {
                self.repair_partials()?;
                self.next_partials = Instant::now() + PASS_PAUSE;
            }
        }
        Ok(())
    }

    /// Runs on the event loop, which also writes and removes these few small files.
    fn repair_partials(&self) -> Result<(), LoopClosed> {
        self.ask(|view| {
            if let Err(error) = view.history.repair_checkpoint() {
                tracing::error!(%error, "cannot restore the checkpoint");
            }
            let files = view.history.full_files();
            for file in view.history.published_partials() {
                if let Err(error) = files.repair_partial(&file) {
                    tracing::error!(%error, "cannot repair a history file");
                }
            }
        })
    }

    /// Builds a damaged index file again, if there is one. Returns when to look for the next.
    fn rebuild_index(&self) -> Result<Instant, LoopClosed> {
        let index = self.ask(|view| view.index.files())?;
        if index.is_damaged() {
            let mut history = self.ask(|view| view.history.full_files())?;
            if let Err(error) = index.rebuild(&mut history) {
                tracing::error!(%error, "cannot rebuild a damaged index file");
                return Ok(Instant::now() + RETRY);
            }
        }
        Ok(Instant::now() + INDEX_POLL)
    }

    fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(&View) -> T + Send + 'static,
    ) -> Result<T, LoopClosed> {
        self.runtime.block_on(self.handle.ask(question))
    }
}

/// Returns the proven leaves that follow a tree.
type Fetch = Box<dyn FnMut(&Tree, u64, &Hash) -> Option<Vec<Vec<u8>>> + Send>;

/// Checks and repairs bundles, and keeps the list of damaged files.
struct Checker {
    scrub: Arc<Scrub>,
    fetch: Fetch,
    /// The file whose repair failed last, so that the next attempt begins after it.
    retried: Option<TilePath>,
}

impl Checker {
    fn new(mut peers: PeerHistory) -> Checker {
        Checker {
            scrub: Arc::default(),
            fetch: Box::new(move |tree, size, root| peers.fetch(tree, size, root)),
            retried: None,
        }
    }

    /// Checks a bundle and the tiles above it. Files that are known to be damaged wait for a retry.
    /// Returns whether the bundle is intact afterward.
    fn check(&mut self, files: &mut FullFiles, bundle: u64) -> bool {
        let mut seen = lock(&self.scrub.damaged).clone();
        // Check twice, because the error may be transient.
        while let Err(error) = files.check(bundle).or_else(|_| files.check(bundle)) {
            let HistoryError::Damaged { path: file, source } = &error else {
                tracing::error!(%error, "cannot check a history bundle");
                return false;
            };
            let Some(path) = files.name_of(file).filter(|it| seen.insert(*it)) else {
                return false;
            };
            tracing::error!(
                file = %file.display(),
                error = source.as_ref().map(tracing::field::display),
                "a history file is damaged or missing"
            );
            // A denied file may only need another owner.
            let is_denied = source
                .as_ref()
                .is_some_and(|it| it.kind() == std::io::ErrorKind::PermissionDenied);
            if !is_denied && let Err(error) = files.set_aside(&path) {
                tracing::error!(file = %file.display(), %error, "cannot quarantine the file");
            }
            if !self.repair(files, &path) {
                lock(&self.scrub.damaged).insert(path);
                return false;
            }
        }
        self.scrub.checked.fetch_add(1, Ordering::Relaxed);
        true
    }

    /// Goes through the damaged files until a repair fails, which can take seconds.
    fn retry(&mut self, files: &mut FullFiles) {
        let mut paths = Vec::from_iter(lock(&self.scrub.damaged).iter().copied());
        let first = paths.partition_point(|it| Some(*it) <= self.retried);
        paths.rotate_left(first);
        for path in paths {
            let bundle = path.leaves().start / u64::from(TILE_WIDTH);
            // An operator may have copied it from a backup.
            if files.check(bundle).is_err() && !self.repair(files, &path) {
                self.retried = Some(path);
                return;
            }
            lock(&self.scrub.damaged).remove(&path);
            self.check(files, bundle);
        }
    }

    fn repair(&mut self, files: &FullFiles, path: &TilePath) -> bool {
        let repaired = files.repair(path, &mut self.fetch);
        repaired.unwrap_or_else(|error| {
            tracing::error!(%error, "cannot repair a history file");
            false
        })
    }
}
