//! Arguments of `wattle park`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand, ValueEnum};
use wattle_defaults::province::Province;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::VOTERS_MAX;
use wattle_formats::registration::RuleSet;
use wattle_market::units::Price;
use wattle_words::amount;

use crate::shared::arguments::time_argument::Moment;
use crate::shared::changes::export_price::ExportPriceArgs;
use crate::shared::terminal::doubts::Yes;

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
    /// Without --province, the default prices and emission factor are ASSUMPTIONS typical of
    /// Shanghai. Check them against your contract, tariff sheet and current official publications
    /// before settling real money.
    Init(Box<ParkInitArgs>),
    /// List registrations, current prices and active rules
    List(ParkListArgs),
}

/// An initial rule set, or `None` for the value `none`.
type Founding = Option<RuleSet>;

/// `wattle park init`.
#[derive(Debug, Default, ClapArgs)]
pub(crate) struct ParkInitArgs {
    /// The node.json from `wattle node init`; repeat for each initial node
    #[arg(
        long = "node",
        value_name = "FILE",
        required_unless_present = "machines"
    )]
    pub(crate) nodes: Vec<PathBuf>,

    /// Instead of files, print a token for each of this many machines, and wait for them to join
    #[arg(long, value_name = "COUNT", requires = "listen", conflicts_with = "nodes",
        value_parser = clap::value_parser!(u64).range(1..=VOTERS_MAX as u64))]
    pub(crate) machines: Option<u64>,

    /// The address of this computer at which the machines join, such as 10.0.0.9:8079
    #[arg(long, value_name = "ADDRESS", requires = "machines")]
    pub(crate) listen: Option<std::net::SocketAddr>,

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

    /// Bill from the first interval [default: if that is the start of a past or current month]
    #[arg(long, conflicts_with = "rules")]
    pub(crate) move_in: bool,

    /// The park's province, such as shandong or 山东. Sets the defaults of the emission factor, the
    /// feed-in price and, where they are built in, the hours of tariff 1
    #[arg(long, value_parser = Province::named)]
    pub(crate) province: Option<&'static Province>,

    /// Published table and voltage for tariff 1, such as jiangsu-2026-10/10kV [default: the newest
    /// built-in Shanghai table at 10kV]
    #[arg(long, value_name = "TABLE/VOLTAGE")]
    pub(crate) published: Option<String>,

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
    #[arg(long, value_name = "SET", value_parser = crate::shared::arguments::rule_sets::founding)]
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

    #[command(flatten)]
    pub(crate) yes: Yes,
}

/// `wattle park list`.
#[derive(Debug, ClapArgs)]
pub(crate) struct ParkListArgs {
    /// Records to list [default: an overall summary]
    #[arg(value_enum)]
    pub(crate) what: Option<RegistrySection>,

    /// Filter by participant name or ID
    #[arg(long, value_name = "NAME|ID", requires = "what")]
    pub(crate) participant: Option<String>,
    /// Instead, write the current tenant list with its leases and meters, as XLSX or CSV. It can be
    /// corrected and imported again
    #[arg(long, value_name = "FILE", conflicts_with = "participant")]
    pub(crate) sheet: Option<PathBuf>,
}

/// What a park has registered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum RegistrySection {
    /// Account holders
    Participants,
    /// Metering points with their import and export ratings
    Points,
    /// Tenant meters and main meters
    Meters,
    /// Signing keys and their permissions
    Keys,
    /// Current and scheduled retail prices by season and time of day
    Tariffs,
    /// Each point's surplus pool settings at the next gate closure
    Pool,
}
