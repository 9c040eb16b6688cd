//! Explains a tenant's amount from a node's responses, for users who have no export.

use serde::Serialize;
use tr::tr;
use wattle_client::api::{SettledLine, Trade};
use wattle_client::{Client, ClientError};
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::PostingKind;
use wattle_ordered::Map;
use wattle_reports::energy::{self, PurchasesAndSales};
use wattle_reports::labels::unposted_text;
use wattle_reports::statement::is_unposted;
use wattle_words::terminal::paragraph;

use super::answer::{self, MeterRegisters};
use crate::shared::arguments::point::own_point;
use crate::shared::client::accounts::current_lines;
use crate::shared::client::park::{Park, WhoArgs};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use crate::shared::terminal::trade_table;
use crate::tenant::statement::args::ExplainArgs;

/// Everything that the node reports about the amount.
#[derive(Debug, Serialize)]
struct NodeExplanation {
    /// Always false, because the values come from a single node.
    verified: bool,
    #[serde(flatten)]
    settled: SettledLine,
    meters: Vec<MeterRegisters>,
    trades: Vec<Trade>,
    energy: Map<PostingKind, PurchasesAndSales>,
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
    output.show_times(park.offset());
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
    let told = NodeExplanation {
        verified: false,
        energy: energy::of(std::slice::from_ref(&settled), &[]),
        meters: meters(&park, &client, point, interval)?,
        trades: trades
            .into_iter()
            .filter(|one| one.point == point)
            .collect(),
        settled,
        current,
    };
    let is_verbose = output.is_verbose();
    output.print(&told, |writer| {
        let settled = told.current.as_ref().unwrap_or(&told.settled);
        answer::write(writer, settled, &told.meters, park.offset())?;
        if is_verbose && !told.trades.is_empty() {
            writeln!(writer, "{}", tr!("Forward trades"))?;
            trade_table::table(&park, &told.trades).write(writer, "")?;
            writeln!(writer)?;
        }
        if told.current.is_some() {
            paragraph(writer, &unposted_text())?;
        }
        let source = tr!(
            "These values come from a single node. To recalculate them from the signed readings \
             and orders, ask the park office for a full export and pass it with --export."
        );
        paragraph(writer, &source)
    })
}

/// The point's meters.
fn meters(
    park: &Park<'_>,
    client: &Client,
    point: PointId,
    interval: DeliveryInterval,
) -> Result<Vec<MeterRegisters>, Failure> {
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
        // A tenant may not read registers from before it moved in.
        let register = |interval| match client.reading(meter.id, interval) {
            Ok(reading) => Ok(reading.register),
            Err(ClientError::Problem(_)) => Ok(None),
            Err(error) => Err(Failure::from(error)),
        };
        metered.push(MeterRegisters {
            meter: meter.id,
            kind: meter.kind,
            before: register(interval.minus(1))?,
            after: register(interval)?,
            energy: None,
            ratio: installed(meter.id).map(|it| it.ratio(interval)),
        });
    }
    Ok(metered)
}
