//! The default waterfall, which allocates a participant's unpaid monthly debt.
//!
//! The debt is what remains after the participant's own funds. The balancing fund covers it first.
//! The rest is taken pro rata from other participants' savings over the grid-only baseline in that
//! month, up to the whole of those savings. Anything still uncovered remains owed.

use crate::share::share;
use crate::units::{Money, WattHours};

/// How a debt is covered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cover<K> {
    /// Taken from the fund.
    pub from_fund: Money,
    /// The cut from each participant's savings, in input order and including zeros.
    pub cuts: Vec<(K, Money)>,
    /// The debt that remains uncovered.
    pub uncovered: Money,
}

impl<K> Cover<K> {
    /// The sum of the cuts.
    pub fn from_gains(&self) -> Money {
        Money(self.cuts.iter().map(|(_, cut)| cut.0).sum())
    }
}

/// Covers a debt from the fund and then from participants' savings (`gains`). Negative amounts
/// count as zero. Cuts are pro rata by the largest remainder, with ties to the smaller key.
///
/// # Panics
/// If the debt is below zero.
pub fn cover<K: Ord + Clone>(debt: Money, fund: Money, gains: &[(K, Money)]) -> Cover<K> {
    assert!(debt.0 >= 0, "a debt is not negative");
    let from_fund = debt.0.min(fund.0.max(0));
    let left = debt.0 - from_fund;
    // `share` works for any integer unit, so the amounts are wrapped as `WattHours`.
    let gains: Vec<(K, WattHours)> = gains
        .iter()
        .map(|(key, gain)| (key.clone(), WattHours(gain.0.max(0))))
        .collect();
    let sum: i128 = gains.iter().map(|(_, gain)| i128::from(gain.0)).sum();
    let taken = i64::try_from(sum.min(i128::from(left))).expect("no more is taken than is owed");
    let cuts = share(WattHours(taken), &gains);
    Cover {
        from_fund: Money(from_fund),
        cuts: cuts
            .into_iter()
            .map(|(key, cut)| (key, Money(cut.0)))
            .collect(),
        uncovered: Money(left - taken),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_is_covered_by_the_fund_first_and_then_by_others_savings() {
        let gains = [(1, Money(30)), (2, Money(-5)), (3, Money(60))];
        let cuts = |cover: &Cover<i32>| cover.cuts.iter().map(|cut| cut.1.0).collect::<Vec<_>>();
        let small = cover(Money(40), Money(50), &gains);
        assert_eq!((small.from_fund, small.uncovered), (Money(40), Money(0)));
        assert_eq!(cuts(&small), [0, 0, 0]);
        let middle = cover(Money(80), Money(50), &gains);
        assert_eq!((middle.from_fund, middle.uncovered), (Money(50), Money(0)));
        assert_eq!(cuts(&middle), [10, 0, 20]);
        let great = cover(Money(1_000), Money(-7), &gains);
        assert_eq!((great.from_fund, great.uncovered), (Money(0), Money(910)));
        assert_eq!(cuts(&great), [30, 0, 60]);
    }

    #[test]
    fn default_waterfall_with_maximum_amounts_does_not_overflow() {
        let gains = [(1, Money(i64::MAX)), (2, Money(i64::MAX))];
        let cover = cover(Money(i64::MAX), Money(i64::MIN), &gains);
        assert_eq!(cover.from_gains(), Money(i64::MAX));
    }
}
