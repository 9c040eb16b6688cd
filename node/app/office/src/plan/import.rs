//! One meter's values in a file of readings.

use serde::Serialize;
use wattle_client::api::MeterRegisters;
use wattle_files::{ReadOptions, Values};
use wattle_formats::event::{Action, Reading};

use super::history::{History, meter_doubt, wrong_factor};
use super::reading_rule::since_reading_day;
use super::{Doubt, Usage};
use crate::readings::{Converted, Import, Problem, RegisterHistory, is_primary};
use crate::{Park, Period, Records, directory};

/// What importing a meter's values would bill.
#[derive(Debug, Default, Serialize)]
pub struct ImportPreview {
    /// Whose meter it is.
    pub owner: String,
    /// The energy in the file. Registers count from the previous recorded one. `None` if there
    /// is nothing to subtract from.
    pub usage: Option<Usage>,
    /// The energy of the month or reading period before it.
    pub previous: Option<Usage>,
    /// Possible mistakes in values that are not recorded yet.
    pub doubts: Vec<Doubt>,
    /// Where the file's own figures differ from the energy to bill. No action has those figures, so
    /// the review cannot find these doubts.
    #[serde(skip)]
    pub contradictions: Vec<Doubt>,
}

/// Checks a meter's values before any are signed. [`Import::plan`] then gives their actions.
/// `known` covers [`Import::period`], and `waiting` is signed but not recorded.
pub fn review(
    import: &Import<'_>,
    options: &ReadOptions,
    (known, waiting): (&MeterRegisters, &[Reading]),
    park: Park<'_>,
    records: &dyn Records,
) -> Result<ImportPreview, Problem> {
    import.check(known, waiting)?;
    let series = import.series;
    let readings = import.series.values.readings();
    let (Some(first), Some(last)) = (readings.first(), readings.last()) else {
        return Ok(ImportPreview::default());
    };

    let in_file = History {
        known: known.clone(),
    };
    let with_lead = |usage, end| since_reading_day(usage, import.meter, end, park);
    let accumulated = import.accumulated(&RegisterHistory::new(known, waiting, park.now));

    let (start, usage, is_new) = match (&series.values, accumulated) {
        (_, Some(totals)) => (
            totals.usage.map_or(first, |it| it.0),
            totals.usage.map(|it| it.1),
            known.latest.interval < last,
        ),
        (Values::Register(all), None) => {
            let reading = |(interval, register)| Reading { interval, register };
            let start = all
                .iter()
                .next()
                .map(reading)
                .filter(|it| it.interval < known.latest.interval);
            let start = start.unwrap_or(known.latest);
            let end = all.iter().next_back().map(reading);

            // The meter may have been replaced between its latest reading and the file's first.
            let is_loaded = known
                .segments
                .first()
                .is_some_and(|it| it.from <= start.interval);
            let earlier = (!is_loaded)
                .then(|| History::load_covering(import.meter, (start.interval, last), records))
                .flatten();
            let usage = end.and_then(|end| earlier.as_ref().unwrap_or(&in_file).usage(start, end));
            (
                start.interval,
                usage.map(|it| with_lead(it, last)),
                known.latest.interval < last,
            )
        }
        (Values::Energy(_), None) => {
            let energy_wh = if is_primary(series, options) {
                series.total().0.into()
            } else {
                in_file.ratio(last).primary(series.total())
            };
            let mut recorded = known.billing.iter().flat_map(|it| &it.energies);
            let is_new = known.latest.interval < last && !recorded.any(|it| it.interval == last);
            (
                first.minus(1),
                Some(Usage {
                    energy_wh,
                    intervals: readings.len() as u64,
                }),
                is_new,
            )
        }
    };

    let previous = History::load(import.meter, start, records)
        .and_then(|it| it.previous(start))
        .map(|it| with_lead(it, start));
    let factor = wrong_factor(readings.len(), (first, last));
    let doubt = usage
        .zip(previous)
        .and_then(|both| meter_doubt(import.meter, both, factor, park));

    Ok(ImportPreview {
        owner: directory::owner(import.meter, last, park),
        usage,
        previous,
        doubts: Vec::from_iter(doubt.filter(|_| is_new)),
        contradictions: import.stated_energy_doubts(waiting, records),
    })
}

/// Replaces a meter's values in a period with those of a file. Also returns how many values are
/// added and how many are removed.
pub fn revision(
    file: Converted,
    period: Period,
    old: MeterRegisters,
    reason: &str,
) -> (Action, usize, usize) {
    let (revision, removed) = file.revision(period, old, reason);
    let added = revision.intervals().count();
    (Action::ReviseReadings(revision), added, removed)
}
