//! Finds descriptive columns that distinguish rows of the same meter and time.
//!
//! A column such as the tariff period varies within one series, so varying is not enough.

use std::collections::{BTreeSet, HashMap};

use crate::clock::DAY;
use crate::error::{FileError, truncate_value};
use crate::layout::Layout;
use crate::local_time::LocalTimeConverter;
use crate::options::ReadOptions;
use crate::raw::{Part, RawFile};
use crate::table::{Table, text};
use crate::words::Role;

/// Pairs of rows and columns that one pass compares. Rows left over are reported as conflicts.
const PAIRS_MAX: usize = 2_000;
const COLUMNS_MAX: usize = 64;

/// The columns, not yet labels, in which rows of one series and time differ.
pub(super) fn find(
    table: &mut Table<'_>,
    layout: &Layout,
    raw: &RawFile,
    options: &ReadOptions,
) -> Result<BTreeSet<usize>, FileError> {
    let pairs = collisions(raw, options);
    if pairs.is_empty() {
        return Ok(BTreeSet::new());
    }
    let frame = &layout.frame;
    let is_descriptive = |at: &usize| match frame.roles[*at] {
        _ if frame.time_location.uses(*at)
            || frame.is_dropped(*at)
            || layout.labels.contains(at) =>
        {
            false
        }
        _ if [layout.participant, layout.building, layout.meter].contains(&Some(*at)) => false,
        Some(
            Role::Participant
            | Role::Building
            | Role::Meter
            | Role::Asset
            | Role::Account
            | Role::Kind,
        ) => true,
        // A status or remark marks a correction, not another meter.
        Some(Role::Other) => false,
        _ => {
            !frame.has_numbers(*at)
                && !frame.sample()[0].has_date(*at)
                && layout.values.iter().all(|value| value.column != *at)
        }
    };
    let columns: Vec<usize> = (0..frame.roles.len())
        .filter(is_descriptive)
        .take(COLUMNS_MAX)
        .collect();
    let mut rows: HashMap<u64, Vec<String>> = pairs
        .iter()
        .flatten()
        .map(|line| (*line, Vec::new()))
        .collect();
    table.each(&mut |line, cells| {
        if let Some(row) = rows.get_mut(&line) {
            *row = columns
                .iter()
                .map(|at| truncate_value(text(cells, *at)))
                .collect();
        }
        Ok(true)
    })?;
    let cells = pairs
        .iter()
        .flat_map(|[a, b]| rows[a].iter().zip(&rows[b]).zip(&columns));
    Ok(cells
        .filter(|((a, b), _)| a != b)
        .map(|(_, column)| *column)
        .collect())
}

/// Lines that give one series two values for the same time, except on days when clocks change.
fn collisions(raw: &RawFile, options: &ReadOptions) -> BTreeSet<[u64; 2]> {
    let zone = options.zone.as_ref().filter(|_| raw.is_wall);
    let mut wall = zone.map(|zone| LocalTimeConverter::new(zone.time_zone()));
    let mut pairs = BTreeSet::new();
    for series in raw
        .series
        .iter()
        .filter(|series| series.part == Part::Whole)
    {
        if series.points.is_sorted_by(|a, b| a.minute < b.minute) {
            continue;
        }
        let mut points = series.points.clone();
        points.sort_by_key(|point| point.minute);
        for pair in points
            .windows(2)
            .filter(|pair| pair[0].minute == pair[1].minute)
        {
            let day = i64::from(pair[0].minute) / DAY;
            // The 24:00 of one row and the 00:00 of the next belong to different days.
            let is_shared = raw.has_24 && i64::from(pair[0].minute) % DAY == 0;
            if pairs.len() < PAIRS_MAX
                && !is_shared
                && wall.as_mut().is_none_or(|wall| wall.steady(day).is_some())
            {
                pairs.insert([pair[0].line.into(), pair[1].line.into()]);
            }
        }
    }
    pairs
}
