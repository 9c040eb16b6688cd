//! The top-level commands, their help, and their dispatch to the command groups.

mod catalog;
pub(crate) mod dispatch;
pub(crate) mod expansion;
mod help;
#[cfg(test)]
mod manual;
#[cfg(test)]
mod reference;
mod report_file;
mod steps;
#[cfg(test)]
mod translations;

use std::ffi::OsString;

use clap::builder::PossibleValuesParser;
use clap::{Parser, Subcommand};

use crate::office::billing::args::{BillingCommand, ContractCommand};
use crate::office::billing::correct::args::CorrectCommand;
use crate::office::metering::args::MeteringCommand;
use crate::office::metering::reading::args::MeterReadingCommand;
use crate::office::months::MonthsArgs;
use crate::office::treasurer::args::TreasurerCommand;
use crate::office::{browser_keys, invite, sign};
use crate::operator::node::args::NodeCommand;
use crate::operator::node::setup::args::SetupArgs;
use crate::operator::park::args::ParkCommand;
use crate::operator::recovery::args::RecoveryCommand;
use crate::operator::registrar::args::RegistrarCommand;
use crate::owner::study::args::StudyArgs;
use crate::regulator::carbon::args::CarbonCommand;
use crate::regulator::checkpoint::CheckpointCommand;
use crate::regulator::evidence::EvidenceCommand;
use crate::regulator::log::args::{ExportArgs, LogCommand, VerifyArgs};
use crate::regulator::region::args::RegionCommand;
use crate::regulator::surveillance::SurveillanceArgs;
use crate::regulator::what_if::WhatIfArgs;
use crate::regulator::witness::args::WitnessCommand;
use crate::shared::client::park::{PeriodArgs, RangeArgs, WhoArgs};
use crate::shared::exports::backup::BackupArgs;
use crate::shared::files::settings::GlobalArgs;
use crate::tenant::account::login::LoginArgs;
use crate::tenant::agent::args::AgentCommand;
use crate::tenant::bill::InvoiceArgs;
use crate::tenant::bundle::args::BundleCommand;
use crate::tenant::certificate::args::CertificateCommand;
use crate::tenant::delegate::DelegateCommand;
use crate::tenant::efficiency::args::EfficiencyCommand;
use crate::tenant::key::KeyCommand;
use crate::tenant::market::book::BookArgs;
use crate::tenant::order::args::{CancelArgs, OrderCommand, TradeArgs};
use crate::tenant::outbox::OutboxCommand;
use crate::tenant::pool::args::PoolCommand;
use crate::tenant::receipt::args::ReceiptCommand;
use crate::tenant::statement::args::StatementArgs;
use crate::tenant::usage::DaysArgs;

/// Energy trading and billing for zero-carbon industrial parks
#[derive(Debug, Parser)]
#[command(name = "wattle", version, defer(help::extend))]
pub(crate) struct Args {
    // This comes first, because the other fields consume their values.
    #[command(flatten)]
    pub(crate) report_file: report_file::ReportFile,
    #[command(flatten)]
    pub(crate) global: GlobalArgs,
    #[command(subcommand)]
    pub(crate) command: Option<Command>,
}

