//! `wattle order change` and `wattle order cancel-all`.

use tr::tr;
use wattle_formats::event::OrderChange;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_office::plan::order as planner;
use wattle_office::plan::order::Trader;
use wattle_words::shown;

use super::args::{CancelAllArgs, ChangeArgs};
use super::{not_open, now, open_orders};
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::Gate;
use crate::shared::client::park::{Park, TENANT_KEY};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// Changes an open order's quantity or limit price, keeping whichever is not given.
pub(super) fn change(
    args: &ChangeArgs,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.key(TENANT_KEY)?;
    let order = args
        .order
        .resolve(&key.public(), || open_orders(park, &key))?;
    let name = order.to_string();
    let orders = open_orders(park, &key)?;
    let open = orders.iter().find(|open| open.order == name);
    let (quantity, limit) = match (args.quantity, args.limit, open) {
        (Some(quantity), Some(limit), _) => (quantity, limit),
        (_, _, None) => return Err(not_open(&args.order.to_string())),
        (quantity, limit, Some(open)) => (
            quantity.unwrap_or(open.quantity),
            limit.unwrap_or(open.limit),
        ),
    };
    let registry = park.registry()?;
    let now = now(park);
    let balance = park
        .private_client(key.clone())
        .balance(park.holder(&key.public())?)?;
    let mut trader = Trader::new(&now, None);
    trader.funds = Some((&orders, balance.available));
    let plan = planner::amend(
        vec![OrderChange {
            order,
            quantity,
            limit,
        }],
        trader,
        park.office(&registry),
    );
    let done = tr!(
        "Order {0} is now for {1} at {2}.",
        args.order,
        shown::energy(quantity),
        shown::unit_price(limit)
    );
    Gate::with_key(park, &registry, Consent::new(args.yes, false), key)
        .run_saying(plan, &done, output)
}

/// Cancels all open orders that are not firm, optionally only for one point or time range.
pub(super) fn cancel_all(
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
    let open_intervals = || -> Result<Vec<DeliveryInterval>, Failure> {
        let orders = open_orders(park, &key)?;
        let meant = orders.iter().filter(|order| {
            point.is_none_or(|point| order.point == point)
                && range.as_ref().is_none_or(|it| it.contains(&order.interval))
        });
        Ok(meant.map(|it| it.interval).collect())
    };
    let mut intervals = open_intervals()?;
    let before = intervals.len();

    // One action cancels either one interval or all of them.
    intervals.sort_unstable();
    intervals.dedup();
    let first = range
        .as_ref()
        .map(|it| intervals.first().copied().unwrap_or(it.start));
    let mut recorded = park.submit_plain(&key, planner::cancel_all(point, first))?;
    for at in intervals.into_iter().skip(1).filter(|_| range.is_some()) {
        recorded.check()?;
        recorded = park.submit_follow_up(&key, planner::cancel_all(point, Some(at)))?;
    }

    let stay = open_intervals()?.len();
    let taken = before.saturating_sub(stay);
    recorded.print_with_message(
        &tr!("1 order cancelled" | "{n} orders cancelled" % taken),
        output,
    )?;
    if stay > 0 {
        inform!(
            "{}",
            tr!(
                "1 order remains open: orders cannot be cancelled within five minutes of gate \
             closure"
                    | "{n} orders remain open: orders cannot be cancelled within five minutes of \
             gate closure"
                        % stay
            )
        );
    }
    Ok(())
}
