//! Parses the rows' timestamps, with a cache because many rows share one.

use std::collections::HashMap;

use crate::cell::Cell;
use crate::clock::DAY;
use crate::frame::{TimeLocation, period};
use crate::options::DateOrder;
use crate::stamp::{self, Stamp, StampError};
use crate::table::text;

/// The size of the cache: about three years of 15-minute timestamps.
const REMEMBERED_MAX: usize = 100_000;

/// Reads the time of each row from its one or two columns.
#[derive(Default)]
pub(super) struct RowTimes {
    dates: Times,
    times: Times,
    /// Whether the first row had a UTC offset.
    has_offsets: Option<bool>,
}

impl RowTimes {
    /// An error names the column at fault.
    pub(super) fn read(
        &mut self,
        time_location: TimeLocation,
        cells: &[Cell<'_>],
        order: Option<DateOrder>,
    ) -> Result<Stamp, (usize, StampError)> {
        let mut date = |at| {
            let cell = text(cells, at);
            let mut stamp = self.dates.read(cell, order).map_err(|error| (at, error))?;
            // Among times with offsets, "2024-06-03 04:45-05:00" is not a span.
            if *self.has_offsets.get_or_insert(stamp.offset.is_some()) && stamp.offset.is_none() {
                stamp = stamp::parse(&cell.replacen(' ', "T", 1), order).unwrap_or(stamp);
            }
            stamp.day.map(|_| stamp).ok_or((at, StampError::Other))
        };
        let mut time = |at| {
            let stamp = self.times.read(text(cells, at), order).ok();
            stamp
                .filter(|stamp| stamp.minute.is_some())
                .ok_or((at, StampError::Other))
        };
        Ok(match time_location {
            TimeLocation::Whole(column) | TimeLocation::Day(column) => date(column)?,
            TimeLocation::TimeOfDay(column) => Stamp {
                day: None,
                ..time(column)?
            },
            TimeLocation::Parts {
                date: first,
                time: second,
            } => {
                let date = date(first)?;
                let time = time(second)?;
                Stamp {
                    day: date.day,
                    offset: time.offset.or(date.offset),
                    ..time
                }
            }
            TimeLocation::Period {
                date: column,
                time,
                first,
                step,
            } => {
                let minute = period(text(cells, time)).map(|number| (number - first) * step);
                let minute = minute.filter(|minute| (0..DAY).contains(minute));
                Stamp {
                    minute: Some(minute.ok_or((time, StampError::Other))?),
                    ..date(column)?
                }
            }
            TimeLocation::Fixed(minute) => Stamp {
                day: Some(minute / DAY),
                minute: Some(minute % DAY),
                ..Stamp::default()
            },
        })
    }
}

/// Parses a column's timestamps, and caches those that need the slow parser.
#[derive(Default)]
struct Times {
    /// The most recent text and its timestamp.
    last: Option<(String, Stamp)>,
    others: HashMap<String, Stamp>,
}

impl Times {
    fn read(&mut self, text: &str, order: Option<DateOrder>) -> Result<Stamp, StampError> {
        if let Some((last, stamp)) = &self.last
            && last == text
        {
            return Ok(*stamp);
        }
        let stamp = match stamp::parse_plain(text.as_bytes()) {
            Some(stamp) => stamp?,
            None => self.parse_cached(text, order)?,
        };
        match &mut self.last {
            Some((last, known)) => {
                last.clear();
                last.push_str(text);
                *known = stamp;
            }
            None => self.last = Some((text.to_owned(), stamp)),
        }
        Ok(stamp)
    }

    fn parse_cached(&mut self, text: &str, order: Option<DateOrder>) -> Result<Stamp, StampError> {
        if let Some(stamp) = self.others.get(text) {
            return Ok(*stamp);
        }
        let stamp = stamp::parse_cell(text, order)?;
        if self.others.len() < REMEMBERED_MAX {
            self.others.insert(text.to_owned(), stamp);
        }
        Ok(stamp)
    }
}
