//! The terms of single points, and each month's average prices.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::api::{Registry, UnclosedMonth};
use wattle_formats::event::Action;
use wattle_formats::lease::Lease;
use wattle_formats::record::AveragePrice;
use wattle_formats::registration::{Point, TariffId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price};
use wattle_reports::labels::point_name;
use wattle_reports::leases::describe;
use wattle_words::shown;

use super::prices::{self, Prices, mean_retail};
use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::Park;

/// A larger uplift, in basis points, is above any local limit that Wattle knows.
pub(crate) const UPLIFT_BP_MAX: u32 = 1_000;
/// An energy charge below this percentage of the bill suggests a slipped decimal point.
const ENERGY_PERCENT_MIN: i128 = 30;

/// How a lease prices grid energy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum LeasePricing {
    /// By an existing tariff.
    Tariff(TariffId),
    /// At one price for all hours.
    Fixed(Price),
    /// At the utility's average price, plus an uplift in basis points.
    Average(u32),
}

/// The terms to change. The others keep their values.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LeaseChange {
    /// The price of energy.
    pub pricing: Option<LeasePricing>,
    /// The connection rating, in watts.
    pub connection_w: Option<u32>,
    /// Micro-yuan per kW of peak demand.
    pub demand_price: Option<i64>,
    /// The fixed monthly fee.
    pub fee: Option<Money>,
    /// The loss uplift, in basis points.
    pub loss_bp: Option<u32>,
}

impl LeaseChange {
    /// The changed lease. `own` is the uniform tariff for a fixed or average price. Such a price
    /// includes demand and losses, unless the lease states them.
    pub(super) fn applied(&self, mut lease: Lease, own: TariffId, shares_capacity: bool) -> Lease {
        match self.pricing {
            None => {}
            Some(LeasePricing::Tariff(tariff)) => lease.tariff = tariff,
            Some(LeasePricing::Fixed(_) | LeasePricing::Average(_)) => {
                lease.tariff = own;
                lease.demand_price = lease.demand_price.or((!shares_capacity).then_some(0));
                lease.loss_bp = lease.loss_bp.or(Some(0));
            }
        }
        lease.connection_w = self.connection_w.unwrap_or(lease.connection_w);
        lease.demand_price = self.demand_price.or(lease.demand_price);
        lease.fee = self.fee.or(lease.fee);
        lease.loss_bp = self.loss_bp.or(lease.loss_bp);
        lease
    }
}

/// The first ID after all of these tariffs.
pub(super) fn unused_tariff(used: impl Iterator<Item = TariffId>) -> TariffId {
    TariffId(used.map(|id| id.0).max().unwrap_or(0).saturating_add(1))
}

/// Plans leases one after another, and gives each fixed or average price its own tariff.
#[derive(Debug)]
pub struct LeasePlanner<'a> {
    park: Park<'a>,
    next_tariff: TariffId,
    /// The tariffs of this plan's average prices, by uplift, formula and start.
    averages: BTreeMap<(u32, bool, DeliveryInterval), TariffId>,
}

impl<'a> LeasePlanner<'a> {
    /// Fails unless the lease rules are activated.
    pub fn new(park: Park<'a>) -> Result<Self, Refusal> {
        park.registry.leases().ok_or_else(inactive)?;
        Ok(LeasePlanner {
            park,
            next_tariff: unused_tariff(park.registry.tariffs.iter().map(|row| row.id)),
            averages: BTreeMap::new(),
        })
    }

    /// Adds a point's change to a plan, unless it already applies. `None` ends the lease. The
    /// actions are not backdated.
    pub fn add(
        &mut self,
        (point, from): (&Point, DeliveryInterval),
        change: Option<&LeaseChange>,
        plan: &mut Plan,
    ) -> Result<(), Refusal> {
        let (registry, offset) = (self.park.registry, self.park.offset());
        let start = registry.leases().ok_or_else(inactive)?.from;
        if from < start {
            let remedy = tr!("specify {} or later", self.park.time(start));
            return Err(Refusal::from(Rejection::LeasesInactive).with_remedy(remedy));
        }
        if from != point.from && from != from.minus(1).last_of_month(offset).next() {
            return Err(Rejection::LeaseInvalid.into());
        }
        let old = registry.lease(point, from);
        let lease = change.map(|change| self.changed((point, from), change, plan));
        let new = lease.unwrap_or(Lease::of(point));
        if !new.is_valid() {
            return Err(Rejection::LeaseInvalid.into());
        }
        if new == old {
            return Ok(());
        }
        let price = match change.and_then(|it| it.pricing) {
            Some(LeasePricing::Fixed(price)) => Some(shown::unit_price(price)),
            Some(LeasePricing::Average(uplift)) => Some(wattle_reports::leases::average(uplift)),
            _ => None,
        };
        let name = self.park.name(point.participant).unwrap_or_default();
        plan.show(
            format!("{name} {}", point_name(point.id)),
            tr!(
                "from {0}: {1}",
                self.park.time(from),
                describe(&new, price, (registry, from))
            ),
        );
        plan.actions.push(Action::SetLease {
            point: point.id,
            from,
            lease,
        });
        let versions = registry.leases().map_or(&[][..], |it| &it.versions);
        let mut later = versions.iter().filter(|it| it.0 == point.id && it.1 > from);
        plan.notes.extend(later.next().map(|(_, at, _)| {
            tr!(
                "the lease of {0} changes again at {1}",
                point_name(point.id),
                self.park.time(*at)
            )
        }));
        Ok(())
    }

