//! The CAs that this node has served, and the key changes that clients need to judge them.
//!
//! A certificate's dates do not prove that it was signed before its key was retired. The node's
//! record of having served it by then does.

use super::Tls;
use crate::event_loop::{Handle, View};
use crate::folder;
use crate::panics::lock;
use anyhow::Context as _;
use std::io;
use std::path::Path;
use wattle_client::api::TrustUpdate;
use wattle_client::trust::is_signed_by;
use wattle_formats::entry::Entry;
use wattle_formats::hex;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::Role;
use wattle_ordered::Map;

const FILE: &str = "tls-authorities.json";

#[derive(Default)]
pub(super) struct Authorities {
    /// CA certificates in hexadecimal DER.
    accepted: Vec<String>,
    is_retired: bool,
    /// Key changes by entry index, cached because every client asks for them.
    events: Map<u64, String>,
}

/// Whether the node with this data directory has ever served TLS.
pub(crate) fn has_served(data_dir: &Path) -> bool {
    data_dir.join(FILE).exists()
}

impl Tls {
    /// Records the CA of a newly loaded certificate, unless a retired key signed it. The first one
    /// is always recorded, because it may be older than the record.
    pub(crate) async fn review_authority(
        &self,
        handle: &Handle,
        data_dir: &Path,
    ) -> anyhow::Result<()> {
        // If the event loop has ended, the node exits with the loop's error.
        let Ok(retired) = handle.ask(retired_keys).await else {
            return Ok(());
        };
        let path = data_dir.join(FILE);
        let bytes = folder::read_if_there(&path)
            .ok()
            .flatten()
            .unwrap_or_default();
        let stored: Option<Vec<String>> = serde_json::from_slice(&bytes).ok();
        let mut accepted = stored.clone().unwrap_or_default();
        let chain = self.served().authorities.clone();
        let mut is_retired = !chain.is_empty();
        for der in &chain {
            let is_valid = stored.is_none() || !retired.iter().any(|key| is_signed_by(der, key));
            let text = hex::encode(der);
            let is_known = accepted.contains(&text);
            is_retired &= !is_valid && !is_known;
            if is_valid && !is_known {
                accepted.push(text);
            }
        }
        if is_retired {
            tracing::error!("{}", super::RETIRED);
        }
        if stored.as_ref() != Some(&accepted) {
            folder::write_durably(&path, &serde_json::to_vec(&accepted)?)
                .with_context(|| format!("cannot write {}", path.display()))?;
        }
        let mut authorities = lock(&self.authorities);
        (authorities.accepted, authorities.is_retired) = (accepted, is_retired);
        Ok(())
    }

    pub(crate) fn has_retired_authority(&self) -> bool {
        lock(&self.authorities).is_retired
    }

    pub(crate) fn trust_update(&self, view: &View) -> io::Result<TrustUpdate> {
        let serving = self
            .served()
            .authorities
            .iter()
            .map(|der| hex::encode(der))
            .collect();
        let registry = &view.ledger().state().registry;
        // The recovery key is registered with the regulator's role.
        let offices = registry.keys().iter().filter(|(_, key)| {
            matches!(
                key.role,
                Role::Registrar | Role::Treasurer | Role::Regulator
            )
        });
        let changes = offices
            .flat_map(|(_, key)| [Some(key.added), key.revoked])
            .flatten();
        let mut authorities = lock(&self.authorities);
        for index in changes.filter(|index| *index > 0) {
            if !authorities.events.contains_key(&index)
                && let Some(leaf) = view.history.entry(index).map_err(io::Error::other)?
                && let Ok(Entry::Event { signed, .. }) = Entry::decode(&leaf)
            {
                authorities.events.insert(index, hex::encode(&signed));
            }
        }
        Ok(TrustUpdate {
            events: authorities.events.values().cloned().collect(),
            authorities: authorities.accepted.clone(),
            serving,
        })
    }
}

fn retired_keys(view: &View) -> Vec<PublicKey> {
    let keys = view.ledger().state().registry.keys().iter();
    let retired = keys.filter(|(_, key)| key.role == Role::Registrar && key.revoked.is_some());
    retired.map(|(key, _)| *key).collect()
}
