//! Copies the office's files to its backup folder and back. Only files with known names are
//! copied, because any other may be a passphrase, the recovery key or `network.key`.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use wattle_client::durable;
use wattle_formats::hash::sha256;

use super::damage::{DamagedFile, is_sound};
use super::versions;
use crate::shared::client::restore::missing;
use crate::shared::exports::policy::RENEWED_PREFIX;
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

/// Holds the keys whose passphrase was forgotten.
pub(super) const LOCKED_KEYS: &str = "locked-keys";
/// Holds the keys that a backup's have replaced.
pub(super) const REPLACED_KEYS: &str = "replaced-keys";

/// Certificates and renewed policies are copied too.
const FILES: [&str; 8] = [
    "accounting.toml",
    "display-name",
    "genesis",
    "login.toml",
    "lost-computer.json",
    "nodes.json",
    missing::FILE,
    "policy",
];
const DIRECTORIES: [&str; 5] = ["corrections", "issued", "layouts", LOCKED_KEYS, "outbox"];

/// Updates copies of files. A copy is read every time, because its disk may have been exchanged.
#[derive(Default)]
pub(super) struct Mirror {
    /// The keys that were left out, because they are not encrypted.
    pub(super) unencrypted_keys: Vec<String>,
    /// The files that were left out, because their copies are better.
    pub(super) damaged: Vec<DamagedFile>,
    /// Whether it copies from the backup to the office.
    is_fetching: bool,
}

impl Mirror {
    /// Saves the office's files in a backup, which keeps the keys that the office has deleted.
    pub(super) fn save_office(&mut self, office: &Path, files: &Path) -> Result<(), Failure> {
        for name in names(office)?.into_iter().filter(|name| is_saved(name)) {
            if versions::is_pem(&name) && office.join(&name).is_file() {
                self.save_pem(office, files, name)?;
            } else {
                self.save(&office.join(&name), &files.join(&name))?;
            }
        }

        // A restore would bring them back in the place of keys that can be used.
        let locked = names(&office.join(LOCKED_KEYS))?;
        let mut gone = locked
            .iter()
            .filter(|name| is_key(name) && !office.join(name).exists());
        gone.try_for_each(|name| folder::remove(&files.join(name)))
    }

    fn save_pem(&mut self, office: &Path, files: &Path, name: String) -> Result<(), Failure> {
        let path = office.join(&name);
        let copy = files.join(&name);
        let bytes = folder::read(&path)?;
        if let Some(good_copy) = versions::original(files, &name, &bytes) {
            self.damaged.push(DamagedFile { path, good_copy });
            return Ok(());
        }
        if !is_sound(&path, &bytes) {
            return self.save(&path, &copy);
        }
        if has_plain_key(&bytes) || is_key(&name) && !is_encrypted(&bytes) {
            self.unencrypted_keys.extend(is_key(&name).then_some(name));
            return Ok(());
        }

        // The backup of an earlier release has no versions yet.
        if let Ok(earlier) = fs::read(&copy)
            && versions::original(files, &name, &earlier).is_none()
        {
            versions::keep(files, &name, &earlier)?;
        }
        versions::keep(files, &name, &bytes)?;
        self.save(&path, &copy)
    }

    /// Copies a file or a directory where it differs.
    pub(super) fn save(&mut self, from: &Path, to: &Path) -> Result<(), Failure> {
        let is_directory = fs::symlink_metadata(from).is_ok_and(|it| it.is_dir());
        if !is_directory {
            return match self.save_file(from, to) {
                // Another command has just removed it.
                Err(error) if error.kind() == ErrorKind::NotFound && !from.exists() => Ok(()),
                copied => copied.map_err(|error| Failure::file("write", to, &error)),
            };
        }

        folder::create(to)?;
        let present = names(from)?;
        for name in &present {
            self.save(&from.join(name), &to.join(name))?;
        }
        // An event that has left the outbox must not be sent again after a restore.
        let mut removed = names(to)?.into_iter().filter(|it| !present.contains(it));
        removed.try_for_each(|name| folder::remove(&to.join(name)))
    }

    fn save_file(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        if !fs::symlink_metadata(from)?.is_file() {
            return Ok(());
        }
        let mut bytes = fs::read(from)?;
        let copy = fs::read(to).ok();
        if let Some(copy) = copy
            .as_ref()
            .filter(|_| !self.is_fetching && is_journal(from))
        {
            bytes = with_new_lines(copy, bytes);
        }
        if copy.as_ref() == Some(&bytes) || has_plain_key(&bytes) {
            return Ok(());
        }

        if is_sound(from, &bytes) {
            return durable::replace(to, &bytes);
        }
        if copy.is_some_and(|copy| is_sound(to, &copy)) {
            self.damaged.push(DamagedFile {
                path: from.to_owned(),
                good_copy: to.to_owned(),
            });
        }
        Ok(())
    }
}

