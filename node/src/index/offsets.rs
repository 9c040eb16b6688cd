//! Where each leaf is in its bundle's file, so that it can be read and checked without its
//! neighbors.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use wattle_formats::log::tiles::TILE_WIDTH;

use super::run::Run;

pub(super) const BUNDLE_LEAVES: usize = TILE_WIDTH as usize;
pub(super) const STORED_LEAF_BYTES: usize = 8;

/// The leaves of a full bundle.
pub(super) type StoredLeaves = Arc<[StoredLeaf; BUNDLE_LEAVES]>;

/// Where a leaf ends in its bundle, and its CRC-32.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct StoredLeaf {
    end: u32,
    checksum: u32,
}

/// The offsets of all full bundles at one time.
#[derive(Debug)]
pub(crate) struct Offsets {
    pub(super) runs: Vec<Arc<Run>>,
    /// The bundles that follow the last run.
    pub(super) recent: Vec<StoredLeaves>,
}

impl StoredLeaf {
    /// The leaf that follows this one in its bundle.
    pub(super) fn followed_by(self, leaf: &[u8]) -> StoredLeaf {
        StoredLeaf {
            end: self.end + (size_of::<u16>() + leaf.len()) as u32,
            checksum: crc32fast::hash(leaf),
        }
    }

    /// Whether these are the bytes that were indexed.
    pub(crate) fn matches(self, leaf: &[u8]) -> bool {
        crc32fast::hash(leaf) == self.checksum
    }

    pub(super) fn to_row(self) -> [u8; STORED_LEAF_BYTES] {
        (u64::from(self.checksum) << 32 | u64::from(self.end)).to_le_bytes()
    }

    pub(super) fn from_row(row: &[u8; STORED_LEAF_BYTES]) -> StoredLeaf {
        let row = u64::from_le_bytes(*row);
        StoredLeaf {
            end: row as u32,
            checksum: (row >> 32) as u32,
        }
    }
}

impl Offsets {
    /// `count` consecutive leaves of one bundle, and their bytes, which include their lengths.
    pub(crate) fn find(
        &self,
        leaf: u64,
        count: usize,
    ) -> io::Result<(Range<usize>, Vec<StoredLeaf>)> {
        // A leaf starts where the one before it ends.
        let before = usize::from(!leaf.is_multiple_of(BUNDLE_LEAVES as u64));
        let mut leaves = self.stored_leaves(leaf - before as u64, before + count)?;
        let start = if before == 1 { leaves.remove(0).end } else { 0 };
        Ok((start as usize..leaves[count - 1].end as usize, leaves))
    }

    fn stored_leaves(&self, leaf: u64, count: usize) -> io::Result<Vec<StoredLeaf>> {
        if let Some(run) = self
            .runs
            .get(self.runs.partition_point(|run| run.end <= leaf))
        {
            return run.stored_leaves(leaf, count);
        }
        let place = (leaf - self.runs.last().map_or(0, |run| run.end)) as usize;
        let bundle = self.recent.get(place / BUNDLE_LEAVES);
        let leaves = bundle.and_then(|leaves| leaves[place % BUNDLE_LEAVES..].get(..count));
        leaves
            .map(<[StoredLeaf]>::to_vec)
            .ok_or_else(|| io::Error::other(format!("entry {leaf} is not in a full bundle")))
    }
}
