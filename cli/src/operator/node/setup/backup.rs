//! The backup folder. It has the ledger in the subdirectory of a continuous backup, and the
//! office's files in another beside it.

use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::api::Status;
use wattle_client::{Outbox, system};
use wattle_formats::event::SignedEvent;
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::NodeId;
use wattle_words::shown;

use super::mirror::Mirror;
use super::summary::BackupSummary;
use super::{Setup, damage, mirror, process, sudo};
use crate::shared::client::restore::missing::{self, Missing};
use crate::shared::exports::backup::Continuous;
use crate::shared::files::folder::{self, SETUP_FILE};
use crate::shared::files::settings::OUTBOX_FOLDER;
use crate::shared::machines::node_config::CONFIG_FILE;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::messages;

pub(super) const POSITION_FILE: &str = "backup-position.json";

/// How far the park had come at a round. The office saves it before the folder gets it, so the
/// folder's is greater only if the office's directory is an old copy or the park has moved.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Position {
    /// A restore marks the folder with its new node.
    pub(super) node: NodeId,
    pub(super) entries: u64,
}

/// One park's part of a backup folder.
#[derive(PartialEq)]
pub(super) struct Folder {
    pub(super) path: PathBuf,
    /// The subdirectory with the office's files.
    pub(super) files: PathBuf,
}

/// What the rounds into one folder keep between them.
pub(super) struct Rounds {
    pub(super) folder: Folder,
    pub(super) ledger: Continuous,
    /// The keys that the last round left out.
    unencrypted_keys: Vec<String>,
    /// Whether the ledger conflicts with the backup, which no further round can change.
    pub(super) has_conflict: bool,
}

impl Position {
    pub(super) fn read(directory: &Path) -> Option<Position> {
        folder::read_checked_json(&directory.join(POSITION_FILE)).ok()?
    }

    pub(super) fn write(self, directory: &Path) -> Result<(), Failure> {
        if Position::read(directory) == Some(self) {
            return Ok(());
        }
        folder::write_checked_json(&directory.join(POSITION_FILE), &self)
    }
}

impl Folder {
    pub(super) fn of(path: &Path, genesis: &Genesis) -> Folder {
        Folder {
            path: path.to_owned(),
            files: path.join(format!("office-{}", &genesis.park().to_string()[..8])),
        }
    }

    /// An empty mount point must not get a new backup.
    pub(super) fn is_present(&self) -> bool {
        fs::symlink_metadata(&self.files).is_ok_and(|it| it.is_dir())
    }

    pub(super) fn position(&self) -> Option<Position> {
        Position::read(&self.files)
    }

    pub(super) fn is_ahead_of(&self, office: &Path) -> bool {
        let own = Position::read(office);
        // The office's files are no older because this one is damaged.
        let is_damaged = own.is_none() && office.join(POSITION_FILE).exists();
        self.position() > own && !is_damaged
    }

    /// Brings back the office's files.
    pub(super) fn fetch(&self, office: &Path) -> Result<(), Failure> {
        let newer = self.position().filter(|_| self.is_ahead_of(office));
        let unsaved = newer.map(|_| self.unsaved_events(office)).transpose()?;
        let common = Position::read(office).map_or(0, |own| own.entries);
        mirror::fetch(&self.files, office, newer.is_some())?;

        if let Some(events) = unsaved.filter(|events| !events.is_empty()) {
            let mut missing = Missing::read(office)?;
            missing.add(events, common);
            missing.save()?;
            missing::warn(&missing.lines()?);
        }
        newer.map_or(Ok(()), |it| it.write(office))
    }

    /// What the office signed while the park went on elsewhere.
    fn unsaved_events(&self, office: &Path) -> Result<Vec<SignedEvent>, Failure> {
        let [own, saved] = [office, &self.files].map(|it| it.join(OUTBOX_FOLDER));
        if !own.is_dir() || !saved.is_dir() {
            return Ok(Vec::new());
        }
        Ok(Outbox::open(&own)?.sent_without(&Outbox::open(&saved)?)?)
    }
}

