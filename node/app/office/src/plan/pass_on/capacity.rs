//! The utility's charge for capacity or demand, divided among the points by their own kVA.

use tr::tr;
use wattle_client::api::DraftMonth;
use wattle_formats::event::Action;
use wattle_formats::record::{BasicCharge, UtilityLines};
use wattle_formats::registration::{Meter, MeterKind, Point};
use wattle_market::capacity::CapacityPrices;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::units::Price;
use wattle_words::shown;

use super::{backdated, billed_period};
use crate::plan::lease::{LeaseChange, LeasePlanner};
use crate::plan::tenancy::LATEST;
use crate::plan::tenants::carried_w;
use crate::plan::{Doubt, DoubtCode, Plan, Refusal, shared_energy};
use crate::{Park, Records, directory};

/// The smallest contract that the ledger accepts, in watts.
const NO_CAPACITY_W: u32 = 1;

/// The points' capacities as means over a month, in volt-amperes.
#[derive(Default)]
struct Capacities {
    /// What tenants pay for.
    let_out: u64,
    /// The landlord's own points, and the leases whose prices include the charge.
    landlords: u64,
    /// Ratings that nobody stated, and the token contracts of plants. The ledger counts them.
    assumed: u64,
}

/// Starts, updates or ends the allocation of the bill's basic charge.
pub(super) fn plan(
    lines: &UtilityLines,
    is_chosen: bool,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Plan, Refusal> {
    let month = lines.month;
    let from = billed_period(month, park).first;
    let current = park.capacity_prices(from);

    // A park that is also billed a grid fee per kVA has terms that the bill's line does not give.
    let has_own_terms = current.is_some_and(|it| it.grid_fee != Price::ZERO);
    let mut shares = Plan::default();
    let prices = match lines.basic {
        _ if !is_chosen => None,
        _ if has_own_terms => return Ok(shares),
        Some(charge) => Some(divide(charge, month, &mut shares, park, records)?),
        None if current.is_none() => {
            return Err(Refusal::new(
                tr!("there is no capacity or demand charge to pass on"),
                tr!("enter the bill's capacity or maximum demand, and its price"),
            ));
        }
        None => {
            shares.notes.push(tr!(
                "This bill states no capacity or demand charge, so the tenants pay the previous one."
            ));
            return Ok(shares);
        }
    };

    let mut plan = Plan::default();
    if prices != current {
        plan.actions
            .push(backdated(Action::SetCapacity { from, prices }, month, park));
    }
    plan.append(shares);
    Ok(plan)
}

/// A capacity charge keeps its price, so the landlord bears what is not let. A demand charge is
/// divided among all that is.
fn divide(
    charge: BasicCharge,
    month: LocalMonth,
    plan: &mut Plan,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<CapacityPrices, Refusal> {
    if !charge.is_capacity && !has_stated_ratings(month, park) {
        return Err(missing_ratings());
    }

    exempt_assumed(month, plan, park)?;
    let capacities = add_contracts(month, plan, park, records);
    let used = (capacities.let_out + capacities.landlords).max(1);
    let (size, price) = if charge.is_capacity {
        (u64::from(charge.watts), charge.price.0)
    } else {
        let price = charge.amount() / i128::from(used);
        (used, i64::try_from(price).unwrap_or(i64::MAX))
    };

    let collected = i128::from(capacities.let_out * size / size.max(used)) * i128::from(price);
    let borne = charge.amount() - collected;
    if borne >= i128::from(price) * 1_000 {
        plan.notes.push(tr!(
            "The landlord bears {} of that charge, for the kVA that no tenant pays.",
            shown::money(borne)
        ));
    }

    // The assumed ratings must not dilute the others' shares.
    let connected = size + (capacities.assumed * size).div_ceil(size.max(used));
    let prices = CapacityPrices {
        connected_w: u32::try_from(connected).unwrap_or(u32::MAX),
        capacity: price,
        grid_fee: Price::ZERO,
        load_factor_bp: 0,
    };
    // A few stated kVA would bear all of a demand charge, at a price that the ledger rejects.
    if !charge.is_capacity && !prices.is_valid() {
        return Err(missing_ratings());
    }
    Ok(prices)
}

fn missing_ratings() -> Refusal {
    Refusal::new(
        tr!("the demand charge is divided by the tenants' kVA, which is missing"),
        tr!(
            "state each tenant's kVA in the billing sheet or the tenant list first, or do not pass \
             this charge on"
        ),
    )
}

/// The tenants' points that would pay for a rating which nobody stated.
pub(crate) fn paying_for_assumed(
    month: LocalMonth,
    park: Park<'_>,
) -> Vec<(&Point, IntervalRange)> {
    let period = billed_period(month, park);
    let own = shared_energy::candidates(month, park);
    let mut all = Vec::from_iter(occupied(period, park));
    all.retain(|(point, _)| {
        !own.contains(point)
            && contract(point, period, park).is_none()
            && !only_generates(point, park)
            && !is_inclusive(point, period, park)
            && is_assumed(point, park)
    });
    all
}

/// Asks for the missing kVA, and otherwise takes the charge out of those leases.
fn exempt_assumed(month: LocalMonth, plan: &mut Plan, park: Park<'_>) -> Result<(), Refusal> {
    let assumed = paying_for_assumed(month, park);
    if assumed.is_empty() {
        return Ok(());
    }

    let mut exemptions = Plan::default();
    let change = LeaseChange {
        demand_price: Some(0),
        ..LeaseChange::default()
    };
    let mut leases = LeasePlanner::new(park)?;
    for (point, occupied) in &assumed {
        leases.add((point, occupied.first), Some(&change), &mut exemptions)?;
    }
    let actions = exemptions.actions.into_iter();
    plan.actions
        .extend(actions.map(|it| backdated(it, month, park)));

    let names = assumed
        .iter()
        .map(|(it, _)| directory::point_label(it, park));
    let text = tr!(
        "The kVA of these points is missing: {}. State it in the billing sheet or the tenant list \
         first. Otherwise their leases get a demand price of 0, and they pay no basic charge or \
         power factor adjustment until a billing sheet states it.",
        Vec::from_iter(names).join(&tr!(", "))
    );
    plan.doubts
        .push(Doubt::mistake(DoubtCode::AssumedCapacity, text));
    Ok(())
}

/// Gives a contract to each of the landlord's points and plants whose rating says nothing about the
/// capacity that it needs.
fn add_contracts(
    month: LocalMonth,
    plan: &mut Plan,
    park: Park<'_>,
    records: &dyn Records,
) -> Capacities {
    let period = billed_period(month, park);
    let own = shared_energy::candidates(month, park);
    let mut sums = Capacities::default();

    for (point, occupied) in occupied(period, park) {
        let mut watts = contract(point, period, park);
        let is_landlords = own.contains(&point);
        let is_unknown = watts.is_none() && is_assumed(point, park);
        if watts.is_none() {
            if only_generates(point, park) {
                watts = Some(NO_CAPACITY_W);
            } else if is_landlords && is_unknown {
                watts = records.draft(month).map(|it| mean_load_w(point, &it));
            }
            plan.actions.extend(watts.map(|watts| {
                let contract = Action::SetContract {
                    point: point.id,
                    from: occupied.first,
                    watts,
                };
                backdated(contract, month, park)
            }));
        }

        let is_assumed = is_unknown && watts.is_none() && !is_landlords;
        let sum = if is_assumed || watts == Some(NO_CAPACITY_W) {
            &mut sums.assumed
        } else if is_landlords || is_inclusive(point, period, park) {
            &mut sums.landlords
        } else {
            &mut sums.let_out
        };
        let watts = watts.unwrap_or(park.registry.lease(point, period.last).connection_w);
        *sum += u64::from(watts) * occupied.length() as u64 / period.length() as u64;
    }
    sums
}

fn contract(point: &Point, period: IntervalRange, park: Park<'_>) -> Option<u32> {
    let settings = park.registry.capacity.as_ref()?;
    settings.contract(point.id, period.last)
}

fn is_inclusive(point: &Point, period: IntervalRange, park: Park<'_>) -> bool {
    park.registry.lease(point, period.last).demand_price == Some(0)
}

/// Whether a point pays no share because its kVA is missing.
pub(crate) fn is_exempt(point: &Point, at: DeliveryInterval, park: Park<'_>) -> bool {
    park.registry.lease(point, at).demand_price == Some(0)
        && park.capacity_prices(at).is_some()
        && is_assumed(point, park)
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

/// Whether a point's rating is the one that a list without ratings gives it. The meters of a point
/// that states this very rating are rated lower (see [`crate::plan::tenants::rating_of_stated`]).
fn is_assumed(point: &Point, park: Park<'_>) -> bool {
    let mut sum = 0;
    for meter in meters(point, park) {
        let installed = park.installed(meter.id);
        let carried = carried_w(park.ratio(meter.id, meter.from));
        if installed.map_or(meter.rated_w, |it| it.rated_w) < carried {
            return false;
        }
        sum += u64::from(carried);
    }
    sum == u64::from(park.registry.lease(point, LATEST).connection_w)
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
