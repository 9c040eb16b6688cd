//! The tables of trades and orders that several commands print.

use tr::tr;
use wattle_client::api::{JointPart, OpenOrder, Trade};
use wattle_formats::derived::TradeRole;
use wattle_formats::keys::PublicKey;
use wattle_market::order::Side;
use wattle_words::moment::plain_text;
use wattle_words::shown;
use wattle_words::table::Table;

use crate::shared::arguments::order_name::short;
use crate::shared::client::park::Park;

/// The translated name of a side.
pub(crate) fn side_text(side: Side) -> String {
    match side {
        Side::Buy => tr!("buy"),
        Side::Sell => tr!("sell"),
    }
}

/// One row for each leg.
pub(crate) fn table(park: &Park<'_>, trades: &[Trade]) -> Table {
    let mut table = Table::new(&[
        &tr!("interval"),
        &tr!(">point"),
        &tr!("side"),
        &tr!(">kWh"),
        &tr!(">ordered"),
        &tr!(">price"),
        &tr!(">CNY"),
        &tr!("via"),
    ]);
    for trade in trades {
        table.row(vec![
            park.interval_text(trade.interval),
            trade.point.0.to_string(),
            side_text(trade.side),
            shown::kwh(trade.filled.0.into()),
            shown::kwh(trade.ordered.0.into()),
            if trade.filled.0 == 0 {
                "-".to_owned()
            } else {
                shown::price(trade.price)
            },
            shown::yuan(trade.amount.0.into()),
            venue(trade),
        ]);
    }
    table
}

/// How the order was filled, or that it lapsed.
fn venue(trade: &Trade) -> String {
    match (&trade.joint, trade.role) {
        _ if trade.filled.0 == 0 => tr!("lapsed"),
        (Some(JointPart::Order), _) => tr!("day-ahead"),
        (Some(JointPart::Bundle), _) => tr!("block order"),
        (None, Some(TradeRole::Maker)) => tr!("maker"),
        (None, Some(TradeRole::Taker)) => tr!("taker"),
        (None, None) => tr!("auction"),
    }
}

/// One row for each order, with the ID that the `own` key would type.
pub(crate) fn order_table(orders: &[OpenOrder], own: &PublicKey, offset: i16) -> Table {
    let mut table = Table::new(&[
        &tr!("interval"),
        &tr!(">point"),
        &tr!("side"),
        &tr!(">kWh"),
        &tr!(">limit"),
        &tr!("order"),
    ]);
    for order in orders {
        table.row(vec![
            plain_text(order.interval, offset),
            order.point.0.to_string(),
            side_text(order.side),
            shown::kwh(order.quantity.0.into()),
            shown::price(order.limit),
            short(&order.order, own),
        ]);
    }
    table
}