/// Whether it is a day's file in `outbox/sent/KEY`.
fn is_journal(path: &Path) -> bool {
    let is_day = path
        .file_name()
        .is_some_and(|name| name.to_string_lossy().parse::<u64>().is_ok());
    is_day
        && path
            .ancestors()
            .nth(2)
            .is_some_and(|directory| directory.ends_with("sent"))
}

/// A journal only grows. If it has changed otherwise, either side may be damaged, so the copy keeps
/// the lines of both.
fn with_new_lines(copy: &[u8], journal: Vec<u8>) -> Vec<u8> {
    if journal.starts_with(copy) {
        return journal;
    }
    let known = BTreeSet::from_iter(copy.split(|byte| *byte == b'\n'));
    let new = journal.split(|byte| *byte == b'\n');
    let lines = std::iter::once(copy).chain(new.filter(|line| !known.contains(line)));
    Vec::from_iter(lines).join(&b'\n')
}

/// Brings back a backup's files. Those that the office has stay, unless the backup is newer.
pub(super) fn fetch(backup: &Path, office: &Path, is_newer: bool) -> Result<(), Failure> {
    let mut mirror = Mirror {
        is_fetching: true,
        ..Mirror::default()
    };
    for name in names(backup)?.into_iter().filter(|it| is_saved(it)) {
        let saved = backup.join(&name);
        let own = office.join(&name);
        let is_emptied = fs::metadata(&saved).is_ok_and(|it| it.is_file() && it.len() == 0);
        if is_emptied || own.exists() && !is_newer {
            continue;
        }
        if !versions::is_pem(&name) || !saved.is_file() {
            mirror.save(&saved, &own)?;
            continue;
        }

        let original = versions::original(backup, &name, &folder::read(&saved)?);
        let bytes = folder::read(&original.unwrap_or(saved))?;
        if is_sound(&own, &bytes) && !fs::read(&own).is_ok_and(|own| own == bytes) {
            if is_key(&name) && own.exists() {
                set_aside(&own, REPLACED_KEYS)?;
            }
            folder::replace(&own, &bytes)?;
        }
    }
    Ok(())
}

/// Moves a file into a directory beside it, and overwrites nothing there.
pub(super) fn set_aside(path: &Path, directory: &str) -> Result<(), Failure> {
    let directory = path.with_file_name(directory);
    folder::create(&directory)?;

    let mut target = directory.join(path.file_name().unwrap_or_default());
    if target.exists() {
        let hash = sha256(&[&folder::read(path)?]).to_string();
        target.as_mut_os_string().push(format!(".{}", &hash[..8]));
    }
    folder::rename(path, &target)
}

/// Whether a command gives this name to one of the office's keys, or to its predecessor.
pub(super) fn is_key(name: &str) -> bool {
    let Some((stem, _)) = name.split_once(".pem") else {
        return false;
    };
    match stem.split_once('-') {
        Some((kind, id)) => ["meter", "tenant"].contains(&kind) && id.parse::<u64>().is_ok(),
        None => ["authority", "key", "registrar", "regulator", "treasurer"].contains(&stem),
    }
}

pub(super) fn is_encrypted(key: &[u8]) -> bool {
    String::from_utf8_lossy(key).contains("-----BEGIN ENCRYPTED PRIVATE KEY-----")
        && !has_plain_key(key)
}

fn has_plain_key(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes);
    text.matches("PRIVATE KEY-----").count() > text.matches("ENCRYPTED PRIVATE KEY-----").count()
}

pub(super) fn is_saved(name: &str) -> bool {
    is_key(name)
        || name.ends_with(".crt")
        || name.starts_with(RENEWED_PREFIX)
        || FILES.contains(&name)
        || DIRECTORIES.contains(&name)
}

