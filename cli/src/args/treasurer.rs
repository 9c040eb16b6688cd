//! What treasurers type of money that came and went.

use clap::{Args as ClapArgs, Subcommand};
use wattle_market::units::Money;
use wattle_reports::payment::Date;

use super::months::TreasurerMonthCommand;
use crate::amount;

/// `wattle treasurer …`.
#[derive(Debug, Subcommand)]
pub(crate) enum TreasurerCommand {
    /// Record a participant's deposit
    Deposit(TransferArgs),
    /// Confirm or reverse deposits that were entered in a browser
    #[command(subcommand)]
    Deposits(super::browser_keys::DepositsCommand),
    /// Record a payout to a participant
    Withdraw {
        #[command(flatten)]
        args: TransferArgs,
        /// Pay out money that unbilled energy and accrued charges will need
        #[arg(long)]
        allow_unbilled: bool,
    },
    /// Set a participant's credit limit for trading
    Credit {
        /// Participant's name or ID
        #[arg(long, value_name = "NAME|ID")]
        participant: String,
        /// Credit limit, in CNY; 0 allows no overdraft
        #[arg(long, value_name = "CNY", value_parser = amount::money)]
        limit: Money,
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
    /// Proceed despite warnings
    #[arg(long)]
    pub(crate) yes: bool,
}