impl Setup<'_> {
    /// The folder that the park has, once the park exists.
    pub(super) fn backup_folder(&self) -> Option<Folder> {
        self.folder_at(self.progress.backup.as_ref()?)
    }

    pub(super) fn folder_at(&self, path: &Path) -> Option<Folder> {
        Some(Folder::of(
            path,
            &damage::genesis_in([&self.office, &self.node])?,
        ))
    }

    /// Runs one round now, if the park has a folder. The park works without it, so a failure is
    /// only reported.
    pub(super) fn back_up(&self) -> Option<BackupSummary> {
        let folder = self.backup_folder()?;
        let mut summary = BackupSummary {
            folder: folder.path.clone(),
            is_current: false,
            is_on_same_disk: system::disk_of(&folder.path) == system::disk_of(&self.node),
            needs_sudo: self.progress.is_service,
            unencrypted_keys: Vec::new(),
        };

        let round = || {
            let mut rounds = self.rounds(folder)?;
            self.round(&mut rounds)?;
            if self.progress.is_service {
                self.back_up_by_service(&rounds.folder)?;
            }
            Ok::<_, Failure>(rounds.unencrypted_keys)
        };
        match messages::suppressed(round) {
            Ok(unencrypted_keys) => {
                summary.is_current = true;
                summary.unencrypted_keys = unencrypted_keys;
            }
            Err(failure) => failure.with_subject(&tr!("the backup has failed")).print(),
        }
        Some(summary)
    }

    pub(super) fn rounds(&self, folder: Folder) -> Result<Rounds, Failure> {
        let settings = self.node_settings().with_urls(&[]);
        Ok(Rounds {
            ledger: Continuous::new(&folder.path, &settings)?,
            folder,
            unencrypted_keys: Vec::new(),
            has_conflict: false,
        })
    }

    /// Saves the ledger, and then the office's files, whose outbox can thus resend what is newer.
    pub(super) fn round(&self, rounds: &mut Rounds) -> Result<(), Failure> {
        let folder = &rounds.folder;
        if self.progress.is_service {
            // The packaged service saves the ledger, but cannot read the office's files.
            let status = process::status(&self.node_settings());
            self.check_folder(folder)?;
            return status.map_or(Ok(()), |it| {
                self.save_office(&it, folder, &mut rounds.unencrypted_keys)
            });
        }

        rounds.ledger.round(|status, save| {
            self.check_folder(folder)?;
            let saved = save();
            if let Err(Failure::Described(told)) = &saved {
                rounds.has_conflict = told.exit == Exit::Verification;
                let next = tr!(
                    "check that directory's disk, or keep the directory and choose a new one: \
                     wattle setup --backup DIR"
                );
                return Err(Failure::new(Exit::Failure, told.chain.join(": "), next));
            }
            saved.and_then(|()| self.save_office(status, folder, &mut rounds.unencrypted_keys))
        })
    }

    fn check_folder(&self, folder: &Folder) -> Result<(), Failure> {
        let path = shown::path(&folder.path);
        let (what, next) = if !folder.is_present() {
            let next = tr!(
                "connect and mount its disk, which may need a login. If another computer has \
                 restored the park from it, run wattle setup --stop here. To choose a new \
                 directory: wattle setup --backup DIR"
            );
            (tr!("the backup in {} has vanished", path), next)
        } else if folder.is_ahead_of(&self.office) {
            let next = tr!(
                "run wattle setup --stop, and then: wattle setup --restore {}",
                path
            );
            (tr!("the backup in {} is newer than this park", path), next)
        } else {
            return Ok(());
        };
        Err(Failure::new(Exit::Failure, what, next))
    }

    fn save_office(
        &self,
        status: &Status,
        folder: &Folder,
        unencrypted_keys: &mut Vec<String>,
    ) -> Result<(), Failure> {
        // A restore may have marked the folder while the ledger was saved.
        self.check_folder(folder)?;
        let mut mirror = Mirror::default();
        mirror.save_office(&self.office, &folder.files)?;
        for (directory, name) in [(&self.office, SETUP_FILE), (&self.node, CONFIG_FILE)] {
            mirror.save(&directory.join(name), &folder.files.join(name))?;
        }
        *unencrypted_keys = mirror.unencrypted_keys;

        // The keeper and a command may each run a round.
        let _turn = system::lock_directory(&self.node);
        let reached = Position {
            node: self.progress.node,
            entries: status.tree_size,
        };
        let position = Position::read(&self.office).map_or(reached, |it| it.max(reached));
        position.write(&self.office)?;
        self.check_folder(folder)?;
        position.write(&folder.files)?;

        let _ = sudo::return_files(&folder.files);
        self.return_files()?;
        mirror
            .damaged
            .first()
            .map_or(Ok(()), |file| Err(file.failure()))
    }
}
