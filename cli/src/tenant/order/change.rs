//! `wattle order change`.

use tr::tr;
use wattle_formats::event::OrderChange;
use wattle_office::plan::order as planner;
use wattle_words::shown;

use super::args::ChangeArgs;
use super::not_open;
use crate::shared::changes::failed_orders::{self, open_orders};
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::Gate;
use crate::shared::client::park::{Park, TENANT_KEY};
use crate::shared::client::trader::with_trader;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// Changes an open order's quantity or limit price, keeping whichever is not given. A change that
/// failed and is still queued counts as made.
pub(crate) fn change(
    args: &ChangeArgs,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.key(TENANT_KEY)?;
    let order = args
        .order
        .resolve(&key.public(), || open_orders(park, &key))?;
    let name = order.to_string();
    failed_orders::deliver_first(|unconfirmed| unconfirmed.order == name, &key, park)?;
    let orders = open_orders(park, &key)?;
    let open = orders.iter().find(|open| open.order == name);
    let queued = failed_orders::queued_change(order, &key.public(), park)?;
    let quantity = args.quantity.or(queued.map(|change| change.quantity));
    let limit = args.limit.or(queued.map(|change| change.limit));
    let (quantity, limit) = match (quantity, limit, open) {
        (Some(quantity), Some(limit), _) => (quantity, limit),
        (_, _, None) => return Err(not_open(&args.order.to_string())),
        (quantity, limit, Some(open)) => (
            quantity.unwrap_or(open.quantity),
            limit.unwrap_or(open.limit),
        ),
    };
    let registry = park.registry()?;
    let changes = vec![OrderChange {
        order,
        quantity,
        limit,
    }];
    let plan = with_trader(Some(&key), None, park, &registry, |trader| {
        planner::amend(changes, trader, park.office(&registry))
    })?;
    let done = tr!(
        "Order {0} is now for {1} at {2}.",
        args.order,
        shown::energy(quantity),
        shown::unit_price(limit)
    );
    Gate::with_key(park, &registry, Consent::new(args.yes, false), key)
        .run_saying(plan, &done, output)
}
