//! One value per interval: what price and weather tables have in common.

use std::collections::BTreeMap;

use tr::tr;
use wattle_market::interval::DeliveryInterval;

use crate::error::{FileError, Reason};
use crate::frame::Frame;
use crate::layout::Layout;
use crate::options::{DuplicatePolicy, ReadOptions, Stamps, Zone};
use crate::price_error::PriceError;
use crate::qualifier;
use crate::quarters::{shortest_gap, to_utc};
use crate::raw::RawFile;
use crate::source::Source;
use crate::step::QUARTER;
use crate::words::Role;
use crate::{Flag, intake, limits, stamp_convention};

/// Values by interval, in millionths of the table's unit.
pub(crate) struct Curve {
    pub(crate) values: BTreeMap<DeliveryInterval, i64>,
    pub(crate) minutes: i64,
    pub(crate) stamps: Stamps,
    /// A doubt about whether the times are interval starts or ends.
    pub(crate) doubt: Option<Flag>,
    pub(crate) how: Vec<String>,
    pub(crate) layout: Layout,
}

/// Reads the column assigned to `role`, or else the columns headed by times, or else the column
/// that `choose` picks. `prepare` may complete the options from the table's metadata.
pub(crate) fn read(
    bytes: &[u8],
    mut options: ReadOptions,
    role: &'static str,
    prepare: fn(&Frame, &mut ReadOptions),
    choose: &dyn Fn(&Frame, &[usize]) -> Option<usize>,
) -> Result<Curve, PriceError> {
    if bytes.len() > limits::LIST_BYTES_MAX {
        return Err(FileError::from(Reason::ListTooLarge).into());
    }
    let read = Source::open(bytes, &options)?.read(
        &options.clone(),
        &mut Frame::probe,
        |table, mut how| {
            let frame = Frame::find(table, &options, false)?;
            prepare(&frame, &mut options);
            let columns = match columns(&frame, role, choose) {
                Ok(columns) => columns,
                Err(error) => return Ok(Err(error)),
            };
            let mut layout = Layout::plain(frame, &columns, Some(role));
            match intake::read(table, &mut layout, &mut options, &mut how) {
                Err(FileError {
                    place: Some(place),
                    reason: Reason::Value { column, value, .. },
                    ..
                }) if column == layout.frame.name(columns[0]) => Ok(Err(PriceError::NoPrice {
                    line: place.line,
                    cell: value,
                })),
                raw => Ok(intervals(raw?, &options, layout, how)),
            }
        },
    );
    match read {
        Err(error) if error.reason == Reason::Empty => Err(PriceError::NoPrices),
        read => read?,
    }
}

fn columns(
    frame: &Frame,
    role: &str,
    choose: &dyn Fn(&Frame, &[usize]) -> Option<usize>,
) -> Result<Vec<usize>, PriceError> {
    let all = (0..frame.headers.len())
        .filter(|at| !frame.time_location.uses(*at) && !frame.is_dropped(*at));
    let assigned: Vec<usize> = all
        .clone()
        .filter(|at| frame.assigned[*at].is_some() && frame.roles[*at] == Some(Role::Energy))
        .collect();
    match assigned[..] {
        [] => {}
        // Its factor is then that of all times of day.
        [at] if frame.minutes[at].is_some()
            && frame.role_word(at).is_some_and(|own| own.contains('*')) => {}
        [at] if frame.assigned[at]
            .as_deref()
            .is_some_and(|own| [role, "value"].contains(&qualifier::split_factor(own).0)) =>
        {
            return Ok(assigned);
        }
        [at, ..] => {
            let reason = Reason::question(
                tr!(
                    "exactly one column can have a value role, which is {role}",
                    role = format!("{role:?}")
                ),
                [frame.option(at, role)],
            );
            return Err(FileError::from(reason).into());
        }
    }
    let times: Vec<usize> = all
        .clone()
        .filter(|at| frame.minutes[*at].is_some())
        .collect();
    if !times.is_empty() {
        return Ok(times);
    }
    let is_candidate = |at: &usize| frame.has_numbers(*at) || !frame.headers[*at].is_empty();
    let all: Vec<usize> = all.filter(is_candidate).collect();
    if all.is_empty() {
        return Err(PriceError::NoPrices);
    }
    choose(frame, &all)
        .map(|column| vec![column])
        .ok_or_else(|| {
            let names: Vec<String> = all
                .iter()
                .take(20)
                .map(|at| format!("{:?}", frame.name(*at)))
                .collect();
            PriceError::Columns {
                line: frame.sample()[0].line,
                columns: names.join(", "),
            }
        })
}

/// The only column that passes a test.
pub(crate) fn sole_match(columns: &[usize], test: impl Fn(usize) -> bool) -> Option<usize> {
    let mut found = columns.iter().copied().filter(|at| test(*at));
    found.next().filter(|_| found.next().is_none())
}

fn intervals(
    mut raw: RawFile,
    options: &ReadOptions,
    layout: Layout,
    mut how: Vec<String>,
) -> Result<Curve, PriceError> {
    if raw.series.len() > 1 {
        let filters: Vec<_> = raw
            .series
            .iter()
            .take(8)
            .filter_map(|own| own.series.label.clone())
            .collect();
        let question = tr!("the table contains {0} series", raw.series.len());
        return Err(FileError::from(Reason::choice(question, filters.join(&tr!(" or ")))).into());
    }
    let (series, times) = raw.series.pop().zip(raw.ends).ok_or(PriceError::NoPrices)?;
    let mut points = series.points;
    let mut all: Vec<i64> = points.iter().map(|point| point.minute.into()).collect();
    all.sort_unstable();
    all.dedup();
    let single = if raw.has_only_dates {
        crate::clock::DAY
    } else {
        QUARTER
    };
    let minutes = shortest_gap(&points).unwrap_or(single);
    if ![15, 30, 60].contains(&minutes) {
        return Err(PriceError::Distance { minutes });
    }
    let ends = stamp_convention::find(&raw, options, times, minutes);
    let back = (ends.stamps == Stamps::End).then_some(minutes);
    if let Some(zone) = options
        .zone
        .as_ref()
        .or(options.default_zone.as_ref())
        .filter(|_| raw.is_wall)
    {
        to_utc(&mut points, Zone::time_zone(zone), back)?;
    }
    let mut values = BTreeMap::new();
    for point in &points {
        let start = i64::from(point.minute) - back.unwrap_or(0);
        for at in start / QUARTER..(start + minutes) / QUARTER {
            let value = values
                .entry(DeliveryInterval(at.unsigned_abs()))
                .or_insert(point.value);
            if options.repeated == DuplicatePolicy::Last {
                *value = point.value;
            } else if *value != point.value && !options.resolves_conflicts {
                return Err(PriceError::Twice {
                    line: point.line.into(),
                });
            }
        }
    }
    let missing = (times[1].0 - times[0].0) / minutes + 1 - all.len() as i64;
    if missing > 0 {
        how.push(tr!(
            "{0} period(s) of {1} minutes have no value",
            missing,
            minutes
        ));
    }
    how.extend(raw.flags.iter().map(Flag::to_string));
    Ok(Curve {
        values,
        minutes,
        stamps: ends.stamps,
        doubt: ends.flag,
        how,
        layout,
    })
}
