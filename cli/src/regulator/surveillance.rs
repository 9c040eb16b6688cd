//! `wattle surveillance`: market concentration and conduct, from an export.

use clap::Args as ClapArgs;
use tr::tr;
use wattle_analysis::surveillance::surveillance;
use wattle_verdict::reports::OPEN_END;
use wattle_verdict::reports::surveillance::MarketReport;

use crate::shared::arguments::time_argument::{Moment, Month};
use crate::shared::exports::export::{Export, ExportArgs};
use crate::shared::exports::verified::progress;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, PageFormat};

/// `wattle surveillance`.
#[derive(Debug, ClapArgs)]
pub(crate) struct SurveillanceArgs {
    #[command(flatten)]
    pub(crate) export: ExportArgs,

    /// First delivery interval [default: the first with an order]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    /// Last delivery interval [default: the last with an order]
    #[arg(long, value_name = "TIME")]
    pub(crate) to: Option<Moment>,

    /// Calendar month in park time, instead of --from and --to
    #[arg(long, value_name = "YYYY-MM", conflicts_with_all = ["from", "to"])]
    pub(crate) month: Option<Month>,

    /// Output format
    #[arg(long, value_enum, default_value_t = PageFormat::Text)]
    pub(crate) format: PageFormat,
}

pub(crate) fn run(
    args: &SurveillanceArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != PageFormat::Text)?;
    let export = Export::open(&args.export, settings)?;
    let mut period = export.period(args.month, [args.from, args.to])?;
    let from = export.start(period.from, export.complete_from.orders)?;
    period.from = Some(from);
    let report = surveillance(&export.directory, period, &mut progress("analyzed"))
        .map_err(|error| Failure::of(Exit::Failure, &error, tr!("download the export again")))?;
    let basis = export.basis((from, period.to.unwrap_or(OPEN_END)))?;
    let differences = report.differences.join("; ");
    let report = MarketReport { basis, report };
    output.document(&report, &report.document(), args.format)?;
    if differences.is_empty() {
        return Ok(());
    }
    let next = tr!("verify the export with: wattle verify EXPORT --policy FILE");
    Err(Failure::new(Exit::Verification, differences, next))
}
