//! Monthly invoice items other than settled energy: the demand charge, the fixed fee and the VAT
//! included in prices.
//!
//! rules.md, section 18: these are posted when a month closes, never with an interval.

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::units::{Money, WattHours};

/// Greatest demand price: 1,000 CNY for each kW and month.
pub const DEMAND_PRICE_MAX: i64 = 1_000_000_000;
/// Greatest fixed fee of a point and month: a million yuan.
pub const FEE_MAX: Money = Money(1_000_000 * Money::YUAN.0);
/// Greatest VAT rate: 100 percent.
pub(crate) const VAT_BASIS_POINTS_MAX: u32 = 10_000;

/// Monthly charges in addition to energy, including VAT.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct MonthPrices {
    /// Micro-yuan per kW of a point's peak 15-minute demand.
    pub demand: i64,
    /// The fixed fee per metering point.
    pub fee: Money,
    /// The VAT rate included in all prices, in basis points.
    pub vat_basis_points: u32,
}

impl MonthPrices {
    /// Whether all three lie within their bounds.
    pub fn is_valid(&self) -> bool {
        (0..=DEMAND_PRICE_MAX).contains(&self.demand)
            && (Money::ZERO..=FEE_MAX).contains(&self.fee)
            && self.vat_basis_points <= VAT_BASIS_POINTS_MAX
    }

    /// The demand charge for a peak 15-minute energy, in nano-yuan. The mean power in watts is four
    /// times the watt-hours, and watts times micro-yuan per kW gives nano-yuan exactly.
    pub fn demand_charge(&self, need: WattHours) -> i128 {
        4 * i128::from(need.0) * i128::from(self.demand)
    }

    /// The VAT contained in a gross sum, with the sum's sign.
    pub fn contained_vat(&self, gross: Money) -> Money {
        contained_vat(gross, self.vat_basis_points)
    }
}

/// The VAT contained in a gross sum: `fdiv(2·gross·rate + 10000 + rate, 2·(10000 + rate))`, which
/// is gross × rate / (10,000 + rate) rounded half up. For a negative sum, such as a net seller's,
/// the VAT is computed on the absolute value and negated.
pub fn contained_vat(gross: Money, basis_points: u32) -> Money {
    let size = i128::from(gross.0).abs();
    let rate = i128::from(basis_points);
    let vat = (2 * size * rate + 10_000 + rate).div_euclid(2 * (10_000 + rate));
    let vat = if gross.0 < 0 { -vat } else { vat };
    Money(i64::try_from(vat).expect("the contained tax is no more than the sum"))
}

/// Rounds nano-yuan to whole fen, half away from zero. `None` on overflow.
pub fn round_to_fen(amount: i128) -> Option<Money> {
    let fen = i128::from(Money::FEN.0);
    let rounded = amount.checked_add(amount.signum() * fen / 2)? / fen * fen;
    i64::try_from(rounded).ok().map(Money)
}

/// The VAT contained in an amount of whole fen, rounded to fen.
pub fn vat_in_fen(gross: Money, basis_points: u32) -> Money {
    Money(contained_vat(Money(gross.0 / Money::FEN.0), basis_points).0 * Money::FEN.0)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn demand_is_charged_by_mean_power_without_rounding() {
        let prices = MonthPrices {
            demand: 40_000_000,
            ..MonthPrices::default()
        };
        // 250 kWh in a quarter of an hour are 1,000 kW, at 40 CNY 40,000 CNY.
        let charge = prices.demand_charge(WattHours(250_000));
        assert_eq!(charge, 40_000 * i128::from(Money::YUAN.0));
        let cheap = MonthPrices {
            demand: 1,
            ..prices
        };
        assert_eq!(cheap.demand_charge(WattHours(1)), 4);
    }

    #[test]
    fn gross_113_yuan_at_13_percent_includes_13_yuan_of_vat() {
        let yuan = |sum: i64| Money(sum * Money::YUAN.0);
        assert_eq!(contained_vat(yuan(113), 1_300), yuan(13));
        assert_eq!(contained_vat(yuan(-113), 1_300), yuan(-13));
        assert_eq!(contained_vat(yuan(113), 0), Money(0));
        // 1 × 10,000 / 20,000 is a half, and rounds up.
        assert_eq!(contained_vat(Money(1), 10_000), Money(1));
        assert_eq!(contained_vat(Money(i64::MAX), 10_000).0, 1 << 62);
        assert_eq!(contained_vat(Money(i64::MIN), 10_000).0, -(1 << 62));
    }

    #[test]
    fn monthly_prices_out_of_range_are_invalid() {
        let good = MonthPrices {
            demand: DEMAND_PRICE_MAX,
            fee: FEE_MAX,
            vat_basis_points: VAT_BASIS_POINTS_MAX,
        };
        assert!(good.is_valid() && MonthPrices::default().is_valid());
        let beyond = [
            MonthPrices { demand: -1, ..good },
            MonthPrices {
                demand: DEMAND_PRICE_MAX + 1,
                ..good
            },
            MonthPrices {
                fee: Money(-1),
                ..good
            },
            MonthPrices {
                fee: Money(FEE_MAX.0 + 1),
                ..good
            },
            MonthPrices {
                vat_basis_points: VAT_BASIS_POINTS_MAX + 1,
                ..good
            },
        ];
        assert!(beyond.iter().all(|prices| !prices.is_valid()));
    }

    proptest! {
        /// VAT is within half a nano-yuan of the exact value, and symmetric around zero.
        #[test]
        fn included_vat_is_rounded_to_nearest_and_symmetric_around_zero(
            gross in 0i64..=i64::MAX,
            rate in 0u32..=VAT_BASIS_POINTS_MAX,
        ) {
            let vat = i128::from(contained_vat(Money(gross), rate).0);
            let exact = i128::from(gross) * i128::from(rate);
            let whole = 10_000 + i128::from(rate);
            prop_assert!((2 * (vat * whole - exact)).abs() <= whole);
            prop_assert_eq!(contained_vat(Money(-gross), rate).0, -(vat as i64));
        }
    }
}
