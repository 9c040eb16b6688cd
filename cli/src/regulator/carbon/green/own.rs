//! `wattle carbon own`: a tenant's green energy use, fetched from a node so that it needs no export
//! of the whole ledger.

use std::collections::BTreeMap;
use std::time::Duration;

use tr::tr;
use wattle_analysis::green_trace::GreenTrace;
use wattle_client::api::GreenMonth;
use wattle_market::interval::DeliveryInterval;
use wattle_reports::footprint::Footprint;
use wattle_reports::labels::extent_text;
use wattle_verdict::reports::green::{Green, Origin};

use crate::regulator::carbon::args::CarbonOwnArgs;
use crate::shared::client::accounts;
use crate::shared::client::accounts::await_dated_draft;
use crate::shared::client::park::Park;
use crate::shared::exports::export::of_year;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, ReportFormat};

/// The node calculates one month at a time. This is the most times that it is polled meanwhile.
const ASKED_MAX: usize = 200;

const PAUSE: Duration = Duration::from_millis(200);

pub(crate) fn run(
    args: &CarbonOwnArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != ReportFormat::Text)?;
    let park = Park::open(settings)?;
    let offset = park.offset();
    let settled = DeliveryInterval::containing(park.status.park_time_ms);
    let period = match (args.year, args.month) {
        (Some(year), _) => of_year(year, offset)?,
        (None, Some(month)) => month.intervals(offset)?,
        // Default to the last complete month.
        (None, None) => {
            let this = settled.last_of_month(offset);
            let before = this.minus(31 * DeliveryInterval::PER_DAY);
            // A new park has only the current month.
            let before = before.max(park.genesis.body().first_interval);
            (before, before.last_of_month(offset))
        }
    };
    let (client, participant) = park.private_of(&args.who)?;
    await_dated_draft(&client, participant, period.1, &park)?;
    let mut trace = GreenTrace::default();
    let mut at = period.0.max(park.genesis.body().first_interval);
    let mut log = None;
    let mut has_totals = true;
    while at <= period.1.min(settled) {
        let month = poll_month(|| Ok(client.green(participant, at)?))?;
        log = Some(month.log);
        has_totals &= month.park.is_some() || month.settled.is_none();
        add(&mut trace, &month);
        if month.awaited.is_some() {
            break;
        }
        at = at.last_of_month(offset).next();
    }
    let nothing = || {
        Failure::new(
            Exit::Failure,
            tr!("nothing has been settled in this period yet"),
            tr!("choose another --month"),
        )
    };
    let log = log.ok_or_else(nothing)?;
    let registry = client.registry()?;
    let points = registry.points.iter().map(|known| &known.point);
    trace.owners = points.map(|point| (point.id, point.participant)).collect();
    let names = registry.participants.into_iter();
    trace.names = names.map(|known| (known.id, known.name)).collect();
    let origin = Origin::Node {
        verified: false,
        log: serde_json::json!(log),
        extent: extent_text(&log),
    };
    let report = Green::new(origin, park.genesis.body(), &trace, (None, None));
    let mut report = report.ok_or_else(nothing)?;
    if !has_totals {
        report.withhold_park();
    }

    let days = accounts::daily_totals(&client, participant, trace.range.ok_or_else(nothing)?)?;
    let footprint = Footprint::of(&days.days.iter().sum());
    output.report(&report.with_footprint(footprint), args.format)
}

/// Polls until the node has calculated the month.
fn poll_month(ask: impl Fn() -> Result<GreenMonth, Failure>) -> Result<GreenMonth, Failure> {
    for _ in 0..ASKED_MAX {
        let month = ask()?;
        if month.reached == month.month {
            return Ok(month);
        }
        inform!("{}", tr!("calculated up to {}", month.reached));
        std::thread::sleep(PAUSE);
    }
    Err(Failure::new(
        Exit::Failure,
        tr!("the node is still calculating the report"),
        tr!("try again shortly, and the calculation will resume"),
    ))
}

fn add(trace: &mut GreenTrace, month: &GreenMonth) {
    trace.missing_readings.clone_from(&month.awaited);
    // A month without readings would make the earlier ones unknown too.
    if month.awaited.is_some() && month.withheld.is_some() && trace.range.is_some() {
        return;
    }
    trace.estimated_lines += month.estimated_lines;
    trace.park += month.park.unwrap_or_default().into();
    for of in &month.points {
        *trace.points.entry(of.point).or_default() += (*of).into();
    }
    trace.restatements.extend(&month.restatements);
    trace.withheld = trace.withheld.max(month.withheld);
    trace.intervals += month.intervals;
    trace.provisional += month.provisional;
    if let Some((first, last)) = month.settled {
        let begin = trace.range.map_or(first, |(begin, _)| begin);
        trace.range = Some((begin, last));
    }
    let settings = month.settings.iter();
    let settings: BTreeMap<_, _> = settings.map(|row| (row.from, row.terms.clone())).collect();
    trace.settings.extend(settings);
}
