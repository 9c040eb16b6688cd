//! Full tiles and bundles, which can be checked one by one against a right edge that is trusted.
//!
//! A full tile's root is one hash in the tile above it, and so on up to a partial (open) tile. Once
//! the partial tiles match a trusted root, any file of the log can be verified on its own, without
//! the leaves before it.

use super::path::{TileKind, TilePath, path_in};
use super::{TILE_WIDTH, TileFile, parse_bundle, parse_hash_tile};
use crate::hash::Hash;
use crate::log::tree::{complete_root, leaf_hash};
use wattle_ordered::Map;

/// Bytes of a leaf's length before it in a bundle.
const LENGTH_BYTES: usize = 2;

/// Reads the full files of a log of `size` leaves and verifies them against its partial tiles.
/// Unverified data is returned only as an [`UncheckedBundle`]. The last tile of each level is
/// cached, so that a sequential scan reads each file once.
#[derive(Debug)]
pub struct BoundTiles<F> {
    size: u64,
    open: Vec<TileFile>,
    read: F,
    /// By level: the last full tile that was checked.
    checked: Map<u8, (u64, Vec<Hash>)>,
}

/// The leaves of a full bundle, verified against the trusted root.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BoundBundle {
    first: u64,
    leaves: UncheckedBundle,
}

/// The unverified leaves of a full bundle.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UncheckedBundle {
    /// The file.
    bytes: Vec<u8>,
    /// Where each leaf begins and ends in it.
    places: Vec<(usize, usize)>,
}

/// Why a file cannot be read or verified.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BoundError<E> {
    /// A file is missing, malformed or inconsistent with the trusted partial tiles.
    #[error("{path} is missing or damaged; copy it from another node")]
    Damaged {
        /// The file.
        path: TilePath,
    },
    /// A file could not be read.
    #[error("cannot read {path}")]
    Read {
        /// The file.
        path: TilePath,
        /// Why.
        #[source]
        error: E,
    },
}

impl BoundBundle {
    /// Index of the first leaf.
    pub const fn first(&self) -> u64 {
        self.first
    }

    /// The leaves, 256 of them.
    pub fn leaves(&self) -> impl Iterator<Item = &[u8]> {
        self.leaves.leaves()
    }
}

impl UncheckedBundle {
    /// The leaves, 256 of them.
    pub fn leaves(&self) -> impl Iterator<Item = &[u8]> {
        let places = self.places.iter();
        places.map(|(begin, end)| &self.bytes[*begin..*end])
    }
}

impl<E, F: FnMut(&TilePath) -> Result<Option<Vec<u8>>, E>> BoundTiles<F> {
    /// A reader of the full files of a log of `size` leaves. `open` holds its partial files, from a
    /// [`TileBuilder`](super::TileBuilder) with a trusted root. `read` returns a full file's bytes,
    /// or `None` if it is missing.
    pub const fn new(size: u64, open: Vec<TileFile>, read: F) -> Self {
        Self {
            size,
            open,
            read,
            checked: Map::new(),
        }
    }

    /// How many full bundles the log has.
    pub const fn full_bundles(&self) -> u64 {
        self.size / TILE_WIDTH as u64
    }

    /// Reads a full bundle and verifies it against level 1, without reading its level-0 tile.
    ///
    /// # Errors
    /// [`BoundError`] if it, or a tile above it, is unreadable or damaged.
    ///
    /// # Panics
    /// If the log has no such full bundle.
    pub fn bundle(&mut self, index: u64) -> Result<BoundBundle, BoundError<E>> {
        let leaves = self.unchecked(index)?;
        let expected = self.hash(1, index)?;
        let mut hashes: Vec<Hash> = leaves.leaves().map(leaf_hash).collect();
        if complete_root(&mut hashes) != expected {
            let path = path_in(TileKind::Entries, index, TILE_WIDTH);
            return Err(BoundError::Damaged { path });
        }
        let first = index * u64::from(TILE_WIDTH);
        Ok(BoundBundle { first, leaves })
    }

    /// Reads a full bundle without verifying it, for callers that authenticate the leaves
    /// themselves.
    ///
    /// # Errors
    /// [`BoundError`] if it is missing, unreadable or malformed.
    ///
    /// # Panics
    /// If the log has no such full bundle.
    pub fn unchecked(&mut self, index: u64) -> Result<UncheckedBundle, BoundError<E>> {
        assert!(index < self.full_bundles(), "only full bundles are read");
        let path = path_in(TileKind::Entries, index, TILE_WIDTH);
        let bytes = self.bytes(path)?;
        let leaves = parse_bundle(&bytes, TILE_WIDTH);
        let leaves = leaves.map_err(|_| BoundError::Damaged { path })?;
        let mut end = 0;
        let places = leaves.iter().map(|leaf| {
            let begin = end + LENGTH_BYTES;
            end = begin + leaf.len();
            (begin, end)
        });
        let places = places.collect();
        Ok(UncheckedBundle { bytes, places })
    }

    /// Checks a full bundle, the tile of its leaves' hashes, and the tiles above.
    ///
    /// # Errors
    /// [`BoundError`] if one of them is unreadable or damaged.
    ///
    /// # Panics
    /// If the log has no such full bundle.
    pub fn check(&mut self, index: u64) -> Result<(), BoundError<E>> {
        self.bundle(index)?;
        self.tile(0, index)?;
        Ok(())
    }

