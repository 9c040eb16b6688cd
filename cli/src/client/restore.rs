//! What a client does after its park was restored from a backup.

use std::path::Path;

use tr::tr;
use wattle_client::export::ExportError;
use wattle_formats::keys::SigningKey;
use wattle_formats::rejection::Rejection;
use wattle_verify::recovery::Lineage;

use crate::client::failure::Failure;
use crate::client::park::Park;
use crate::client::settings::Settings;
use crate::client::{secret, verified};

/// Explains an export that a node's ledger does not continue, if a restore accounts for it.
pub(crate) fn failure(error: ExportError, out: &Path, settings: &Settings) -> Failure {
    let ExportError::Diverged { size } = error else {
        return error.into();
    };
    let recovery = Park::open(settings)
        .ok()
        .and_then(|park| park.status.recovery);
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
        Some(restore) => verified::discarded(restore.size, size),
        None => error.into(),
    }
}

/// Resends what a restore discarded, with every key in the data directory that has signed there.
pub(crate) fn resend(park: &Park<'_>, settings: &Settings) -> Result<(), Failure> {
    let mut open = park.outbox()?.keys_to_recover(&park.client)?;
    if open.is_empty() {
        return Ok(());
    }
    let files = std::fs::read_dir(settings.data_dir()?)
        .into_iter()
        .flatten()
        .flatten();
    let is_key = |name: &str| name.contains(".pem") && !name.starts_with("authority");
    let files = files
        .filter(|file| is_key(&file.file_name().to_string_lossy()))
        .map(|file| file.path());
    let mut keys: Vec<SigningKey> = settings
        .key
        .clone()
        .into_iter()
        .chain(files)
        .filter_map(|path| secret::read_key(settings, &path).ok())
        .collect();
    loop {
        keys.retain(|key| open.contains(&key.public()));
        // The registrar goes first, and resent events can register further keys.
        let registered = keys
            .iter()
            .filter_map(|key| Some((park.client.key(&key.public()).ok()?.role, key)));
        let Some((_, key)) = registered.min_by_key(|(role, _)| *role) else {
            break;
        };
        park.send_waiting(key)?;
        open.retain(|other| *other != key.public());
    }
    for key in open {
        eprintln!(
            "{}",
            tr!(
                "Nothing was resent for key {}, which is unregistered or unavailable. Once it is registered, run: wattle outbox resend --key FILE",
                key
            )
        );
    }
    Ok(())
}

pub(crate) fn nodes_too_old() -> Failure {
    rejected(Rejection::NodesTooOld)
}

pub(crate) fn rejected(rejection: Rejection) -> Failure {
    Failure::refusal(rejection.code(), rejection.name(), rejection.sentence())
}
