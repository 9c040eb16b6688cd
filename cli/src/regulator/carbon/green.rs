//! `wattle carbon green`: green energy by consumption, and the park's compliance indicators.

pub(crate) mod own;

use tr::tr;
use wattle_analysis::green_trace::GreenTrace;
use wattle_verdict::reports::green::{Green, Origin};

use super::args::CarbonGreenArgs;
use crate::shared::exports::export::{Export, factors, nothing_settled};
use crate::shared::exports::verified::stocks;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, ReportFormat};

pub(super) fn run(
    args: &CarbonGreenArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != ReportFormat::Text)?;
    let factors = factors(args.factors.as_deref())?;
    let export = Export::open(&args.export, settings)?;
    let (opening, period, basis) =
        export.open_with_draft(export.settled_period(args.year, args.month)?)?;
    let resume = args.export.resume.as_deref();
    let log = export.genesis.origin();
    let mut known = resume
        .map(|path| stocks::read(path, &log))
        .transpose()?
        .unwrap_or_default();
    let mut trace = GreenTrace::of(&opening, period, &known)?;
    if let Some(path) = resume {
        known.append(&mut trace.stocks);
        stocks::write(path, &log, &known)?;
    }
    let origin = Origin::Export(Box::new(basis));
    let report = Green::new(origin, export.genesis.body(), &trace, (args.year, factors));
    let mut report = report.ok_or_else(nothing_settled)?;
    report.add_accounts(&opening, export.ledger())?;
    output.report(&report, args.format)?;
    let failures = report.failures(args.max_estimated);
    if !args.check || failures.is_empty() {
        return Ok(());
    }
    Err(Failure::new(
        Exit::Failure,
        tr!("the compliance check failed: {}", failures.join("; ")),
        tr!("submit any missing readings, and review the indicators in the report"),
    ))
}
