//! Whether the park should pay the utility by its maximum demand or by its transformer.

use serde::Serialize;
use wattle_efficiency::day::Daily;
use wattle_efficiency::demand::{DemandBasis, DemandTerms};
use wattle_words::date::Date;

use super::accounts::Accounts;
use super::park::Park;
use super::prices::Prices;

/// The annual charges of the measured park, in nano-yuan.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct DemandBilling {
    pub(super) by_demand: i128,
    /// Null without the transformer's capacity.
    pub(super) by_capacity: Option<i128>,
    /// The highest import, which the transformer must carry.
    pub(super) peak_kw: u32,
    /// Capacity billing is cheaper with a smaller transformer than this.
    pub(super) break_even_kva: u32,
    /// What the cheaper choice saves. Null under 2%, or with fewer than three months.
    pub(super) saving: Option<i128>,
}

impl DemandBilling {
    /// `None` without a month's load curve, or without both prices.
    pub(super) fn of(
        transformer_kva: Option<u32>,
        park: &Park,
        accounts: &Accounts,
        prices: &Prices,
    ) -> Option<DemandBilling> {
        let choice = prices.demand_choice.filter(|_| park.has_curve)?;
        let per_kva = choice.per_kva.0 as f64 / 1e6;
        let terms = DemandTerms {
            current: DemandBasis::Actual,
            price: choice.per_kw.0 as f64 / 1e6,
            excess_factor: 2.0,
            offers_actual: true,
            capacity_charge: transformer_kva.map(|kva| per_kva * f64::from(kva)),
        };

        let mut peaks = Daily::new();
        for (at, exchange) in park.intervals().zip(&accounts.exchanges) {
            let peak = peaks
                .entry(Date::of(at.start(), prices.offset()))
                .or_default();
            *peak = peak.max(4.0 * (exchange.import + exchange.peak_margin) as f64 / 1e3);
        }

        let by_demand = terms.annual_charge(DemandBasis::Actual, &peaks)?;
        let by_capacity = terms.annual_charge(DemandBasis::Capacity, &peaks);
        let is_advised = [DemandBasis::Actual, DemandBasis::Capacity]
            .into_iter()
            .any(|current| DemandTerms { current, ..terms }.finding(&peaks).is_some());
        let nano = |cny: f64| (cny * 1e9).round() as i128;
        Some(DemandBilling {
            by_demand: nano(by_demand),
            by_capacity: by_capacity.map(nano),
            peak_kw: peaks.values().copied().fold(0.0, f64::max).round() as u32,
            break_even_kva: (by_demand / (12.0 * per_kva)).round() as u32,
            saving: by_capacity
                .map(|cny| (cny - by_demand).abs())
                .filter(|cny| is_advised && *cny > 0.02 * by_demand)
                .map(nano),
        })
    }
}
