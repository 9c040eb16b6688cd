//! Finds the office's current keys before a restore changes anything in the data directory.

use std::fs;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_words::shown;

use super::Restore;
use crate::operator::node::setup::mirror::{self, REPLACED_KEYS};
use crate::operator::node::setup::{unlock_file, versions};
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

pub(super) struct OfficeKey {
    name: &'static str,
    /// A private copy of its file, because a stick's files may be readable by everyone.
    pub(super) file: PathBuf,
    pub(super) key: SigningKey,
}

impl Restore<'_> {
    /// The key of this name that opens and is active, from this computer or from the folder.
    pub(super) fn find_key(
        &self,
        name: &'static str,
        is_active: &dyn Fn(&PublicKey) -> bool,
    ) -> Result<OfficeKey, Failure> {
        let own = (!self.has_other_park).then_some(self.office);
        let saved = self.folder.as_ref().map(|folder| folder.files.as_path());
        let file = self.scratch.join(name);
        let next = tr!(
            "restore from a newer backup, copy the current *.pem files into {}, or add \
             --forgot-passphrase with the recovery key's file",
            shown::path(self.office)
        );

        let missing = tr!("{} does not exist", self.office.join(name).display());
        let mut failure = Failure::usage(missing, &next);
        let mut tried = Vec::new();
        let current = own.into_iter().chain(saved).map(|place| place.join(name));
        let earlier = saved
            .into_iter()
            .flat_map(|files| versions::all(files, name));
        for place in current.chain(earlier.map(|(path, _)| path)) {
            let Some(bytes) = fs::read(&place).ok().filter(|new| !tried.contains(new)) else {
                continue;
            };
            // Its intact version follows, and the passphrase should not be doubted first.
            if saved.is_some_and(|files| versions::original(files, name, &bytes).is_some()) {
                continue;
            }
            folder::remove(&file)?;
            folder::write_new(&file, &bytes, true)?;

            failure = if String::from_utf8_lossy(&bytes).contains("-----END") {
                match unlock_file(self.settings, &file) {
                    Ok(key) if is_active(&key.public()) => {
                        return Ok(OfficeKey { name, file, key });
                    }
                    Ok(_) => {
                        let what = tr!("{} is not the park's current key", place.display());
                        Failure::usage(what, &next)
                    }
                    Err(locked) => locked,
                }
            } else {
                Failure::usage(tr!("{} is damaged", place.display()), &next)
            };
            tried.push(bytes);
        }
        Err(failure)
    }
}

impl OfficeKey {
    /// Whether the folder has another key of this name, or none.
    pub(super) fn supersedes(&self, files: &Path) -> bool {
        let saved = fs::read(files.join(self.name)).unwrap_or_default();
        let original = versions::original(files, self.name, &saved);
        let saved = original.map_or(Some(saved), |path| fs::read(path).ok());
        saved != fs::read(&self.file).ok()
    }

    /// Gives it its usual name, and keeps a file that had that name.
    pub(super) fn install(&self, office: &Path) -> Result<(), Failure> {
        let path = office.join(self.name);
        match fs::read(&path) {
            Ok(present) if present == folder::read(&self.file)? => return Ok(()),
            Ok(_) => mirror::set_aside(&path, REPLACED_KEYS)?,
            Err(_) => {}
        }
        folder::write_new(&path, &folder::read(&self.file)?, true)
    }
}
