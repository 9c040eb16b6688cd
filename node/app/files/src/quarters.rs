//! Resamples readings of any spacing to 15-minute intervals.

use jiff::tz::TimeZone;
use tr::tr;
use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;

use crate::answer::Answer;
use crate::clock::Clock;
use crate::error::{FileError, Reason};
use crate::local_time::LocalTimeConverter;
use crate::options::{DuplicatePolicy, ReadOptions, Stamps};
use crate::parts::{Details, billing_read, demand_milliwatts};
use crate::raw::{Part, Point, Quantity, RawSeries};
use crate::series::{Readings, Series, Values};
use crate::step::QUARTER;
use crate::step::step;

mod boundaries;
mod counters;
mod totals;

pub(crate) use counters::without_dropouts;
pub(crate) use totals::shortest_gap;

/// The conversion settings that all meters of a file share.
pub(crate) struct Rules<'a> {
    pub(crate) options: &'a ReadOptions,
    pub(crate) clock: &'a Clock,
    pub(crate) has_only_dates: bool,
    /// Whether its energy values are daily or monthly totals.
    pub(crate) has_totals: bool,
    /// In such a file, the fewest minutes between two values of one meter.
    pub(crate) shortest_gap: Option<i64>,
    /// The time zone of timestamps without an offset.
    pub(crate) wall: Option<&'a TimeZone>,
    pub(crate) stamps: Stamps,
    /// The timestamp convention for registers. They are instantaneous, and so end an interval,
    /// unless the user or the header says that the times are starts.
    pub(crate) register_stamps: Stamps,
    /// The file's usual step in minutes, for a meter with too few readings to show its own.
    pub(crate) step: i64,
}

/// Counts of the repairs made to a meter's readings.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Repairs {
    /// Intervals repeated with the same value. `corrected` counts those with a different one.
    pub(crate) repeated: Count,
    pub(crate) corrected: Count,
    /// Generation below zero.
    pub(crate) negative: Count,
    pub(crate) dropouts: Count,
    /// Totals between two samples, and isolated ones that count for the boundary before them.
    pub(crate) interpolated: Count,
    pub(crate) moved: Count,
}

/// How often something was found, and where first.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Count {
    pub(crate) intervals: u64,
    pub(crate) line: u64,
    pub(crate) minute: i64,
}

impl Count {
    fn add(&mut self, point: Point) {
        if self.intervals == 0 {
            self.line = u64::from(point.line);
            self.minute = i64::from(point.minute);
        }
        self.intervals += 1;
    }
}

/// Converts one meter's raw readings to values per interval.
pub(crate) fn series(
    raw: RawSeries,
    details: &Details,
    rules: &Rules<'_>,
) -> Result<(Series, Repairs), FileError> {
    let RawSeries {
        mut series,
        quantity,
        mut points,
        bands,
        demands,
        ..
    } = raw;
    if rules.has_totals && !rules.options.remaining {
        points.sort_by_key(|point| (point.minute, point.line));
        if matches!(quantity, Quantity::Energy | Quantity::Daily) {
            return totals::series(series, points, &bands, &demands, rules);
        }
    }
    let mut step = step(&points).unwrap_or(rules.step);
    let is_credit = rules.options.remaining && quantity == Quantity::Energy;
    let is_register = quantity == Quantity::Register;
    if rules.has_only_dates && !is_register {
        let problem = tr!(
            "{0} has dates but no times of day, so its values are not 15-minute \
             readings; export interval data, or use --as register if they are \
             register readings",
            series.shown_title()
        );
        let reason = Reason::Step(problem).offering([Answer::Register]);
        return Err(reason.at(points[0].line));
    }
    let stamps = if is_register || is_credit || quantity == Quantity::Daily {
        rules.register_stamps
    } else {
        rules.stamps
    };
    if let Some(zone) = rules.wall {
        let ends_after = (stamps == Stamps::End).then_some(step);
        to_utc(&mut points, zone, ends_after)?;
    }
    if !points.is_sorted_by_key(|point| (point.minute, point.line)) {
        points.sort_by_key(|point| (point.minute, point.line));
    }
    let mut mended = Repairs::default();
    let mut points = deduplicate(points, rules.options.repeated, &mut mended);
    if is_register {
        if !rules.options.spikes
            && details
                .values()
                .flatten()
                .all(|(part, _)| *part != Part::Previous)
        {
            points = without_dropouts(&points, &mut mended.dropouts);
        }
        let points = boundaries::totals(points, &mut mended.interpolated, &mut mended.moved);
        series.values = Values::Register(registers(&points, stamps, details, &mut series)?);
        return Ok((series, mended));
    }
    let is_off_grid = |point: &Point| i64::from(point.minute) % step.min(QUARTER) != 0;
    let is_unaligned = step < QUARTER && QUARTER % step != 0 || points.iter().any(is_off_grid);
    if quantity == Quantity::Daily && step <= QUARTER && is_unaligned {
        points = boundaries::totals(points, &mut mended.interpolated, &mut mended.moved);
        step = QUARTER;
    }
    let step = usual_step(step, &points, &series, rules.options)?;
    check_changes(step, &points, &series)?;
    if is_credit {
        points = counters::prepaid_consumption(&points, step);
    }
    if quantity == Quantity::Daily {
        points = counters::advances(&points, step, stamps, rules.clock);
    }
    let grid = Grid {
        step,
        quantity,
        stamps,
    };
    series.values = Values::Energy(grid.energies(&points, &series, &mut mended.negative)?);
    Ok((series, mended))
}

