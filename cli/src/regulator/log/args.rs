//! Arguments of `wattle log`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand, ValueEnum};
use wattle_formats::log::note::VerifierKey;

use crate::shared::arguments::time_argument::Month;
use crate::shared::arguments::witness_view::WitnessViewArgs;
use crate::shared::exports::leaves::LeavesArgs;

/// `wattle export`.
#[derive(Debug, ClapArgs)]
pub(crate) struct ExportArgs {
    /// New ZIP file if the name ends in .zip, or else a directory; an earlier export in the
    /// directory is extended after a consistency check
    #[arg(long, value_name = "PATH")]
    pub(crate) out: PathBuf,

    /// Write an increment with only what follows this export, checkpoint, --resume file or
    /// number of entries
    #[arg(long, value_name = "EARLIER")]
    pub(crate) since: Option<PathBuf>,

    /// Read from another export, an increment, a node's history directory or an http:// file
    /// server; needs no node or key
    #[arg(long, value_name = "PLACE", conflicts_with_all = ["url", "key"])]
    pub(crate) from: Option<String>,
    /// Stop at the latest checkpoint cosigned by a witness and include that signature; the
    /// policy used for verification must list the witness
    #[arg(long, conflicts_with = "from")]
    pub(crate) witnessed: bool,

    /// First wait until the nodes have signed every recorded entry, which takes up to a minute
    #[arg(long, conflicts_with_all = ["from", "witnessed"])]
    pub(crate) wait: bool,
}

/// `wattle log compare`.
#[derive(Debug, ClapArgs)]
pub(crate) struct CompareArgs {
    /// First export or signed checkpoint
    #[arg(value_name = "DIR|CHECKPOINT")]
    pub(crate) one: PathBuf,

    /// Second export or signed checkpoint
    #[arg(value_name = "DIR|CHECKPOINT")]
    pub(crate) other: PathBuf,

    /// Trust policy (C2SP tlog-policy) pinned when the park was initialized
    #[arg(long, value_name = "FILE")]
    pub(crate) policy: Option<PathBuf>,

    /// Genesis file, for comparing two checkpoints [default: from the export or data directory]
    #[arg(long, value_name = "FILE")]
    pub(crate) genesis: Option<PathBuf>,

    /// Output file for evidence of a conflict; must not already exist
    #[arg(long, value_name = "FILE")]
    pub(crate) evidence: Option<PathBuf>,
}

/// `wattle log view`.
#[derive(Debug, ClapArgs)]
#[command(
    mut_arg("folder", |arg| arg.required(false).required_unless_present("download")),
    mut_arg("policy", |arg| arg.required_unless_present("download"))
)]
pub(crate) struct ViewArgs {
    #[command(flatten)]
    pub(crate) leaves: Option<LeavesArgs>,

    /// Download your own view from a node, as a ZIP file
    #[arg(long, conflicts_with = "LeavesArgs")]
    pub(crate) download: bool,

    /// Participant's name or ID
    #[arg(long, value_name = "NAME", required_unless_present = "download")]
    pub(crate) participant: Option<String>,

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
    /// The file extension.
    pub(crate) fn extension(self) -> &'static str {
        match self {
            TableFormat::Csv | TableFormat::Excel => "csv",
            TableFormat::Parquet => "parquet",
        }
    }
}

