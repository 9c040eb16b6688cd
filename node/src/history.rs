//! The immutable history: the leaves as C2SP tile files, and the published checkpoint.
//!
//! `DATA/history` is a valid log at all times, so a regulator can copy it while the node runs. Full
//! tiles and bundles are written once, durably. Each seal writes the partial files for its size and
//! then replaces the checkpoint atomically. A copy that takes `checkpoint` first is complete,
//! because partial files of older checkpoints are retained for a while (`partials`). Partial files
//! and the checkpoint are not synced: they are recreated at startup, and nothing acknowledged
//! depends on them. The copies in `checkpoints/` are synced, because their signers may be gone by
//! then.

mod backup;
mod months;
mod partials;
mod piece;
mod reader;
mod repair;
mod replay;
mod storage;

pub use reader::HistoryReader;
pub(crate) use repair::{Repairs, Suspects};
pub(crate) use replay::FullFiles;
pub(crate) use storage::BundleStorage;

use crate::folder;
use crate::panics::lock;
use months::MonthEnds;
use partials::RetainedPartials;
use std::path::{Path, PathBuf};
use std::{fs, io};
use wattle_formats::hash::Hash;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::Note;
use wattle_formats::log::tiles::{
    TILE_WIDTH, TileBuilder, TileFile, TileKind, TilePath, partials_of, truncate,
};
use wattle_formats::log::tree::HashedLeaf;
use wattle_market::interval::Timestamp;
use wattle_ordered::Set;

/// The number of published checkpoints to retain: about three days at one seal per minute. Clients
/// that need an older one keep their own copy.
pub(crate) const CHECKPOINTS_KEPT_MAX: usize = 4_096;

/// Entry bundles that are written at the same time, each with its hash tile.
const CONCURRENT_BUNDLES: usize = 4;

/// The history of one node, open for appending.
#[derive(Debug)]
pub struct History {
    folder: PathBuf,
    builder: TileBuilder,
    partials: RetainedPartials,
    published: u64,
    /// Sizes of the retained checkpoints that are subject to eviction.
    kept: Set<u64>,
    months: MonthEnds,
    storage: BundleStorage,
    repairs: Repairs,
    suspects: Suspects,
    reader: HistoryReader,
}

/// A history error, which stops the node.
#[derive(Debug, thiserror::Error)]
pub enum HistoryError {
    /// A file cannot be read or written.
    #[error(
        "cannot access history path {path}; check the directory, its permissions and free \
         disk space"
    )]
    File {
        /// The file or folder.
        path: PathBuf,
        /// The underlying I/O error.
        #[source]
        source: io::Error,
    },
    /// A bundle and its hash tile agree with each other, but not with the ledger. They are not
    /// damaged, but belong to another history.
    #[error(
        "{path} does not match the ledger; compare it with another node's copy and find the \
         cause before restarting"
    )]
    Differs {
        /// The file.
        path: PathBuf,
    },
    /// A snapshot's open tiles are not those of its log.
    #[error(
        "the snapshot of {size} entries does not match the history: {reason}; move it out of the \
         snapshots directory and restart"
    )]
    Snapshot {
        /// Leaves.
        size: u64,
        /// The inconsistency.
        reason: String,
    },
    /// A history file is missing, corrupt or unreadable.
    #[error(
        "history file {path} is missing or damaged; start a node that has it, or copy it from a \
         backup, where its name may end in .gz, with: sudo install -o wattle -m 600 FILE DIRECTORY"
    )]
    Damaged {
        /// The file.
        path: PathBuf,
        /// The I/O error, if the file is unreadable.
        #[source]
        source: Option<io::Error>,
    },
}

impl HistoryError {
    /// The error for a missing or corrupt file.
    fn damaged(path: PathBuf) -> HistoryError {
        HistoryError::Damaged { path, source: None }
    }

    /// A file that is denied or does not unpack counts as damaged. A lack of descriptors or memory
    /// does not, because it passes.
    fn unread(path: PathBuf, source: io::Error) -> HistoryError {
        if folder::is_lasting(&source) {
            HistoryError::Damaged {
                path,
                source: Some(source),
            }
        } else {
            HistoryError::File { path, source }
        }
    }
}

