//! The trust policy that follows a change of voters or a restore.

use std::path::Path;

use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::exports::verified::{progress, read_policy, verdict};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use serde::Serialize;
use tr::tr;
use wattle_formats::export;
use wattle_formats::hash::Hash;
use wattle_formats::log::note::{Note, VerifierKey};
use wattle_formats::log::policy::Policy;
use wattle_region::archive::Files;
use wattle_verify::claim::{Report, Status};
use wattle_verify::resume::Resumed;
use wattle_verify::voters::{self, witnesses_of};
use wattle_verify::{Options, verify_with};

/// Where a data directory keeps the policy that its user was given.
const SAVED_FILE: &str = "policy";

/// A policy, and the origin of the log that it applies to.
#[derive(Debug, Serialize)]
pub(crate) struct PolicyFile {
    pub(crate) origin: String,
    pub(crate) policy: String,
}

/// The policy of this computer's own park for a checkpoint: that of the founding nodes if they have
/// signed it, and otherwise the one that the user has saved.
pub(crate) fn own_policy(note: Option<&Note>, settings: &Settings) -> Result<Policy, Failure> {
    let genesis = settings.data_dir()?.join(GENESIS_FILE);
    let saved = settings.data_dir()?.join(SAVED_FILE);
    if !genesis.exists() {
        return Err(Failure::usage(
            tr!("this computer knows no park to check the export against"),
            tr!("add --policy FILE"),
        ));
    }

    let founders = read_genesis(&genesis)?.policy();
    if saved.exists() && note.is_some_and(|note| !founders.evaluate(note).satisfied) {
        read_policy(&saved)
    } else {
        Ok(founders)
    }
}

/// The same for the checkpoint of an export or a view.
pub(crate) fn export_policy(source: &Files, settings: &Settings) -> Result<Policy, Failure> {
    let note = export::checkpoint(source).ok().map(|(note, _)| note);
    own_policy(note.as_ref(), settings)
}

/// The failure for a view or a proof that other nodes have signed than the policy names. Its reader
/// cannot derive the current policy, which takes a full export.
pub(crate) fn outdated_policy(settings: Option<&Settings>) -> Failure {
    let what =
        tr!("cannot tell, because your trust policy names other nodes than those that signed");
    let next = match settings.and_then(|settings| settings.data_dir().ok()) {
        Some(directory) => tr!(
            "ask the park office for the current policy, which it prints with wattle log \
             next-policy, and save it as {}",
            directory.join(SAVED_FILE).display()
        ),
        None => tr!(
            "ask the park office for the current policy, which it prints with wattle log \
             next-policy, and give that file to --policy"
        ),
    };
    Failure::new(Exit::Verification, what, next)
}

/// What the office does once a founding node has lost its vote.
pub(crate) fn policy_steps(office: &Path) -> String {
    let text = tr!("To make the trust policy that the regulator and the tenants now need, run:");
    let old = wattle_words::shown::path(office.join(SAVED_FILE));
    let export = "wattle export --out now --wait";
    format!("{text}\n  {export}\n  wattle log next-policy now --policy {old} --out policy.new")
}

/// The policy of an export's last voters. A restore on the way there must be `accepted` by its ID,
/// which also covers the restores before it.
pub(crate) fn successor(
    source: &Files,
    policy: &Policy,
    resumed: Option<Resumed>,
    accepted: Option<Hash>,
) -> Result<PolicyFile, Failure> {
    let options = Options {
        resumed,
        ..Options::default()
    };
    let report = verify_with(source, policy, options, &mut progress("verified")).report;
    if !report.is_ok() && !fails_only_on_signatures(&report) {
        return Err(verdict(&report));
    }
    let voters = report.voters.as_ref().ok_or_else(|| {
        Failure::new(
            Exit::Failure,
            tr!("this ledger's voting nodes have never changed"),
            tr!("continue to use your current policy"),
        )
    })?;
    if !voters.is_sealed {
        return Err(Failure::new(
            Exit::Verification,
            tr!("too few of the ledger's current voting nodes signed this export"),
            tr!("download an export from another node"),
        ));
    }
    if !voters.follows_policy() {
        return Err(Failure::new(
            Exit::Verification,
            tr!("no checkpoint in this export has the signatures that your policy requires"),
            tr!(
                "use a full export, or copy `checkpoint` from one of your older exports to \
                 `checkpoints/SIZE` in this one"
            ),
        ));
    }
    if let Some(restore) = report
        .unaccepted()
        .last()
        .filter(|restore| accepted != Some(restore.id))
    {
        for record in &report.summary.recovery {
            inform!(
                "{}",
                wattle_verdict::recovery::describe(record, report.summary.utc_offset_minutes)
            );
        }
        return Err(Failure::new(
            Exit::Verification,
            tr!(
                "the park was restored at entry {} without the consent of the former voting nodes",
                restore.size
            ),
            tr!(
                "confirm the restore's ID with the operator, then add: --accept-recovery {}",
                restore.id
            ),
        ));
    }
    let origin = report.origin.clone().unwrap_or_default();
    Ok(PolicyFile {
        policy: with_witnesses(&voters.policy, &witnesses_of(policy, &origin))?,
        origin,
    })
}

/// Whether all checks pass except the log signatures and the quorum, which need the signers' keys.
fn fails_only_on_signatures(report: &Report) -> bool {
    let is_of_keys = |claim: &str| matches!(claim, "log signatures" | "quorum");
    let mut claims = report.claims.iter();
    claims.all(|claim| claim.status == Status::Ok || is_of_keys(claim.claim))
}

pub(crate) fn with_witnesses(text: &str, witnesses: &[VerifierKey]) -> Result<String, Failure> {
    voters::with_witnesses(text, witnesses).map_err(|error| {
        Failure::of(
            Exit::Usage,
            &error,
            tr!("check the keys that you specified"),
        )
    })
}
