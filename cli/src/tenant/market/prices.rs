//! `wattle prices`: what cleared.

use tr::tr;
use wattle_client::api::{ClearedInterval, Prices};
use wattle_reports::labels::extent_text;
use wattle_words::shown;
use wattle_words::table::Table;

use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::park::{Park, PeriodArgs, parts};
use crate::client::settings::Settings;

pub(crate) fn run(
    args: &PeriodArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let prices = parts(
        park.period(args)?,
        |from, to| park.client.prices(from, to),
        |all, mut more| {
            all.intervals.append(&mut more.intervals);
            all.log = more.log;
        },
    )?;
    let table = table(&prices, &park);
    output.print(&prices, |writer| {
        let nothing = tr!("no clearing prices in this period; choose another with --from and --to");
        table.write(writer, &nothing)?;
        writeln!(writer, "{}", extent_text(&prices.log))
    })
}

fn table(prices: &Prices, park: &Park<'_>) -> Table {
    // Most parks hold no joint auctions, and need no columns for them.
    let is_joint = prices.intervals.iter().any(|one| one.joint.is_some());
    let mut header = vec![
        tr!("interval"),
        tr!(">price"),
        tr!(">kWh"),
        tr!(">bids"),
        tr!(">offers"),
        tr!(">pool price"),
        tr!(">pool kWh"),
    ];
    if is_joint {
        header.extend([tr!(">day-ahead"), tr!(">DA kWh")]);
    }
    let header: Vec<&str> = header.iter().map(String::as_str).collect();
    let mut table = Table::new(&header);
    let or_dash = |text: Option<String>| text.unwrap_or_else(|| "-".to_owned());
    let row = |cleared: &ClearedInterval| {
        let pool = cleared.settled.then_some(cleared.pool_volume);
        let mut row = vec![
            park.interval_text(cleared.interval),
            or_dash(cleared.price.map(shown::price)),
            shown::kwh(cleared.volume.0.into()),
            cleared.bids.to_string(),
            cleared.offers.to_string(),
            or_dash(cleared.pool_price.map(shown::price)),
            or_dash(pool.map(|volume| shown::kwh(volume.0.into()))),
        ];
        if is_joint {
            let joint = cleared.joint.as_ref();
            row.push(or_dash(joint.map(|joint| shown::price(joint.price))));
            row.push(or_dash(
                joint.map(|joint| shown::kwh(joint.volume.0.into())),
            ));
        }
        row
    };
    for cleared in &prices.intervals {
        table.row(row(cleared));
    }
    table
}
