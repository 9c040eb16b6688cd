//! New orders, and changes and cancellations of open ones.

use tr::tr;
use wattle_formats::rejection::Rejection;
use wattle_market::collateral::bundle_collateral;

use wattle_client::api::{MeasuredInterval, OpenOrder};
use wattle_formats::event::{Action, OrderChange, OrderId, OrderItem, OrderWithMinimum};
use wattle_formats::registration::{MeterKind, ParticipantId, RuleSet};
use wattle_formats::supply::SupplyContract;
use wattle_market::daylight::Daylight;
use wattle_market::exposure::energy_per_interval;
use wattle_market::interval::DeliveryInterval;
use wattle_market::joint::Leg;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::uncontracted;
use wattle_market::units::{Money, Price, WattHours};
use wattle_reports::checks::order::{self, CheckTime, OrderRefusal};
use wattle_reports::checks::price::{PoolHistory, PriceSource, grid_price, worst_case};
use wattle_reports::offers::is_same_time;
use wattle_words::shown;

use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::Park;

/// Who orders, as far as that is known.
#[derive(Debug, Clone, Copy)]
pub struct Trader<'a> {
    /// Park time.
    pub now: &'a CheckTime,
    /// The account.
    pub participant: Option<ParticipantId>,
    /// Its open orders, and the funds that the ledger has available for more.
    pub funds: Option<(&'a [OpenOrder], Money)>,
    /// The selling point's last week, and its holder's solar contracts.
    pub output: Option<(&'a [MeasuredInterval], &'a [SupplyContract])>,
    /// The pool's recent prices. Without them, its price is estimated from ratings.
    pub pool: Option<&'a PoolHistory>,
    /// Whether the limits are those of [`pool_limit`], and not the trader's own.
    pub has_pool_limits: bool,
    /// Its orders whose command ended in an error, by the IDs that it would type.
    pub unconfirmed: &'a [OpenOrder],
}

impl<'a> Trader<'a> {
    /// A trader whose funds are left for the ledger to check.
    pub fn new(time: &'a CheckTime, participant: Option<ParticipantId>) -> Self {
        Trader {
            now: time,
            participant,
            funds: None,
            output: None,
            pool: None,
            has_pool_limits: false,
            unconfirmed: &[],
        }
    }
}

/// How orders may be filled. The default accepts any part, at any time until gate closure.
#[derive(Debug, Clone, Copy, Default)]
pub struct Execution {
    /// The smallest fill.
    pub minimum: Option<WattHours>,
    /// Whether only a complete fill is acceptable.
    pub is_all_or_nothing: bool,
    /// Whether what cannot trade at once is cancelled.
    pub is_immediate: bool,
}

/// Plans independent orders.
pub fn submit(
    items: &[OrderItem],
    execution: Execution,
    trader: Trader<'_>,
    park: Park<'_>,
) -> Plan {
    let mut plan = check(items, &[], trader, park);
    let expected = pool_price_text(items, trader.pool.unwrap_or(&PoolHistory::default()), park);
    let expected =
        expected.unwrap_or_else(|| tr!("none, because the grid is cheaper at that time"));
    plan.show(tr!("Expected pool price"), expected);
    plan.doubts.extend(
        items
            .iter()
            .find_map(|it| shortfall_doubt(it, trader, park)),
    );
    plan.doubts
        .extend(unconfirmed_doubt(items, trader.unconfirmed, park));
    if let Some(first) = items.first() {
        plan.check_price_basis(first.interval, trader.has_pool_limits, park);
    }
    plan.actions.push(placement(items, execution));
    plan
}

