//! The value of an investment over its life, at constant prices and before taxes. The cost is paid
//! at the start, and each year's gain and upkeep at that year's end.

use serde::Serialize;

use crate::InvestmentRequest;

pub(super) const BATTERY_YEARS: u8 = 10;

/// Rates are annual, in basis points.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Terms {
    pub(super) life_years: u8,
    pub(super) discount_bp: u32,
    /// A share of the cost.
    pub(super) upkeep_bp: u32,
    /// The fall in the gain.
    pub(super) aging_bp: u32,
    /// The share of the cost that is paid once more, for a battery that its plant outlives.
    pub(super) renewal_bp: u32,
}

/// What one party gets for the cost. Money is in nano-yuan.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Return {
    /// After upkeep.
    pub(super) first_year_gain: i128,
    /// Without interest. Null if it exceeds the life.
    pub(super) payback_months: Option<i128>,
    pub(super) net_present_value: i128,
    /// The internal rate of return. Null if it is not between -50% and 1,000%.
    pub(super) rate_of_return_bp: Option<i128>,
}

impl Terms {
    /// The stated terms, or the defaults for equipment with this share of its cost in a battery.
    pub(super) fn new(request: &InvestmentRequest, battery_share: f64) -> Terms {
        let blend =
            |solar: f64, battery: f64| (solar + (battery - solar) * battery_share).round() as u32;
        Terms {
            life_years: request.life.unwrap_or(if battery_share < 1.0 {
                2 * BATTERY_YEARS
            } else {
                BATTERY_YEARS
            }),
            renewal_bp: if request.life.is_none() && battery_share < 1.0 {
                blend(0.0, 1e4)
            } else {
                0
            },
            discount_bp: request.discount_rate,
            upkeep_bp: request.upkeep.unwrap_or(blend(100.0, 200.0)),
            aging_bp: request.aging.unwrap_or(blend(50.0, 200.0)),
        }
    }

    /// `gain` is that of the first year, before upkeep.
    pub(super) fn evaluate(self, cost: i128, gain: i128) -> Return {
        let upkeep = cost as f64 * fraction(self.upkeep_bp);
        let cost = cost as f64;
        let mut flows = Vec::from_iter(self.aging().map(|left| gain as f64 * left - upkeep));
        if let Some(flow) = flows.get_mut(usize::from(BATTERY_YEARS) - 1) {
            *flow -= cost * fraction(self.renewal_bp);
        }
        let value = |rate: f64| discounted(flows.iter().copied(), rate) - cost;
        let mut owed = cost;
        let payback = flows.iter().zip(0..).find_map(|(flow, year)| {
            owed -= flow;
            (owed <= 0.0 && *flow > 0.0)
                .then(|| (12.0 * (f64::from(year + 1) + owed / flow)).ceil() as i128)
        });
        let lowest = [0.0, -0.5]
            .into_iter()
            .find(|it| value(*it) > 0.0 && value(10.0) < 0.0);
        let halve = |[low, high]: [f64; 2], _| match low.midpoint(high) {
            middle if value(middle) > 0.0 => [middle, high],
            middle => [low, middle],
        };
        Return {
            first_year_gain: flows[0] as i128,
            payback_months: payback,
            net_present_value: value(fraction(self.discount_bp)) as i128,
            rate_of_return_bp: lowest
                .map(|low| (1e4 * (0..40).fold([low, 10.0], halve)[0]).round() as i128),
        }
    }

    /// The first year's gain at which an investment just pays for itself.
    pub(super) fn annual_cost(self, cost: i128) -> f64 {
        self.net_annual_cost(self.evaluate(cost, 0))
    }

    /// What an investment costs a year after its gains. It is negative if the investment pays.
    pub(super) fn net_annual_cost(self, result: Return) -> f64 {
        -result.net_present_value as f64 / self.lifetime_output()
    }

    /// The present value of an output that is one in the first year, and ages.
    fn lifetime_output(self) -> f64 {
        discounted(self.aging(), fraction(self.discount_bp))
    }

    /// The present value of an amount that is paid in each year of the life.
    pub(super) fn annuity(self, amount: i128) -> i128 {
        let flows = (0..self.life_years).map(|_| amount as f64);
        discounted(flows, fraction(self.discount_bp)) as i128
    }

    fn aging(self) -> impl Iterator<Item = f64> {
        (0..self.life_years).map(move |year| (1.0 - fraction(self.aging_bp)).powi(year.into()))
    }
}

fn discounted(flows: impl Iterator<Item = f64>, rate: f64) -> f64 {
    flows
        .zip(1..)
        .map(|(flow, year)| flow / (1.0 + rate).powi(year))
        .sum()
}

fn fraction(basis_points: u32) -> f64 {
    f64::from(basis_points) / 1e4
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn net_present_value_of_a_constant_annual_gain_matches_the_annuity_formula() {
        // The annuity factor for ten years is 7.36009 at 6%, and 5 at 15.10%.
        let terms = Terms {
            life_years: 10,
            discount_bp: 600,
            upkeep_bp: 200,
            aging_bp: 0,
            renewal_bp: 0,
        };
        let result = terms.evaluate(100_000, 22_000);
        assert_eq!(
            (
                result.net_present_value,
                result.rate_of_return_bp,
                result.payback_months
            ),
            (47_201, Some(1_510), Some(60))
        );
        // Over twenty years the factor is 11.46992, and 30,000 in year ten are worth 16,752.
        let renewed = Terms {
            life_years: 20,
            renewal_bp: 3_000,
            ..terms
        }
        .evaluate(100_000, 22_000);
        assert_eq!(renewed.net_present_value, 229_398 - 100_000 - 16_752);
        let aged = Terms {
            life_years: 2,
            discount_bp: 0,
            aging_bp: 5_000,
            ..terms
        }
        .evaluate(100_000, 22_000);
        assert_eq!(
            (aged.net_present_value, aged.payback_months),
            (20_000 + 9_000 - 100_000, None)
        );
    }
}
