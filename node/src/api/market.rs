//! The market's anonymous book and its prices, which tenants and the office may read.

use super::Api;
use super::access::Reader;
use super::draft::park_intervals;
use super::extent::extent;
use super::failure::Failure;
use super::history::indexed;
use super::query::Parameters;
use crate::event_loop::View;
use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::{
    Book, ClearedInterval, Level, OrderBooks, PriceIndex, Prices, Standing, TradedSoFar,
};
use wattle_formats::derived::Fact;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::order::Side;
use wattle_market::units::{Price, WattHours};
use wattle_ordered::Map;

/// The most intervals per response: a month and a day. A longer range is rejected.
pub(super) const RANGE_INTERVALS_MAX: u64 = 32 * DeliveryInterval::PER_DAY;

/// `GET /v1/book?interval=N`: open orders by price level.
pub(super) async fn book(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<Book>, Failure> {
    reader.check_member()?;
    let parameters = Parameters::parse(query.as_deref(), &["interval"])?;
    let interval = DeliveryInterval(parameters.required("interval")?);
    Ok(Json(api.ask(move |view| book_of(view, interval)).await?))
}

/// `GET /v1/order-books?from=N&to=N`: the books of the intervals that have open orders.
pub(super) async fn order_books(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<OrderBooks>, Failure> {
    reader.check_member()?;
    let parameters = Parameters::parse(query.as_deref(), &["from", "to"])?;
    let period = range(&parameters)?;
    Ok(Json(
        api.ask(move |view| order_books_of(view, period.into()))
            .await?,
    ))
}

pub(super) fn order_books_of(view: &View, range: IntervalRange) -> OrderBooks {
    let offset = view.ledger().state().registry.utc_offset_minutes();
    let books = range.intervals().map(|at| book_of(view, at));
    OrderBooks::of(books, offset)
}

pub(super) fn book_of(view: &View, interval: DeliveryInterval) -> Book {
    let state = view.ledger().state();
    let mut bids: Map<Price, Level> = Map::new();
    let mut offers: Map<Price, Level> = Map::new();
    for (_, order) in state.orders.of_interval(interval) {
        let levels = match order.item.side {
            Side::Buy => &mut bids,
            Side::Sell => &mut offers,
        };
        let price = order.item.limit;
        let empty = Level {
            price,
            quantity: WattHours::ZERO,
            orders: 0,
        };
        let level = levels.entry(price).or_insert(empty);
        level.quantity = WattHours(level.quantity.0.saturating_add(order.item.quantity.0));
        level.orders += 1;
    }
    let traded = state.orders.session(interval).map(|session| TradedSoFar {
        trades: session.trades,
        volume: session.turnover.volume,
        average: session.turnover.average().price,
        last: session.last,
    });
    Book {
        interval,
        open: state.clock().is_gate_open(interval),
        mode: state.trading.modes.at(interval),
        traded,
        bids: bids.into_values().rev().collect(),
        offers: offers.into_values().collect(),
        log: extent(view),
    }
}

/// `GET /v1/prices?from=N&to=N`: clearing results.
pub(super) async fn prices(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<Prices>, Failure> {
    reader.check_member()?;
    let parameters = Parameters::parse(query.as_deref(), &["from", "to", "draft"])?;
    let range = range(&parameters)?;
    let is_drafted = parameters.optional("draft")? == Some(true);
    let mut prices = cleared(&api, range.into(), is_drafted).await?;
    if reader != Reader::Office {
        prices
            .intervals
            .iter_mut()
            .for_each(|it| it.pool_volume = None);
    }
    Ok(Json(prices))
}

/// The clearing results of a period, optionally with the draft's changes to the pool.
pub(super) async fn cleared(
    api: &Api,
    range: IntervalRange,
    is_drafted: bool,
) -> Result<Prices, Failure> {
    let draft = if is_drafted {
        park_intervals(api).await?
    } else {
        None
    };
    let find = move |view: &View| {
        let standings = standings(view, range.first, range.last);
        (
            view.index.cleared(range.first, range.last),
            standings,
            extent(view),
        )
    };
    api.read(find, move |(found, standings, log), _| {
        let mut intervals = indexed(found.intervals())?;
        if let Some(draft) = draft {
            for fact in draft.facts(None, range.into())? {
                adjust(&mut intervals, &fact);
            }
        }
        for one in intervals.iter_mut().filter(|one| one.settled) {
            one.standing = standings.get(&one.interval).copied();
        }
        Ok(Prices { intervals, log })
    })
    .await
}

/// Applies a drafted pool result. An interval from before the park moved in has no posted one.
fn adjust(all: &mut Vec<ClearedInterval>, fact: &Fact) {
    let &Fact::IntervalAdjusted {
        interval,
        pool_price,
        pool_volume,
        ..
    } = fact
    else {
        return;
    };
    let pool_volume = Some(pool_volume);
    match all.binary_search_by_key(&interval, |it| it.interval) {
        Ok(index) => (all[index].pool_price, all[index].pool_volume) = (pool_price, pool_volume),
        Err(index) => all.insert(
            index,
            ClearedInterval {
                interval,
                settled: true,
                pool_price,
                pool_volume,
                ..ClearedInterval::default()
            },
        ),
    }
}

/// `GET /v1/price-index?from=N&to=N`: days of the price index.
pub(super) async fn price_index(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<PriceIndex>, Failure> {
    reader.check_member()?;
    let parameters = Parameters::parse(query.as_deref(), &["from", "to"])?;
    let (from, to) = range(&parameters)?;
    let find = move |view: &View| (view.index.days(from, to), extent(view));
    api.read(find, move |(found, log), _| {
        let mut days = indexed(found.days())?;
        for day in days.iter_mut().filter(|_| reader != Reader::Office) {
            (day.pool.volume, day.together.volume) = (None, None);
            if day.auction.price.and(day.pool.price).is_some() {
                day.together.price = None;
            }
        }
        Ok(Json(PriceIndex { days, log }))
    })
    .await
}

/// The settlement stage of each interval in a range.
pub(super) fn standings(
    view: &View,
    from: DeliveryInterval,
    to: DeliveryInterval,
) -> Map<DeliveryInterval, Standing> {
    let state = view.ledger().state();
    let intervals = (from.0..=to.0).map(DeliveryInterval);
    intervals
        .map(|interval| (interval, state.standing(interval)))
        .collect()
}

/// The parameters `from` and `to`: intervals, both included.
pub(super) fn range(
    parameters: &Parameters,
) -> Result<(DeliveryInterval, DeliveryInterval), Failure> {
    let from: u64 = parameters.required("from")?;
    let to: u64 = parameters.required("to")?;
    if from > to || to - from >= RANGE_INTERVALS_MAX {
        return Err(Failure::malformed(format!(
            "invalid range {from} to {to}; request 1 to {RANGE_INTERVALS_MAX} intervals at a time"
        )));
    }
    Ok((DeliveryInterval(from), DeliveryInterval(to)))
}
