//! Arguments of `wattle reading`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand};
use tr::tr;

use crate::shared::changes::replacement::ReplaceArgs;
use crate::shared::terminal::doubts::Yes;

/// `wattle reading …`.
#[derive(Debug, Subcommand)]
pub(crate) enum MeterReadingCommand {
    /// Import meter readings from a CSV, Excel or Green Button file
    ///
    /// Shows each column's role and each meter's total, then signs the readings with meter-ID.pem
    /// from the data directory, or with --key for a single meter. Nothing is signed if the file is
    /// ambiguous. Readings already recorded are skipped, so you can safely repeat an import.
    ///
    /// Example: wattle reading import june.xlsx --meter 3 --as kWh --dry-run
    Import(ImportArgs),
    /// Watch a directory and import each new file
    ///
    /// Imported files move to `imported/`. Files that need attention move to `left/`, each with a
    /// text file that gives the reason.
    ///
    /// Example: wattle reading watch incoming --profile utility.txt
    Watch(WatchArgs),
}

/// `wattle reading watch`.
#[derive(Debug, ClapArgs)]
pub(crate) struct WatchArgs {
    /// Directory to watch
    #[arg(value_name = "DIRECTORY")]
    pub(crate) folder: PathBuf,

    /// Map a meter's name in the files to its ID; repeatable
    #[arg(long, value_name = "NAME=ID", value_parser = named_meter)]
    pub(crate) map: Vec<(String, u32)>,

    /// How to read the files, as for import; repeatable
    #[arg(long = "as", value_name = "OPTION")]
    pub(crate) words: Vec<String>,

    /// Use the options and meter IDs saved by import --save-profile
    #[arg(long, value_name = "FILE")]
    pub(crate) profile: Option<PathBuf>,

    /// Import the files already present, then exit
    #[arg(long)]
    pub(crate) once: bool,

    #[command(flatten)]
    pub(crate) yes: Yes,
}

/// `wattle reading import`.
#[derive(Debug, Default, Clone, ClapArgs)]
pub(crate) struct ImportArgs {
    /// File to import
    pub(crate) file: PathBuf,

    /// More files to import with the same options
    #[arg(value_name = "FILES", conflicts_with = "save_profile")]
    pub(crate) more: Vec<PathBuf>,

    /// Meter ID, if the file contains one meter
    #[arg(long, value_name = "ID", conflicts_with = "map")]
    pub(crate) meter: Option<u32>,

    /// Map a meter's name in the file to its ID, such as "Hall 3=17"; repeatable
    #[arg(long, value_name = "NAME=ID", value_parser = named_meter)]
    pub(crate) map: Vec<(String, u32)>,

    /// How to read the file, such as kWh, end, sheet=NAME, column:NAME=pv or column:NAME=ignore;
    /// repeatable. An error names any option that is needed
    #[arg(long = "as", value_name = "OPTION")]
    pub(crate) words: Vec<String>,

    /// Use the options and meter IDs saved by --save-profile
    #[arg(long, value_name = "FILE")]
    pub(crate) profile: Option<PathBuf>,

    /// Save the options and meter IDs for later files; also works with --dry-run
    #[arg(long, value_name = "FILE")]
    pub(crate) save_profile: Option<PathBuf>,

    #[command(flatten)]
    pub(crate) replace: ReplaceArgs,
    /// Reason for replacing values, which tenants and the regulator see
    #[arg(long)]
    pub(crate) reason: Option<String>,
    /// Preview the import without signing anything
    #[arg(long)]
    pub(crate) dry_run: bool,

    #[command(flatten)]
    pub(crate) yes: Yes,
}

/// Parses `NAME=ID`. It splits at the last `=`, because a name may contain one.
fn named_meter(text: &str) -> Result<(String, u32), String> {
    let parts = text.rsplit_once('=');
    let parts =
        parts.and_then(|(name, id)| Some((name.trim().to_owned(), id.trim().parse().ok()?)));
    parts.ok_or_else(|| {
        tr!(
            "invalid mapping {text}; write it like \"Hall 3=17\"",
            text = format!("{text:?}")
        )
    })
}
