//! Arguments of `wattle billing bills`, `vouchers`, `bank` and `payment`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand};
use tr::tr;
use wattle_market::interval::LocalMonth;
use wattle_market::units::Money;
use wattle_words::amount;
use wattle_words::date::Date;

use crate::shared::changes::review::Consent;
use crate::shared::terminal::doubts::Yes;
use crate::shared::terminal::output::ReportFormat;

#[derive(Debug, Subcommand)]
pub(crate) enum DocumentCommand {
    /// Write all tenants' bills and the month's accounting files
    ///
    /// Writes one printable bill per tenant, and bills.html with all of them. The summary,
    /// vouchers, VAT invoice lines, markup and receivables are written as XLSX and CSV.
    Bills {
        #[command(flatten)]
        files: FilesArgs,
        /// Write draft bills for an open month, without accounting files
        #[arg(long)]
        draft: bool,
        /// Write payment notices for the oldest open month, where its readings settle the amount
        #[arg(long, conflicts_with_all = ["draft", "month"])]
        notices: bool,
        #[command(flatten)]
        yes: Yes,
    },
    /// Write a month's vouchers, VAT invoice lines and notes, even before it closes
    Vouchers(FilesArgs),
    /// Record tenants' payments from a bank statement
    ///
    /// Payments are matched by the payer's account or name, or by a bill number in the memo.
    /// Recorded payments are skipped, so statements can overlap.
    Bank(BankArgs),
    /// List, correct and reverse recorded payments
    #[command(subcommand)]
    Payment(PaymentCommand),
    /// List what each tenant owes, by age
    Receivables {
        /// Reporting date, such as 2027-01-31 [default: today]
        #[arg(long, value_name = "DATE")]
        on: Option<Date>,
        /// Output format
        #[arg(long, value_enum, default_value_t = ReportFormat::Text)]
        format: ReportFormat,
    },
}

#[derive(Debug, ClapArgs)]
pub(crate) struct FilesArgs {
    /// Billing month, such as 2026-07 [default: the latest closed month]
    #[arg(long, value_name = "MONTH", value_parser = wattle_words::moment::month)]
    pub(crate) month: Option<LocalMonth>,
    /// Output directory; files of the same name are replaced [default: bills-MONTH]
    #[arg(long, value_name = "DIRECTORY")]
    pub(crate) out: Option<PathBuf>,
    /// TOML file of account codes, tax codes and the markup limit [default: accounting.toml in the
    /// data directory, if present]
    #[arg(long, value_name = "FILE")]
    pub(crate) accounts: Option<PathBuf>,
}

#[derive(Debug, ClapArgs)]
pub(crate) struct BankArgs {
    /// CSV file or workbook
    pub(crate) file: PathBuf,
    /// Resolve a line of the file, such as 7=bakery or 9=ignore; repeatable
    #[arg(long, value_name = "LINE=TENANT", value_parser = assignment)]
    pub(crate) assign: Vec<(u64, String)>,
    /// Record only this part of a line for electricity, such as 7=1250.50; repeatable
    #[arg(long, value_name = "LINE=CNY", value_parser = part)]
    pub(crate) part: Vec<(u64, Money)>,
    /// File format hint, such as encoding=gb18030 or sheet=NAME; repeatable
    #[arg(long = "as", value_name = "WORD")]
    pub(crate) words: Vec<String>,
    /// Preview the import without signing anything
    #[arg(long)]
    pub(crate) dry_run: bool,
}

#[derive(Debug, Subcommand)]
pub(crate) enum PaymentCommand {
    /// List payments with their entry numbers
    List {
        /// Participant's name or ID
        #[arg(long, value_name = "NAME|ID")]
        participant: Option<String>,
    },
    /// Reverse a payment and record it with the correct tenant, amount or date
    Correct {
        /// The payment's entry number
        entry: u64,
        #[command(flatten)]
        change: PaymentChange,
        #[command(flatten)]
        consent: Consent,
    },
    /// Cancel a payment that was recorded in error or returned by the bank
    Reverse {
        /// The payment's entry number
        entry: u64,
        #[command(flatten)]
        consent: Consent,
    },
}

#[derive(Debug, ClapArgs)]
#[group(required = true)]
pub(crate) struct PaymentChange {
    /// Participant's name or ID
    #[arg(long, value_name = "NAME|ID")]
    pub(crate) participant: Option<String>,
    /// Amount, in CNY
    #[arg(long, value_name = "CNY", value_parser = amount::money)]
    pub(crate) amount: Option<Money>,
    /// The bank's value date, such as 2027-01-05
    #[arg(long)]
    pub(crate) date: Option<Date>,
}

fn assignment(text: &str) -> Result<(u64, String), String> {
    let parts = text
        .split_once('=')
        .and_then(|(line, name)| Some((line.parse().ok()?, name.to_owned())));
    parts.ok_or_else(|| tr!("expected a line and a tenant, such as 7=bakery"))
}

fn part(text: &str) -> Result<(u64, Money), String> {
    let expected = |_| tr!("expected a line and an amount, such as 7=1250.50");
    let (line, part) = assignment(text).map_err(expected)?;
    Ok((line, amount::money(&part)?))
}
