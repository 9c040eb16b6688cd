//! What operators type: founders, registrars and treasurers.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand, ValueEnum};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{MeterKind, Metering, RuleSet};
use wattle_market::units::{Money, Price, WattHours};

use super::billing::ReviewArgs;
use super::park::ParkListArgs;
use super::rules::RegistrarRulesCommand;
use super::spot::SpotCommand;
use crate::amount;
use crate::moment::Moment;

/// `wattle park …`.
#[derive(Debug, Subcommand)]
pub(crate) enum ParkCommand {
    /// Initialize a park: create its keys, genesis and trust policy
    ///
    /// Writes the encrypted private keys registrar.pem, treasurer.pem and regulator.pem to the data
    /// directory. Copy the signed `genesis`, the secret `network.key` and, if present,
    /// `display-name` to every node. Give `policy` to the regulator, who must pin it before
    /// receiving any export.
    ///
    /// The default prices and emission factor, including their names, are ASSUMPTIONS typical of
    /// Shanghai. Check them against your contract, tariff sheet and current official publications
    /// before settling real money.
    Init(Box<ParkInitArgs>),
    /// List registrations, current prices and active rules
    List(ParkListArgs),
}

/// What is allowed of an export price.
#[derive(Debug, Clone, Copy, Default, ClapArgs)]
pub(crate) struct ExportPriceArgs {
    /// Allow an export price at or above the lowest retail price. Without the fairness rules,
    /// tenants can then profit at the park's expense by cycling energy between two batteries
    #[arg(long)]
    pub(crate) export_above_retail: bool,
}

/// A set of rules that a park begins with; none stands for the word.
type Founding = Option<RuleSet>;

/// `wattle park init`.
#[derive(Debug, ClapArgs)]
pub(crate) struct ParkInitArgs {
    /// The node.json from `wattle node init`; repeat for each initial node
    #[arg(long = "node", value_name = "FILE", required = true)]
    pub(crate) nodes: Vec<PathBuf>,

    /// TOML file with any of the settings below, named with underscores; flags take precedence
    #[arg(long, value_name = "FILE")]
    pub(crate) settings: Option<PathBuf>,

    /// Signed park name: 1 to 40 characters of a-z, 0-9 and '-'. A non-ASCII name, such as 临港园区,
    /// sets the display name instead [default: park]
    #[arg(long)]
    pub(crate) name: Option<String>,

    /// Name shown on pages, statements and bills, in any language. To set or change it later, write
    /// it to the file `display-name` next to each node's `genesis` and restart the node
    #[arg(long, value_name = "NAME")]
    pub(crate) display_name: Option<String>,

    /// Public key that the regulator generated; regulator.pem is then not created
    #[arg(long, value_name = "PUBLIC_KEY")]
    pub(crate) regulator_key: Option<PublicKey>,

    /// Park time zone, in minutes ahead of UTC [default: 480, Shanghai]
    #[arg(long, value_name = "MINUTES", allow_hyphen_values = true)]
    pub(crate) utc_offset_minutes: Option<i16>,

    /// First trading interval [default: the first with gate closure at least 15 minutes from now]
    #[arg(long, value_name = "TIME")]
    pub(crate) first_interval: Option<Moment>,

    /// Published table and voltage for tariff 1, such as jiangsu-2026-10/10kV [default: the newest
    /// built-in Shanghai table at 10kV]
    #[arg(long, value_name = "TABLE/VOLTAGE", conflicts_with = "retail_flat")]
    pub(crate) published: Option<String>,

