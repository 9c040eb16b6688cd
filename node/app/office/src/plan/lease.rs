//! The terms of single points.

mod average;

pub(crate) use average::formula_price;
pub use average::price_month;
pub(crate) use average::{energy_charge, outdated_averages, unpriced};

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::lease::Lease;
use wattle_formats::record::{AveragePrice, Record};
use wattle_formats::registration::{Point, TariffId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price};
use wattle_reports::changes::NEUTRAL_REASON;
use wattle_reports::labels::point_name;
use wattle_reports::leases::describe;
use wattle_words::shown;

use super::prices::{self, Prices, mean_retail};
use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::Park;

/// A larger uplift, in basis points, is above any local limit that Wattle knows.
pub(crate) const UPLIFT_BP_MAX: u32 = 1_000;

/// How a lease prices grid energy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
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
    /// Whether a fixed or average price also bears the park's shared energy or loss uplift.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub bears_share: bool,
    /// The terms that return to the park's.
    #[serde(default, skip_serializing_if = "ClearedTerms::is_empty")]
    pub(crate) cleared: ClearedTerms,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ClearedTerms {
    pub(crate) demand_price: bool,
    pub(crate) fee: bool,
    pub(crate) loss_bp: bool,
}

impl ClearedTerms {
    fn is_empty(&self) -> bool {
        *self == ClearedTerms::default()
    }
}

/// How a lease prices energy. A uniform tariff that no point is registered with is a fixed price.
pub(crate) fn pricing_of(lease: &Lease, registry: &Registry, at: DeliveryInterval) -> LeasePricing {
    let formula = registry.leases().and_then(|it| it.average(lease.tariff));
    let is_own = registry
        .points
        .iter()
        .all(|it| it.point.tariff != lease.tariff);
    let fixed = wattle_reports::leases::fixed_price(lease.tariff, registry, at).filter(|_| is_own);
    let own = formula
        .map(|it| LeasePricing::Average(it.uplift_bp))
        .or(fixed.map(LeasePricing::Fixed));
    own.unwrap_or(LeasePricing::Tariff(lease.tariff))
}

impl LeaseChange {
    /// Removes the zeros with which a fixed or average price included demand and losses, if this
    /// change replaces that price by a tariff. It also removes the cleared terms.
    fn without_inclusions(&self, mut lease: Lease, has_own_price: bool) -> Lease {
        let leaves = matches!(self.pricing, Some(LeasePricing::Tariff(id)) if id != lease.tariff);
        if has_own_price && leaves {
            lease.demand_price = lease.demand_price.filter(|price| *price > 0);
            lease.loss_bp = lease.loss_bp.filter(|loss| *loss > 0);
        }
        let included = (has_own_price && !leaves).then_some(0);
        if self.cleared.demand_price {
            lease.demand_price = included.map(i64::from);
        }
        if self.cleared.loss_bp {
            lease.loss_bp = included;
        }
        lease.fee = lease.fee.filter(|_| !self.cleared.fee);
        lease
    }

    /// The changed lease. `own` is the uniform tariff for a fixed or average price. Such a price
    /// includes demand and losses, unless the lease states them or `shares_capacity` forbids it.
    /// Recorded corrections are recalculated with this function, so its result must not change.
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

    /// Keeps clear of the IDs that another part of the plan gives to tariffs.
    pub(super) fn reserve(&mut self, tariffs: impl Iterator<Item = TariffId>) {
        self.next_tariff = self.next_tariff.max(unused_tariff(tariffs));
    }

