//! The grid connection's monthly capacity charge and its allocation (rules.md, section 18).

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::invoice::DEMAND_PRICE_MAX;
use crate::limits::PRICE_MAX;
use crate::point::PointId;
use crate::share::proportion;
use crate::units::{Money, Price, WattHours};

/// The standard number of hours per month in the capacity charge formula.
const HOURS: i64 = 730;
/// The weight of a watt of overrun, relative to a contracted watt.
const OVERRUN: i64 = 3;

/// The utility's monthly capacity charge parameters, including VAT.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct CapacityPrices {
    /// Grid connection capacity, in watts.
    pub connected_w: u32,
    /// The capacity or demand price, in micro-yuan per kW per month.
    pub capacity: i64,
    /// The transmission and distribution price for the voltage level, charged on the standard load
    /// factor instead of metered energy.
    pub grid_fee: Price,
    /// The province's standard load factor, in basis points.
    pub load_factor_bp: u32,
}

impl CapacityPrices {
    /// Whether all values are in range and the monthly charge does not overflow.
    pub fn is_valid(&self) -> bool {
        self.connected_w > 0
            && (0..=DEMAND_PRICE_MAX).contains(&self.capacity)
            && (0..=PRICE_MAX).contains(&self.grid_fee.0)
            && self.load_factor_bp <= 10_000
            && self.bill().is_some()
    }

    /// The combined rate, in micro-yuan per kW per month.
    pub fn rate(&self) -> i64 {
        let hours = i64::from(self.load_factor_bp) * HOURS;
        self.capacity + (self.grid_fee.0 * hours).div_euclid(10_000)
    }

    /// The monthly charge, or `None` on overflow. Watts times micro-yuan per kW gives nano-yuan.
    pub fn bill(&self) -> Option<Money> {
        i64::from(self.connected_w)
            .checked_mul(self.rate())
            .map(Money)
    }
}

/// A point's contracted power and peak demand for one month.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contracted {
    /// The number of intervals in which the point was active.
    pub intervals: u64,
    /// Its contracted power.
    pub contracted_w: u32,
    /// The peak import in one interval.
    pub need: WattHours,
}

impl Contracted {
    /// The point's allocation weight: active intervals × (contracted power + 3 × overrun). The
    /// overrun is the peak demand above 105% of the contracted power.
    fn weight(&self) -> WattHours {
        let contracted = i64::from(self.contracted_w);
        let free = (105 * contracted).div_euclid(100);
        let overrun = (4 * self.need.0 - free).max(0);
        let intervals = i64::try_from(self.intervals).unwrap_or(i64::MAX);
        WattHours(intervals.saturating_mul(contracted + OVERRUN * overrun))
    }
}

/// Allocates a month's capacity charge. Returns the points' shares, in input order, and the
/// landlord's share for uncontracted capacity.
pub fn share_bill(
    bill: Money,
    (connected_w, intervals): (u32, u64),
    points: &[(PointId, Contracted)],
) -> (Vec<Money>, Money) {
    let let_out =
        |(_, one): &(PointId, Contracted)| i128::from(one.intervals) * i128::from(one.contracted_w);
    let let_out: i128 = points.iter().map(let_out).sum();
    let left = i128::from(connected_w) * i128::from(intervals) - let_out;
    let left = WattHours(i64::try_from(left.max(0)).unwrap_or(i64::MAX));
    let weights = points
        .iter()
        .map(|(point, one)| (Some(*point), one.weight()));
    // `None` is the landlord. It sorts first, so rounding ties go to the landlord.
    let weights: Vec<(Option<PointId>, WattHours)> = weights.chain([(None, left)]).collect();
    let shared = proportion(WattHours(bill.0), &weights);
    let mut parts: Vec<Money> = shared.into_iter().map(|(_, part)| Money(part.0)).collect();
    let unlet = parts.pop().unwrap_or_default();
    let given: i64 = parts.iter().map(|part| part.0).sum();
    // If all weights are zero, the landlord pays the whole bill.
    (parts, Money(unlet.0.max(bill.0 - given)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The 2025 prices for Xinjiang at 110 kV.
    const PRICES: CapacityPrices = CapacityPrices {
        connected_w: 1_800_000,
        capacity: 30_400_000,
        grid_fee: Price(81_500),
        load_factor_bp: 4_785,
    };

    fn point(id: u32, intervals: u64, contracted_w: u32, peak_w: i64) -> (PointId, Contracted) {
        let need = WattHours(peak_w / 4);
        (
            PointId(id),
            Contracted {
                intervals,
                contracted_w,
                need,
            },
        )
    }

    #[test]
    fn capacity_rate_matches_the_published_xinjiang_example() {
        assert_eq!(PRICES.rate(), 58_868_357);
        assert_eq!(PRICES.bill(), Some(Money(1_800_000 * 58_868_357)));
        assert!(PRICES.is_valid());
        let huge = CapacityPrices {
            connected_w: u32::MAX,
            grid_fee: Price(PRICE_MAX),
            ..PRICES
        };
        assert_eq!((huge.bill(), huge.is_valid()), (None, false));
    }

    /// Point 1 contracts 1,000 kW. Point 2 vacates its 500 kW in mid-month, after which the
    /// landlord pays for them. Point 3 contracts 300 kW and peaks at 400 kW.
    #[test]
    fn capacity_charge_is_prorated_on_move_out_and_raised_by_an_overrun() {
        let points = [
            point(1, 2_976, 1_000_000, 900_000),
            point(2, 1_440, 500_000, 100_000),
            point(3, 2_976, 300_000, 400_000),
        ];
        let bill = Money(100_000 * Money::YUAN.0);
        let (parts, unlet) = share_bill(bill, (1_800_000, 2_976), &points);
        let parts: Vec<i64> = parts.iter().map(|part| part.0).collect();
        assert_eq!(
            parts,
            [48_661_800_486_618, 11_773_016_246_762, 27_007_299_270_073]
        );
        assert_eq!(unlet, Money(12_557_883_996_547));
    }

    #[test]
    fn landlord_pays_the_whole_capacity_charge_if_no_point_is_active() {
        let bill = Money(7);
        assert_eq!(share_bill(bill, (5, 10), &[]), (vec![], bill));
        assert_eq!(
            share_bill(bill, (5, 0), &[point(1, 0, 5, 0)]),
            (vec![Money(0)], bill)
        );
    }
}
