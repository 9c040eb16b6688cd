//! Arguments of `wattle region`.

use std::num::NonZeroUsize;
use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand, value_parser};
use tr::tr;
use wattle_formats::hash::Hash;
use wattle_market::interval::{LocalMonth, Timestamp};
use wattle_region::roster::Shard;

use crate::shared::arguments::resale_limit::LimitArgs;

/// `wattle region …`.
#[derive(Debug, Subcommand)]
pub(crate) enum RegionCommand {
    /// Verify and archive the new entries of each park in a roster
    ///
    /// Continues from your own last verified state. It is safe to interrupt, repeat or run
    /// concurrently. Exits with 1 if a job failed, 5 if a park needs attention, or 6 if a park's
    /// current state is unknown.
    Sync(SyncArgs),
    /// Show the result of each park's last sync, and rank the parks by overcharge
    ///
    /// With --park, also shows the tenants concerned and the reconciliation of the latest closed
    /// month.
    Status(StatusArgs),
    /// List meters, plants and national certificates that several parks claim
    ///
    /// The report contains private identifiers. Exits with 5 if there is a double claim.
    Claims(RegionArgs),
    /// Write public Parquet tables and a page in English and Chinese
    ///
    /// Uses the results of the last sync, and contacts no park. Figures of fewer than three
    /// participants are withheld.
    Publish(PublishArgs),
    /// Accept a new policy, a restore, or one side of a split view
    Resolve {
        #[command(flatten)]
        region: RegionArgs,
        /// Park ID in the roster
        #[arg(long, value_name = "ID")]
        park: String,
        /// ID shown by `wattle region status`, after you have confirmed it with the operator
        #[arg(long, value_name = "ID")]
        accept: Hash,
        /// Reason to record with the decision
        #[arg(long, value_name = "TEXT", value_parser = clap::builder::NonEmptyStringValueParser::new())]
        reason: String,
        #[command(flatten)]
        clock: ClockArgs,
    },
    /// Write a park's archives as an export, together with any evidence
    Extract {
        #[command(flatten)]
        region: RegionArgs,
        /// Park ID in the roster
        #[arg(long, value_name = "ID")]
        park: String,
        /// New or empty directory
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
    },
}

/// `wattle region publish`.
#[derive(Debug, ClapArgs)]
pub(crate) struct PublishArgs {
    #[command(flatten)]
    pub(crate) region: RegionArgs,
    /// Directory or s3://BUCKET/PREFIX that is empty or holds an earlier publication
    #[arg(long, value_name = "LOCATION")]
    pub(crate) out: String,
    /// Heading of the page
    #[arg(long, value_name = "TEXT")]
    pub(crate) title: Option<String>,
    /// Also withhold months in which only one or two participants generate
    #[arg(long)]
    pub(crate) protect_producers: bool,
    #[command(flatten)]
    pub(crate) clock: ClockArgs,
}

/// The roster and the store.
#[derive(Debug, ClapArgs)]
pub(crate) struct RegionArgs {
    /// TOML file that lists the parks, their policies and their sources
    #[arg(
        long,
        value_name = "FILE",
        env = "WATTLE_ROSTER",
        hide_env_values = true
    )]
    pub(crate) roster: PathBuf,
    /// Your private directory or s3://BUCKET/PREFIX; parks must not be able to write to it
    #[arg(
        long,
        value_name = "LOCATION",
        env = "WATTLE_STORE",
        hide_env_values = true
    )]
    pub(crate) store: String,
}

/// Some of a roster's parks.
#[derive(Debug, ClapArgs)]
pub(crate) struct SelectionArgs {
    #[command(flatten)]
    pub(crate) region: RegionArgs,
    /// Only this park; repeat for several
    #[arg(long = "park", value_name = "ID")]
    pub(crate) parks: Vec<String>,
    /// Only part I of N parts of the roster, counting from 0
    #[arg(long, value_name = "I/N", conflicts_with = "parks")]
    pub(crate) shard: Option<Shard>,
}

/// `wattle region status`.
#[derive(Debug, ClapArgs)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    pub(crate) selection: SelectionArgs,
    /// First month of the ranking [default: each park's latest 12 closed months]
    #[arg(long, value_name = "MONTH", value_parser = wattle_words::moment::month)]
    pub(crate) from: Option<LocalMonth>,
    /// Last month of the ranking
    #[arg(long, value_name = "MONTH", value_parser = wattle_words::moment::month)]
    pub(crate) through: Option<LocalMonth>,
    #[command(flatten)]
    pub(crate) limit: LimitArgs,
    /// Also write the ranking to a new XLSX or CSV file
    #[arg(long, value_name = "FILE")]
    pub(crate) sheet: Option<PathBuf>,
}

/// The regulator's clock.
#[derive(Debug, ClapArgs)]
pub(crate) struct ClockArgs {
    /// Use this time instead of the system clock, such as 2027-02-01T08:00+08:00
    #[arg(long, value_name = "TIME", value_parser = instant)]
    now: Option<Timestamp>,
}

/// `wattle region sync`.
#[derive(Debug, ClapArgs)]
pub(crate) struct SyncArgs {
    #[command(flatten)]
    pub(crate) selection: SelectionArgs,
    /// Parks to process at once [default: the number of CPUs, at least 4]
    #[arg(long, value_name = "N")]
    pub(crate) jobs: Option<NonZeroUsize>,
    /// Read only delivered exports, and contact no park
    #[arg(long)]
    pub(crate) offline: bool,
    /// Only look for split views, without replaying new entries
    #[arg(long)]
    pub(crate) checkpoints_only: bool,
    /// Verify again from entry 0, using the stored archives
    #[arg(long, conflicts_with = "checkpoints_only")]
    pub(crate) rebuild: bool,
    /// Time per park; the next sync continues an unfinished park
    #[arg(long, value_name = "SECONDS", default_value_t = 1800,
        value_parser = value_parser!(u32).range(1..))]
    pub(crate) time_limit: u32,
    /// Memory per park
    #[arg(long, value_name = "MB", default_value_t = 2000,
        value_parser = value_parser!(u32).range(1..))]
    pub(crate) memory_limit: u32,
    /// Data to read per park, rounded up to the next seal
    #[arg(long, value_name = "MB", default_value_t = 4000,
        value_parser = value_parser!(u32).range(1..))]
    pub(crate) download_limit: u32,
    #[command(flatten)]
    pub(crate) clock: ClockArgs,
}

impl ClockArgs {
    pub(crate) fn now(&self) -> Timestamp {
        self.now
            .or_else(|| since_1970(jiff::Timestamp::now()))
            .unwrap_or_default()
    }
}

fn instant(text: &str) -> Result<Timestamp, String> {
    text.parse()
        .ok()
        .and_then(since_1970)
        .ok_or_else(|| tr!("expected a time with its UTC offset, such as 2027-02-01T08:00+08:00"))
}

fn since_1970(time: jiff::Timestamp) -> Option<Timestamp> {
    time.as_millisecond().try_into().ok().map(Timestamp)
}
