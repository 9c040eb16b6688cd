//! Totals that were read at any time of day, moved to the boundaries of intervals.

use wattle_market::interval::Timestamp;
use wattle_market::samples::{self, GAP_MAX_MS};
use wattle_market::units::WattHours;

use super::Count;
use crate::raw::Point;
use crate::step::QUARTER;

const STEP: u32 = QUARTER as u32;

fn time(minute: u32) -> Timestamp {
    Timestamp(u64::from(minute) * 60_000)
}

fn is_aligned(point: &Point) -> bool {
    point.minute.is_multiple_of(STEP)
}

/// The totals at boundaries, from samples in order of time. An isolated sample, such as a monthly
/// read, counts for the boundary before it.
pub(super) fn totals(
    points: Vec<Point>,
    interpolated: &mut Count,
    moved: &mut Count,
) -> Vec<Point> {
    if points.iter().all(is_aligned) {
        return points;
    }
    let sample = |point: &Point| (time(point.minute), WattHours(point.value));
    let mut totals = Vec::new();
    for run in points.chunk_by(|a, b| time(b.minute - a.minute).0 <= GAP_MAX_MS) {
        let earlier = totals.len();
        totals.extend(run.first().filter(|first| is_aligned(first)));
        for pair in run.windows(2) {
            let before = &pair[0];
            let after = &pair[1];
            let first = (before.minute + 1).next_multiple_of(STEP);
            // A missing row of a file on the quarter hour remains a gap.
            let inner = (first..after.minute).step_by(STEP as usize);
            for minute in inner.filter(|_| !pair.iter().all(is_aligned)) {
                if let Some(total) =
                    samples::interpolate(sample(before), sample(after), time(minute))
                {
                    let point = Point {
                        minute,
                        value: total.0,
                        ..*after
                    };
                    interpolated.add(point);
                    // No row has line 0, so the point has no time-of-use registers.
                    totals.push(Point { line: 0, ..point });
                }
            }
            totals.extend(is_aligned(after).then_some(after));
        }
        if let Some(last) = run.last().filter(|_| totals.len() == earlier) {
            let point = Point {
                minute: last.minute - last.minute % STEP,
                ..*last
            };
            moved.add(point);
            totals.push(point);
        }
    }
    totals
}
