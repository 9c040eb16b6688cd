//! What is typed about months: boundary meters and terms before they begin; bills, defaults and
//! invoices after they closed.

use clap::{Args as ClapArgs, Subcommand, ValueEnum};
use wattle_formats::keys::PublicKey;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price, WattHours};

use super::billing::ReviewArgs;
use super::tenant::WhoArgs;
use crate::amount;
pub(super) use crate::amount::percent;
use crate::moment::Moment;
use crate::output::ReportFormat;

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
    },
}

/// `wattle treasurer bill record`.
#[derive(Debug, ClapArgs)]
pub(crate) struct BillRecordArgs {
    /// Billing month, such as 2026-07
    #[arg(long, value_name = "MONTH", value_parser = wattle_words::moment::month)]
    pub(crate) month: LocalMonth,

    /// Imported energy as metered by the utility
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) imported: WattHours,

    /// Exported energy as metered by the utility
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy, default_value = "0Wh")]
    pub(crate) exported: WattHours,

    /// Amount paid by the park, in CNY; negative if the park received money
    #[arg(long, value_name = "CNY", value_parser = amount::money, allow_hyphen_values = true)]
    pub(crate) amount: Money,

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

    /// Proceed despite warnings
    #[arg(long)]
    pub(crate) yes: bool,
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

/// `wattle invoice`.
#[derive(Debug, ClapArgs)]
pub(crate) struct InvoiceArgs {
    /// Billing month, such as 2026-07 [default: the latest closed month]
    #[arg(long, value_name = "MONTH", value_parser = wattle_words::moment::month)]
    pub(crate) month: Option<LocalMonth>,

    /// Show the draft of an open month, by default the latest
    #[arg(long)]
    pub(crate) draft: bool,

    #[command(flatten)]
    pub(crate) who: WhoArgs,

    /// Output format
    #[arg(long, value_enum, default_value_t = ReportFormat::Text)]
    pub(crate) format: ReportFormat,
}

/// CNY per kW, in micro-yuan.
pub(super) fn demand(text: &str) -> Result<Price, String> {
    amount::price(text.trim_end_matches("CNY/kW"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_are_percent_with_two_decimals() {
        let rows = [
            ("13", 1_300),
            ("13%", 1_300),
            ("13.5 %", 1_350),
            ("0.01%", 1),
            ("100%", 10_000),
        ];
        for (text, expected) in rows {
            assert_eq!(percent(text), Ok(expected), "{text}");
        }
        for text in ["", "%", "-1%", "13.", "13.125%", "thirteen"] {
            assert!(percent(text).unwrap_err().contains("13.25%"), "{text}");
        }
        assert_eq!(demand("42.5 CNY/kW"), Ok(Price(42_500_000)));
    }
}
