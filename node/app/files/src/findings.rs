//! Plausibility checks on a file's readings.

use std::collections::BTreeSet;

use tr::tr;
use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;
use wattle_words::language::translated;

use crate::answer::Answer;
use crate::clock::Clock;
use crate::error::{Reason, truncate_value};
use crate::flag::{Flag, FlagKind};
use crate::options::{DuplicatePolicy, ReadOptions, Unit};
use crate::quarters::{Count, Repairs};
use crate::series::{Readings, Series, Values};

mod counters;
mod spikes;

pub(crate) use counters::counter_question;
pub(crate) use spikes::take_spikes;

/// The fewest readings from which a meter's usual behavior can be judged.
const READINGS_MIN: usize = 24;

/// An interval's local start time with its UTC offset, for messages.
pub(crate) fn at(clock: &Clock, interval: DeliveryInterval) -> String {
    format!("{} ({})", clock.time(interval), clock.offset(interval))
}

/// Formats watt-hours as Wh, or as kWh from 10 kWh.
pub(crate) fn energy(watt_hours: i64) -> String {
    match watt_hours {
        -9_999..=9_999 => format!("{watt_hours} Wh"),
        _ => format!("{}.{} kWh", watt_hours / 1_000, watt_hours.abs() / 100 % 10),
    }
}

impl Flag {
    pub(crate) fn of(
        kind: FlagKind,
        series: usize,
        first: DeliveryInterval,
        intervals: u64,
        text: String,
    ) -> Self {
        Self {
            series: Some(series),
            first: Some(first),
            intervals,
            ..Flag::note(kind, text)
        }
    }
}

/// One flag for each kind of repair that was made to a meter's readings.
pub(crate) fn repair_flags(
    place: usize,
    series: &Series,
    mended: &Repairs,
    options: &ReadOptions,
    clock: &Clock,
) -> Vec<Flag> {
    let title = series.shown_title();
    let conflict = match (options.resolves_conflicts, options.repeated) {
        (_, DuplicatePolicy::Last) => ", the last value is used",
        (true, _) => ", the first value is used",
        (false, _) => {
            "; use --as first or --as last to choose, or --as column:NAME=label if the rows are \
             different meters"
        }
    };
    let is_open = !options.resolves_conflicts && options.repeated == DuplicatePolicy::First;
    let all = [
        (
            FlagKind::Corrected,
            mended.corrected,
            "repeated with another value",
            conflict,
        ),
        (
            FlagKind::Repeated,
            mended.repeated,
            "repeated with the same value",
            "",
        ),
        (
            FlagKind::Negative,
            mended.negative,
            "below zero, counted as 0",
            "",
        ),
        (
            FlagKind::Dropout,
            mended.dropouts,
            "out of sequence and omitted",
            " (--as spikes keeps them)",
        ),
        (
            FlagKind::Interpolated,
            mended.interpolated,
            "interpolated between two nearby samples",
            "",
        ),
        (
            FlagKind::Interpolated,
            mended.moved,
            "moved back to the quarter hour",
            "",
        ),
    ];
    let found = all.into_iter().filter(|(_, count, ..)| count.intervals > 0);
    found
        .map(
            |(
                kind,
                Count {
                    intervals,
                    line,
                    minute,
                },
                what,
                advice,
            )| {
                let first = DeliveryInterval(u64::try_from(minute / 15).unwrap_or(0));
                let count = tr!("{n} reading" | "{n} readings" % intervals);
                let what = translated(what);
                let advice = translated(advice);
                let text = tr!(
                    "{0}: {1} {2}, from {3}{4}",
                    title,
                    count,
                    what,
                    at(clock, first),
                    advice
                );
                let answers = match kind {
                    FlagKind::Corrected if is_open => {
                        vec![Answer::First, Answer::Last, Answer::any_column("label")]
                    }
                    FlagKind::Dropout => vec![Answer::Spikes],
                    _ => Vec::new(),
                };
                Flag {
                    answers,
                    line: Some(line),
                    blocks: is_open && kind == FlagKind::Corrected,
                    ..Flag::of(kind, place, first, intervals, text)
                }
            },
        )
        .collect()
}

