//! Grid charges beyond the energy tariff and demand charge, and the cap on resale markup (rules.md,
//! section 18).

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::limits::PRICE_MAX;
use crate::point::PointId;
use crate::share::proportion;
use crate::units::{Money, Price, WattHours};

/// The maximum number of price tiers.
pub const STEPS_MAX: usize = 8;
/// The exclusive upper bound of a tier's threshold: 2^53 Wh.
const STEP_ENERGY_MAX: i64 = 1 << 53;
/// The maximum magnitude of a bill item: a billion yuan.
const LINE_MAX: i64 = 1_000_000_000 * Money::YUAN.0;
/// 100%, in basis points.
const BASIS_POINTS: u32 = 10_000;

/// Demand up to this percentage of contracted power incurs no overrun charge.
const FREE_PERCENT: i64 = 105;

/// A point's monthly peak demand above 105% of its contracted power, in watts. This is its weight
/// in the allocation of the overrun charge.
pub fn overrun(greatest: WattHours, contracted_w: i64) -> WattHours {
    let free = (FREE_PERCENT * contracted_w).div_euclid(100);
    WattHours((4 * greatest.0 - free).max(0))
}

/// A price tier based on monthly usage.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct PriceStep {
    /// The point's monthly grid import at which the tier starts.
    pub above: WattHours,
    /// The surcharge per kWh over the previous tier.
    pub more: Price,
}

/// Tiered surcharges and the resale cap applied at month close.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct GridTerms {
    /// Tiers, with increasing thresholds.
    pub steps: Vec<PriceStep>,
    /// The maximum markup on resold grid electricity, in basis points; null if uncapped.
    pub resale_cap_bp: Option<u32>,
}

impl GridTerms {
    /// Whether the tier thresholds increase and all values are in range.
    pub fn is_valid(&self) -> bool {
        let is_step = |step: &PriceStep| {
            (0..STEP_ENERGY_MAX).contains(&step.above.0) && (1..=PRICE_MAX).contains(&step.more.0)
        };
        let mut pairs = self.steps.windows(2);
        self.steps.len() <= STEPS_MAX
            && self.steps.iter().all(is_step)
            && pairs.all(|pair| pair[0].above < pair[1].above)
            && self.resale_cap_bp.is_none_or(|cap| cap <= BASIS_POINTS)
    }

    /// The tiered surcharge on a month's energy, in nano-yuan.
    pub fn step_charge(&self, energy: i128) -> i128 {
        let beyond = |step: &PriceStep| {
            let energy = (energy - i128::from(step.above.0)).max(0);
            energy.saturating_mul(i128::from(step.more.0))
        };
        let charges = self.steps.iter().map(beyond);
        charges.fold(0, i128::saturating_add)
    }
}

/// Monthly utility bill items that tenant meters do not measure.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct GridLines {
    /// The power factor adjustment; negative for a credit.
    pub power_factor: Money,
    /// The charge for exceeding contracted capacity.
    pub overrun: Money,
    /// Export revenue paid by the utility.
    pub exports: Money,
}

impl GridLines {
    /// Whether all lines lie within their bounds.
    pub fn is_valid(&self) -> bool {
        let either = -LINE_MAX..=LINE_MAX;
        either.contains(&self.power_factor.0)
            && (0..=LINE_MAX).contains(&self.overrun.0)
            && either.contains(&self.exports.0)
    }
}

/// Allocates a bill item pro rata, in input order. If all weights are zero, so are all shares.
pub fn share_line(amount: Money, weights: &[(PointId, WattHours)]) -> Vec<Money> {
    let size = amount.0.checked_abs().unwrap_or(i64::MAX);
    let parts = proportion(WattHours(size), weights).into_iter();
    parts
        .map(|(_, part)| Money(part.0 * amount.0.signum()))
        .collect()
}

/// The most that a park may charge for resold energy: its average cost, `bill / imported`, plus the
/// permitted markup. `None` on overflow or if nothing was imported.
pub fn resale_allowed(
    bill: i128,
    (sold, imported): (i128, WattHours),
    cap_bp: u32,
) -> Option<Money> {
    let allowed = bill
        .checked_mul(sold)?
        .checked_mul(i128::from(BASIS_POINTS + cap_bp))?
        .checked_div_euclid(i128::from(imported.0) * i128::from(BASIS_POINTS))?;
    i64::try_from(allowed.max(0)).ok().map(Money)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn step(above: i64, more: i64) -> PriceStep {
        PriceStep {
            above: WattHours(above),
            more: Price(more),
        }
    }

    #[test]
    fn each_price_tier_surcharges_only_the_energy_above_its_threshold() {
        let terms = GridTerms {
            steps: vec![step(50_000_000, 50_000), step(200_000_000, 250_000)],
            resale_cap_bp: None,
        };
        assert!(terms.is_valid());
        let yuan = |energy| terms.step_charge(energy) / i128::from(Money::YUAN.0);
        // 50 MWh at the tariff, 150 MWh at 0.05 more, 10 MWh at 0.30 more.
        assert_eq!([50_000_000, 200_000_000].map(yuan), [0, 7_500]);
        assert_eq!(yuan(210_000_000), 7_500 + 3_000);
    }

    #[test]
    fn demand_up_to_105_percent_of_contracted_power_is_no_overrun() {
        // 100 kW contracted; a quarter hour of 26.25 kWh has 105 kW, and one of 30 kWh 120 kW.
        assert_eq!(overrun(WattHours(26_250), 100_000), WattHours(0));
        assert_eq!(overrun(WattHours(30_000), 100_000), WattHours(15_000));
    }

    #[test]
    fn grid_terms_reject_unsorted_tiers_and_out_of_range_values() {
        let of = |steps, resale_cap_bp| GridTerms {
            steps,
            resale_cap_bp,
        };
        assert!(of(vec![], Some(10_000)).is_valid());
        for wrong in [
            of(vec![], Some(10_001)),
            of(vec![step(0, 0)], None),
            of(vec![step(-1, 1)], None),
            of(vec![step(5, 1), step(5, 1)], None),
            of(vec![step(0, PRICE_MAX + 1)], None),
            of((0..9).map(|above| step(above, 1)).collect(), None),
        ] {
            assert!(!wrong.is_valid(), "{wrong:?}");
        }
    }

    #[test]
    fn utility_bill_credits_and_charges_are_allocated_symmetrically() {
        let weights = [(PointId(1), WattHours(2)), (PointId(2), WattHours(1))];
        assert_eq!(share_line(Money(10), &weights), [Money(7), Money(3)]);
        assert_eq!(share_line(Money(-10), &weights), [Money(-7), Money(-3)]);
        let nobody = [(PointId(1), WattHours(0))];
        assert_eq!(share_line(Money(10), &nobody), [Money(0)]);
    }

    /// The park pays 60,000 yuan for 100 MWh and resells 80 MWh, so a 10% cap allows 52,800 yuan.
    #[test]
    fn resale_cap_is_the_average_purchase_cost_plus_the_markup() {
        let yuan = i128::from(Money::YUAN.0);
        let of = |bill: i128, imported| {
            resale_allowed(bill * yuan, (80_000_000, WattHours(imported)), 1_000)
        };
        assert_eq!(of(60_000, 100_000_000), Some(Money(52_800 * Money::YUAN.0)));
        assert_eq!(of(-1, 100_000_000), Some(Money(0)));
        assert_eq!(of(1, 0), None);
        assert_eq!(resale_allowed(i128::MAX, (2, WattHours(1)), 0), None);
    }
}
