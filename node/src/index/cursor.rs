//! Index cursors: the matching rows in memory at query time, and the files that hold the rest. The
//! caller reads the files, so that the event loop does not.

use super::result::{self, Outcome};
use super::row::{Key, Kind, Span, leaf_of, time_of_seal, when_of};
use super::run::Run;
use std::io;
use std::sync::Arc;
use wattle_client::api::{ClearedInterval, IndexedDay};
use wattle_formats::codec;
use wattle_market::interval::{DeliveryInterval, Timestamp};

/// A cursor over matching leaf positions.
#[derive(Debug)]
pub struct LeafCursor {
    pub(super) span: Span,
    pub(super) limit: u64,
    pub(super) runs: Vec<Arc<Run>>,
    pub(super) recent: Vec<Key>,
}

impl LeafCursor {
    /// Leaves with the interval or time that each was found by, in the order of the log.
    ///
    /// # Errors
    /// If a file of the index cannot be read.
    pub fn places(self) -> io::Result<Vec<(u64, u64)>> {
        let mut keys = self.recent;
        for run in &self.runs {
            run.places(&self.span, self.limit, &mut keys)?;
        }
        let mut places: Vec<(u64, u64)> = keys
            .iter()
            .map(|key| (when_of(key), leaf_of(key)))
            .collect();
        places.sort_unstable_by_key(|(time, leaf)| (*leaf, *time));
        Ok(places)
    }

    /// The leaves alone, each once, in the order of the log.
    ///
    /// # Errors
    /// If a file of the index cannot be read.
    pub fn leaves(self) -> io::Result<Vec<u64>> {
        let places = self.places()?;
        let mut leaves: Vec<u64> = places.into_iter().map(|(_, leaf)| leaf).collect();
        leaves.dedup();
        Ok(leaves)
    }
}

/// The seals that end beyond some size.
#[derive(Debug)]
pub(crate) struct Seals(pub(super) LeafCursor);

impl Seals {
    /// The time of the first seal beyond `size`.
    pub(crate) fn after(&self, size: u64) -> io::Result<Option<Timestamp>> {
        let LeafCursor { runs, recent, .. } = &self.0;
        let span = Span::new(Kind::Seal, 0, size + 1, u64::MAX);
        let mut runs = runs.iter().filter(|run| run.end > size);
        let in_files = runs.find_map(|run| run.first_key_in(&span).transpose());
        let recent = recent.get(recent.partition_point(|key| *key < span.low));
        let first = in_files.transpose()?.or(recent.copied());
        Ok(first.map(|key| Timestamp(time_of_seal(&key))))
    }
}

/// A cursor over matching rows with values.
#[derive(Debug)]
pub(super) struct Results {
    pub(super) span: Span,
    pub(super) limit: u64,
    pub(super) runs: Vec<Arc<Run>>,
    pub(super) recent: Vec<(Key, Vec<u8>)>,
}

impl Results {
    /// Intervals, leaves and outcomes, in the order of the log.
    fn rows(self) -> io::Result<Vec<(DeliveryInterval, u64, Outcome)>> {
        let mut rows = self.recent;
        for run in &self.runs {
            run.results(&self.span, self.limit, &mut rows)?;
        }
        rows.sort_unstable_by_key(|(key, _)| (leaf_of(key), when_of(key)));
        let invalid = |error| io::Error::new(io::ErrorKind::InvalidData, error);
        rows.into_iter()
            .map(|(key, value)| {
                let outcome = codec::decode(&value).map_err(invalid)?;
                Ok((DeliveryInterval(when_of(&key)), leaf_of(&key), outcome))
            })
            .collect()
    }
}

/// A cursor over cleared intervals.
#[derive(Debug)]
pub struct IntervalCursor(pub(super) Results);

impl IntervalCursor {
    /// The interval and entry of every auction and settlement, in the order of the log.
    pub(crate) fn places(self) -> io::Result<Vec<(DeliveryInterval, u64)>> {
        let rows = self.0.rows()?.into_iter();
        Ok(rows.map(|(interval, leaf, _)| (interval, leaf)).collect())
    }

    /// The intervals in order.
    ///
    /// # Errors
    /// If a file of the index cannot be read.
    pub fn intervals(self) -> io::Result<Vec<ClearedInterval>> {
        self.0.rows().map(result::intervals)
    }
}

/// A cursor over days of the price index.
#[derive(Debug)]
pub struct Days(pub(super) Results);

impl Days {
    /// The days in order.
    ///
    /// # Errors
    /// If a file of the index cannot be read.
    pub fn days(self) -> io::Result<Vec<IndexedDay>> {
        let rows = self.0.rows()?.into_iter();
        let days = rows.filter_map(|(day, leaf, outcome)| result::day(day, leaf, outcome));
        let mut days: Vec<IndexedDay> = days.collect();
        days.sort_by_key(|day| day.day);
        Ok(days)
    }
}
