//! Places orders for energy that is forecast with high confidence. The key may be a delegate's,
//! whose limits the ledger enforces.

use tr::tr;
use wattle_agent::forecast::Quantiles;
use wattle_agent::order::Order;
use wattle_agent::prelude::*;
use wattle_formats::event::OrderItem;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_office::plan::order::{Execution, placement};
use wattle_words::shown;

use super::history::SiteHistory;
use crate::client::failure::Failure;
use crate::client::park::{Park, TENANT_KEY};
use crate::client::settings::Settings;

/// The order for the next open interval, or `None` if no quantity is certain enough.
pub(super) fn next_order(
    history: &SiteHistory,
    load: &Forecast,
    sun: Option<&Forecast>,
) -> Option<Order> {
    let later = usize::try_from(history.next_open.0.checked_sub(history.now.0)?).ok()?;
    let load = *load.quarters().get(later)?;
    let sun = sun.map_or(Some(Quantiles::default()), |sun| {
        sun.quarters().get(later).copied()
    });
    let rate = history.prices.at(history.next_open)?;
    let wheeling = *history.wheeling.get(&history.next_open)?;
    Order::of(history.next_open, (load, sun?), rate, wheeling)?
        .at_pool_price(history.pool_price)
        .uncontracted(history.point, &history.supplies)
}

/// Signs and sends the order. If it gets no outcome, it stays in the outbox and is resent first.
pub(super) fn place(
    order: &Order,
    point: u32,
    offset: i16,
    settings: &Settings,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let item = OrderItem {
        point: PointId(point),
        interval: order.interval,
        side: order.side,
        quantity: order.quantity,
        limit: order.limit,
    };
    let action = placement(&[item], Execution::default());
    let recorded = park.submit_follow_up(&park.key(TENANT_KEY)?, action)?;
    let energy = shown::kwh(order.quantity.0.into());
    let limit = shown::price(order.limit);
    let at = wattle_words::moment::plain_text(order.interval, offset);
    let what = match order.side {
        Side::Sell => tr!("offer of {0} kWh at {1} for {2}", energy, limit, at),
        Side::Buy => tr!("bid for {0} kWh at {1} for {2}", energy, limit, at),
    };
    recorded.check().map_err(|it| it.with_subject(&what))?;
    inform!("{}", tr!("Placed: {}", what));
    Ok(())
}
