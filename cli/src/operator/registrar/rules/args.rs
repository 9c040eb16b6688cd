//! Arguments of `wattle registrar` beyond the registry, such as `rules`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand, ValueEnum};
use wattle_formats::certificate::CertificateId;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::Ratio;
use wattle_market::units::{Money, Price, WattHours};
use wattle_words::amount::{self, percent};

use crate::operator::registrar::capacity::{CapacityCommand, GreenCommand, GridCommand};
use crate::shared::arguments::rule_sets::RulesArg;
use crate::shared::arguments::time_argument::{Moment, Month};
use crate::shared::arguments::values::{demand, ratio};
use crate::shared::changes::meter_setup::args::MeterRatioArgs;
use crate::shared::changes::meter_setup::args::band_register;
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::ReviewArgs;

/// `wattle registrar certificate …`.
#[derive(Debug, Subcommand)]
pub(crate) enum RegistrarCertificateCommand {
    /// Set how certificates are treated when generation is stored
    #[command(group = clap::ArgGroup::new("policy").required(true))]
    Policy {
        /// Retire certificates on charging; discharge earns none
        #[arg(long, group = "policy")]
        cn: bool,
        /// Carry the origin over to discharged energy, minus losses
        #[arg(long, group = "policy", requires = "storage_yield")]
        energytag: bool,
        /// Battery round-trip efficiency, such as 0.9
        #[arg(long = "yield", value_name = "SHARE", value_parser = amount::share,
            visible_alias = "efficiency", id = "storage_yield", conflicts_with = "cn")]
        storage_yield: Option<u16>,
        /// Effective from this interval [default: the next open interval]
        #[arg(long, value_name = "TIME")]
        from: Option<Moment>,
    },
    /// Revoke a certificate issued in error
    Withdraw {
        /// Certificate ID (POINT-INTERVAL) from `wattle certificate list`
        #[arg(value_name = "CERTIFICATE")]
        certificate: CertificateId,
        /// Holder's name or ID
        #[arg(long, value_name = "NAME|ID")]
        holder: String,
        /// Quantity, such as 12.5kWh or 12500Wh
        #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
        quantity: WattHours,
        /// Reason, 1 to 64 bytes; visible to all ledger readers
        #[arg(long)]
        reason: String,
    },
    /// Record a month's units as registered externally (GECs), which blocks transfers here
    Link {
        /// Metering point of the generator
        #[arg(long)]
        point: u32,
        /// Calendar month, in park time
        #[arg(long, value_name = "YYYY-MM")]
        month: Month,
        /// Number of 1,000 kWh units
        #[arg(long, value_name = "N")]
        units: u32,
        /// External registry number, 1 to 64 bytes
        #[arg(long)]
        number: String,
        /// Last serial number, if the units are numbered consecutively from --number
        #[arg(long, value_name = "NUMBER")]
        last_number: Option<String>,
        /// Self-consumption units, which are non-tradable in the external registry
        #[arg(long)]
        self_use: bool,
        #[command(flatten)]
        consent: Consent,
    },
}

/// `wattle registrar boundary …`.
#[derive(Debug, Subcommand)]
pub(crate) enum BoundaryCommand {
    /// Register a main meter at a grid connection, with its signing key
    Add(BoundaryAddArgs),
}

/// `wattle registrar boundary add`.
#[derive(Debug, ClapArgs)]
pub(crate) struct BoundaryAddArgs {
    /// Energy flow that the meter measures
    #[arg(long, value_enum)]
    pub(crate) kind: BoundaryKindArg,

    /// Meter's public key, 64 hexadecimal digits
    #[arg(long = "meter-key", value_name = "KEY")]
    pub(crate) meter_key: PublicKey,

    /// Maximum measurable power, such as 10MW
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
    pub(crate) review: ReviewArgs,
}

/// What a boundary meter counts.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum BoundaryKindArg {
    /// Import from the grid
    Import,
    /// Export to the grid
    Export,
}

/// `wattle registrar month-close …`.
#[derive(Debug, Subcommand)]
pub(crate) enum MonthCloseCommand {
    /// Set the billing terms for months that start at or after an interval
    ///
    /// Omitted values are kept. A month in progress keeps its terms, unless you backdate the change
    /// to its start.
    Set(MonthCloseSetArgs),
}

/// `wattle registrar month-close set`.
#[derive(Debug, ClapArgs)]
pub(crate) struct MonthCloseSetArgs {
    /// Demand charge, in CNY per kW of each point's 15-minute peak import
    #[arg(long, value_name = "PRICE", value_parser = demand)]
    pub(crate) demand: Option<Price>,

