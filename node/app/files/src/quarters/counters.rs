//! Counters that reset daily, and registers that briefly leave their sequence.

use wattle_market::interval::DeliveryInterval;

use super::{Count, QUARTER};
use crate::clock::Clock;
use crate::options::Stamps;
use crate::raw::Point;

/// The advance of a daily counter up to each reading. Where it is unknown, there is no point.
pub(super) fn advances(points: &[Point], step: i64, stamps: Stamps, clock: &Clock) -> Vec<Point> {
    let day = |minute: i64| clock.day_start(DeliveryInterval((minute / QUARTER).unsigned_abs()));
    let mut advances: Vec<Point> = Vec::new();
    let mut last: Option<Point> = None;
    let mut rose_on = None;
    for (place, point) in points.iter().enumerate() {
        let start = i64::from(point.minute) - if stamps == Stamps::End { step } else { 0 };
        let today = day(start);
        let opens_day = day(start - 1) != today;
        let closes_day = day(start + step) != today;
        let has_risen = rose_on == Some(today);
        let has_fallen = last.is_some_and(|last| point.value < last.value);
        if has_fallen && has_risen && !closes_day {
            continue;
        }
        let before = last.filter(|last| i64::from(point.minute - last.minute) == step);
        let advance = match before {
            Some(before) if !has_fallen => Some(point.value - before.value),
            // A reset at midnight hides the day's last interval, unless the counter was idle.
            Some(_) if closes_day => advances
                .last()
                .map(|last| last.value)
                .filter(|last| *last == 0),
            // Some inverters keep yesterday's total until sunrise.
            Some(_) => Some(point.value),
            None if closes_day || has_risen => None,
            // The day's first reading covers one interval if the next advance is at least as large.
            None => {
                let next = points
                    .get(place + 1)
                    .map_or(0, |next| next.value - point.value);
                (point.value <= next || opens_day && next > 0).then_some(point.value)
            }
        };
        if advance.is_some_and(|advance| advance > 0) {
            rose_on = Some(today);
        }
        advances.extend(advance.map(|value| Point { value, ..*point }));
        last = Some(*point);
    }
    advances
}

/// What a prepaid meter's remaining credit fell by. A top-up hides the use of its interval.
pub(super) fn prepaid_consumption(points: &[Point], step: i64) -> Vec<Point> {
    let pairs = points.windows(2).filter(|pair| {
        i64::from(pair[1].minute - pair[0].minute) == step && pair[1].value <= pair[0].value
    });
    pairs
        .map(|pair| Point {
            value: pair[0].value - pair[1].value,
            ..pair[1]
        })
        .collect()
}

/// Omits registers that dip, collapse or jump and then return. A lasting drop may be a meter
/// replacement, and is kept.
pub(crate) fn without_dropouts(points: &[Point], omitted: &mut Count) -> Vec<Point> {
    /// The number of readings within which the register has to return.
    const WINDOW: usize = 96;
    let mut kept: Vec<Point> = Vec::with_capacity(points.len());
    for (place, point) in points.iter().enumerate() {
        let later = &points[place + 1..points.len().min(place + 1 + WINDOW)];
        let is_dropout = match (kept.last(), later) {
            (Some(last), _) if point.value < last.value / 2 => {
                let mut values = later.iter().map(|next| next.value);
                values
                    .find(|value| *value != point.value)
                    .map_or(point.value == 0, |value| value >= last.value)
            }
            (Some(last), [next, ..]) if point.value < last.value => next.value >= last.value,
            (Some(last), [next, after, ..]) => {
                (last.value..=after.value).contains(&next.value) && after.value < point.value
            }
            (None, _) if point.value == 0 => {
                let real = &later[later.iter().take_while(|next| next.value == 0).count()..];
                let most = real
                    .windows(2)
                    .map(|pair| pair[1].value.saturating_sub(pair[0].value))
                    .max();
                real.len() >= 24 && most.is_some_and(|most| most > 0 && real[0].value / 20 > most)
            }
            _ => false,
        };
        if is_dropout {
            omitted.add(*point)
        } else {
            kept.push(*point)
        }
    }
    kept
}