/// The step, quantity and timestamp convention of a meter's readings.
struct Grid {
    step: i64,
    quantity: Quantity,
    stamps: Stamps,
}

impl Grid {
    /// The first minute of the period that a reading covers.
    fn start(&self, point: &Point) -> i64 {
        match self.stamps {
            Stamps::Start => i64::from(point.minute),
            Stamps::End => i64::from(point.minute) - self.step,
        }
    }

    fn energy(&self, point: &Point) -> i64 {
        match self.quantity {
            Quantity::Power => point.value * self.step / 60,
            _ => point.value,
        }
    }

    /// The energy of each interval. Shorter readings are summed, and longer ones are split evenly.
    fn energies(
        &self,
        points: &[Point],
        series: &Series,
        below_zero: &mut Count,
    ) -> Result<Readings, FileError> {
        let step = self.step;
        let mut taken = EnergyRounder {
            readings: Readings::with_capacity(points.len()),
            rest: 0,
        };
        let mut place = 0;
        while let Some(first) = points.get(place) {
            let from = self.start(first);
            if from < 0 || from % step.min(QUARTER) != 0 {
                return Err(off_grid(first, step));
            }
            let interval = from / QUARTER;
            let together = points[place..].iter();
            let together = together.take_while(|point| self.start(point) / QUARTER == interval);
            let together = &points[place..place + together.count()];
            place += together.len();
            if step < QUARTER && (together.len() as i64) * step != QUARTER {
                // An interval with a missing part is left as a gap.
                continue;
            }
            let mut sum: i64 = together.iter().map(|point| self.energy(point)).sum();
            if sum < 0 {
                if !matches!(series.kind, Some(MeterKind::Generation | MeterKind::Export)) {
                    return Err(negative(first, series, self.quantity));
                }
                below_zero.add(*first);
                sum = 0;
            }
            let parts = (step / QUARTER).max(1);
            for part in 0..parts {
                let until = |part: i64| sum * part / parts;
                taken.add(interval + part, until(part + 1) - until(part));
            }
        }
        Ok(taken.readings)
    }
}

/// Rejects a series whose step changes for a while. Those readings cover periods of another length,
/// so treating them as readings with gaps would be wrong.
fn check_changes(step: i64, points: &[Point], series: &Series) -> Result<(), FileError> {
    /// This many consecutive equal steps show a change of step rather than gaps.
    const STEP_CHANGE_RUN: usize = 8;
    let distance = |pair: &[Point]| i64::from(pair[1].minute) - i64::from(pair[0].minute);
    let mut other = step;
    let mut count = 0;
    for pair in points.windows(2) {
        let found = distance(pair);
        count = if found == other { count + 1 } else { 1 };
        other = found;
        if other != step && count >= STEP_CHANGE_RUN {
            let problem = tr!(
                "{0} has a reading every {step} minutes, but every {other} minutes near this line; \
                 split the file where the interval changes",
                series.shown_title(),
                step,
                other
            );
            return Err(Reason::Step(problem).at(pair[0].line));
        }
    }
    Ok(())
}

/// Rounds energies to whole watt-hours, and carries each remainder forward to preserve the sum.
struct EnergyRounder {
    readings: Readings,
    rest: i64,
}

impl EnergyRounder {
    fn add(&mut self, interval: i64, thousandths: i64) {
        let interval = u32::try_from(interval).expect("a file's minutes have 32 bits");
        let last = self.readings.last();
        if last.is_some_and(|last| last.0 >= u64::from(interval)) {
            // An earlier, longer reading already covers this interval.
            return;
        }
        let sum = thousandths + self.rest;
        let watt_hours = (sum + 500).div_euclid(1_000).max(0);
        self.rest = sum - watt_hours * 1_000;
        self.readings.push(interval, watt_hours);
    }
}