    /// Monthly fixed fee per point, in CNY
    #[arg(long, value_name = "CNY", value_parser = amount::money)]
    pub(crate) fee: Option<Money>,

    /// VAT rate included in all prices, such as 13%
    #[arg(long, value_name = "PERCENT", value_parser = percent)]
    pub(crate) vat: Option<u32>,

    /// Name or ID of the owner of the residue: grid charges collected in excess of the utility bill
    #[arg(long, value_name = "NAME|ID")]
    pub(crate) residue_owner: Option<String>,

    /// Effective from this interval [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

/// `wattle registrar …`, beside the commands of the registry itself.
#[derive(Debug, Subcommand)]
pub(crate) enum RegistrarRulesCommand {
    /// Activate rule sets
    #[command(subcommand)]
    Rules(RulesCommand),
    /// Waive penalties for missing readings
    #[command(subcommand)]
    Reading(ReadingCommand),
    /// Record a reset of a meter's register during an interval
    MeterReset(MeterResetArgs),
    /// Record a meter replacement, with the new device's key
    MeterReplace(MeterReplaceArgs),
    /// Set a meter's transformer ratio from the start of an interval
    MeterRatio(MeterRatioArgs),
    /// Reassign a meter to another point, for example when a tenant moves out
    MeterAssign(MeterAssignArgs),
    /// Close a metering point from a given interval
    PointEnd(PointEndArgs),
    /// Manage main meters at the grid connections, which belong to no metering point
    #[command(subcommand)]
    Boundary(BoundaryCommand),
    /// Set the demand charge, fixed fee, VAT and residue owner for future months
    #[command(subcommand)]
    MonthClose(MonthCloseCommand),
    /// Manage the park's capacity charge and each point's contracted capacity
    #[command(subcommand)]
    Capacity(CapacityCommand),
    /// Manage surcharges on grid power and the resale cap
    #[command(subcommand)]
    Grid(GridCommand),
    /// Manage green energy allocation and annual declarations
    #[command(subcommand)]
    Green(GreenCommand),
    /// Manage affiliated participants, who count as one in order matching
    #[command(subcommand)]
    Affiliates(AffiliatesCommand),
    /// Halt or resume trading, and set price limits and the matching mode
    #[command(subcommand)]
    Market(MarketCommand),
    /// Manage certificate storage rules, revocations and external registrations
    #[command(subcommand)]
    Certificate(RegistrarCertificateCommand),
    /// Follow another park's ledger, or update its trust policy
    ///
    /// Nodes with their own key (`wattle registrar key add --node`) record the other ledger's
    /// checkpoints in this one. Every node validates them against this policy. Obtain it from the
    /// other park's administrator.
    Follow {
        /// The other park's trust policy (C2SP tlog-policy), from `wattle park init` or `wattle log
        /// policy`
        #[arg(long, value_name = "FILE")]
        policy: PathBuf,
    },
}

/// `wattle registrar rules …`.
#[derive(Debug, Subcommand)]
pub(crate) enum RulesCommand {
    /// Activate a rule set permanently from a given interval
    Activate {
        /// Rule set to activate
        #[arg(value_enum)]
        rules: RulesArg,
        /// Effective from this interval [default: the next open interval; for day-ahead auctions,
        /// the start of a day]
        #[arg(long, value_name = "TIME")]
        from: Option<Moment>,
    },
}

/// `wattle registrar reading …`.
#[derive(Debug, Subcommand)]
pub(crate) enum ReadingCommand {
    /// Mark a data gap as not the tenant's fault, so that final settlement uses the previous week's
    /// profile instead of the most expensive hours
    Excuse(ReadingExcuseArgs),
}

/// `wattle registrar reading excuse`.
#[derive(Debug, ClapArgs)]
pub(crate) struct ReadingExcuseArgs {
    /// Meter ID
    #[arg(long)]
    pub(crate) meter: u32,

    /// Start of the first interval with a missing reading
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Moment,

    /// End of the gap, at most 31 days later
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Moment,

    /// Reason, 1 to 64 bytes; visible to all ledger readers
    #[arg(long)]
    pub(crate) reason: String,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

/// `wattle registrar meter-reset`.
#[derive(Debug, ClapArgs)]
pub(crate) struct MeterResetArgs {
    /// Meter ID
    #[arg(long)]
    pub(crate) meter: u32,

    /// Start of the interval in which the change occurred
    #[arg(long, value_name = "TIME")]
    pub(crate) interval: Moment,

