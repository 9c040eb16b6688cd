//! `wattle cancel`, by ID or for all orders of a point or a period.

use serde::Serialize;
use tr::tr;
use wattle_client::api::{EventOutcome, OpenOrder};
use wattle_formats::event::OrderId;
use wattle_formats::keys::SigningKey;
use wattle_market::point::PointId;
use wattle_office::plan::order as planner;
use wattle_words::terminal::paragraph;

use super::args::{CancelAllArgs, CancelArgs};
use super::not_open;
use crate::shared::changes::failed_orders::{self, open_orders};
use crate::shared::client::park::{Park, RecordedEvent, TENANT_KEY};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::trade_table::order_table;

/// The outcome of the last event, and what became of the orders that were meant.
#[derive(Debug, Serialize)]
struct Cancellation<'a> {
    #[serde(flatten)]
    outcome: &'a EventOutcome,
    cancelled: Vec<String>,
    /// `None` if the open orders cannot be read.
    remaining: Option<Vec<OpenOrder>>,
}

pub(crate) fn cancel(
    args: &CancelArgs,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    if args.orders.is_empty() {
        return cancel_all(&args.filter, park, output);
    }
    let key = park.key(TENANT_KEY)?;
    let own = key.public();
    let orders = args.orders.iter();
    let orders = orders.map(|name| name.resolve(&own, || open_orders(park, &key)));
    let orders = orders.collect::<Result<Vec<OrderId>, _>>()?;
    let ids = Vec::from_iter(orders.iter().map(OrderId::to_string));

    // If the orders cannot be read, the ledger decides.
    if let Ok(open) = open_orders(park, &key) {
        for (name, id) in args.orders.iter().zip(&ids) {
            if open.iter().all(|known| known.order != *id) {
                return Err(not_open(&name.to_string()));
            }
        }
    }

    let is_meant = |order: &OpenOrder| ids.contains(&order.order);
    failed_orders::deliver_first(is_meant, &key, park)?;
    let recorded = park.submit_plain(&key, planner::cancel(orders))?;

    let items = ids.iter().zip(&recorded.outcome.items);
    let accepted = items.filter(|(_, item)| item.is_accepted());
    let result = Cancellation {
        outcome: &recorded.outcome,
        cancelled: accepted.map(|(id, _)| id.clone()).collect(),
        remaining: meant(is_meant, &key, park).ok(),
    };
    result.print(&recorded, park, output)
}

/// Cancels all open orders that are not firm, optionally only for one point or time range.
fn cancel_all(
    args: &CancelAllArgs,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.key(TENANT_KEY)?;
    let point = args.point.map(PointId);
    let range = match args.interval {
        Some(range) => {
            let first = range.start.interval(park.clock())?;
            Some(first..first.plus(range.intervals.into()))
        }
        None => None,
    };
    let is_meant = |order: &OpenOrder| {
        point.is_none_or(|point| order.point == point)
            && (range.as_ref()).is_none_or(|range| range.contains(&order.interval))
    };
    failed_orders::deliver_first(is_meant, &key, park)?;
    let before = meant(is_meant, &key, park)?;

    // One action cancels either one interval or all of them.
    let mut intervals = Vec::from_iter(before.iter().map(|order| order.interval));
    intervals.sort_unstable();
    intervals.dedup();
    let first = range
        .as_ref()
        .map(|range| intervals.first().copied().unwrap_or(range.start));
    let mut recorded = park.submit_plain(&key, planner::cancel_all(point, first))?;
    for at in intervals.into_iter().skip(1).filter(|_| range.is_some()) {
        recorded.check()?;
        recorded = park.submit_follow_up(&key, planner::cancel_all(point, Some(at)))?;
    }

    let remaining = meant(is_meant, &key, park)?;
    let ids = before.into_iter().map(|order| order.order);
    let gone = ids.filter(|id| remaining.iter().all(|order| order.order != *id));
    let result = Cancellation {
        outcome: &recorded.outcome,
        cancelled: gone.collect(),
        remaining: Some(remaining),
    };
    result.print(&recorded, park, output)
}

fn meant(
    is_meant: impl Fn(&OpenOrder) -> bool,
    key: &SigningKey,
    park: &Park<'_>,
) -> Result<Vec<OpenOrder>, Failure> {
    Ok(Vec::from_iter(
        open_orders(park, key)?.into_iter().filter(is_meant),
    ))
}

impl Cancellation<'_> {
    /// Prints the result, and then fails if anything was rejected.
    fn print(
        &self,
        recorded: &RecordedEvent,
        park: &Park<'_>,
        output: &mut Output<'_>,
    ) -> Result<(), Failure> {
        output.show_times(park.offset());
        output.print(self, |writer| {
            let count = self.cancelled.len();
            let done = tr!("1 order cancelled" | "{n} orders cancelled" % count);
            writeln!(writer, "{done}")?;

            let remaining = self.remaining.as_deref().unwrap_or_default();
            if recorded.check().is_ok() && !remaining.is_empty() {
                let text = tr!(
                    "1 order remains open: orders cannot be cancelled within five minutes of gate \
                     closure"
                        | "{n} orders remain open: orders cannot be cancelled within five minutes \
                           of gate closure"
                            % remaining.len()
                );
                paragraph(writer, &text)?;
            }
            if remaining.is_empty() {
                return Ok(());
            }
            order_table(remaining, &recorded.event.body().author, park.offset()).write(writer, "")
        })?;
        recorded.check()
    }
}
