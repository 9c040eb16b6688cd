//! The commands that place, change, cancel and list orders.

pub(crate) mod args;
mod cancel;
mod change;
mod worst_case;

pub(crate) use cancel::cancel;

use serde::Serialize;
use tr::tr;
use wattle_client::api::{
    EventOutcome, ItemOutcome, MeasuredInterval, OpenOrder, OpenOrders, Registry, Trade,
};
use wattle_client::outbox::placed_orders;
use wattle_formats::event::{Action, OrderId, OrderItem};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_formats::supply::SupplyContract;
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::units::Money;
use wattle_office::plan::order as planner;
use wattle_office::plan::order::{Execution, Trader};
use wattle_office::price_basis;
use wattle_reports::checks::order::CheckTime;
use wattle_reports::checks::price::PoolHistory;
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
use crate::shared::client::market::pool_history;
use crate::shared::client::park::{Park, RecordedEvent, WhoArgs};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::trade_table::{self, order_table, side_text};
use args::{Limit, OrderCommand, OrderOptions, TradeArgs};

pub(crate) fn run(
    command: &OrderCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let OrderCommand::Change(args) = command;
    change::change(args, &Park::open(settings)?, output)
}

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
    let pool = pool_history(&park)?;
    let suggested = |at| {
        planner::pool_limit(point, at, side, &pool, park.office(&registry))
            .ok_or(Rejection::UnknownPoint)
    };
    let Some(limit) = args.price else {
        if price_basis::of_market(first, park.office(&registry)).is_unstated() {
            let next = tr!("add --price with a limit of your own, in CNY/kWh");
            return Err(Failure::usage(tr!("--price is missing"), next));
        }
        let mut price = shown::unit_price(suggested(first)?);
        if let Some(expected) = pool.expected(first, &registry, &park.genesis) {
            price = tr!("{0} ({1})", price, expected.source.text());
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
    let mut items = Vec::new();
    for (interval, quantity) in (0..).map(|later| first.plus(later)).zip(quantities) {
        let limit = match limit {
            Limit::Fixed(price) => price,
            Limit::Pool => suggested(interval)?,
        };
        items.push(OrderItem {
            point,
            interval,
            side,
            quantity,
            limit,
        });
    }
    let has_pool_limits = matches!(limit, Limit::Pool);
    place(
        &items,
        &args.options,
        &pool,
        has_pool_limits,
        &park,
        &registry,
        output,
    )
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
    items: &[OrderItem],
    args: &OrderOptions,
    pool: &PoolHistory,
    has_pool_limits: bool,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.show_times(park.offset());
    let key = order_key(args.dry_run, park)?;
    let mut execution = Execution::default();
    (
        execution.minimum,
        execution.is_all_or_nothing,
        execution.is_immediate,
    ) = (args.minimum, args.fill_or_kill, args.immediate);

    // The review would count a failed attempt's collateral and capacity against its repetition.
    if let Some(key) = &key {
        let is_same = |old: &Action| is_repeat(old, items, execution, has_pool_limits);
        if args.dry_run {
            if failed_orders::would_repeat(is_same, key, park)? {
                return worst_case::print(items, park, output);
            }
        } else if let Some(repeat) = failed_orders::repeated(is_same, key, park)? {
            return report(&repeat.recorded, Some(&repeat.closed), key, park, output);
        }
    }

    let participant = match &key {
        Some(key) if args.dry_run => park.holder(&key.public()).ok(),
        // JSON mode skips this lookup, so that scripts get the ledger's rejection of an unknown
        // key.
        Some(key) if !output.is_json() => Some(park.holder(&key.public())?),
        _ => None,
    };
    let funds = key
        .as_ref()
        .zip(participant)
        .map(|(key, id)| funds(park, key, id))
        .transpose()?
        .flatten();
    let past = key
        .as_ref()
        .and_then(|key| sellers_past(items, key, park, registry));
    let mut unconfirmed = Vec::new();
    if let Some(key) = &key {
        unconfirmed = failed_orders::counting(key, park)?;
        for order in &mut unconfirmed {
            order.order = short(&order.order, &key.public());
        }
    }

    let now = now(park);
    let mut trader = Trader::new(&now, participant);
    trader.unconfirmed = &unconfirmed;
    trader.pool = Some(pool);
    trader.has_pool_limits = has_pool_limits;
    trader.output = past
        .as_ref()
        .map(|(recent, contracts)| (&recent[..], &contracts[..]));
    trader.funds = funds
        .as_ref()
        .map(|(open, available)| (&open[..], *available));
    let plan = planner::submit(items, execution, trader, park.office(registry));
    let consent = Consent::new(args.yes, args.dry_run);
    let gate = Gate::with_key(park, registry, consent, key.clone()).strict();
    let Some((recorded, key)) = gate.sign(plan, output)?.zip(key) else {
        return worst_case::print(items, park, output);
    };
    report(&recorded, None, &key, park, output)
}

/// Whether an earlier action has these orders. The pool's expected price may have moved since.
fn is_repeat(
    earlier: &Action,
    items: &[OrderItem],
    execution: Execution,
    has_pool_limits: bool,
) -> bool {
    let mut items = items.to_vec();
    if has_pool_limits {
        for (item, old) in items.iter_mut().zip(placed_orders(earlier)) {
            item.limit = old.limit;
        }
    }
    *earlier == planner::placement(&items, execution)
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
    let sequence = recorded.event.body().sequence;
    let own = key.public();
    let ids = (0..items.len()).map(|item| OrderId {
        key: recorded.event.body().author,
        sequence,
        item: u16::try_from(item).expect("at most 768 orders are typed at once"),
    });
    // An action rejected as a whole has a single outcome for all its items.
    let told = |place: usize| outcome.items.get(place).or(outcome.items.first());
    let is_accepted = |place| told(place).is_some_and(ItemOutcome::is_accepted);
    let orders: Vec<Option<String>> = ids
        .enumerate()
        .map(|(place, id)| is_accepted(place).then(|| id.to_string()))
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

fn now(park: &Park<'_>) -> CheckTime {
    CheckTime {
        first: park.genesis.body().first_interval,
        time: park.status.park_time_ms,
        next_open: park.status.next_open(),
        utc_offset_minutes: park.offset(),
    }
}

/// The selling point's last week and its holder's contracts, if the key may read them.
fn sellers_past(
    items: &[OrderItem],
    key: &SigningKey,
    park: &Park<'_>,
    registry: &Registry,
) -> Option<(Vec<MeasuredInterval>, Vec<SupplyContract>)> {
    let item = items.first().filter(|it| it.side == Side::Sell)?;
    let point = &registry
        .points
        .iter()
        .find(|it| it.point.id == item.point)?
        .point;
    let client = park.private_client(key.clone());

    let now = park.status.next_open();
    let from = now.minus(DeliveryInterval::PER_WEEK);
    let recent = client
        .load_profile((point.participant, point.id), from, now)
        .ok()??
        .intervals;
    let billing = client.billing(Some(point.participant)).ok()?;
    Some((recent, billing.contracts))
}

/// A participant's open orders and available funds, if the key may read them.
fn funds(
    park: &Park<'_>,
    key: &SigningKey,
    participant: ParticipantId,
) -> Result<Option<(Vec<OpenOrder>, Money)>, Failure> {
    let client = park.private_client(key.clone());
    let funds = client
        .orders(participant)
        .ok()
        .zip(client.balance(participant).ok());
    Ok(funds.map(|(open, balance)| (open.orders, balance.available)))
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
