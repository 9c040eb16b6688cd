//! Arguments of `wattle agent`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand, ValueEnum};
use wattle_agent::site::{ServedMeter, UsableRange};
use wattle_market::units::{Money, Price, WattHours};
use wattle_words::amount;

use super::movable::MovableLoad;
use crate::shared::arguments::time_argument::Moment;
use crate::shared::client::park::WhoArgs;
use crate::shared::terminal::output::PageFormat;

/// `wattle agent …`.
#[derive(Debug, Subcommand)]
pub(crate) enum AgentCommand {
    /// Estimate past battery savings from a file of meter readings
    ///
    /// Compares each month with no battery, two rule-based strategies and perfect foresight. The
    /// optimizer has no advance access to the data it is scored on. Accepts the same files as
    /// `wattle reading import`.
    Backtest(BacktestArgs),
    /// Show and explain the battery dispatch plan for the next two days
    Plan(PlanArgs),
    /// Replan and log dispatch every 15 minutes; with --gateway, control the battery
    ///
    /// Use `wattle agent report` to see the simulated savings. Inputs and forecasts are logged to
    /// agent-POINT.jsonl in the data directory.
    Run {
        #[command(flatten)]
        point: PointArgs,
        #[command(flatten)]
        battery: BatteryArgs,
        #[command(flatten)]
        operation: OperationArgs,
        #[command(flatten)]
        gateway: GatewayArgs,
        /// Also sell stored energy in the pool, and order what the plan is nearly certain to buy or
        /// sell. Give the agent its own key with `wattle delegate add`
        #[arg(long)]
        trade: bool,
        #[command(flatten)]
        weather: WeatherArgs,
        /// Flexible load with its daily energy, power and time window, such as
        /// chargers=300kWh/50kW/22:00-06:00; append /new if past readings do not include it
        #[arg(long, visible_alias = "flexible-load", value_name = "LOAD")]
        movable: Vec<MovableLoad>,
        /// Plan once and exit, for use in a scheduled job
        #[arg(long, conflicts_with = "gateway")]
        once: bool,
    },
    /// Compare the simulated savings of logged plans with rule-based strategies
    Report(ReportArgs),
}

/// Whose point.
#[derive(Debug, Clone, ClapArgs)]
pub(crate) struct PointArgs {
    /// Metering point of the battery [default: your only point]
    #[arg(long)]
    pub(crate) point: Option<u32>,

    #[command(flatten)]
    pub(crate) who: WhoArgs,
}

/// `wattle agent plan`.
#[derive(Debug, ClapArgs)]
pub(crate) struct PlanArgs {
    #[command(flatten)]
    pub(crate) point: PointArgs,
    #[command(flatten)]
    pub(crate) battery: BatteryArgs,
    #[command(flatten)]
    pub(crate) operation: OperationArgs,
    /// Energy stored now, such as 400kWh [default: from the gateway, or half the capacity]
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy,
        conflicts_with = "gateway")]
    pub(crate) held: Option<WattHours>,
    #[command(flatten)]
    pub(crate) gateway: GatewayArgs,
    #[command(flatten)]
    pub(crate) weather: WeatherArgs,
    /// Flexible load with its daily energy, power and time window, such as
    /// chargers=300kWh/50kW/22:00-06:00; append /new if past readings do not include it
    #[arg(long, visible_alias = "flexible-load", value_name = "LOAD")]
    pub(crate) movable: Vec<MovableLoad>,
    /// Plan to sell stored energy in the pool, as `agent run --trade` does
    #[arg(long)]
    pub(crate) trade: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = PageFormat::Text)]
    pub(crate) format: PageFormat,
}

/// What applies only to a battery in a running park.
#[derive(Debug, Clone, ClapArgs)]
pub(crate) struct OperationArgs {
    /// Meter whose bill the battery lowers [default: the main meter for the landlord, and the
    /// battery's point for a tenant]
    #[arg(long, value_enum, value_name = "METER")]
    pub(crate) serves: Option<ServedMeterArg>,

