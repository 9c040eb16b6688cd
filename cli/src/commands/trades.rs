//! `wattle trades`: one's orders that were filled.

use tr::tr;
use wattle_client::api::{JointPart, Trade};
use wattle_formats::derived::TradeRole;

use super::order::side_text;
use crate::args::RangeArgs;
use crate::failure::Failure;
use crate::output::{Output, Table};
use crate::park::{Park, parts};
use crate::settings::Settings;
use crate::shown;
use crate::stage::extent_text;

pub(super) fn run(
    args: &RangeArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let period = park.period(&args.period)?;
    let (client, participant) = park.private_of(&args.who)?;
    let trades = parts(
        period,
        |from, to| client.trades(participant, from, to),
        |all, mut more| {
            all.trades.append(&mut more.trades);
            all.log = more.log;
        },
    )?;
    let table = table(&park, &trades.trades);
    output.print(&trades, |writer| {
        let nothing = tr!(
            "No trades in this period; choose another with --from and --to. For surplus pool \
             results, run: wattle statement"
        );
        table.write(writer, &nothing)?;
        writeln!(writer, "{}", extent_text(&trades.log))
    })
}

/// One row for each leg.
pub(super) fn table(park: &Park<'_>, trades: &[Trade]) -> Table {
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
            shown::price(trade.price),
            shown::yuan(trade.amount.0.into()),
            venue(trade),
        ]);
    }
    table
}

/// What filled it.
fn venue(trade: &Trade) -> String {
    match (&trade.joint, trade.role) {
        (Some(JointPart::Order), _) => tr!("day-ahead"),
        (Some(JointPart::Bundle), _) => tr!("block order"),
        (None, Some(TradeRole::Maker)) => tr!("maker"),
        (None, Some(TradeRole::Taker)) => tr!("taker"),
        (None, None) => tr!("auction"),
    }
}