    /// Adds a point's change to a plan, unless it already applies. `None` ends the lease. The
    /// actions are not backdated.
    pub fn add(
        &mut self,
        (point, from): (&Point, DeliveryInterval),
        change: Option<&LeaseChange>,
        plan: &mut Plan,
    ) -> Result<(), Refusal> {
        let registry = self.park.registry;
        let offset = self.park.offset();
        let start = registry.leases().ok_or_else(inactive)?.from;
        if from < start {
            let remedy = tr!("specify {} or later", self.park.time(start));
            return Err(Refusal::from(Rejection::LeasesInactive).with_remedy(remedy));
        }
        if from != point.from && from != from.minus(1).last_of_month(offset).next() {
            return Err(Rejection::LeaseInvalid.into());
        }

        let old = registry.lease(point, from);
        let lease = change.map(|change| self.changed(point, from, change, plan));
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

        let versions = self.park.lease_versions();
        // An outdated tenant list is recognized by the terms that were replaced.
        if versions.iter().any(|it| (it.0, it.1) == (point.id, from)) {
            plan.actions.push(Record::of_replaced_lease(point.id, old));
        }
        plan.actions.push(Action::SetLease {
            point: point.id,
            from,
            lease,
        });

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
        point: &Point,
        from: DeliveryInterval,
        change: &LeaseChange,
        plan: &mut Plan,
    ) -> Lease {
        let registry = self.park.registry;
        let old = registry.lease(point, from);
        let formula = self.park.average(old.tariff);
        // A lease that pays the capacity charge keeps doing so if only its fee or rating changes.
        let becomes_inclusive =
            change.pricing.is_some() || change.demand_price.or(old.demand_price) == Some(0);
        let shares_capacity = self.park.capacity_prices(from).is_some()
            && !(becomes_inclusive && registry.allows_inclusive(from));

        let mut change = *change;
        // A new demand price can change which charges are averaged.
        change.pricing = change
            .pricing
            .or(formula.map(|it| LeasePricing::Average(it.uplift_bp)));
        let has_own_price = old.tariff != point.tariff
            && !matches!(pricing_of(&old, registry, from), LeasePricing::Tariff(_));
        let kept = change.without_inclusions(old, has_own_price);

        let mut lease = change.applied(kept, old.tariff, shares_capacity);
        let keeps_share = has_own_price && kept.loss_bp.is_none() && change.loss_bp.is_none();
        if change.bears_share || keeps_share {
            lease.loss_bp = None;
        }

        let pays_demand = shares_capacity || lease.demand_price != Some(0);
        if shares_capacity && matches!(change.pricing, Some(LeasePricing::Fixed(_))) {
            plan.notes.push(tr!(
                "The capacity charge is billed in addition to this price, because the park has not \
                 recorded edition 7 for that month."
            ));
        }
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
                        .push(Doubt::mistake(DoubtCode::DemandPaidTwice, text));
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
                    plan.notes.extend(pays_demand.then(|| {
                        tr!("Record each utility bill with its charges for energy (--energy-charge).")
                    }));
                    id
                });
                self.averages.insert(key, lease.tariff);
            }
            _ => {}
        }

        plan.doubts.extend(monthly_doubts(
            change.demand_price,
            change.loss_bp,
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

/// Every participant's view contains each `Backdate`. This gives those of a lease a neutral reason,
/// and tells the real one to the tenant alone.
pub fn keep_reasons_private(plan: &mut Plan, park: Park<'_>) {
    let lease_of = |action: &Action| match action.backdated()? {
        Action::SetLease { point, from, .. } => {
            let row = park.point(point)?;
            Some((row.point.participant, (point, from)))
        }
        _ => None,
    };
    for action in std::mem::take(&mut plan.actions) {
        let (Action::Backdate { reason, .. }, Some(inner)) = (&action, action.backdated()) else {
            plan.actions.push(action);
            continue;
        };
        if let Some((tenant, lease)) = lease_of(&action) {
            plan.actions
                .push(Record::of_lease_reason(tenant, lease, reason.clone()));
        }
        // The ledger rejects an invalid reason, but does not read a record.
        let is_valid = wattle_formats::registration::is_text(reason);
        plan.actions
            .push(inner.backdate(if is_valid { NEUTRAL_REASON } else { reason }));
    }
}

/// Applies the checks of the park's monthly terms to a lease's demand price and loss uplift.
pub(crate) fn monthly_doubts(
    demand_price: Option<i64>,
    loss_bp: Option<u32>,
    from: DeliveryInterval,
    park: Park<'_>,
) -> Vec<Doubt> {
    let terms = park.month_terms(from).filter(|_| demand_price > Some(0));
    let monthly = terms.and_then(|mut terms| {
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
