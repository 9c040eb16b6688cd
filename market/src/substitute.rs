//! Estimates for readings that are missing at settlement (rules.md, sections 7 and 24).
//!
//! Under section 7, an estimate never favors the point: it assumes no generation or export, and
//! peak consumption. Under section 24, it is an advance at typical consumption, reconciled by the
//! next reading. The estimates between two known readings sum to exactly their difference.

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::exposure::energy_per_interval;
use crate::interval::DeliveryInterval;
use crate::share::proportion;
use crate::units::{Price, WattHours};

/// The quantity that a meter measures.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum Register {
    /// G: on-site generation.
    Generation,
    /// L: consumption.
    Load,
    /// C: battery charging.
    Charge,
    /// D: battery discharge.
    Discharge,
    /// X_in: import from the park's network.
    Import,
    /// X_out: export to the park's network.
    Export,
}

impl Register {
    /// Whether this quantity is credited to the point: generation, discharge and export. These are
    /// estimated as zero until a later reading arrives.
    pub const fn is_credit(self) -> bool {
        match self {
            Register::Generation | Register::Discharge | Register::Export => true,
            Register::Load | Register::Charge | Register::Import => false,
        }
    }
}

/// The intervals from which a gap with no later reading is estimated: the same time of day on each
/// of the previous seven days, latest first.
pub fn lookback(interval: DeliveryInterval) -> [DeliveryInterval; 7] {
    [1, 2, 3, 4, 5, 6, 7].map(|days| interval.minus(days * DeliveryInterval::PER_DAY))
}

/// Allocates the known `total` of a gap between two readings, in proportion to `week_earlier`: the
/// energy of the same intervals seven days before, or zero if unknown. If all weights are zero, it
/// is spread evenly. Returns one value per interval, in order. Leftover watt-hours go to the
/// largest remainders, with ties to the earlier interval.
///
/// # Panics
/// If `total` or an energy is negative. Callers must exclude registers that decreased.
pub fn known_gap(total: WattHours, week_earlier: &[WattHours]) -> Vec<WattHours> {
    let is_blank = week_earlier.iter().all(|energy| energy.0 == 0);
    let weights: Vec<(usize, WattHours)> = week_earlier
        .iter()
        .map(|energy| if is_blank { WattHours(1) } else { *energy })
        .enumerate()
        .collect();
    proportion(total, &weights)
        .into_iter()
        .map(|(_, part)| part)
        .collect()
}

/// Estimates an interval with no later reading. Generation, discharge and export are zero. Load,
/// charge and import are the maximum of `actual_history`, the metered energies at [`lookback`], or
/// 15 minutes at `rated_watts` if there is no history.
pub fn open_gap(register: Register, actual_history: &[WattHours], rated_watts: u32) -> WattHours {
    if register.is_credit() {
        return WattHours::ZERO;
    }
    let most = actual_history.iter().copied().max();
    most.unwrap_or_else(|| energy_per_interval(rated_watts))
}

/// The preferred basis of an estimate: the same weekday and time in each of the previous four
/// weeks, latest first.
pub fn weeks_back(interval: DeliveryInterval) -> [DeliveryInterval; 4] {
    [1, 2, 3, 4].map(|weeks| interval.minus(weeks * DeliveryInterval::PER_WEEK))
}

/// Estimates an interval with no later reading. Generation, discharge and export are zero. Load,
/// charge and import are the mean of `history`, rounded down: the metered energies at
/// [`weeks_back`], or failing that at [`lookback`]. Without history the estimate is zero, to be
/// reconciled by the next reading.
pub fn estimate(register: Register, history: &[WattHours]) -> WattHours {
    if register.is_credit() || history.is_empty() {
        return WattHours::ZERO;
    }
    let sum: i128 = history.iter().map(|energy| i128::from(energy.0)).sum();
    let mean = sum / i128::try_from(history.len()).expect("a few weeks are few");
    WattHours(i64::try_from(mean).expect("a mean lies between energies"))
}

/// One interval of a gap that final settlement allocates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GapInterval {
    /// The energy of the same interval seven days before; zero where there was none.
    pub week_earlier: WattHours,
    /// The price that the point pays or receives, or `None` if it does not participate.
    pub price: Option<Price>,
    /// Whether to estimate this interval from the previous week's profile instead of by price.
    pub is_free: bool,
}

