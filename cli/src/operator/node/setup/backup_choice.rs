//! Which folder the backup goes to: the flag, the question and its proposal.

use std::fs;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::system;
use wattle_words::shown;

use super::answers::Progress;
use super::args::SetupArgs;
use super::{Setup, mirror, restore, sudo};
use crate::shared::changes::review::warn;
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::exports::backup::{backups_in, forget_destinations};
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::question;

const PROPOSED_NAME: &str = "wattle-backup";
/// Where desktops mount other disks, directly or below the user's name.
const MOUNT_POINTS: [&str; 3] = ["/media", "/run/media", "/Volumes"];

impl Setup<'_> {
    /// Takes the flag's folder, or offers one. Returns whether a backup may start afresh there.
    pub(super) fn choose_backup(&mut self, flag: Option<&Path>) -> Result<bool, Failure> {
        if self.progress.park.is_practice() {
            if flag.is_some() {
                let what = tr!("a practice park has no backup");
                return Err(Failure::usage(what, tr!("omit {}", "--backup")));
            }
            return Ok(false);
        }

        let chosen = match flag {
            // A script that always names its folder must start the park without that disk too.
            Some(path) if self.is_backup_at(path) => self.create_backup(path).ok(),
            Some(path) => Some(self.create_backup(path)?),
            None if self.progress.was_backup_offered => None,
            None if question::is_possible(self.given) => {
                self.progress.was_backup_offered = true;
                let proposed = self.progress.backup.take();
                self.ask_for_backup(proposed.unwrap_or_else(|| self.proposed_backup()))
            }
            None if self.progress.backup.is_some() => None,
            // A terminal will still ask, because a safer place may be at hand.
            None => {
                let created = self.create_backup(&self.proposed_backup());
                let failed = |failure: Failure| failure.with_subject(&tr!("the backup has failed"));
                self.progress.backup = created.map_err(|failure| failed(failure).print()).ok();
                return Ok(true);
            }
        };
        let Some(chosen) = chosen else {
            // A new park gets its subdirectory also if the run that chose the folder was cut off.
            return Ok(!self.progress.has_defaults);
        };

        self.progress.was_backup_offered = true;
        self.progress.backup = Some(chosen);
        Ok(true)
    }

    pub(super) fn is_backup_at(&self, path: &Path) -> bool {
        std::path::absolute(path).is_ok_and(|it| self.progress.backup == Some(it))
    }

    fn ask_for_backup(&self, proposed: PathBuf) -> Option<PathBuf> {
        let disk = proposed.parent().and_then(system::disk_of);
        let prompt = if disk == self.node.ancestors().find_map(system::disk_of) {
            tr!(
                "Keep a backup in {}, on the same disk? Press Enter, or type a safer directory or \
                 n:",
                proposed.display()
            )
        } else {
            tr!(
                "Keep a backup in {}? Press Enter, or type another directory or n:",
                proposed.display()
            )
        };

        let parse = |typed: &str| {
            let path = match typed {
                "n" | "N" | "no" | "否" => return Ok(None),
                "" | "y" | "Y" | "yes" | "是" => proposed.clone(),
                _ => question::path(typed),
            };
            self.create_backup(&path)
                .map(Some)
                .map_err(|it| it.to_string().replace('\n', " "))
        };
        question::until_valid(self.given, &prompt, parse).flatten()
    }

    /// A folder on a disk that the user has plugged in, or else in the home directory.
    fn proposed_backup(&self) -> PathBuf {
        if self.progress.is_service {
            return sudo::SERVICE_BACKUP.into();
        }

        let home = std::env::home_dir().unwrap_or_default();
        let owner = |path: &Path| system::owner_of(&fs::metadata(path).ok()?);
        let is_usable = |path: &PathBuf| {
            system::disk_of(path) != path.parent().and_then(system::disk_of)
                && owner(path) == owner(&home)
                && fs::metadata(path).is_ok_and(|it| it.is_dir() && !it.permissions().readonly())
        };
        let upper = children(&MOUNT_POINTS.map(PathBuf::from));
        let lower = children(&upper);
        let disk = upper.into_iter().chain(lower).find(is_usable);
        disk.unwrap_or(home).join(PROPOSED_NAME)
    }

    /// Creates the folder, but not its parent, which may be a disk that is not mounted.
    fn create_backup(&self, path: &Path) -> Result<PathBuf, Failure> {
        let path = std::path::absolute(path).map_err(|it| Failure::file("read", path, &it))?;
        let next = || tr!("connect the disk, or choose another directory");
        if is_inside(&path, &self.office) || is_inside(&path, &self.node) {
            let what = tr!("{} would be lost with the park's own files", path.display());
            return Err(Failure::usage(what, next()));
        }
        if let Some(parent) = path.parent().filter(|it| !it.is_dir()) {
            return Err(Failure::usage(
                tr!("{} does not exist", parent.display()),
                next(),
            ));
        }

        if !path.is_dir() {
            folder::create(&path)?;
            if self.progress.is_service {
                // The service writes the ledger. A disk without owners needs no such change.
                let _ = system::copy_owner(&self.node, &path);
            }
        }
        let probe = path.join(format!(".wattle-{}", std::process::id()));
        folder::replace(&probe, b"").and_then(|()| folder::remove(&probe))?;
        Ok(path)
    }

    /// On a new computer, people first type the command that they know.
    pub(super) fn offer_restore(&mut self, args: &SetupArgs) -> Result<(), Failure> {
        let Some(path) = self.progress.backup.clone() else {
            return Ok(());
        };
        if self.office.join(GENESIS_FILE).exists() || backups_in(&path).is_empty() {
            return Ok(());
        }

        let prompt = tr!(
            "{} has the backup of a park. Continue that park instead of starting a new one?",
            shown::path(&path)
        );
        // A slip must not start a second park, so this question has no default.
        let parse = |typed: &str| match typed {
            "y" | "Y" | "yes" | "是" => Ok(true),
            "n" | "N" | "no" | "否" => Ok(false),
            _ => Err(tr!("Type y or n.")),
        };
        match question::until_valid(self.given, &format!("{prompt} [y/n]"), parse) {
            Some(true) => {
                restore::run(&path, args, None, self.given)?;
                self.progress = Progress::read(&self.office)?.expect("a restore saves its answers");
                self.node = self.progress.node_directory(&self.office);
                self.address = self.progress.address.clone();
            }
            Some(false) => {}
            None => warn(&tr!(
                "{0} has the backup of another park. To continue that park, run wattle setup \
                 --stop, and then: wattle setup --restore {0}",
                shown::path(&path)
            )),
        }
        Ok(())
    }

    /// Lets the rounds start in the chosen folder, also if an earlier backup has vanished there.
    pub(super) fn adopt_backup(&self) -> Result<(), Failure> {
        let Some(folder) = self.backup_folder().filter(|it| it.path.is_dir()) else {
            return Ok(());
        };
        let origin = read_genesis(&self.office.join(GENESIS_FILE))?.origin();
        if backups_in(&folder.path)
            .iter()
            .all(|it| it.origin != origin)
        {
            forget_destinations(&self.node)?;
        }
        folder::create(&folder.files)?;
        let _ = system::copy_owner(&self.office, &folder.files);
        Ok(())
    }
}

fn children(parents: &[PathBuf]) -> Vec<PathBuf> {
    let mut all = Vec::new();
    for parent in parents {
        let names = mirror::names(parent).unwrap_or_default();
        all.extend(names.iter().map(|it| parent.join(it)));
    }
    all
}

/// Whether a path, which need not exist, is in a directory or is that directory.
pub(super) fn is_inside(path: &Path, directory: &Path) -> bool {
    let resolved = |path: &Path| {
        let mut existing = path.ancestors();
        existing.find_map(|it| Some(it.canonicalize().ok()?.join(path.strip_prefix(it).ok()?)))
    };
    resolved(path)
        .zip(resolved(directory))
        .is_some_and(|(path, it)| path.starts_with(it))
}