/// `wattle log …`.
#[derive(Debug, Subcommand)]
pub(crate) enum LogCommand {
    /// Save the browser verifier as a single HTML file
    ///
    /// Open the file from your own disk. It makes no network requests, and its SHA-256 is published
    /// with each release.
    Verifier {
        /// Output file
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Compare two exports or checkpoints of a ledger, and save evidence of any conflict
    ///
    /// Exits with 5 if they conflict. Checkpoints of different sizes require an export of the
    /// larger one.
    Compare(CompareArgs),
    /// Create a participant's view of a full export: their entries and the hashes of all others
    ///
    /// The participant can verify offline that their entries are in the sealed ledger, without
    /// seeing anyone else's. See docs/reference/formats.md, section 14, for the contents.
    View(ViewArgs),
    /// Print the newest entries of the ledger, and optionally follow it
    Tail(super::tail::TailArgs),
    /// Convert an export or view to tables of trades, orders, settlements, postings, readings and
    /// certificates
    ///
    /// Use them in spreadsheets or databases such as DuckDB. docs/reference/export-tables.md
    /// describes every column.
    ///
    /// For daily updates, repeat the command with the same --resume and --out. Each run verifies
    /// the new entries and adds their rows as new files, without reading older entries.
    Tables(TablesArgs),
    /// Verify a full export and extract one month, or everything after a given entry
    ///
    /// A monthly extract starts eight days early, to include all orders for the month, and ends at
    /// the first checkpoint after its final settlement. It is verified like any other export.
    Cut(CutArgs),
    /// Print a trust policy for the initial nodes in a genesis file
    Policy {
        /// Genesis file
        #[arg(long, value_name = "FILE")]
        genesis: PathBuf,
        /// Witness verifier key; at least one of the listed witnesses must cosign
        #[arg(long = "witness-key", value_name = "VKEY")]
        witnesses: Vec<VerifierKey>,
    },
    /// Print a replacement trust policy after the voting nodes have changed
    ///
    /// The export must pass every check except the quorum, be sealed by its own voters, and contain
    /// an earlier checkpoint that meets your current policy's quorum. The registrar's signed events
    /// then link the voters you trust to the current ones.
    NextPolicy(NextPolicyArgs),
}

/// `wattle log next-policy`.
#[derive(Debug, ClapArgs)]
pub(crate) struct NextPolicyArgs {
    /// Directory or ZIP file from `wattle export`
    #[arg(value_name = "EXPORT")]
    pub(crate) folder: PathBuf,

    /// Your current trust policy (C2SP tlog-policy)
    #[arg(long, value_name = "FILE")]
    pub(crate) policy: PathBuf,

    /// Your own verification state file, needed for an increment; it is not updated
    #[arg(long, value_name = "FILE")]
    pub(crate) resume: Option<PathBuf>,

    /// Accept the restore with this ID, after confirming it with the operator
    #[arg(long, value_name = "ID")]
    pub(crate) accept_recovery: Option<wattle_formats::hash::Hash>,
}

/// `wattle verify`.
#[derive(Debug, ClapArgs)]
pub(crate) struct VerifyArgs {
    /// Directory or ZIP file from `wattle export`
    #[arg(value_name = "EXPORT")]
    pub(crate) folder: PathBuf,

    /// Trust policy (C2SP tlog-policy) pinned when the park was initialized [default with --view:
    /// that of your park]
    #[arg(long, value_name = "FILE", required_unless_present = "view")]
    pub(crate) policy: Option<PathBuf>,

    /// Treat the directory as a participant's view, and run only the checks that a view supports
    #[arg(long, conflicts_with_all = ["earlier", "resume"])]
    pub(crate) view: bool,

    /// Previously verified checkpoint or export that this export must extend
    #[arg(long, value_name = "FILE")]
    pub(crate) earlier: Option<PathBuf>,

    /// Your own verification state file to resume from; created if missing, and updated when
    /// verification passes
    #[arg(long, value_name = "FILE")]
    pub(crate) resume: Option<PathBuf>,

    /// Limit the totals to one month in park time; the whole export is still verified
    #[arg(long, value_name = "YYYY-MM", conflicts_with = "view")]
    pub(crate) month: Option<Month>,

    /// Write a report to sign, with the result, findings, totals and steps to reproduce it
    #[arg(long, value_name = "NEW.html", conflicts_with = "view")]
    pub(crate) report: Option<PathBuf>,

    #[command(flatten)]
    pub(crate) limit: crate::shared::arguments::resale_limit::LimitArgs,

    #[command(flatten)]
    pub(crate) witnesses: WitnessViewArgs,
}

/// `wattle log cut`.
#[derive(Debug, ClapArgs)]
pub(crate) struct CutArgs {
    /// Directory or ZIP file of the full export
    #[arg(value_name = "EXPORT")]
    pub(crate) folder: PathBuf,

    /// Trust policy (C2SP tlog-policy) pinned when the park was initialized
    #[arg(long, value_name = "FILE")]
    pub(crate) policy: PathBuf,

    /// Start from the last seal at or before this number of entries
    #[arg(long, value_name = "ENTRIES")]
    pub(crate) after: Option<u64>,

    /// Calendar month, in park time
    #[arg(long, value_name = "YYYY-MM", conflicts_with = "after")]
    pub(crate) month: Option<Month>,

    /// Write an increment with only what follows this export, checkpoint, --resume file or number
    /// of entries
    #[arg(long, value_name = "EARLIER", conflicts_with_all = ["after", "month"])]
    pub(crate) since: Option<PathBuf>,

    /// New output directory, or a ZIP file if the name ends in .zip
    #[arg(long, value_name = "PATH")]
    pub(crate) out: PathBuf,
}
