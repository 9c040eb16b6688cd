//! Arguments of `wattle registrar`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand, ValueEnum};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::Metering;
use wattle_market::units::{Money, Price};
use wattle_office::plan::tenants::ReadMode;
use wattle_words::amount;

use super::rules::args::RegistrarRulesCommand;
use super::spot::SpotCommand;
use crate::shared::arguments::time_argument::Moment;
use crate::shared::changes::export_price::ExportPriceArgs;
use crate::shared::changes::review::ReviewArgs;
use crate::shared::files::tariff_file::TariffPrices;
use crate::shared::terminal::doubts::Yes;

/// `wattle registrar …`.
#[derive(Debug, Subcommand)]
pub(crate) enum RegistrarCommand {
    /// Complete the setup of a new park
    ///
    /// Activates final settlement, fairness and monthly invoices, caps order prices, and adds the
    /// weekend and holiday prices of the published tariff. Existing settings are kept, so the
    /// command is safe to repeat. Rule sets cannot be deactivated.
    ///
    /// A new park also gets the billing rules, under which the office approves each month.
    Start(StartArgs),
    /// Import tenants, keys, metering points and meters from a table
    ///
    /// The header row of the CSV file or workbook names the columns. For the tenant: participant,
    /// legal name, tax id, address, bank, bank account, payment days, key, opening balance, opening
    /// debt. For the point: building, tariff, generation, connection, metering, from. For its
    /// lease: fixed price, average uplift, demand price, fee, loss uplift. For its plant:
    /// feed-in price. For the meter: meter,
    /// meter key, rated, register, ratio, asset, parent, mode, profile, windows, sharp, peak, flat,
    /// valley, deep valley.
    ///
    /// Use one row per meter. The participant park-operator holds the landlord's details and the
    /// main meters (main-import, main-export). Missing meter keys are generated in the data
    /// directory. Existing records are skipped, so the import is safe to repeat.
    Import(RegistryImportArgs),
    /// Register a participant and open their account
    Participant(ParticipantArgs),
    /// Register a metering point: one participant's connection in one building
    Point(PointArgs),
    /// Add a solar plant to a tenant's metering point
    ///
    /// A point's rating cannot change, so the point ends and a successor takes its place. The
    /// account, lease and sub-meters carry over. Solar contracts and pool settings end.
    Plant(Box<super::plant::PlantArgs>),
    /// Correct a plant's rating, or set its own feed-in price
    PlantSet(super::plant_set::PlantSetArgs),
    /// Set a metering point's own tariff, rating and charges
    #[command(subcommand)]
    Lease(super::lease::LeaseCommand),
    /// Bind meters and plants to externally issued identifiers
    #[command(subcommand)]
    Identifier(super::identifiers::IdentifierCommand),
    /// Add, revoke and unfreeze keys
    #[command(subcommand)]
    Key(KeyRegistryCommand),
    /// Manage retail tariffs
    #[command(subcommand)]
    Tariff(TariffCommand),
    /// Set a year's holidays and make-up workdays for tariffs that depend on the day type
    ///
    /// Without a calendar, prices follow the day of the week and holidays are billed as ordinary
    /// days.
    Calendar(CalendarArgs),
    /// Manage feed-in prices, export prices and wheeling charges
    #[command(subcommand)]
    Terms(TermsCommand),
    /// Manage spot-indexed prices, for parks that buy on the wholesale market
    #[command(subcommand)]
    Spot(SpotCommand),
    /// Manage the emission factor
    #[command(subcommand)]
    Factor(super::factor::FactorCommand),
    /// Rules, corrections and the market
    #[command(flatten)]
    Rules(RegistrarRulesCommand),
}

