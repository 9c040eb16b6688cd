//! Replaces damaged files with content that is known to belong to the node's own ledger.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use wattle_formats::hash::Hash;
use wattle_formats::log::tiles::{
    TILE_WIDTH, TileBuilder, TileFile, TileKind, TilePath, parse_bundle, parse_hash_tile,
    partials_of, truncate,
};
use wattle_formats::log::tree::{Tree, leaf_hash};

use super::replay::read;
use super::{FullFiles, History, HistoryError};
use crate::folder;
use crate::panics::lock;

const WIDTH: u64 = TILE_WIDTH as u64;
/// Further bundles that reads report wait for the next pass of the scrub.
const SUSPECTS_MAX: usize = 256;

/// Returns the leaves that follow a tree, once they are proven against a size and root.
type Fetch<'a> = dyn FnMut(&Tree, u64, &Hash) -> Option<Vec<Vec<u8>>> + 'a;

/// Counts the files that were repaired since the start.
#[derive(Debug, Clone, Default)]
pub(crate) struct Repairs(Arc<AtomicU64>);

/// The bundles in which a read has met damage, until the scrub has checked them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Suspects(Arc<Mutex<BTreeSet<u64>>>);

impl Suspects {
    pub(crate) fn add(&self, bundle: u64) {
        let mut bundles = lock(&self.0);
        if bundles.len() < SUSPECTS_MAX {
            bundles.insert(bundle);
        }
    }

    pub(crate) fn first(&self) -> Option<TilePath> {
        TilePath::new(TileKind::Entries, *lock(&self.0).first()?, TILE_WIDTH).ok()
    }

    pub(crate) fn remove(&self, bundle: u64) {
        lock(&self.0).remove(&bundle);
    }
}

impl Repairs {
    /// Writes a file unless it already has this content. The old one is kept beside it.
    fn replace(&self, history: &Path, file: &TileFile) -> Result<(), HistoryError> {
        if stored(history, &file.path).as_ref() == Some(&file.bytes) {
            return Ok(());
        }
        let path = history.join(file.path.to_string());
        let written = super::storage::set_aside(history, &file.path)
            .and_then(|()| folder::write_durably(&path, &file.bytes));
        if let Err(source) = written {
            return Err(HistoryError::File { path, source });
        }
        self.0.fetch_add(1, Ordering::Relaxed);
        tracing::warn!(file = %path.display(), "repaired a damaged history file; check the disk");
        Ok(())
    }
}

impl History {
    /// The number of files that were repaired since the start.
    pub(crate) fn repaired(&self) -> u64 {
        self.repairs.0.load(Ordering::Relaxed)
    }

    /// Writes a full file that the node has just computed from committed entries.
    pub(super) fn write_full(&self, file: &TileFile) -> Result<(), HistoryError> {
        let path = self.folder.join(file.path.to_string());
        match read(&self.folder, &file.path) {
            Ok(None) => self
                .storage
                .write(&self.folder, file)
                .map_err(|source| HistoryError::File { path, source }),
            Ok(Some(bytes)) if bytes == file.bytes => Ok(()),
            Ok(Some(_)) if is_self_consistent(&self.folder, &file.path) => {
                Err(HistoryError::Differs { path })
            }
            Ok(Some(_)) | Err(HistoryError::Damaged { .. }) => {
                self.repairs.replace(&self.folder, file)
            }
            Err(error) => Err(error),
        }
    }

    /// What the published checkpoint's partial files must contain, as far as that is in memory.
    pub(crate) fn published_partials(&self) -> Vec<TileFile> {
        if self.published > self.size() {
            return Vec::new();
        }
        let open = self.open_files();
        let paths = partials_of(self.published);
        paths.filter_map(|path| cut(&open, path)).collect()
    }

    /// Rewrites the published checkpoint and its retained copy, if they are missing or damaged.
    pub(crate) fn repair_checkpoint(&self) -> std::io::Result<()> {
        let Some(note) = lock(&self.reader.published).clone() else {
            return Ok(());
        };
        for name in ["checkpoint", &format!("checkpoints/{}", self.published)] {
            let path = self.folder.join(name);
            if std::fs::read(&path).ok().as_deref() != Some(note.as_bytes()) {
                folder::write_durably(&path, note.as_bytes())?;
            }
        }
        Ok(())
    }

    /// The bundles in which a read has met damage.
    pub(crate) fn suspects(&self) -> Suspects {
        self.suspects.clone()
    }
}

impl FullFiles {
    /// The tile or bundle that an error names.
    pub(crate) fn name_of(&self, file: &Path) -> Option<TilePath> {
        file.strip_prefix(&self.folder).ok()?.to_str()?.parse().ok()
    }

