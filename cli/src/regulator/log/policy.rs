//! `wattle log policy` and `next-policy`: the trust policy for a park's founding nodes, or for its
//! later voters.

use std::path::Path;

use wattle_formats::log::note::VerifierKey;

use super::args::NextPolicyArgs;
use crate::shared::client::trust::read_genesis;
use crate::shared::exports::policy::{PolicyFile, successor, with_witnesses};
use crate::shared::exports::verified::read_policy;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

pub(crate) fn run(
    path: &Path,
    witnesses: &[VerifierKey],
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let genesis = read_genesis(path)?;
    let shown = PolicyFile {
        origin: genesis.origin(),
        policy: with_witnesses(&genesis.policy().to_string(), witnesses)?,
    };
    output.print(&shown, |writer| write!(writer, "{}", shown.policy))
}

/// Follows the registrar's signed events from the voters that a policy trusts to the latest ones.
pub(crate) fn next(args: &NextPolicyArgs, output: &mut Output<'_>) -> Result<(), Failure> {
    let policy = read_policy(&args.policy)?;
    let trusted = args.resume.iter().chain([&args.policy]);
    let mut source = crate::shared::exports::verified::open_any(&args.folder, trusted)?;
    let resumed = crate::shared::exports::verified::resume(&mut source, args.resume.as_deref())?;
    let shown = successor(&source, &policy, resumed, args.accept_recovery)?;
    output.print(&shown, |writer| write!(writer, "{}", shown.policy))
}
