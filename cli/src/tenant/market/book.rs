//! `wattle book`: the open orders of the coming periods, or of one interval.

mod results;

use std::io::{self, Write};

use clap::Args as ClapArgs;
use serde::Serialize;
use tr::tr;
use wattle_client::api::{Book, BookPeriod, Level, OrderBooks, Status};
use wattle_client::{Client, ClientError};
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::registration::MarketMode;
use wattle_market::interval::DeliveryInterval;
use wattle_reports::offers::period_text;
use wattle_words::moment::minute_text;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::line;

use crate::shared::arguments::time_argument::TimeRange;
use crate::shared::client::market::{POLL_PAUSE, outlast_outage};
use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use results::{Outcome, Results};

/// `wattle book`.
#[derive(Debug, ClapArgs)]
pub(crate) struct BookArgs {
    /// Delivery interval or range, such as 12:00 or "tomorrow 18:00-21:00" [default: all that are
    /// open]
    #[arg(long, visible_alias = "at", value_name = "TIME")]
    pub(crate) interval: Option<TimeRange>,

    /// Show the book again whenever it changes, and each interval's auction and pool
    #[arg(short, long)]
    pub(crate) follow: bool,
}

/// The book of the first interval, and the periods with orders.
#[derive(Serialize)]
struct Report {
    #[serde(flatten)]
    book: Book,
    periods: Vec<BookPeriod>,
    /// The auctions and pools that have cleared since the last report of `--follow`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    results: Vec<Outcome>,
    /// Whether only that interval is shown.
    #[serde(skip)]
    is_single: bool,
}

pub(crate) fn run(
    args: &BookArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let client = park.reader()?;
    output.show_times(park.offset());
    let range = match args.interval {
        Some(range) => Some((
            range.start.interval(park.clock())?,
            u64::from(range.intervals) - 1,
        )),
        None => None,
    };
    let read = |status: &Status| {
        let (first, later) = range.unwrap_or((status.next_gate, ORDER_HORIZON_INTERVALS));
        Report::read(first, later, &client, &park)
    };

    if !args.follow {
        let report = read(&park.status)?;
        return output.print(&report, |writer| report.write(writer, &park));
    }

    let chosen = range.map(|(first, later)| (first, first.plus(later)));
    let mut results = Results::new(&park.status, chosen);
    let mut shown: Option<Report> = None;
    loop {
        let (report, time) = outlast_outage(
            || tr!("No node answers. Waiting to continue."),
            || {
                let status = park.client.status()?;
                let mut report = read(&status)?;
                report.results = results.next(&status, &client)?;
                Ok((report, status.park_time_ms))
            },
        )?;

        let has_changed = shown.is_none_or(|shown| report.differs_from(&shown));
        if has_changed || !report.results.is_empty() {
            output.update(&report, |writer| {
                let mut results = report.results.iter();
                results.try_for_each(|result| line(writer, &result.text(&park)))?;
                if has_changed {
                    line(writer, &tr!("As of {}", minute_text(time, park.offset())))?;
                    report.write(writer, &park)?;
                    writeln!(writer)?;
                }
                Ok(())
            })?;
        }
        shown = Some(report);
        std::thread::sleep(POLL_PAUSE);
    }
}

impl Report {
    /// The books of `first` and of this many `later` intervals.
    fn read(
        first: DeliveryInterval,
        later: u64,
        client: &Client,
        park: &Park<'_>,
    ) -> Result<Report, ClientError> {
        let book = client.book(first)?;
        let listed = match later {
            0 => None,
            _ => Some(client.order_books(first, first.plus(later))?),
        };

        let is_single = listed.is_none();
        let periods = listed
            .unwrap_or_else(|| OrderBooks::of([book.clone()], park.offset()))
            .periods;
        Ok(Report {
            book,
            periods,
            results: Vec::new(),
            is_single,
        })
    }

    fn differs_from(&self, other: &Report) -> bool {
        let heading = |it: &Book| (it.interval, it.open, it.mode, it.traded.clone());
        self.periods != other.periods
            || self.is_single && heading(&self.book) != heading(&other.book)
    }

    fn write(&self, writer: &mut dyn Write, park: &Park<'_>) -> io::Result<()> {
        if self.is_single {
            write_interval(writer, &self.book, park)
        } else {
            write_periods(writer, &self.periods, park.offset())
        }
    }
}

/// The usual layout: the highest offer at the top, and the best offer and bid in the middle.
fn rows(offers: &[Level], bids: &[Level]) -> Vec<Vec<String>> {
    let offers = offers.iter().rev().map(|level| (tr!("offer"), level));
    let bids = bids.iter().map(|level| (tr!("bid"), level));
    let row = |(side, level): (String, &Level)| {
        vec![
            side,
            shown::price(level.price),
            shown::kwh(level.quantity.0.into()),
            level.orders.to_string(),
        ]
    };
    offers.chain(bids).map(row).collect()
}

fn write_periods(writer: &mut dyn Write, periods: &[BookPeriod], offset: i16) -> io::Result<()> {
    let mut table = Table::of([
        tr!("period"),
        tr!("side"),
        tr!(">price"),
        tr!(">kWh per interval"),
        tr!(">orders"),
    ]);
    for period in periods {
        for mut row in rows(&period.offers, &period.bids) {
            row.insert(0, period_text(period.first, period.last, offset));
            table.row(row);
        }
    }
    table.write(writer, &tr!("no open orders"))
}

fn write_interval(writer: &mut dyn Write, book: &Book, park: &Park<'_>) -> io::Result<()> {
    let gate = if book.open {
        tr!("open for orders")
    } else {
        tr!("closed for orders")
    };
    let mode = match book.mode {
        MarketMode::CallAuction => tr!("call auction"),
        MarketMode::Continuous => tr!("continuous"),
    };
    writeln!(
        writer,
        "{}, {mode}, {gate}",
        park.interval_text(book.interval)
    )?;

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

    let mut table = Table::new(&[&tr!("side"), &tr!(">price"), &tr!(">kWh"), &tr!(">orders")]);
    for row in rows(&book.offers, &book.bids) {
        table.row(row);
    }
    table.write(writer, &tr!("no open orders"))
}