    /// The first bundle whose check covers a file, if that file is full by now.
    pub(crate) fn bundle_below(&self, path: &TilePath) -> Option<u64> {
        let leaves = path.full()?.leaves();
        (leaves.end <= self.size).then_some(leaves.start / WIDTH)
    }

    /// Rewrites a partial file that differs from what it must contain.
    pub(crate) fn repair_partial(&self, file: &TileFile) -> Result<(), HistoryError> {
        self.repairs.replace(&self.folder, file)
    }

    /// Repairs a full file, from the node's own bundles or backup, or else from what `fetch`
    /// returns. Returns false if none has it.
    pub(crate) fn repair(&self, path: &TilePath, fetch: &mut Fetch) -> Result<bool, HistoryError> {
        let leaves = path.leaves();
        let mut builder = match self.builder_at(leaves.start) {
            Ok(builder) => builder,
            // The tiles above a file are needed to prove it.
            Err(above) if above.leaves().count() > leaves.clone().count() => {
                return Ok(self.repair(&above, fetch)? && self.repair(path, fetch)?);
            }
            Err(_) => return Ok(false),
        };
        if let Some(file) = self.recompute(path).or_else(|| self.backed_up(path)) {
            return self.repairs.replace(&self.folder, &file).map(|()| true);
        }
        while builder.size() < leaves.end {
            let Some(proven) = fetch(&builder.tree(), self.size, &self.root) else {
                return Ok(false);
            };
            for leaf in proven {
                builder.push(&leaf);
            }
            for file in builder.take_full() {
                self.repairs.replace(&self.folder, &file)?;
            }
        }
        Ok(true)
    }

    /// A bundle from this machine's backup, if the node's own root proves it.
    fn backed_up(&self, path: &TilePath) -> Option<TileFile> {
        let bytes = super::backup::bundle(self.folder.parent()?, *path)?;
        self.prove(path, &bytes).ok()?;
        Some(TileFile { path: *path, bytes })
    }

    /// A hash tile from the bundles below it, if they agree with the tiles above it.
    fn recompute(&self, path: &TilePath) -> Option<TileFile> {
        let leaves = path.leaves();
        let mut builder = self.builder_at(leaves.start).ok()?;
        let mut file = None;
        for index in leaves.start / WIDTH..leaves.end / WIDTH {
            let bundle = TilePath::new(TileKind::Entries, index, TILE_WIDTH).ok()?;
            for leaf in parse_bundle(&stored(&self.folder, &bundle)?, TILE_WIDTH).ok()? {
                builder.push(leaf);
            }
            file = builder
                .take_full()
                .into_iter()
                .find(|tile| tile.path == *path);
        }
        let file = file?;
        let expected = self.builder_at(leaves.end).ok()?;
        (expected.root() == builder.root()).then_some(file)
    }

    /// The builder of the first `size` leaves, or the full tile that is missing for it.
    fn builder_at(&self, size: u64) -> Result<TileBuilder, TilePath> {
        let partial = |path: TilePath| {
            let full = path.full().unwrap_or(path);
            let of_full = || {
                let bytes = stored(&self.folder, &full)?;
                parse_hash_tile(&bytes, TILE_WIDTH).ok()?;
                let bytes = truncate(bytes, &path)?;
                Some(TileFile { path, bytes })
            };
            cut(&self.open, path).or_else(of_full).ok_or(full)
        };
        let partials: Vec<TileFile> = partials_of(size).map(partial).collect::<Result<_, _>>()?;
        Ok(TileBuilder::resume(size, &partials).expect("whole bundles leave only hash tiles open"))
    }
}

/// A partial file as the beginning of an open one.
pub(super) fn cut(open: &[TileFile], path: TilePath) -> Option<TileFile> {
    let is_same =
        |tile: &&TileFile| (tile.path.kind(), tile.path.index()) == (path.kind(), path.index());
    let bytes = truncate(open.iter().find(is_same)?.bytes.clone(), &path)?;
    Some(TileFile { path, bytes })
}

fn stored(history: &Path, path: &TilePath) -> Option<Vec<u8>> {
    read(history, path).ok().flatten()
}

/// Whether a stored bundle matches its stored hash tile, which rules out accidental damage.
fn is_self_consistent(history: &Path, path: &TilePath) -> bool {
    let file = |kind| {
        stored(
            history,
            &TilePath::new(kind, path.index(), TILE_WIDTH).ok()?,
        )
    };
    let compare = || {
        let hashes = parse_hash_tile(&file(TileKind::Hashes(0))?, TILE_WIDTH).ok()?;
        let bundle = file(TileKind::Entries)?;
        let leaves = parse_bundle(&bundle, TILE_WIDTH).ok()?;
        Some(leaves.into_iter().map(leaf_hash).eq(hashes))
    };
    matches!(path.kind(), TileKind::Entries | TileKind::Hashes(0)) && compare() == Some(true)
}
