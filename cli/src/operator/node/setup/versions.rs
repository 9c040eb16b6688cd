//! Keeps every version of the office's keys and certificates in the backup, named by its hash.
//!
//! Without its passphrase, a damaged key looks like a good one. But a new version differs from the
//! old one throughout, and a damaged one in a few bytes. The hash tells which of two has changed.

use std::fs;
use std::path::{Path, PathBuf};

use wattle_formats::hash::sha256;

use super::mirror;
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

const DIRECTORY: &str = "versions";
/// A new key or certificate differs from the last one in over 80 bytes.
const DAMAGED_BYTES_MAX: usize = 32;

pub(super) fn is_pem(name: &str) -> bool {
    mirror::is_key(name) || name.ends_with(".crt")
}

/// Saves a version of the file with this name in a backup's `files`.
pub(super) fn keep(files: &Path, name: &str, bytes: &[u8]) -> Result<(), Failure> {
    let path = path_of(files, name, bytes);
    if fs::read(&path).is_ok_and(|kept| kept == bytes) {
        return Ok(());
    }
    folder::create(&files.join(DIRECTORY).join(name))?;
    folder::replace(&path, bytes)
}

/// The intact versions.
pub(super) fn all(files: &Path, name: &str) -> Vec<(PathBuf, Vec<u8>)> {
    let directory = files.join(DIRECTORY).join(name);
    let hashes = mirror::names(&directory).unwrap_or_default();
    let versions = hashes.iter().filter_map(|hash| {
        let path = directory.join(hash);
        let bytes = fs::read(&path).ok()?;
        (path == path_of(files, name, &bytes)).then_some((path, bytes))
    });
    versions.collect()
}

/// The version of which these bytes are a damaged copy, if they are one.
pub(super) fn original(files: &Path, name: &str, bytes: &[u8]) -> Option<PathBuf> {
    let versions = all(files, name);
    if versions.iter().any(|(_, version)| version == bytes) {
        return None;
    }

    let is_near = |version: &[u8]| {
        let changed = version.iter().zip(bytes).filter(|(old, new)| old != new);
        version.len() == bytes.len() && changed.count() <= DAMAGED_BYTES_MAX
    };
    let mut versions = versions.into_iter();
    versions.find_map(|(path, version)| is_near(&version).then_some(path))
}

fn path_of(files: &Path, name: &str, bytes: &[u8]) -> PathBuf {
    let hash = sha256(&[bytes]).to_string();
    files.join(DIRECTORY).join(name).join(&hash[..16])
}
