//! What tenants type.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand, ValueEnum};
use wattle_market::units::{Price, WattHours};

use super::regulator::ExportArgs;
use super::trading::{CancelAllArgs, ChangeArgs, PoolScheduleArgs};
use crate::amount;
use crate::moment::{Moment, Month, TimeRange};
use crate::order_name::OrderName;
use crate::output::ReportFormat;

/// `wattle key …`.
#[derive(Debug, Subcommand)]
pub(crate) enum KeyCommand {
    /// Create a key and print the public key to give to the registrar
    New {
        /// Create a key for this meter, saved as meter-ID.pem in the data directory
        #[arg(long, value_name = "ID")]
        meter: Option<u32>,
        /// Store the key unencrypted, for unattended use
        #[arg(long)]
        no_passphrase: bool,
    },
    /// Print your public key
    Show,
    /// Replace your key with a new one
    ///
    /// Both keys sign the change, and the old key is revoked. Its file is kept next to the new one.
    /// If the rotation is interrupted, run the command again to resume.
    Rotate {
        /// Store the new key unencrypted
        #[arg(long)]
        no_passphrase: bool,
    },
}

/// `wattle order …`.
#[derive(Debug, Subcommand)]
pub(crate) enum OrderCommand {
    /// Place an order for one or more delivery intervals
    Place(PlaceArgs),
    /// Cancel orders, up to five minutes before gate closure
    Cancel(CancelArgs),
    /// Amend an open order's quantity or price, keeping its ID
    Change(ChangeArgs),
    /// Cancel all open orders that can still be cancelled
    CancelAll(CancelAllArgs),
    /// List your open orders
    List(WhoArgs),
}

/// Buy or sell.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum SideArg {
    /// Buy energy
    Buy,
    /// Sell energy
    Sell,
}

/// `wattle order place`.
#[derive(Debug, ClapArgs)]
pub(crate) struct PlaceArgs {
    /// Interval start, in park time or with a UTC offset: 12:00, 'tomorrow 12:00' or
    /// 2026-11-24T10:00
    #[arg(long, value_name = "TIME")]
    pub(crate) interval: Moment,

    /// Repeat the order for this many consecutive intervals
    #[arg(long, value_name = "N", default_value_t = 1,
        value_parser = clap::value_parser!(u16).range(1..=768))]
    pub(crate) intervals: u16,

    /// Order side
    #[arg(long, value_enum)]
    pub(crate) side: SideArg,

    /// Energy per interval, such as 12.5kWh or 12500Wh
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy, allow_hyphen_values = true)]
    pub(crate) quantity: WattHours,

    /// Limit price in CNY/kWh: the maximum for a purchase, the minimum for a sale
    #[arg(long, visible_alias = "price", value_name = "PRICE", value_parser = amount::price,
        allow_hyphen_values = true)]
    pub(crate) limit: Price,

    #[command(flatten)]
    pub(crate) options: OrderOptions,
}

/// `wattle buy` and `wattle sell`.
#[derive(Debug, ClapArgs)]
pub(crate) struct TradeArgs {
    /// Total energy, such as 20kWh, split evenly over the 15-minute intervals of --at
    #[arg(value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) energy: WattHours,

    /// Limit price in CNY/kWh: the maximum for a purchase, the minimum for a sale
    #[arg(long, alias = "limit", value_parser = amount::price, allow_hyphen_values = true)]
    pub(crate) price: Price,

    /// Delivery time in park time: 11:00 for one interval, or a range within one day, such as
    /// 11:00-14:00, 'tomorrow 11:00-14:00' or 2026-11-24T11:00-14:00 [default: the next open
    /// interval]
    #[arg(long, value_name = "WHEN")]
    pub(crate) at: Option<TimeRange>,

    /// Order ENERGY in each interval instead of splitting it
    #[arg(long)]
    pub(crate) per_interval: bool,

    #[command(flatten)]
    pub(crate) options: OrderOptions,
}

/// Options shared by all commands that place orders.
#[derive(Debug, ClapArgs)]
pub(crate) struct OrderOptions {
    /// Metering point [default: your only point]
    #[arg(long)]
    pub(crate) point: Option<u32>,

    /// Minimum fill per interval; trade at least this much or nothing
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) minimum: Option<WattHours>,

    /// Fill each interval's order completely or not at all
    #[arg(long, conflicts_with = "minimum")]
    pub(crate) fill_or_kill: bool,

    /// Fill what is available now and cancel the rest; continuous trading only
    #[arg(long)]
    pub(crate) immediate: bool,

    /// Show the maximum cost without signing or sending anything
    #[arg(long)]
    pub(crate) dry_run: bool,

    /// Skip the confirmation of a limit far above the retail price or far below the feed-in price
    #[arg(long)]
    pub(crate) yes: bool,
}