/// What to do.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Connect to your park and remember its address
    ///
    /// Pins the park and saves the addresses and --ca in login.toml in the data directory. Run it
    /// again to change them. Use a separate --data-dir for each park.
    ///
    /// With an invitation's link, in a terminal, it also makes a key with a phone's limits, and
    /// waits until the office has confirmed its code. A key that is still valid is kept.
    Login(LoginArgs),
    /// Show your month's trading, contracts and balance
    ///
    /// With --verbose, it also shows your metering points, prices and funds for orders. This is the
    /// default command.
    Status,
    /// Buy energy from other tenants
    Buy(TradeArgs),
    /// Sell energy to other tenants
    Sell(TradeArgs),
    /// List your open orders
    Orders(WhoArgs),
    /// Cancel orders, up to five minutes before gate closure
    Cancel(CancelArgs),
    /// Show your daily consumption by source, and its cost
    Usage(DaysArgs),
    /// Show your bill for a closed month
    Bill(InvoiceArgs),
    /// Offer, accept and end solar contracts
    #[command(subcommand)]
    Contract(ContractCommand),
    /// Copy the ledger to a directory or ZIP file
    ///
    /// Entries are private, so this requires a regulator, registrar or treasurer key. The default
    /// is regulator.pem or key.pem in the data directory. The format is C2SP tlog-tiles.
    Export(ExportArgs),
    /// Verify a ledger export offline
    ///
    /// Recalculates every amount from the signed entries. Only the keys in the trust policy are
    /// trusted, so obtain the policy separately, before the export. Exits with 5 if a check fails
    /// or cannot be completed.
    ///
    /// A partial export (`wattle log cut`) is verified from its first entry. Earlier entries are
    /// reported as not checked.
    Verify(VerifyArgs),
    /// Appraise solar, a battery and trading from your meter files
    ///
    /// Needs no node or keys. Writes a printable report with pages for the landlord and one page
    /// for each tenant. Accepts the same files as `wattle reading import`.
    Study(Box<StudyArgs>),
    /// Start a park on this computer, and open its office
    ///
    /// Asks a few questions, creates the park and its node, and opens the office's page. In a
    /// terminal, it then asks about everything that the page leaves for a signature. Repeat it to
    /// resume after an interruption, or to start the park again. It never overwrites a key.
    Setup(SetupArgs),
    /// Initialize a park and list its registrations
    #[command(subcommand)]
    Park(ParkCommand),
    /// Diagnose common problems and suggest fixes
    ///
    /// Checks every configured node and the data directory. To check a node's files too, run it on
    /// that node's host with the node's directory as --data-dir. Exits with 0 if the checks pass,
    /// or 1 if something needs fixing.
    Doctor,
    /// Back up the ledger from a running node, and verify the copy
    ///
    /// Only new entries are transferred and replayed. The backup is an export that also holds
    /// committed entries which are not sealed yet. It works without a quorum, and contains no keys.
    Backup(BackupArgs),
    /// Restore a park, and manage its offline recovery key
    #[command(subcommand)]
    Recovery(RecoveryCommand),
    /// Open the web interface, signed in for one hour
    ///
    /// The session is read-only and has the read permissions of your key. The sign-in link works
    /// once and expires after one minute.
    Open {
        /// Print the sign-in link without opening a browser
        #[arg(long)]
        print: bool,
    },
    /// Invite a phone or an office browser with a QR code
    ///
    /// The browser creates its own key and shows a six-digit code. Enter the code when asked, or
    /// later with --code.
    Invite(invite::InviteArgs),
    /// Set up, inspect, add and remove nodes
    #[command(subcommand)]
    Node(NodeCommand),
    /// Manage tenants, meters, tariffs and market rules
    #[command(subcommand)]
    Registrar(RegistrarCommand),
    /// Record deposits, withdrawals and utility bills
    #[command(subcommand)]
    Treasurer(TreasurerCommand),
    /// Import the billing sheet, and draft and approve monthly bills
    #[command(subcommand)]
    Billing(BillingCommand),
    /// Correct a wrong input in closed and open months
    ///
    /// Closed months are recalculated, and the differences are issued as debit and credit notes.
    /// Open months are corrected directly. The inputs are recorded in the ledger, and the command
    /// is safe to repeat.
    #[command(subcommand)]
    Correct(CorrectCommand),
    /// Show and sign what waits for the registrar or the treasurer
    ///
    /// The items are the forms that the office prepared on its pages, deposits that were entered
    /// in a browser, and notes that need a countersignature. Each form is checked again against the
    /// current ledger.
    Sign(sign::SignArgs),
    /// Create, show and rotate your key
    #[command(subcommand)]
    Key(KeyCommand),
    /// Amend an open order's quantity or price
    #[command(subcommand)]
    Order(OrderCommand),
    /// Manage all-or-none block orders for the day-ahead auction
    #[command(subcommand)]
    Bundle(BundleCommand),
    /// Authorize another key to trade on your behalf, within limits
    #[command(subcommand)]
    Delegate(DelegateCommand),
    /// List and revoke the keys of phones and office browsers
    #[command(subcommand)]
    BrowserKey(browser_keys::BrowserKeyCommand),
    /// Backtest, plan and run battery dispatch
    #[command(subcommand)]
    Agent(AgentCommand),
    /// Find wasted energy and verify savings
    #[command(subcommand)]
    Efficiency(EfficiencyCommand),
    /// Import meter readings from files
    #[command(subcommand)]
    Reading(MeterReadingCommand),
    /// Install, read and amend meters
    #[command(subcommand)]
    Metering(MeteringCommand),
    /// Discover and test meters and inverters, and add them to a gateway
    ///
    /// Runs wattle-gateway with the same arguments.
    #[command(disable_help_flag = true)]
    Meter {
        /// scan, test, add, check or run; use --help for details
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<OsString>,
    },
    /// Show the open offers and bids, without names
    Book(BookArgs),
    /// List what you traded through the pool, contracts and orders
    Trades(RangeArgs),
    /// Show your statement by day and charge type, or explain an amount
    Statement(StatementArgs),
    /// List closed months, and reconcile one with the main meter and the utility bill
    Months(MonthsArgs),
    /// Show your balance
    Balance(WhoArgs),
    /// Show and set automatic trading in the surplus pool
    #[command(subcommand)]
    Pool(PoolCommand),
    /// List, transfer and retire park certificates of origin
    #[command(subcommand)]
    Certificate(CertificateCommand),
    /// Report carbon emissions and green energy consumption
    #[command(subcommand)]
    Carbon(CarbonCommand),
    /// List clearing prices
    Prices(PeriodArgs),
    /// Show the published price index: the volume-weighted price per local day
    PriceIndex(PeriodArgs),
    /// Compare, cut and inspect the ledger
    #[command(subcommand)]
    Log(LogCommand),
    /// Verify many parks, and publish their totals
    #[command(subcommand)]
    Region(RegionCommand),
    /// Simulate the settlement of an export under different prices or rules
    ///
    /// The ledger is not modified, and readings and trades are held constant. The simulation does
    /// not model how different prices would have changed orders, consumption or battery use.
    WhatIf(WhatIfArgs),
    /// Manage event receipts and proofs of inclusion in the sealed ledger
    #[command(subcommand)]
    Receipt(ReceiptCommand),
    /// Collect and verify evidence of double-signing
    #[command(subcommand)]
    Evidence(EvidenceCommand),
    /// Screen an export for concentration, cancellations, self-dealing and price influence
    ///
    /// Runs offline. docs/guides/auditor/surveillance.md defines each metric. A finding is not
    /// proof of misconduct.
    Surveillance(SurveillanceArgs),
    /// Cosign other parks' ledgers to prevent conflicting histories
    #[command(subcommand)]
    Witness(WitnessCommand),
    /// List and record checkpoints of other parks' ledgers
    #[command(subcommand)]
    Checkpoint(CheckpointCommand),
    /// List and resend pending signed events
    #[command(subcommand)]
    Outbox(OutboxCommand),
    /// Find commands by topic, and list global options and exit codes
    Commands {
        /// List this topic's commands [default: list the topics]
        #[arg(value_parser = PossibleValuesParser::new(catalog::topic_names()))]
        topic: Option<String>,
        /// List every command, including specialist ones
        #[arg(long)]
        all: bool,
    },
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory as _;

    #[test]
    fn command_definitions_pass_claps_debug_assertions() {
        Args::command().debug_assert();
    }

    #[test]
    fn every_subcommand_has_help_that_renders() {
        fn visit(command: &mut clap::Command, path: &str) -> usize {
            assert!(command.get_about().is_some(), "{path} has no description");
            let help = command.render_long_help().to_string();
            assert!(help.contains("Usage:"), "{path}: {help}");
            for argument in command.get_arguments() {
                let name = argument.get_id();
                assert!(argument.get_help().is_some(), "{path} {name} has no help");
            }
            let children = command.get_subcommands_mut();
            let visited = children.map(|child| {
                let path = format!("{path} {}", child.get_name());
                visit(child, &path)
            });
            1 + visited.sum::<usize>()
        }
        let mut command = Args::command();
        command.build();
        assert!(visit(&mut command, "wattle") > 40);
    }

    /// Checks which command lines parse, and the error for those that do not.
    #[test]
    fn command_lines_parse_or_fail_with_the_reason() {
        let order = "buy --point 1 --at 2026-11-24T10:00";
        let full = format!("{order} 12.5kWh --price 0.65");
        let key = "f".repeat(64);
        let rows: Vec<(String, Option<&str>)> =
            vec![
            (full.clone(), None),
            (format!("{full} --json --url http://a --url http://b"), None),
            (format!("--no-input {full} --dry-run"), None),
            (format!("{full} --intervals 768"), None),
            (format!("{full} --intervals 769"), Some("--intervals")),
            (format!("{order} 12.5 --price 0.65"), Some("ENERGY")),
            (format!("{order} --price 0.65"), Some("ENERGY")),
            (format!("{order} 1kWh --price 0.6500001"), Some("--price")),
            (
                full.replace("10:00", "10:05"),
                Some("start of a delivery interval"),
            ),
            (full.replace("buy", "hold"), Some("hold")),
            (format!("{full} --frobnicate"), Some("--frobnicate")),
            ("cancel".to_owned(), Some("ORDER")),
            ("cancel x-1-0".to_owned(), Some("x-1-0")),
            (format!("cancel {key}-1-0"), None),
            ("registrar key add zz --tenant mill".to_owned(), Some("zz")),
            (format!("registrar key add {key}"), Some("--tenant")),
            (
                format!("registrar key add {key} --tenant mill --role regulator"),
                Some("--role"),
            ),
            (format!("registrar key add {key} --tenant mill"), None),
            ("registrar tariff set 1".to_owned(), Some("--published")),
            ("registrar tariff set 1 --uniform 0.65".to_owned(), None),
            (
                "treasurer deposit --participant 1 --amount 5".to_owned(),
                Some("--reference"),
            ),
            (
                "pool set --point 1 --enroll --leave".to_owned(),
                Some("--leave"),
            ),
            ("pool set --point 1".to_owned(), Some("--enroll")),
            ("correct readings --meter 1 --reason r --from #1 --until #5".to_owned(), None),
            ("correct readings --meter 1 --reason r --from #1".to_owned(), Some("FILE")),
            ("sign --entry 7".to_owned(), Some("ITEM")),
            ("park init".to_owned(), Some("--node")),
            ("verify".to_owned(), Some("--policy")),
            ("statement --from yesterday".to_owned(), None),
            ("statement --from noon".to_owned(), Some("--from")),
            ("statement --month 2026-07 --format csv".to_owned(), None),
            ("statement --month 2026-13".to_owned(), Some("--month")),
            (
                "statement --month 2026-07 --from 2026-07-01T00:00".to_owned(),
                Some("--month"),
            ),
            (
                "statement explain --export d --point 1 --interval #1".to_owned(),
                Some("--policy"),
            ),
            (
                "statement explain --export d --trust --point 1 --interval #1".to_owned(),
                None,
            ),
            ("what-if --export d --policy p --no-pool".to_owned(), None),
            (
                "what-if --export d --trust --retail-flat 1 --retail-tariff t".to_owned(),
                Some("--retail-flat"),
            ),
            ("receipt verify f --policy p --export d".to_owned(), None),
            ("receipt verify f --export d".to_owned(), Some("--policy")),
            ("receipt prove f".to_owned(), Some("--out")),
            ("evidence list".to_owned(), None),
            (format!("evidence fetch {key} --out f"), None),
            ("evidence fetch zz --out f".to_owned(), Some("zz")),
            (format!("evidence fetch {key}"), Some("--out")),
            ("evidence verify f --policy p".to_owned(), None),
            ("evidence give f".to_owned(), None),
            ("evidence extract d 7 --out f".to_owned(), None),
            ("evidence extract d --out f".to_owned(), Some("ENTRY")),
            ("evidence give".to_owned(), Some("FILE")),
            ("log compare a b --policy p --evidence e".to_owned(), None),
            ("log compare a".to_owned(), Some("CHECKPOINT")),
            (
                "treasurer bill record --month 2026-07 --imported 5MWh --amount -3 --reference a"
                    .to_owned(),
                None,
            ),
            ("treasurer default declare --month 2026-07".to_owned(), Some("--participant")),
            ("bill --month July".to_owned(), Some("--month")),
            ("bill --month 2026-07 --format html".to_owned(), None),
            ("--timeout 0 balance".to_owned(), Some("--timeout")),
            (
                "bundle place --point 1 --leg 2026-07-02T12:00=buy:10kWh --limit -4".to_owned(),
                None,
            ),
            (
                "bundle place --point 1 --leg #5/8=sell:10kWh --file legs.toml --limit 1"
                    .to_owned(),
                Some("--file"),
            ),
            (
                "bundle place --point 1 --leg 2026-07-02T12:00=hold:10kWh --limit 1".to_owned(),
                Some("--leg"),
            ),
            ("bundle place --point 1 --limit 1".to_owned(), Some("--leg")),
            ("statement explain --interval #1".to_owned(), None),
            ("statement explain --export d --trust --interval #1".to_owned(), Some("--point")),
            ("balanc".to_owned(), Some("balance")),
            (String::new(), None),
        ];
        for (line, refusal) in rows {
            let words = std::iter::once("wattle").chain(line.split_whitespace());
            let parsed = Args::try_parse_from(words);
            match (parsed, refusal) {
                (Ok(_), None) => {}
                (Err(error), Some(reason)) => {
                    assert_eq!(error.exit_code(), 2, "{line}");
                    assert!(error.to_string().contains(reason), "{line}: {error}");
                }
                (Ok(_), Some(reason)) => panic!("{line:?} parsed, but {reason} was expected"),
                (Err(error), None) => panic!("{line:?}: {error}"),
            }
        }
    }
}
