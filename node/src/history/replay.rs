//! Rereads stored history, checking full files against the open tiles, whose root is trusted.

use super::{History, HistoryError, Repairs, TILE_WIDTH, TileKind, TilePath};
use std::path::{Path, PathBuf};
use wattle_formats::entry::Entry;
use wattle_formats::hash::Hash;
use wattle_formats::log::tiles::{BoundError, BoundTiles, TileFile, parse_bundle};

impl History {
    /// Passes the leaves starting at `from` to `take`, one bundle at a time, with the index of its
    /// first leaf. Each bundle is first checked against the history's root, so that a corrupt one
    /// is never passed on.
    ///
    /// # Errors
    /// [`HistoryError::File`] and [`HistoryError::Damaged`], and any error from `take`.
    ///
    /// # Panics
    /// If `from` is not the first leaf of a bundle.
    pub(crate) fn read_again<E: From<HistoryError>>(
        &self,
        from: u64,
        mut take: impl FnMut(u64, &[Vec<u8>]) -> Result<(), E>,
    ) -> Result<(), E> {
        let width = u64::from(TILE_WIDTH);
        assert!(from.is_multiple_of(width), "bundles are read whole");
        let mut tiles = bound(&self.folder, self.size(), self.open_files());
        for index in from / width..tiles.full_bundles() {
            let bundle = tiles.bundle(index);
            let bundle = bundle.map_err(|error| damaged(&self.folder, error))?;
            let leaves: Vec<Vec<u8>> = bundle.leaves().map(<[u8]>::to_vec).collect();
            take(bundle.first(), &leaves)?;
        }
        let first = self.size() / width * width;
        if from <= first && first < self.size() {
            take(first, &self.bundle(first)?)?;
        }
        Ok(())
    }

    /// One encoded entry, checked against the history's root.
    pub(crate) fn entry(&self, place: u64) -> Result<Option<Vec<u8>>, HistoryError> {
        let width = u64::from(TILE_WIDTH);
        let index = place / width;
        let within = (place % width) as usize;
        let mut tiles = bound(&self.folder, self.size(), self.open_files());
        if index >= tiles.full_bundles() {
            return Ok(self.bundle(index * width)?.into_iter().nth(within));
        }
        let bundle = tiles
            .bundle(index)
            .map_err(|error| damaged(&self.folder, error))?;
        Ok(bundle.leaves().nth(within).map(<[u8]>::to_vec))
    }

    /// The first leaf of the latest bundle from which reading meets both a batch header and a seal
    /// before leaf `before`, so that later leaves have a known time and seal. Returns 0 if there is
    /// none.
    ///
    /// # Errors
    /// [`HistoryError::File`] and [`HistoryError::Damaged`].
    pub(crate) fn seal_before(&self, before: u64) -> Result<u64, HistoryError> {
        let width = u64::from(TILE_WIDTH);
        let mut tiles = bound(&self.folder, self.size(), self.open_files());
        let mut has_header = false;
        let mut has_seal = false;
        for index in (0..before.div_ceil(width)).rev() {
            let first = index * width;
            let leaves = if index < tiles.full_bundles() {
                let bundle = tiles.bundle(index);
                let bundle = bundle.map_err(|error| damaged(&self.folder, error))?;
                bundle.leaves().map(<[u8]>::to_vec).collect()
            } else {
                self.bundle(first)?
            };
            for (_, leaf) in (first..before).zip(&leaves) {
                let entry = Entry::decode(leaf);
                has_header |= matches!(entry, Ok(Entry::Batch { .. }));
                has_seal |= matches!(entry, Ok(Entry::Seal { .. }));
            }
            if has_header && has_seal {
                return Ok(first);
            }
        }
        Ok(0)
    }

    /// The full files as they are now.
    pub(crate) fn full_files(&self) -> FullFiles {
        let folder = self.folder.clone();
        let read = move |path: &TilePath| read(&folder, path);
        FullFiles {
            folder: self.folder.clone(),
            size: self.size(),
            root: self.builder.root(),
            open: self.open_files(),
            repairs: self.repairs.clone(),
            tiles: Box::new(BoundTiles::new(self.size(), self.open_files(), read)),
        }
    }

