//! `wattle trades`: what a tenant traded through the pool, contracts and orders.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_client::api::{Standing, Trade, Trades};
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_reports::trading::TradedEnergy;
use wattle_reports::usage::{Settled, Totals};
use wattle_words::document::Block;
use wattle_words::shown;
use wattle_words::terminal::paragraph;

use crate::shared::client::accounts::{await_dated_draft, current_lines};
use crate::shared::client::park::{Park, RangeArgs, parts};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::deliveries::{self, Delivery};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::trade_table;

/// An allowance for the intervals between the next gate and the last settlement.
const SETTLEMENT_LAG: u64 = 2 * DeliveryInterval::PER_HOUR;

/// Everything that was traded in a period.
#[derive(Debug, Serialize)]
struct Report {
    /// The orders' fills.
    #[serde(flatten)]
    fills: Trades,
    from: DeliveryInterval,
    to: DeliveryInterval,
    totals: PeriodTotals,
    deliveries: Vec<Delivery>,
    /// The orders that closed without any fill.
    lapsed: Vec<Trade>,
}

/// The sums of the settled intervals.
#[derive(Debug, Serialize)]
struct PeriodTotals {
    #[serde(flatten)]
    traded: TradedEnergy,
    /// The Wh that the grid supplied in a seller's place.
    replaced_by_grid: i128,
    is_provisional: bool,
}

pub(crate) fn run(
    args: &RangeArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    output.show_times(park.offset());
    let mut period = park.period(&args.period)?;
    // Deliveries are summed by day, so the text does not start in the middle of one unless asked.
    // A script that runs daily would then get some fills twice.
    if !output.is_json() && args.period.from.is_none() {
        // Settlement lags behind the gate, and yesterday must not drop out before today is over.
        if args.period.month.is_none() {
            period.0 = period.0.minus(SETTLEMENT_LAG);
        }
        let quarter = LocalQuarter::of(period.0, park.offset()).quarter_of_day;
        period.0 = period.0.minus(quarter.into());
    }

    let (client, participant) = park.private_of(&args.who)?;
    let fills = parts(
        period,
        |from, to| client.trades(participant, from, to),
        |all, mut more| {
            all.trades.append(&mut more.trades);
            all.log = more.log;
        },
    )?;
    let lapsed = |from, to| client.lapsed_orders(participant, from, to);
    let lapsed = parts(period, lapsed, |all, more| all.extend(more))?;
    let first = period.0.max(park.genesis.body().first_interval);
    await_dated_draft(&client, participant, period.1, &park)?;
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
    let traded = TradedEnergy::of_totals(&totals);
    let report = Report {
        from: period.0,
        to: period.1,
        totals: PeriodTotals {
            traded,
            replaced_by_grid: traded.from_grid
                - TradedEnergy::of_charges(&totals.charges).from_grid,
            is_provisional,
        },
        deliveries: deliveries::by_day(&settled, &fills.trades, park.offset()),
        fills,
        lapsed,
    };
    output.print(&report, |writer| report.write(writer, &park))
}

impl Report {
    fn write(&self, writer: &mut dyn Write, park: &Park<'_>) -> io::Result<()> {
        self.totals.write(writer)?;

        let deliveries = deliveries::table(&self.deliveries);
        let mut orders = [&self.fills.trades[..], &self.lapsed].concat();
        orders.sort_by_key(|order| order.leaf);
        if orders.is_empty() {
            let nothing =
                tr!("Nothing was traded in this period; choose another with --from and --to.");
            return deliveries.write(writer, &nothing);
        }

        if !deliveries.is_empty() {
            deliveries.write(writer, "")?;
            writeln!(writer)?;
        }
        trade_table::table(park, &orders).write(writer, "")
    }
}

impl PeriodTotals {
    fn write(&self, writer: &mut dyn Write) -> io::Result<()> {
        let traded = self.traded;
        if (traded.bought, traded.sold, traded.income) == (0, 0, 0) {
            return Ok(());
        }

        // A seller that delivered nothing has only paid.
        let mut figures = traded.figures();
        figures.retain(|_| (traded.bought, traded.sold) != (0, 0));
        if self.replaced_by_grid > 0 {
            figures.push((
                tr!("Supplied by the grid in a seller's place"),
                tr!("{} kWh", shown::short_kwh(self.replaced_by_grid)),
            ));
        }
        let label = if traded.income < 0 {
            tr!("Total paid, before wheeling")
        } else {
            tr!("Total received")
        };
        figures.push((label, shown::money(traded.income.abs())));
        Block::Figures(figures).write_text(writer)?;

        if self.is_provisional {
            paragraph(
                writer,
                &tr!("These figures are provisional until the final settlement."),
            )?;
        }
        writeln!(writer)
    }
}
