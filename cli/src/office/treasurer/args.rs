//! Arguments of `wattle treasurer`.

use crate::shared::changes::review::Consent;
use clap::{Args as ClapArgs, Subcommand};
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, WattHours};
use wattle_words::amount;
use wattle_words::date::Date;

/// `wattle treasurer deposits …`.
#[derive(Debug, Subcommand)]
pub(crate) enum DepositsCommand {
    /// List the deposits and credit notes that await confirmation
    List,
    /// Reverse deposits that the bank never received
    Reverse {
        /// Entries from the list
        #[arg(value_name = "ENTRY", required = true)]
        entries: Vec<u64>,
        #[command(flatten)]
        consent: Consent,
    },
}

/// `wattle treasurer …` about closed months.
#[derive(Debug, Subcommand)]
pub(crate) enum TreasurerMonthCommand {
    /// Record, allocate and reverse monthly utility bills
    #[command(subcommand)]
    Bill(BillCommand),
    /// Settle over- or under-collected grid charges with their owner
    #[command(subcommand)]
    Residue(ResidueCommand),
    /// Handle a participant's payment default for a closed month
    #[command(subcommand)]
    Default(DefaultCommand),
}

/// `wattle treasurer bill …`.
#[derive(Debug, Subcommand)]
pub(crate) enum BillCommand {
    /// Record a paid utility bill and calculate the month's residue
    Record(BillRecordArgs),
    /// Enter utility bill items to allocate to tenants, before the month is closed
    ///
    /// The power factor adjustment is allocated by grid consumption. The excess demand charge is
    /// allocated by how far each point exceeded its own contract. Requires `wattle registrar grid
    /// set`.
    Lines(BillLinesArgs),
    /// Reverse the postings of an incorrectly recorded bill
    Reverse {
        /// Billing month, such as 2026-07
        #[arg(long, value_name = "MONTH", value_parser = wattle_words::moment::month)]
        month: LocalMonth,
        /// Reason, 1 to 64 bytes
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        consent: Consent,
    },
}

/// `wattle treasurer bill record`.
#[derive(Debug, ClapArgs)]
pub(crate) struct BillRecordArgs {
    /// Billing month, such as 2026-07
    #[arg(long, value_name = "MONTH", value_parser = wattle_words::moment::month)]
    pub(crate) month: LocalMonth,

    /// Imported energy as billed by the utility, with any added transformer losses
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) imported: WattHours,

    /// Exported energy as metered by the utility. 0 states nothing; see --no-export
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy, default_value = "0Wh")]
    pub(crate) exported: WattHours,

    /// Charges for the park's purchases as printed, in CNY, before any payment for exports
    #[arg(long, value_name = "CNY", value_parser = amount::money, conflicts_with = "amount")]
    #[arg(required_unless_present = "amount")]
    pub(crate) purchases: Option<Money>,

    /// Instead, the purchases less the payment for exports; negative if the park received money
    #[arg(long, value_name = "CNY", value_parser = amount::money, allow_hyphen_values = true)]
    pub(crate) amount: Option<Money>,

    /// Bill number, 1 to 64 bytes
    #[arg(long)]
    pub(crate) reference: String,

    /// Power factor adjustment, in CNY; negative for a credit
    #[arg(long, value_name = "CNY", value_parser = amount::money, allow_hyphen_values = true)]
    pub(crate) power_factor: Option<Money>,

    /// Charge for exceeding the capacity contracted with the utility, in CNY
    #[arg(long, value_name = "CNY", value_parser = amount::money)]
    pub(crate) overrun: Option<Money>,

    /// Payment for exported energy, in CNY; needed for the resale cap
    #[arg(long, value_name = "CNY", value_parser = amount::money, allow_hyphen_values = true)]
    pub(crate) exports: Option<Money>,

    /// The bill's charges for energy alone, for tenants who pay for demand separately
    #[arg(long, value_name = "CNY", value_parser = amount::money)]
    pub(crate) energy_charge: Option<Money>,

    #[command(flatten)]
    pub(crate) lines: Box<super::bill_lines::BillLinesOptions>,

    #[command(flatten)]
    pub(crate) replace: crate::shared::changes::replacement::ReplaceArgs,
    /// Reason for replacing values, which tenants and the regulator see
    #[arg(long)]
    pub(crate) reason: Option<String>,

    #[command(flatten)]
    pub(crate) consent: Consent,
}

