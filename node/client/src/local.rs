//! A node's directory, as other programs see it: the records that exist only there, and its owner.

use std::fs;
use std::io;
use std::os::unix::fs::{MetadataExt as _, lchown};
use std::path::Path;

use crate::durable;

/// The directory of a backup that holds a node's own records.
pub const BACKUP_FOLDER: &str = "local";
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
        if fs::read(to).ok().as_ref() != Some(&bytes) {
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
    let is_root = fs::metadata("/proc/self").is_ok_and(|own| own.uid() == 0);
    match fs::metadata(folder) {
        Ok(owner) if is_root && owner.uid() != 0 && folder.join("keys").is_dir() => {
            chown_root_files(folder, owner.uid(), owner.gid())
        }
        _ => Ok(()),
    }
}

fn chown_root_files(folder: &Path, user: u32, group: u32) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        // A running node replaces its files. Links are skipped, because they may point to another
        // user's file.
        let Ok(file) = entry.metadata() else { continue };
        let is_roots = file.uid() == 0 && (file.is_dir() || file.is_file() && file.nlink() == 1);
        if file.is_dir()
            && (is_roots || !NODE_FOLDERS.iter().any(|name| entry.file_name() == *name))
        {
            chown_root_files(&entry.path(), user, group)?;
        }
        if is_roots {
            lchown(entry.path(), Some(user), Some(group))?;
        }
    }
    Ok(())
}