    /// Derive tariff 1 from this flat-period price with Shanghai's superseded 2023 formula
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) retail_flat: Option<Price>,

    /// Feed-in price for on-site generation [default: 0.4155 CNY/kWh, Shanghai's coal benchmark
    /// price]
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) feed_in: Option<Price>,

    /// Price for all other exports [default: 0.30 CNY/kWh; without the fairness rules, capped at
    /// 0.01 below the lowest retail price]
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) export: Option<Price>,

    #[command(flatten)]
    pub(crate) allowed: ExportPriceArgs,

    /// Wheeling charge paid by buyers of park energy [default: 0.05 CNY/kWh]
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) wheeling: Option<Price>,

    /// Rule set active from the first interval: final-runs, fairness, price-index, certificates or
    /// none; repeatable [default: final-runs and fairness]
    ///
    /// The registrar can activate the others later with `wattle registrar rules activate`.
    #[arg(long, value_name = "SET", value_parser = super::founding)]
    pub(crate) rules: Vec<Founding>,

    /// Name of the emission factor [default: Shanghai ETS electricity factor]
    #[arg(long, value_name = "NAME")]
    pub(crate) factor_name: Option<String>,

    /// Reference year of the emission factor [default: 2022]
    #[arg(long, value_name = "YEAR")]
    pub(crate) factor_year: Option<u16>,

    /// Emission factor, in kg of CO2 per kWh [default: 0.42]
    #[arg(long, value_name = "KG", value_parser = amount::carbon)]
    pub(crate) factor_kg_per_kwh: Option<u32>,

    /// Source document of the emission factor [default: 沪环气〔2022〕34号]
    #[arg(long, value_name = "SOURCE")]
    pub(crate) factor_source: Option<String>,

    /// Store the private keys unencrypted; for testing only
    #[arg(long)]
    pub(crate) no_passphrase: bool,

    /// Proceed despite warnings
    #[arg(long)]
    pub(crate) yes: bool,
}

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
    /// legal name, tax id, address, bank, bank account, payment days, key. For the point: building,
    /// tariff, generation, connection, metering, from. For the meter: meter, meter key, rated,
    /// register, ratio, asset, parent, mode, profile, windows, sharp, peak, flat, valley, deep
    /// valley.
    ///
    /// Use one row per meter. The participant park-operator holds the landlord's details and the
    /// main meters (main-import, main-export). Missing meter keys are generated in the data
    /// directory. Existing records are skipped, so the import is safe to repeat.
    Import(RegistryImportArgs),
    /// Register a participant and open their account
    Participant(ParticipantArgs),
    /// Register a metering point: one participant's connection in one building
    Point(PointArgs),
    /// Register a meter at a metering point, with its signing key
    Meter(MeterArgs),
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
    Factor(FactorCommand),
    /// Rules, corrections and the market
    #[command(flatten)]
    Rules(RegistrarRulesCommand),
}

/// `wattle registrar start`.
#[derive(Debug, ClapArgs)]
pub(crate) struct StartArgs {
    /// Maximum order price [default: the highest retail price of any tariff]
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) cap: Option<Price>,

    /// Monthly demand charge, CNY per kW of each point's peak [default: 0]
    #[arg(long, value_name = "PRICE", value_parser = super::months::demand)]
    pub(crate) demand: Option<Price>,

    /// Monthly fixed fee per point [default: 0]
    #[arg(long, value_name = "CNY", value_parser = amount::money)]
    pub(crate) fee: Option<Money>,

    /// Do not activate monthly invoices
    #[arg(long, conflicts_with_all = ["demand", "fee", "resale_cap"])]
    pub(crate) no_month_close: bool,

    /// Keep the earlier rules: months close on the 8th, without drafts, approval or corrections
    #[arg(long)]
    pub(crate) no_billing: bool,

    /// Refund grid charges that exceed the utility's average price by more than this, such as 10%
    #[arg(long, value_name = "PERCENT", value_parser = super::months::percent)]
    pub(crate) resale_cap: Option<u32>,

    /// Accept an unusually high demand charge
    #[arg(long)]
    pub(crate) yes: bool,

    /// List the missing setup steps without signing anything
    #[arg(long)]
    pub(crate) dry_run: bool,
}

/// `wattle registrar import`.
#[derive(Debug, ClapArgs)]
pub(crate) struct RegistryImportArgs {
    /// CSV file or workbook
    pub(crate) file: PathBuf,

    /// First interval of new points and meters [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    /// File format hint, such as encoding=gb18030 or sheet=NAME; repeatable
    #[arg(long = "as", value_name = "WORD")]
    pub(crate) words: Vec<String>,

    /// Reason for a start in the past, within an open month
    #[arg(long)]
    pub(crate) reason: Option<String>,

