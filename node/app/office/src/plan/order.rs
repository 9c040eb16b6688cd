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
use wattle_reports::balance::AccountSummary;
use wattle_reports::checks::order::{self, CheckTime, OrderRefusal};
use wattle_reports::checks::price::{PoolForecast, grid_price, source_text, worst_case};
use wattle_reports::offers::is_same_time;
use wattle_words::shown;

use super::{Doubt, DoubtCode, DoubtKind, Plan, Refusal};
use crate::{Park, Period};

/// Who orders. A front end states every field, so that none can leave out the input of a guard.
#[derive(Clone, Copy)]
pub struct Trader<'a> {
    /// Park time.
    pub now: &'a CheckTime,
    /// The account, unless a dry run has no key.
    pub participant: Option<ParticipantId>,
    /// Its open orders, and the funds that the ledger has available for more, if the key may read
    /// them.
    pub funds: Option<(&'a [OpenOrder], Money)>,
    /// Looks up the account after all usage so far, which explains a lack of funds.
    pub account: &'a dyn Fn() -> Option<AccountSummary>,
    /// A selling point's [`output_period`], and its holder's solar contracts.
    pub output: Option<(&'a [MeasuredInterval], &'a [SupplyContract])>,
    /// Its orders whose command ended in an error, and which count all the same.
    pub unconfirmed: &'a [FailedOrder],
}

/// An order whose command ended in an error.
#[derive(Debug, Clone)]
pub struct FailedOrder {
    /// The order as it was typed, with the ID that its trader would type.
    pub typed: OpenOrder,
    /// Whether it is still open. Otherwise it has traded.
    pub is_open: bool,
}

/// Orders for consecutive intervals.
#[derive(Debug, Clone)]
pub struct OrderRequest {
    /// The point.
    pub point: PointId,
    /// The side.
    pub side: Side,
    /// The first interval.
    pub first: DeliveryInterval,
    /// Whether the trader named that interval. Otherwise it is the next open one.
    pub has_time: bool,
    /// The quantity of each interval.
    pub quantities: Vec<WattHours>,
    /// The limit.
    pub limit: Limit,
    /// How they may be filled.
    pub execution: Execution,
}

/// A limit price.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Limit {
    /// The trader's own.
    Fixed(Price),
    /// Each interval's [`pool_limit`].
    Pool,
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

impl OrderRequest {
    /// One order for each interval.
    ///
    /// # Errors
    /// If the pool's limits are asked for an unknown point.
    pub fn items(
        &self,
        pool: &dyn PoolForecast,
        park: Park<'_>,
    ) -> Result<Vec<OrderItem>, Rejection> {
        let item = |(later, quantity): (u64, &WattHours)| {
            let interval = self.first.plus(later);
            let limit = match self.limit {
                Limit::Fixed(price) => price,
                Limit::Pool => pool_limit(self.point, interval, self.side, pool, park)
                    .ok_or(Rejection::UnknownPoint)?,
            };
            Ok(OrderItem {
                point: self.point,
                interval,
                side: self.side,
                quantity: *quantity,
                limit,
            })
        };
        (0..).zip(&self.quantities).map(item).collect()
    }

    /// Whether the same words gave an earlier action, whose orders are `placed`. What the trader
    /// did not type may have moved since: the next open interval, and the pool's price.
    pub fn repeats(&self, earlier: &Action, placed: &[OrderItem]) -> bool {
        let Some(start) = placed.first() else {
            return false;
        };

        let first = if self.has_time {
            self.first
        } else {
            start.interval
        };
        let typed = (0..).zip(&self.quantities).zip(placed);
        let items = Vec::from_iter(typed.map(|((later, quantity), old)| OrderItem {
            point: self.point,
            interval: first.plus(later),
            side: self.side,
            quantity: *quantity,
            limit: match self.limit {
                Limit::Fixed(price) => price,
                Limit::Pool => old.limit,
            },
        }));
        items.len() == self.quantities.len() && *earlier == placement(&items, self.execution)
    }
}

/// The intervals whose output an offer is compared with.
pub fn output_period(now: &CheckTime) -> Period {
    (
        now.next_open.minus(DeliveryInterval::PER_WEEK),
        now.next_open,
    )
}

