//! Arguments of `wattle recovery`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand, ValueEnum};
use wattle_formats::limits::VOTERS_MAX;
use wattle_market::units::Money;
use wattle_words::amount;

/// `wattle recovery …`.
#[derive(Debug, Subcommand)]
pub(crate) enum RecoveryCommand {
    /// Show the recovery key and past restores
    Status,
    /// Add, replace or revoke the offline recovery key
    ///
    /// Needs the registrar and treasurer together, or the current recovery key.
    Key {
        /// File of the new key, which is generated if it does not exist; keep it offline
        #[arg(long, value_name = "FILE", required_unless_present = "revoke")]
        new: Option<PathBuf>,
        /// Revoke the recovery key without a replacement
        #[arg(long, conflicts_with = "new")]
        revoke: bool,
        /// Store the new key unencrypted
        #[arg(long)]
        no_passphrase: bool,
        #[command(flatten)]
        request: RequestArgs,
    },
    /// Replace the keys of the registrar, the treasurer or the office's lost computer
    ///
    /// Needs the recovery key. For a computer, it shows what will change, and can be repeated until
    /// every exposed key is replaced or kept.
    Replace {
        /// What is lost or stolen
        office: Office,
        /// File of the new key, which is generated if it does not exist
        #[arg(long, value_name = "FILE",
            required_if_eq_any = [("office", "registrar"), ("office", "treasurer")])]
        new: Option<PathBuf>,
        #[command(flatten)]
        computer: ComputerArgs,
        /// Store the new key unencrypted
        #[arg(long)]
        no_passphrase: bool,
        #[command(flatten)]
        request: RequestArgs,
    },
    /// Verify a backup or export, and sign a plan to continue it on new nodes
    ///
    /// Needs no running node. With --machines, each machine joins with a token and receives the
    /// backup. After any interruption, repeat the same command.
    Plan(PlanArgs),
    /// Show a saved request or plan, and add signatures to it offline
    Sign {
        /// File written with --out
        file: PathBuf,
        /// Key to sign with; repeatable. Without it, the request is only shown
        #[arg(long, value_name = "FILE")]
        with: Vec<PathBuf>,
    },
    /// Submit a saved request
    Submit {
        /// File written with --out
        file: PathBuf,
    },
    /// Re-enter a payout that was made after the backup (treasurer)
    Payout {
        /// Participant's name or ID
        #[arg(long, value_name = "NAME|ID")]
        participant: String,
        /// Amount, in CNY
        #[arg(long, value_name = "CNY", value_parser = amount::money)]
        amount: Money,
        /// Bank transaction reference
        #[arg(long)]
        reference: String,
    },
    /// Confirm that lost payments and revocations are re-entered, and resume normal operation
    ///
    /// Stops if a discarded event is not restored, or if bills would differ from those before the
    /// restore. Events that followed a month's close are restored once it has closed again.
    Finish {
        #[command(flatten)]
        request: RequestArgs,
        /// Proceed despite warnings
        #[arg(long)]
        yes: bool,
        /// Proceed if the office has a browser, for a command that warns of this itself
        #[arg(skip)]
        with_browsers: bool,
    },
}

/// An office whose keys the recovery key can replace.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Office {
    Registrar,
    Treasurer,
    Computer,
}

/// `wattle recovery replace computer`.
#[derive(Debug, Default, ClapArgs)]
pub(crate) struct ComputerArgs {
    /// A listed key that the lost computer did not hold; repeatable
    #[arg(long, value_name = "KEY", conflicts_with = "new")]
    pub(crate) keep: Vec<String>,
    /// A listed meter or tenant key to replace, or all; repeatable
    #[arg(long, value_name = "KEY", conflicts_with = "new")]
    pub(crate) replace: Vec<String>,
    /// Proceed despite warnings
    #[arg(long, conflicts_with = "new")]
    pub(crate) yes: bool,
    /// Show the change without signing it
    #[arg(long, conflicts_with = "new")]
    pub(crate) dry_run: bool,
}

/// The keys that sign a request.
#[derive(Debug, Default, ClapArgs)]
pub(crate) struct SignerArgs {
    /// Key to sign with; repeatable. Defaults to registrar.pem and treasurer.pem in the data
    /// directory
    #[arg(long, value_name = "FILE")]
    pub(crate) with: Vec<PathBuf>,
}

/// How a request is signed and delivered.
#[derive(Debug, Default, ClapArgs)]
pub(crate) struct RequestArgs {
    #[command(flatten)]
    pub(crate) signers: SignerArgs,
    /// Save the request for `wattle recovery sign` instead of submitting it
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
}

/// `wattle recovery plan`.
#[derive(Debug, ClapArgs)]
pub(crate) struct PlanArgs {
    /// A backup, a full export, or a stopped node's history directory
    #[arg(long, value_name = "DIR")]
    pub(crate) from: PathBuf,
    /// A new voter's node.json from `wattle node init --join`; repeatable
    #[arg(
        long = "node",
        value_name = "NODE.JSON",
        required_unless_present = "machines"
    )]
    pub(crate) nodes: Vec<PathBuf>,
    /// Instead of files, print a token for each of this many machines, and wait for them to join
    #[arg(long, value_name = "COUNT", requires = "listen", conflicts_with_all = ["nodes", "out"],
        value_parser = clap::value_parser!(u64).range(1..=VOTERS_MAX as u64))]
    pub(crate) machines: Option<u64>,
    /// The address of this computer at which the machines join, such as 10.0.0.9:8079
    #[arg(long, value_name = "ADDRESS", requires = "machines")]
    pub(crate) listen: Option<std::net::SocketAddr>,
    /// Trust policy for the backup. Defaults to the voters that follow from the park's genesis
    #[arg(long, value_name = "FILE")]
    pub(crate) policy: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) signers: SignerArgs,
    /// Output file for the plan
    #[arg(long, value_name = "FILE", default_value = "registration")]
    pub(crate) out: PathBuf,
}
