//! Checks orders before they are signed, for rejections by the ledger and for likely typing errors.
//! A signed mistake stays in the log permanently.

use tr::tr;
use wattle_client::api::{OpenOrder, RegisteredPoint, Registry};
use wattle_formats::event::OrderItem;
use wattle_formats::genesis::Genesis;
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::exposure::energy_per_interval;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::limits::ENERGY_MAX_WH;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};
use wattle_words::{moment, shown};

use crate::checks::price::worst_case;

/// A limit above this multiple of the grid price was probably entered in the wrong unit.
const GRID_PRICE_MULTIPLE_MAX: i64 = 3;

/// The time at which an order is checked.
#[derive(Debug, Clone, Copy)]
pub struct CheckTime {
    /// The park's first interval.
    pub first: DeliveryInterval,
    /// Park time.
    pub time: Timestamp,
    /// The next interval that takes orders.
    pub next_open: DeliveryInterval,
    /// The park's clock, in minutes ahead of UTC.
    pub utc_offset_minutes: i16,
}

/// A refusal that a node would record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OrderRefusal {
    /// The rule.
    pub rule: Rejection,
    /// The cause and the remedy, if they are more specific than the rule's own message.
    pub told: Option<(String, String)>,
}

impl From<Rejection> for OrderRefusal {
    fn from(rule: Rejection) -> OrderRefusal {
        OrderRefusal { rule, told: None }
    }
}

fn refused(rule: Rejection, what: String, next: String) -> OrderRefusal {
    let told = Some((what, next));
    OrderRefusal { rule, told }
}

/// Splits energy evenly. The earliest intervals take the remainder, so that the total is exact.
///
/// # Errors
/// What is wrong and what to do, if an interval would get nothing.
pub fn split(total: WattHours, count: i64) -> Result<Vec<WattHours>, (String, String)> {
    if total.0 < count {
        return Err((
            tr!("{0} Wh cannot be split over {1} intervals", total.0, count),
            tr!("order at least 1 Wh per interval"),
        ));
    }
    let part = |index| WattHours(total.0 / count + i64::from(index < total.0 % count));
    Ok((0..count).map(part).collect())
}

/// Checks each order against the registry and the clock.
///
/// # Errors
/// The first refusal.
pub fn validate(
    items: &[OrderItem],
    whose: Option<ParticipantId>,
    (registry, now): (&Registry, &CheckTime),
) -> Result<(), OrderRefusal> {
    for item in items {
        check_quantity(item.quantity)?;
        let point = own_point(item.point, whose, registry)?;
        check_limit(item.limit, registry)?;
        check_time(item.interval, now)?;
        check_rating(item, point, registry)?;
    }
    Ok(())
}

/// Looks up a point, and checks that it belongs to `whose` if that is given.
fn own_point(
    id: PointId,
    whose: Option<ParticipantId>,
    registry: &Registry,
) -> Result<&RegisteredPoint, OrderRefusal> {
    let is_own = |known: &&RegisteredPoint| whose.is_none_or(|it| known.point.participant == it);
    let found = registry.points.iter().find(|known| known.point.id == id);
    if let Some(point) = found.filter(is_own) {
        return Ok(point);
    }
    let own = registry.points.iter().filter(is_own);
    let own: Vec<String> = own.map(|known| known.point.id.0.to_string()).collect();
    let next = if own.is_empty() {
        tr!("ask the park's registrar to register a metering point for you")
    } else {
        tr!("use one of your points: {}", own.join(", "))
    };
    Err(match registry.holder(id) {
        Some(_) => refused(
            Rejection::NotYourPoint,
            tr!("point {} belongs to another participant", id.0),
            next,
        ),
        None => refused(
            Rejection::UnknownPoint,
            tr!("point {} does not exist", id.0),
            next,
        ),
    })
}

fn check_quantity(quantity: WattHours) -> Result<(), OrderRefusal> {
    match quantity.0 {
        ..=0 => Err(Rejection::QuantityZero.into()),
        1..=ENERGY_MAX_WH => Ok(()),
        _ => Err(Rejection::QuantityTooLarge.into()),
    }
}

fn check_limit(limit: Price, registry: &Registry) -> Result<(), OrderRefusal> {
    if limit < Price::ZERO {
        return Err(refused(
            Rejection::PriceOutOfBounds,
            tr!(
                "the limit price of {} is negative",
                shown::unit_price(limit)
            ),
            tr!("enter a positive price in CNY/kWh for both buying and selling, such as 0.55"),
        ));
    }
    // While a change of the bounds is scheduled, only a price outside both ranges is certain to be
    // rejected.
    let known = [registry.bounds, registry.bounds_later];
    let mut known = known.into_iter().flatten().peekable();
    let Some(first) = known.peek().copied() else {
        return Ok(());
    };
    if known.any(|bounds| (bounds.floor..=bounds.cap).contains(&limit)) {
        return Ok(());
    }
    Err(refused(
        Rejection::OutsidePriceBounds,
        tr!(
            "the limit price must be between {0} and {1}",
            shown::unit_price(first.floor),
            shown::unit_price(first.cap)
        ),
        tr!("enter a price in that range"),
    ))
}

