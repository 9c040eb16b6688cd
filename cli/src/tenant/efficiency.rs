//! `wattle efficiency …`: findings, alerts and verified savings.

pub(crate) mod args;
mod conditions;
mod file;

use std::time::Duration;

use serde_json::json;
use tr::tr;
use wattle_efficiency::inputs::Inputs;
use wattle_efficiency::report::EfficiencyReport;
use wattle_words::terminal::paragraph;

use crate::client::failure::{Exit, Failure};
use crate::client::meter_file;
use crate::client::output::{Output, PageFormat};
use crate::client::park::{Park, REGISTRAR_KEY, WhoArgs};
use crate::client::point::point_of;
use crate::client::settings::Settings;
use args::{EfficiencyCommand, EfficiencyRecordArgs, EfficiencyReportArgs};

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
        let mut document = report.document();
        document.notes([prices]);
        output.document(&report, &document, args.format)?;
        report
    } else {
        let (client, participant) = Park::open(settings)?.private_of(&args.who)?;
        let point = point_of(args.point, &args.who, settings)?;
        let response = client
            .with_timeout(TIMEOUT)
            .efficiency::<EfficiencyReport>((participant, point), None)?;
        let response = response.ok_or_else(|| {
            Failure::usage(
                tr!("the node has no efficiency report for point {}", point.0),
                tr!(
                    "check that the point is yours and the node is up to date, or specify a \
                 meter file"
                ),
            )
        })?;
        let document = response.report.document();
        output.document(&response, &document, args.format)?;
        response.report
    };
    if args.fail_on_alert && report.alerts.iter().any(|alert| alert.active) {
        return Err(Failure::new(
            Exit::Failure,
            tr!("an efficiency alert is active"),
            tr!("follow the advice in the report"),
        ));
    }
    Ok(())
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
        (park.private_client(park.key(REGISTRAR_KEY)?)?, None)
    } else {
        let who = WhoArgs { participant: None };
        let (client, participant) = park.private_of(&who)?;
        (
            client,
            Some((participant, point_of(args.point, &who, settings)?)),
        )
    };
    let (mut nodes, mut failures) = (Vec::new(), Vec::new());
    for (url, result) in client.update_efficiency(site, json!(update).to_string().as_bytes()) {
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
    output.print(&json!({ "nodes": nodes }), |writer| {
        paragraph(writer, &tr!("Saved on {}.", nodes.join(", ")))
    })
}