    /// The changed lease. A tariff that it needs is added to the plan.
    fn changed(
        &mut self,
        (point, from): (&Point, DeliveryInterval),
        change: &LeaseChange,
        plan: &mut Plan,
    ) -> Lease {
        let registry = self.park.registry;
        let old = registry.lease(point, from);
        let formula = registry.leases().and_then(|it| it.average(old.tariff));
        let shares_capacity = shares_capacity(registry, from);
        let mut change = *change;
        // A new demand price can change which charges are averaged.
        change.pricing = change
            .pricing
            .or(formula.map(|it| LeasePricing::Average(it.uplift_bp)));
        let mut lease = change.applied(old, old.tariff, shares_capacity);
        let pays_demand = shares_capacity || lease.demand_price != Some(0);
        match change.pricing {
            Some(LeasePricing::Fixed(price)) => {
                let current = wattle_reports::leases::fixed_price(old.tariff, registry, from);
                if current != Some(price) || old.tariff == point.tariff || formula.is_some() {
                    lease.tariff = self.add_tariff(price, from, plan);
                }
                if old.demand_price > Some(0) && change.demand_price.is_none() {
                    let text = tr!(
                        "{} keeps its demand price in addition to the fixed price",
                        point.id
                    );
                    plan.doubts
                        .push(Doubt::question(DoubtCode::DemandPaidTwice, text));
                }
            }
            Some(LeasePricing::Average(uplift))
                if formula.map(|it| (it.uplift_bp, it.is_energy_only))
                    != Some((uplift, pays_demand)) =>
            {
                let key = (uplift, pays_demand, from);
                lease.tariff = self.averages.get(&key).copied().unwrap_or_else(|| {
                    let id = self.add_tariff(mean_retail(from, self.park), from, plan);
                    plan.actions
                        .push(AveragePrice::new(id, uplift, pays_demand).action());
                    plan.doubts
                        .extend(prices::review_uplift(uplift, UPLIFT_BP_MAX));
                    plan.notes.push(tr!(
                        "After each utility bill is recorded, run: wattle registrar lease price"
                    ));
                    id
                });
                self.averages.insert(key, lease.tariff);
            }
            _ => {}
        }
        plan.doubts.extend(monthly_doubts(
            (change.demand_price, change.loss_bp),
            from,
            self.park,
        ));
        lease
    }

    fn add_tariff(&mut self, price: Price, from: DeliveryInterval, plan: &mut Plan) -> TariffId {
        let id = self.next_tariff;
        self.next_tariff = unused_tariff([id].into_iter());
        let action = Prices::Tariff(id, Tariff::uniform(price)).action(from);
        let doubts = prices::review(&action, self.park).into_iter();
        plan.doubts.extend(doubts.flat_map(|(_, doubts)| doubts));
        plan.actions.push(action);
        id
    }
}

/// Applies the checks of the park's monthly terms to a lease's demand price and loss uplift.
pub(crate) fn monthly_doubts(
    (demand_price, loss_bp): (Option<i64>, Option<u32>),
    from: DeliveryInterval,
    park: Park<'_>,
) -> Vec<Doubt> {
    let row = park
        .registry
        .month_terms
        .iter()
        .rfind(|row| row.from <= from);
    let monthly = row.filter(|_| demand_price > Some(0)).and_then(|row| {
        let mut terms = row.terms;
        terms.prices.demand = demand_price?;
        prices::review(&Prices::Monthly(terms).action(from), park)
    });
    let loss = loss_bp.and_then(|it| prices::review_uplift(it, UPLIFT_BP_MAX));
    monthly
        .into_iter()
        .flat_map(|(_, doubts)| doubts)
        .chain(loss)
        .collect()
}

fn inactive() -> Refusal {
    Refusal::new(
        tr!("this park does not use the lease rules"),
        "wattle registrar rules activate leases".to_owned(),
    )
}

fn shares_capacity(registry: &Registry, at: DeliveryInterval) -> bool {
    registry
        .capacity
        .as_ref()
        .is_some_and(|it| it.at(at).is_some())
}

