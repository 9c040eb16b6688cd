//! The trust policy of this computer's own park.

use std::fs;
use std::path::{Path, PathBuf};

use crate::shared::client::park::REGISTRAR_KEY;
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::exports::verified::read_policy;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::export;
use wattle_formats::hash::Hash;
use wattle_formats::log::note::Note;
use wattle_formats::log::policy::Policy;
use wattle_formats::registration::NodeId;
use wattle_region::archive::Files;

/// Where a data directory keeps the policy that its user was given.
const SAVED_FILE: &str = "policy";
/// Begins the name of each later policy that the office has made.
pub(crate) const RENEWED_PREFIX: &str = "policy-";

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

/// A trust policy in the office's data directory.
pub(crate) struct OfficePolicy {
    pub(crate) path: PathBuf,
    policy: Policy,
}

impl OfficePolicy {
    /// The one that pins the most restores and entries. Only the office renews a policy.
    pub(crate) fn latest(office: &Path) -> Option<OfficePolicy> {
        if !office.join(REGISTRAR_KEY).exists() {
            return None;
        }

        let entries = fs::read_dir(office).ok()?.flatten();
        let policies = entries.filter_map(|entry| {
            let name = entry.file_name().into_string().ok()?;
            let is_policy = name == SAVED_FILE || name.starts_with(RENEWED_PREFIX);
            let path = is_policy.then(|| entry.path())?;
            let policy = read_policy(&path).ok()?;
            Some(OfficePolicy { path, policy })
        });
        policies.max_by_key(|saved| (saved.policy.restores().len(), saved.policy.pin()))
    }

    pub(crate) fn has_accepted(&self, restore: &Hash) -> bool {
        self.policy.restores().contains(restore)
    }

    /// The nodes whose cosignatures it asks for.
    pub(crate) fn nodes(&self, registry: &Registry) -> Vec<NodeId> {
        let witnesses = self.policy.witnesses();
        let is_named = |key| witnesses.iter().any(|witness| witness.key.key() == key);
        let nodes = registry
            .nodes
            .iter()
            .filter(|node| is_named(&node.cosigner));
        Vec::from_iter(nodes.map(|node| node.id))
    }
}
