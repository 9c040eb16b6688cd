//! Arguments of the commands that place, change and cancel orders.

use clap::{ArgGroup, Args as ClapArgs, Subcommand};
use wattle_market::units::{Price, WattHours};
use wattle_office::plan::order::Limit;
use wattle_words::amount;

use crate::shared::arguments::order_name::OrderName;
use crate::shared::arguments::time_argument::TimeRange;
use crate::shared::terminal::doubts::Yes;

/// `wattle order …`.
#[derive(Debug, Subcommand)]
pub(crate) enum OrderCommand {
    /// Amend an open order's quantity or price, keeping its ID
    Change(ChangeArgs),
}

/// `wattle buy` and `wattle sell`.
#[derive(Debug, ClapArgs)]
pub(crate) struct TradeArgs {
    /// Total energy, such as 20kWh, split evenly over the 15-minute intervals of --at
    #[arg(value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) energy: WattHours,

    /// Limit price in CNY/kWh: the maximum for a purchase, the minimum for a sale. Enter pool for
    /// each interval's expected pool price
    #[arg(long, value_parser = limit, allow_hyphen_values = true)]
    pub(crate) price: Option<Limit>,

    /// Delivery time in park time: 11:00 for one interval, or a range within one day, such as
    /// 11:00-14:00, 'tomorrow 11:00-14:00' or 2026-11-24T11:00-14:00 [default: the next open
    /// interval]
    #[arg(long, value_name = "WHEN")]
    pub(crate) at: Option<TimeRange>,

    /// Cover this many consecutive intervals from --at on, also past midnight
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=768))]
    pub(crate) intervals: Option<u16>,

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

    #[command(flatten)]
    pub(crate) yes: Yes,
}

/// `wattle cancel`.
#[derive(Debug, ClapArgs)]
pub(crate) struct CancelArgs {
    /// Short IDs from `wattle orders`, such as 7-0, or full IDs
    #[arg(value_name = "ORDER", required_unless_present_any = ["all", "interval"],
        conflicts_with_all = ["all", "point", "interval"])]
    pub(crate) orders: Vec<OrderName>,

    /// Cancel all open orders that can still be cancelled
    #[arg(long)]
    pub(crate) all: bool,

    #[command(flatten)]
    pub(crate) filter: CancelAllArgs,
}

/// `wattle order change`.
#[derive(Debug, ClapArgs)]
#[command(group(ArgGroup::new("change").required(true).multiple(true).args(["quantity", "limit"])))]
pub(crate) struct ChangeArgs {
    /// Order ID from `wattle orders`
    #[arg(value_name = "ORDER")]
    pub(crate) order: OrderName,

    /// New quantity, such as 12.5kWh or 12500Wh [default: unchanged]
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy, allow_hyphen_values = true)]
    pub(crate) quantity: Option<WattHours>,

    /// New limit price, in CNY/kWh [default: unchanged]
    #[arg(long, visible_alias = "price", value_name = "PRICE", value_parser = amount::price,
        allow_hyphen_values = true)]
    pub(crate) limit: Option<Price>,

    #[command(flatten)]
    pub(crate) yes: Yes,
}

/// The orders that `wattle cancel` selects without their IDs.
#[derive(Debug, ClapArgs)]
pub(crate) struct CancelAllArgs {
    /// Cancel only this metering point's orders
    #[arg(long)]
    pub(crate) point: Option<u32>,

    /// Cancel only orders for this interval or range, such as 11:00 or 'tomorrow 11:00-14:00'
    #[arg(long, visible_alias = "at", value_name = "TIME")]
    pub(crate) interval: Option<TimeRange>,
}

fn limit(text: &str) -> Result<Limit, String> {
    match text {
        "pool" => Ok(Limit::Pool),
        _ => amount::price(text).map(Limit::Fixed),
    }
}