    /// Fill the battery now and keep it full until this time, as for a storm warning
    #[arg(long, value_name = "TIME")]
    pub(crate) full_until: Option<Moment>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ServedMeterArg {
    Point,
    Main,
}

impl From<ServedMeterArg> for ServedMeter {
    fn from(meter: ServedMeterArg) -> ServedMeter {
        match meter {
            ServedMeterArg::Point => ServedMeter::Point,
            ServedMeterArg::Main => ServedMeter::Main,
        }
    }
}

/// `wattle agent report`.
#[derive(Debug, ClapArgs)]
pub(crate) struct ReportArgs {
    #[command(flatten)]
    pub(crate) point: PointArgs,
    /// Output format
    #[arg(long, value_enum, default_value_t = PageFormat::Text)]
    pub(crate) format: PageFormat,
}

/// What a weather service says.
#[derive(Debug, Clone, ClapArgs)]
pub(crate) struct WeatherArgs {
    /// Table of forecast solar irradiance covering the past four weeks and the next two days
    #[arg(long, value_name = "FILE")]
    pub(crate) weather: Option<PathBuf>,
}

/// A battery that is there.
#[derive(Debug, Clone, ClapArgs)]
pub(crate) struct GatewayArgs {
    /// Data directory of the battery's gateway; control must be enabled in gateway.toml
    #[arg(long, value_name = "DIR")]
    pub(crate) gateway: Option<PathBuf>,

    /// Battery name, if the gateway has several
    #[arg(long, value_name = "NAME", requires = "gateway")]
    pub(crate) at_gateway: Option<String>,
}

/// A battery, there or only thought of.
#[derive(Debug, Clone, ClapArgs)]
pub(crate) struct BatteryArgs {
    /// Battery capacity, such as 1000kWh
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) battery: WattHours,

    /// Maximum charge and discharge power, such as 500kW
    #[arg(long, value_name = "POWER", value_parser = amount::power)]
    pub(crate) power: u32,

    /// Lowest and highest state of charge, such as 10%-95% [default: the whole capacity]
    #[arg(long, value_name = "RANGE")]
    pub(crate) usable: Option<UsableRange>,

    /// Round-trip efficiency
    #[arg(long = "yield", value_name = "SHARE", value_parser = amount::share, default_value = "0.9",
        visible_alias = "efficiency", id = "battery_yield")]
    pub(crate) battery_yield: u16,

    /// Degradation cost, in CNY per kWh discharged
    #[arg(long, value_name = "PRICE", value_parser = amount::price, default_value = "0",
        visible_alias = "degradation-cost")]
    pub(crate) wear: Price,

    /// Power limit of the grid connection, such as 2MW [default: a tenant's registered limit, or
    /// the highest import so far]
    #[arg(long, value_name = "POWER", value_parser = amount::power)]
    pub(crate) connection: Option<u32>,

    /// Utility demand charge, in CNY per kW of the monthly 15-minute peak; use 0 if you are billed
    /// by capacity [default: the price in the published tariff or the park]
    #[arg(long, value_name = "CNY", value_parser = amount::money)]
    pub(crate) demand_charge: Option<Money>,

    /// Share of the load to keep an 8-hour backup reserve for, such as 0.1
    #[arg(long, value_name = "SHARE", value_parser = amount::share)]
    pub(crate) critical: Option<u16>,
}

/// `wattle agent backtest`.
#[derive(Debug, ClapArgs)]
#[command(group = clap::ArgGroup::new("tariff").required(true))]
pub(crate) struct BacktestArgs {
    /// Meter readings file
    pub(crate) file: PathBuf,

    /// File format hint, such as kWh, end or zone=Europe/Vienna, or main=NAME for the park's main
    /// meter; repeatable
    #[arg(long = "as", value_name = "WORD")]
    pub(crate) words: Vec<String>,

    #[command(flatten)]
    pub(crate) battery: BatteryArgs,

    #[command(flatten)]
    pub(crate) weather: WeatherArgs,

    /// Published tariff, such as shanghai-2026-10/10kV; its calendar dates apply to every year
    #[arg(long, value_name = "NAME", group = "tariff")]
    pub(crate) published: Option<String>,

    /// TOML file of prices by month, day type and time of day
    #[arg(long, value_name = "FILE", group = "tariff")]
    pub(crate) days: Option<PathBuf>,

    /// Feed-in price, in CNY/kWh
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) feed_in: Price,

    /// Number of initial days used only for training
    #[arg(long, value_name = "DAYS", default_value_t = 28,
        value_parser = clap::value_parser!(u16).range(1..=366))]
    pub(crate) learn: u16,
}