    /// Checks one full file and the tiles above it, but nothing below it.
    ///
    /// # Errors
    /// [`BoundError`] if one of them is unreadable or damaged.
    ///
    /// # Panics
    /// If the log has no such full file.
    pub fn check_file(&mut self, path: &TilePath) -> Result<(), BoundError<E>> {
        match path.kind() {
            TileKind::Entries => self.bundle(path.index()).map(drop),
            TileKind::Hashes(level) => self.tile(level, path.index()).map(drop),
        }
    }

    /// The hashes of a full tile, by its level and number.
    fn tile(&mut self, level: u8, index: u64) -> Result<&[Hash], BoundError<E>> {
        let is_checked = |(checked, _): &(u64, Vec<Hash>)| *checked == index;
        if !self.checked.get(&level).is_some_and(is_checked) {
            let expected = self.hash(level + 1, index)?;
            let path = path_in(TileKind::Hashes(level), index, TILE_WIDTH);
            let bytes = self.bytes(path)?;
            let damaged = || BoundError::Damaged { path };
            let hashes = parse_hash_tile(&bytes, TILE_WIDTH).map_err(|_| damaged())?;
            if complete_root(&mut hashes.clone()) != expected {
                return Err(damaged());
            }
            self.checked.insert(level, (index, hashes));
        }
        Ok(&self.checked[&level].1)
    }

    /// One hash of a level, by its index across all of the level's tiles.
    fn hash(&mut self, level: u8, place: u64) -> Result<Hash, BoundError<E>> {
        let width = u64::from(TILE_WIDTH);
        let tile = place / width;
        let within = place % width;
        let within = usize::try_from(within).expect("a remainder of 256");
        let kind = TileKind::Hashes(level);
        let open = self
            .open
            .iter()
            .find(|file| file.path.kind() == kind && file.path.index() == tile);
        let Some(open) = open else {
            return Ok(self.tile(level, tile)?[within]);
        };
        let path = open.path;
        let hashes = parse_hash_tile(&open.bytes, path.width());
        let hashes = hashes.map_err(|_| BoundError::Damaged { path })?;
        let hash = hashes.get(within).copied();
        hash.ok_or(BoundError::Damaged { path })
    }

    fn bytes(&mut self, path: TilePath) -> Result<Vec<u8>, BoundError<E>> {
        let bytes = (self.read)(&path).map_err(|error| BoundError::Read { path, error })?;
        bytes.ok_or(BoundError::Damaged { path })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::tiles::TileBuilder;
    use std::collections::BTreeMap;
    use std::collections::BTreeSet;
    use std::convert::Infallible;

    type Files = BTreeMap<TilePath, Vec<u8>>;

    fn log(size: u64) -> (TileBuilder, Files) {
        let mut builder = TileBuilder::new();
        let mut files = Files::new();
        for leaf in 0..size {
            builder.push(&leaf.to_be_bytes());
            let full = builder.take_full().into_iter();
            files.extend(full.map(|file| (file.path, file.bytes)));
        }
        (builder, files)
    }

    fn read_all(builder: &TileBuilder, files: &Files) -> Result<u64, TilePath> {
        let read = |path: &TilePath| Ok::<_, Infallible>(files.get(path).cloned());
        let mut tiles = BoundTiles::new(builder.size(), builder.partials(), read);
        let mut leaf = 0u64;
        for index in 0..tiles.full_bundles() {
            let path_of = |error| match error {
                BoundError::Damaged { path } => path,
                BoundError::Read { error, .. } => match error {},
            };
            tiles.check(index).map_err(path_of)?;
            let bundle = tiles.bundle(index).map_err(path_of)?;
            assert_eq!(bundle.first(), leaf);
            for bytes in bundle.leaves() {
                assert_eq!(bytes, leaf.to_be_bytes());
                leaf += 1;
            }
        }
        Ok(leaf)
    }

    #[test]
    fn every_full_bundle_is_read_at_any_size() {
        for size in [0, 1, 255, 256, 300, 65_535, 65_536, 65_537, 140_000] {
            let (builder, files) = log(size);
            assert_eq!(read_all(&builder, &files), Ok(size / 256 * 256), "{size}");
        }
    }

    #[test]
    fn modified_or_missing_tile_is_reported_with_its_path() {
        let (builder, files) = log(66_000);
        let mut seen = BTreeSet::new();
        let highest = path_in(TileKind::Hashes(1), 0, TILE_WIDTH);
        for path in files.keys().step_by(101).chain([&highest]) {
            let mut changed = files.clone();
            let bytes = changed.get_mut(path).unwrap();
            let middle = bytes.len() / 2;
            bytes[middle] ^= 1;
            assert_eq!(read_all(&builder, &changed), Err(*path));
            changed.remove(path);
            assert_eq!(read_all(&builder, &changed), Err(*path));
            seen.insert(path.kind());
        }
        assert_eq!(seen.len(), 3, "bundles, and tiles of two levels");
    }

    #[test]
    fn entry_bundle_stored_at_the_wrong_index_is_rejected() {
        let (builder, _) = log(600);
        let (_, mut others) = log(600);
        let first = path_in(TileKind::Entries, 0, TILE_WIDTH);
        let second = path_in(TileKind::Entries, 1, TILE_WIDTH);
        let swapped = others[&second].clone();
        others.insert(first, swapped);
        assert_eq!(read_all(&builder, &others), Err(first));
    }
}
