//! `wattle prices`: clearing prices and volumes.

use serde::Serialize;
use tr::tr;
use wattle_client::Client;
use wattle_client::api::{ClearedInterval, Prices, Surplus};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_reports::labels::unposted_text;
use wattle_words::document::Document;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;

use crate::shared::client::accounts::await_draft;
use crate::shared::client::park::{Park, PeriodArgs, parts};
use crate::shared::client::records::if_available;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

#[derive(Serialize)]
struct Report<'a> {
    #[serde(flatten)]
    posted: &'a Prices,
    /// The intervals whose pool differs with all readings so far.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    current: Vec<&'a ClearedInterval>,
    /// The unsold solar energy, which needs a tenant's key.
    #[serde(skip_serializing_if = "Option::is_none")]
    surplus: Option<Surplus>,
}

pub(crate) fn run(
    args: &PeriodArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    output.show_times(park.offset());
    let period = park.period(args)?;
    let key = park.reader_key()?;
    let client = park.private_client(key.clone());
    let tenant = park.holder(&key.public()).ok();
    if_available(await_draft(&client, None, period.1))?;
    let spare = tenant.map(|tenant| spare_power(tenant, &client, &park));
    let (surplus, spare) = spare.transpose()?.flatten().unzip();

    let join = |all: &mut Prices, more: Prices| {
        all.intervals.extend(more.intervals);
        all.log = more.log;
    };
    let current = parts(period, |from, to| client.current_prices(from, to), join)?;
    let posted = parts(period, |from, to| client.prices(from, to), join)?;
    let is_unposted = |one: &ClearedInterval| {
        let index = posted
            .intervals
            .binary_search_by_key(&one.interval, |it| it.interval);
        one.settled && !index.is_ok_and(|index| posted.intervals[index] == *one)
    };
    let report = Report {
        posted: &posted,
        surplus,
        current: current
            .intervals
            .iter()
            .filter(|it| is_unposted(it))
            .collect(),
    };
    output.print(&report, |writer| {
        let nothing = tr!("no clearing prices in this period; choose another with --from and --to");
        table(&current, is_unposted, &park).write(writer, &nothing)?;
        if !report.current.is_empty() {
            paragraph(writer, &unposted_text())?;
        }
        if let Some(spare) = spare {
            writeln!(writer)?;
            spare.write_text(writer)?;
        }
        Ok(())
    })
}

/// The unsold surplus, and its hours with the prices of the tenant's first point.
fn spare_power(
    tenant: ParticipantId,
    client: &Client,
    park: &Park<'_>,
) -> Result<Option<(Surplus, Document)>, Failure> {
    let surplus = if_available(client.surplus())?;
    let registry = client.registry()?;
    let now = park.office(&registry).now;
    let pool = client.outlook(now, now.plus(2 * DeliveryInterval::PER_DAY), None)?;
    let own = registry
        .points
        .iter()
        .find(|it| it.point.participant == tenant && it.until.is_none_or(|end| end > now));
    Ok(surplus.zip(own).and_then(|(surplus, own)| {
        let document = wattle_reports::surplus::spare_hours(
            &surplus,
            &pool,
            own.point.id,
            now,
            &registry,
            &park.genesis,
        )?;
        Some((surplus, document))
    }))
}

fn table(
    prices: &Prices,
    is_unposted: impl Fn(&ClearedInterval) -> bool,
    park: &Park<'_>,
) -> Table {
    // Most parks hold no joint auctions, and need no columns for them.
    let is_joint = prices.intervals.iter().any(|one| one.joint.is_some());
    let mut header = vec![
        tr!("interval"),
        tr!(">price"),
        tr!(">kWh"),
        tr!(">bids"),
        tr!(">offers"),
        tr!(">pool price"),
    ];
    let has_volumes = prices.intervals.iter().any(|one| one.pool_volume.is_some());
    header.extend(has_volumes.then(|| tr!(">pool kWh")));
    if is_joint {
        header.extend([tr!(">day-ahead"), tr!(">DA kWh")]);
    }
    let mut table = Table::of(header);
    let or_dash = |text: Option<String>| text.unwrap_or_else(|| "-".to_owned());
    let row = |cleared: &ClearedInterval| {
        let pool = cleared.pool_volume.filter(|_| cleared.settled);
        let mut row = vec![
            park.interval_text(cleared.interval) + if is_unposted(cleared) { "*" } else { "" },
            or_dash(cleared.price.map(shown::price)),
            shown::kwh(cleared.volume.0.into()),
            cleared.bids.to_string(),
            cleared.offers.to_string(),
            or_dash(cleared.pool_price.map(shown::price)),
        ];
        row.extend(has_volumes.then(|| or_dash(pool.map(|it| shown::kwh(it.0.into())))));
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
