//! One's own amount taken apart from what a node tells, for who has no export.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_client::api::{SettledLine, Trade};
use wattle_client::{Client, ClientError};
use wattle_formats::registration::{MeterId, MeterKind, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::PostingKind;
use wattle_market::units::WattHours;
use wattle_ordered::Map;
use wattle_reports::energy::{self, BothWays};
use wattle_reports::labels::{kind_name, meter_name, unposted_text};
use wattle_reports::statement::is_unposted;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;

use crate::client::accounts::current_lines;
use crate::client::failure::{Exit, Failure};
use crate::client::output::Output;
use crate::client::park::{Park, WhoArgs};
use crate::client::point::own_point;
use crate::client::settings::Settings;
use crate::client::trade_table;
use crate::tenant::statement::args::ExplainArgs;

/// A meter of the point, with its registers around the interval; none where they were not reported.
#[derive(Debug, Serialize)]
struct Metered {
    meter: MeterId,
    kind: MeterKind,
    before: Option<WattHours>,
    after: Option<WattHours>,
    /// The transformer ratio, which nodes report under the billing rules.
    ratio: Option<Ratio>,
}

/// All that the node tells of the amount.
#[derive(Debug, Serialize)]
struct Told {
    /// It is one node's word.
    verified: bool,
    #[serde(flatten)]
    settled: SettledLine,
    meters: Vec<Metered>,
    trades: Vec<Trade>,
    energy: Map<PostingKind, BothWays>,
    /// The line with all readings so far, if that is not posted yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    current: Option<SettledLine>,
}

pub(super) fn run(
    args: &ExplainArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let interval = args.interval.interval(park.clock())?;
    let (client, participant) = park.private_of(&WhoArgs { participant: None })?;
    let point = own_point(args.point, settings)?;
    let lines = client.statement(participant, interval, interval)?.lines;
    let settled = lines.into_iter().find(|line| line.point == point);
    let current = current_lines(&client, participant, (interval, interval))?
        .into_iter()
        .find(|line| line.point == point && is_unposted(line));
    let unposted = || {
        Some(SettledLine {
            adjusted: None,
            ..current.clone()?
        })
    };
    let settled = settled.or_else(unposted).ok_or_else(|| {
        Failure::new(
            Exit::Failure,
            tr!(
                "you have no settlement for point {0} in the interval starting {1}",
                point.0,
                park.interval_text(interval)
            ),
            tr!(
                "intervals are settled one hour after they end. To list your points, run: \
                 wattle status"
            ),
        )
    })?;
    let trades = client.trades(participant, interval, interval)?.trades;
    let told = Told {
        verified: false,
        energy: energy::of(std::slice::from_ref(&settled), &[]),
        meters: meters(&park, &client, (point, interval))?,
        trades: trades
            .into_iter()
            .filter(|one| one.point == point)
            .collect(),
        settled,
        current,
    };
    output.print(&told, |writer| write(writer, &told, &park))
}

/// The point's meters.
fn meters(
    park: &Park<'_>,
    client: &Client,
    (point, interval): (PointId, DeliveryInterval),
) -> Result<Vec<Metered>, Failure> {
    let registry = park.registry()?;
    let installed = |id: MeterId| {
        registry
            .billing
            .iter()
            .flat_map(|it| &it.meters)
            .find(|it| it.meter == id)
    };
    let own = registry.meters.iter().filter(|meter| {
        installed(meter.id).map_or(Some(meter.point), |it| it.point(interval)) == Some(point)
    });
    let mut metered = Vec::new();
    for meter in own {
        // What was there before somebody moved in is not his to read.
        let register = |interval| match client.reading(meter.id, interval) {
            Ok(reading) => Ok(reading.register),
            Err(ClientError::Problem(_)) => Ok(None),
            Err(error) => Err(Failure::from(error)),
        };
        metered.push(Metered {
            meter: meter.id,
            kind: meter.kind,
            before: register(interval.minus(1))?,
            after: register(interval)?,
            ratio: installed(meter.id).map(|it| it.ratio(interval)),
        });
    }
    Ok(metered)
}

fn write(writer: &mut dyn Write, told: &Told, park: &Park<'_>) -> io::Result<()> {
    let settled = told.current.as_ref().unwrap_or(&told.settled);
    let Some(run) = settled.last() else {
        return paragraph(
            writer,
            &tr!("Settlement of this interval is on hold. Contact the park's registrar."),
        );
    };
    let heading = tr!(
        "Point {0}, 15 minutes starting {1}",
        settled.point.0,
        park.interval_text(settled.interval)
    );
    let mark = told.current.as_ref().map_or("", |_| "*");
    writeln!(writer, "{heading}{mark}\n\n{}", tr!("Meter readings"))?;
    for meter in &told.meters {
        write_meter(writer, meter)?;
    }
    if !run.substituted.is_empty() {
        let kinds: Vec<String> = run
            .substituted
            .iter()
            .map(|kind| meter_name(*kind))
            .collect();
        paragraph(
            writer,
            &tr!(
                "  Estimated because a reading was missing at settlement: {}.",
                kinds.join(", ")
            ),
        )?;
    }
    let line = &run.line;
    let text = tr!(
        "  Consumption: {0}. Net demand: {1}, of which {2} came from within the park. Surplus: \
         {3}.",
        shown::energy(line.load),
        shown::energy(line.need),
        shown::energy(line.received),
        shown::energy(line.surplus)
    );
    paragraph(writer, &text)?;
    if !told.trades.is_empty() {
        writeln!(writer, "\n{}", tr!("Forward trades"))?;
        trade_table::table(park, &told.trades).write(writer, "")?;
    }
    writeln!(
        writer,
        "\n{}",
        tr!("Quantity × price = amount (positive means you pay)")
    )?;
    amounts(settled, &told.trades).write(writer, &tr!("no charges or credits"))?;
    writeln!(writer)?;
    if told.current.is_some() {
        paragraph(writer, &unposted_text())?;
    }
    let text = tr!(
        "Grid-only cost: {}. These values come from a single node. To recalculate the posted \
         amounts from the signed readings and orders, ask the park office for a full export and \
         pass it with --export.",
        shown::detailed(-i128::from(line.grid_alone.0))
    );
    paragraph(writer, &text)
}

fn write_meter(writer: &mut dyn Write, metered: &Metered) -> io::Result<()> {
    let (id, kind) = (metered.meter, meter_name(metered.kind));
    let text = match (metered.before, metered.after) {
        (Some(low), Some(high)) => tr!(
            "  Meter {0} ({1}): {2} − {3} = {4}",
            id,
            kind,
            shown::energy(high),
            shown::energy(low),
            shown::energy(WattHours(high.0.saturating_sub(low.0)))
        ),
        _ if metered.ratio.is_some() => tr!(
            "  Meter {0} ({1}): no register readings for this interval",
            id,
            kind
        ),
        _ => tr!("  Meter {0} ({1}): a reading is missing", id, kind),
    };
    let text = match metered.ratio.filter(|ratio| *ratio != Ratio::ONE) {
        Some(ratio) => tr!(
            "{0}, transformer ratio {1}",
            text,
            wattle_files::ratio_text(ratio)
        ),
        None => text,
    };
    paragraph(writer, &text)
}

fn amounts(settled: &SettledLine, trades: &[Trade]) -> Table {
    let mut table = Table::new(&[&tr!("item"), &tr!(">kWh"), &tr!(">CNY/kWh"), &tr!(">CNY")]);
    let mut sum = 0;
    let signed = |trade: &Trade| match trade.side {
        Side::Sell => trade.filled.0,
        Side::Buy => -trade.filled.0,
    };
    let traded: i64 = trades.iter().map(signed).sum();
    let has_contract = settled
        .last()
        .is_some_and(|run| run.line.contracted.0 != traded);
    for (kind, ways) in &energy::of(std::slice::from_ref(settled), &[]) {
        let name = match kind {
            PostingKind::Forward if has_contract || trades.is_empty() => {
                tr!("solar contracts and forward trades")
            }
            _ => kind_name(*kind),
        };
        for (name, way) in [
            (tr!("{}, bought", name), ways.bought),
            (tr!("{}, sold", name), ways.sold),
        ] {
            if way.is_any() {
                sum += way.amount;
                table.row(vec![
                    name,
                    shown::kwh(way.energy),
                    way.price().map(shown::price).unwrap_or_default(),
                    shown::detailed_yuan(way.amount),
                ]);
            }
        }
    }
    if sum != 0 {
        let empty = String::new;
        table.row(vec![
            tr!("total"),
            empty(),
            empty(),
            shown::detailed_yuan(sum),
        ]);
    }
    table
}
