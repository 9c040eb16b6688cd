//! Finds the newest of the continuous backups in a shared destination.

use std::fs;
use std::path::{Path, PathBuf};

use crate::retrying;
use wattle_formats::export::unsealed;
use wattle_formats::log::Checkpoint;
use wattle_formats::log::cosignature::Cosignature;
use wattle_formats::log::note::Note;

use super::tail;

/// How the name of a continuous backup's directory begins.
pub const BACKUP_PREFIX: &str = "park-";

/// A backup as its checkpoint and unsealed entries describe it, before any verification.
#[derive(Debug, Clone)]
pub struct Backup {
    /// Where it is.
    pub directory: PathBuf,
    /// The origin line of its checkpoint, which identifies the park.
    pub origin: String,
    /// The number of its entries, sealed or not.
    pub entries: u64,
    /// When its checkpoint was cosigned, in seconds.
    signed_s: u64,
    /// The IDs of the keys that signed it.
    signers: Vec<u32>,
}

impl Backup {
    /// The backup in a directory, if that has a readable one.
    pub fn read(directory: &Path) -> Option<Backup> {
        let note = Note::parse(&retrying::read(directory.join("checkpoint")).ok()?).ok()?;
        let checkpoint = Checkpoint::parse(note.text()).ok()?;
        let tail = tail::joined(|name| Ok(retrying::read(directory.join(name)).ok()))
            .ok()?
            .unwrap_or_default();
        let unsealed = unsealed::decode(&tail, checkpoint.size()).unwrap_or_default();
        let signatures = note.signatures().iter();
        let cosignatures = signatures
            .clone()
            .filter_map(|it| Cosignature::from_blob(it.blob()).ok());
        Some(Backup {
            directory: directory.to_owned(),
            origin: checkpoint.origin().to_owned(),
            entries: checkpoint.size() + unsealed.len() as u64,
            signed_s: cosignatures.map(|it| it.time).max().unwrap_or(0),
            signers: signatures.map(|it| it.key_id()).collect(),
        })
    }

    /// The longest backup that one of the latest voters has signed. A backup from before a restore
    /// may be longer, but has none of their signatures.
    pub fn newest(all: &[Backup]) -> Option<&Backup> {
        let latest = all.iter().max_by_key(|it| (it.signed_s, &it.directory))?;
        let is_current = |it: &&Backup| it.signers.iter().any(|id| latest.signers.contains(id));
        let current = all.iter().filter(is_current);
        current
            .max_by_key(|it| (it.entries, &it.directory))
            .or(Some(latest))
    }
}

/// Resolves a path to an export. A directory of continuous backups resolves to the newest one,
/// unless it is a backup itself.
pub fn locate(path: &Path) -> PathBuf {
    if path.join("checkpoint").exists() {
        return path.to_owned();
    }
    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    let own = entries.filter(|it| it.file_name().to_string_lossy().starts_with(BACKUP_PREFIX));
    let backups = Vec::from_iter(own.filter_map(|it| Backup::read(&it.path())));
    Backup::newest(&backups).map_or_else(|| path.to_owned(), |it| it.directory.clone())
}
