//! The commands that place, change, cancel and list orders.

pub(crate) mod args;
mod cancel;
mod change;
mod worst_case;

pub(crate) use cancel::cancel;
pub(crate) use change::change;

use serde::Serialize;
use tr::tr;
use wattle_client::api::{EventOutcome, ItemOutcome, OpenOrder, OpenOrders, Registry, Trade};
use wattle_client::outbox::placed_orders;
use wattle_formats::event::{Action, OrderItem};
use wattle_formats::keys::SigningKey;
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_office::plan::order as planner;
use wattle_office::plan::order::{Execution, OrderRequest};
use wattle_office::price_basis;
use wattle_reports::checks::price::{PoolForecast, source_text};
use wattle_words::moment::minute_text;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;

use crate::shared::arguments::order_name::short;
use crate::shared::arguments::point::own_point;
use crate::shared::changes::failed_orders;
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::Gate;
use crate::shared::changes::review::order_key;
use crate::shared::client::park::{Park, RecordedEvent, WhoArgs};
use crate::shared::client::trader::with_trader;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::trade_table::{self, order_table, side_text};
use args::TradeArgs;

/// `wattle buy` and `wattle sell`.
pub(crate) fn trade(
    side: Side,
    args: &TradeArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let in_range = args.at.map_or(1, |at| at.intervals);
    if in_range > 1 && args.intervals.is_some() {
        return Err(Failure::usage(
            tr!("--intervals cannot be combined with a range in --at"),
            tr!("give --at only the start, such as 22:00"),
        ));
    }

    let count = args.intervals.unwrap_or(in_range);
    let quantities = if args.per_interval || count == 1 {
        vec![args.energy; count.into()]
    } else {
        wattle_reports::checks::order::split(args.energy, count.into())
            .map_err(|(what, next)| Failure::usage(what, next))?
    };
    // This may prompt for a passphrase, so it comes before the park's clock is read.
    let point = own_point(args.options.point, settings)?;
    let park = Park::open(settings)?;
    let first = park.next_open(args.at.map(|at| at.start))?;
    let registry = park.registry()?;
    // The planner refuses whatever lies beyond the horizon.
    let later = (quantities.len() as u64).min(ORDER_HORIZON_INTERVALS);
    let pool = park.reader()?.outlook(first, first.plus(later), None)?;
    let Some(limit) = args.price else {
        if price_basis::of_market(first, park.office(&registry)).is_unstated() {
            let next = tr!("add --price with a limit of your own, in CNY/kWh");
            return Err(Failure::usage(tr!("--price is missing"), next));
        }
        let suggested = planner::pool_limit(point, first, side, &pool, park.office(&registry));
        let mut price = shown::unit_price(suggested.ok_or(Rejection::UnknownPoint)?);
        if let Some(expected) = pool.expected(first) {
            price = tr!(
                "{0} ({1})",
                price,
                source_text([expected.source]).unwrap_or_default()
            );
        }
        return Err(Failure::usage(
            tr!("--price is missing"),
            tr!(
                "add --price pool for the expected pool price, which is {0} at {1}",
                price,
                park.interval_text(first)
            ),
        ));
    };
    let options = &args.options;
    let request = OrderRequest {
        point,
        side,
        first,
        has_time: args.at.is_some(),
        quantities,
        limit,
        execution: Execution {
            minimum: options.minimum,
            is_all_or_nothing: options.fill_or_kill,
            is_immediate: options.immediate,
        },
    };
    let consent = Consent::new(options.yes, options.dry_run);
    place(&request, consent, &pool, &park, &registry, output)
}

/// The outcome of an order event, with the IDs assigned to its orders.
#[derive(Debug, Serialize)]
struct PlacementOutcome<'a> {
    #[serde(flatten)]
    outcome: &'a EventOutcome,
    /// One ID per submitted order; `None` if that order was rejected.
    orders: Vec<Option<String>>,
    /// The trades of immediate orders; `None` if no immediate order was accepted.
    #[serde(skip_serializing_if = "Option::is_none")]
    trades: Option<Vec<Trade>>,
    /// Whether an earlier attempt had placed these orders.
    repeated: bool,
    /// Those of that attempt that were since cancelled, changed or closed without a fill.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    closed: Vec<String>,
}

fn place(
    request: &OrderRequest,
    consent: Consent,
    pool: &dyn PoolForecast,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.show_times(park.offset());
    let office = park.office(registry);
    let key = order_key(consent.dry_run, park)?;

    // The review would count a failed attempt's collateral and capacity against its repetition.
    if let Some(key) = &key {
        let is_same = |old: &Action| request.repeats(old, &placed_orders(old));
        if consent.dry_run {
            if failed_orders::would_repeat(is_same, key, park)? {
                return worst_case::print(&request.items(pool, office)?, park, output);
            }
        } else if let Some(repeat) = failed_orders::repeated(is_same, key, park)? {
            return report(&repeat.recorded, Some(&repeat.closed), key, park, output);
        }
    }

    let seller = (request.side == Side::Sell).then_some(request.point);
    let (items, plan) = with_trader(key.as_ref(), seller, park, registry, |trader| {
        planner::submit(request, pool, trader, office)
    })??;
    let gate = Gate::with_key(park, registry, consent, key.clone());
    let Some((recorded, key)) = gate.sign(plan, output)?.zip(key) else {
        return worst_case::print(&items, park, output);
    };
    report(&recorded, None, &key, park, output)
}

