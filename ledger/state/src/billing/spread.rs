//! Integer arithmetic that distributes a quantity without losing a watt-hour.

/// Divides `total` in proportion to non-negative weights, or equally if all are zero.
///
/// Running totals are rounded down, so rounding favors no time of day.
pub(super) fn spread(total: i128, weights: &[i128]) -> Vec<i128> {
    let extra = i128::from(!has_weight(weights));
    let sum: i128 = weights.iter().map(|weight| weight + extra).sum();
    if total == 0 {
        return vec![0; weights.len()];
    }

    let mut running = 0;
    let mut given = 0;
    let parts = weights.iter().map(|weight| {
        running += weight + extra;
        let part = divide(total * running, sum) - given;
        given += part;
        part
    });
    parts.collect()
}

/// The quotient, by a 64-bit division where that suffices, which is several times faster.
fn divide(dividend: i128, divisor: i128) -> i128 {
    match (u64::try_from(dividend), u64::try_from(divisor)) {
        (Ok(dividend), Ok(divisor)) => (dividend / divisor).into(),
        _ => dividend / divisor,
    }
}

pub(super) fn has_weight(weights: &[i128]) -> bool {
    weights.iter().any(|weight| *weight > 0)
}

/// Like [`spread`], but moves any excess over `limits` to the remaining headroom, first where the
/// weight is positive. If the total does not fit, the limits are exceeded.
pub(super) fn spread_within(total: i128, weights: &[i128], limits: &[i128]) -> Vec<i128> {
    let parts = spread(total, weights).into_iter().zip(limits);
    let mut parts: Vec<i128> = parts.map(|(part, limit)| part.min(*limit)).collect();
    let mut excess = total - parts.iter().sum::<i128>();
    if excess == 0 {
        return parts;
    }

    for least_weight in [1, 0] {
        let room = |i: usize| (limits[i] - parts[i]) * i128::from(weights[i] >= least_weight);
        let room: Vec<i128> = (0..parts.len()).map(room).collect();
        let moved = excess.min(room.iter().sum());
        add(&mut parts, &spread(moved, &room));
        excess -= moved;
    }
    add(&mut parts, &spread(excess, limits));
    parts
}

fn add(parts: &mut [i128], more: &[i128]) {
    for (part, more) in parts.iter_mut().zip(more) {
        *part += more;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn allocation_sums_to_the_total_and_skips_zero_weights() {
        assert_eq!(spread(10, &[1, 0, 1, 1]), [3, 0, 3, 4]);
        assert_eq!(spread(5, &[0, 0]), [2, 3]);
    }

    #[test]
    fn capped_allocation_uses_all_headroom_before_exceeding_limits() {
        let within = |total| spread_within(total, &[9, 1, 0], &[10, 10, 10]);
        assert_eq!(within(18), [10, 8, 0]);
        assert_eq!(within(25), [10, 10, 5]);
        assert_eq!(within(36), [12, 12, 12]);
    }
}