/// `wattle registrar start`.
#[derive(Debug, Default, ClapArgs)]
pub(crate) struct StartArgs {
    /// Maximum order price [default: the highest retail price of any tariff]
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) cap: Option<Price>,

    /// Monthly demand charge, CNY per kW of each point's peak [default: 0]
    #[arg(long, value_name = "PRICE", value_parser = crate::shared::arguments::values::demand)]
    pub(crate) demand: Option<Price>,

    /// Monthly fixed fee per point [default: 0]
    #[arg(long, value_name = "CNY", value_parser = amount::money)]
    pub(crate) fee: Option<Money>,

    /// Do not activate monthly invoices
    #[arg(long, conflicts_with_all = ["demand", "fee", "resale_cap"])]
    pub(crate) no_month_close: bool,

    /// Show visitors the park's rounded totals, even if it has only one or two plants
    #[arg(long)]
    pub(crate) publish_totals: bool,

    /// Withhold those totals again [default in a new park]
    #[arg(long, conflicts_with = "publish_totals")]
    pub(crate) withhold_totals: bool,

    /// Refund what all tenants together pay above the utility's average price plus this, such as
    /// 10%. One tenant can still pay more
    #[arg(long, value_name = "PERCENT", value_parser = wattle_words::amount::percent)]
    pub(crate) resale_cap: Option<u32>,

    /// The day of the month whose hand readings close it, such as 25; 1 means calendar months
    #[arg(long, value_name = "DAY", value_parser = clap::value_parser!(u8).range(1..=28),
        conflicts_with = "no_month_close")]
    pub(crate) reading_day: Option<u8>,

    /// When the opening registers of the hand-read meters were read [default: on the reading day
    /// before the park's first month]
    #[arg(long, value_name = "TIME", conflicts_with = "no_month_close")]
    pub(crate) opening_date: Option<Moment>,

    /// Whether hand-read tenants trade in the surplus pool, on estimated timing [default in a new
    /// park: off]
    #[arg(long, value_enum, conflicts_with = "no_month_close")]
    pub(crate) hand_read_pool: Option<Switch>,

    #[command(flatten)]
    pub(crate) yes: Yes,

    /// List the missing setup steps without signing anything
    #[arg(long)]
    pub(crate) dry_run: bool,
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub(crate) enum Switch {
    On,
    Off,
}

/// `wattle registrar import`.
#[derive(Debug, Default, ClapArgs)]
pub(crate) struct RegistryImportArgs {
    /// CSV file or workbook
    pub(crate) file: PathBuf,
    /// First interval of new points and meters, and of changed ratios and terms [default: the next
    /// open interval, or the park's first while it moves in; for changes, the oldest open month]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,
    /// File format hint, such as encoding=gb18030 or sheet=NAME; repeatable
    #[arg(long = "as", value_name = "WORD")]
    pub(crate) words: Vec<String>,

    /// How new meters are read if the list does not say: interval, or by hand with the profile
    /// day-shift, night-shift or flat [default: ask, or interval in a script]
    #[arg(long, value_name = "MODE")]
    pub(crate) read: Option<ReadMode>,

    /// Reason for a start in the past, or for a correction
    #[arg(long)]
    pub(crate) reason: Option<String>,
    #[command(flatten)]
    pub(crate) replace: crate::shared::changes::replacement::ReplaceArgs,

    /// Store generated keys unencrypted [default: only if the registrar's key is unencrypted]
    #[arg(long)]
    pub(crate) no_passphrase: bool,

    #[command(flatten)]
    pub(crate) yes: Yes,

    /// Preview the registrations without signing anything
    #[arg(long)]
    pub(crate) dry_run: bool,
}

/// `wattle registrar participant`.
#[derive(Debug, ClapArgs)]
pub(crate) struct ParticipantArgs {
    /// Participant name, unique within the park
    pub(crate) name: String,

    /// ID to assign [default: the next available ID]
    #[arg(long)]
    pub(crate) id: Option<u32>,
}

/// `wattle registrar point`.
#[derive(Debug, ClapArgs)]
pub(crate) struct PointArgs {
    /// Participant's name or ID
    #[arg(long, value_name = "NAME|ID")]
    pub(crate) participant: String,

    /// Building number
    #[arg(long)]
    pub(crate) building: u16,

    /// Retail tariff ID
    #[arg(long, default_value_t = 1)]
    pub(crate) tariff: u16,