/// Prints each order's outcome. Only a repeat has `closed`, which lists the orders that have ended.
fn report(
    recorded: &RecordedEvent,
    closed: Option<&[String]>,
    key: &SigningKey,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let action = &recorded.event.body().action;
    let items = &placed_orders(action)[..];
    let outcome = &recorded.outcome;
    let own = key.public();
    let placed = failed_orders::orders(&recorded.event).into_iter();
    // An action rejected as a whole has a single outcome for all its items.
    let told = |place: usize| outcome.items.get(place).or(outcome.items.first());
    let is_accepted = |place| told(place).is_some_and(ItemOutcome::is_accepted);
    let orders: Vec<Option<String>> = placed
        .enumerate()
        .map(|(place, open)| is_accepted(place).then_some(open.order))
        .collect();
    let repeated = closed.is_some();
    let mut closed = closed.unwrap_or_default().to_vec();
    closed.retain(|id| orders.iter().flatten().any(|accepted| accepted == id));

    let mut table = Table::new(&[
        &tr!("interval"),
        &tr!("side"),
        &tr!(">kWh"),
        &tr!(">limit"),
        &tr!("outcome"),
        &tr!("order"),
    ]);
    for ((place, item), order) in items.iter().enumerate().zip(&orders) {
        table.row(vec![
            park.interval_text(item.interval),
            side_text(item.side),
            shown::kwh(item.quantity.0.into()),
            shown::price(item.limit),
            match told(place) {
                _ if order.as_ref().is_some_and(|id| closed.contains(id)) => tr!("no longer open"),
                Some(told) if told.is_accepted() => tr!("accepted"),
                Some(told) => told.name.clone(),
                None => String::new(),
            },
            order
                .as_ref()
                .map_or_else(|| "-".to_owned(), |id| short(id, &own)),
        ]);
    }
    let is_immediate = matches!(action, Action::PlaceImmediate(_));
    let trades = if is_immediate && orders.iter().any(Option::is_some) {
        Some(immediate_trades(items, &orders, park, key)?)
    } else {
        None
    };
    let placement = PlacementOutcome {
        outcome,
        orders,
        trades,
        repeated,
        closed,
    };
    output.print(&placement, |writer| {
        table.write(writer, "")?;
        let Some(trades) = &placement.trades else {
            let count = placement.orders.iter().flatten().count() - placement.closed.len();
            let accepted = items.iter().zip(&placement.orders);
            let intervals = accepted.filter_map(|(item, id)| id.as_ref().map(|_| item.interval));
            return match intervals.max() {
                Some(last) => writeln!(writer, "{}", timetable(count, last, park.offset())),
                None => Ok(()),
            };
        };
        let nothing = tr!("No matching orders were available, so the order was cancelled.");
        trade_table::table(park, trades).write(writer, &nothing)
    })?;
    recorded.check()
}

/// Says when the placed orders match and settle. `last` is the latest of their intervals.
fn timetable(count: usize, last: DeliveryInterval, offset: i16) -> String {
    let placed = tr!(
        "Orders placed: {}. To see what fills, run: wattle trades",
        count
    );
    let times = tr!(
        "Matching ends at {0}, and settlement is at {1}.",
        minute_text(last.gate_closure(), offset),
        minute_text(last.settlement_due(), offset)
    );
    format!("{times}\n{placed}")
}

/// The trades of orders that were just placed: they are recorded with the orders' own event.
fn immediate_trades(
    items: &[OrderItem],
    orders: &[Option<String>],
    park: &Park<'_>,
    key: &SigningKey,
) -> Result<Vec<Trade>, Failure> {
    let intervals = || items.iter().map(|item| item.interval);
    let (Some(from), Some(to)) = (intervals().min(), intervals().max()) else {
        return Ok(Vec::new());
    };
    let participant = park.holder(&key.public())?;
    let client = park.private_client(key.clone());
    let mut trades = client.trades(participant, from, to)?.trades;
    trades.retain(|trade| orders.contains(&Some(trade.order.clone())));
    Ok(trades)
}

fn not_open(name: &str) -> Failure {
    Failure::usage(
        tr!("open order {} was not found", name),
        tr!("check the order ID with: wattle orders"),
    )
}

/// The result of `wattle orders`.
#[derive(Debug, Serialize)]
struct OrderList {
    #[serde(flatten)]
    open: OpenOrders,
    /// This computer's signed orders that the ledger does not have yet.
    unconfirmed: Vec<OpenOrder>,
}

pub(crate) fn list(
    args: &WhoArgs,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.show_times(park.offset());
    let key = park.key_for(args)?;
    let own = key.public();
    let (client, participant) = park.private_with(key, args)?;
    let list = OrderList {
        unconfirmed: failed_orders::unconfirmed(&own, park)?,
        open: client.orders(participant)?,
    };

    output.print(&list, |writer| {
        let open = order_table(&list.open.orders, &own, park.offset());
        if list.unconfirmed.is_empty() {
            return open.write(writer, &tr!("no open orders"));
        }
        if !open.is_empty() {
            open.write(writer, "")?;
            writeln!(writer)?;
        }
        let heading = tr!(
            "Unconfirmed: these orders are signed, and the next command that signs sends them. \
             You can cancel or change them like any other."
        );
        paragraph(writer, &heading)?;
        order_table(&list.unconfirmed, &own, park.offset()).write(writer, "")
    })
}
