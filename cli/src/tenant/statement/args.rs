//! Arguments of `wattle statement`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand};

use crate::shared::arguments::time_argument::Moment;
use crate::shared::client::park::RangeArgs;
use crate::shared::exports::export::ExportArgs;
use crate::shared::terminal::output::ReportFormat;

/// `wattle statement`.
#[derive(Debug, ClapArgs)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct StatementArgs {
    #[command(subcommand)]
    pub(crate) command: Option<StatementCommand>,

    #[command(flatten)]
    pub(crate) range: RangeArgs,

    /// Output format; CSV has one row per point and interval
    #[arg(long, value_enum, default_value_t = ReportFormat::Text)]
    pub(crate) format: ReportFormat,
}

/// `wattle statement …`.
#[derive(Debug, Subcommand)]
pub(crate) enum StatementCommand {
    /// Trace an interval's amount back to signed readings and orders
    ///
    /// Without --export, a node provides the breakdown of your own amount. With --export, the
    /// export is verified, the interval is recalculated from the signed readings and orders, and
    /// every value is compared with the ledger. Exits with 5 on a mismatch.
    Explain(ExplainArgs),
}

/// `wattle statement explain`.
#[derive(Debug, ClapArgs)]
#[command(group = clap::ArgGroup::new("verification"))]
pub(crate) struct ExplainArgs {
    /// Full export or monthly extract; requires --point [default: query a node]
    #[arg(long, value_name = "DIR", requires_all = ["verification", "point"])]
    pub(crate) export: Option<PathBuf>,

    /// Trust policy (C2SP tlog-policy) pinned when the park was initialized
    #[arg(long, value_name = "FILE", requires = "export", group = "verification")]
    pub(crate) policy: Option<PathBuf>,

    /// Skip verification; falsified data will not be detected
    #[arg(long, requires = "export", group = "verification")]
    pub(crate) trust: bool,

    /// Your own verification state file; the next run resumes from it and only hashes earlier
    /// entries
    #[arg(
        long,
        value_name = "FILE",
        requires = "export",
        conflicts_with = "trust"
    )]
    pub(crate) resume: Option<PathBuf>,

    /// Metering point [default: your only point]
    #[arg(long)]
    pub(crate) point: Option<u32>,

    /// Interval start, in park time or with a UTC offset, such as 2026-11-24T10:00
    #[arg(long, visible_alias = "at", value_name = "TIME")]
    pub(crate) interval: Moment,
}

impl ExplainArgs {
    /// The export to read, or `None` to query a node.
    pub(crate) fn source(&self) -> Option<ExportArgs> {
        Some(ExportArgs {
            export: self.export.clone()?,
            policy: self.policy.clone(),
            trust: self.trust,
            resume: self.resume.clone(),
        })
    }
}
