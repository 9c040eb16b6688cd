//! Exports for each reader, as they are typed.

use std::path::PathBuf;

use clap::{Args as ClapArgs, ValueEnum};

/// An export or a view that is read offline.
#[derive(Debug, Clone, ClapArgs)]
pub(crate) struct LeavesArgs {
    /// Directory or ZIP file from `wattle log export` or `wattle log view`
    #[arg(value_name = "EXPORT")]
    pub(crate) folder: PathBuf,

    /// Trust policy (C2SP tlog-policy) pinned when the park was initialized
    #[arg(long, value_name = "FILE", required_unless_present = "trust")]
    pub(crate) policy: Option<PathBuf>,

    /// Skip verification; falsified data will not be detected
    #[arg(long, conflicts_with = "policy")]
    pub(crate) trust: bool,

    /// Your own verification state file; the next run resumes from it and only hashes earlier
    /// entries
    #[arg(long, value_name = "FILE", conflicts_with = "trust")]
    pub(crate) resume: Option<PathBuf>,
}

/// `wattle log view`.
#[derive(Debug, ClapArgs)]
pub(crate) struct ViewArgs {
    #[command(flatten)]
    pub(crate) leaves: LeavesArgs,

    /// Participant's name or ID
    #[arg(long, value_name = "NAME")]
    pub(crate) participant: String,

    /// New output directory, or a ZIP file if the name ends in .zip
    #[arg(long, value_name = "PATH")]
    pub(crate) out: PathBuf,
}

/// `wattle log tables`.
#[derive(Debug, ClapArgs)]
pub(crate) struct TablesArgs {
    #[command(flatten)]
    pub(crate) leaves: LeavesArgs,

    /// New output directory; with --resume, the tables of an earlier run in it are extended
    #[arg(long, value_name = "DIR")]
    pub(crate) out: PathBuf,

    /// File format
    #[arg(long, value_enum, default_value = "csv")]
    pub(crate) format: TableFormat,
}

/// The form of tables.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum TableFormat {
    /// Comma-separated values (RFC 4180, UTF-8)
    Csv,
    /// CSV with a byte order mark, so that Excel displays Chinese correctly
    Excel,
    /// Apache Parquet, compressed with Zstandard
    Parquet,
}

impl TableFormat {
    /// How its files' names end.
    pub(crate) fn extension(self) -> &'static str {
        match self {
            TableFormat::Csv | TableFormat::Excel => "csv",
            TableFormat::Parquet => "parquet",
        }
    }
}
