//! Arguments for browser keys and the deposits that they enter.

use clap::{ArgGroup, Args, Subcommand};

/// `wattle browser-key …`.
#[derive(Debug, Subcommand)]
pub(crate) enum BrowserKeyCommand {
    /// List active browser keys with their expiry and limits
    List {
        /// Only this tenant's keys
        #[arg(long, value_name = "NAME|ID")]
        participant: Option<String>,
    },
    /// Revoke browser keys; orders and automatic trading remain in place
    Revoke(RevokeArgs),
}

/// `wattle browser-key revoke`.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("which").required(true)))]
pub(crate) struct RevokeArgs {
    /// The key, or at least its first 8 digits
    #[arg(value_name = "KEY", group = "which")]
    pub(crate) public: Option<String>,
    /// All browser keys of this tenant
    #[arg(long, value_name = "NAME|ID", group = "which")]
    pub(crate) participant: Option<String>,
    /// Also revoke the tenant keys that this office browser has granted
    #[arg(long, conflicts_with = "participant")]
    pub(crate) with_invited: bool,
}

/// `wattle treasurer deposits …`.
#[derive(Debug, Subcommand)]
pub(crate) enum DepositsCommand {
    /// List the deposits that await confirmation
    List,
    /// Confirm deposits that you have found on the bank statement, so that they can be paid out
    Confirm {
        /// Entries from the list
        #[arg(value_name = "ENTRY", required_unless_present = "all")]
        entries: Vec<u64>,
        /// Show all unconfirmed deposits and ask to confirm them
        #[arg(long, conflicts_with = "entries")]
        all: bool,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
    /// Reverse deposits that the bank never received
    Reverse {
        /// Entries from the list
        #[arg(value_name = "ENTRY", required = true)]
        entries: Vec<u64>,
    },
}
