//! Arguments of `wattle carbon`.

use clap::{Args as ClapArgs, Subcommand};
use wattle_words::amount::percent;

use crate::shared::arguments::declaration::DeclareArgs;
use crate::shared::arguments::time_argument::Month;
use crate::shared::client::park::WhoArgs;
use crate::shared::exports::export::ExportArgs;
use crate::shared::terminal::output::ReportFormat;

/// `wattle carbon …`.
#[derive(Debug, Subcommand)]
pub(crate) enum CarbonCommand {
    /// Report emissions per participant and for the park, offline from an export
    ///
    /// Energy is attributed to where it was consumed. The report states the emission factor, its
    /// year and source, and the limitations of the method.
    Report(CarbonReportArgs),
    /// Report green energy consumption and annual compliance ratios, offline from an export
    ///
    /// Green energy is allocated by consumption, not by trades, as required for shared direct
    /// connections (发改能源〔2026〕688号). Each indicator includes its formula, target and source.
    Green(CarbonGreenArgs),
    /// Show your own green energy consumption, without an export
    ///
    /// Queries a node. `wattle carbon green` reproduces the same values from an export.
    Own(CarbonOwnArgs),
    /// Declare an unmetered annual value, such as green power bought outside the park
    ///
    /// `wattle carbon green --year` uses the latest declaration of each type and shows its
    /// reference.
    Declare(DeclareArgs),
}

/// `wattle carbon green`.
#[derive(Debug, ClapArgs)]
pub(crate) struct CarbonGreenArgs {
    #[command(flatten)]
    pub(crate) export: ExportArgs,

    /// Calendar year in park time, instead of --month
    #[arg(long, value_name = "YYYY", conflicts_with = "month")]
    pub(crate) year: Option<u32>,

    /// Calendar month, in park time [default: all settled intervals]
    #[arg(long, value_name = "YYYY-MM")]
    pub(crate) month: Option<Month>,

    /// Output format; CSV has one row per value, and HTML is ready to sign
    #[arg(long, value_enum, default_value_t = ReportFormat::Text)]
    pub(crate) format: ReportFormat,

    /// Published emission factors for carbon intensity, such as shanghai-2023; used with --year for
    /// participants who declared their other energy and emissions
    #[arg(long, value_name = "NAME")]
    pub(crate) factors: Option<String>,

    /// Exit with 1 if a park indicator misses its target
    #[arg(long)]
    pub(crate) check: bool,

    /// Fail --check if more than this share of the data is estimated
    #[arg(long, value_name = "PERCENT", value_parser = percent, default_value = "50%")]
    pub(crate) max_estimated: u32,
}

/// `wattle carbon own`.
#[derive(Debug, ClapArgs)]
pub(crate) struct CarbonOwnArgs {
    #[command(flatten)]
    pub(crate) who: WhoArgs,

    /// Calendar year in park time, instead of --month
    #[arg(long, value_name = "YYYY", conflicts_with = "month")]
    pub(crate) year: Option<u32>,

    /// Calendar month, in park time [default: the last complete month]
    #[arg(long, value_name = "YYYY-MM")]
    pub(crate) month: Option<Month>,

    /// Output format; CSV has one row per value, and HTML is ready to sign
    #[arg(long, value_enum, default_value_t = ReportFormat::Text)]
    pub(crate) format: ReportFormat,
}

/// `wattle carbon report`.
#[derive(Debug, ClapArgs)]
pub(crate) struct CarbonReportArgs {
    #[command(flatten)]
    pub(crate) export: ExportArgs,

    /// Calendar month, in park time [default: all settled intervals]
    #[arg(long, value_name = "YYYY-MM")]
    pub(crate) month: Option<Month>,

    /// Published emission factors to apply to consumption, such as shanghai-2023
    #[arg(long, value_name = "NAME")]
    pub(crate) factors: Option<String>,

    /// Calendar year in park time, instead of --month
    #[arg(long, value_name = "YYYY", conflicts_with = "month")]
    pub(crate) year: Option<u32>,

    /// Output format
    #[arg(long, value_enum, default_value_t = ReportFormat::Text)]
    pub(crate) format: ReportFormat,
}