/// Doubts an order beside one that seemed to fail. With the same quantities, it was probably meant
/// to take that one's place.
fn unconfirmed_doubt(items: &[OrderItem], failed: &[OpenOrder], park: Park<'_>) -> Option<Doubt> {
    let beside = |old: &OpenOrder| {
        let place = (old.point, old.interval, old.side);
        items
            .iter()
            .find(|new| (new.point, new.interval, new.side) == place)
    };
    let pairs = Vec::from_iter(failed.iter().filter_map(|old| Some((old, beside(old)?))));
    let (first, new) = *pairs.first()?;

    let finding = tr!(
        "An earlier order of {0} at {1} for {2} ended in an error, but it counts, and this one \
         would be added to it.",
        shown::energy(first.quantity),
        shown::unit_price(first.limit),
        park.time(first.interval)
    );
    let remedy = if (pairs.len(), items.len()) == (1, 1) {
        tr!(
            "To replace it, run: wattle order change {0} --quantity {1}Wh --limit {2}",
            first.order,
            new.quantity.0,
            shown::price(new.limit)
        )
    } else {
        let ids = Vec::from_iter(pairs.iter().map(|(old, _)| &*old.order));
        tr!("To replace it, first run: wattle cancel {}", ids.join(" "))
    };

    let text = format!("{finding} {remedy}");
    let is_repriced = |(old, new): &(&OpenOrder, &OrderItem)| {
        old.quantity == new.quantity && old.limit != new.limit
    };
    Some(if pairs.iter().any(is_repriced) {
        Doubt::blocking_doubt(DoubtCode::UnconfirmedOrder, text)
    } else {
        Doubt::question(DoubtCode::UnconfirmedOrder, text)
    })
}

/// Doubts an offer that its point is unlikely to deliver.
fn shortfall_doubt(item: &OrderItem, trader: Trader<'_>, park: Park<'_>) -> Option<Doubt> {
    let (recent, contracts) = trader.output.filter(|_| item.side == Side::Sell)?;
    let at = item.interval;
    let mut meters = park.registry.meters.iter();
    let has_battery = meters.any(|it| it.point == item.point && it.kind == MeterKind::Discharge);

    let known = park
        .registry
        .points
        .iter()
        .find(|it| it.point.id == item.point)?;
    let alike = recent.iter().filter(|it| is_same_time(it.interval, at));
    let measured = alike.map(|it| WattHours(-it.net_import().0)).max();
    let is_dark = measured.is_none() && Daylight::is_dark(at, trader.now.utc_offset_minutes);
    let most = measured.unwrap_or(energy_per_interval(known.point.generation_w));
    let supplies = Vec::from_iter(contracts.iter().filter_map(|it| it.at(at)));

    let open = trader.funds.iter().flat_map(|it| it.0);
    let beside = open.filter(|it| (it.point, it.interval, it.side) == (item.point, at, Side::Sell));
    let offered =
        WattHours(beside.fold(item.quantity.0, |sum, it| sum.saturating_add(it.quantity.0)));

    let cause = if has_battery && measured.is_none_or(|it| it < offered) {
        tr!(
            "in the last week, this point did not deliver that much at that time, so its battery \
             must run under wattle agent run, or be set to discharge"
        )
    } else if is_dark {
        tr!("the sun is down")
    } else if most < offered {
        tr!(
            "in the last week, this point's surplus at that time was at most {}",
            shown::energy(most.max(WattHours::ZERO))
        )
    } else if uncontracted(most, item.point, &supplies) < offered {
        tr!("a solar contract is served first, and may take this energy")
    } else {
        return None;
    };
    let text = tr!(
        "{0}: {1}; you pay for what you do not deliver",
        park.time(at),
        cause
    );
    Some(Doubt::question(DoubtCode::OfferAboveSurplus, text))
}

/// The expected pool price, or the point's own alternative at the grid if that is better.
pub fn pool_limit(
    point: PointId,
    at: DeliveryInterval,
    side: Side,
    pool: &PoolHistory,
    park: Park<'_>,
) -> Option<Price> {
    let alternative = grid_alternative(point, at, side, park)?;
    let expected = pool.expected(at, park.registry, park.genesis);
    let expected = expected.map_or(alternative, |it| it.price);
    let bounds = park.registry.bounds;
    let expected = bounds.map_or(expected, |it| expected.max(it.floor).min(it.cap));
    let limit = match side {
        Side::Buy => expected.min(alternative),
        Side::Sell => expected.max(alternative),
    };
    Some(limit.max(Price::ZERO))
}

