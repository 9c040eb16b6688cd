//! Pro rata allocation of whole watt-hours by the largest remainder method.

use std::cmp::Ordering;

use crate::units::WattHours;

/// `Share(T, q[k])` of rules.md, section 6: allocates `total` pro rata in whole watt-hours. No key
/// receives more than its quantity.
///
/// Each key first gets `⌊T·q/Q⌋`. The leftover watt-hours go one each to the largest remainders of
/// that division, with ties to the smaller key. The result has one element per input, in input
/// order, and is all zero if every quantity is zero. Keys should be distinct: a tie between equal
/// keys goes to the earlier element.
///
/// # Panics
/// If a quantity is negative, or `total` is not between zero and the sum of the quantities.
pub fn share<K: Ord + Clone>(
    total: WattHours,
    quantities: &[(K, WattHours)],
) -> Vec<(K, WattHours)> {
    let sum: i128 = quantities
        .iter()
        .map(|(_, quantity)| i128::from(quantity.0))
        .sum();
    assert!(
        i128::from(total.0) <= sum,
        "no more can be shared than all quantities together"
    );
    proportion(total, quantities)
}

/// The rule of [`share`] without its upper bound: here quantities are weights, and a key may get
/// more than its weight. Used where a known total is spread over a gap (rules.md, section 7).
/// All zero if every weight is zero.
///
/// # Panics
/// If a weight or `total` is negative.
pub fn proportion<K: Ord + Clone>(
    total: WattHours,
    weights: &[(K, WattHours)],
) -> Vec<(K, WattHours)> {
    assert!(total.0 >= 0, "a negative total cannot be shared");
    assert!(
        weights.iter().all(|(_, weight)| weight.0 >= 0),
        "a weight cannot be negative"
    );

    let sum: i128 = weights.iter().map(|(_, weight)| i128::from(weight.0)).sum();
    if sum == 0 {
        return weights
            .iter()
            .map(|(key, _)| (key.clone(), WattHours::ZERO))
            .collect();
    }

    let mut parts = Vec::with_capacity(weights.len());
    let mut remainders = Vec::with_capacity(weights.len());
    let mut left_over = i128::from(total.0);
    for (index, (key, weight)) in weights.iter().enumerate() {
        let product = i128::from(total.0) * i128::from(weight.0);
        let (base, remainder) = divide(product, sum);
        left_over -= base;
        // A part is at most the total, since no weight exceeds the sum: it fits.
        parts.push((key.clone(), WattHours(base as i64)));
        remainders.push((remainder, index));
    }

    // The remainders total `left_over · sum` and each is below `sum`. There are thus enough nonzero
    // remainders for all leftover watt-hours.
    assert!(
        left_over >= 0 && left_over < weights.len() as i128,
        "remainders are below the sum"
    );
    let left_over = left_over as usize;
    let by_key = |one: usize, other: usize| weights[one].0.cmp(&weights[other].0);
    select_largest_remainders(&mut remainders, left_over, &by_key);
    for (remainder, index) in remainders.into_iter().take(left_over) {
        assert!(remainder > 0, "only a remainder earns a watt-hour");
        parts[index].1.0 += 1;
    }
    parts
}

/// Moves the `left_over` largest remainders to the front. `by_key` is a trait object so that this
/// is compiled once for all key types.
fn select_largest_remainders(
    remainders: &mut [(i128, usize)],
    left_over: usize,
    by_key: &dyn Fn(usize, usize) -> Ordering,
) {
    // Their relative order does not matter, so selection is enough.
    if let Some(last) = left_over.checked_sub(1) {
        remainders.select_nth_unstable_by(last, |(left, one), (right, other)| {
            let by_key = || by_key(*one, *other);
            right
                .cmp(left)
                .then_with(by_key)
                .then_with(|| one.cmp(other))
        });
    }
}

/// Quotient and remainder, in 64 bits wherever both numbers fit: a division of 128 bits takes many
/// times as long.
fn divide(product: i128, sum: i128) -> (i128, i128) {
    match (u64::try_from(product), u64::try_from(sum)) {
        (Ok(product), Ok(sum)) => ((product / sum).into(), (product % sum).into()),
        _ => (product / sum, product % sum),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn shared(total: i64, quantities: &[i64]) -> Vec<i64> {
        let keyed: Vec<_> = quantities
            .iter()
            .map(|q| WattHours(*q))
            .enumerate()
            .collect();
        share(WattHours(total), &keyed)
            .into_iter()
            .map(|(_, part)| part.0)
            .collect()
    }

    #[test]
    fn left_over_units_go_to_the_largest_remainder_and_ties_to_the_smaller_key() {
        // 5·1/7 = 0 rest 5, 5·2/7 = 1 rest 3, 5·4/7 = 2 rest 6: two units to the 3rd and 1st.
        assert_eq!(shared(5, &[1, 2, 4]), [1, 1, 3]);
        assert_eq!(shared(2, &[1, 1, 1]), [1, 1, 0]);
        assert_eq!(shared(1, &[3, 3]), [1, 0]);
        assert_eq!(shared(0, &[3, 3]), [0, 0]);
        assert_eq!(shared(6, &[3, 3]), [3, 3]);
        assert_eq!(shared(0, &[0, 0]), [0, 0]);
        assert_eq!(shared(0, &[]), [0; 0]);
    }

    #[test]
    fn pro_rata_rounding_tie_is_broken_by_key_not_input_order() {
        let parts = share(WattHours(1), &[("b", WattHours(1)), ("a", WattHours(1))]);
        assert_eq!(parts, [("b", WattHours(0)), ("a", WattHours(1))]);
    }

    #[test]
    fn weighted_allocation_may_exceed_the_weights() {
        // 10·1/7 = 1 rest 3, 10·2/7 = 2 rest 6, 10·4/7 = 5 rest 5: two units to the 2nd and 3rd.
        let weights = [(0, WattHours(1)), (1, WattHours(2)), (2, WattHours(4))];
        let parts: Vec<_> = proportion(WattHours(10), &weights)
            .iter()
            .map(|p| p.1.0)
            .collect();
        assert_eq!(parts, [1, 3, 6]);
    }

    #[test]
    #[should_panic(expected = "no more can be shared")]
    fn pro_rata_allocation_panics_if_the_total_exceeds_all_quantities() {
        shared(7, &[3, 3]);
    }

    #[test]
    fn pro_rata_allocation_of_maximum_values_does_not_overflow() {
        let greatest = i64::MAX;
        assert_eq!(
            shared(greatest, &[greatest, greatest]),
            [greatest / 2 + 1, greatest / 2]
        );
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(512))]
        #[test]
        fn pro_rata_parts_sum_to_the_total_and_are_within_one_unit_of_exact(
            quantities in prop::collection::vec(0i64..1000, 0..20),
            fraction in 0i64..=1000,
        ) {
            let sum: i64 = quantities.iter().sum();
            let total = sum * fraction / 1000;
            let parts = shared(total, &quantities);
            prop_assert_eq!(parts.iter().sum::<i64>(), total);
            for (part, quantity) in parts.iter().zip(&quantities) {
                prop_assert!(part <= quantity);
                prop_assert!((part * sum - total * quantity).abs() < sum.max(1));
            }
        }
    }
}
