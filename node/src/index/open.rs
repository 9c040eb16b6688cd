//! Opens the index, and builds what is missing or damaged from the history.

use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use wattle_formats::entry::Entry;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_ordered::Map;

use super::offsets::{BUNDLE_LEAVES, StoredLeaf};
use super::row::{Key, Kind, Span, month_of_key, when_of};
use super::run::Run;
use super::runs::{self, Runs};
use super::segment::Segment;
use super::{Index, IndexError, RecordTag, events, utc_offset};
use crate::history::{FullFiles, History};

/// Below the index's directory, holds a run while it is built again.
const SCRATCH: &str = "rebuilding";

/// The index's files at one time.
#[derive(Debug)]
pub(crate) struct IndexFiles {
    runs: Vec<Arc<Run>>,
    utc_offset_minutes: i16,
}

impl Index {
    /// Opens the index in a directory, and rebuilds any missing part from the history.
    ///
    /// # Errors
    /// Any [`IndexError`].
    pub fn open(folder: &Path, history: &History) -> Result<Index, IndexError> {
        let failed = |source| IndexError::file(folder, source);
        let mut runs = Runs::open(folder)?;
        // The rows that a start needs cannot wait for the scrub to rebuild their file.
        let spans = [Span::all(Kind::MonthEnd), RecordTag::Public.span(0)];
        for run in runs.files() {
            let is_read = spans
                .iter()
                .all(|span| keys(&[Arc::clone(&run)], span).is_ok());
            if !is_read && run.is_damaged() {
                runs::remove(run.path()).map_err(failed)?;
                runs = Runs::open(folder)?;
                break;
            }
        }

        // The genesis may still have to be appended or repaired.
        let mut files = history.full_files();
        let genesis = files.entry(0).ok().flatten();
        let offset = genesis.and_then(|bytes| utc_offset(&Entry::decode(&bytes).ok()?));
        let last_of = months(&runs.files()).map_err(failed)?;
        let first = runs.end();
        let mut index = Index::starting_at(first, runs, last_of, offset.unwrap_or_default());
        if let Err(error) = index.read_history(&mut files, history.size()) {
            let _ = index.runs.close();
            return Err(error);
        }

        for place in index.public_record_events().leaves().map_err(failed)? {
            if !index.public_records.contains_key(&place) {
                let leaf = files.entry(place)?;
                let record = leaf.as_deref().and_then(events::signed_record_in);
                index
                    .public_records
                    .extend(record.map(|record| (place, record)));
            }
        }
        Ok(index)
    }

    /// An index that has no rows yet for the leaves from `first` on.
    fn starting_at(
        first: u64,
        runs: Runs,
        last_of: Map<LocalMonth, DeliveryInterval>,
        utc_offset_minutes: i16,
    ) -> Index {
        Index {
            open: Segment::from(first),
            runs,
            last_of,
            utc_offset_minutes,
            time: Timestamp(0),
            state_root: None,
            last_seal: None,
            last_event: Vec::new(),
            public_records: Map::new(),
            leaves: 0,
            stored: [StoredLeaf::default(); BUNDLE_LEAVES],
            revised: 0,
            past_read: 0,
            next_readings: Map::new(),
            office_changed: 0,
            has_traffic: false,
        }
    }

    /// Indexes the leaves that it lacks, up to `end`.
    fn read_history(&mut self, files: &mut FullFiles, end: u64) -> Result<(), IndexError> {
        self.leaves = files.seal_before(self.open.first.min(end))?;
        while self.leaves < end {
            self.append(self.leaves, &files.bundle(self.leaves)?)?;
        }
        Ok(())
    }

    /// Its files as they are now.
    pub(crate) fn files(&self) -> IndexFiles {
        IndexFiles {
            runs: self.runs.files(),
            utc_offset_minutes: self.utc_offset_minutes,
        }
    }
}

impl IndexFiles {
    /// Reads one file whole with each step.
    pub(crate) fn checks(&self) -> impl Iterator<Item = io::Result<()>> {
        self.runs.iter().map(|run| run.check())
    }

    /// Whether a read has found damage that is not repaired yet.
    pub(crate) fn is_damaged(&self) -> bool {
        self.runs.iter().any(|run| run.is_damaged())
    }

    /// Builds the first damaged file again. The others are in use meanwhile.
    pub(crate) fn rebuild(&self, history: &mut FullFiles) -> Result<(), IndexError> {
        let place = self.runs.iter().position(|run| run.is_damaged());
        // After a start from an older snapshot, a run may be ahead of the history.
        let Some(place) = place.filter(|place| self.runs[*place].end <= history.size()) else {
            return Ok(());
        };
        let run = &self.runs[place];
        let scratch = run.path().with_file_name(SCRATCH);
        let failed = |source| IndexError::file(&scratch, source);
        let _ = fs::remove_dir_all(&scratch);

        // The writer merges the segments of a run's leaves into one run of the same length.
        let last_of = months(&self.runs[..place]).map_err(failed)?;
        let runs = Runs::open(&scratch)?;
        let mut index = Index::starting_at(run.first, runs, last_of, self.utc_offset_minutes);
        let read = index.read_history(history, run.end);
        let rebuilt = read.and(index.runs.close())?.ok_or(IndexError::Thread)?;
        assert_eq!((rebuilt.first, rebuilt.end), (run.first, run.end));

        run.replace_by(&rebuilt).map_err(failed)?;
        tracing::warn!(file = %run.path().display(), "rebuilt a damaged index file; check the disk");
        fs::remove_dir_all(&scratch).map_err(failed)
    }
}

fn keys(runs: &[Arc<Run>], span: &Span) -> io::Result<Vec<Key>> {
    let mut found = Vec::new();
    for run in runs {
        run.places(span, u64::MAX, &mut found)?;
    }
    Ok(found)
}

/// The last interval of each closed month in the runs.
fn months(runs: &[Arc<Run>]) -> io::Result<Map<LocalMonth, DeliveryInterval>> {
    let found = keys(runs, &Span::all(Kind::MonthEnd))?;
    let months = found.iter().map(|key| {
        let last = DeliveryInterval(when_of(key));
        (LocalMonth(month_of_key(key)), last)
    });
    Ok(months.collect())
}
