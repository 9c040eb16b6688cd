//! Arguments of `wattle receipt`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand};

/// `wattle receipt …`.
#[derive(Debug, Subcommand)]
pub(crate) enum ReceiptCommand {
    /// List node receipts for events sent from this data directory
    List,
    /// Fetch the leaders' receipts from the node that accepted and forwarded an event
    ///
    /// They are available until the event is sealed. If an accepted event is never recorded, they
    /// identify the responsible leader.
    Fetch {
        /// Event sequence number, or its file in the data directory's `receipts/`
        #[arg(value_name = "FILE")]
        file: PathBuf,
    },
    /// Create a proof (C2SP tlog-proof) that an event from this data directory is sealed
    ///
    /// Anyone with the trust policy can verify the proof, without Wattle or access to a node.
    Prove {
        /// Event sequence number, or its file in the data directory's `receipts/`
        #[arg(value_name = "FILE")]
        file: PathBuf,

        /// Output file; must not already exist
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Verify a receipt or an inclusion proof offline
    Verify(ReceiptVerifyArgs),
}

/// `wattle receipt verify`.
#[derive(Debug, ClapArgs)]
pub(crate) struct ReceiptVerifyArgs {
    /// Event sequence number, its file in `receipts/`, or a proof from `wattle receipt prove`
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,

    /// Trust policy (C2SP tlog-policy) [default for a proof: the pinned park's policy]
    #[arg(long, value_name = "FILE")]
    pub(crate) policy: Option<PathBuf>,

    /// Export used to check that a receipt's event was recorded as promised
    #[arg(long, value_name = "DIR", requires = "policy")]
    pub(crate) export: Option<PathBuf>,
}