/// Plans independent orders. Returns them with their plan.
///
/// # Errors
/// As [`OrderRequest::items`].
pub fn submit(
    request: &OrderRequest,
    pool: &dyn PoolForecast,
    trader: Trader<'_>,
    park: Park<'_>,
) -> Result<(Vec<OrderItem>, Plan), Rejection> {
    let items = request.items(pool, park)?;
    let mut plan = check(&items, &[], trader, park);
    let expected = pool_price_text(&items, pool)
        .unwrap_or_else(|| tr!("none, because the grid is cheaper at that time"));
    plan.show(tr!("Expected pool price"), expected);

    let shortfalls = items
        .iter()
        .filter_map(|item| shortfall_doubt(item, trader, park));
    plan.doubts
        .extend(shortfalls.rev().max_by_key(|doubt| doubt.kind));
    plan.doubts
        .extend(unconfirmed_doubt(request, &items, trader.unconfirmed, park));
    if request.limit == Limit::Pool {
        for item in &items {
            plan.check_price_basis(item.interval, DoubtKind::Missing, park);
        }
    }

    plan.actions.push(placement(&items, request.execution));
    Ok((items, plan))
}

/// Doubts an order beside one that seemed to fail, because it was probably meant to replace it.
/// An order without a time may mean any of them.
fn unconfirmed_doubt(
    request: &OrderRequest,
    items: &[OrderItem],
    failed: &[FailedOrder],
    park: Park<'_>,
) -> Option<Doubt> {
    let overlaps = |old: &OpenOrder| items.iter().any(|new| new.interval == old.interval);
    let is_meant = |FailedOrder { typed, .. }: &&FailedOrder| {
        (typed.point, typed.side) == (request.point, request.side)
            && (!request.has_time || overlaps(typed))
    };
    let meant = Vec::from_iter(failed.iter().filter(is_meant));
    let first = &meant.first()?.typed;

    let finding = tr!(
        "An earlier order of {0} at {1} for {2} ended in an error, but it counts, and this one \
         would be added to it.",
        shown::energy(first.quantity),
        shown::unit_price(first.limit),
        park.time(first.interval)
    );
    let open = meant.iter().filter(|order| order.is_open);
    let ids = Vec::from_iter(open.map(|order| order.typed.order.as_str()));
    let remedy = match (&ids[..], items) {
        ([], _) => tr!("It has traded; to see that, run: wattle trades"),
        ([id], [new]) if meant.len() == 1 && overlaps(first) => tr!(
            "To replace it, run: wattle order change {0} --quantity {1}Wh --limit {2}",
            id,
            new.quantity.0,
            shown::price(new.limit)
        ),
        _ => tr!("To replace it, first run: wattle cancel {}", ids.join(" ")),
    };
    Some(Doubt::mistake(
        DoubtCode::UnconfirmedOrder,
        format!("{finding} {remedy}"),
    ))
}

/// Doubts an offer that its point is unlikely to deliver. Last week's weather proves nothing, and a
/// battery can be told to discharge, so those are only notes.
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
    let rating = energy_per_interval(known.point.generation_w);
    let alike = recent.iter().filter(|it| is_same_time(it.interval, at));
    let measured = alike.map(|it| WattHours(-it.net_import().0)).max();
    let is_dark = measured.is_none_or(|surplus| surplus <= WattHours::ZERO)
        && Daylight::is_dark(at, trader.now.utc_offset_minutes);
    let most = measured.unwrap_or(rating);
    let supplies = Vec::from_iter(contracts.iter().filter_map(|it| it.at(at)));

    let open = trader.funds.iter().flat_map(|it| it.0);
    let beside = open.filter(|it| (it.point, it.interval, it.side) == (item.point, at, Side::Sell));
    let offered =
        WattHours(beside.fold(item.quantity.0, |sum, it| sum.saturating_add(it.quantity.0)));

    let (kind, cause) = if has_battery && measured.is_none_or(|it| it < offered) {
        let cause = tr!(
            "in the last week, this point did not deliver that much at that time, so its battery \
             must run under wattle agent run, or be set to discharge"
        );
        (DoubtKind::Note, cause)
    } else if is_dark {
        (DoubtKind::Mistake, tr!("the sun is down"))
    } else if uncontracted(most, item.point, &supplies) < offered.min(most) {
        let cause = tr!("a solar contract is served first, and may take this energy");
        (DoubtKind::Mistake, cause)
    } else if most < offered {
        let cause = tr!(
            "in the last week, this point's surplus at that time was at most {}",
            shown::energy(most.max(WattHours::ZERO))
        );
        (DoubtKind::mistake_if(rating < offered), cause)
    } else {
        return None;
    };
    let text = tr!(
        "{0}: {1}; you pay for what you do not deliver",
        park.time(at),
        cause
    );
    Some(Doubt::new(kind, DoubtCode::OfferAboveSurplus, text))
}

