//! A node's directory, as other programs see it: the records that exist only there, and its owner.

use std::fs;
use std::io;
use std::path::Path;

use crate::{durable, system};

/// The directory of a backup that holds a node's own records.
pub const BACKUP_FOLDER: &str = "local";
/// The file that keeps a node from starting once it has learned that a restore has replaced it.
pub const REPLACED_FILE: &str = "stopped-replaced";
/// Invitations and efficiency measures are not in the ledger.
const RECORDS: [&str; 2] = ["invitations.json", "efficiency"];
/// Large directories that only the node writes. They are skipped when ownership is restored, unless
/// root owns them.
const NODE_FOLDERS: [&str; 4] = ["history", "index", "wal", "sums"];

/// Copies the records that differ from one directory to another.
///
/// # Errors
/// If one cannot be read or written.
pub fn copy_records(from: &Path, to: &Path) -> io::Result<()> {
    RECORDS
        .iter()
        .try_for_each(|name| copy(&from.join(name), &to.join(name)))
}

fn copy(from: &Path, to: &Path) -> io::Result<()> {
    if from.is_dir() {
        for entry in fs::read_dir(from)? {
            let name = entry?.file_name();
            copy(&from.join(&name), &to.join(&name))?;
        }
    } else if from.is_file() && from.extension().is_some_and(|end| end == "json") {
        let bytes = fs::read(from)?;
        // A damaged file must not take the place of its last good copy.
        let is_sound = || serde_json::from_slice::<serde::de::IgnoredAny>(&bytes).is_ok();
        if fs::read(to).ok().as_ref() != Some(&bytes) && is_sound() {
            to.parent().map_or(Ok(()), durable::create_folder)?;
            durable::replace(to, &bytes)?;
        }
    }
    Ok(())
}

/// Transfers the files that root created in a node's directory to that directory's owner, so that
/// the service can still start after a command under `sudo`. Does nothing unless run as root.
///
/// # Errors
/// If root cannot change an owner.
pub fn return_to_owner(folder: &Path) -> io::Result<()> {
    if folder.join("keys").is_dir() {
        system::return_root_files(folder, &NODE_FOLDERS)?;
    }
    Ok(())
}