/// The trade price at which a point does as well as with the grid.
pub(super) fn grid_alternative(
    point: PointId,
    at: DeliveryInterval,
    side: Side,
    park: Park<'_>,
) -> Option<Price> {
    let retail = grid_price(point, at, (park.registry, park.genesis))?;
    let terms = park.registry.terms_of(point, at, park.genesis);
    match side {
        Side::Buy => retail.checked_sub(terms.wheeling),
        Side::Sell => Some(terms.feed_in),
    }
}

/// The range of the pool prices that are expected in the orders' intervals, and its source.
fn pool_price_text(items: &[OrderItem], pool: &PoolHistory, park: Park<'_>) -> Option<String> {
    let expected = |it: &OrderItem| pool.expected(it.interval, park.registry, park.genesis);
    let expected = Vec::from_iter(items.iter().filter_map(expected));
    let prices = || expected.iter().map(|it| it.price);
    let (lowest, highest) = prices().min().zip(prices().max())?;

    let range = if lowest == highest {
        shown::unit_price(lowest)
    } else {
        tr!(
            "{0} to {1}",
            shown::price(lowest),
            shown::unit_price(highest)
        )
    };
    let source = PriceSource::text_of_all(expected.iter().map(|it| it.source))?;
    Some(tr!("{0} ({1})", range, source))
}

/// Uses the plain action unless an execution condition requires another.
pub fn placement(items: &[OrderItem], execution: Execution) -> Action {
    let with_minimum = |order: &OrderItem| OrderWithMinimum {
        order: *order,
        minimum: if execution.is_all_or_nothing {
            order.quantity
        } else {
            execution.minimum.unwrap_or(WattHours::ZERO)
        },
    };
    if execution.is_immediate {
        Action::PlaceImmediate(items.iter().map(with_minimum).collect())
    } else if execution.is_all_or_nothing || execution.minimum.is_some() {
        Action::PlaceOrdersWith(items.iter().map(with_minimum).collect())
    } else {
        Action::PlaceOrders(items.to_vec())
    }
}

/// Plans new quantities and limits. An order that is not among the trader's is left to the ledger.
pub fn amend(changes: Vec<OrderChange>, trader: Trader<'_>, park: Park<'_>) -> Plan {
    let open = trader.funds.map_or(&[][..], |(open, _)| open);
    let (replaced, items): (Vec<_>, Vec<_>) = amended(&changes, open).unzip();
    let mut plan = if items.is_empty() {
        Plan::default()
    } else {
        check(&items, &replaced, trader, park)
    };
    plan.actions.push(Action::ChangeOrders(changes));
    plan
}

/// Each open order that is changed, with its new values.
pub(crate) fn amended<'a>(
    changes: &[OrderChange],
    open: &'a [OpenOrder],
) -> impl Iterator<Item = (&'a OpenOrder, OrderItem)> {
    changes.iter().filter_map(|change| {
        let name = change.order.to_string();
        let old = open.iter().find(|it| it.order == name)?;
        let quantity = change.quantity;
        let limit = change.limit;
        Some((
            old,
            OrderItem {
                quantity,
                limit,
                ..item(old)
            },
        ))
    })
}

/// Cancels some orders.
pub fn cancel(orders: Vec<OrderId>) -> Action {
    Action::CancelOrders(orders)
}

/// Cancels all orders that are not firm, or those of one point or interval.
pub fn cancel_all(point: Option<PointId>, interval: Option<DeliveryInterval>) -> Action {
    Action::CancelAll { point, interval }
}