/// The formulas that some point uses in a month, with those points.
fn formulas(month: &UnclosedMonth, park: Park<'_>) -> Vec<(AveragePrice, BTreeSet<PointId>)> {
    let (registry, last) = (park.registry, month.first.last_of_month(park.offset()));
    let mut users: BTreeMap<TariffId, BTreeSet<PointId>> = BTreeMap::new();
    for row in &registry.points {
        if row.point.from <= last && row.until.is_none_or(|end| end > month.first) {
            let tariff = registry.lease(&row.point, last).tariff;
            users.entry(tariff).or_default().insert(row.point.id);
        }
    }
    let formula = |(tariff, points)| Some((registry.leases()?.average(tariff)?, points));
    users.into_iter().filter_map(formula).collect()
}

/// Doubts an approval if an average price does not follow from the recorded utility bill.
pub(super) fn unpriced(month: &UnclosedMonth, park: Park<'_>) -> Option<Doubt> {
    let records = &park.registry.leases()?.average_prices;
    let bill = month
        .utility_bill
        .as_ref()
        .map(|it| (it.amount, it.imported));
    let is_priced = |tariff| {
        let own = records.iter().filter(|it| it.tariff == tariff);
        let latest = own
            .filter_map(|it| it.inputs)
            .rfind(|it| it.month == month.month);
        latest.is_some_and(|it| Some((it.amount, it.imported)) == bill)
    };
    let all = formulas(month, park).into_iter();
    let points: Vec<String> = all
        .filter(|(formula, _)| !is_priced(formula.tariff))
        .flat_map(|(_, points)| points)
        .map(|point| point.0.to_string())
        .collect();
    let text = tr!(
        "the average price of points {} is still provisional. Record the utility bill, and then \
         run: wattle registrar lease price",
        points.join(", ")
    );
    (!points.is_empty()).then(|| Doubt::probable(DoubtCode::AverageNotPriced, text))
}

/// Plans a month's average prices from its utility bill. `exports` is the feed-in revenue that was
/// deducted from the amount payable, and `energy_charge` is the bill's charge for energy alone.
pub fn price_month(
    month: &UnclosedMonth,
    (exports, energy_charge): (Money, Option<Money>),
    park: Park<'_>,
) -> Result<Plan, Refusal> {
    let formulas = formulas(month, park);
    if formulas.is_empty() {
        return Err(tr!("no lease has an average price in {}", month.month).into());
    }
    let bill = month.utility_bill.as_ref().ok_or_else(|| {
        Refusal::new(
            tr!("the utility bill for {} is not recorded", month.month),
            "wattle treasurer bill record".to_owned(),
        )
    })?;
    let (all_charges, mut plan) = (
        Money(bill.amount.0.saturating_add(exports.0)),
        Plan::default(),
    );
    let usual = i128::from(all_charges.0) * ENERGY_PERCENT_MIN / 100..=all_charges.0.into();
    if let Some(charge) = energy_charge.filter(|it| !usual.contains(&it.0.into())) {
        let [charge, all] = [charge, all_charges].map(shown::amount);
        let text = tr!(
            "an energy charge of {0} does not fit a bill of {1}",
            charge,
            all
        );
        plan.doubts
            .push(Doubt::probable(DoubtCode::UtilityAmount, text));
    }
    let reason = tr!("average price of the utility bill for {}", month.month);
    for (formula, points) in formulas {
        let charges = match formula.is_energy_only {
            false => all_charges,
            true => energy_charge.ok_or_else(|| {
                Refusal::new(
                    tr!("some tenants pay for demand separately, so only energy is averaged"),
                    tr!("add --energy-charge with the bill's charges for energy, in CNY"),
                )
            })?,
        };
        let applied = formula.applied(month.month, bill, charges);
        let price = applied.price().filter(|it| it.0 > 0);
        let price = price.ok_or_else(|| tr!("the utility bill has no positive average price"))?;
        let points: Vec<String> = points.iter().copied().map(point_name).collect();
        plan.show(
            points.join(", "),
            format!(
                "{} ÷ {} + {} = {}",
                shown::amount(charges),
                shown::energy(bill.imported),
                shown::percent(i128::from(formula.uplift_bp)),
                shown::unit_price(price)
            ),
        );
        // A tariff that was introduced during the month has a version of its own there.
        let last = month.first.last_of_month(park.offset());
        let versions = park
            .registry
            .tariffs
            .iter()
            .filter(|it| it.id == formula.tariff);
        let starts: BTreeSet<_> = versions.map(|it| it.from.max(month.first)).collect();
        for from in starts.into_iter().filter(|from| *from <= last) {
            let action = Prices::Tariff(formula.tariff, Tariff::uniform(price)).action(from);
            plan.actions.push(action.backdate(&reason));
        }
        plan.actions.push(applied.action());
    }
    Ok(plan)
}
