//! The time between the values of a series.

use crate::raw::Point;

/// Minutes of an interval.
pub(crate) const QUARTER: i64 = 15;

/// The usual distance between readings in minutes, if there are enough to show it.
pub(crate) fn step(points: &[Point]) -> Option<i64> {
    const SAMPLE_POINTS: usize = 2_000;
    let mut minutes: Vec<u32> = points
        .iter()
        .take(SAMPLE_POINTS)
        .map(|point| point.minute)
        .collect();
    minutes.sort_unstable();
    minutes.dedup();
    if minutes.len() < 3 {
        return None;
    }
    let mut steps: Vec<u32> = minutes.windows(2).map(|pair| pair[1] - pair[0]).collect();
    steps.sort_unstable();
    // More than half of them are alike, or the meter has no usual distance.
    let middle = steps[steps.len() / 2];
    let alike = steps.iter().filter(|step| **step == middle).count();
    (alike * 2 > steps.len()).then_some(i64::from(middle))
}
