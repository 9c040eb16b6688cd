//! New orders, and changes and cancellations of open ones.

use tr::tr;
use wattle_checks::advice::Warning;
use wattle_checks::order::{self, Now, Refused};
use wattle_checks::price::{dearest_grid_price, expected_pool_price, grid_price, worst_case};
use wattle_client::api::OpenOrder;
use wattle_formats::event::{Action, OrderChange, OrderId, OrderItem, OrderWithMinimum};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::joint::Leg;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};
use wattle_words::shown;

use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::Park;

/// Who orders, as far as that is known.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct Trader<'a> {
    /// Park time.
    pub now: &'a Now,
    /// The account.
    pub participant: Option<ParticipantId>,
    /// Its open orders, and the funds that the ledger has available for more.
    pub funds: Option<(&'a [OpenOrder], Money)>,
}

impl<'a> Trader<'a> {
    /// A trader whose funds are left for the ledger to check.
    pub fn new(now: &'a Now, participant: Option<ParticipantId>) -> Self {
        Trader {
            now,
            participant,
            funds: None,
        }
    }
}

/// How orders may be filled. The default accepts any part, at any time until gate closure.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct Execution {
    /// The smallest fill.
    pub minimum: Option<WattHours>,
    /// Whether only a complete fill is acceptable.
    pub is_all_or_nothing: bool,
    /// Whether what cannot trade at once is cancelled.
    pub is_immediate: bool,
}

/// Plans independent orders.
pub fn place(
    items: &[OrderItem],
    execution: Execution,
    trader: Trader<'_>,
    park: Park<'_>,
) -> Plan {
    let mut plan = review(items, &[], trader, park);
    if let Some(text) = pool_price_text(items, park) {
        plan.show(tr!("Expected pool price"), text);
    }
    plan.actions.push(placement(items, execution));
    plan
}

/// The limit at which an order is expected to do no worse than the pool: the pool price, or the
/// grid's price in an interval in which the pool cannot trade.
pub fn suggested_limit(
    point: PointId,
    at: DeliveryInterval,
    side: Side,
    park: Park<'_>,
) -> Option<Price> {
    let prices = (park.registry, park.genesis);
    expected_pool_price(point, at, prices).or_else(|| {
        let terms = park.registry.price_schedule(park.genesis).terms(at);
        Some(match side {
            Side::Buy => Price((grid_price(point, at, prices)?.0 - terms.wheeling.0).max(0)),
            Side::Sell => terms.feed_in,
        })
    })
}

/// The range of the pool prices that are expected in the orders' intervals.
fn pool_price_text(items: &[OrderItem], park: Park<'_>) -> Option<String> {
    let expected =
        |it: &OrderItem| expected_pool_price(it.point, it.interval, (park.registry, park.genesis));
    let prices = || items.iter().filter_map(expected);
    let (lowest, highest) = prices().min().zip(prices().max())?;
    Some(match lowest == highest {
        true => shown::unit_price(lowest),
        false => tr!(
            "{0} to {1}",
            shown::price(lowest),
            shown::unit_price(highest)
        ),
    })
}

