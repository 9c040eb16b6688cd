//! What is typed about evidence.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand};
use wattle_formats::hash::Hash;

/// `wattle evidence …`.
#[derive(Debug, Subcommand)]
pub(crate) enum EvidenceCommand {
    /// List a node's evidence of reused sequence numbers and conflicting checkpoints
    ///
    /// Also shows whether and where each item is recorded in the ledger.
    ///
    /// Administrative roles see all evidence. Tenants see evidence about checkpoints and their own
    /// keys. Without --key, requests are signed with regulator.pem in the data directory, or else
    /// key.pem.
    List,
    /// Download evidence from a node to verify or share
    Fetch {
        /// Evidence ID from `wattle evidence list`
        #[arg(value_name = "ID")]
        id: Hash,

        /// Output file; must not already exist
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Submit evidence to a node for storage and recording in the ledger
    ///
    /// The node accepts only evidence that the ledger would record. Without --key, the request is
    /// signed with regulator.pem in the data directory, or else key.pem.
    Give {
        /// Evidence file
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
    /// Extract recorded evidence from an export or view for standalone verification
    Extract {
        /// Directory or ZIP file of the export or view
        #[arg(value_name = "DIR")]
        folder: PathBuf,

        /// Entry number from `wattle verify` or `wattle evidence list`
        #[arg(value_name = "ENTRY")]
        entry: u64,

        /// Output file; must not already exist
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Verify evidence offline, and show who it implicates and what it does and does not prove
    ///
    /// Exits with 5 if the evidence is invalid.
    Verify {
        /// Evidence file
        #[arg(value_name = "FILE")]
        file: PathBuf,

        /// Trust policy (C2SP tlog-policy) pinned when the park was initialized
        ///
        /// If omitted, the park named in the evidence is assumed, and you must check its ID
        /// yourself.
        #[arg(long, value_name = "FILE")]
        policy: Option<PathBuf>,
    },
}

/// `wattle log compare`.
#[derive(Debug, ClapArgs)]
pub(crate) struct CompareArgs {
    /// First export or signed checkpoint
    #[arg(value_name = "DIR|CHECKPOINT")]
    pub(crate) one: PathBuf,

    /// Second export or signed checkpoint
    #[arg(value_name = "DIR|CHECKPOINT")]
    pub(crate) other: PathBuf,

    /// Trust policy (C2SP tlog-policy) pinned when the park was initialized
    #[arg(long, value_name = "FILE")]
    pub(crate) policy: Option<PathBuf>,

    /// Genesis file, for comparing two checkpoints [default: from the export or data directory]
    #[arg(long, value_name = "FILE")]
    pub(crate) genesis: Option<PathBuf>,

    /// Output file for evidence of a conflict; must not already exist
    #[arg(long, value_name = "FILE")]
    pub(crate) evidence: Option<PathBuf>,
}
