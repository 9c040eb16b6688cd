//! The default waterfall against a reference.

use std::collections::BTreeMap;

use proptest::prelude::*;
use wattle_market::units::Money;
use wattle_market::waterfall::cover;
use wattle_testkit::properties;
use wattle_testkit::property::occurs;

/// A simple reference implementation. After rounding down, each leftover nano-yuan goes to the
/// participant furthest below their exact share, with ties to the smaller key.
fn reference(left: i64, gains: &[(u8, Money)]) -> BTreeMap<u8, i64> {
    let sum: i64 = gains.iter().map(|(_, gain)| gain.0.max(0)).sum();
    let total = left.min(sum);
    let mut cuts: BTreeMap<u8, i64> = gains
        .iter()
        .map(|(key, gain)| {
            let whole = if sum == 0 {
                0
            } else {
                total * gain.0.max(0) / sum
            };
            (*key, whole)
        })
        .collect();
    while cuts.values().sum::<i64>() < total {
        let behind = |key: &u8, gain: &Money| total * gain.0.max(0) - cuts[key] * sum;
        let (key, _) = gains
            .iter()
            .max_by_key(|(key, gain)| (behind(key, gain), std::cmp::Reverse(*key)))
            .unwrap();
        *cuts.get_mut(key).unwrap() += 1;
    }
    cuts
}

properties! {
    #![proptest_config(ProptestConfig::with_cases(512))]
    #[test]
    fn default_waterfall_sums_to_the_debt_regardless_of_participant_order(
        debt in 0i64..2_000,
        fund in -100i64..500,
        gains in prop::collection::btree_map(any::<u8>(), -200i64..400, 0..12),
    ) {
        let gains: Vec<(u8, Money)> =
            gains.into_iter().map(|(key, gain)| (key, Money(gain))).collect();
        let covered = cover(Money(debt), Money(fund), &gains);
        let sum = covered.from_fund.0 + covered.from_gains().0 + covered.uncovered.0;
        prop_assert_eq!(sum, debt);
        for ((key, cut), (_, gain)) in covered.cuts.iter().zip(&gains) {
            prop_assert!(cut.0 >= 0 && cut.0 <= gain.0.max(0), "{} is below the grid", key);
        }
        occurs("an uncovered debt", covered.uncovered.0 > 0);
        occurs("a covered debt", covered.uncovered.0 == 0 && covered.from_gains().0 > 0);
        if covered.uncovered.0 > 0 {
            let all: i64 = gains.iter().map(|(_, gain)| gain.0.max(0)).sum();
            prop_assert_eq!(covered.from_gains().0, all, "something was left to take");
        }
        let found: BTreeMap<u8, i64> =
            covered.cuts.iter().map(|(key, cut)| (*key, cut.0)).collect();
        prop_assert_eq!(&found, &reference(debt - covered.from_fund.0, &gains));
        let mut backwards = gains.clone();
        backwards.reverse();
        let turned = cover(Money(debt), Money(fund), &backwards);
        let turned: BTreeMap<u8, i64> =
            turned.cuts.iter().map(|(key, cut)| (*key, cut.0)).collect();
        prop_assert_eq!(found, turned);
    }
}
