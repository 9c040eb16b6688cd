//! Authenticated reads. Each file is checked against a root before it is used, so sources can be
//! combined freely, and a damaged copy is never mistaken for something that the park signed.

use super::Tip;
use super::sources::SourceProgress;
use super::stored::StoredSegments;
use crate::limits::OPEN_DELIVERIES_MAX;
use crate::status::{Condition, SourceState};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use wattle_formats::hash::Hash;
use wattle_formats::log::proof::{self, LeafHashes};
use wattle_formats::log::tiles::{
    TILE_WIDTH, TileKind, parse_bundle, parse_hash_tile, partials_of, truncate,
};
use wattle_formats::log::tree::leaf_hash;
use wattle_formats::log::{TileHashes, TilePath};
use wattle_verify::start::path_in_log;

pub(super) const WIDTH: u64 = TILE_WIDTH as u64;

pub(super) type TileMap = BTreeMap<TilePath, Vec<u8>>;

/// No source has a correct copy of a file.
#[derive(Debug, Clone, Copy)]
pub(super) struct Unavailable {
    pub(super) path: TilePath,
    /// Whether a source of this history has a complete copy with other content.
    is_altered: bool,
}

impl From<Unavailable> for Condition {
    fn from(unavailable: Unavailable) -> Condition {
        let file = unavailable.path.to_string();
        if unavailable.is_altered {
            Condition::Altered { file }
        } else {
            Condition::Incomplete { file }
        }
    }
}

#[derive(Clone, Copy)]
enum Holder {
    Place(usize),
    History(usize),
}

pub(super) struct Tiles<'a> {
    pub(super) places: Vec<SourceProgress>,
    pub(super) stored: StoredSegments<'a>,
    /// The bytes read from places.
    pub(super) fetched: u64,
    /// The authenticated hash tiles of each tree, which include all its partial ones.
    trees: BTreeMap<Tip, Result<TileMap, Unavailable>>,
    /// Pairs in which the first tree is a proven prefix of the second.
    prefixes: BTreeSet<(Tip, Tip)>,
    open: VecDeque<usize>,
}

