//! Arguments of `wattle bundle`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand};
use wattle_market::units::Money;
use wattle_words::amount;

use super::leg::Legs;
use crate::shared::arguments::order_name::OrderName;
use crate::shared::client::park::RangeArgs;
use crate::shared::terminal::doubts::Yes;

/// `wattle bundle …`.
#[derive(Debug, Subcommand)]
pub(crate) enum BundleCommand {
    /// Place a block order for one local day; the auction runs at noon the day before
    ///
    /// Either all legs are filled or none is. The limit applies to net proceeds: sales revenue
    /// minus purchase costs, with each leg at the price of its interval.
    Place(BundlePlaceArgs),
    /// List your open block orders and the results for a period
    List(RangeArgs),
    /// Cancel a block order before its auction
    Cancel {
        /// Short ID from `wattle bundle list`, such as 7-0, or the full ID
        #[arg(value_name = "BUNDLE")]
        bundle: OrderName,
    },
}

/// `wattle bundle place`.
#[derive(Debug, ClapArgs)]
#[command(group = clap::ArgGroup::new("what").required(true))]
pub(crate) struct BundlePlaceArgs {
    /// Metering point [default: your only point]
    #[arg(long)]
    pub(crate) point: Option<u32>,

    /// Leg, such as 2026-07-01T12:00=buy:25kWh, or 2026-07-01T12:00/8=buy:25kWh for eight
    /// consecutive intervals; repeatable, within one local day
    #[arg(long = "leg", value_name = "LEG", group = "what")]
    pub(crate) legs: Vec<Legs>,

    /// TOML file with a `legs` list in the format of --leg
    #[arg(long, value_name = "FILE", group = "what", conflicts_with = "legs")]
    pub(crate) file: Option<PathBuf>,

    /// Minimum net proceeds of all legs, in CNY; a negative value, such as -4.50, is the maximum
    /// cost
    #[arg(long, value_name = "CNY", value_parser = amount::money, allow_hyphen_values = true)]
    pub(crate) limit: Money,

    #[command(flatten)]
    pub(crate) yes: Yes,

    /// Show the maximum cost without signing or sending anything
    #[arg(long)]
    pub(crate) dry_run: bool,
}
