//! Arguments of `wattle setup`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, ValueEnum};
use serde::{Deserialize, Serialize};
use wattle_defaults::province::Province;
use wattle_market::units::Price;
use wattle_words::amount;

/// `wattle setup`.
#[derive(Debug, ClapArgs)]
pub(crate) struct SetupArgs {
    /// The park's name, in any language
    #[arg(long)]
    pub(crate) name: Option<String>,

    /// The park's province, such as shandong or 山东
    #[arg(long, value_parser = Province::named)]
    pub(crate) province: Option<&'static Province>,

    /// The utility's price for solar energy [default: the province's coal benchmark price]
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) feed_in: Option<Price>,

    /// The first month that is billed
    #[arg(long, value_enum, value_name = "MONTH")]
    pub(crate) start: Option<FirstMonth>,

    /// The day of the month on which the meters are read; 1 means calendar months [default in a
    /// script: that of the first billing sheet]
    #[arg(long, value_name = "DAY", value_parser = clap::value_parser!(u8).range(1..=28),
        conflicts_with = "practice")]
    pub(crate) reading_day: Option<u8>,

    /// Whether phones and other computers may connect; this can be changed later [default in a
    /// script: no]
    #[arg(long, value_enum, value_name = "ANSWER")]
    pub(crate) other_computers: Option<Answer>,

    /// Host name or IP address by which they reach this computer [default: its own address]
    #[arg(long, value_name = "NAME")]
    pub(crate) host_name: Option<String>,

    /// Port of the pages and the HTTP API [default: the first free one from 8080]
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) api_port: Option<u16>,

    /// Port for connections from other nodes [default: the first free one from 9080]
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) p2p_port: Option<u16>,

    /// Keep the ledger and the office's encrypted keys backed up in this directory, preferably on
    /// another disk [default in a script: wattle-backup on a plugged-in disk, or at home]
    #[arg(long, value_name = "DIR")]
    pub(crate) backup: Option<PathBuf>,

    /// Save a new recovery key in this file, unless the park has one. It has no passphrase, so
    /// lock it away
    #[arg(long, value_name = "FILE")]
    pub(crate) recovery_key: Option<PathBuf>,

    /// Continue the park in this backup directory on this computer
    #[arg(long, value_name = "DIR", conflicts_with_all = ["practice", "moved", "stop"])]
    pub(crate) restore: Option<PathBuf>,

    /// Confirm that the park's old computer will never run it again
    #[arg(long, requires = "restore")]
    pub(crate) yes: bool,

    /// Continue the park or history of this copy, by the name that --restore lists
    #[arg(long, value_name = "NAME", requires = "restore")]
    pub(crate) copy: Option<String>,

    /// Restore although a node or a backup that may have newer entries cannot be read
    #[arg(long, requires = "restore")]
    pub(crate) without_missing: bool,

    /// Start a copy of the data directory, because the original was stopped first and is gone
    #[arg(long)]
    pub(crate) moved: bool,

    /// Use the recovery key in this file to replace the office's keys, with a new passphrase
    #[arg(long, value_name = "FILE", conflicts_with_all = ["practice", "stop"])]
    pub(crate) forgot_passphrase: Option<PathBuf>,

    /// Make a disposable park with sample tenants and unencrypted keys
    #[arg(long, conflicts_with_all = ["start", "service"])]
    pub(crate) practice: bool,

    /// Run the node and its backup as services, which start with the computer; asks for sudo
    #[arg(long)]
    pub(crate) service: bool,

    /// Leave the node running, and exit [default without a terminal]
    #[arg(long)]
    pub(crate) background: bool,

    /// Stop the park's node, and exit
    #[arg(long, conflicts_with_all = ["background", "service"])]
    pub(crate) stop: bool,

    /// Keep the backup directory current for a running park, whose setup starts this itself
    #[arg(long, hide = true)]
    pub(crate) keep_backup: bool,
}

/// When billing starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FirstMonth {
    LastMonth,
    ThisMonth,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Answer {
    Yes,
    No,
}
