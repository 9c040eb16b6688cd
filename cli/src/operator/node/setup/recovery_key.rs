//! The recovery key: setup offers one, and replaces the office's keys with it once their
//! passphrase is forgotten.

use std::path::{Path, PathBuf};

use serde::Deserialize;
use tr::tr;
use wattle_client::api::Invitation;
use wattle_client::system;
use wattle_formats::registration::Role;

use super::Step;
use super::backup_choice::is_inside;
use super::mirror::{self, LOCKED_KEYS};
use super::{Setup, office};
use crate::shared::changes::review::warn;
use crate::shared::client::park::Park;
use crate::shared::files::{folder, secret};
use crate::shared::machines::exposed_keys::Exposure;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::{messages, question};

/// The key's name in a directory that the user gives.
const FILE: &str = "wattle-recovery.pem";

/// The part of `wattle recovery replace computer --json` that is needed here.
#[derive(Deserialize)]
struct Replaced {
    invitations: Vec<Invitation>,
}

/// The key's file, for which a user may name its directory.
pub(super) fn file_at(given: &Path) -> PathBuf {
    if given.is_dir() {
        given.join(FILE)
    } else {
        given.to_owned()
    }
}

impl Setup<'_> {
    /// Where a new recovery key may be saved. It has no passphrase, so it stays out of everything
    /// that is copied as a backup.
    pub(super) fn recovery_key_file(&self, given: &Path) -> Result<PathBuf, Failure> {
        let path = std::path::absolute(given).map_err(|it| Failure::file("read", given, &it))?;
        let path = file_at(&path);

        let places = [&self.office, &self.node]
            .into_iter()
            .chain(&self.progress.backup);
        if let Some(place) = places.into_iter().find(|it| is_inside(&path, it)) {
            let what = tr!("the recovery key must be kept outside {}", place.display());
            return Err(Failure::usage(what, tr!("choose another file")));
        }
        Ok(path)
    }

    /// Adds a recovery key to a park that has none, if the user names a file for it.
    pub(super) fn offer_recovery_key(&mut self, given: Option<PathBuf>) -> Result<(), Failure> {
        let was_offered =
            self.progress.was_recovery_key_offered || self.progress.park.is_practice();
        if given.is_none() && (was_offered || !question::is_possible(self.given)) {
            return Ok(());
        }
        let settings = self.settings();
        let recovery = messages::suppressed(|| Park::open(&settings))?
            .status
            .recovery;
        if recovery.key.is_some() {
            if given.is_some_and(|it| !it.exists()) {
                inform!(
                    "{}",
                    tr!("The park has a recovery key already, so no new one was saved.")
                );
            }
            return Ok(());
        }

        let add = |typed: &str| match typed {
            "" | "n" | "N" | "no" | "否" => Ok(()),
            "y" | "Y" | "yes" | "是" => Err(tr!("Type a directory or a file name.")),
            _ => {
                let file = self.recovery_key_file(&question::path(typed));
                let added = file.and_then(|it| self.add_recovery_key(&it));
                added.map_err(|it| it.to_string().replace('\n', " "))
            }
        };
        if let Some(file) = given {
            self.add_recovery_key(&file)?;
        } else {
            let prompt = tr!(
                "A recovery key replaces a forgotten passphrase. Type a directory for it, such as \
                 a USB stick, or press Enter for none:"
            );
            question::until_valid(self.given, &prompt, add);
        }
        self.progress.was_recovery_key_offered = true;
        self.save()
    }

    fn add_recovery_key(&self, file: &Path) -> Result<(), Failure> {
        if let Some(parent) = file.parent().filter(|it| !it.is_dir()) {
            let what = tr!("{} does not exist", parent.display());
            return Err(Failure::usage(what, tr!("choose another file")));
        }
        // An interrupted run may have left its key, but an encrypted one may share the passphrase.
        if file.exists() && mirror::is_encrypted(&folder::read(file)?) {
            let what = tr!(
                "{} already exists and will not be overwritten",
                file.display()
            );
            return Err(Failure::usage(what, tr!("choose another file")));
        }

        self.question_backup_disk(file)?;

        self.take(Step::AddRecoveryKey(file.to_owned()))?;
        let _ = system::copy_owner(&self.office, file);
        let text = tr!("Lock {} away. It controls the park.", file.display());
        inform!("{text}");
        Ok(())
    }

    /// That one disk would control the park, and be lost together with the backup.
    fn question_backup_disk(&self, file: &Path) -> Result<(), Failure> {
        let disk = file.parent().and_then(system::disk_of);
        if disk.is_none() || disk != self.progress.backup.as_deref().and_then(system::disk_of) {
            return Ok(());
        }

        warn(&tr!(
            "the backup is on that disk too, so whoever gets the disk can take over the park"
        ));
        if question::ask_yes_no(self.given, &tr!("Use it anyway?")) == Some(false) {
            let what = tr!("no recovery key was saved");
            return Err(Failure::usage(what, tr!("choose another disk")));
        }
        Ok(())
    }

    /// Gives the office new keys, with a new passphrase.
    pub(super) fn replace_keys(&mut self, recovery_key: &Path) -> Result<(), Failure> {
        // Until then, no key can sign a certificate for another address.
        let ready = self.progress.ready_address().cloned();
        self.address = ready.unwrap_or_else(|| self.address.closed());
        let node = self.start(false, false)?;

        let replaced = self.replace_on_running_node(recovery_key);
        if node.is_own() {
            office::report(self.halt());
        }
        self.address = self.progress.address.clone();
        replaced
    }

    fn replace_on_running_node(&mut self, recovery_key: &Path) -> Result<(), Failure> {
        let settings = self.settings();
        let park = messages::suppressed(|| Park::open(&settings))?;
        let public = secret::read_key(&settings, recovery_key)?.public();
        if park.status.recovery.key != Some(public) {
            let what = tr!("{} is not this park's recovery key", recovery_key.display());
            return Err(Failure::usage(what, tr!("choose another file")));
        }

        if !self.progress.is_replacing_keys {
            self.set_locked_keys_aside()?;
            self.progress.is_replacing_keys = true;
            self.save()?;
        }

        // Nothing was stolen, so the keys that others may hold stay valid.
        let mut keys = messages::suppressed(|| park.client.keys())?.keys;
        keys.retain(|key| matches!(key.role, Role::Meter(_) | Role::Tenant(_) | Role::Regulator));
        let replaced: Replaced = self.result_of(Step::ReplaceKeys {
            recovery_key: recovery_key.to_owned(),
            kept: keys.iter().map(|key| key.key).collect(),
        })?;
        // Those links may have an interim address.
        self.uninvited
            .extend(replaced.invitations.iter().filter_map(|it| it.participant));
        self.progress.is_replacing_keys = false;
        self.save()?;

        let text = tr!(
            "The office has new keys. Those with the old passphrase are in {}.",
            self.office.join(LOCKED_KEYS).display()
        );
        inform!("{text}");
        Ok(())
    }

    /// Commands would keep asking for their passphrase. Without a meter's key, the registrar's
    /// signs its readings.
    fn set_locked_keys_aside(&self) -> Result<(), Failure> {
        for name in mirror::names(&self.office)? {
            let path = self.office.join(&name);
            if mirror::is_key(&name) && mirror::is_encrypted(&folder::read(&path)?) {
                mirror::set_aside(&path, LOCKED_KEYS)?;
            }
        }
        Exposure::close(&self.settings())
    }
}
