//! Compares the ways to pay the demand part of a two-part tariff.

use serde::{Deserialize, Serialize};
use wattle_market::interval::LocalMonth;

use crate::chart::{Chart, Quantity};
use crate::day::Daily;
use crate::findings::{Finding, FindingKind};
use crate::statistics::mean;

/// Demand up to this multiple of the contract costs nothing extra.
const TOLERANCE: f64 = 1.05;

/// What the monthly charge is based on.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Copy)]
#[serde(tag = "basis", rename_all = "snake_case")]
pub enum DemandBasis {
    /// The month's maximum demand.
    Actual,
    /// A contracted demand, with a surcharge above 105% of it.
    Contract {
        /// The contracted power.
        kw: f64,
    },
    /// The transformer capacity.
    Capacity,
}

/// The choices that a site has.
#[derive(Debug, Clone, Copy)]
pub struct DemandTerms {
    /// The present choice.
    pub current: DemandBasis,
    /// The monthly price, in CNY/kW.
    pub price: f64,
    /// The multiple of that price for demand above the contract's tolerance.
    pub excess_factor: f64,
    /// Whether billing by actual demand is available.
    pub offers_actual: bool,
    /// The monthly charge by transformer capacity in CNY, if that is available.
    pub capacity_charge: Option<f64>,
}

impl DemandTerms {
    fn charge(&self, basis: DemandBasis, peak: f64) -> f64 {
        match basis {
            DemandBasis::Actual => self.price * peak,
            DemandBasis::Contract { kw } => {
                self.price * (kw + self.excess_factor * (peak - TOLERANCE * kw).max(0.0))
            }
            DemandBasis::Capacity => self.capacity_charge.unwrap_or(f64::INFINITY),
        }
    }

    /// The annual charge of a choice in CNY, from each day's peak in kW. `None` without a measured
    /// month, or if the choice is not available.
    pub fn annual_charge(&self, basis: DemandBasis, peaks: &Daily) -> Option<f64> {
        let months = monthly_peaks(peaks);
        Some(self.annual(basis, &months)).filter(|cny| cny.is_finite() && !months.is_empty())
    }

    fn annual(&self, basis: DemandBasis, months: &[(LocalMonth, f64)]) -> f64 {
        12.0 * mean(months.iter().map(|month| self.charge(basis, month.1)))
    }

    /// The cheapest choice for the last 3 to 12 measured months, if it saves at least 2%.
    pub fn finding(&self, peaks: &Daily) -> Option<Finding> {
        let months = monthly_peaks(peaks);
        let annual = |basis| self.annual(basis, &months);

        // A contract that used up the tolerance would only be cheaper in hindsight.
        let contracts = months
            .iter()
            .map(|month| DemandBasis::Contract { kw: month.1.ceil() });
        let actual = self.offers_actual.then_some(DemandBasis::Actual);
        let choices = actual
            .into_iter()
            .chain([DemandBasis::Capacity])
            .chain(contracts);
        let current = self.current;
        let best = choices.min_by(|a, b| annual(*a).total_cmp(&annual(*b)))?;
        let saving = annual(current) - annual(best);
        let points = months.iter().rev().map(|(month, peak)| {
            (
                month.to_string(),
                self.charge(current, *peak),
                self.charge(best, *peak),
            )
        });
        (months.len() >= 3 && saving > 0.02 * annual(current)).then(|| Finding {
            kind: FindingKind::DemandBilling { current, best },
            kwh_per_year: 0.0,
            cny_per_year: saving,
            chart: Chart::new(Quantity::MonthlyCharge, points.collect()),
        })
    }
}

/// The peaks of the last twelve months with three weeks of readings, the latest first.
fn monthly_peaks(peaks: &Daily) -> Vec<(LocalMonth, f64)> {
    let days: Vec<_> = peaks.iter().map(|(date, kw)| (date.month(), *kw)).collect();
    let months = days
        .chunk_by(|a, b| a.0 == b.0)
        .filter(|month| month.len() >= 21);
    let months = months.map(|month| {
        (
            month[0].0,
            month.iter().map(|day| day.1).fold(0.0, f64::max),
        )
    });
    months.rev().take(12).collect()
}
