//! Keeps an old copy of the office's directory from silently continuing the ledger.
//!
//! A sole voter has no peer that could tell it what it has forgotten. It would sign a second
//! history, which looks like a forgery to whoever holds the first.

use std::fs::{self, Metadata};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::{retrying, system};
use wattle_verify::recovery::Lineage;
use wattle_words::shown;

use super::args::SetupArgs;
use super::backup::Folder;
use super::{Setup, lock, process, restore};
use crate::shared::exports::backup::backups_in;
use crate::shared::exports::ledger_copy::HISTORY;
use crate::shared::exports::verified;
use crate::shared::files::folder;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::question;

/// A file in the node's directory that describes itself, in a way that no copy of it does.
const STAMP_FILE: &str = "original";

/// What a file keeps through a reboot and a remount, unlike the number of its device.
#[derive(Serialize, Deserialize)]
struct Stamp {
    /// In hundredths of a second, which is as much as every file system stores.
    created: Option<u128>,
    inode: Option<u64>,
}

impl Setup<'_> {
    /// Fails if starting the node could rewind the ledger, unless the user restores the park.
    pub(super) fn check_for_rewind(&self, args: &SetupArgs) -> Result<(), Failure> {
        let lock = lock(&self.office)?;
        let chosen = args.backup.as_ref().filter(|it| !self.is_backup_at(it));
        let kept = self
            .backup_folder()
            .filter(|_| !(args.moved && chosen.is_some()));
        let folders = Vec::from_iter(
            kept.into_iter()
                .chain(chosen.and_then(|it| self.folder_at(it))),
        );
        if let Some(failure) = folders.iter().find_map(|it| self.mark_in(it)) {
            return self.halt().and(Err(failure));
        }

        let newer = folders.iter().find(|it| it.is_ahead_of(&self.office));
        let is_copy = !args.moved && is_copy(&self.node);
        if newer.is_none() && !is_copy {
            return Ok(());
        }
        // The service's node is not in the copy, and one of several voters learns from the others.
        if self.progress.is_service || self.has_other_voters() {
            return newer.map_or(Ok(()), |it| it.fetch(&self.office));
        }
        if process::is_running(&self.node) {
            return Ok(());
        }
        drop(lock);

        let backup = newer.or(folders.first());
        let failure = self.refusal(backup, newer.is_some());
        match backup.filter(|it| it.is_present() && question::is_possible(self.given)) {
            Some(backup) => {
                failure.print();
                restore::run(&backup.path, args, Some(self), self.given)
            }
            None => Err(failure),
        }
    }

    fn refusal(&self, backup: Option<&Folder>, is_behind: bool) -> Failure {
        let office = shown::path(&self.office);
        let from = backup.map_or_else(|| self.node.join(HISTORY), |it| it.path.clone());
        let from = shown::path(from);
        if is_behind {
            let what = tr!(
                "{} is older than its backup, so starting it would lose entries",
                office
            );
            let next = tr!("restore the park: wattle setup --restore {}", from);
            return Failure::new(Exit::Failure, what, next);
        }

        let what = tr!(
            "{} is a copy, so it may lack the park's newest entries",
            office
        );
        let next = tr!(
            "if you stopped the park and then moved it here, add --moved. Otherwise restore it \
             from its newest backup or export: wattle setup --restore {}",
            from
        );
        Failure::new(Exit::Failure, what, next)
    }

    /// Fails if the park was restored elsewhere from its backup folder.
    pub(super) fn check_mark(&self) -> Result<(), Failure> {
        self.backup_folder()
            .and_then(|it| self.mark_in(&it))
            .map_or(Ok(()), Err)
    }

    pub(super) fn is_moved(&self, folder: &Folder) -> bool {
        let marked = folder.position();
        marked.is_some_and(|marked| marked.node > self.progress.node)
    }

    /// The backup, or the earlier one while a new one is empty, or else the node's own history.
    pub(super) fn restore_source(&self) -> PathBuf {
        let mut backups = self.progress.backup.iter().chain(&self.earlier_backup);
        let has_ledger =
            |path: &&PathBuf| path.join("checkpoint").exists() || !backups_in(path).is_empty();
        let backup = backups.find(has_ledger).cloned();
        backup.unwrap_or_else(|| self.node.join(HISTORY))
    }

    fn mark_in(&self, folder: &Folder) -> Option<Failure> {
        if !self.is_moved(folder) {
            return None;
        }
        let path = shown::path(&folder.path);
        let what = tr!(
            "this park was restored from {}, and now runs on another computer",
            path
        );
        let next = tr!(
            "use that computer. If it is gone, or only tried the backup, run: wattle setup \
             --restore {}",
            path
        );
        Some(Failure::new(Exit::Failure, what, next))
    }

    fn has_other_voters(&self) -> bool {
        let history = verified::open(&self.node.join(HISTORY), []).ok();
        let policy = history.and_then(|it| Lineage::read(&it).ok()?.policy());
        policy.is_some_and(|it| it.witnesses().len() > 1)
    }

    /// Marks the node's directory as the original. A new file each time also reveals a copy that
    /// is later written over the existing files.
    pub(super) fn stamp(&self) -> Result<(), Failure> {
        if self.progress.is_service {
            return Ok(());
        }
        write_stamp(&self.node).map_err(|error| Failure::file("write", &self.node, &error))
    }
}

fn write_stamp(node: &Path) -> io::Result<()> {
    let path = node.join(STAMP_FILE);
    let new = path.with_extension("new");
    let _ = fs::remove_file(&new);

    let mut file = system::create_private(&new)?;
    file.write_all(&serde_json::to_vec(&Stamp::of(&file.metadata()?))?)?;
    file.sync_all()?;
    retrying::rename(&new, &path)?;
    system::sync_parent(&path)
}

/// A park of version 0.8.0 has no stamp until its next start.
fn is_copy(node: &Path) -> bool {
    let path = node.join(STAMP_FILE);
    let Ok(Some(stamp)) = folder::read_json::<Stamp>(&path) else {
        return false;
    };
    fs::metadata(&path).is_ok_and(|it| stamp.differs_from(&Stamp::of(&it)))
}

impl Stamp {
    fn of(metadata: &Metadata) -> Stamp {
        let created = metadata
            .created()
            .ok()
            .and_then(|it| it.duration_since(UNIX_EPOCH).ok());
        Stamp {
            created: created.map(|it| it.as_millis() / 10),
            inode: system::inode_of(metadata),
        }
    }

    /// Inodes are the weaker evidence: a copy may reuse one, and some disks renumber them.
    fn differs_from(&self, other: &Stamp) -> bool {
        match self.created.zip(other.created) {
            Some((own, others)) => own != others,
            None => self.inode != other.inode,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_is_evident_but_a_renamed_directory_is_the_original() {
        let directory = tempfile::tempdir().unwrap();
        let [node, copy, renamed] = ["node", "copy", "renamed"].map(|it| directory.path().join(it));
        let pause = || std::thread::sleep(std::time::Duration::from_millis(30));
        for path in [&node, &copy] {
            fs::create_dir(path).unwrap();
        }
        write_stamp(&node).unwrap();
        pause();
        fs::copy(node.join(STAMP_FILE), copy.join(STAMP_FILE)).unwrap();
        fs::rename(&node, &renamed).unwrap();
        assert!(is_copy(&copy) && !is_copy(&renamed));

        // The park runs again, and the copy is then written over its files.
        write_stamp(&renamed).unwrap();
        fs::copy(copy.join(STAMP_FILE), renamed.join(STAMP_FILE)).unwrap();
        assert!(is_copy(&renamed));
    }
}