impl<'a> Tiles<'a> {
    pub(super) fn new(places: Vec<SourceProgress>, stored: StoredSegments<'a>) -> Tiles<'a> {
        Tiles {
            places,
            stored,
            fetched: 0,
            trees: BTreeMap::new(),
            prefixes: BTreeSet::new(),
            open: VecDeque::new(),
        }
    }

    /// Whether one of two trees is a prefix of the other.
    pub(super) fn agree(&mut self, one: Tip, other: Tip) -> Result<bool, Unavailable> {
        let small = one.min(other);
        let large = one.max(other);
        let agree = self.is_related(small, large) || self.root_at(large, small.0)? == small.1;
        if agree {
            self.prefixes.insert((small, large));
        }
        Ok(agree)
    }

    /// Whether `tree` provably starts with `prefix`.
    pub(super) fn contains(&mut self, tree: Tip, prefix: Tip) -> bool {
        prefix.0 <= tree.0 && self.agree(prefix, tree).unwrap_or(false)
    }

    pub(super) fn root_at(&mut self, tip: Tip, size: u64) -> Result<Hash, Unavailable> {
        if size == tip.0 {
            return Ok(tip.1);
        }
        let edge = edge_of(size).map(|path| Ok((path, self.hashes(tip, path)?)));
        Ok(edge_root(size, &edge.collect::<Result<_, _>>()?))
    }

    /// A hash tile of the tree or of one of its prefixes.
    pub(super) fn hashes(&mut self, tip: Tip, path: TilePath) -> Result<Vec<u8>, Unavailable> {
        let own = path_in(tip, path.kind(), path.index());
        if !self.tree(tip)?.contains_key(&own) {
            let root = self.parent_hash(tip, own)?;
            let found = self.find(tip, &[own], |files| {
                (tile_root(&files[&own]) == Some(root)).then_some(files)
            })?;
            self.tree(tip)?.extend(found);
        }
        Ok(truncate(self.tree(tip)?[&own].clone(), &path).expect("the path is inside the tree"))
    }

    /// An entry bundle. Its hash tile is computed, which saves a download.
    pub(super) fn bundle(
        &mut self,
        tip: Tip,
        index: u64,
    ) -> Result<(TilePath, Vec<u8>), Unavailable> {
        let [path, tile] =
            [TileKind::Entries, TileKind::Hashes(0)].map(|kind| path_in(tip, kind, index));
        let root = if tile.is_full() {
            Some(self.parent_hash(tip, tile)?)
        } else {
            tile_root(&self.hashes(tip, tile)?)
        };
        let (bytes, hashes) = self.find(tip, &[path], |mut files| {
            let bytes = files.remove(&path)?;
            let leaves = parse_bundle(&bytes, path.width()).ok()?;
            let hashes = leaves
                .into_iter()
                .map(|leaf| leaf_hash(leaf).0)
                .collect::<Vec<_>>()
                .concat();
            (tile_root(&hashes) == root).then_some((bytes, hashes))
        })?;
        self.tree(tip)?.insert(tile, hashes);
        Ok((path, bytes))
    }

    /// Frees the hash tiles that precede an entry.
    pub(super) fn release(&mut self, tip: Tip, before: u64) {
        if let Some(Ok(tiles)) = self.trees.get_mut(&tip) {
            tiles.retain(|path, _| !path.is_full() || path.leaves().end > before);
        }
    }

    fn tree(&mut self, tip: Tip) -> Result<&mut TileMap, Unavailable> {
        if !self.trees.contains_key(&tip) {
            let paths: Vec<TilePath> = edge_of(tip.0).collect();
            let edge = self.find(tip, &paths, |files| {
                (edge_root(tip.0, &files) == tip.1).then_some(files)
            });
            self.trees.insert(tip, edge);
        }
        let tree = self
            .trees
            .get_mut(&tip)
            .expect("the tree was just inserted");
        tree.as_mut().map_err(|error| *error)
    }

    /// The root that a full hash tile must have.
    fn parent_hash(&mut self, tip: Tip, tile: TilePath) -> Result<Hash, Unavailable> {
        let TileKind::Hashes(level) = tile.kind() else {
            unreachable!("bundles have no parent")
        };
        let parent = self.hashes(
            tip,
            path_in(tip, TileKind::Hashes(level + 1), tile.index() / WIDTH),
        )?;
        Ok(Hash(parent.as_chunks().0[(tile.index() % WIDTH) as usize]))
    }

    /// Reads `paths` from one holder after another, until `check` accepts them.
    fn find<T>(
        &mut self,
        tip: Tip,
        paths: &[TilePath],
        check: impl Fn(TileMap) -> Option<T>,
    ) -> Result<T, Unavailable> {
        let mut error = Unavailable {
            path: paths[0],
            is_altered: false,
        };
        for holder in self.holders(tip, error.path) {
            let files = paths
                .iter()
                .map(|path| Some((*path, self.read(holder, *path)?)));
            let Some(files) = files.collect() else {
                continue;
            };
            if let Some(found) = check(files) {
                return Ok(found);
            }
            // The other side of a fork differs without being damaged.
            if let Holder::Place(index) = holder
                && self.offers(index, tip)
            {
                error.is_altered = true;
                self.places[index].state = SourceState::Damaged;
                self.places[index].detail = Some(error.path.to_string());
            }
        }
        Err(error)
    }

    /// Who may have a file, best first. A hash tile is cheaper to download than a stored archive.
    fn holders(&self, tip: Tip, path: TilePath) -> Vec<Holder> {
        let places =
            (0..self.places.len()).filter(|index| self.places[*index].size() >= path.leaves().end);
        let histories = (0..self.stored.histories.len()).map(Holder::History);
        let mut holders: Vec<Holder> = histories.chain(places.map(Holder::Place)).collect();
        holders.sort_by_key(|holder| match *holder {
            Holder::History(_) if path.kind() == TileKind::Entries => 0,
            Holder::Place(index) if self.places[index].detail.is_some() => 3,
            Holder::Place(index) if self.offers(index, tip) => 1,
            Holder::Place(_) => 2,
            Holder::History(_) => 4,
        });
        holders
    }

    fn read(&mut self, holder: Holder, path: TilePath) -> Option<Vec<u8>> {
        let index = match holder {
            Holder::History(history) => return self.stored.read(history, path),
            Holder::Place(index) => index,
        };
        self.open.retain(|open| *open != index);
        self.open.push_back(index);
        if self.open.len() > OPEN_DELIVERIES_MAX {
            self.places[self.open.pop_front()?].close();
        }
        self.places[index]
            .read(path)
            .inspect(|bytes| self.fetched += bytes.len() as u64)
    }

    fn offers(&self, place: usize, tip: Tip) -> bool {
        self.places[place]
            .tip()
            .is_some_and(|own| self.is_related(own, tip))
    }

    fn is_related(&self, one: Tip, other: Tip) -> bool {
        one == other || self.prefixes.contains(&(one.min(other), one.max(other)))
    }
}

fn path_in(tip: Tip, kind: TileKind, index: u64) -> TilePath {
    path_in_log(kind, index, tip.0).expect("only files inside the tree are requested")
}

/// The partial hash tiles, which together determine the root.
fn edge_of(size: u64) -> impl Iterator<Item = TilePath> {
    partials_of(size).filter(|path| path.kind() != TileKind::Entries)
}

fn edge_root(size: u64, edge: &TileMap) -> Hash {
    let mut hashes = TileHashes::new(size, |path: &TilePath| edge.get(path).cloned().ok_or(()));
    proof::root(&mut hashes, size).expect("the edge has every partial tile at its exact length")
}

fn tile_root(tile: &[u8]) -> Option<Hash> {
    let hashes = parse_hash_tile(tile, u16::try_from(tile.len() / 32).ok()?).ok()?;
    proof::root(&mut LeafHashes(&hashes), hashes.len() as u64).ok()
}
