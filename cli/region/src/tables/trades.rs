//! `trades`: each leg of each trade.

use wattle_formats::derived::{BundleState, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::event::{OrderId, OrderItem};
use wattle_formats::export::IndexedEntry;
use wattle_formats::registration::ParticipantId;
use wattle_market::joint::Leg;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};

use super::{
    Cell, Column, Reader, Row, Table, cny, code, energy, integer, kwh, label, number, price, text,
    unit_price, utc, words,
};

const COLUMNS: [Column; 16] = [
    integer("entry"),
    utc("recorded_utc"),
    integer("interval"),
    label("start_local"),
    utc("start_utc"),
    integer("participant"),
    text("participant_name"),
    integer("point"),
    label("side"),
    label("market"),
    label("role"),
    kwh("quantity_kwh"),
    price("price_cny_per_kwh"),
    cny("amount_cny"),
    label("order"),
    integer("leg"),
];

pub(super) const TABLE: Table = Table {
    name: "trades",
    columns: &COLUMNS,
    rows,
};

/// One leg of a trade, and the market in which it was matched.
struct TradeRow<'a> {
    participant: Option<ParticipantId>,
    order: &'a OrderId,
    point: PointId,
    leg: Leg,
    price: Price,
    market: &'static str,
    role: Cell,
    /// The leg's index in its block order.
    place: Cell,
}

fn rows(reader: &Reader, entry: &IndexedEntry) -> Vec<Row> {
    let Entry::Derived {
        participant, fact, ..
    } = &entry.entry
    else {
        return Vec::new();
    };
    let simple = |order, item: &OrderItem, filled: WattHours, price, market, role| {
        let traded = TradeRow {
            participant: *participant,
            order,
            point: item.point,
            leg: Leg {
                interval: item.interval,
                side: item.side,
                quantity: filled,
            },
            price,
            market,
            role,
            place: None,
        };
        if filled.0 > 0 {
            vec![row(reader, entry, traded)]
        } else {
            Vec::new()
        }
    };
    match fact {
        Fact::OrderClosed {
            order,
            item,
            filled,
            price: Some(price),
        } => simple(order, item, *filled, *price, "auction", None),
        Fact::OrderMatched {
            order,
            item,
            filled,
            price,
            role,
        } => simple(order, item, *filled, *price, "continuous", code(role)),
        Fact::JointFilled {
            order,
            item,
            filled,
            price,
        } => simple(order, item, *filled, *price, "joint", None),
        Fact::BundleClosed {
            bundle,
            point,
            legs,
            prices,
            state: BundleState::Accepted,
            ..
        } => {
            let legs = legs.iter().zip(prices).enumerate();
            let row = |(place, (leg, price)): (usize, (&Leg, &Price))| {
                let traded = TradeRow {
                    participant: *participant,
                    order: bundle,
                    point: *point,
                    leg: *leg,
                    price: *price,
                    market: "bundle",
                    role: None,
                    place: number(place),
                };
                row(reader, entry, traded)
            };
            legs.map(row).collect()
        }
        _ => Vec::new(),
    }
}

fn row(reader: &Reader, entry: &IndexedEntry, traded: TradeRow<'_>) -> Row {
    let leg = traded.leg;
    let amount = leg.quantity.cost(traded.price);
    // A seller receives.
    let signed = amount.and_then(|amount| match leg.side {
        Side::Sell => Some(amount),
        Side::Buy => amount.checked_neg(),
    });
    let mut row = vec![number(entry.index), reader.batch_time()];
    row.extend(reader.interval(leg.interval));
    row.extend(reader.participant(traded.participant));
    row.extend([
        number(traded.point.0),
        code(leg.side),
        words(traded.market),
        traded.role,
        energy(leg.quantity),
        unit_price(traded.price),
        signed.and_then(|amount| number(amount.0)),
        words(traded.order.to_string()),
        traded.place,
    ]);
    row
}