/// Allocates a known gap at final settlement. Intervals marked `is_free` get their share as in
/// [`known_gap`]. The rest fills the other intervals up to `most` each, least favorable price
/// first, and any excess is spread evenly over them. The results are in input order and sum to
/// `total`.
///
/// Withholding readings can therefore hide the timing of consumption only in the few hours of free
/// intervals, and can never hide its total.
///
/// # Panics
/// If `total` or an energy is negative, or if there is no interval.
pub fn settled_gap(
    register: Register,
    total: WattHours,
    intervals: &[GapInterval],
    most: WattHours,
) -> Vec<WattHours> {
    let weights: Vec<WattHours> = intervals.iter().map(|one| one.week_earlier).collect();
    let mut shares = known_gap(total, &weights);
    let mut dear: Vec<usize> = (0..intervals.len())
        .filter(|place| !intervals[*place].is_free)
        .collect();
    if dear.is_empty() {
        return shares;
    }
    let mut left: i64 = dear.iter().map(|place| shares[*place].0).sum();
    // The sort is stable, so intervals with equal prices stay in time order.
    dear.sort_by_key(|place| match intervals[*place].price {
        None => (true, 0),
        Some(price) if register.is_credit() => (false, price.0),
        Some(price) => (false, -price.0),
    });
    for place in &dear {
        let share = left.min(most.0);
        shares[*place] = WattHours(share);
        left -= share;
    }
    dear.sort_unstable();
    let rest = known_gap(WattHours(left), &vec![WattHours::ZERO; dear.len()]);
    for (place, more) in dear.into_iter().zip(rest) {
        shares[place].0 += more.0;
    }
    shares
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spread(total: i64, week_earlier: &[i64]) -> Vec<i64> {
        let earlier: Vec<_> = week_earlier
            .iter()
            .map(|energy| WattHours(*energy))
            .collect();
        known_gap(WattHours(total), &earlier)
            .into_iter()
            .map(|energy| energy.0)
            .collect()
    }

    #[test]
    fn gap_total_is_allocated_by_the_previous_weeks_load_profile() {
        assert_eq!(spread(100, &[10, 30, 0, 10]), [20, 60, 0, 20]);
        assert_eq!(spread(10, &[1, 2, 4]), [1, 3, 6]);
    }

    #[test]
    fn gap_total_is_spread_evenly_if_the_previous_week_has_no_energy() {
        assert_eq!(spread(11, &[0, 0, 0, 0]), [3, 3, 3, 2]);
        assert_eq!(spread(5, &[0]), [5]);
    }

    #[test]
    fn conservative_estimate_assumes_peak_load_and_zero_generation() {
        let history = [WattHours(4_000), WattHours(9_000), WattHours(100)];
        for register in [Register::Generation, Register::Discharge, Register::Export] {
            assert_eq!(open_gap(register, &history, 50_000), WattHours(0));
        }
        for register in [Register::Load, Register::Charge, Register::Import] {
            assert_eq!(open_gap(register, &history, 50_000), WattHours(9_000));
            assert_eq!(open_gap(register, &[], 50_001), WattHours(12_500));
        }
    }

    #[test]
    fn estimate_is_the_historical_mean_for_load_and_zero_for_generation() {
        let history = [WattHours(4_000), WattHours(9_000), WattHours(101)];
        for register in [Register::Load, Register::Charge, Register::Import] {
            assert_eq!(estimate(register, &history), WattHours(4_367));
            assert_eq!(estimate(register, &[]), WattHours(0), "no reading yet");
        }
        for register in [Register::Generation, Register::Discharge, Register::Export] {
            assert_eq!(estimate(register, &history), WattHours(0));
        }
        let weeks = weeks_back(DeliveryInterval(10_000));
        assert_eq!(weeks[0], DeliveryInterval(10_000 - 672));
        assert_eq!(weeks[3], DeliveryInterval(10_000 - 2_688));
    }

    fn gap(intervals: &[(i64, Option<i64>, bool)]) -> Vec<GapInterval> {
        let interval = |(week_earlier, price, is_free): &(i64, Option<i64>, bool)| GapInterval {
            week_earlier: WattHours(*week_earlier),
            price: price.map(Price),
            is_free: *is_free,
        };
        intervals.iter().map(interval).collect()
    }

    fn settled(register: Register, total: i64, intervals: &[GapInterval], most: i64) -> Vec<i64> {
        let shares = settled_gap(register, WattHours(total), intervals, WattHours(most));
        shares.into_iter().map(|energy| energy.0).collect()
    }

    #[test]
    fn final_gap_allocation_fills_the_worst_priced_nonexempt_intervals_first() {
        let all = gap(&[
            (30, Some(3), true),
            (30, Some(3), false),
            (30, Some(9), false),
            (10, Some(5), false),
            (0, None, false),
        ]);
        // The free interval gets 30 of 100. The other 70 go to prices 9, 5 and 3, in that order.
        assert_eq!(settled(Register::Load, 100, &all, 40), [30, 0, 40, 30, 0]);
        assert_eq!(settled(Register::Export, 100, &all, 40), [30, 40, 0, 30, 0]);
        // Four intervals get the cap of 10 each, then share the remaining 30.
        assert_eq!(settled(Register::Load, 100, &all, 10), [30, 18, 18, 17, 17]);
        let free = gap(&[(30, Some(3), true), (10, Some(1), true)]);
        assert_eq!(settled(Register::Load, 100, &free, 10), [75, 25]);
    }

    #[test]
    fn final_gap_allocation_sums_to_the_metered_total() {
        for total in [0, 1, 7, 1_000, 12_345] {
            for most in [0, 1, 50, 5_000] {
                let place = |place: i64| (place % 3, Some(place % 5), place % 7 == 0);
                let all = gap(&(0..40).map(place).collect::<Vec<_>>());
                let shares = settled(Register::Load, total, &all, most);
                assert_eq!(shares.iter().sum::<i64>(), total);
                assert!(shares.iter().all(|share| *share >= 0));
            }
        }
    }

    #[test]
    fn estimate_lookback_is_the_same_time_on_the_previous_seven_days() {
        let days = lookback(DeliveryInterval(1_000));
        assert_eq!(days[0], DeliveryInterval(904));
        assert_eq!(days[6], DeliveryInterval(1_000 - 672));
    }
}
