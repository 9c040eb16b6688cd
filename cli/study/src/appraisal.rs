//! What an investment yields, from a year with it and a year without.

use std::collections::BTreeMap;

use serde::Serialize;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Price;

use super::accounts::{Accounts, MIN_VISIBLE_AMOUNT};
use super::battery::Dispatch;
use super::connection::Peaks;
use super::finance::Return;
use super::investment::{Equipment, Investment, Proposal};
use super::park::LANDLORD;
use super::pathway::Baseline;
use super::point::DAY;
use super::utility::{self, Exchange, UtilityMonth};
use crate::InvestmentRequest;
use crate::StudyError;
use crate::progress::Progress;

/// The baseline's year with the new equipment.
pub(super) struct InvestmentScenario {
    pub(super) investment: Investment,
    pub(super) equipment: Equipment,
    pub(super) accounts: Accounts,
}

/// What an investment yields per year, against Wattle alone.
#[derive(Debug, Clone, Serialize)]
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
    /// The part of the gain that is the revenue of exports beyond today's, interval by interval.
    pub(super) annual_new_export_revenue: i128,
    /// The part of the gain that would vanish if each day had only its mean price.
    pub(super) annual_spread_gain: i128,
    /// The new plant's output, and the rise in the park's exports.
    pub(super) annual_generation: i128,
    pub(super) annual_export: i128,
    /// Null if the battery needs a curve.
    pub(super) returns: Option<Returns>,
    /// The same if exports earn nothing. Null also if the investment does not change their revenue.
    pub(super) returns_without_exports: Option<Returns>,
    /// Who gets the gain of an investment with a battery.
    pub(super) division: Option<Division>,
    /// The main meter's peaks without and with the investment.
    pub(super) main_peaks_before: Peaks,
    pub(super) main_peaks: Peaks,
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

/// The annual gain by who gets it, with trading and with leases at the tariff's prices.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Division {
    pub(super) landlord: i128,
    pub(super) tenants: i128,
    /// The utility's average price, on which leases and legal limits can depend.
    pub(super) average_price_before: Option<Price>,
    pub(super) average_price: Option<Price>,
    /// The fall in that price times the tenants' grid energy: what average-price leases pass on.
    pub(super) passed_on_at_average_price: i128,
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
    pub(super) fn new(scenario: &InvestmentScenario, base: &Baseline<'_>) -> Appraisal {
        let InvestmentScenario {
            investment,
            accounts: with,
            ..
        } = scenario;
        let fall = |amount: &dyn Fn(&Accounts) -> i128| {
            base.park.per_year(amount(base.accounts) - amount(with))
        };
        let owner = |it: &Accounts| it.parties[investment.owner].costs();
        let annual_gain = fall(&Accounts::utility_bill);
        let owner_annual_gain = fall(&|it| owner(it).wattle);
        let cost = i128::from(investment.cost.0);
        let is_known = !investment.needs_curve;
        let payback = |gain: i128| {
            (is_known && gain >= MIN_VISIBLE_AMOUNT).then(|| (12 * cost + gain - 1) / gain)
        };
        let value = |gain| investment.terms.evaluate(cost, gain);
        let resale_gain = fall(&|it| owner(it).resale);
        // The owner bears the loss of new exports. A fall in exports is not their gain.
        let returns = |lost: i128| Returns {
            park: value(annual_gain - lost),
            owner_with_resale: value(resale_gain - lost.max(0)),
            owner_with_trading: value(owner_annual_gain - lost.max(0)),
        };
        let export_revenue = -fall(&Accounts::export_revenue);
        let peaks = |scenario: &Accounts| Peaks::of(scenario.exchanges.iter().map(|it| it.import));
        let days = &base.prices.days;
        let first = with.utility[0].month;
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
            annual_new_export_revenue: base.park.per_year(new_export_revenue(with, base)),
            annual_spread_gain: base.park.per_year(spread_gain(with, base)),
            annual_generation: -fall(&|it| it.energy().generated.into()),
            annual_export: -fall(&|account| {
                account
                    .utility
                    .iter()
                    .map(|month| i128::from(month.exported))
                    .sum()
            }),
            returns: is_known.then(|| returns(0)),
            returns_without_exports: (is_known && export_revenue != 0)
                .then(|| returns(export_revenue)),
            division: (is_known && investment.battery.is_some()).then(|| Division::new(with, base)),
            main_peaks_before: peaks(base.accounts),
            main_peaks: peaks(with),
            hours: scenario.supply(base, (base.park.len() / DAY).max(1), |at| {
                days.quarter(at) / 4
            }),
            months: scenario.supply(base, 1, |at| (days.month(at).0 - first.0) as usize),
            utility: with.utility.clone(),
            investment: investment.clone(),
        }
    }
}

