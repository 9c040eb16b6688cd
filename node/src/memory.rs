//! Detects a write-ahead log that is older than what the node has signed.
//!
//! A checkpoint is published only after its signature is durable in `wal/`. If the history has a
//! checkpoint signed by this node that is newer than the store's last one, the store is an old copy
//! and has lost votes. If the history was rolled back too, the leader's next heartbeat may reveal
//! it (`safeguards`).

use crate::folder;
use std::path::Path;
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::PublicKey;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::{Note, SignatureType, VerifierKey};

/// The size of the published checkpoint, if this node signed it and it exceeds `known`, the last
/// signed size in the store. An unreadable checkpoint proves nothing.
pub(crate) fn published_size_beyond_wal(
    history: &Path,
    genesis: &Genesis,
    log_key: PublicKey,
    known: u64,
) -> Option<u64> {
    let bytes = folder::read_if_there(&history.join("checkpoint")).ok()??;
    let note = Note::parse(&bytes).ok()?;
    let key = VerifierKey::new(genesis.origin(), SignatureType::Ed25519, log_key).ok()?;
    let signed = Checkpoint::verify(&note, &key).ok()?;
    (signed.size() > known).then_some(signed.size())
}