/// Checks that the orders, together with the open ones, are within the points' ratings, and that
/// the available funds cover their collateral.
///
/// # Errors
/// The first refusal.
pub fn fits(
    items: &[OrderItem],
    open: &[OpenOrder],
    free: Money,
    (registry, genesis): (&Registry, &Genesis),
) -> Result<(), OrderRefusal> {
    // Report a self-trade only if every order has one. Otherwise the ledger decides for each order.
    let met = |item: &OrderItem| open.iter().find(|other| crosses(item, other));
    let all_met: Option<Vec<&OpenOrder>> = items.iter().map(met).collect();
    if let Some(other) = all_met.unwrap_or_default().first() {
        return Err(refused(
            Rejection::CrossesOwnOrder,
            tr!(
                "this order would trade against your own order at {}",
                shown::unit_price(other.limit)
            ),
            tr!("cancel that order first. To find it, run: wattle orders"),
        ));
    }
    let mut needed = Money::ZERO;
    for item in items {
        let is_beside = |order: &&OpenOrder| {
            (order.point, order.interval, order.side) == (item.point, item.interval, item.side)
        };
        let beside: i64 = open
            .iter()
            .filter(is_beside)
            .map(|order| order.quantity.0)
            .sum();
        let mut points = registry.points.iter();
        let point = points.find(|known| known.point.id == item.point);
        let most = point.map(|point| energy_per_interval(rated_watts(item, point, registry)));
        if let Some(most) = most.filter(|most| beside + item.quantity.0 > most.0) {
            return Err(refused(
                Rejection::ExceedsCapacity,
                tr!(
                    "point {0} already has orders for {1} in this interval, and its limit is {2}",
                    item.point.0,
                    shown::energy(WattHours(beside)),
                    shown::energy(most)
                ),
                tr!("reduce the quantity, or cancel an order shown by: wattle orders"),
            ));
        }
        let worst = worst_case(item, registry, genesis);
        needed = worst
            .and_then(|worst| needed.checked_add(worst))
            .ok_or(Rejection::InsufficientCollateral)?;
    }
    if needed > free {
        return Err(refused(
            Rejection::InsufficientCollateral,
            tr!(
                "this order requires collateral of {0}, but only {1} is available",
                shown::amount(needed),
                shown::amount(free)
            ),
            tr!("reduce the quantity, or top up your account"),
        ));
    }
    Ok(())
}

/// Whether an order and an open one of the same participant would trade with each other.
fn crosses(item: &OrderItem, other: &OpenOrder) -> bool {
    let (buy, sell) = match item.side {
        Side::Buy => (item.limit, other.limit),
        Side::Sell => (other.limit, item.limit),
    };
    item.interval == other.interval && item.side != other.side && buy >= sell
}

/// The point's rating for the order's side, in watts.
fn rated_watts(item: &OrderItem, point: &RegisteredPoint, registry: &Registry) -> u32 {
    match item.side {
        Side::Sell => point.point.generation_w,
        Side::Buy => registry.lease(&point.point, item.interval).connection_w,
    }
}

fn check_time(interval: DeliveryInterval, time: &CheckTime) -> Result<(), OrderRefusal> {
    if interval < time.first {
        return Err(Rejection::BeforeFirstInterval.into());
    }
    let text = |interval| moment::plain_text(interval, time.utc_offset_minutes);
    let closed = interval.gate_closure();
    if closed <= time.time {
        let at = moment::minute_text(closed, time.utc_offset_minutes);
        return Err(refused(
            Rejection::GateClosed,
            tr!("orders for {0} closed at {1}", text(interval), at),
            tr!("choose {} or a later interval", text(time.next_open)),
        ));
    }
    let last = DeliveryInterval::containing(time.time).plus(ORDER_HORIZON_INTERVALS);
    if interval > last {
        let now = moment::minute_text(time.time, time.utc_offset_minutes);
        return Err(refused(
            Rejection::TooFarAhead,
            tr!(
                "orders for {0} are not open yet (park time is {1})",
                text(interval),
                now
            ),
            tr!("choose {} or an earlier interval", text(last)),
        ));
    }
    Ok(())
}

fn check_rating(
    item: &OrderItem,
    point: &RegisteredPoint,
    registry: &Registry,
) -> Result<(), OrderRefusal> {
    let most = energy_per_interval(rated_watts(item, point, registry));
    if item.quantity <= most {
        return Ok(());
    }
    let id = item.point.0;
    let most_text = shown::energy(most);
    let what = match item.side {
        Side::Sell if most == WattHours::ZERO => {
            tr!(
                "point {} cannot sell because it has no registered generation or battery",
                id
            )
        }
        Side::Sell => tr!(
            "point {0} can sell at most {1} per 15-minute interval",
            id,
            most_text
        ),
        Side::Buy => tr!(
            "point {0} can buy at most {1} per 15-minute interval",
            id,
            most_text
        ),
    };
    let next = match most {
        WattHours::ZERO => tr!("choose another point, or place a buy order"),
        _ => tr!("reduce the quantity"),
    };
    Err(refused(Rejection::ExceedsCapacity, what, next))
}

/// A warning if a limit is far above the grid price.
pub fn high_limit_warning(limit: Price, grid: Option<Price>) -> Option<String> {
    let grid = grid.filter(|grid| grid.0 > 0 && limit.0 / GRID_PRICE_MULTIPLE_MAX > grid.0)?;
    let times = limit.0 / grid.0;
    Some(tr!(
        "{0} is {1} times the grid price of {2}",
        shown::unit_price(limit),
        times,
        shown::unit_price(grid)
    ))
}