    /// The leaves of the bundle that starts at `first`. A full bundle is not checked against the
    /// root.
    pub(super) fn bundle(&self, first: u64) -> Result<Vec<Vec<u8>>, HistoryError> {
        let (open_first, open) = self.open_bundle();
        let width = u64::from(TILE_WIDTH).min(self.size() - first);
        let width = u16::try_from(width).expect("at most 256");
        let path = TilePath::new(TileKind::Entries, first / u64::from(TILE_WIDTH), width);
        let path = path.expect("a leaf that is there has a bundle");
        let bytes = if first == open_first {
            Some(open)
        } else {
            self.read(&path)?
        };
        let damaged = || HistoryError::damaged(self.folder.join(path.to_string()));
        let bytes = bytes.ok_or_else(damaged)?;
        let leaves = parse_bundle(&bytes, width).map_err(|_| damaged())?;
        Ok(leaves.into_iter().map(<[u8]>::to_vec).collect())
    }

    pub(super) fn read(&self, path: &TilePath) -> Result<Option<Vec<u8>>, HistoryError> {
        read(&self.folder, path)
    }
}

/// The history's full files at one point in time, for checking in the background.
pub(crate) struct FullFiles {
    pub(super) folder: PathBuf,
    pub(super) size: u64,
    pub(super) root: Hash,
    pub(super) open: Vec<TileFile>,
    pub(super) repairs: Repairs,
    tiles: Box<dyn Bundles + Send>,
}

/// A [`BoundTiles`] of the history's files.
trait Bundles {
    fn count(&self) -> u64;
    fn check(&mut self, index: u64) -> Result<(), BoundError<HistoryError>>;
}

impl<F: FnMut(&TilePath) -> Result<Option<Vec<u8>>, HistoryError>> Bundles for BoundTiles<F> {
    fn count(&self) -> u64 {
        self.full_bundles()
    }

    fn check(&mut self, index: u64) -> Result<(), BoundError<HistoryError>> {
        BoundTiles::check(self, index)
    }
}

impl FullFiles {
    /// How many full bundles there are.
    pub(crate) fn bundles(&self) -> u64 {
        self.tiles.count()
    }

    /// Checks one full file, and the tiles above it.
    pub(crate) fn check_file(&self, path: &TilePath) -> Result<(), HistoryError> {
        bound(&self.folder, self.size, self.open.clone())
            .check_file(path)
            .map_err(|error| damaged(&self.folder, error))
    }

    /// Checks a bundle, and the tiles above it.
    ///
    /// # Errors
    /// [`HistoryError::File`] and [`HistoryError::Damaged`].
    ///
    /// # Panics
    /// If there is no such bundle.
    pub(crate) fn check(&mut self, index: u64) -> Result<(), HistoryError> {
        self.tiles
            .check(index)
            .map_err(|error| damaged(&self.folder, error))
    }
}

/// A reader of full files that returns only content verified against the open tiles.
pub(super) fn bound(
    folder: &Path,
    size: u64,
    open: Vec<TileFile>,
) -> BoundTiles<impl FnMut(&TilePath) -> Result<Option<Vec<u8>>, HistoryError>> {
    BoundTiles::new(size, open, |path: &TilePath| read(folder, path))
}

/// Converts a verification failure into a history error.
pub(super) fn damaged(folder: &Path, error: BoundError<HistoryError>) -> HistoryError {
    match error {
        BoundError::Damaged { path } => HistoryError::damaged(folder.join(path.to_string())),
        BoundError::Read { error, .. } => error,
    }
}

pub(super) fn read(folder: &Path, path: &TilePath) -> Result<Option<Vec<u8>>, HistoryError> {
    let file = folder.join(path.to_string());
    super::storage::read(folder, path).map_err(|source| HistoryError::unread(file, source))
}