/// `wattle treasurer bill lines`.
#[derive(Debug, ClapArgs)]
pub(crate) struct BillLinesArgs {
    /// Billing month, such as 2026-07
    #[arg(long, value_name = "MONTH", value_parser = wattle_words::moment::month)]
    pub(crate) month: LocalMonth,

    /// Power factor adjustment, in CNY; negative for a credit
    #[arg(long, value_name = "CNY", value_parser = amount::money, allow_hyphen_values = true,
        default_value = "0")]
    pub(crate) power_factor: Money,

    /// Charge for exceeding the capacity contracted with the utility, in CNY
    #[arg(long, value_name = "CNY", value_parser = amount::money, default_value = "0")]
    pub(crate) overrun: Money,

    /// Payment for exported energy, in CNY; needed for the resale cap
    #[arg(long, value_name = "CNY", value_parser = amount::money, allow_hyphen_values = true,
        default_value = "0")]
    pub(crate) exports: Money,

    /// Bill number, 1 to 64 bytes
    #[arg(long)]
    pub(crate) reference: String,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

/// `wattle treasurer residue …`.
#[derive(Debug, Subcommand)]
pub(crate) enum ResidueCommand {
    /// Credit the residue to its owner's account
    Pay(ResidueArgs),
    /// Cover a deficit from the owner's account
    Collect(ResidueArgs),
}

/// How much, and what for.
#[derive(Debug, ClapArgs)]
pub(crate) struct ResidueArgs {
    /// Amount, in CNY
    #[arg(long, value_name = "CNY", value_parser = amount::money)]
    pub(crate) amount: Money,

    /// Payment reference
    #[arg(long)]
    pub(crate) reference: String,
}

/// `wattle treasurer default …`.
#[derive(Debug, Subcommand)]
pub(crate) enum DefaultCommand {
    /// Suspend a debtor's orders; without the billing rules, other participants also cover the debt
    Declare {
        /// Participant's name or ID
        #[arg(long, value_name = "NAME|ID")]
        participant: String,
        /// Closed month, such as 2026-07
        #[arg(long, value_name = "MONTH", value_parser = wattle_words::moment::month)]
        month: LocalMonth,
    },
    /// Allow a defaulted participant to place orders again
    Clear {
        /// Participant's name or ID
        #[arg(long, value_name = "NAME|ID")]
        participant: String,
    },
}

/// `wattle treasurer …`.
#[derive(Debug, Subcommand)]
pub(crate) enum TreasurerCommand {
    /// Record a participant's deposit
    Deposit(TransferArgs),
    /// List or reverse deposits that were entered in a browser
    #[command(subcommand)]
    Deposits(DepositsCommand),
    /// Record a payout to a participant
    Withdraw {
        #[command(flatten)]
        args: TransferArgs,
        /// Pay out money that unbilled energy and accrued charges will need
        #[arg(long)]
        allow_unbilled: bool,
    },
    /// Set credit limits, so that tenants can place orders without a deposit
    Credit {
        /// Participant's name or ID
        #[arg(long, value_name = "NAME|ID", required_unless_present = "all")]
        participant: Option<String>,
        /// Every current tenant who pays in arrears
        #[arg(long, conflicts_with = "participant")]
        all: bool,
        /// Credit limit, in CNY; 0 allows no overdraft [default: enough for a billing cycle]
        #[arg(long, value_name = "CNY", value_parser = amount::money)]
        limit: Option<Money>,
        #[command(flatten)]
        consent: Consent,
    },
    /// Bills, residue and defaults of closed months
    #[command(flatten)]
    Month(TreasurerMonthCommand),
}

/// A transfer of the bank.
#[derive(Debug, ClapArgs)]
pub(crate) struct TransferArgs {
    /// Participant's name or ID
    #[arg(long, value_name = "NAME|ID")]
    pub(crate) participant: String,
    /// Amount, in CNY
    #[arg(long, value_name = "CNY", value_parser = amount::money)]
    pub(crate) amount: Money,
    /// Bank transaction reference
    #[arg(long)]
    pub(crate) reference: String,
    /// The bank's value date, such as 2027-01-05
    #[arg(long)]
    pub(crate) date: Option<Date>,
    /// Record a separate transfer even though its reference was used before
    #[arg(long)]
    pub(crate) again: bool,
    #[command(flatten)]
    pub(crate) consent: Consent,
}