/// A series that equals the sum of at least two others, such as a main meter beside its sub-meters.
pub(crate) fn total(all: &[Series]) -> Option<Flag> {
    let loads = all.iter().filter(|series| {
        matches!(series.kind, None | Some(MeterKind::Load)) && series.total().0 > 0
    });
    let loads: Vec<&Series> = loads.collect();
    let largest = loads.iter().max_by_key(|series| series.total())?;
    let readings = largest.values.readings();
    let sum = |at| {
        loads
            .iter()
            .filter_map(|series| series.values.readings().get(at))
            .fold(0_i64, |sum, energy| sum.saturating_add(energy.0))
    };
    let is_sum = readings
        .iter()
        .all(|(at, own)| sum(at).abs_diff(2 * own.0) <= own.0.unsigned_abs() / 200);
    let title = largest.shown_title();
    let text = tr!(
        "{0} equals the sum of the other meters; use {1} if it is \
         their total",
        title,
        Answer::Skip(title.clone())
    );
    (is_sum && loads.len() > 2 && readings.len() >= READINGS_MIN)
        .then(|| Flag::note(FlagKind::Total, text).offering([Answer::Skip(title)]))
}

/// A load that reads exactly 0 for an hour or more, though not always. Many feeds write 0 for a
/// missing value. An import of 0 is normal while the same point has a supply of its own.
/// `registered` has the kind of each series' meter, as far as that is known.
pub(crate) fn zeros(
    place: usize,
    all: &[Series],
    registered: &[Option<MeterKind>],
    clock: &Clock,
) -> Option<Flag> {
    let kind_of = |place: usize| all[place].kind.or(*registered.get(place).unwrap_or(&None));
    let series = &all[place];
    let kind = kind_of(place);
    let is_unnamed_plant = series.kind.is_none() && kind == Some(MeterKind::Generation);
    let is_load = matches!(kind, Some(MeterKind::Load | MeterKind::Import) | None);
    let Values::Energy(readings) = &series.values else {
        return None;
    };
    if !(is_load || is_unnamed_plant) || readings.greatest()?.0 == 0 {
        return None;
    }
    // Columns that do not name their kinds do not name a common point either.
    let is_own = |other: &Series| series.kind.is_none() || other.point() == series.point();
    let supplies = all.iter().enumerate().filter_map(|(place, other)| {
        match (kind_of(place)?, &other.values) {
            (
                MeterKind::Generation | MeterKind::Discharge | MeterKind::Export,
                Values::Energy(supply),
            ) if kind == Some(MeterKind::Import) && is_own(other) => Some(supply),
            _ => None,
        }
    });
    let supplies = Vec::from_iter(supplies);
    let is_supplied = |at| {
        supplies
            .iter()
            .any(|supply| supply.get(at).is_some_and(|it| it.0 > 0))
    };
    // A file does not always say that its meter is a plant's.
    let hours = hourly_sums(readings);
    let days = (readings.last()?.0 - readings.first()?.0) / DeliveryInterval::PER_DAY;
    let is_plant = is_unnamed_plant
        || series.kind.is_none()
            && days >= PLANT_DAYS_MIN
            && hours.iter().filter(|it| **it == 0).count() >= NIGHT_HOURS_MIN
            && has_one_day(&hours);
    let most = *hours.iter().max()?;
    let outages = outages(readings);
    let is_dark = |at| is_plant && hours[hour_of(at)] * 2 < most && !outages.contains(&at);

    let mut runs: Vec<(DeliveryInterval, u64)> = Vec::new();
    for (interval, energy) in readings.iter() {
        if energy.0 != 0 || is_supplied(interval) || is_dark(interval) {
            continue;
        }
        match runs.last_mut() {
            Some((first, length)) if first.plus(*length) == interval => *length += 1,
            _ => runs.push((interval, 1)),
        }
    }
    runs.retain(|(_, length)| *length >= DeliveryInterval::PER_HOUR);
    let (first, _) = *runs.first()?;
    let intervals = runs.iter().map(|(_, length)| length).sum();
    let text = tr!(
        "{0}: exactly 0 for {1} interval(s){2}, from {3}; kept, but data may be \
         missing",
        series.shown_title(),
        intervals,
        places(runs.len()),
        at(clock, first)
    );
    Some(Flag::of(FlagKind::Zeros, place, first, intervals, text))
}

