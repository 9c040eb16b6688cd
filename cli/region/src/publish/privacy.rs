//! Which sums have too few participants to be published.

use crate::collect::figures::{Contributors, Interval};
use crate::limits::PARTICIPANTS_MIN;

/// How many participants a value describes, from the most to the least revealing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Group {
    Few,
    Empty,
    Enough,
}

fn group(participants: usize) -> Group {
    match participants {
        0 => Group::Empty,
        1..PARTICIPANTS_MIN => Group::Few,
        _ => Group::Enough,
    }
}

/// A month is withheld as a whole, because green energy and purchases reveal generation.
pub(super) fn is_public(month: Contributors, protects_producers: bool) -> bool {
    group(month.consumers) == Group::Enough
        && group(month.buyers) != Group::Few
        && !(protects_producers && group(month.producers) == Group::Few)
}

/// For consumption, generation and purchases: which of a month's intervals are public.
pub(super) fn public_intervals(rows: &[Interval]) -> [Vec<bool>; 3] {
    let mask =
        |of: fn(&Interval) -> Group| with_complement(&rows.iter().map(of).collect::<Vec<_>>());
    [
        mask(|row| group(row.contributors.consumers)),
        mask(supply),
        mask(|row| supply(row).min(group(row.contributors.buyers))),
    ]
}

fn supply(
    Interval {
        contributors, sums, ..
    }: &Interval,
) -> Group {
    match group(contributors.producers) {
        // Without generation, these differences come from batteries, possibly a single one.
        Group::Empty if sums.green_wh != 0 || sums.purchased_wh != sums.consumed_wh => Group::Few,
        producers => producers.min(group(contributors.consumers)),
    }
}

/// Also withholds the nearest large groups on both sides of a small one, so that subtracting the
/// published intervals from the month does not recover it.
fn with_complement(groups: &[Group]) -> Vec<bool> {
    let mut public = vec![true; groups.len()];
    for is_reversed in [false, true] {
        let mut is_exposed = false;
        for step in 0..groups.len() {
            let at = if is_reversed {
                groups.len() - 1 - step
            } else {
                step
            };
            match groups[at] {
                Group::Few => (public[at], is_exposed) = (false, true),
                Group::Enough if is_exposed => (public[at], is_exposed) = (false, false),
                _ => {}
            }
        }
    }
    public
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn extra_intervals_are_suppressed_so_that_totals_reveal_no_withheld_interval() {
        let public = with_complement(&[3, 3, 0, 1, 2, 0, 4, 3].map(group));
        assert_eq!(public, [true, false, true, false, false, true, false, true]);
    }
}