fn new_export_revenue(with: &Accounts, base: &Baseline<'_>) -> i128 {
    let both = with.exchanges.iter().zip(&base.accounts.exchanges);
    let within_todays = Vec::from_iter(both.map(|(new, today)| Exchange {
        import: new.import.max(today.import.min(0)),
        ..*new
    }));
    let months = utility::months(&within_todays, base.park, base.prices);
    with.export_revenue() - months.iter().map(|it| it.export_revenue).sum::<i128>()
}

/// The equipment runs as before, so a battery would lose a little less than this.
fn spread_gain(with: &Accounts, base: &Baseline<'_>) -> i128 {
    let both = base.accounts.exchanges.iter().zip(&with.exchanges);
    let avoided = both.map(|(today, new)| i128::from(today.import.max(0) - new.import.max(0)));
    let prices = base
        .park
        .intervals()
        .map(|at| i128::from(base.prices.retail(at).0));

    let of_day = |day: &[(i128, i128)]| {
        let mean = day.iter().map(|it| it.1).sum::<i128>() / day.len() as i128;
        day.iter()
            .map(|(energy, price)| energy * (price - mean))
            .sum::<i128>()
    };
    Vec::from_iter(avoided.zip(prices))
        .chunks(DAY)
        .map(of_day)
        .sum()
}

impl Division {
    fn new(with: &Accounts, base: &Baseline<'_>) -> Division {
        let gain = |party: usize| {
            base.accounts.parties[party].costs().wattle - with.parties[party].costs().wattle
        };
        let tenants = LANDLORD + 1..with.parties.len();
        let months = with.parties[tenants.clone()]
            .iter()
            .flat_map(|it| &it.months);
        let from_grid: i64 = months.map(|it| it.energy.from_grid).sum();
        let before = base.accounts.average_price();
        let after = with.average_price();
        let fall = before
            .zip(after)
            .map_or(0, |(before, after)| before.0 - after.0);
        Division {
            landlord: base.park.per_year(gain(LANDLORD)),
            tenants: base.park.per_year(tenants.map(gain).sum::<i128>()),
            average_price_before: before,
            average_price: after,
            passed_on_at_average_price: base
                .park
                .per_year(i128::from(fall) * i128::from(from_grid)),
        }
    }
}

impl InvestmentScenario {
    /// Settles the year with a proposal, whose battery does what `dispatch` says.
    pub(super) fn settle(
        proposal: Proposal,
        dispatch: Option<Dispatch>,
        request: &InvestmentRequest,
        base: &Baseline<'_>,
        progress: &Progress<'_>,
    ) -> Result<InvestmentScenario, StudyError> {
        let (investment, equipment) = proposal.build(dispatch, request, base.park);
        Ok(InvestmentScenario {
            accounts: Accounts::settle(base.park, Some(&equipment), base.prices, progress)?,
            investment,
            equipment,
        })
    }

    /// Sums the intervals into slots, and divides each sum.
    fn supply(
        &self,
        base: &Baseline<'_>,
        divisor: usize,
        slot: impl Fn(DeliveryInterval) -> usize,
    ) -> Vec<Supply> {
        let mut sums = BTreeMap::<usize, [i64; 6]>::new();
        for (index, at) in base.park.intervals().enumerate() {
            let import = self.accounts.exchanges[index].import;
            let added = self.equipment.equipment_flows(index);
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
