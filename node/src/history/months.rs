//! Tracks the checkpoints that complete a month. Regulators use them to cut a month out of an
//! export, so they are retained permanently, two per month.

use crate::folder;
use std::io;
use std::path::{Path, PathBuf};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_ordered::{Map, Set};

/// Each line has a timestamp and a checkpoint size.
const FILE: &str = "months";

/// The checkpoints that are kept for months.
#[derive(Debug)]
pub(super) struct MonthEnds {
    path: PathBuf,
    /// Sizes of checkpoints by the moment in ms at which a month's figures were complete.
    sizes: Map<u64, u64>,
    /// The latest such moment, and the log's size when it was first observed.
    passed: Option<(u64, u64)>,
}

impl MonthEnds {
    /// Loads the list. Invalid lines are skipped; at worst, an extra checkpoint is retained.
    pub(super) fn open(history: &Path) -> io::Result<MonthEnds> {
        let path = history.join(FILE);
        let text = folder::read_if_there(&path)?.unwrap_or_default();
        let text = String::from_utf8_lossy(&text);
        let lines = text.lines().filter_map(|line| {
            let (moment, size) = line.split_once(' ')?;
            Some((moment.parse().ok()?, size.parse().ok()?))
        });
        let sizes = lines.collect();
        Ok(MonthEnds {
            path,
            sizes,
            passed: None,
        })
    }

    /// Starts the file of a restored history. The moments are unknown, so sizes stand in for them.
    pub(super) fn inherit(&self, sizes: impl Iterator<Item = u64>) -> io::Result<()> {
        let lines: Vec<String> = sizes.map(|size| format!("{size} {size}\n")).collect();
        folder::write_durably(&self.path, lines.concat().as_bytes())
    }

    /// The sizes of the retained checkpoints.
    pub(super) fn retained_sizes(&self) -> Set<u64> {
        self.sizes.values().copied().collect()
    }

    /// Whether the checkpoint of this size is retained.
    pub(super) fn is_retained(&self, size: u64) -> bool {
        self.sizes.values().any(|kept| *kept == size)
    }

    /// Called when a checkpoint is published. Returns whether to retain it, as the first that
    /// covers all of a month's closing entries. `final_due` is the time of the next interval's
    /// final settlement, which shows whether a month's settlement is still in progress.
    pub(super) fn published(
        &mut self,
        size: u64,
        now: Timestamp,
        utc_offset_minutes: i16,
        log_size: u64,
        final_due: Option<Timestamp>,
    ) -> io::Result<bool> {
        let moment = DeliveryInterval::month_completed_by(now, utc_offset_minutes).0;
        let is_running = final_due.is_some_and(|due| due.0 == moment);
        if is_running {
            return Ok(false);
        }
        self.keep(moment, size, log_size)
    }

    /// Whether a checkpoint is kept for a moment.
    pub(super) fn has(&self, moment: Timestamp) -> bool {
        self.sizes.contains_key(&moment.0)
    }

    /// Keeps the first checkpoint that covers the log as it was when a moment was first seen.
    pub(super) fn keep(&mut self, moment: u64, size: u64, log_size: u64) -> io::Result<bool> {
        if self.sizes.contains_key(&moment) {
            return Ok(false);
        }
        let passed = match self.passed {
            Some((known, size)) if known == moment => size,
            _ => log_size,
        };
        self.passed = Some((moment, passed));
        if size < passed {
            return Ok(false);
        }
        self.sizes.insert(moment, size);
        let lines = self.sizes.iter();
        let text: String = lines.map(|(at, size)| format!("{at} {size}\n")).collect();
        folder::write_durably(&self.path, text.as_bytes())?;
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_checkpoint_after_month_end_is_retained_across_restarts() {
        let folder = tempfile::tempdir().unwrap();
        // 2026-07-01 00:00 in Shanghai.
        let july = DeliveryInterval(1_980_928).start();
        let at = |minutes: u64| july.plus_millis(minutes * 60_000);
        let mut ends = MonthEnds::open(folder.path()).unwrap();
        assert!(
            ends.published(100, at(59), 480, 100, None).unwrap(),
            "after May's final run"
        );
        assert!(!ends.published(110, at(59), 480, 110, None).unwrap());
        assert!(
            !ends.published(119, at(60), 480, 130, None).unwrap(),
            "June's last quarter is not sealed"
        );
        assert!(ends.published(130, at(61), 480, 140, None).unwrap());
        assert!(!ends.published(150, at(62), 480, 150, None).unwrap());
        let mut again = MonthEnds::open(folder.path()).unwrap();
        assert_eq!(again.retained_sizes(), Set::from([100, 130]));
        assert!(!again.published(160, at(90), 480, 160, None).unwrap());
    }

    #[test]
    fn month_checkpoint_waits_for_final_settlement() {
        let folder = tempfile::tempdir().unwrap();
        // 2026-07-08 00:05 in Shanghai: June's final run began five minutes ago.
        let due = DeliveryInterval(1_980_928 + 7 * 96).start();
        let clock = due.plus_millis(300_000);
        let mut ends = MonthEnds::open(folder.path()).unwrap();
        assert!(!ends.published(100, clock, 480, 100, Some(due)).unwrap());
        assert!(!ends.published(150, clock, 480, 150, Some(due)).unwrap());
        // The next one is July's, in August.
        let august = Some(due.plus_millis(31 * 86_400_000));
        assert!(ends.published(190, clock, 480, 190, august).unwrap());
        assert_eq!(ends.retained_sizes(), Set::from([190]));
    }
}
