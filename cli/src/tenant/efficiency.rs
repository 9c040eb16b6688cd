//! `wattle efficiency …`: findings, alerts and verified savings.

pub(crate) mod args;
mod conditions;
mod file;

use std::time::Duration;

use serde_json::json;
use tr::tr;
use wattle_client::api::Efficiency;
use wattle_client::{Client, ClientError};
use wattle_efficiency::evidence::SiteReport;
use wattle_efficiency::inputs::Inputs;
use wattle_efficiency::switch_off::{SwitchOffTest, TestRequest};
use wattle_formats::registration::ParticipantId;
use wattle_market::point::PointId;
use wattle_words::date::Date;
use wattle_words::document::Block;
use wattle_words::shown;
use wattle_words::terminal::paragraph;

use crate::shared::arguments::point::{own_point, point_of};
use crate::shared::client::park::{Park, REGISTRAR_KEY, WhoArgs};
use crate::shared::files::meter_file;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, PageFormat};
use args::{EfficiencyCommand, EfficiencyRecordArgs, EfficiencyReportArgs, EfficiencyTestArgs};

/// A point's first report reads its history from disk, which may take the node's full time limit.
const TIMEOUT: Duration = Duration::from_secs(35);

pub(crate) fn run(
    command: &EfficiencyCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        EfficiencyCommand::Report(args) => report(args, settings, output),
        EfficiencyCommand::Record(args) => record(args, settings, output),
        EfficiencyCommand::Test(args) => test(args, settings, output),
    }
}

fn report(
    args: &EfficiencyReportArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != PageFormat::Text)?;
    let report = if let Some(path) = &args.file {
        let (report, prices) = file::analyze(path, args)?;
        let mut document =
            report.document("wattle efficiency test EQUIPMENT --site NAME --from DATE");
        document.notes([prices]);
        output.document(&report, &document, args.format)?;
        report
    } else {
        let (client, participant) = Park::open(settings)?.private_of(&args.who)?;
        let point = point_of(args.point, &args.who, settings)?;
        let response = fetch(client, (participant, point))?;
        let document = response.report.document("wattle efficiency test EQUIPMENT");
        output.document(&response, &document, args.format)?;
        response.report
    };
    if args.fail_on_alert && report.report.alerts.iter().any(|alert| alert.active) {
        return Err(Failure::new(
            Exit::Failure,
            tr!("an efficiency alert is active"),
            tr!("follow the advice in the report"),
        ));
    }
    Ok(())
}

fn fetch(
    client: Client,
    site: (ParticipantId, PointId),
) -> Result<Efficiency<SiteReport>, Failure> {
    let response = client.with_timeout(TIMEOUT).efficiency(site, None)?;
    response.ok_or_else(|| {
        Failure::usage(
            tr!("the node has no efficiency report for point {}", site.1.0),
            tr!(
                "check that the point is yours and the node is up to date, or specify a \
                 meter file"
            ),
        )
    })
}

fn test(
    args: &EfficiencyTestArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let (test, options) = match args.site.as_ref().zip(args.from) {
        Some((site, from)) => {
            let test = file::draw(&TestRequest::new(&args.equipment, from), site)?;
            let name = shown::argument(format!("{}={from}", test.equipment));
            (
                test,
                format!(" FILE --site {} --test {name}", shown::argument(site)),
            )
        }
        None => {
            let point = args.point.map(|point| format!(" --point {point}"));
            (start_test(args, settings)?, point.unwrap_or_default())
        }
    };

    let mut document = test.document();
    document.text(tr!("Afterward, read the result with:"));
    document.push(Block::Command(format!("wattle efficiency report{options}")));
    output.document(&test, &document, PageFormat::Text)
}

/// Stores a test on the nodes, and returns the nights that they drew.
fn start_test(args: &EfficiencyTestArgs, settings: &Settings) -> Result<SwitchOffTest, Failure> {
    let park = Park::open(settings)?;
    let (client, participant) = park.private_of(&WhoArgs { participant: None })?;
    let site = (participant, own_point(args.point, settings)?);

    let today = Date::of(park.status.park_time_ms, park.offset());
    let request = TestRequest::new(&args.equipment, args.from.unwrap_or(today.plus(1)));
    let client = client.with_timeout(TIMEOUT);
    saved_on(client.start_efficiency_test(site, json!(request).to_string().as_bytes()))?;

    let results = fetch(client, site)?.report.evidence.tests;
    let stored = results
        .into_iter()
        .map(|it| it.test)
        .find(|it| it.start == request.start);
    stored.ok_or_else(|| {
        Failure::new(
            Exit::Failure,
            tr!("this node has not saved the test"),
            tr!("repeat the command"),
        )
    })
}

fn record(
    args: &EfficiencyRecordArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let mut update = conditions::read(
        Inputs::default(),
        &args.conditions,
        &args.measure,
        park.offset(),
    )?;
    update.remove.clone_from(&args.remove);
    update.opening_hours = args.opening_hours;
    let (client, site) = if args.all_tenants {
        (park.private_client(park.key(REGISTRAR_KEY)?), None)
    } else {
        let (client, participant) = park.private_of(&WhoArgs { participant: None })?;
        (
            client,
            Some((participant, own_point(args.point, settings)?)),
        )
    };
    let nodes = saved_on(client.update_efficiency(site, json!(update).to_string().as_bytes()))?;
    output.print(&json!({ "nodes": nodes }), |writer| {
        paragraph(writer, &tr!("Saved on {}.", nodes.join(", ")))
    })
}

/// The nodes that stored a record, of which there must be one. Warns of the others.
fn saved_on(results: Vec<(String, Result<(), ClientError>)>) -> Result<Vec<String>, Failure> {
    let mut nodes = Vec::new();
    let mut failures = Vec::new();
    for (url, result) in results {
        match result {
            Ok(()) => nodes.push(url),
            Err(error) => failures.push((url, error)),
        }
    }
    if nodes.is_empty() {
        return Err(failures.remove(0).1.into());
    }
    for (url, error) in failures {
        meter_file::show(&[tr!("warning: not saved on {0}: {1}", url, error)]);
    }
    Ok(nodes)
}