    /// Combined generation and discharge rating, such as 100kW; limits sales
    #[arg(long, value_name = "POWER", value_parser = amount::power, default_value = "0W")]
    pub(crate) generation: u32,

    /// Connection rating, such as 250kW; limits purchases
    #[arg(long, value_name = "POWER", value_parser = amount::power)]
    pub(crate) connection: u32,

    /// Metering arrangement
    #[arg(long, value_enum, default_value_t = MeteringArg::Load)]
    pub(crate) metering: MeteringArg,

    /// First active interval [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    /// ID to assign [default: the next available ID]
    #[arg(long)]
    pub(crate) id: Option<u32>,

    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

/// How a point is measured.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum MeteringArg {
    /// A meter for the total load, with sub-meters for generation and batteries
    Load,
    /// A meter at the building connection; the load is calculated
    Connection,
}

impl From<MeteringArg> for Metering {
    fn from(metering: MeteringArg) -> Metering {
        match metering {
            MeteringArg::Load => Metering::LoadMeter,
            MeteringArg::Connection => Metering::ConnectionMeter,
        }
    }
}

/// `wattle registrar key …`.
#[derive(Debug, Subcommand)]
pub(crate) enum KeyRegistryCommand {
    /// Add a key with a role; meter keys are registered with their meters
    #[command(group = clap::ArgGroup::new("whom").required(true))]
    Add {
        /// Public key, 64 hexadecimal digits
        public: PublicKey,
        /// Authorize the key to trade for this participant (name or ID)
        #[arg(long, value_name = "NAME|ID", group = "whom")]
        tenant: Option<String>,
        /// Give the key an administrative role
        #[arg(long, value_enum, group = "whom")]
        role: Option<RoleArg>,
        /// Authorize the key to sign this node's own observations, such as other ledgers'
        /// checkpoints
        #[arg(long, value_name = "ID", group = "whom")]
        node: Option<u64>,
    },
    /// Revoke a key
    Revoke {
        /// Public key, 64 hexadecimal digits
        public: PublicKey,
    },
    /// Unfreeze a meter key that was frozen for double-signing
    LiftFreeze {
        /// Public key, 64 hexadecimal digits
        public: PublicKey,
    },
}

/// An office of the park.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum RoleArg {
    /// Manages registrations
    Registrar,
    /// Records deposits, withdrawals and credit limits
    Treasurer,
    /// Reads the park's private data
    Regulator,
}

/// `wattle registrar tariff …`.
#[derive(Debug, Subcommand)]
pub(crate) enum TariffCommand {
    /// Set a retail tariff and its effective time
    Set(TariffSetArgs),
}

/// `wattle registrar tariff set`.
#[derive(Debug, ClapArgs)]
pub(crate) struct TariffSetArgs {
    #[command(flatten)]
    pub(crate) source: TariffPrices,

    #[command(flatten)]
    pub(crate) allowed: ExportPriceArgs,

    /// Effective from this interval [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

/// `wattle registrar calendar`.
#[derive(Debug, ClapArgs)]
pub(crate) struct CalendarArgs {
    /// Calendar year
    pub(crate) year: u16,

    /// Holiday calendar: zhejiang, jiangsu or national [default: matches the park's tariffs]
    #[arg(long, value_name = "NAME")]
    pub(crate) province: Option<String>,

    /// TOML file with calendars for years that are not built in
    #[arg(long, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,

    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

/// `wattle registrar terms …`.
#[derive(Debug, Subcommand)]
pub(crate) enum TermsCommand {
    /// Set the feed-in price, export price and wheeling charge, and their effective time
    Set(TermsSetArgs),
}

/// `wattle registrar terms set`.
#[derive(Debug, ClapArgs)]
pub(crate) struct TermsSetArgs {
    /// Feed-in price for on-site generation, in CNY/kWh
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) feed_in: Price,

    /// Price for all other exports, in CNY/kWh
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) export: Price,

    /// Wheeling charge paid by buyers of park energy, in CNY/kWh
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) wheeling: Price,

    #[command(flatten)]
    pub(crate) allowed: ExportPriceArgs,

    /// Effective from this interval [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}
