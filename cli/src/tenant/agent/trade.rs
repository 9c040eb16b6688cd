//! Places orders for energy that is forecast with high confidence, and finds what stored energy is
//! sold or could be. The key may be a delegate's, whose limits the ledger enforces.

use tr::tr;
use wattle_agent::delivery::Deliveries;
use wattle_agent::forecast::Quantiles;
use wattle_agent::limits::HORIZON;
use wattle_agent::order::Order;
use wattle_agent::prelude::*;
use wattle_agent::sales::{DAYS_BACK, Demand, Ratings, Sales};
use wattle_client::Client;
use wattle_client::api::RegisteredPoint;
use wattle_formats::event::OrderItem;
use wattle_formats::registration::Point;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_office::plan::order::{Execution, placement};
use wattle_ordered::{Map, Set};
use wattle_words::shown;

use super::history::SiteHistory;
use crate::shared::client::accounts;
use crate::shared::client::park::{Park, TENANT_KEY};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

/// What a point has to deliver. An auction fills an offer only five minutes before delivery, which
/// is too late to charge for it, so open offers count too.
pub(super) fn deliveries(
    point: &Point,
    client: &Client,
    now: DeliveryInterval,
) -> Result<Deliveries, Failure> {
    // `now` is planned shortly before it starts, while the interval before is still delivering.
    let fills = client.trades(point.participant, now.minus(1), now.plus(HORIZON as u64))?;
    // Fills are read first, so that an order that fills meanwhile does not count twice.
    let open = client.orders(point.participant)?.orders;

    let mut deliveries = Deliveries::default();
    for fill in fills.trades.iter().filter(|it| it.point == point.id) {
        deliveries.add(fill.interval, fill.side, fill.filled, fill.price);
    }
    for order in open
        .iter()
        .filter(|it| it.point == point.id && it.side == Side::Sell)
    {
        if order.interval < now.plus(HORIZON as u64) {
            deliveries.add(order.interval, order.side, order.quantity, order.limit);
        }
    }
    Ok(deliveries)
}

/// What the pool would buy from a point's battery, judging by the point's own settlements.
pub(super) fn expected_sales(
    known: &RegisteredPoint,
    client: &Client,
    now: DeliveryInterval,
    days: &Days,
) -> Result<Sales, Failure> {
    // A weekly schedule may keep the point out of the pool in any interval.
    if !known.enrolled || known.scheduled.is_some() {
        return Ok(Sales::default());
    }

    // Only the draft has the readings that came late.
    let from = now.minus(DAYS_BACK * DeliveryInterval::PER_DAY);
    let mut lines = accounts::current_lines(client, known.point.participant, (from, now))?;
    lines.retain(|it| it.point == known.point.id);
    let cleared = client.current_prices(from, now)?.intervals;
    let traded = cleared.iter().filter(|it| it.pool_price.is_some());
    let traded = Set::from_iter(traded.map(|it| it.interval));
    let demand = lines.iter().filter_map(|settled| {
        let line = &settled.last().filter(|it| it.line.actual)?.line;
        Some((
            settled.interval,
            Demand::of(line, traded.contains(&settled.interval))?,
        ))
    });
    let demand = Map::from_iter(demand);

    let point = &known.point;
    let (first, last) = Sales::period(now);
    let outlook = client.outlook(first, last, Some(point.id))?;
    let ratings = Ratings::new(point.generation_w, outlook.buyers_w);
    let price = |at| {
        outlook
            .at(at)?
            .stored
            .filter(|price| known.ask_limit <= *price)
    };
    Ok(Sales::expect(now, days, ratings, price, |at| {
        demand.get(&at).copied()
    }))
}

/// The order for the next open interval without the battery, or `None` if no quantity is certain
/// enough.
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
        .uncontracted(history.point, &history.supplies)?
        .after_sales(history.deliveries.due(history.next_open))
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
