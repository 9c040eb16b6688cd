//! Recognizes a column that is the sum of some of the others, such as a building's total.

use std::cmp::Reverse;

use crate::point::{DAY, Point};

/// The number of intervals that are compared.
const SAMPLES: usize = 47;
/// Only the largest points are examined, and the search for the parts of each is limited.
const CANDIDATES_MAX: usize = 50;
const STEPS_MAX: u32 = 20_000;

type Loads = [i64; SAMPLES];

/// The points whose load equals the sum of two or more others within 0.2%.
pub(super) fn find(points: &[Point], count: usize) -> Vec<usize> {
    // A few monthly figures can add up by chance.
    let comparable = points
        .iter()
        .enumerate()
        .filter(|(_, it)| it.has_curve() || count > 150 * DAY);
    let sampled = |point: &Point| -> Loads {
        std::array::from_fn(|at| point.reading((at * count / SAMPLES + at) % count).load)
    };
    let mut all = Vec::from_iter(comparable.map(|(index, it)| (index, sampled(it))));
    all.retain(|(_, loads)| total(loads) > 0);
    all.sort_by_key(|(_, loads)| Reverse(total(loads)));
    let is_sum = |place: &usize| {
        let whole = &all[*place].1;
        // Scaled copies of one profile add up by chance too.
        let parts = all[place + 1..]
            .iter()
            .map(|it| &it.1)
            .filter(|it| !is_proportional(it, whole));
        adds_up(
            whole,
            &Vec::from_iter(parts),
            &whole.map(|it| it / 500 + 5),
            &mut { STEPS_MAX },
        )
    };
    (0..all.len().min(CANDIDATES_MAX))
        .filter(is_sum)
        .map(|place| all[place].0)
        .collect()
}

fn adds_up(rest: &Loads, parts: &[&Loads], slack: &Loads, steps: &mut u32) -> bool {
    parts.iter().enumerate().any(|(index, part)| {
        *steps = steps.saturating_sub(1);
        if *steps == 0 || (0..SAMPLES).any(|at| part[at] > rest[at] + slack[at]) {
            return false;
        }
        let left: Loads = std::array::from_fn(|at| rest[at] - part[at]);
        (0..SAMPLES).all(|at| left[at] <= slack[at])
            || adds_up(&left, &parts[index + 1..], slack, steps)
    })
}

fn is_proportional(part: &Loads, whole: &Loads) -> bool {
    let scale = total(whole) as f64 / total(part) as f64;
    (0..SAMPLES).all(|at| {
        (scale * part[at] as f64 - whole[at] as f64).abs() <= 0.005 * whole[at] as f64 + 5.0 * scale
    })
}

fn total(loads: &Loads) -> i64 {
    loads.iter().sum()
}
