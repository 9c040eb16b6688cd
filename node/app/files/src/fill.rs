//! Fills missing intervals, only at the user's request.

use tr::tr;
use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;
use wattle_market::samples::DAYLIGHT;

use crate::clock::Clock;
use crate::flag::{Flag, FlagKind};
use crate::options::ReadOptions;
use crate::series::{Readings, Series, Values};

/// Applies `gaps=interpolate` to gaps of up to an hour, and `nights=zero` to generation and export.
pub(crate) fn fill(series: &mut Series, options: &ReadOptions, clock: &Clock) -> Option<Flag> {
    let has_nights = options.zero_nights
        && matches!(series.kind, Some(MeterKind::Generation | MeterKind::Export));
    let (Values::Energy(readings), true) = (&series.values, has_nights || options.interpolate)
    else {
        return None;
    };
    let mut all: Vec<(u64, i64)> = readings
        .iter()
        .map(|(at, energy)| (at.0, energy.0))
        .collect();
    let mut added = Vec::new();
    let midnight = |at: u64| clock.day_start(DeliveryInterval(at)).0;
    for day in all
        .chunk_by(|a, b| midnight(a.0) == midnight(b.0))
        .filter(|_| has_nights)
    {
        let first = day[0].0;
        let last = day[day.len() - 1].0;
        let start = midnight(first);
        let end = clock.next_day(DeliveryInterval(first)).0;
        let night = (start..first)
            .chain(last + 1..end)
            .filter(|at| !DAYLIGHT.contains(&(at - start)));
        added.extend(night.map(|at| (at, 0)));
    }
    for pair in all.windows(2).filter(|_| options.interpolate) {
        let (from, before) = pair[0];
        let (to, after) = pair[1];
        if to - from <= DeliveryInterval::PER_HOUR + 1 {
            let value =
                |at: u64| before + (after - before) * (at - from) as i64 / (to - from) as i64;
            added.extend((from + 1..to).map(|at| (at, value(at))));
            series
                .interpolated
                .extend((from + 1..to).map(DeliveryInterval));
        }
    }
    all.append(&mut added);
    all.sort_by_key(|(at, _)| *at);
    all.dedup_by_key(|(at, _)| *at);
    let intervals = (all.len() - readings.len()) as u64;
    let mut filled = Readings::with_capacity(all.len());
    for (at, energy) in all {
        filled.push_at(DeliveryInterval(at), energy);
    }
    series.values = Values::Energy(filled);
    let text = tr!(
        "{0}: {1} missing interval(s) filled as requested",
        series.shown_title(),
        intervals
    );
    (intervals > 0).then(|| Flag {
        intervals,
        ..Flag::note(FlagKind::Filled, text)
    })
}
