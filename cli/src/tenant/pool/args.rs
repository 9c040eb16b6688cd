//! Arguments of `wattle pool`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand};
use wattle_formats::event::ScheduleEntry;
use wattle_market::units::Price;
use wattle_words::amount;

use crate::shared::arguments::schedule;
use crate::shared::changes::review::Consent;
use crate::shared::client::park::WhoArgs;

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
#[command(group = clap::ArgGroup::new("change").required(true).multiple(true))]
pub(crate) struct PoolSetArgs {
    /// Metering point [default: your only point]
    #[arg(long)]
    pub(crate) point: Option<u32>,

    /// Join the surplus pool; not needed to set the limits of a point that is in it
    #[arg(long, group = "change", conflicts_with = "leave")]
    pub(crate) enroll: bool,

    /// Leave the surplus pool
    #[arg(long, group = "change")]
    pub(crate) leave: bool,

    /// Minimum selling price, in CNY/kWh; a limit excludes trades, but never moves the price
    /// [default: none]
    #[arg(long, value_name = "PRICE", value_parser = amount::price, group = "change")]
    pub(crate) ask_limit: Option<Price>,

    /// Maximum buying price with wheeling, in CNY/kWh [default: any price below the retail price]
    #[arg(long, value_name = "PRICE", value_parser = amount::price, group = "change")]
    pub(crate) bid_limit: Option<Price>,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

/// `wattle pool schedule`.
#[derive(Debug, ClapArgs)]
#[command(group = clap::ArgGroup::new("schedule").required(true))]
pub(crate) struct PoolScheduleArgs {
    /// Metering point [default: your only point]
    #[arg(long)]
    pub(crate) point: Option<u32>,

    /// Schedule entry, such as 'mon-fri 08:00-18:00 enroll ask=0.40 bid=0.60' or 'sat,sun
    /// 00:00-24:00 leave'; repeatable, and the first match applies
    #[arg(long = "entry", value_name = "ENTRY", group = "schedule",
        value_parser = schedule::entry)]
    pub(crate) entries: Vec<ScheduleEntry>,

    /// TOML file with an `entries` list in the format of --entry
    #[arg(long, value_name = "FILE", group = "schedule")]
    pub(crate) file: Option<PathBuf>,

    /// Delete the schedule, so that the standing instruction always applies
    #[arg(long, group = "schedule")]
    pub(crate) clear: bool,
    #[command(flatten)]
    pub(crate) consent: Consent,
}
