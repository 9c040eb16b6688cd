//! Battery savings, with their 90% margins of error.

use serde::Serialize;
use wattle_client::api::Day;
use wattle_market::units::{Money, WattHours};

/// The z-score of a two-sided 90% confidence interval.
const Z_SCORE_90: f64 = 1.645;
/// The fewest days from which a margin of error is estimated.
const DAYS_MIN: usize = 14;

/// The result of operating a site for some days.
pub trait Operation {
    /// The total cost and the energy bought.
    fn totals(&self) -> (Money, WattHours);
    /// Each day's cost in CNY and energy bought in Wh.
    fn daily(&self) -> impl Iterator<Item = (f64, f64)>;
}

/// The savings of one battery strategy against another. Negative values are losses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Saving {
    /// The money saved, including degradation cost and the value of the remaining charge.
    pub money: Money,
    /// The 90% margin of error of `money`, or `None` with too few days.
    pub money_margin: Option<Money>,
    /// The reduction in energy bought from the grid.
    pub bought: WattHours,
    /// The 90% margin of error of `bought`, or `None` with too few days.
    pub bought_margin: Option<WattHours>,
}

impl Saving {
    /// The savings of `own` against `baseline`. Both must cover the same months.
    #[must_use]
    pub fn between<M: Operation>(baseline: &[M], own: &[M]) -> Saving {
        let all = |months: &[M], of: fn(&M) -> i64| months.iter().map(of).sum::<i64>();
        let less = |of: fn(&M) -> i64| all(baseline, of).saturating_sub(all(own, of));
        let days = |months: &[M]| {
            let days = months.iter().flat_map(M::daily);
            days.collect::<Vec<(f64, f64)>>()
        };
        let pairs: Vec<_> = days(baseline).into_iter().zip(days(own)).collect();
        let costs = pairs.iter().map(|(baseline, own)| baseline.0 - own.0);
        let bought = pairs.iter().map(|(baseline, own)| baseline.1 - own.1);
        Saving {
            money: Money(less(|month| month.totals().0.0)),
            money_margin: margin_of_error(&costs.collect::<Vec<f64>>()).map(money),
            bought: WattHours(less(|month| month.totals().1.0)),
            bought_margin: margin_of_error(&bought.collect::<Vec<f64>>()).map(watt_hours),
        }
    }

    /// What batteries saved on settled days. `None` if none was used.
    #[must_use]
    pub(crate) fn of_batteries(days: &[Day]) -> Option<Saving> {
        let gains = days.iter().map(|day| day.storage.unwrap_or_default());
        let gains: Vec<_> = gains.map(|gain| (gain.money, gain.energy)).collect();
        days.iter()
            .any(|day| day.storage.is_some())
            .then(|| Saving::of_days(&gains))
    }

    /// Avoided emissions in micrograms, at a factor in mg/kWh.
    #[must_use]
    pub fn avoided_ug(&self, factor: u32) -> i128 {
        i128::from(self.bought.0) * i128::from(factor)
    }

    /// Sums daily savings.
    #[must_use]
    pub fn of_days(days: &[(Money, WattHours)]) -> Saving {
        let chance_of = |of: fn(&(Money, WattHours)) -> f64| {
            let days = days.iter().map(of);
            margin_of_error(&days.collect::<Vec<f64>>())
        };
        let sum = |of: fn(&(Money, WattHours)) -> i64| {
            let days = days.iter().map(of);
            days.fold(0, i64::saturating_add)
        };
        Saving {
            money: Money(sum(|day| day.0.0)),
            money_margin: chance_of(|day| day.0.0 as f64 / 1e9).map(money),
            bought: WattHours(sum(|day| day.1.0)),
            bought_margin: chance_of(|day| day.1.0 as f64).map(watt_hours),
        }
    }
}

fn money(yuan: f64) -> Money {
    Money((yuan * 1e9).round() as i64)
}

fn watt_hours(value: f64) -> WattHours {
    WattHours(value.round() as i64)
}

/// The 90% margin of error of a sum of daily values, widened for their lag-1 autocorrelation.
/// `None` with too few days.
fn margin_of_error(days: &[f64]) -> Option<f64> {
    if days.len() < DAYS_MIN {
        return None;
    }
    let count = days.len() as f64;
    let mean = days.iter().sum::<f64>() / count;
    let product = |(a, b): (&f64, &f64)| (a - mean) * (b - mean);
    let square: f64 = days.iter().zip(days).map(product).sum();
    let next: f64 = days.iter().zip(&days[1..]).map(product).sum();
    let alike = if square > 0.0 {
        (next / square).clamp(0.0, 0.9)
    } else {
        0.0
    };
    let deviation = (square / (count - 1.0)).sqrt();
    Some(Z_SCORE_90 * deviation * (count * (1.0 + alike) / (1.0 - alike)).sqrt())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn margin_of_error_grows_with_the_square_root_of_the_day_count_and_autocorrelation() {
        let swing = |every: usize| {
            move |day: usize| {
                if (day / every).is_multiple_of(2) {
                    1.0
                } else {
                    -1.0
                }
            }
        };
        let of = |days: usize, every: usize| {
            let days: Vec<f64> = (0..days).map(swing(every)).collect();
            margin_of_error(&days).unwrap()
        };
        // For daily values of ±1, the standard error of the sum is the square root of their number.
        assert!((of(100, 1) - 16.45).abs() < 0.2, "{}", of(100, 1));
        assert!((of(400, 1) / of(100, 1) - 2.0).abs() < 0.02);
        assert!(of(100, 5) > 2.0 * of(100, 1));
        assert_eq!(margin_of_error(&[1.0; 13]), None);
        assert_eq!(margin_of_error(&[1.0; 20]), Some(0.0));
    }
}