/// The expected pool price, or the point's own alternative at the grid if that is better.
pub fn pool_limit(
    point: PointId,
    at: DeliveryInterval,
    side: Side,
    pool: &dyn PoolForecast,
    park: Park<'_>,
) -> Option<Price> {
    let alternative = grid_alternative(point, at, side, park)?;
    let expected = pool.expected(at);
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
fn pool_price_text(items: &[OrderItem], pool: &dyn PoolForecast) -> Option<String> {
    let expected = |it: &OrderItem| pool.expected(it.interval);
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
    let source = source_text(expected.iter().map(|it| it.source))?;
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
    compare(&replaced, &items, &mut plan, park);
    plan.actions.push(Action::ChangeOrders(changes));
    plan
}

/// Shows how orders change, and doubts their limits unless those were confirmed when the orders
/// were placed.
fn compare(old: &[&OpenOrder], new: &[OrderItem], plan: &mut Plan, park: Park<'_>) {
    let Some((first_old, first_new)) = old.first().zip(new.first()) else {
        return;
    };

    let before: i128 = old.iter().map(|order| i128::from(order.quantity.0)).sum();
    let after: i128 = new.iter().map(|order| i128::from(order.quantity.0)).sum();
    let limits = [first_old.limit, first_new.limit].map(shown::unit_price);
    let quantities = [before, after].map(shown::kwh);
    for (label, [from, to]) in [
        (tr!("Quantity, kWh"), quantities),
        (tr!("Limit price"), limits),
    ] {
        if from != to {
            plan.show(label, format!("{from} → {to}"));
        }
    }

    let is_riskier = old.iter().zip(new).any(|(old, new)| match old.side {
        Side::Buy => new.limit > old.limit,
        Side::Sell => new.limit < old.limit,
    });
    let doubts = plan.limit_doubts(new.chunks(1), park);
    if is_riskier {
        plan.raise(doubts);
    } else {
        doubts.into_iter().for_each(|doubt| plan.note(doubt.text));
    }
}

/// Each open order that is changed, with its new values.
fn amended<'a>(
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
/// only buys has a negative limit.
pub fn submit_block(
    point: PointId,
    legs: &[Leg],
    limit: Money,
    trader: Trader<'_>,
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
    let available = trader.funds.map(|(_, available)| available);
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
            missing: Vec::new(),
        }),
        _ => None,
    };
    explain_funds(&mut plan, collateral, trader, park);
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
    let mut plan = Plan {
        obstacle: refused.map(refusal),
        ..Plan::default()
    };
    let needed = collateral(items, park).map(|(_, total)| Money(total.0.saturating_sub(released)));
    explain_funds(&mut plan, needed, trader, park);
    plan
}

/// Explains a lack of funds with the figures of the trader's account.
fn explain_funds(plan: &mut Plan, needed: Option<Money>, trader: Trader<'_>, park: Park<'_>) {
    if let Some(obstacle) = &mut plan.obstacle
        && obstacle.rule == Some(Rejection::InsufficientCollateral)
        && let Some(needed) = needed
        && let Some(account) = (trader.account)()
    {
        obstacle.what = tr!(
            "this order requires collateral of {0}. {1}",
            shown::amount(needed),
            account.funds_calculation()
        );
        let remedy = account.funds_remedy(needed);
        let billing = park.registry.billing.as_ref();
        let overdue = billing.and_then(|it| it.overdue_approval);
        obstacle.remedy = Some(match overdue.filter(|_| account.not_billed > 0) {
            Some(month) => tr!(
                "unbilled charges of {0} use up your credit, because the park office has not \
                 approved {1}. Ask it to approve that month, and pay the bill. Or {2}",
                shown::money(account.not_billed),
                month,
                remedy
            ),
            None => remedy,
        });
    }
}

fn refusal(OrderRefusal { rule, told }: OrderRefusal) -> Refusal {
    match told {
        Some((what, remedy)) => Refusal {
            what,
            remedy: Some(remedy),
            rule: Some(rule),
            missing: Vec::new(),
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
