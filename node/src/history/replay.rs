//! Rereads stored history, checking full files against the open tiles, whose root is trusted.

use super::repair::{Suspects, cut};
use super::{History, HistoryError, Repairs, TILE_WIDTH, TileKind, TilePath};
use std::path::{Path, PathBuf};
use wattle_formats::entry::Entry;
use wattle_formats::hash::Hash;
use wattle_formats::log::tiles::{BoundError, BoundTiles, TileFile, parse_bundle, truncate};

const WIDTH: u64 = TILE_WIDTH as u64;

type Read = Box<dyn FnMut(&TilePath) -> Result<Option<Vec<u8>>, HistoryError> + Send>;

/// The history at one point in time. It returns only what it has checked against its root, and
/// reports any damage to the scrub.
pub(crate) struct FullFiles {
    pub(super) folder: PathBuf,
    pub(super) size: u64,
    pub(super) root: Hash,
    pub(super) open: Vec<TileFile>,
    pub(super) repairs: Repairs,
    published: u64,
    suspects: Suspects,
    tiles: BoundTiles<Read>,
}

impl History {
    /// One encoded entry, or `None` beyond the end of the history.
    pub(crate) fn entry(&self, place: u64) -> Result<Option<Vec<u8>>, HistoryError> {
        self.full_files().entry(place)
    }

    /// The files as they are now.
    pub(crate) fn full_files(&self) -> FullFiles {
        let folder = self.folder.clone();
        let read: Read = Box::new(move |path| read(&folder, path));
        FullFiles {
            folder: self.folder.clone(),
            size: self.size(),
            root: self.builder.root(),
            open: self.open_files(),
            repairs: self.repairs.clone(),
            published: self.published,
            suspects: self.suspects(),
            tiles: BoundTiles::new(self.size(), self.open_files(), read),
        }
    }
}

impl FullFiles {
    /// The number of leaves.
    pub(crate) fn size(&self) -> u64 {
        self.size
    }

    /// How many full bundles there are.
    pub(crate) fn bundles(&self) -> u64 {
        self.tiles.full_bundles()
    }

    /// Checks a full bundle, and the tiles above it.
    pub(crate) fn check(&mut self, index: u64) -> Result<(), HistoryError> {
        self.tiles
            .check(index)
            .map_err(|error| damaged(&self.folder, error))
    }

    /// The leaves of the bundle that holds a leaf, which must be in the history.
    pub(crate) fn bundle(&mut self, place: u64) -> Result<Vec<Vec<u8>>, HistoryError> {
        let index = place / WIDTH;
        if index < self.bundles() {
            let bundle = self.tiles.bundle(index);
            let bundle =
                bundle.map_err(|error| self.report(index, damaged(&self.folder, error)))?;
            return Ok(bundle.leaves().map(<[u8]>::to_vec).collect());
        }

        let mut open = self.open.iter();
        let open = open.find(|file| file.path.kind() == TileKind::Entries);
        let open = open.expect("a leaf beyond the full bundles is in the open one");
        let leaves = parse_bundle(&open.bytes, open.path.width()).expect("the builder wrote it");
        Ok(leaves.into_iter().map(<[u8]>::to_vec).collect())
    }

    /// One encoded entry, or `None` beyond the end of the history.
    pub(crate) fn entry(&mut self, place: u64) -> Result<Option<Vec<u8>>, HistoryError> {
        if place >= self.size {
            return Ok(None);
        }
        Ok(Some(
            self.bundle(place)?.swap_remove((place % WIDTH) as usize),
        ))
    }

    /// The leaves from `first` on.
    pub(crate) fn leaves_from(
        mut self,
        first: u64,
    ) -> impl Iterator<Item = Result<Vec<u8>, HistoryError>> {
        let bundles = first / WIDTH..self.size.div_ceil(WIDTH);
        bundles.flat_map(move |index| match self.bundle(index * WIDTH) {
            Ok(leaves) => {
                let skipped = first.saturating_sub(index * WIDTH) as usize;
                leaves.into_iter().skip(skipped).map(Ok).collect()
            }
            Err(error) => vec![Err(error)],
        })
    }

    /// The first leaf of the latest bundle from which reading meets both a batch header and a seal
    /// before leaf `before`, so that later leaves have a known time and seal. Returns 0 if there is
    /// none.
    pub(crate) fn seal_before(&mut self, before: u64) -> Result<u64, HistoryError> {
        let mut has_header = false;
        let mut has_seal = false;
        for index in (0..before.div_ceil(WIDTH)).rev() {
            let first = index * WIDTH;
            for (_, leaf) in (first..before).zip(&self.bundle(first)?) {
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

    /// A tile or a bundle of any width, if it is full by now or a checkpoint has covered it.
    pub(crate) fn tile(&self, path: &TilePath) -> Result<Option<Vec<u8>>, HistoryError> {
        let Some((bundle, full)) = self.bundle_below(path).zip(path.full()) else {
            let is_published = !path.is_full() && path.leaves().end <= self.published;
            let open = cut(&self.open, *path).filter(|_| is_published);
            return Ok(open.map(|file| file.bytes));
        };

        let checked = || {
            let bytes = read(&self.folder, &full)?.unwrap_or_default();
            self.prove(&full, &bytes).map(|()| truncate(bytes, path))
        };
        checked().map_err(|error| self.report(bundle, error))
    }

    /// Checks that these are the bytes of a full file.
    pub(super) fn prove(&self, path: &TilePath, bytes: &[u8]) -> Result<(), HistoryError> {
        let with_bytes = |wanted: &TilePath| {
            if wanted == path {
                Ok(Some(bytes.to_vec()))
            } else {
                read(&self.folder, wanted)
            }
        };
        BoundTiles::new(self.size, self.open.clone(), with_bytes)
            .check_file(path)
            .map_err(|error| damaged(&self.folder, error))
    }

    fn report(&self, bundle: u64, error: HistoryError) -> HistoryError {
        if matches!(error, HistoryError::Damaged { .. }) {
            self.suspects.add(bundle);
        }
        error
    }
}

/// Converts a verification failure into a history error.
fn damaged(folder: &Path, error: BoundError<HistoryError>) -> HistoryError {
    match error {
        BoundError::Damaged { path } => HistoryError::damaged(folder.join(path.to_string())),
        BoundError::Read { error, .. } => error,
    }
}

pub(super) fn read(folder: &Path, path: &TilePath) -> Result<Option<Vec<u8>>, HistoryError> {
    let file = folder.join(path.to_string());
    super::storage::read(folder, path).map_err(|source| HistoryError::unread(file, source))
}