    /// Store generated keys unencrypted [default: only if the registrar's key is unencrypted]
    #[arg(long)]
    pub(crate) no_passphrase: bool,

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

/// `wattle registrar meter`.
#[derive(Debug, ClapArgs)]
pub(crate) struct MeterArgs {
    /// Metering point that the meter belongs to
    #[arg(long)]
    pub(crate) point: u32,

    /// Energy flow that the meter measures
    #[arg(long, value_enum)]
    pub(crate) kind: MeterKindArg,

    /// Meter's public key, 64 hexadecimal digits
    #[arg(long = "meter-key", value_name = "KEY")]
    pub(crate) meter_key: PublicKey,

    /// Maximum measurable power, such as 100kW
    #[arg(long, value_name = "POWER", value_parser = amount::power)]
    pub(crate) rated: u32,

    /// Register reading at the start of the first interval
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy, default_value = "0Wh")]
    pub(crate) register: WattHours,

    /// First metered interval [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    /// ID to assign [default: the next available ID]
    #[arg(long)]
    pub(crate) id: Option<u32>,

    #[command(flatten)]
    pub(crate) setup: Box<super::metering::SetupArgs>,

    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

/// What a meter counts.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum MeterKindArg {
    /// On-site generation
    Generation,
    /// Consumption
    Load,
    /// Battery charging
    Charge,
    /// Battery discharging
    Discharge,
    /// Import at the building connection
    Import,
    /// Export at the building connection
    Export,
}

impl From<MeterKindArg> for MeterKind {
    fn from(kind: MeterKindArg) -> MeterKind {
        match kind {
            MeterKindArg::Generation => MeterKind::Generation,
            MeterKindArg::Load => MeterKind::Load,
            MeterKindArg::Charge => MeterKind::Charge,
            MeterKindArg::Discharge => MeterKind::Discharge,
            MeterKindArg::Import => MeterKind::Import,
            MeterKindArg::Export => MeterKind::Export,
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

/// A tariff and the source of its prices.
#[derive(Debug, ClapArgs)]
#[command(group = clap::ArgGroup::new("prices").required(true))]
pub(crate) struct TariffPrices {
    /// Retail tariff ID
    pub(crate) tariff: u16,

    /// Derive Shanghai's two-part time-of-use prices from this flat-period price
    #[arg(long, value_name = "PRICE", value_parser = amount::price, group = "prices")]
    pub(crate) shanghai: Option<Price>,

    /// Single price for all hours
    #[arg(long, value_name = "PRICE", value_parser = amount::price, group = "prices")]
    pub(crate) uniform: Option<Price>,

    /// JSON file of months, seasons, time ranges and prices in micro-yuan per kWh
    #[arg(long, value_name = "FILE", group = "prices")]
    pub(crate) file: Option<PathBuf>,

    /// TOML file of prices by month, day type and time of day
    #[arg(long, value_name = "FILE", group = "prices")]
    pub(crate) days: Option<PathBuf>,

    /// Published tariff including weekends and holidays, such as shanghai-2026-10/10kV
    #[arg(long, value_name = "NAME", group = "prices")]
    pub(crate) published: Option<String>,

    /// TOML file of newer tariff tables; a table without `class` is treated as two-part
    #[arg(long, value_name = "FILE", requires = "published")]
    pub(crate) tables: Option<PathBuf>,
}

impl TariffPrices {
    /// Whether the prices differ between kinds of days.
    pub(crate) fn has_calendar(&self) -> bool {
        self.published.is_some() || self.days.is_some()
    }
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

/// `wattle registrar factor …`.
#[derive(Debug, Subcommand)]
pub(crate) enum FactorCommand {
    /// Set the emission factor and its effective time
    Set {
        /// Name of the emission factor
        #[arg(long)]
        name: String,
        /// Reference year
        #[arg(long)]
        year: u16,
        /// Emission factor, in kg of CO2 per kWh
        #[arg(long, value_name = "KG", value_parser = amount::carbon)]
        kg_per_kwh: u32,
        /// Source document
        #[arg(long)]
        source: String,
        /// Effective from this interval [default: the next open interval]
        #[arg(long, value_name = "TIME")]
        from: Option<Moment>,
    },
}
