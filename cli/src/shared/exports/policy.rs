//! The trust policy of this computer's own park.

use std::path::Path;

use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::exports::verified::read_policy;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use tr::tr;
use wattle_formats::export;
use wattle_formats::log::note::Note;
use wattle_formats::log::policy::Policy;
use wattle_region::archive::Files;
use wattle_words::shown;

/// Where a data directory keeps the policy that its user was given.
const SAVED_FILE: &str = "policy";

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
    let text = tr!("The regulator derives its own next policy. To make the tenants', run:");
    let old = shown::path(office.join(SAVED_FILE));
    let export = "wattle export --out now --wait";
    format!("{text}\n  {export}\n  wattle log next-policy now --policy {old} --out policy.new")
}
