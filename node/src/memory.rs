//! Detects a write-ahead log that is older than what the node has signed or backed up.
//!
//! A checkpoint is published only after its signature is durable in `wal/`. If the history has a
//! checkpoint signed by this node that is newer than the store's last one, the store is an old copy
//! and has lost votes. If the history was rolled back too, the leader's next heartbeat may reveal
//! it (`safeguards`). A sole voter has no leader to tell it, so it also keeps the Raft index that
//! its last backup has reached.

use crate::folder;
use std::path::Path;
use std::{fs, io};
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::PublicKey;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::{Note, SignatureType, VerifierKey};

/// Its modification time is that of the last successful backup. It has that backup's Raft index
/// twice, so that damage to it cannot stop the node.
pub(crate) const BACKUP_MARK: &str = "backed-up";

/// The only voter has lost committed entries.
#[derive(Debug, thiserror::Error)]
#[error(
    "this node is the park's only voter, and its log lacks entries that were backed up; restore \
     the park from that backup (docs/guides/operator/backup-and-recovery.md)"
)]
pub(crate) struct BehindBackup;

pub(crate) fn mark_backup(data_dir: &Path, commit: u64) -> io::Result<()> {
    let text = format!("{commit} {commit}\n");
    folder::write_whole(&data_dir.join(BACKUP_MARK), text.as_bytes())
}

/// Fails if a sole voter's log, which ends at the Raft index `last`, is behind its backup.
pub(crate) fn check_backup(data_dir: &Path, last: u64) -> Result<(), BehindBackup> {
    let text = fs::read_to_string(data_dir.join(BACKUP_MARK)).unwrap_or_default();
    let copies = text.trim().split_once(' ');
    let commit = copies.filter(|(one, other)| one == other);
    match commit.and_then(|(commit, _)| commit.parse::<u64>().ok()) {
        Some(commit) if commit > last => Err(BehindBackup),
        _ => Ok(()),
    }
}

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
