//! The arguments of `wattle invite`.

use wattle_market::units::{Money, Price};
use wattle_words::amount;

#[derive(Debug, clap::Args)]
pub(crate) struct InviteArgs {
    /// The tenant to invite [default: the holder of your key]
    #[arg(value_name = "NAME|ID")]
    pub(crate) participant: Option<String>,
    /// Invite an office browser, with the registrar's and treasurer's keys
    #[arg(long, conflicts_with = "participant")]
    pub(crate) office: bool,
    /// Hours until the invitation expires [default: 168, or 24 for the office]
    #[arg(long, conflicts_with = "code", value_parser = clap::value_parser!(u16).range(1..=720))]
    pub(crate) hours: Option<u16>,
    /// Confirm the browser that shows this code
    #[arg(long)]
    pub(crate) code: Option<String>,
    /// Cancel this holder's invitations
    #[arg(long, conflicts_with_all = ["code", "hours"])]
    pub(crate) cancel: bool,
    /// Days until the browser's access expires [default: 365, or 90 for the office]
    #[arg(long, requires = "code", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) days: Option<u16>,
    /// The maximum value of one order or deposit
    #[arg(long, requires = "code", value_name = "CNY", value_parser = amount::money)]
    pub(crate) max_amount: Option<Money>,
    /// The maximum value of a day's orders or deposits
    #[arg(long, requires = "code", value_name = "CNY", value_parser = amount::money)]
    pub(crate) day_amount: Option<Money>,
    /// The lowest selling or tariff price, in CNY/kWh
    #[arg(long, requires = "code", value_name = "PRICE", value_parser = amount::price)]
    pub(crate) min_price: Option<Price>,
    /// The highest buying or tariff price, in CNY/kWh
    #[arg(long, requires = "code", value_name = "PRICE", value_parser = amount::price)]
    pub(crate) max_price: Option<Price>,
}
