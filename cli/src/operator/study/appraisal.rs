//! What an investment yields, from a year with it and a year without.

use std::collections::BTreeMap;

use serde::Serialize;
use wattle_market::interval::DeliveryInterval;

use super::accounts::{Accounts, NOTICEABLE};
use super::finance::Return;
use super::investment::Investment;
use super::pathway::Baseline;
use super::point::{DAY, Point};
use super::utility::UtilityMonth;

/// The baseline's year with the new equipment.
pub(super) struct Invested {
    pub(super) investment: Investment,
    pub(super) point: Point,
    pub(super) accounts: Accounts,
}

/// What an investment yields per year, against Wattle alone.
#[derive(Debug, Serialize)]
pub(super) struct Appraisal {
    #[serde(flatten)]
    pub(super) investment: Investment,
    pub(super) annual_cost: i128,
    /// The fall in the utility's bill.
    pub(super) annual_gain: i128,
    pub(super) owner_annual_gain: i128,
    /// The cost over the gain, without upkeep or aging. Null if it never pays back or is unknown.
    pub(super) payback_months: Option<i128>,
    pub(super) owner_payback_months: Option<i128>,
    /// The emissions of the grid imports that it replaces. A battery's losses can make it negative.
    pub(super) annual_co2_avoided_kg: i128,
    /// The part of the gain that is a lower demand charge.
    pub(super) annual_demand_gain: i128,
    /// The new plant's output, and the rise in the park's exports.
    pub(super) annual_generation: i128,
    pub(super) annual_export: i128,
    /// Null if the battery needs a curve.
    pub(super) returns: Option<Returns>,
    /// The main meter's months with the investment.
    pub(super) utility: Vec<UtilityMonth>,
    /// The mean watts of each hour of the day, and the watt-hours of each of those months.
    pub(super) hours: Vec<Supply>,
    pub(super) months: Vec<Supply>,
}

/// The value to the park, and to the owner under each way of selling to the neighbors.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Returns {
    pub(super) park: Return,
    pub(super) owner_with_resale: Return,
    pub(super) owner_with_trading: Return,
}

/// The main meter and the new equipment.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(super) struct Supply {
    pub(super) import_before: i64,
    pub(super) import: i64,
    pub(super) export: i64,
    pub(super) solar: i64,
    pub(super) charge: i64,
    pub(super) discharge: i64,
}

impl Appraisal {
    pub(super) fn new(invested: &Invested, base: &Baseline<'_>) -> Appraisal {
        let Invested {
            investment,
            accounts: with,
            ..
        } = invested;
        let fall = |amount: &dyn Fn(&Accounts) -> i128| {
            base.park.per_year(amount(base.accounts) - amount(with))
        };
        let owner = |it: &Accounts| it.parties[investment.owner].costs();
        let (annual_gain, owner_annual_gain) =
            (fall(&Accounts::utility_bill), fall(&|it| owner(it).wattle));
        let (cost, is_known) = (i128::from(investment.cost.0), !investment.needs_curve);
        let payback =
            |gain: i128| (is_known && gain >= NOTICEABLE).then(|| (12 * cost + gain - 1) / gain);
        let value = |gain| investment.terms.evaluate(cost, gain);
        let (days, first) = (&base.prices.days, with.utility[0].month);
        Appraisal {
            annual_cost: investment.annual_cost(),
            annual_gain,
            owner_annual_gain,
            payback_months: payback(annual_gain),
            owner_payback_months: payback(owner_annual_gain),
            annual_co2_avoided_kg: base.local.kilograms(fall(&|it| it.imported().into())),
            annual_demand_gain: fall(&|it| {
                it.utility.iter().map(|month| month.demand_charge).sum()
            }),
            annual_generation: -fall(&|it| it.energy().generated.into()),
            annual_export: -fall(&|it| {
                it.utility
                    .iter()
                    .map(|month| i128::from(month.exported))
                    .sum()
            }),
            returns: is_known.then(|| Returns {
                park: value(annual_gain),
                owner_with_resale: value(fall(&|it| owner(it).resale)),
                owner_with_trading: value(owner_annual_gain),
            }),
            hours: invested.supply(base, (base.park.len() / DAY).max(1), |at| {
                days.quarter(at) / 4
            }),
            months: invested.supply(base, 1, |at| (days.month(at).0 - first.0) as usize),
            utility: with.utility.clone(),
            investment: investment.clone(),
        }
    }
}

impl Invested {
    /// Sums the intervals into slots, and divides each sum.
    fn supply(
        &self,
        base: &Baseline<'_>,
        divisor: usize,
        slot: impl Fn(DeliveryInterval) -> usize,
    ) -> Vec<Supply> {
        let mut sums = BTreeMap::<usize, [i64; 6]>::new();
        for (index, at) in base.park.intervals().enumerate() {
            let (import, added) = (
                self.accounts.exchanges[index].import,
                self.point.added[index],
            );
            let parts = [
                base.accounts.exchanges[index].import,
                import,
                -import,
                added.generation,
                added.charge,
                added.discharge,
            ];
            sums.entry(slot(at))
                .or_default()
                .iter_mut()
                .zip(parts)
                .for_each(|(sum, it)| *sum += it.max(0));
        }
        let means = sums
            .into_values()
            .map(|sums| sums.map(|it| it / divisor as i64));
        means
            .map(
                |[import_before, import, export, solar, charge, discharge]| Supply {
                    import_before,
                    import,
                    export,
                    solar,
                    charge,
                    discharge,
                },
            )
            .collect()
    }
}
