//! `wattle log policy` and `next-policy`: the trust policy for a park's founding nodes, or for its
//! later voters.

use std::path::Path;

use serde::Serialize;
use tr::tr;
use wattle_formats::log::note::VerifierKey;
use wattle_verify::voters::{VoterSet, with_witnesses};
use wattle_verify::{Context, Options, verify_in};

use super::args::NextPolicyArgs;
use crate::shared::client::trust::read_genesis;
use crate::shared::exports::verified::{self, PolicyFiles, Records, progress, read_policy};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// A policy, and the origin of the log that it applies to.
#[derive(Debug, Serialize)]
struct PolicyFile<'a> {
    origin: String,
    policy: String,
    /// The changes of voters that a next policy accepts.
    #[serde(skip_serializing_if = "Option::is_none")]
    changes: Option<&'a [VoterSet]>,
}

pub(crate) fn run(
    path: &Path,
    witnesses: &[VerifierKey],
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let genesis = read_genesis(path)?;
    let policy = with_witnesses(&genesis.policy().to_string(), witnesses).map_err(|error| {
        let next = tr!("check the keys that you specified");
        Failure::of(Exit::Usage, &error, next)
    })?;
    let shown = PolicyFile {
        origin: genesis.origin(),
        policy,
        changes: None,
    };
    output.print(&shown, |writer| write!(writer, "{}", shown.policy))
}

/// Follows the registrar's signed events from the voters that a policy trusts to the latest ones.
pub(crate) fn next(
    args: &NextPolicyArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let policy = read_policy(&args.policy)?;
    let trusted = args.resume.iter().chain([&args.policy]);
    let mut source = verified::open_any(&args.folder, trusted)?;
    let options = Options {
        resumed: verified::resume(&mut source, args.resume.as_deref())?,
        ..Options::default()
    };
    let records = Records::of(&source, settings);
    let context = Context {
        history: records.read()?,
        ..Context::default()
    };
    let mut progress = progress("verified");
    let report = verify_in(context, &source, &policy, options, &mut progress).report;
    records.save_or_warn(&report);

    let files = PolicyFiles::new(&args.folder, &args.policy, args.resume.as_deref());
    let accept = |id| files.update(&report, Some(id));
    let next = files.successor(&report, args.accept_recovery, accept)?;
    inform!(
        "{}",
        tr!("The new policy pins these {} entries.", report.size)
    );

    let shown = PolicyFile {
        origin: report.origin.clone().unwrap_or_default(),
        policy: next.to_string(),
        changes: report.succession().ok().map(|offer| &offer.changes[..]),
    };
    output.print(&shown, |writer| write!(writer, "{}", shown.policy))
}
