//! `wattle carbon`: emissions and green energy reports.

pub(crate) mod args;
pub(crate) mod green;

use wattle_analysis::green_use::GreenUse;
use wattle_verdict::reports::carbon::Carbon;

use crate::shared::arguments::declaration;
use crate::shared::client::park::{Park, TENANT_KEY};
use crate::shared::exports::export::{Export, factors, nothing_settled};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::{Output, ReportFormat};
use args::CarbonCommand;
use green::own;

pub(crate) fn run(
    command: &CarbonCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let args = match command {
        CarbonCommand::Report(args) => args,
        CarbonCommand::Green(args) => return green::run(args, settings, output),
        CarbonCommand::Own(args) => return own::run(args, settings, output),
        CarbonCommand::Declare(args) => {
            let park = Park::open(settings)?;
            return declaration::declare(args, &park.key(TENANT_KEY)?, &park, output);
        }
    };
    output.check_format(args.format != ReportFormat::Text)?;
    let set = factors(args.factors.as_deref())?;
    let export = Export::open(&args.export, settings)?;
    let (from, to) = export.settled_period(args.year, args.month)?;
    let (opening, period, basis) = export.open_with_draft((from, to))?;
    let uses = GreenUse::of(&opening, None, period.0, period.1)?;
    let intervals = (args.year.is_some() || args.month.is_some()).then(|| to.0 - from.0 + 1);
    let report = Carbon::new(basis, &uses, intervals, set);
    let mut report = report.ok_or_else(nothing_settled)?;
    report.add_accounts(&opening, export.ledger())?;
    output.report(&report, args.format)
}
