//! Arguments of `wattle efficiency`.

use std::path::PathBuf;

use clap::{ArgGroup, Args as ClapArgs, Subcommand};
use wattle_efficiency::hours::OpeningHours;
use wattle_efficiency::inputs::Measure;
use wattle_efficiency::switch_off::TestRequest;
use wattle_market::units::Price;
use wattle_words::amount;
use wattle_words::date::Date;

use crate::shared::client::park::WhoArgs;
use crate::shared::terminal::output::PageFormat;

/// `wattle efficiency …`.
#[derive(Debug, Subcommand)]
pub(crate) enum EfficiencyCommand {
    /// Show findings, alerts and verified savings for your point or a meter file
    Report(Box<EfficiencyReportArgs>),
    /// Record a measure, opening hours, temperatures or production volumes for your point
    Record(EfficiencyRecordArgs),
    /// Draw the nights of a two-week test of what switching equipment off saves
    Test(EfficiencyTestArgs),
}

/// `wattle efficiency test`.
#[derive(Debug, ClapArgs)]
pub(crate) struct EfficiencyTestArgs {
    /// What you will switch off, such as compressor
    pub(crate) equipment: String,
    /// First evening of the test [default: tomorrow]
    #[arg(long, value_name = "DATE")]
    pub(crate) from: Option<Date>,
    /// Metering point [default: your only point]
    #[arg(long)]
    pub(crate) point: Option<u32>,
    /// Name of your site, for a test with a meter file instead of a node
    #[arg(long, value_name = "NAME", conflicts_with = "point", requires = "from")]
    pub(crate) site: Option<String>,
}

/// `wattle efficiency report`.
#[derive(Debug, ClapArgs)]
pub(crate) struct EfficiencyReportArgs {
    /// File of 15-minute, hourly or daily readings [default: your readings in the park]
    #[arg(conflicts_with_all = ["point", "participant"])]
    pub(crate) file: Option<PathBuf>,
    /// Metering point [default: your only point]
    #[arg(long)]
    pub(crate) point: Option<u32>,
    #[command(flatten)]
    pub(crate) who: WhoArgs,
    /// File format hint, such as kWh, end or zone=Europe/Vienna; repeatable
    #[arg(long = "as", value_name = "WORD", requires = "file")]
    pub(crate) words: Vec<String>,
    /// Use only meters whose name contains this text [default: the sum of all]
    #[arg(long, value_name = "NAME", requires = "file")]
    pub(crate) meter: Option<String>,
    /// Table with dates and a temperature, production or holiday column; repeatable
    #[arg(long, value_name = "FILE", requires = "file")]
    pub(crate) conditions: Vec<PathBuf>,
    /// Measure and its date or installation period, such as LED=2026-07-01 or
    /// chiller=2026-07-01..2026-08-15; repeatable
    #[arg(long, value_name = "NAME=DATE", requires = "file")]
    pub(crate) measure: Vec<Measure>,
    /// Opening hours, such as "Mon-Fri 08:00-18:00; Sat 08:00-12:00", or auto to infer them
    #[arg(long, value_name = "HOURS", requires = "file")]
    pub(crate) opening_hours: Option<OpeningHours>,
    /// Switch-off test and its first evening, such as compressor=2026-07-06; repeatable
    #[arg(long, value_name = "NAME=DATE", requires = "site")]
    pub(crate) test: Vec<TestRequest>,
    /// Name of your site, for a test with a meter file instead of a node
    #[arg(long, value_name = "NAME", requires_all = ["file", "test"])]
    pub(crate) site: Option<String>,
    /// Generation readings of at least three nearby solar plants; repeatable
    #[arg(long, value_name = "FILE", requires = "file")]
    pub(crate) neighbors: Vec<PathBuf>,
    /// Published tariff, such as shanghai-2026-10/10kV [default: that of a new park]
    #[arg(long, value_name = "NAME", requires = "file")]
    pub(crate) published: Option<String>,
    /// Flat energy price to use instead of the tariff's, in CNY/kWh
    #[arg(long, value_parser = amount::price, requires = "file")]
    pub(crate) price: Option<Price>,
    /// Transformer capacity in kVA, to compare capacity billing with demand billing
    #[arg(long, value_name = "KVA", requires = "file",
        value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) transformer: Option<u32>,
    /// You are currently billed by transformer capacity instead of maximum demand
    #[arg(long, requires = "transformer", conflicts_with = "contract")]
    pub(crate) billed_by_capacity: bool,
    /// Contracted demand that you are currently billed by, such as 600kW
    #[arg(long, value_name = "POWER", value_parser = amount::power, requires = "file")]
    pub(crate) contract: Option<u32>,
    /// Exit with status 1 while an alert is active, for use in a scheduled job
    #[arg(long)]
    pub(crate) fail_on_alert: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = PageFormat::Text)]
    pub(crate) format: PageFormat,
}

/// `wattle efficiency record`.
#[derive(Debug, ClapArgs)]
#[command(group = ArgGroup::new("records").required(true).multiple(true))]
pub(crate) struct EfficiencyRecordArgs {
    /// Metering point [default: your only point]
    #[arg(long)]
    pub(crate) point: Option<u32>,
    /// Measure and its date or installation period, such as LED=2026-07-01 or
    /// chiller=2026-07-01..2026-08-15; repeatable
    #[arg(long, value_name = "NAME=DATE", group = "records")]
    pub(crate) measure: Vec<Measure>,
    /// Remove a recorded measure
    #[arg(long, value_name = "NAME", group = "records")]
    pub(crate) remove: Vec<String>,
    /// Table with dates and a temperature, production or holiday column; repeatable
    #[arg(long, value_name = "FILE", group = "records")]
    pub(crate) conditions: Vec<PathBuf>,
    /// Opening hours, such as "Mon-Fri 08:00-18:00; Sat 08:00-12:00", or auto to infer them
    #[arg(long, value_name = "HOURS", group = "records")]
    pub(crate) opening_hours: Option<OpeningHours>,
    /// Record the temperatures for all tenants, with the registrar's key
    #[arg(long, conflicts_with_all = ["point", "measure", "remove", "opening_hours"])]
    pub(crate) all_tenants: bool,
}
