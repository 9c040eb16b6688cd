//! `orders`: the order requests of tenants and their delegates, with their outcomes.

use wattle_formats::event::{Action, OrderChange, OrderId, OrderItem, OrderWithMinimum};
use wattle_formats::export::IndexedEntry;
use wattle_market::joint::Leg;
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};

use super::{
    Cell, Column, Reader, Row, Table, cny, code, energy, integer, kwh, label, money, number, price,
    text, unit_price, utc, words,
};

const COLUMNS: [Column; 17] = [
    integer("entry"),
    integer("item"),
    utc("recorded_utc"),
    label("action"),
    label("order"),
    integer("interval"),
    label("start_local"),
    utc("start_utc"),
    integer("participant"),
    text("participant_name"),
    integer("point"),
    label("side"),
    kwh("quantity_kwh"),
    price("limit_cny_per_kwh"),
    kwh("minimum_kwh"),
    cny("bundle_limit_cny"),
    label("outcome"),
];

pub(super) const TABLE: Table = Table {
    name: "orders",
    columns: &COLUMNS,
    rows,
};

/// One item of an action that places, changes or cancels orders.
#[derive(Default)]
struct OrderRow {
    item: usize,
    /// The index of the item's outcome. All legs of a block order share one.
    judged: usize,
    action: &'static str,
    order: Option<OrderId>,
    /// Interval, side and quantity.
    leg: Option<Leg>,
    point: Option<PointId>,
    quantity: Cell,
    limit: Cell,
    minimum: Cell,
    bundle_limit: Option<Money>,
}

impl OrderRow {
    fn new(item: usize, action: &'static str) -> OrderRow {
        OrderRow {
            item,
            judged: item,
            action,
            ..OrderRow::default()
        }
    }

    fn order(
        number: usize,
        action: &'static str,
        order: &OrderItem,
        minimum: WattHours,
    ) -> OrderRow {
        OrderRow {
            leg: Some(Leg {
                interval: order.interval,
                side: order.side,
                quantity: order.quantity,
            }),
            point: Some(order.point),
            quantity: energy(order.quantity),
            limit: unit_price(order.limit),
            minimum: Some(minimum).filter(|it| it.0 != 0).and_then(energy),
            ..OrderRow::new(number, action)
        }
    }
}

fn rows(reader: &Reader, entry: &IndexedEntry) -> Vec<Row> {
    let Some(event) = reader.event() else {
        return Vec::new();
    };
    let body = event.body();
    let id = |item: usize| {
        let item = u16::try_from(item).ok()?;
        Some(OrderId {
            key: body.author,
            sequence: body.sequence,
            item,
        })
    };
    let asked = order_rows(&body.action, id);
    asked
        .into_iter()
        .map(|one| row(reader, entry, one))
        .collect()
}

fn order_rows(action: &Action, id: impl Fn(usize) -> Option<OrderId>) -> Vec<OrderRow> {
    let with_minimum = |name: &'static str, list: &[OrderWithMinimum]| -> Vec<OrderRow> {
        let items = list.iter().enumerate();
        let one = |(item, order): (usize, &OrderWithMinimum)| OrderRow {
            order: id(item),
            ..OrderRow::order(item, name, &order.order, order.minimum)
        };
        items.map(one).collect()
    };
    match action {
        Action::PlaceOrders(list) => {
            let items = list.iter().enumerate();
            let one = |(item, order): (usize, &OrderItem)| OrderRow {
                order: id(item),
                ..OrderRow::order(item, "place", order, WattHours::ZERO)
            };
            items.map(one).collect()
        }
        Action::PlaceOrdersWith(list) => with_minimum("place", list),
        Action::PlaceImmediate(list) => with_minimum("immediate", list),
        Action::ChangeOrders(list) => {
            let items = list.iter().enumerate();
            let one = |(item, change): (usize, &OrderChange)| OrderRow {
                order: Some(change.order),
                quantity: energy(change.quantity),
                limit: unit_price(change.limit),
                ..OrderRow::new(item, "change")
            };
            items.map(one).collect()
        }
        Action::CancelOrders(list) => {
            let items = list.iter().enumerate();
            let one = |(item, order): (usize, &OrderId)| OrderRow {
                order: Some(*order),
                ..OrderRow::new(item, "cancel")
            };
            items.map(one).collect()
        }
        Action::CancelAll { point, .. } => vec![OrderRow {
            point: *point,
            ..OrderRow::new(0, "cancel_all")
        }],
        Action::PlaceBundle { point, legs, limit } => {
            let legs = legs.iter().enumerate();
            let one = |(item, leg): (usize, &Leg)| OrderRow {
                judged: 0,
                order: id(0),
                leg: Some(*leg),
                point: Some(*point),
                quantity: energy(leg.quantity),
                bundle_limit: Some(*limit),
                ..OrderRow::new(item, "bundle")
            };
            legs.map(one).collect()
        }
        Action::CancelBundle { bundle } => vec![OrderRow {
            order: Some(*bundle),
            ..OrderRow::new(0, "cancel_bundle")
        }],
        _ => Vec::new(),
    }
}

fn row(reader: &Reader, entry: &IndexedEntry, asked: OrderRow) -> Row {
    let interval = asked.leg.map(|leg| reader.interval(leg.interval));
    let mut row = vec![
        number(entry.index),
        number(asked.item),
        reader.batch_time(),
        words(asked.action),
        asked.order.and_then(|order| words(order.to_string())),
    ];
    row.extend(interval.unwrap_or_default());
    row.extend(reader.participant(reader.author()));
    row.extend([
        asked.point.and_then(|point| number(point.0)),
        asked.leg.and_then(|leg| code(leg.side)),
        asked.quantity,
        asked.limit,
        asked.minimum,
        asked.bundle_limit.and_then(money),
        reader.outcome(asked.judged),
    ]);
    row
}