    /// Register reading just before the reset
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) last: WattHours,

    /// Register reading just after the reset
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) start: WattHours,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

/// `wattle registrar meter-replace`.
#[derive(Debug, ClapArgs)]
pub(crate) struct MeterReplaceArgs {
    /// Meter ID; its ID, point, type and rating are kept
    #[arg(long)]
    pub(crate) meter: u32,

    /// Start of the interval in which the change occurred
    #[arg(long, value_name = "TIME")]
    pub(crate) interval: Moment,

    /// Final register reading of the old meter
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) last: WattHours,

    /// Initial register reading of the new meter
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) start: WattHours,

    /// A final time-of-use register of the old meter, such as valley=812.4kWh (repeatable)
    #[arg(long, value_name = "BAND=ENERGY", value_parser = band_register)]
    pub(crate) last_band: Vec<(usize, WattHours)>,

    /// An initial time-of-use register of the new meter (repeatable)
    #[arg(long, value_name = "BAND=ENERGY", value_parser = band_register)]
    pub(crate) start_band: Vec<(usize, WattHours)>,

    /// New transformer ratio, such as 400/5; required unless the old one is 1
    #[arg(long, value_name = "N/M", value_parser = ratio)]
    pub(crate) ratio: Option<Ratio>,

    /// New meter's public key, 64 hexadecimal digits; a hand-read meter needs none
    #[arg(long = "meter-key", value_name = "KEY")]
    pub(crate) meter_key: Option<PublicKey>,

    /// Reason for replacing values, which tenants and the regulator see
    #[arg(long)]
    pub(crate) reason: Option<String>,

    #[command(flatten)]
    pub(crate) consent: Consent,
}

/// `wattle registrar meter-assign`.
#[derive(Debug, ClapArgs)]
pub(crate) struct MeterAssignArgs {
    /// Meter ID
    #[arg(long)]
    pub(crate) meter: u32,

    /// New metering point
    #[arg(long)]
    pub(crate) point: u32,

    /// Effective from this interval [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

/// `wattle registrar point-end`.
#[derive(Debug, ClapArgs)]
pub(crate) struct PointEndArgs {
    /// Metering point ID
    #[arg(long)]
    pub(crate) point: u32,

    /// First interval in which the point is closed [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

/// `wattle registrar affiliates …`.
#[derive(Debug, Subcommand)]
pub(crate) enum AffiliatesCommand {
    /// Set all members of an affiliate group; their orders never match each other
    #[command(group = clap::ArgGroup::new("whom").required(true))]
    Set {
        /// Group number
        #[arg(long)]
        group: u16,
        /// Member's name or ID; repeat for 2 to 64 members
        #[arg(long = "member", value_name = "NAME|ID", group = "whom")]
        members: Vec<String>,
        /// Dissolve the group
        #[arg(long, group = "whom")]
        dissolve: bool,
    },
}

/// `wattle registrar market …`.
#[derive(Debug, Subcommand)]
pub(crate) enum MarketCommand {
    /// Suspend orders and auctions from a given interval; existing trades remain valid
    Halt {
        /// Effective from this interval [default: the next open interval]
        #[arg(long, value_name = "TIME")]
        from: Option<Moment>,
        /// Interval in which trading resumes [default: halted until resumed manually]
        #[arg(long, value_name = "TIME")]
        until: Option<Moment>,
    },
    /// Lift all trading halts
    Resume {
        /// Interval in which trading resumes [default: the next open interval]
        #[arg(long, value_name = "TIME")]
        from: Option<Moment>,
    },
    /// Set the price floor and cap for orders
    Bounds {
        /// Effective from this interval [default: the next open interval]
        #[arg(long, value_name = "TIME")]
        from: Option<Moment>,
        /// Minimum order price, in CNY/kWh
        #[arg(long, value_name = "PRICE", value_parser = amount::price)]
        floor: Price,
        /// Maximum order price, in CNY/kWh
        #[arg(long, value_name = "PRICE", value_parser = amount::price)]
        cap: Price,
    },
    /// Set the matching mode, starting from an interval without orders or trades
    Mode {
        /// Matching mode
        #[arg(value_enum)]
        mode: ModeArg,
        /// Effective from this interval [default: the next open interval]
        #[arg(long, value_name = "TIME")]
        from: Option<Moment>,
    },
}

/// How orders meet.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum ModeArg {
    /// Match all orders at gate closure, at one clearing price
    CallAuction,
    /// Match each order on arrival, at the resting order's price
    Continuous,
}
