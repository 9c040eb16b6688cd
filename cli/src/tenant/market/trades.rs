//! `wattle trades`: what a tenant traded through the pool, contracts and orders.

use tr::tr;
use wattle_client::api::{Standing, Trade};
use wattle_formats::bill::{LineKind, Section};
use wattle_formats::books::narrow;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::order::Side;
use wattle_market::units::Price;
use wattle_ordered::Map;
use wattle_reports::trading::TradedEnergy;
use wattle_reports::usage::{Settled, Totals};
use wattle_words::document::Block;
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;
use wattle_words::{moment, shown};

use crate::shared::client::accounts::current_lines;
use crate::shared::client::park::{Park, RangeArgs, parts};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::trade_table::{side_text, table};

/// An allowance for the intervals between the next gate and the last settlement.
const SETTLEMENT_LAG: u64 = 2 * DeliveryInterval::PER_HOUR;

pub(crate) fn run(
    args: &RangeArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    output.show_times(park.offset());
    let mut period = park.period(&args.period)?;
    // Deliveries are summed by day, so the text does not start in the middle of one unless asked.
    if !output.is_json() && args.period.from.is_none() {
        // Settlement lags behind the gate, and yesterday must not drop out before today is over.
        if args.period.month.is_none() {
            period.0 = period.0.minus(SETTLEMENT_LAG);
        }
        let quarter = LocalQuarter::of(period.0, park.offset()).quarter_of_day;
        period.0 = period.0.minus(quarter.into());
    }
    let (client, participant) = park.private_of(&args.who)?;
    let trades = parts(
        period,
        |from, to| client.trades(participant, from, to),
        |all, mut more| {
            all.trades.append(&mut more.trades);
            all.log = more.log;
        },
    )?;
    if output.is_json() {
        return output.print(&trades, |_| Ok(()));
    }
    let first = period.0.max(park.genesis.body().first_interval);
    let lines = current_lines(
        &client,
        participant,
        (first, period.1.min(park.status.next_gate)),
    )?;
    let is_provisional = lines
        .iter()
        .any(|line| line.standing == Standing::Provisional);
    let settled = Vec::from_iter(
        lines
            .into_iter()
            .map(|line| Settled::new(line, Vec::new(), None)),
    );
    let totals: Totals = Totals::by_interval(&settled).iter().sum();
    let total = TradedEnergy::of_totals(&totals);
    let undelivered = total.from_grid - TradedEnergy::of_charges(&totals.charges).from_grid;
    let deliveries = deliveries(&settled, &trades.trades, park.offset());
    let lapsed = |from, to| client.lapsed_orders(participant, from, to);
    let mut orders = [
        trades.trades,
        parts(period, lapsed, |all, more| all.extend(more))?,
    ]
    .concat();
    orders.sort_by_key(|it| it.leaf);
    output.print(&(), |writer| {
        if (total.bought, total.sold, total.income) != (0, 0, 0) {
            let label = if total.income < 0 {
                tr!("Total paid, before wheeling")
            } else {
                tr!("Total received")
            };
            let mut figures = total.figures();
            if undelivered > 0 {
                figures.push((
                    tr!("Supplied by the grid in a seller's place"),
                    tr!("{} kWh", shown::short_kwh(undelivered)),
                ));
            }
            figures.push((label, shown::money(total.income.abs())));
            Block::Figures(figures).write_text(writer)?;
            if is_provisional {
                paragraph(
                    writer,
                    &tr!("These figures are provisional until the final settlement."),
                )?;
            }
            writeln!(writer)?;
        }
        if orders.is_empty() {
            let nothing =
                tr!("Nothing was traded in this period; choose another with --from and --to.");
            return deliveries.write(writer, &nothing);
        }
        if !deliveries.is_empty() {
            deliveries.write(writer, "")?;
            writeln!(writer)?;
        }
        table(&park, &orders).write(writer, "")
    })
}

/// Each day's energy from the pool and from solar contracts, and what orders left undelivered or
/// unused. Like a fill's, an amount is positive if the tenant receives it.
fn deliveries(lines: &[Settled], fills: &[Trade], offset: i16) -> Table {
    let mut table = Table::of([
        tr!("day"),
        tr!("side"),
        tr!(">kWh"),
        tr!(">price"),
        tr!(">CNY"),
        tr!("via"),
    ]);
    // The energy sold and the money received through orders, which share a posting with contracts.
    let mut ordered: Map<_, (i128, i128)> = Map::new();
    for fill in fills {
        let sum = ordered.entry((fill.interval, fill.point)).or_default();
        let sign = if fill.side == Side::Sell { 1 } else { -1 };
        *sum = (
            sum.0 + sign * i128::from(fill.filled.0),
            sum.1 + i128::from(fill.amount.0),
        );
    }
    let mut sums: Map<_, (i128, i128)> = Map::new();
    for settled in lines {
        let day = moment::day_and_time(settled.line.interval, offset).0;
        for charge in settled.charges() {
            let sign = if charge.kind.section() == Section::Sales {
                1
            } else {
                -1
            };
            let mut net = (sign * charge.energy, -charge.amount);
            let via = match charge.kind {
                LineKind::PoolBought | LineKind::PoolSold => tr!("pool"),
                LineKind::Shortfall => tr!("buy-back, not delivered"),
                LineKind::Excess => tr!("sell-back, not used"),
                LineKind::ForwardBought | LineKind::ForwardSold => {
                    let orders = ordered
                        .get(&(settled.line.interval, settled.line.point))
                        .copied();
                    net = orders.map_or(net, |(energy, amount)| (net.0 - energy, net.1 - amount));
                    tr!("contract")
                }
                _ => continue,
            };
            if net.0 != 0 {
                let sum = sums.entry((day.clone(), via, net.0 > 0)).or_default();
                *sum = (sum.0 + net.0, sum.1 + net.1);
            }
        }
    }
    for ((day, via, is_sale), (energy, amount)) in sums {
        table.row([
            day,
            side_text(if is_sale { Side::Sell } else { Side::Buy }),
            shown::kwh(energy.abs()),
            shown::average(Price(narrow(amount / energy))),
            shown::yuan(amount),
            via,
        ]);
    }
    table
}