/// A meter that is idle in the same long night on so many days has not lost its data.
const PLANT_DAYS_MIN: u64 = 2;
const NIGHT_HOURS_MIN: usize = 6;

/// The intervals in which a plant's output stops abruptly, to return sooner than after a night.
fn outages(readings: &Readings) -> BTreeSet<DeliveryInterval> {
    let night = NIGHT_HOURS_MIN as u64 * DeliveryInterval::PER_HOUR;
    let daylight = readings.greatest().map_or(0, |energy| energy.0 / 4);
    let output = || readings.iter().filter(|(_, energy)| energy.0 > 0);

    let mut outages = BTreeSet::new();
    for ((from, before), (until, after)) in output().zip(output().skip(1)) {
        if until.0 - from.0 <= night && before.min(after).0 >= daylight {
            outages.extend((from.0 + 1..until.0).map(DeliveryInterval));
        }
    }
    outages
}

fn hour_of(interval: DeliveryInterval) -> usize {
    (interval.0 / DeliveryInterval::PER_HOUR % 24) as usize
}

/// The energy in each hour of the day.
fn hourly_sums(readings: &Readings) -> [i64; 24] {
    let mut hours = [0_i64; 24];
    for (interval, energy) in readings.iter() {
        hours[hour_of(interval)] += energy.0;
    }
    hours
}

/// Whether the hours with output form one run, shorter than a day.
fn has_one_day(hours: &[i64; 24]) -> bool {
    let most = hours.iter().copied().max().unwrap_or(0);
    let shines = hours.map(|energy| energy * 50 > most);
    let starts = (0..24).filter(|hour| shines[*hour] && !shines[(hour + 23) % 24]);
    most == 0 || starts.count() == 1
}

/// The message suffix that counts separate occurrences. It is empty for a single one.
fn places(count: usize) -> String {
    match count {
        1 => String::new(),
        many => tr!(" in {} places", many),
    }
}

/// Intervals of a range without a reading.
pub(crate) fn gap(
    place: usize,
    series: &Series,
    range: std::ops::Range<u64>,
    clock: &Clock,
) -> Option<Flag> {
    let mut runs: Vec<(u64, u64)> = Vec::new();
    let mut expected = range.start;
    let present: Box<dyn Iterator<Item = u64>> = match &series.totals {
        Some(totals) => {
            let opening = series.values.readings().first().map(|it| it.0);
            let covered = totals.periods.iter().flat_map(|it| it.first.0..=it.last.0);
            Box::new(opening.into_iter().chain(covered))
        }
        None => Box::new(series.values.readings().iter().map(|(at, _)| at.0)),
    };
    let present = present.filter(|interval| range.contains(interval));
    for found in present.chain(std::iter::once(range.end)) {
        if found > expected {
            runs.push((expected, found - expected));
        }
        expected = found + 1;
    }
    let (first, _) = *runs.first()?;
    let intervals: u64 = runs.iter().map(|(_, length)| length).sum();
    let last = runs.last().map_or(first, |(first, length)| first + length);
    let first = DeliveryInterval(first);
    let text = tr!(
        "{0}: no reading for {1} interval(s){2} from {3} to {4}",
        series.shown_title(),
        intervals,
        places(runs.len()),
        clock.time(first),
        at(clock, DeliveryInterval(last))
    );
    Some(Flag::of(FlagKind::Gap, place, first, intervals, text))
}

