//! Tracks the origin of discharged energy through charge lots, which are drawn first in, first out.
//!
//! A battery discharges less than it charges, and no meter shows which watt-hours were lost. Losses
//! are therefore spread evenly over the charged energy. They depend only on the order of the lots
//! and the round-trip efficiency (*yield*), so the allocation is deterministic.

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::units::WattHours;

/// A round-trip efficiency of 100%, in basis points.
pub const YIELD_WHOLE: u16 = 10_000;

/// The maximum number of lots that one discharge draws from. Later lots are left untouched.
pub const LOTS_DRAWN_MAX: usize = 256;

/// What was charged in one interval and has not been drawn yet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Lot {
    /// Own generation that a certificate was issued for.
    pub green: WattHours,
    /// All other charged energy.
    pub grey: WattHours,
}

impl Lot {
    /// Whether nothing is left in it.
    pub fn is_empty(&self) -> bool {
        self.green.0 == 0 && self.grey.0 == 0
    }
}

/// What a discharge drew from one lot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LotDischarge<K> {
    /// The lot.
    pub key: K,
    /// The charged energy removed from the lot.
    pub taken: Lot,
    /// The green energy delivered after losses.
    pub given: WattHours,
}

impl<K> LotDischarge<K> {}

/// Draws a discharge from lots, oldest first. Within a lot, green energy is drawn before grey.
///
/// A discharge of D draws `X = ⌈D × 10,000 ÷ yield⌉` watt-hours of charge, or all that remains. The
/// first `n` of them deliver `⌊n × yield ÷ 10,000⌋`. Each part delivers the increase in that
/// running total, so rounding errors do not accumulate.
///
/// `discharged` is at most [`crate::limits::ENERGY_MAX_WH`], `yield_bp` 1 to [`YIELD_WHOLE`].
pub fn draw<K>(
    lots: impl IntoIterator<Item = (K, Lot)>,
    discharged: WattHours,
    yield_bp: u16,
) -> Vec<LotDischarge<K>> {
    let whole = i64::from(YIELD_WHOLE);
    let part = i64::from(yield_bp);
    let wanted = (discharged.0 * whole + part - 1) / part;
    let given_by = |charge: i64| charge * part / whole;
    let mut taken = 0;
    let mut drawn = Vec::new();
    for (key, lot) in lots.into_iter().take(LOTS_DRAWN_MAX) {
        if taken == wanted {
            break;
        }
        let green = lot.green.0.min(wanted - taken);
        let given = given_by(taken + green) - given_by(taken);
        taken += green;
        let grey = lot.grey.0.min(wanted - taken);
        taken += grey;
        drawn.push(LotDischarge {
            key,
            taken: Lot {
                green: WattHours(green),
                grey: WattHours(grey),
            },
            given: WattHours(given),
        });
    }
    drawn
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lot(green: i64, grey: i64) -> Lot {
        Lot {
            green: WattHours(green),
            grey: WattHours(grey),
        }
    }

    #[test]
    fn discharge_draws_the_oldest_charge_first_and_green_before_grey() {
        let drawn = draw(
            [("old", lot(60, 40)), ("new", lot(50, 0))],
            WattHours(99),
            9_000,
        );
        // Discharging 99 Wh draws 110 Wh. The first 60 yield 54. The 10 from the new lot are the
        // 101st to the 110th, and yield 99 − 90.
        let parts: Vec<_> = drawn.iter().map(|part| (part.key, part.given.0)).collect();
        assert_eq!(parts, [("old", 54), ("new", 9)]);
        assert_eq!(drawn[0].taken, lot(60, 40));
        assert_eq!(drawn[1].taken, lot(10, 0));
    }

    #[test]
    fn discharge_cannot_deliver_more_green_energy_than_was_charged() {
        let drawn = draw([(1, lot(10, 0))], WattHours(1_000), YIELD_WHOLE);
        assert_eq!(drawn[0].given, WattHours(10));
        assert_eq!(draw([(1, lot(10, 0))], WattHours::ZERO, YIELD_WHOLE), []);
    }
}
