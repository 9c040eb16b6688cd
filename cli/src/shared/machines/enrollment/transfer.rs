//! Sends a backup to a machine: each file's path and length, then its bytes, and finally `null`.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Component, Path, PathBuf};
use wattle_client::retrying;

use super::Channel;

/// The name of the received directory or ZIP file.
pub(crate) const NAME: &str = "received-backup";

/// A shared directory also holds other nodes' backups, which are left out.
pub(super) fn send(backup: &Path, channel: &mut Channel) -> io::Result<()> {
    let mut pending = vec![(backup.to_owned(), PathBuf::from(NAME))];
    while let Some((path, name)) = pending.pop() {
        if path.is_dir() {
            for entry in fs::read_dir(&path)? {
                let entry = entry?;
                // Another user's directory cannot be searched, and is no part of this backup.
                let checkpoint = entry.path().join("checkpoint").try_exists();
                let is_foreign = entry.path().is_dir() && !matches!(checkpoint, Ok(false));
                if !is_foreign && entry.file_name() != "lost+found" {
                    pending.push((entry.path(), name.join(entry.file_name())));
                }
            }
        } else {
            let file = File::open(&path)?;
            let length = file.metadata()?.len();
            channel.send(&(name, length))?;
            channel.send_bytes(&mut file.take(length))?;
        }
    }
    channel.send(&())
}

/// Stores the files below `data_dir`. `wattled restore` checks them against the signed plan.
pub(crate) fn receive(channel: &mut Channel, data_dir: &Path) -> io::Result<()> {
    while let Some((name, length)) = channel.receive::<Option<(PathBuf, u64)>>()? {
        if !name.starts_with(NAME)
            || !name
                .components()
                .all(|it| matches!(it, Component::Normal(_)))
        {
            return Err(io::ErrorKind::InvalidData.into());
        }
        let path = data_dir.join(name);
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        channel.receive_bytes(length, &mut retrying::create(path)?)?;
    }
    Ok(())
}