/// Columns that name a meter and have no reading.
pub(crate) fn unread(headers: &[String]) -> Option<Flag> {
    let first = headers.first()?;
    let more = match headers.len() {
        1 => String::new(),
        many => tr!(" and {} more column(s)", many - 1),
    };
    Some(Flag::note(
        FlagKind::Empty,
        tr!(
            "no readings in column {0}{more}; ignored",
            format!("{:?}", truncate_value(first)),
            more
        ),
    ))
}

/// Generation that is the discharge of the same point's battery, or that comes at night.
pub(crate) fn generation(place: usize, all: &[Series], clock: &Clock) -> Option<Flag> {
    let series = &all[place];
    if series.kind != Some(MeterKind::Generation) {
        return None;
    }
    let Values::Energy(readings) = &series.values else {
        return None;
    };
    let is_battery = |other: &&Series| {
        other.kind == Some(MeterKind::Discharge)
            && (&other.participant, &other.building) == (&series.participant, &series.building)
    };
    if let Some(battery) = all.iter().find(is_battery) {
        let given = battery.values.readings();
        let given = given.iter().filter(|(_, energy)| energy.0 > 0);
        let mut count = 0;
        let mut same = 0;
        let mut first = None;
        for (interval, energy) in given {
            count += 1;
            if readings.get(interval).is_some_and(|own| own == energy) {
                same += 1;
                first = first.or(Some(interval));
            }
        }
        if same >= 4 && same * 2 > count {
            let first = first?;
            let text = tr!(
                "{0}: equals the battery discharge in {same} of {count} interval(s), from {1}; \
                 select the PV column so that discharge is not counted as generation",
                series.shown_title(),
                at(clock, first),
                same,
                count
            );
            return Some(Flag::of(FlagKind::Discharge, place, first, same, text));
        }
    }
    night_generation(place, series, readings)
}

/// Flags generation at night.
fn night_generation(place: usize, series: &Series, readings: &Readings) -> Option<Flag> {
    let is_day = has_one_day(&hourly_sums(readings));
    let days = readings.last()?.0 - readings.first()?.0;
    if is_day || days < DeliveryInterval::PER_DAY / 2 {
        return None;
    }
    let text = tr!(
        "{0}: shows generation at night; check whether the column includes a \
         battery or load",
        series.shown_title()
    );
    let first = readings.first()?;
    Some(Flag::of(
        FlagKind::Night,
        place,
        first,
        readings.len() as u64,
        text,
    ))
}

/// Detects values that are so small that they may be kWh read as Wh.
pub(crate) fn check_small_values(all: &[Series], has_parts: bool) -> Result<Option<Flag>, Reason> {
    /// 200 W, in Wh per interval. A building's peak is higher, but a kiosk's may not be.
    const SMALL: i64 = 50;
    /// 2 kW. Fractional watt-hours are suspicious in themselves, so their threshold is higher.
    const SMALL_WITH_PARTS: i64 = 500;
    let energies = all
        .iter()
        .filter(|series| matches!(series.values, Values::Energy(_)));
    let greatest = energies
        .filter_map(|series| series.values.readings().greatest())
        .max();
    let greatest = greatest.map_or(0, |energy| energy.0);
    if has_parts && greatest <= SMALL_WITH_PARTS {
        return Err(Reason::Choice {
            question: tr!(
                "the Wh values have decimals and never exceed {greatest} per interval, so they may \
                 be kWh",
                greatest
            ),
            words: tr!("--as kWh, or --as Wh to confirm the unit"),
        }
        .offering([Unit::KilowattHours, Unit::WattHours].map(Answer::Unit)));
    }
    if greatest == 0 || greatest > SMALL {
        return Ok(None);
    }
    let text = tr!(
        "no meter exceeds {0} Wh per interval; use --as kWh if the values are in \
         kWh",
        greatest
    );
    let flag = Flag::note(FlagKind::Unit, text);
    Ok(Some(flag.offering([Answer::Unit(Unit::KilowattHours)])))
}
