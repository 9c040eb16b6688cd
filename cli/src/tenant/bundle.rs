//! `wattle bundle …`: block orders over several intervals, for the day-ahead auction.

pub(crate) mod args;
mod leg;

use serde::Serialize;
use tr::tr;
use wattle_client::api::{ClosedBundle, EventOutcome};
use wattle_formats::derived::BundleState;
use wattle_formats::event::Action;
use wattle_market::collateral::bundle_collateral;
use wattle_market::interval::DeliveryInterval;
use wattle_market::joint::Leg;
use wattle_market::order::Side;
use wattle_market::units::{Money, WattHours};
use wattle_office::plan::order::{block_placement, submit_block};
use wattle_state::joint::joint_auction_due;
use wattle_state::trading::delegation::day_of;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::line;

use crate::shared::arguments::order_name::short;
use crate::shared::arguments::point::own_point;
use crate::shared::changes::failed_orders;
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::Gate;
use crate::shared::changes::review::order_key;
use crate::shared::client::park::{Park, RangeArgs, RecordedEvent, TENANT_KEY};
use crate::shared::client::trader::with_trader;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use args::{BundleCommand, BundlePlaceArgs};

pub(crate) fn run(
    command: &BundleCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    output.show_times(park.offset());
    match command {
        BundleCommand::Place(args) => place(args, &park, output),
        BundleCommand::List(args) => list(args, &park, output),
        BundleCommand::Cancel { bundle } => {
            let key = park.key(TENANT_KEY)?;
            // Block orders are not listed among the open orders, so another key's needs its full
            // ID.
            let bundle = bundle.resolve(&key.public(), || Ok(Vec::new()))?;
            park.submit_plain(&key, Action::CancelBundle { bundle })?
                .print_with_message(&tr!("The block order is cancelled."), output)
        }
    }
}

/// The outcome of a block order's event, and the order's ID.
#[derive(Debug, Serialize)]
struct BlockOrderOutcome<'a> {
    #[serde(flatten)]
    outcome: &'a EventOutcome,
    /// `None` if it was rejected.
    bundle: Option<String>,
    /// Whether an earlier attempt had placed it.
    repeated: bool,
}

fn place(args: &BundlePlaceArgs, park: &Park<'_>, output: &mut Output<'_>) -> Result<(), Failure> {
    let typed = match &args.file {
        Some(path) => leg::read(path)?,
        None => args.legs.clone(),
    };
    let legs = leg::spread(&typed, park.clock())?;
    let point = own_point(args.point, park.settings)?;
    let registry = park.registry()?;
    let key = order_key(args.dry_run, park)?;
    if let Some(key) = key.as_ref().filter(|_| !args.dry_run) {
        let action = block_placement(point, &legs, args.limit);
        if let Some(repeat) = failed_orders::repeated(|earlier| *earlier == action, key, park)? {
            return report(&repeat.recorded, true, &legs, park, output);
        }
    }

    let plan = with_trader(key.as_ref(), None, park, &registry, |trader| {
        submit_block(point, &legs, args.limit, trader, park.office(&registry))
    })??;
    let gate = Gate::with_key(park, &registry, Consent::new(args.yes, args.dry_run), key);
    let Some(recorded) = gate.sign(plan, output)? else {
        return worst_case(&legs, args.limit, park, output);
    };
    report(&recorded, false, &legs, park, output)
}

fn report(
    recorded: &RecordedEvent,
    repeated: bool,
    legs: &[Leg],
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let day = legs.first().map(|leg| day_of(leg.interval, park.offset()));
    let is_accepted = recorded.outcome.first_refusal().is_none();
    let outcome = BlockOrderOutcome {
        outcome: &recorded.outcome,
        bundle: is_accepted.then(|| failed_orders::id(&recorded.event, 0)),
        repeated,
    };
    output.print(&outcome, |writer| match (&outcome.bundle, day) {
        (Some(bundle), Some(day)) => {
            let due = wattle_words::moment::time_text(joint_auction_due(day), park.offset());
            line(
                writer,
                &tr!(
                    "block order {bundle}\nthe day-ahead auction runs at {due}",
                    bundle,
                    due
                ),
            )
        }
        _ => Ok(()),
    })?;
    recorded.check()
}

