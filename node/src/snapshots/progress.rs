//! The progress of a catch-up, in `DATA/catching-up`, so that a restart does not repeat it.
//!
//! It is a snapshot file and the leader's manifest. It is only a cache: if it is missing, damaged
//! or outdated, the catch-up begins at the node's last real snapshot.

use std::fs;
use std::path::{Path, PathBuf};
use std::thread::JoinHandle;

use anyhow::{Context as _, bail, ensure};
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::sha256;
use wattle_formats::log::tiles::TileFile;
use wattle_replica::message::PeerMessage;
use wattle_replica::replica::Replica;
use wattle_replica::snapshot::{FrozenLedger, Manifest};

use super::{SnapshotPosition, file, load_newest, store};
use crate::folder;
use crate::history::History;

const FOLDER: &str = "catching-up";
/// The manifest as a peer message, after its SHA-256.
const MANIFEST: &str = "manifest";
/// Between two saves, the node replays at least one entry for this many bytes of the last one, so
/// that saving takes a small share of the time.
const BYTES_PER_ENTRY: u64 = 50;

/// What an interrupted catch-up has left.
pub(crate) struct SavedCatchUp {
    manifest: Manifest,
    frozen: FrozenLedger,
    partials: Vec<TileFile>,
}

impl SavedCatchUp {
    pub(crate) fn load(data_dir: &Path, genesis: &Genesis) -> Option<SavedCatchUp> {
        let directory = Some(data_dir.join(FOLDER)).filter(|it| it.exists())?;
        let loaded = read(&directory, genesis).inspect_err(|error| {
            let error = format!("{error:#}");
            tracing::warn!(error, "cannot use the progress of the last catch-up");
        });
        loaded.ok()
    }

    /// Returns the history at the saved position, if the replica continues from there.
    pub(crate) fn resume(self, replica: &mut Replica, data_dir: &Path) -> Option<History> {
        let size = self.frozen.head.size;
        let root = self.frozen.head.root;
        let history = History::resume(&data_dir.join("history"), (size, root), &self.partials);
        let history = history.ok()?;
        (replica.resume_catch_up(self.manifest, self.frozen)).then_some(history)
    }
}

fn read(directory: &Path, genesis: &Genesis) -> anyhow::Result<SavedCatchUp> {
    let bytes = fs::read(directory.join(MANIFEST))?;
    let (hash, message) = bytes
        .split_first_chunk()
        .context("the manifest is truncated")?;
    ensure!(sha256(&[message]).0 == *hash, "the manifest is damaged");
    let Ok(PeerMessage::Manifest(manifest)) = PeerMessage::decode(message) else {
        bail!("the manifest has an unknown format");
    };
    let ((file, _), ledger) = load_newest(directory, genesis)?.context("it has no snapshot")?;
    let head = file.snapshot.head;
    Ok(SavedCatchUp {
        manifest,
        frozen: FrozenLedger { head, ledger },
        partials: file.partials,
    })
}

/// Saves the progress on a thread of its own, and removes it when the catch-up has ended.
pub(crate) struct CatchUpSaver {
    directory: PathBuf,
    entries_min: u64,
    /// The ledger's size at the last save, or when the catch-up began.
    saved_size: Option<u64>,
    saved_bytes: u64,
    /// Returns the size of the file that it wrote.
    writer: Option<JoinHandle<u64>>,
    may_exist: bool,
}

impl CatchUpSaver {
    /// Saves at most once in `entries_min` ledger entries.
    pub(crate) fn new(data_dir: &Path, entries_min: u64) -> CatchUpSaver {
        CatchUpSaver {
            directory: data_dir.join(FOLDER),
            entries_min,
            saved_size: None,
            saved_bytes: 0,
            writer: None,
            may_exist: true,
        }
    }

    /// To be called after the replica's outputs, when the history has all of the ledger's leaves.
    pub(crate) fn observe(&mut self, replica: &mut Replica, history: &History) {
        if self.writer.as_ref().is_some_and(|it| !it.is_finished()) {
            return;
        }
        if let Some(writer) = self.writer.take() {
            self.saved_bytes = writer.join().unwrap_or(0);
        }
        if replica.catches_up_to().is_none() {
            self.saved_size = None;
            if std::mem::take(&mut self.may_exist) {
                let _ = fs::remove_dir_all(&self.directory);
            }
            return;
        }
        let size = replica.ledger().size();
        let step = self.entries_min.max(self.saved_bytes / BYTES_PER_ENTRY);
        if size - *self.saved_size.get_or_insert(size) < step || size != history.size() {
            return;
        }
        let Some((manifest, FrozenLedger { head, mut ledger })) = replica.catch_up_progress()
        else {
            return;
        };
        (self.saved_size, self.may_exist) = (Some(size), true);
        let directory = self.directory.clone();
        let partials = history.open_files();
        let save = move || {
            let _watched = crate::watchdog::watch();
            let message = PeerMessage::Manifest(manifest).encode();
            let position = SnapshotPosition { head, partials };
            let bytes = [&sha256(&[&message]).0[..], &message].concat();
            folder::write_durably(&directory.join(MANIFEST), &bytes)?;
            let written = store(&directory, &position, &mut |out| {
                file::stream(out, &position, &mut ledger)
            })?;
            anyhow::Ok(written.bytes)
        };
        let thread = std::thread::Builder::new().name("catch-up".to_owned());
        let spawned = thread.spawn(move || {
            let failed = |error: &anyhow::Error| tracing::warn!(%error, "cannot save the catch-up");
            save().inspect_err(failed).unwrap_or(0)
        });
        self.writer = spawned.ok();
    }
}
