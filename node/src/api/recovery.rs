//! What the API reports, and withholds, after a restore.

use super::Api;
use super::failure::Failure;
use crate::event_loop::View;
use crate::history::HistoryError;
use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use wattle_client::api::{RECOVERY_PENDING, RecoveryStatus, RestorePoint, SignedRestores, Skipped};
use wattle_formats::entry::Entry;
use wattle_formats::keys::PublicKey;
use wattle_formats::recovery::Request;
use wattle_formats::registration::Role;
use wattle_state::registry::Registry;

pub(super) fn status(registry: &Registry) -> RecoveryStatus {
    let recovery = registry.recovery();
    let restores = recovery.restores().map(|(record, restore)| RestorePoint {
        id: record.id,
        size: restore.size,
        root: restore.root,
        time_ms: record.time,
    });
    RecoveryStatus {
        key: recovery.key(),
        previous: recovery.previous(),
        pending: recovery.pending().next().is_some(),
        restores: restores.collect(),
    }
}

/// `GET /v1/restores`.
pub(super) async fn restores(State(api): State<Api>) -> Result<Json<SignedRestores>, Failure> {
    let plans = api.ask(plans).await??;
    Ok(Json(SignedRestores::new(api.node, &plans)))
}

/// The state keeps only the signers of a restore, so its signatures come from the history.
fn plans(view: &View) -> Result<Vec<Request>, HistoryError> {
    let mut plans = Vec::new();
    for (record, _) in view.ledger().state().registry.recovery().restores() {
        if let Some(leaf) = view.history.entry(record.entry)?
            && let Ok(Entry::Recovery(plan)) = Entry::decode(&leaf)
        {
            plans.push(Request::clone(&plan));
        }
    }
    Ok(plans)
}

pub(super) fn skipped(registry: &Registry, key: PublicKey) -> Vec<Skipped> {
    registry
        .recovery()
        .skipped(key)
        .map(|(after, through)| Skipped { after, through })
        .collect()
}

/// Until a recovery is finished, any key may be one whose revocation was discarded. Only the keys
/// that carry out the recovery can read, and meters, which must see which readings are missing.
pub(super) fn check_read(registry: &Registry, key: PublicKey, role: Role) -> Result<(), Failure> {
    let Some(restore) = registry.recovery().pending().next() else {
        return Ok(());
    };
    let role_of = |key| registry.keys().get(key).map(|record| record.role);
    let may_read = match role {
        Role::Tenant(_) | Role::Delegate(_) | Role::Clerk => false,
        Role::Meter(_) | Role::Node(_) => true,
        Role::Registrar | Role::Treasurer | Role::Regulator => {
            let is_represented = role != Role::Regulator
                && restore
                    .signers
                    .iter()
                    .any(|signer| role_of(signer) == Some(role));
            restore.signers.contains(&key)
                || registry.recovery().key() == Some(key)
                || !is_represented && registry.principal(role) == Some(key)
                || registry
                    .keys()
                    .get(&key)
                    .is_some_and(|record| record.added > restore.entry)
        }
    };
    let detail = "private data is unavailable because the park was restored from a backup; try \
         again when the operator has finished the recovery";
    may_read
        .then_some(())
        .ok_or_else(|| Failure::new(StatusCode::LOCKED, RECOVERY_PENDING, detail))
}