pub(crate) fn to_utc(
    points: &mut [Point],
    zone: &TimeZone,
    ends_after: Option<i64>,
) -> Result<(), FileError> {
    let mut times: Vec<u32> = points.iter().map(|point| point.minute).collect();
    let converted = LocalTimeConverter::new(zone).convert(&mut times, ends_after);
    converted.map_err(|(place, _)| {
        let reason = Reason::Choice {
            question: tr!("this local time does not exist because daylight saving time began"),
            words: tr!(
                "a fixed offset such as --as zone=+01:00 if the meter stays on standard time"
            ),
        };
        reason
            .offering([Answer::setting("zone", "+01:00")])
            .at(points[place].line)
    })?;
    for (point, minute) in points.iter_mut().zip(times) {
        point.minute = minute;
    }
    Ok(())
}

/// Keeps one reading per timestamp, and counts the duplicates.
fn deduplicate(
    points: Vec<Point>,
    duplicates: DuplicatePolicy,
    mended: &mut Repairs,
) -> Vec<Point> {
    let is_single = points
        .windows(2)
        .all(|pair| pair[0].minute < pair[1].minute);
    if is_single {
        return points;
    }
    let mut single: Vec<Point> = Vec::with_capacity(points.len());
    for point in points {
        match single.last_mut() {
            Some(last) if last.minute == point.minute => {
                let count = if last.value == point.value {
                    &mut mended.repeated
                } else {
                    &mut mended.corrected
                };
                count.add(point);
                if duplicates == DuplicatePolicy::Last {
                    *last = point;
                }
            }
            _ => single.push(point),
        }
    }
    single
}

/// The registers at the ends of intervals.
fn registers(
    points: &[Point],
    stamps: Stamps,
    details: &Details,
    series: &mut Series,
) -> Result<Readings, FileError> {
    let mut readings = Readings::with_capacity(points.len());
    for point in points {
        let minute = i64::from(point.minute);
        if point.value < 0 {
            let reason = Reason::Value {
                column: tr!("the register"),
                value: (point.value / 1_000).to_string(),
                problem: tr!("is negative; correct the reading"),
            };
            return Err(reason.at(point.line));
        }
        let interval = match stamps {
            Stamps::Start => minute / QUARTER,
            Stamps::End => minute / QUARTER - 1,
        };
        let interval = u32::try_from(interval).expect("a file's minutes have 32 bits");
        readings.push(interval, point.value / 1_000);
        let interval = DeliveryInterval(interval.into());
        series.reads.extend(billing_read(details, point, interval));
        series
            .demand_milliwatts
            .extend(demand_milliwatts(details, point.line).map(|it| (interval, it)));
    }
    Ok(readings)
}

/// Returns `step` if it can be converted to 15-minute intervals, and otherwise an error.
fn usual_step(
    step: i64,
    points: &[Point],
    series: &Series,
    options: &ReadOptions,
) -> Result<i64, FileError> {
    if QUARTER % step == 0 {
        return Ok(step);
    }
    let title = series.shown_title();
    let problem = match step {
        30 | 60 if options.spread => return Ok(step),
        30 | 60 => tr!(
            "{0} has a reading every {1} minutes; export 15-minute data, or use --as \
             spread to divide each reading evenly",
            title,
            step
        ),
        1_440 => {
            tr!(
                "{0} has one reading a day; export 15-minute data or register readings",
                title
            )
        }
        step => tr!(
            "{title} has a reading every {step} minutes, which cannot be converted; export \
             15-minute data",
            title,
            step
        ),
    };
    let spread = matches!(step, 30 | 60).then_some(Answer::Spread);
    let reason = Reason::Step(problem).offering(spread);
    Err(match points.first() {
        Some(first) => reason.at(first.line),
        None => reason.into(),
    })
}

fn off_grid(point: &Point, step: i64) -> FileError {
    let minute = i64::from(point.minute) % QUARTER;
    let every = step.min(QUARTER);
    Reason::Step(tr!(
        "the time is {0} minute(s) past an interval boundary; align the readings \
         to multiples of {1} minutes",
        minute,
        every
    ))
    .at(point.line)
}

fn negative(point: &Point, series: &Series, quantity: Quantity) -> FileError {
    let unit = if quantity == Quantity::Power {
        "kW"
    } else {
        "kWh"
    };
    let question = tr!(
        "{0} is negative ({1} {2})",
        series.shown_title(),
        point.value as f64 / 1e6,
        unit
    );
    let words = tr!(
        "--as signed if negative values are export, --as signed-export if positive values are, or \
         --as pv for generation"
    );
    let answers = [Answer::Signed, Answer::SignedExport, Answer::Generation];
    Reason::choice(question, words)
        .offering(answers)
        .at(point.line)
}
