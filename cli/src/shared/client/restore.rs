//! What a client does after its park was restored from a backup.

pub(crate) mod bills;
pub(crate) mod missing;
pub(crate) mod replay;

use std::path::Path;

use wattle_client::export::ExportError;
use wattle_verify::recovery::Lineage;

use crate::shared::client::park::Park;
use crate::shared::exports::verified;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

/// Explains an export that a node's ledger does not continue, if a restore accounts for it.
pub(crate) fn failure(error: ExportError, out: &Path, settings: &Settings) -> Failure {
    let ExportError::Diverged { size } = error else {
        return error.into();
    };
    let recovery = Park::open(settings).ok().map(|park| park.status.recovery);
    let known = verified::open(out, [])
        .ok()
        .and_then(|files| Lineage::read(&files).ok());
    let mut restores = recovery.iter().flat_map(|recovery| &recovery.restores);
    let new = restores.find(|restore| {
        known
            .as_ref()
            .is_some_and(|known| !known.has_restore(restore.id))
    });
    match new.filter(|restore| restore.size < size) {
        Some(restore) => verified::discarded_entries_failure(restore.size, size),
        None => error.into(),
    }
}
