//! `wattle book`: open orders of one interval.

use clap::Args as ClapArgs;
use tr::tr;
use wattle_formats::registration::MarketMode;
use wattle_words::shown;
use wattle_words::table::Table;

use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::park::Park;
use crate::client::settings::Settings;
use crate::client::time_argument::Moment;

/// `wattle book`.
#[derive(Debug, ClapArgs)]
pub(crate) struct BookArgs {
    /// Delivery interval [default: the next interval to close]
    #[arg(long, visible_alias = "at", value_name = "TIME")]
    pub(crate) interval: Option<Moment>,
}

pub(crate) fn run(
    args: &BookArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let interval = match args.interval {
        Some(moment) => moment.interval(park.clock())?,
        None => park.status.next_gate,
    };
    let book = park.client.book(interval)?;
    let mut table = Table::new(&[&tr!("side"), &tr!(">price"), &tr!(">kWh"), &tr!(">orders")]);
    // The usual layout: the highest offer at the top, and the best offer and bid in the middle.
    let offers = book.offers.iter().rev().map(|level| (tr!("offer"), level));
    let bids = book.bids.iter().map(|level| (tr!("bid"), level));
    for (side, level) in offers.chain(bids) {
        table.row(vec![
            side,
            shown::price(level.price),
            shown::kwh(level.quantity.0.into()),
            level.orders.to_string(),
        ]);
    }
    output.print(&book, |writer| {
        let gate = if book.open {
            tr!("open for orders")
        } else {
            tr!("closed for orders")
        };
        let mode = match book.mode {
            MarketMode::CallAuction => tr!("call auction"),
            MarketMode::Continuous => tr!("continuous"),
        };
        let interval = park.interval_text(interval);
        writeln!(writer, "{interval}, {mode}, {gate}")?;
        if let Some(traded) = &book.traded {
            let average = traded.average.unwrap_or(traded.last);
            let text = tr!(
                "traded so far: {0} in one trade, at {1}"
                    | "traded so far: {0} in {n} trades, average price {1}, last price {2}"
                        % traded.trades,
                shown::energy(traded.volume),
                shown::unit_price(average),
                shown::unit_price(traded.last)
            );
            writeln!(writer, "{text}")?;
        }
        table.write(writer, &tr!("no open orders"))
    })
}
