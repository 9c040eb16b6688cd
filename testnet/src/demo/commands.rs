//! The demo commands and their arguments.

pub(crate) mod audit;
pub(crate) mod billing;
pub(crate) mod devices;
pub(crate) mod readings;
pub(crate) mod replay;
pub(crate) mod run;
pub(crate) mod scenario;
pub(crate) mod tour;

use std::path::PathBuf;

use clap::{Args as ClapArgs, ValueEnum};
use jiff::civil::Date;
use wattle_files::{ReadOptions, Stamps, UnknownWord};

use crate::harness::command::nodes;

/// Which park and which days.
#[derive(Debug, ClapArgs)]
pub(crate) struct ProfileArgs {
    /// Readings to use instead of the bundled park: CSV, XLSX or Green Button
    /// (docs/guides/operator/import-readings.md)
    #[arg(long, value_name = "FILE")]
    pub(crate) data: Option<PathBuf>,

    /// How to interpret the data file: end, kWh, register, spread, zone=Europe/Vienna and others
    /// (docs/reference/import-options.md); repeatable
    #[arg(long = "as", value_name = "WORD", requires = "data")]
    pub(crate) words: Vec<String>,

    /// Whether timestamps in the data file mark the start or end of an interval; same as --as start
    /// or --as end
    #[arg(long, value_enum, requires = "data")]
    pub(crate) stamps: Option<StampsArg>,

    /// Invent orders for the tenants of the data file, to exercise the auction [default: only the
    /// surplus pool trades]
    #[arg(long, requires = "data")]
    pub(crate) orders: bool,

    /// How many days to settle [default: 1 of the bundled park, all of a data file]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=400))]
    pub(crate) days: Option<u64>,

    /// First day to settle of the bundled park, 2016-07-02 to 2016-07-14 or 2016-01-12 to
    /// 2016-01-17
    #[arg(long, value_name = "DATE", conflicts_with = "data",
        default_value_t = crate::harness::datasets::DEFAULT_FIRST_DAY)]
    pub(crate) from: Date,

    /// Simulate other weather for the bundled park
    #[arg(long, value_enum, conflicts_with_all = ["data", "days", "from"])]
    pub(crate) weather: Option<WeatherArg>,
}

/// Weather that was not measured.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum WeatherArg {
    /// Five days at 15% solar output, with a failed inverter, an isolated node and an overnight
    /// grid outage
    Storm,
}

/// Which end of its quarter hour a stamp names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum StampsArg {
    /// Start of the interval
    Start,
    /// End of the interval
    End,
}

impl ProfileArgs {
    /// The options for reading the data file.
    pub(crate) fn options(&self) -> Result<ReadOptions, UnknownWord> {
        let mut options = ReadOptions::default();
        options.stamps = self.stamps.map(|stamps| match stamps {
            StampsArg::Start => Stamps::Start,
            StampsArg::End => Stamps::End,
        });
        for word in &self.words {
            options.add(word)?;
        }
        Ok(options)
    }
}

/// How a park is run.
#[derive(Debug, ClapArgs)]
pub(crate) struct RunArgs {
    #[command(flatten)]
    pub(crate) profile: ProfileArgs,

    /// Number of node processes
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = nodes)]
    pub(crate) nodes: u64,

    /// Maximum seconds of park time per second; a slower machine takes longer for the same result
    #[arg(long, value_name = "N", default_value_t = 1_200,
        value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub(crate) speed: u32,

    /// Node to kill at noon on the first day and restart an hour later
    #[arg(long, value_enum, default_value_t = Kill::Follower)]
    pub(crate) kill: Kill,

    /// Leave the park running and print the commands for a first trade
    #[arg(long)]
    pub(crate) keep: bool,

    /// Fast-forward the park that --keep left in DIR to the next 14:00, with its meters running
    #[arg(long, value_name = "DIR", exclusive = true)]
    pub(crate) resume: Option<PathBuf>,

    /// Save DIR/export, DIR/policy and DIR/report.json
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
}

/// A node to be killed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Kill {
    /// The leader
    Leader,
    /// A follower
    Follower,
    /// None
    None,
}

/// What is settled in this process.
#[derive(Debug, ClapArgs)]
pub(crate) struct ReplayArgs {
    #[command(flatten)]
    pub(crate) profile: ProfileArgs,

    /// Also record the days as a signed one-node export: DIR/export and DIR/policy
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
}

/// Which export to verify.
#[derive(Debug, ClapArgs)]
pub(crate) struct AuditArgs {
    /// Export directory, containing `checkpoint` and `tile/`
    pub(crate) export: PathBuf,

    /// The policy to trust (C2SP tlog-policy)
    #[arg(long, value_name = "FILE")]
    pub(crate) policy: PathBuf,

    /// Print the content of report.json
    #[arg(long)]
    pub(crate) json: bool,
}

/// Which scenarios.
#[derive(Debug, ClapArgs)]
pub(crate) struct ScenarioArgs {
    /// Scenario files, with one statement per line
    #[arg(required = true, value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
}
