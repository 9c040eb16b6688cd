//! Copies the office's files to its backup folder and back. Only files with known names are
//! copied, because any other may be a passphrase, the recovery key or `network.key`.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use wattle_client::durable;
use wattle_formats::hash::sha256;

use crate::shared::exports::policy::RENEWED_PREFIX;
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

/// Holds the keys whose passphrase was forgotten.
pub(super) const LOCKED_KEYS: &str = "locked-keys";
/// Holds the keys that a backup's have replaced.
pub(super) const REPLACED_KEYS: &str = "replaced-keys";

/// Certificates and renewed policies are copied too.
const FILES: [&str; 7] = [
    "accounting.toml",
    "display-name",
    "genesis",
    "login.toml",
    "lost-computer.json",
    "nodes.json",
    "policy",
];
const DIRECTORIES: [&str; 5] = ["corrections", "issued", "layouts", LOCKED_KEYS, "outbox"];

/// Updates a copy of the office's files. It keeps the keys that the office has deleted. Returns
/// the keys that it has left out, because they are not encrypted.
pub(super) fn copy(from: &Path, to: &Path) -> Result<Vec<String>, Failure> {
    let mut unencrypted_keys = Vec::new();
    for name in names(from)? {
        let source = from.join(&name);
        if is_key(&name) && source.is_file() && !is_encrypted(&folder::read(&source)?) {
            unencrypted_keys.push(name);
        } else if is_saved(&name) {
            copy_entry(&source, &to.join(&name))?;
        }
    }

    // A restore would bring them back in the place of keys that can be used.
    let locked = names(&from.join(LOCKED_KEYS))?;
    let mut gone = locked
        .iter()
        .filter(|it| is_key(it) && !from.join(it).exists());
    gone.try_for_each(|name| folder::remove(&to.join(name)))?;
    Ok(unencrypted_keys)
}

/// Copies a file or a directory where it differs. The target is read every time, because its disk
/// may have been pulled or exchanged.
pub(super) fn copy_entry(from: &Path, to: &Path) -> Result<(), Failure> {
    let is_directory = fs::symlink_metadata(from).is_ok_and(|it| it.is_dir());
    if !is_directory {
        return match copy_file(from, to) {
            // Another command has just removed it.
            Err(error) if error.kind() == ErrorKind::NotFound && !from.exists() => Ok(()),
            copied => copied.map_err(|error| Failure::file("write", to, &error)),
        };
    }

    folder::create(to)?;
    let present = names(from)?;
    for name in &present {
        copy_entry(&from.join(name), &to.join(name))?;
    }
    // An event that has left the outbox must not be sent again after a restore.
    let mut removed = names(to)?.into_iter().filter(|it| !present.contains(it));
    removed.try_for_each(|name| folder::remove(&to.join(name)))
}

fn copy_file(from: &Path, to: &Path) -> io::Result<()> {
    if !fs::symlink_metadata(from)?.is_file() {
        return Ok(());
    }

    let bytes = fs::read(from)?;
    if fs::read(to).ok().as_ref() != Some(&bytes) && !has_plain_key(&bytes) {
        durable::replace(to, &bytes)?;
    }
    Ok(())
}

/// Brings back a backup's files. Those that the office has stay, unless the backup is newer.
pub(super) fn fetch(backup: &Path, office: &Path, is_newer: bool) -> Result<(), Failure> {
    for name in names(backup)?.into_iter().filter(|it| is_saved(it)) {
        let saved = backup.join(&name);
        let own = office.join(&name);
        let is_emptied = fs::metadata(&saved).is_ok_and(|it| it.is_file() && it.len() == 0);
        if is_emptied || own.exists() && !is_newer {
            continue;
        }
        if is_key(&name) && own.exists() && folder::read(&own)? != folder::read(&saved)? {
            set_aside(&own, REPLACED_KEYS)?;
        }
        copy_entry(&saved, &own)?;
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

    const ENCRYPTED: &str = "-----BEGIN ENCRYPTED PRIVATE KEY-----\n";
    const PLAIN: &str = "-----BEGIN PRIVATE KEY-----\n";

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
        let unencrypted_keys = copy(office.path(), backup.path()).unwrap();

        let expected = "corrections layouts meter-12.pem registrar.pem registrar.pem.old-1a2b3c4d";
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
        copy(office.path(), backup.path()).unwrap();

        assert_eq!(listed(backup.path()), "locked-keys outbox treasurer.pem");
        assert_eq!(listed(&backup.path().join(LOCKED_KEYS)), "meter-1.pem");
        assert_eq!(listed(&backup.path().join("outbox")), "lock");
    }

    #[test]
    fn only_a_newer_backup_replaces_files_and_it_destroys_no_key() {
        let backup = directory_with(&[("registrar.pem", "new"), ("policy", "saved")]);
        let office = directory_with(&[("registrar.pem", "old")]);
        let read = |name: &str| fs::read_to_string(office.path().join(name)).unwrap();

        fetch(backup.path(), office.path(), false).unwrap();
        assert_eq!([read("registrar.pem"), read("policy")], ["old", "saved"]);

        fetch(backup.path(), office.path(), true).unwrap();
        assert_eq!(read("registrar.pem"), "new");
        assert_eq!(read("replaced-keys/registrar.pem"), "old");
    }
}