impl History {
    /// Opens the history at its first leaf. At startup, all leaves are appended again and compared
    /// with the existing files.
    ///
    /// # Errors
    /// [`HistoryError::File`].
    pub fn open(folder: &Path) -> Result<History, HistoryError> {
        History::open_with(folder, TileBuilder::new())
    }

    /// Opens the history at a snapshot with `size` leaves, this root and these partial files. Later
    /// leaves are appended again and compared.
    ///
    /// # Errors
    /// [`HistoryError::File`], and [`HistoryError::Snapshot`] if the partial files do not match the
    /// size and root.
    pub fn resume(
        folder: &Path,
        (size, root): (u64, Hash),
        partials: &[TileFile],
    ) -> Result<History, HistoryError> {
        let builder = TileBuilder::resume(size, partials)
            .map_err(|error| error.to_string())
            .and_then(|builder| match builder.root() {
                found if found == root => Ok(builder),
                found => Err(format!("found root {found}, expected {root}")),
            })
            .map_err(|reason| HistoryError::Snapshot { size, reason })?;
        History::open_with(folder, builder)
    }

    fn open_with(folder: &Path, builder: TileBuilder) -> Result<History, HistoryError> {
        let failed = |source| HistoryError::File {
            path: folder.to_owned(),
            source,
        };
        folder::create(folder).map_err(failed)?;
        let size = published_size(folder)?;
        let months = MonthEnds::open(folder).map_err(failed)?;
        let mut kept = kept_sizes(&folder.join("checkpoints")).map_err(failed)?;
        let for_months = months.retained_sizes();
        kept.retain(|size| !for_months.contains(size));
        let with_partials: Set<u64> = kept.iter().copied().chain(size).collect();
        Ok(History {
            folder: folder.to_owned(),
            builder,
            partials: RetainedPartials::of(with_partials.into_iter()),
            published: size.unwrap_or(0),
            kept,
            months,
            storage: BundleStorage::from_environment()
                .map_err(|error| failed(io::Error::other(error)))?,
            repairs: Repairs::default(),
            suspects: Suspects::default(),
            reader: HistoryReader::new(folder),
        })
    }

    /// Rewrites the partial files of checkpoints published before startup, which a power cut may
    /// have lost. Call it after their leaves have been appended again.
    ///
    /// # Errors
    /// [`HistoryError::File`] and [`HistoryError::Damaged`].
    pub(crate) fn restore_partials(&self) -> Result<(), HistoryError> {
        // Later committed entries have yet to arrive from the leader.
        let retained = self
            .partials
            .sizes()
            .filter(|size| *size <= self.builder.size());
        for size in retained {
            self.write_partials(size)?;
        }
        Ok(())
    }

    /// Appends leaves, of which the first has the given index.
    ///
    /// # Errors
    /// [`HistoryError::File`] and [`HistoryError::Differs`].
    ///
    /// # Panics
    /// If the leaves do not follow the last one: the replica would have lost count.
    pub fn append(&mut self, first: u64, leaves: &[Vec<u8>]) -> Result<(), HistoryError> {
        self.append_with(first, leaves, |builder, leaf| _ = builder.push(leaf))
    }

    /// Like [`History::append`], without hashing the leaves again.
    pub(crate) fn append_hashed(
        &mut self,
        first: u64,
        leaves: &[HashedLeaf],
    ) -> Result<(), HistoryError> {
        self.append_with(first, leaves, TileBuilder::push_hashed)
    }

    fn append_with<T>(
        &mut self,
        first: u64,
        leaves: &[T],
        push: fn(&mut TileBuilder, &T),
    ) -> Result<(), HistoryError> {
        assert_eq!(
            first,
            self.builder.size(),
            "leaves are appended without a gap"
        );
        for leaves in leaves.chunks(CONCURRENT_BUNDLES * usize::from(TILE_WIDTH)) {
            for leaf in leaves {
                push(&mut self.builder, leaf);
            }
            let files = self.builder.take_full();
            self.write_together(&files)?;
        }
        Ok(())
    }

