//! Limits a point's exposure in an interval to the energy its rated power can deliver.

use crate::limits::POSITION_MAX_WH;
use crate::order::Side;
use crate::settlement::ForwardPosition;
use crate::units::WattHours;

/// The energy that `capacity_watts` moves in one delivery interval, rounded down to whole
/// watt-hours. A point's net forward sale stays within that of its generation and storage, its
/// net purchase within that of its connection.
pub const fn energy_per_interval(capacity_watts: u32) -> WattHours {
    WattHours(capacity_watts as i64 / 4)
}

/// The limit that further orders would exceed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Excess {
    /// If all orders filled, the net position would exceed the point's capacity.
    Capacity,
    /// If all orders filled, gross sales or purchases would exceed [`POSITION_MAX_WH`].
    Position,
}

/// Checks that a point with position `traded` may have the unfilled quantity `open` on `side`.
///
/// Executed purchases offset executed sales, and vice versa. Open orders on the opposite side do
/// not count, because they may never fill. A net opposite position adds no headroom either, because
/// it could be closed before the order fills.
pub fn check(
    traded: &ForwardPosition,
    side: Side,
    open: WattHours,
    capacity_watts: u32,
) -> Result<(), Excess> {
    let (same, other) = match side {
        Side::Sell => (traded.sold, traded.bought),
        Side::Buy => (traded.bought, traded.sold),
    };
    let same = i128::from(same.0);
    let other = i128::from(other.0);
    let open = i128::from(open.0);
    if (same - other).max(0) + open > i128::from(energy_per_interval(capacity_watts).0) {
        return Err(Excess::Capacity);
    }
    if same + open > i128::from(POSITION_MAX_WH) {
        return Err(Excess::Position);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits;
    use crate::units::Money;

    fn traded(sold: i64, bought: i64) -> ForwardPosition {
        ForwardPosition {
            sold: WattHours(sold),
            bought: WattHours(bought),
            cash: Money(0),
        }
    }

    #[track_caller]
    fn greatest(position: (i64, i64), side: Side, expected: i64) {
        let traded = traded(position.0, position.1);
        let check = |open| check(&traded, side, WattHours(open), 100_000);
        assert_eq!(check(expected), Ok(()));
        assert!(check(expected + 1).is_err());
    }

    #[test]
    fn exposure_limit_nets_executed_sales_against_purchases() {
        greatest((0, 0), Side::Sell, 25_000);
        greatest((20_000, 0), Side::Sell, 5_000);
        greatest((20_000, 15_000), Side::Sell, 20_000);
        greatest((0, 15_000), Side::Sell, 25_000);
        greatest((0, 15_000), Side::Buy, 10_000);
        greatest((20_000, 15_000), Side::Buy, 25_000);
    }

    #[test]
    fn gross_position_limit_applies_even_if_the_net_position_is_zero() {
        let traded = traded(POSITION_MAX_WH - 10, POSITION_MAX_WH - 10);
        for side in [Side::Sell, Side::Buy] {
            let check = |open| check(&traded, side, WattHours(open), 100_000);
            assert_eq!(check(10), Ok(()));
            assert_eq!(check(11), Err(Excess::Position));
            assert_eq!(check(25_001), Err(Excess::Capacity));
        }
    }

    #[test]
    fn energy_per_interval_is_a_quarter_of_rated_watts_rounded_down() {
        assert_eq!(energy_per_interval(100_000), WattHours(25_000));
        assert_eq!(energy_per_interval(7), WattHours(1));
        assert_eq!(energy_per_interval(3), WattHours(0));
        assert!(energy_per_interval(u32::MAX).0 <= limits::ENERGY_MAX_WH);
    }
}
