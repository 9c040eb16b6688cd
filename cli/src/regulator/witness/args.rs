//! Arguments of `wattle witness`.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::Subcommand;

/// `wattle witness …`.
#[derive(Debug, Subcommand)]
pub(crate) enum WitnessCommand {
    /// Create a witness key and configuration in the data directory
    ///
    /// Writes witness.pem, witness.toml and logs/, which contains one *.policy file per ledger to
    /// cosign. The private key is encrypted only with --passphrase-file, because a witness must
    /// start unattended. Add the printed verifier key to those parks' node configurations and their
    /// regulators' trust policies.
    Init {
        /// Witness name used in signatures, such as witness.example/w1
        #[arg(long)]
        name: String,
        /// Trust policy (C2SP tlog-policy) from a park's administrator; repeat for each ledger
        #[arg(long = "policy", value_name = "FILE")]
        policies: Vec<PathBuf>,
        /// Listen address
        #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7070")]
        listen: SocketAddr,
    },
    /// Run the witness, cosigning checkpoints that extend each ledger's previous one
    ///
    /// It is safe to stop at any time, because signatures are saved to disk before they are
    /// returned.
    Run {
        /// Configuration file from `wattle witness init`
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Make a stopped witness follow a park that was restored on new nodes
    Recover {
        /// Configuration file from `wattle witness init`
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Export of the restored park
        #[arg(long, value_name = "DIR")]
        export: PathBuf,
        /// Accept the restore with this ID, after confirming it with the operator
        #[arg(long, value_name = "ID")]
        accept_recovery: Option<wattle_formats::hash::Hash>,
    },
    /// Show the status of a witness and its ledgers
    Status {
        /// Witness address, such as http://127.0.0.1:7070
        #[arg(long, value_name = "URL")]
        witness_url: String,
    },
    /// Fetch a witness's view of a ledger, for `wattle verify --witness`
    ///
    /// Saves the witness's latest checkpoint for the park at --url. With --from, it includes a
    /// consistency proof built from the node's tiles, so that an export of that size can be checked
    /// against the newer checkpoint.
    Fetch {
        /// Witness address, such as http://127.0.0.1:7070
        #[arg(long, value_name = "URL")]
        witness_url: String,
        /// Number of entries in the export to check
        #[arg(long, value_name = "ENTRIES")]
        from: Option<u64>,
        /// Output file
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
}
