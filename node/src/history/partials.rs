//! Retention of partial tile files.
//!
//! A copy of the directory takes `checkpoint` first, and then needs that checkpoint's partial
//! files. Taking it last would not work, because the copy's file list would be older than it.

use std::collections::{BTreeSet, VecDeque};
use wattle_formats::log::tiles::{TilePath, partials_of};

/// The number of checkpoints, including the latest, whose partial files are retained. At one seal
/// per minute, a copy has an hour to finish.
pub(super) const SETS_MAX: usize = 60;
/// The size limit for these files. Beyond it, the oldest are removed early, except those of the
/// last two checkpoints.
const BYTES_MAX: u64 = 64 * 1024 * 1024;
/// A copy that took the checkpoint just before another is published must find its files.
const SETS_MIN: usize = 2;

/// The partial files of the last published checkpoints, the oldest first.
#[derive(Debug, Default)]
pub(super) struct RetainedPartials {
    sets: VecDeque<Set>,
}

#[derive(Debug)]
struct Set {
    size: u64,
    bytes: u64,
}

impl RetainedPartials {
    /// Starts from the ascending sizes of checkpoints published before startup. Their disk usage is
    /// unknown and counts as zero.
    pub(super) fn of(sizes: impl DoubleEndedIterator<Item = u64>) -> RetainedPartials {
        let mut sets: VecDeque<Set> = sizes
            .rev()
            .take(SETS_MAX)
            .map(|size| Set { size, bytes: 0 })
            .collect();
        sets.make_contiguous().reverse();
        RetainedPartials { sets }
    }

    /// Sizes of the checkpoints, the oldest first.
    pub(super) fn sizes(&self) -> impl Iterator<Item = u64> + '_ {
        self.sets.iter().map(|set| set.size)
    }

    /// Adds a checkpoint whose partial files take `bytes`. Returns the files that no retained
    /// checkpoint needs.
    pub(super) fn publish(&mut self, size: u64, bytes: u64) -> Vec<TilePath> {
        self.sets.retain(|set| set.size != size);
        self.sets.push_back(Set { size, bytes });
        let mut outdated = Vec::new();
        while self.is_too_much() {
            outdated.extend(self.sets.pop_front().map(|set| set.size));
        }
        let needed: BTreeSet<TilePath> = self.sizes().flat_map(partials_of).collect();
        let gone = outdated.into_iter().flat_map(partials_of);
        gone.filter(|path| !needed.contains(path)).collect()
    }

    fn is_too_much(&self) -> bool {
        let bytes: u64 = self.sets.iter().map(|set| set.bytes).sum();
        self.sets.len() > SETS_MAX || (self.sets.len() > SETS_MIN && bytes > BYTES_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partial_tiles_are_removed_with_the_last_checkpoint_that_needs_them() {
        let mut kept = RetainedPartials::of(1..=3);
        for size in 4..=60 {
            assert_eq!(kept.publish(size, 10), [], "{size}");
        }
        let gone: Vec<String> = kept
            .publish(61, 10)
            .iter()
            .map(ToString::to_string)
            .collect();
        assert_eq!(gone, ["tile/0/000.p/1", "tile/entries/000.p/1"]);
        assert_eq!(
            kept.publish(61, 10),
            [],
            "the same size again is the same checkpoint"
        );
        // Trees of 600 and 700 leaves share the partial tile of level 1.
        let mut kept = RetainedPartials::of([600, 700].into_iter());
        let gone = kept.publish(701, BYTES_MAX + 1);
        let gone: Vec<String> = gone.iter().map(ToString::to_string).collect();
        assert_eq!(gone, ["tile/0/002.p/88", "tile/entries/002.p/88"]);
        assert_eq!(kept.sizes().collect::<Vec<_>>(), [700, 701]);
    }

    #[test]
    fn startup_tracks_only_the_latest_checkpoints() {
        let kept = RetainedPartials::of(1..=100);
        assert_eq!(
            kept.sizes().collect::<Vec<_>>(),
            (41..=100).collect::<Vec<_>>()
        );
    }
}