/// `wattle order cancel`.
#[derive(Debug, ClapArgs)]
pub(crate) struct CancelArgs {
    /// Short IDs from `wattle orders`, such as 7-0, or full IDs
    #[arg(value_name = "ORDER", required = true)]
    pub(crate) orders: Vec<OrderName>,
}

/// Whose data.
#[derive(Debug, Clone, ClapArgs)]
pub(crate) struct WhoArgs {
    /// Participant's name or ID [default: the owner of your key]
    #[arg(long, value_name = "NAME|ID")]
    pub(crate) participant: Option<String>,
}

/// From when to when.
#[derive(Debug, Clone, ClapArgs)]
pub(crate) struct PeriodArgs {
    /// First delivery interval [default: one day before the next interval to close]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    /// Last delivery interval [default: the next interval to close]
    #[arg(long, value_name = "TIME")]
    pub(crate) to: Option<Moment>,
}

/// Whose data, from when to when.
#[derive(Debug, ClapArgs)]
pub(crate) struct RangeArgs {
    #[command(flatten)]
    pub(crate) who: WhoArgs,
    #[command(flatten)]
    pub(crate) period: PeriodArgs,
}

/// `wattle days`.
#[derive(Debug, ClapArgs)]
pub(crate) struct DaysArgs {
    #[command(flatten)]
    pub(crate) who: WhoArgs,

    /// First day [default: a week ago]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    /// Last day [default: today]
    #[arg(long, value_name = "TIME")]
    pub(crate) to: Option<Moment>,

    /// Calendar month in park time, instead of --from and --to
    #[arg(long, value_name = "YYYY-MM", conflicts_with_all = ["from", "to"])]
    pub(crate) month: Option<Month>,

    /// Output format
    #[arg(long, value_enum, default_value_t = ReportFormat::Text)]
    pub(crate) format: ReportFormat,
}

/// `wattle statement`.
#[derive(Debug, ClapArgs)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct StatementArgs {
    #[command(subcommand)]
    pub(crate) command: Option<StatementCommand>,

    #[command(flatten)]
    pub(crate) range: RangeArgs,

    /// Calendar month in park time, instead of --from and --to
    #[arg(long, value_name = "YYYY-MM", conflicts_with_all = ["from", "to"])]
    pub(crate) month: Option<Month>,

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
    #[arg(long, value_name = "TIME")]
    pub(crate) interval: Moment,
}

impl ExplainArgs {
    /// The export that is asked for; none: a node is asked.
    pub(crate) fn source(&self) -> Option<ExportArgs> {
        Some(ExportArgs {
            export: self.export.clone()?,
            policy: self.policy.clone(),
            trust: self.trust,
            resume: self.resume.clone(),
        })
    }
}

/// `wattle book`.
#[derive(Debug, ClapArgs)]
pub(crate) struct BookArgs {
    /// Delivery interval [default: the next interval to close]
    #[arg(long, value_name = "TIME")]
    pub(crate) interval: Option<Moment>,
}

/// `wattle pool …`.
#[derive(Debug, Subcommand)]
pub(crate) enum PoolCommand {
    /// Show your standing instructions and weekly schedules
    Show(PoolShowArgs),
    /// Join or leave the surplus pool and set price limits, from the next open interval
    Set(PoolSetArgs),
    /// Set a weekly schedule for the surplus pool, from the next open interval
    Schedule(PoolScheduleArgs),
}

/// `wattle pool show`.
#[derive(Debug, ClapArgs)]
pub(crate) struct PoolShowArgs {
    /// Metering point [default: all your points]
    #[arg(long)]
    pub(crate) point: Option<u32>,

    #[command(flatten)]
    pub(crate) who: WhoArgs,
}

/// `wattle pool set`.
#[derive(Debug, ClapArgs)]
#[command(group = clap::ArgGroup::new("part").required(true))]
pub(crate) struct PoolSetArgs {
    /// Metering point [default: your only point]
    #[arg(long)]
    pub(crate) point: Option<u32>,

    /// Join the surplus pool
    #[arg(long, group = "part")]
    pub(crate) enroll: bool,

    /// Leave the surplus pool
    #[arg(long, group = "part")]
    pub(crate) leave: bool,

    /// Minimum selling price, in CNY/kWh; you never receive less than grid feed-in would pay
    #[arg(long, value_name = "PRICE", value_parser = amount::price, default_value = "0")]
    pub(crate) ask_limit: Price,

    /// Maximum buying price, in CNY/kWh [default: any price that is cheaper than the grid]
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) bid_limit: Option<Price>,
}

/// `wattle outbox …`.
#[derive(Debug, Subcommand)]
pub(crate) enum OutboxCommand {
    /// List signed events that are awaiting confirmation
    List,
    /// Resend pending events; an event is never applied twice
    Resend,
}