/// Plans an all-or-none block order. Its limit is the least that the tenant receives, so one that
/// only buys has a negative limit. `available` is the tenant's free collateral, if it is known.
pub fn submit_block(
    point: PointId,
    legs: &[Leg],
    (limit, available): (Money, Option<Money>),
    park: Park<'_>,
) -> Result<Plan, Refusal> {
    let has_volume = legs.iter().any(|leg| leg.quantity.0 > 0);
    if has_volume && limit > Money::ZERO && legs.iter().all(|leg| leg.side == Side::Buy) {
        return Err(Refusal::new(
            tr!(
                "this order only buys, but its limit requires that you receive {}",
                shown::amount(limit)
            ),
            tr!("enter the most that you will pay as a negative amount: --limit -10"),
        ));
    }

    let schedule = park.registry.price_schedule(park.genesis);
    let collateral = bundle_collateral(legs, limit, |at| schedule.collateral(at));
    let rules = park.registry.rules.as_ref();

    let mut plan = Plan::of([block_placement(point, legs, limit)]);
    plan.collateral = collateral;
    plan.obstacle = match collateral.zip(available) {
        _ if rules.is_some_and(|it| !it.contains(&RuleSet::JointAuction)) => {
            Some(Rejection::NoJointAuction.into())
        }
        Some((needed, free)) if needed > free => Some(Refusal {
            what: tr!(
                "this order requires collateral of {0}, but only {1} is available",
                shown::amount(needed),
                shown::amount(free)
            ),
            remedy: Some(tr!("reduce the quantity, or top up your account")),
            rule: Some(Rejection::InsufficientCollateral),
        }),
        _ => None,
    };
    Ok(plan)
}

/// The action of a block order that a program has priced.
pub fn block_placement(point: PointId, legs: &[Leg], limit: Money) -> Action {
    Action::PlaceBundle {
        point,
        legs: legs.to_vec(),
        limit,
    }
}

fn item(open: &OpenOrder) -> OrderItem {
    OrderItem {
        point: open.point,
        interval: open.interval,
        side: open.side,
        quantity: open.quantity,
        limit: open.limit,
    }
}

/// The first rejection that the registry, the clock and the trader's funds foretell.
fn check(items: &[OrderItem], replaced: &[&OpenOrder], trader: Trader<'_>, park: Park<'_>) -> Plan {
    let prices @ (registry, genesis) = (park.registry, park.genesis);
    let held = |open: &&OpenOrder| {
        open.reserved
            .or_else(|| worst_case(&item(open), registry, genesis))
    };
    let released = replaced
        .iter()
        .filter_map(held)
        .fold(0i64, |sum, it| sum.saturating_add(it.0));
    let fits = |(open, available): (&[OpenOrder], Money)| {
        let others: Vec<_> = open
            .iter()
            .filter(|it| !replaced.contains(it))
            .cloned()
            .collect();

        // A tenant in arrears can still reduce an order.
        let free = available.0.max(0).saturating_add(released);
        order::fits(items, &others, Money(free), prices)
    };
    let possible = order::validate(items, trader.participant, (registry, trader.now));
    let refused = possible
        .and_then(|()| trader.funds.map_or(Ok(()), fits))
        .err();
    Plan {
        obstacle: refused.map(refusal),
        collateral: collateral(items, park)
            .map(|(_, total)| Money(total.0.saturating_sub(released))),
        ..Plan::default()
    }
}

fn refusal(OrderRefusal { rule, told }: OrderRefusal) -> Refusal {
    match told {
        Some((what, remedy)) => Refusal {
            what,
            remedy: Some(remedy),
            rule: Some(rule),
        },
        None => rule.into(),
    }
}

/// The collateral that each order would reserve, and the total. `None` if it is too large.
pub fn collateral(items: &[OrderItem], park: Park<'_>) -> Option<(Vec<Money>, Money)> {
    let each: Vec<Money> = items
        .iter()
        .map(|it| worst_case(it, park.registry, park.genesis))
        .collect::<Option<_>>()?;
    let total = each
        .iter()
        .try_fold(Money::ZERO, |sum, it| sum.checked_add(*it))?;
    Some((each, total))
}