    /// Writes files concurrently, so that the disk can combine their syncs.
    fn write_together(&self, files: &[TileFile]) -> Result<(), HistoryError> {
        let Some((first, others)) = files.split_first() else {
            return Ok(());
        };
        std::thread::scope(|scope| {
            let mut threads = Vec::new();
            for file in others {
                match std::thread::Builder::new().spawn_scoped(scope, || self.write_full(file)) {
                    Ok(thread) => threads.push(thread),
                    Err(_) => self.write_full(file)?,
                }
            }
            self.write_full(first)?;
            threads
                .into_iter()
                .try_for_each(|thread| thread.join().expect("writing a file does not panic"))
        })
    }

    /// Writes the partial files for `size`, then the signed note as `checkpoint`. Removes partial
    /// files that only expired checkpoints need.
    ///
    /// # Errors
    /// [`HistoryError::File`] and [`HistoryError::Damaged`].
    ///
    /// # Panics
    /// If the history has not that many leaves yet: the replica publishes what it has appended.
    pub fn publish(&mut self, size: u64, note: &str) -> Result<(), HistoryError> {
        assert!(
            size <= self.builder.size(),
            "a checkpoint is of leaves that were appended"
        );
        let bytes = if size == self.published {
            0
        } else {
            self.write_partials(size)?
        };
        let failed = |path| move |source| HistoryError::File { path, source };
        let retained = self.folder.join("checkpoints").join(size.to_string());
        folder::write_durably(&retained, note.as_bytes()).map_err(failed(retained))?;
        let latest = self.folder.join("checkpoint");
        folder::write_whole(&latest, note.as_bytes()).map_err(failed(latest))?;
        *lock(&self.reader.published) = Some(note.to_owned());
        if size != self.published {
            for path in self.partials.publish(size, bytes) {
                self.remove_partial(&path);
            }
        }
        self.published = size;
        if !self.months.is_retained(size) {
            self.kept.insert(size);
        }
        while self.kept.len() > CHECKPOINTS_KEPT_MAX {
            self.forget_oldest();
        }
        Ok(())
    }

    /// Retains the latest checkpoint permanently if it completes a month. A failure is harmless,
    /// because a later one is retained instead. `final_due` is the time of the next interval's
    /// final settlement, in parks that have one.
    pub(crate) fn keep_for_month(&mut self, clock: (Timestamp, i16), final_due: Option<Timestamp>) {
        let published = self.published;
        let size = self.builder.size();
        let (now, offset) = clock;
        let is_kept = self
            .months
            .published(published, now, offset, size, final_due);
        self.note_kept(is_kept);
    }

    /// Like `keep_for_month`, for a month closed under the billing rules, which have no fixed
    /// closing day. `end` identifies the month. Returns false if it already has its checkpoint.
    pub(crate) fn keep_for_close(&mut self, end: Timestamp) -> bool {
        let is_new = !self.months.has(end);
        let is_kept = self.months.keep(end.0, self.published, self.builder.size());
        self.note_kept(is_kept);
        is_new
    }

    fn note_kept(&mut self, is_kept: std::io::Result<bool>) {
        match is_kept {
            Ok(true) => {
                self.kept.remove(&self.published);
            }
            Ok(false) => {}
            Err(error) => tracing::warn!(%error, "cannot save the month-end checkpoint"),
        }
    }

    /// Keeps checkpoints of the former voters permanently, because nobody can sign them again.
    pub(crate) fn inherit(&self, notes: &[(u64, Vec<u8>)]) -> io::Result<()> {
        for (size, note) in notes {
            folder::write_durably(&self.folder.join(format!("checkpoints/{size}")), note)?;
        }
        self.months.inherit(notes.iter().map(|(size, _)| *size))
    }

    /// Removes the oldest checkpoint that is kept. One that cannot be removed does no harm, and is
    /// found again at the next start.
    fn forget_oldest(&mut self) {
        if let Some(size) = self.kept.pop_first() {
            let _ = fs::remove_file(self.folder.join("checkpoints").join(size.to_string()));
        }
    }

    /// Number of leaves.
    pub fn size(&self) -> u64 {
        self.builder.size()
    }

    /// Size of the last checkpoint published; 0 before the first.
    pub fn published(&self) -> u64 {
        self.published
    }