/// The maximum cost of a block order, in a dry run.
#[derive(Debug, Serialize)]
struct WorstCase<'a> {
    legs: &'a [Leg],
    limit: Money,
    collateral: Money,
}

/// Prints the most that it can cost; nothing is signed or sent.
fn worst_case(
    legs: &[Leg],
    limit: Money,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let registry = park.registry()?;
    let schedule = registry.price_schedule(&park.genesis);
    let collateral =
        bundle_collateral(legs, limit, |at| schedule.collateral(at)).ok_or_else(|| {
            Failure::usage(
                tr!("the block order's collateral is too large to calculate"),
                tr!("check the units"),
            )
        })?;
    let worst = WorstCase {
        legs,
        limit,
        collateral,
    };
    output.print(&worst, |writer| {
        line(
            writer,
            &tr!(
                "{0}\ncollateral {collateral}: the worst case, in which all energy sold is \
             undelivered and bought back at the shortfall price, including wheeling charges on \
             purchases",
                legs_text(legs),
                collateral = shown::amount(collateral)
            ),
        )
    })?;
    inform!(
        "{}",
        tr!(
            "Nothing was signed or sent. Placing the order would reserve this amount from your \
             available balance."
        )
    );
    Ok(())
}

/// All legs in a few words, like `buys 20.000 kWh in 2 intervals, sells …`.
fn legs_text(legs: &[Leg]) -> String {
    let side = |side: Side| {
        let of_side = || legs.iter().filter(|leg| leg.side == side);
        let energy = of_side().fold(0i64, |sum, leg| sum.saturating_add(leg.quantity.0));
        let energy = shown::energy(WattHours(energy));
        let text = match side {
            Side::Buy => {
                tr!(
                    "buys {0} in one interval" | "buys {0} in {n} intervals" % of_side().count(),
                    energy
                )
            }
            Side::Sell => tr!(
                "sells {0} in one interval" | "sells {0} in {n} intervals" % of_side().count(),
                energy
            ),
        };
        of_side().next().map(|_| text)
    };
    let sides: Vec<String> = [Side::Buy, Side::Sell]
        .into_iter()
        .filter_map(side)
        .collect();
    sides.join(", ")
}

fn list(args: &RangeArgs, park: &Park<'_>, output: &mut Output<'_>) -> Result<(), Failure> {
    let (from, to) = park.period(&args.period)?;
    let key = park.key_for(&args.who)?;
    let mut table = Table::new(&[
        &tr!("day"),
        &tr!("block order"),
        &tr!("legs"),
        &tr!(">limit, CNY"),
        &tr!("state"),
    ]);
    let own = key.public();
    let (client, participant) = park.private_with(key, &args.who)?;
    let bundles = client.bundles(participant, from, to)?;
    let day = |day: DeliveryInterval| wattle_words::moment::day_and_time(day, park.offset()).0;
    let yuan = |money: Money| shown::yuan(money.0.into());
    for open in &bundles.open {
        let due = wattle_words::moment::minute_text(open.auction_due, park.offset());
        table.row(vec![
            day(open.day),
            short(&open.bundle, &own),
            legs_text(&open.legs),
            yuan(open.limit),
            tr!("open until {}", due),
        ]);
    }
    for closed in &bundles.closed {
        table.row(vec![
            day(closed.day),
            short(&closed.bundle, &own),
            legs_text(&closed.legs),
            yuan(closed.limit),
            state_text(closed),
        ]);
    }
    output.print(&bundles, |writer| {
        table.write(
            writer,
            &tr!(
                "no block orders are open or fall in this period; choose another with --from and \
                 --to"
            ),
        )
    })
}

fn state_text(closed: &ClosedBundle) -> String {
    match (closed.state, closed.surplus) {
        (BundleState::Accepted, _) => {
            tr!(
                "filled, net {}",
                shown::amount(closed.cash.unwrap_or_default())
            )
        }
        (BundleState::Rejected, Some(surplus)) if surplus > Money::ZERO => {
            tr!("limit met but not filled")
        }
        (BundleState::Rejected, _) => tr!("not filled"),
        (BundleState::LeftOut, _) => tr!("excluded: market halted"),
    }
}