/// Uses the plain action unless an execution condition requires another.
pub fn placement(items: &[OrderItem], execution: Execution) -> Action {
    let with_minimum = |order: &OrderItem| OrderWithMinimum {
        order: *order,
        minimum: match execution.is_all_or_nothing {
            true => order.quantity,
            false => execution.minimum.unwrap_or(WattHours::ZERO),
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
pub fn change(changes: Vec<OrderChange>, trader: Trader<'_>, park: Park<'_>) -> Plan {
    let (mut items, mut replaced, mut is_riskier) = (Vec::new(), Vec::new(), false);
    for change in &changes {
        let mut open = trader.funds.iter().flat_map(|(open, _)| *open);
        if let Some(old) = open.find(|it| it.order == change.order.to_string()) {
            items.push(OrderItem {
                quantity: change.quantity,
                limit: change.limit,
                ..item(old)
            });
            replaced.push(old);
            is_riskier |= match old.side {
                Side::Buy => change.limit > old.limit,
                Side::Sell => change.limit < old.limit,
            };
        }
    }
    let mut plan = if items.is_empty() {
        Plan::default()
    } else {
        review(&items, &replaced, trader, park)
    };
    if !is_riskier {
        // The limit was confirmed when the order was placed.
        plan.notes
            .extend(plan.doubts.drain(..).map(|doubt| doubt.text));
    }
    plan.actions.push(Action::ChangeOrders(changes));
    plan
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
pub fn block(point: PointId, legs: &[Leg], limit: Money, park: Park<'_>) -> Result<Plan, Refusal> {
    let mut plan = Plan {
        actions: vec![block_placement(point, legs, limit)],
        ..Plan::default()
    };
    let volume = legs
        .iter()
        .map(|leg| leg.quantity.0)
        .fold(0, i64::saturating_add);
    if volume <= 0 {
        return Ok(plan);
    }
    let mut average = Price(limit.0 / volume);
    if legs.iter().all(|leg| leg.side == Side::Buy) {
        if limit > Money::ZERO {
            return Err(Refusal::new(
                tr!(
                    "this order only buys, but its limit requires that you receive {}",
                    shown::amount(limit)
                ),
                tr!("enter the most that you will pay as a negative amount: --limit -10"),
            ));
        }
        average = Price(average.0.saturating_neg());
        let grid =
            |leg: &Leg| dearest_grid_price(point, leg.interval, (park.registry, park.genesis));
        let text = order::too_dear(average, legs.iter().filter_map(grid).max());
        plan.doubts
            .extend(text.map(|text| Doubt::probable(DoubtCode::BidTooHigh, text)));
    }
    let item = |leg: &Leg| OrderItem {
        point,
        interval: leg.interval,
        side: leg.side,
        quantity: leg.quantity,
        limit: average,
    };
    add_warning(
        [&legs.iter().map(item).collect::<Vec<_>>()[..]],
        park,
        &mut plan,
    );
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

fn review(
    items: &[OrderItem],
    replaced: &[&OpenOrder],
    trader: Trader<'_>,
    park: Park<'_>,
) -> Plan {
    let prices @ (registry, genesis) = (park.registry, park.genesis);
    let fits = |(open, available): (&[OpenOrder], Money)| {
        let others: Vec<_> = open
            .iter()
            .filter(|it| !replaced.contains(it))
            .cloned()
            .collect();
        let held = |it: &&OpenOrder| {
            it.reserved
                .or_else(|| worst_case(&item(it), registry, genesis))
        };
        // A tenant in arrears can still reduce an order.
        let free = replaced
            .iter()
            .filter_map(held)
            .fold(available.0.max(0), |sum, it| sum.saturating_add(it.0));
        order::fits(items, &others, Money(free), prices)
    };
    let possible = order::possible(items, trader.participant, (registry, trader.now));
    let refused = possible
        .and_then(|()| trader.funds.map_or(Ok(()), fits))
        .err();
    let mut plan = Plan {
        obstacle: refused.map(refusal),
        ..Plan::default()
    };
    let mut bids = items.iter().filter(|it| it.side == Side::Buy);
    let text = bids.find_map(|it| {
        order::too_dear(it.limit, dearest_grid_price(it.point, it.interval, prices))
    });
    plan.doubts
        .extend(text.map(|text| Doubt::probable(DoubtCode::BidTooHigh, text)));
    add_warning(items.chunks(1), park, &mut plan);
    plan
}

/// Adds the most serious price warning. A low offer stops no script, because it is a valid way to
/// accept the clearing price.
fn add_warning<'a>(
    orders: impl IntoIterator<Item = &'a [OrderItem]>,
    park: Park<'_>,
    plan: &mut Plan,
) {
    let check = |legs: &[OrderItem]| {
        Some((
            Warning::of(legs, park.registry, park.genesis)?,
            legs[0].interval,
        ))
    };
    let all: Vec<_> = orders.into_iter().filter_map(check).collect();
    let typo = all.iter().find(|(warning, _)| warning.is_likely_typo());
    let Some((warning, at)) = typo.or(all.first()) else {
        return;
    };
    let text = tr!("{0}: {1}", park.time(*at), warning.text());
    match typo {
        Some(_) => plan
            .doubts
            .push(Doubt::question(DoubtCode::OfferTooLow, text)),
        None => plan.notes.push(text),
    }
    if all.len() > 1 {
        plan.notes.push(tr!(
            "Other intervals with a price warning: {}",
            all.len() - 1
        ));
    }
}

fn refusal(Refused { rule, told }: Refused) -> Refusal {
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
