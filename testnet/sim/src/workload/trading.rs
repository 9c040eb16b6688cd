//! Orders, block orders and pool settings, and the registrar's market controls.

use super::context::{Context, Generator};
use wattle_formats::event::{
    Action, OrderChange, OrderId, OrderItem, OrderWithMinimum, ScheduleEntry,
};
use wattle_formats::registration::{AffiliateGroupId, MarketMode};
use wattle_market::interval::DeliveryInterval;
use wattle_market::joint::Leg;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};

pub(super) const TENANT: &[Generator] = &[
    (12, |cx| Some(Action::PlaceOrders(orders(cx)))),
    (3, |cx| Some(Action::PlaceOrdersWith(with_minimums(cx)))),
    // Rejected where the market is not continuous.
    (4, |cx| Some(Action::PlaceImmediate(with_minimums(cx)))),
    (4, |cx| Some(Action::CancelOrders(vec![open_order(cx)?]))),
    (4, change_order),
    (1, cancel_all),
    (4, place_bundle),
    (4, cancel_bundle),
    (3, standing_instruction),
    (1, schedule),
];

pub(super) const REGISTRAR: &[Generator] = &[
    (1, halt),
    (8, resume),
    (1, price_bounds),
    (1, affiliates),
    (1, market_mode),
];

fn point(cx: &Context) -> PointId {
    PointId(cx.participant.0)
}

fn side(cx: &mut Context) -> Side {
    // The first participant starts without generation.
    if cx.participant.0 == 1 || cx.stream.chance(300) {
        Side::Buy
    } else {
        Side::Sell
    }
}

fn limit(cx: &mut Context) -> Price {
    cx.price(380_000, 720_000)
}

/// Noon of the next day-ahead auction's delivery day, where block orders and plain orders meet.
fn day_ahead(cx: &Context) -> Option<DeliveryInterval> {
    Some(cx.state.joint.course()?.next.plus(48))
}

fn orders(cx: &mut Context) -> Vec<OrderItem> {
    let today = cx.now.max(cx.state.registry.first_interval());
    let first = day_ahead(cx)
        .filter(|_| cx.stream.chance(200))
        .unwrap_or(today);
    let items = (0..cx.stream.between(1, 6)).map(|_| OrderItem {
        point: point(cx),
        interval: first.plus(cx.stream.below(5)),
        side: side(cx),
        quantity: cx.energy(0, 20_000),
        limit: limit(cx),
    });
    items.collect()
}

fn with_minimums(cx: &mut Context) -> Vec<OrderWithMinimum> {
    let items = orders(cx).into_iter().map(|order| {
        let all = order.quantity.0;
        let minimum = WattHours(*cx.stream.pick(&[0, 0, all / 2, all]));
        OrderWithMinimum { order, minimum }
    });
    items.collect()
}

fn open_order(cx: &mut Context) -> Option<OrderId> {
    let (id, _) = cx.choose(cx.state.orders.of_participant(cx.participant))?;
    Some(*id)
}

fn change_order(cx: &mut Context) -> Option<Action> {
    Some(Action::ChangeOrders(vec![OrderChange {
        order: open_order(cx)?,
        quantity: cx.energy(1, 20_000),
        limit: limit(cx),
    }]))
}

fn cancel_all(cx: &mut Context) -> Option<Action> {
    let (_, order) = cx.choose(cx.state.orders.of_participant(cx.participant))?;
    Some(Action::CancelAll {
        point: cx.stream.chance(500).then_some(order.item.point),
        interval: cx.stream.chance(500).then_some(order.item.interval),
    })
}

fn place_bundle(cx: &mut Context) -> Option<Action> {
    let first = day_ahead(cx)?.plus(cx.stream.below(3));
    let side = side(cx);
    let quantity = cx.energy(1, 5_000);
    let count = cx.stream.between(1, 3);
    let leg = |offset| Leg {
        interval: first.plus(offset),
        side,
        quantity,
    };
    let value = quantity.0 * count as i64 * limit(cx).0;
    Some(Action::PlaceBundle {
        point: point(cx),
        legs: (0..count).map(leg).collect(),
        limit: Money(if side == Side::Sell { value } else { -value }),
    })
}

fn cancel_bundle(cx: &mut Context) -> Option<Action> {
    let bundles = cx.state.joint.bundles().iter();
    let owner = cx.participant;
    let (&(_, bundle), _) = cx.choose(bundles.filter(|(_, open)| open.participant == owner))?;
    Some(Action::CancelBundle { bundle })
}

fn standing_instruction(cx: &mut Context) -> Option<Action> {
    Some(Action::SetStandingInstruction {
        point: point(cx),
        enrolled: cx.stream.chance(800),
        ask_limit: cx.price(420_000, 500_000),
        bid_limit: cx.stream.chance(500).then_some(Price(650_000)),
    })
}

fn schedule(cx: &mut Context) -> Option<Action> {
    let entry = ScheduleEntry {
        weekdays: cx.stream.between(1, 127) as u8,
        from_quarter: cx.stream.below(48) as u8,
        until_quarter: cx.stream.between(48, 96) as u8,
        enrolled: cx.stream.chance(800),
        ask_limit: cx.price(420_000, 500_000),
        bid_limit: None,
    };
    Some(Action::SetSchedule {
        point: point(cx),
        entries: vec![entry],
    })
}

fn halt(cx: &mut Context) -> Option<Action> {
    let from = cx.upcoming_interval();
    let until = cx.stream.chance(400).then_some(from.plus(4));
    Some(Action::HaltMarket { from, until })
}

fn resume(cx: &mut Context) -> Option<Action> {
    let from = cx.upcoming_interval();
    let is_halted = cx.state.trading.halts.is_halted(from);
    is_halted.then_some(Action::ResumeMarket { from })
}

fn price_bounds(cx: &mut Context) -> Option<Action> {
    Some(Action::SetPriceBounds {
        from: cx.upcoming_interval(),
        floor: cx.price(0, 420_000),
        cap: cx.price(680_000, 1_200_000),
    })
}

fn affiliates(cx: &mut Context) -> Option<Action> {
    let mut members = vec![cx.participant, cx.other_participant()];
    members.sort();
    Some(Action::SetAffiliates {
        group: AffiliateGroupId(1),
        members,
    })
}

fn market_mode(cx: &mut Context) -> Option<Action> {
    let from = cx.upcoming_interval().plus(2);
    let mode = match cx.state.trading.modes.at(from) {
        MarketMode::CallAuction => MarketMode::Continuous,
        MarketMode::Continuous => MarketMode::CallAuction,
    };
    Some(Action::SetMarketMode { from, mode })
}