    /// The open bundle, with the index of its first leaf.
    pub(crate) fn open_bundle(&self) -> (u64, Vec<u8>) {
        let width = u64::from(TILE_WIDTH);
        let first = self.builder.size() / width * width;
        let partials = self.builder.partials();
        let bundle = partials
            .into_iter()
            .find(|file| file.path.kind() == TileKind::Entries);
        (first, bundle.map_or_else(Vec::new, |file| file.bytes))
    }

    /// The partial tiles and the partial bundle, which follow the full files.
    pub fn open_files(&self) -> Vec<TileFile> {
        self.builder.partials()
    }

    /// A reader for the history's files that is independent of the writer.
    pub fn reader(&self) -> HistoryReader {
        self.reader.clone()
    }

    /// Writes the partial files for `size` and returns their total length. One that derives from a
    /// damaged file is skipped and not served, and the node keeps running.
    fn write_partials(&self, size: u64) -> Result<u64, HistoryError> {
        let mut written = 0;
        for path in partials_of(size) {
            let bytes = match self.content(&path) {
                Ok(bytes) => bytes,
                Err(error @ HistoryError::Damaged { .. }) => {
                    tracing::error!(size, %path, %error, "cannot serve a partial tile");
                    continue;
                }
                Err(error) => return Err(error),
            };
            written += bytes.len() as u64;
            let target = self.folder.join(path.to_string());
            folder::write_whole(&target, &bytes).map_err(|source| HistoryError::File {
                path: target,
                source,
            })?;
        }
        Ok(written)
    }

    /// The content of an earlier partial file, which is a prefix of the current tile.
    fn content(&self, path: &TilePath) -> Result<Vec<u8>, HistoryError> {
        if let Some(file) = repair::cut(&self.builder.partials(), *path) {
            return Ok(file.bytes);
        }
        let full = path
            .full()
            .expect("a tile that was filled is within the bounds of a log");
        let source = self.folder.join(full.to_string());
        let bytes = replay::read(&self.folder, &full)?;
        bytes
            .and_then(|bytes| truncate(bytes, path))
            .ok_or_else(|| HistoryError::damaged(source))
    }

    /// Removes an outdated partial file, and its directory if empty. A failure is harmless, because
    /// no served checkpoint refers to that width.
    fn remove_partial(&self, path: &TilePath) {
        let path = self.folder.join(path.to_string());
        let _ = fs::remove_file(&path);
        if let Some(parent) = path.parent() {
            let _ = fs::remove_dir(parent);
        }
    }
}

/// The size of the checkpoint in a directory. A truncated checkpoint is removed and an unreadable
/// one is set aside; the next seal writes another.
fn published_size(folder: &Path) -> Result<Option<u64>, HistoryError> {
    let path = folder.join("checkpoint");
    let failed = |source| HistoryError::File {
        path: path.clone(),
        source,
    };
    let bytes = match folder::read_if_there(&path) {
        Ok(Some(bytes)) => bytes,
        Ok(None) => return Ok(None),
        Err(error) if folder::is_damage(&error) => {
            tracing::error!(file = %path.display(), %error, "cannot read the checkpoint");
            folder::set_aside(&path).map_err(failed)?;
            return Ok(None);
        }
        Err(error) => return Err(failed(error)),
    };
    let note = Note::parse(&bytes).ok();
    match note.and_then(|note| Checkpoint::parse(note.text()).ok()) {
        Some(checkpoint) => Ok(Some(checkpoint.size())),
        None => {
            fs::remove_file(&path).map_err(failed)?;
            Ok(None)
        }
    }
}

/// Sizes of the checkpoints or partial tiles in a folder, which need not be there yet.
pub(crate) fn kept_sizes(folder: &Path) -> io::Result<Set<u64>> {
    let entries = match fs::read_dir(folder) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Set::new()),
        Err(error) => return Err(error),
    };
    let mut sizes = Set::new();
    for entry in entries {
        sizes.extend(
            entry?
                .file_name()
                .to_str()
                .and_then(|name| name.parse::<u64>().ok()),
        );
    }
    Ok(sizes)
}

#[cfg(test)]
mod tests;
