//! Arguments that ask a witness for its view of a ledger.

use std::path::PathBuf;

use wattle_formats::log::note::VerifierKey;

/// What a regulator knows of the log from witnesses.
#[derive(Debug, clap::Args)]
pub(crate) struct WitnessViewArgs {
    /// Witness view from `wattle witness fetch`; repeat to compare several
    #[arg(long = "witness", value_name = "FILE")]
    pub(crate) views: Vec<PathBuf>,

    /// Verifier key of a witness to trust in addition to those in the policy
    #[arg(long = "witness-key", value_name = "VKEY", requires = "views")]
    pub(crate) keys: Vec<VerifierKey>,
}
