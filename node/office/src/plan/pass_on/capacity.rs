//! The utility's charge per kVA, divided among the points by their own capacity.

use tr::tr;
use wattle_client::api::DraftMonth;
use wattle_formats::event::Action;
use wattle_formats::record::UtilityLines;
use wattle_formats::registration::{Meter, MeterKind, Point, Ratio};
use wattle_market::capacity::CapacityPrices;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::units::Price;
use wattle_words::shown;

use super::{backdated, bearer, billed_period};
use crate::plan::tenancy::LATEST;
use crate::plan::tenants::carried_w;
use crate::plan::{Doubt, DoubtCode, Plan, Refusal, shared_energy};
use crate::{Park, Records, directory};

/// The smallest contract that the ledger accepts, in watts.
const NO_CAPACITY_W: u32 = 1;

pub(super) fn prices_at(at: DeliveryInterval, park: Park<'_>) -> Option<CapacityPrices> {
    let rows = &park.registry.capacity.as_ref()?.prices;
    rows.iter().rfind(|it| it.from <= at)?.prices
}

/// Starts, updates or ends the allocation of the bill's capacity charge.
pub(super) fn plan(
    lines: &UtilityLines,
    choice: Option<bool>,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Plan, Refusal> {
    let month = lines.month;
    let from = billed_period(month, park).first;
    let current = prices_at(from, park);
    let charge = lines.basic.filter(|it| it.is_capacity);
    let is_on = choice.unwrap_or(current.is_some());

    // A park that is also billed a grid fee per kVA has terms that the bill's line does not give.
    let has_own_terms = current.is_some_and(|it| it.grid_fee != Price::ZERO);
    let prices = match charge {
        _ if !is_on => None,
        Some(charge) if !has_own_terms => Some(CapacityPrices {
            connected_w: charge.watts,
            capacity: charge.price.0,
            grid_fee: Price::ZERO,
            load_factor_bp: 0,
        }),
        _ if current.is_some() => return Ok(Plan::default()),
        _ => {
            return Err(Refusal::new(
                tr!("there is no capacity charge to pass on"),
                tr!("enter the bill's capacity in kVA, and its price"),
            ));
        }
    };

    let mut plan = Plan::default();
    if prices != current {
        plan.actions
            .push(backdated(Action::SetCapacity { from, prices }, month, park));
        plan.show(tr!("Capacity charge"), bearer(is_on));
    }
    let mut borne = charge.map_or(0, |it| it.amount());
    if let Some(prices) = prices {
        let tenants_w = add_contracts(month, &mut plan, park, records);
        borne = (borne - i128::from(tenants_w) * i128::from(prices.capacity)).max(0);
    }
    plan.notes.extend((borne > 0).then(|| {
        tr!(
            "The landlord bears {} of the capacity charge.",
            shown::money(borne)
        )
    }));
    Ok(plan)
}

/// Gives a contract to each point whose rating says nothing about the capacity that it needs.
/// Returns the capacity for which tenants pay, as a mean over the month.
fn add_contracts(month: LocalMonth, plan: &mut Plan, park: Park<'_>, records: &dyn Records) -> u64 {
    let period = billed_period(month, park);
    let own = shared_energy::candidates(month, park);
    let is_starting = !plan.actions.is_empty();
    let mut assumed = Vec::new();
    let mut tenants_w = 0;

    for (point, occupied) in occupied(period, park) {
        let contracts = park.registry.capacity.iter().flat_map(|it| &it.contracts);
        let contracts = Vec::from_iter(contracts.filter(|it| it.point == point.id));
        let is_landlords = own.contains(&point);
        let watts = if !contracts.is_empty() {
            None
        } else if only_generates(point, park) {
            Some(NO_CAPACITY_W)
        } else if is_landlords && is_assumed(point, park) {
            records.draft(month).map(|it| mean_load_w(point, &it))
        } else {
            None
        };

        if let Some(watts) = watts {
            let contract = Action::SetContract {
                point: point.id,
                from: occupied.first,
                watts,
            };
            plan.actions.push(backdated(contract, month, park));
        } else if !is_landlords && park.registry.lease(point, period.last).demand_price != Some(0) {
            let contract = contracts.iter().rfind(|it| it.from <= period.last);
            let watts = contract.map_or(park.rating(point, month), |it| it.watts);
            tenants_w += u64::from(watts) * occupied.length() as u64 / period.length() as u64;
            if is_starting && contract.is_none() && is_assumed(point, park) {
                assumed.push(directory::point_label(point, park));
            }
        }
    }

    // One rating can equal the assumed one by chance.
    if assumed.len() > 1 {
        let text = tr!(
            "The capacity of these points may only be assumed from their meters: {}. State each \
             tenant's kVA in the billing sheet or the tenant list.",
            assumed.join(&tr!(", "))
        );
        plan.doubts
            .push(Doubt::question(DoubtCode::AssumedCapacity, text));
    }
    tenants_w
}

/// Whether any tenant's capacity is known, so that a charge can be divided by it.
pub(crate) fn has_stated_ratings(month: LocalMonth, park: Park<'_>) -> bool {
    let own = shared_energy::candidates(month, park);
    occupied(billed_period(month, park), park)
        .any(|(point, _)| !own.contains(&point) && !is_assumed(point, park))
}

/// Whether a point has meters, and none of them counts what it takes.
pub(super) fn only_generates(point: &Point, park: Park<'_>) -> bool {
    let mut meters = meters(point, park).peekable();
    meters.peek().is_some()
        && meters.all(|it| matches!(it.kind, MeterKind::Generation | MeterKind::Export))
}

/// Whether a point's rating is the one that a list without ratings gives it.
fn is_assumed(point: &Point, park: Park<'_>) -> bool {
    let ratio = |meter: &Meter| park.installed(meter.id).map(|it| it.ratio(meter.from));
    let carried = meters(point, park).map(|it| carried_w(ratio(it).unwrap_or(Ratio::ONE)));
    carried.map(u64::from).sum::<u64>()
        == u64::from(park.registry.lease(point, LATEST).connection_w)
}

fn meters<'a>(point: &Point, park: Park<'a>) -> impl Iterator<Item = &'a Meter> + use<'a> {
    let id = point.id;
    let point_of = move |it: &Meter| park.installed(it.id).and_then(|own| own.point(LATEST));
    let all = park.registry.meters.iter();
    all.filter(move |it| point_of(it).unwrap_or(it.point) == id)
}

/// The points that take part in a period, each with its part of that period.
fn occupied(
    period: IntervalRange,
    park: Park<'_>,
) -> impl Iterator<Item = (&Point, IntervalRange)> {
    park.registry.points.iter().filter_map(move |row| {
        let last = row
            .until
            .map_or(period.last, |it| it.minus(1).min(period.last));
        let first = row.point.from.max(period.first);
        (first <= last).then_some((&row.point, IntervalRange::new(first, last)))
    })
}

fn mean_load_w(point: &Point, draft: &DraftMonth) -> u32 {
    let rows = draft.bills.iter().flat_map(|it| &it.meters);
    let own = rows.filter(|it| it.point == point.id && !it.kind.is_credit() && !it.is_deducted);
    let watts: i128 = own
        .map(|it| {
            4 * i128::from(it.energy.0) / IntervalRange::new(it.first, it.last).length().max(1)
        })
        .sum();
    u32::try_from(watts + 1)
        .unwrap_or(u32::MAX)
        .max(NO_CAPACITY_W)
}
