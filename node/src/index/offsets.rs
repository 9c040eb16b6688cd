//! Where each leaf is in its bundle's file, so that it can be read without its neighbors.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use wattle_formats::log::tiles::TILE_WIDTH;

use super::run::Run;

pub(super) const BUNDLE_LEAVES: usize = TILE_WIDTH as usize;

/// Where each leaf of a full bundle ends.
pub(super) type BundleEnds = Arc<[u32; BUNDLE_LEAVES]>;

/// The offsets of all full bundles at one time.
#[derive(Debug)]
pub(crate) struct Offsets {
    pub(super) runs: Vec<Arc<Run>>,
    /// The bundles that follow the last run.
    pub(super) recent: Vec<BundleEnds>,
}

impl Offsets {
    /// The bytes of `count` consecutive leaves of one bundle, including their lengths.
    pub(crate) fn bytes_of(&self, leaf: u64, count: usize) -> io::Result<Range<u32>> {
        // A leaf starts where the one before it ends.
        let before = usize::from(!leaf.is_multiple_of(BUNDLE_LEAVES as u64));
        let ends = self.ends(leaf - before as u64, before + count)?;
        Ok(if before == 1 { ends[0] } else { 0 }..ends[before + count - 1])
    }

    fn ends(&self, leaf: u64, count: usize) -> io::Result<Vec<u32>> {
        if let Some(run) = self
            .runs
            .get(self.runs.partition_point(|run| run.end <= leaf))
        {
            return run.ends(leaf, count);
        }
        let place = (leaf - self.runs.last().map_or(0, |run| run.end)) as usize;
        let bundle = self.recent.get(place / BUNDLE_LEAVES);
        let ends = bundle.and_then(|ends| ends[place % BUNDLE_LEAVES..].get(..count));
        ends.map(<[u32]>::to_vec)
            .ok_or_else(|| io::Error::other(format!("entry {leaf} is not in a full bundle")))
    }
}