/// A directory's entries, without those that are being written. A missing one has none.
pub(super) fn names(directory: &Path) -> Result<BTreeSet<String>, Failure> {
    let listed = fs::read_dir(directory).and_then(Iterator::collect::<io::Result<Vec<_>>>);
    let entries = match listed {
        Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
        listed => listed.map_err(|error| Failure::file("read", directory, &error))?,
    };
    let names = entries
        .iter()
        .filter_map(|it| it.file_name().into_string().ok());
    Ok(names.filter(|it| !it.contains(".tmp-")).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENCRYPTED: &str =
        "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n";
    const PLAIN: &str = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n";

    fn copy(office: &Path, backup: &Path) -> Mirror {
        let mut mirror = Mirror::default();
        mirror.save_office(office, backup).unwrap();
        mirror
    }

    fn directory_with(files: &[(&str, &str)]) -> tempfile::TempDir {
        let directory = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = directory.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        directory
    }

    fn listed(directory: &Path) -> String {
        Vec::from_iter(names(directory).unwrap()).join(" ")
    }

    #[test]
    fn no_secret_but_an_encrypted_office_key_is_copied() {
        let office = directory_with(&[
            ("registrar.pem", ENCRYPTED),
            ("registrar.pem.old-1a2b3c4d", ENCRYPTED),
            ("meter-12.pem", ENCRYPTED),
            ("tenant-3.pem", PLAIN),
            ("recovery.pem", ENCRYPTED),
            ("safe.pem", ENCRYPTED),
            ("bundle.crt", PLAIN),
            ("network.key", "00"),
            ("pass", "a long sentence"),
            ("node/keys/log.pem", PLAIN),
            ("layouts/sheet.txt", "answers"),
            ("corrections/2026-12/input", "readings"),
        ]);
        let backup = directory_with(&[]);
        let unencrypted_keys = copy(office.path(), backup.path()).unencrypted_keys;

        let expected = "corrections layouts meter-12.pem registrar.pem registrar.pem.old-1a2b3c4d \
                        versions";
        assert_eq!(listed(backup.path()), expected);
        assert_eq!(unencrypted_keys, ["tenant-3.pem"]);
    }

    #[test]
    fn a_sent_event_leaves_the_backup_a_locked_key_moves_and_a_deleted_key_stays() {
        let office = directory_with(&[("outbox/lock", ""), ("locked-keys/meter-1.pem", ENCRYPTED)]);
        let backup = directory_with(&[
            ("outbox/a-1.event", "payment"),
            ("meter-1.pem", ENCRYPTED),
            ("treasurer.pem", ENCRYPTED),
        ]);
        copy(office.path(), backup.path());

        assert_eq!(listed(backup.path()), "locked-keys outbox treasurer.pem");
        assert_eq!(listed(&backup.path().join(LOCKED_KEYS)), "meter-1.pem");
        assert_eq!(listed(&backup.path().join("outbox")), "lock");
    }

    #[test]
    fn only_a_newer_backup_replaces_files_and_it_destroys_no_key() {
        let new = ENCRYPTED.replace("AAAA", "another key");
        let backup = directory_with(&[("registrar.pem", &new), ("display-name", "saved")]);
        let office = directory_with(&[("registrar.pem", ENCRYPTED)]);
        let read = |name: &str| fs::read_to_string(office.path().join(name)).unwrap();

        fetch(backup.path(), office.path(), false).unwrap();
        assert_eq!(
            [read("registrar.pem"), read("display-name")],
            [ENCRYPTED, "saved"]
        );

        fetch(backup.path(), office.path(), true).unwrap();
        assert_eq!(read("registrar.pem"), new);
        assert_eq!(read("replaced-keys/registrar.pem"), ENCRYPTED);
    }

    #[test]
    fn a_damaged_file_never_replaces_its_good_copy_and_a_damaged_copy_is_repaired() {
        let flipped = ENCRYPTED.replace("AAAA", "AAAa");
        for (name, good, damaged) in [
            ("registrar.pem", ENCRYPTED, flipped.as_str()),
            ("registrar.pem", ENCRYPTED, "\0\0"),
            ("nodes.json", "{}", "{]"),
            ("accounting.toml", "a = 1", "a < 1"),
        ] {
            let office = directory_with(&[(name, good)]);
            let backup = directory_with(&[]);
            let [own, saved] = [&office, &backup].map(|place| place.path().join(name));
            copy(office.path(), backup.path());

            fs::write(&own, damaged).unwrap();
            let found = copy(office.path(), backup.path()).damaged;
            assert_eq!(fs::read_to_string(&found[0].good_copy).unwrap(), good);
            assert_eq!(fs::read_to_string(&saved).unwrap(), good);

            fs::write(&own, good).unwrap();
            fs::write(&saved, damaged).unwrap();
            assert!(copy(office.path(), backup.path()).damaged.is_empty());
            assert_eq!(fs::read_to_string(&saved).unwrap(), good);
        }
    }

    #[test]
    fn a_backup_keeps_each_replaced_key_and_each_line_of_a_journal() {
        let journal = "outbox/sent/ab/20000";
        let new = ENCRYPTED.replace("AAAA", "another key");
        let office = directory_with(&[("treasurer.pem", &new), (journal, "\none\ntwO\nthree")]);
        let backup = directory_with(&[("treasurer.pem", ENCRYPTED), (journal, "\none\ntwo")]);
        assert!(copy(office.path(), backup.path()).damaged.is_empty());

        let read = |name: &str| fs::read_to_string(backup.path().join(name)).unwrap();
        assert_eq!(read("treasurer.pem"), new);
        assert_eq!(read(journal), "\none\ntwo\ntwO\nthree");
        let kept = versions::all(backup.path(), "treasurer.pem");
        assert!(kept.iter().any(|(_, bytes)| bytes == ENCRYPTED.as_bytes()));
    }
}
