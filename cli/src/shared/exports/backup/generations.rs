//! Keeps a continuous backup restorable while its files are copied in any order.
//!
//! A round replaces the checkpoint, its partial tiles and the unsealed entries, so a synchronized
//! folder may have some of each. Those files are therefore also packed into one of two archives,
//! which take turns. The next checkpoint leaves that archive alone, and full tiles never change.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_archive::{Archive, Writer};
use wattle_client::export::{self, FileSource, Origin, tail};
use wattle_client::{local, retrying};
use wattle_formats::export::{FILE_BYTES_MAX, Source, checkpoint, unsealed};
use wattle_formats::log::tiles::partials_of;
use wattle_region::archive::Files;

use crate::shared::exports::verified;
use crate::shared::files::folder;
use crate::shared::terminal::failure::{Exit, Failure};

const ARCHIVES: [&str; 2] = ["round-a.zip", "round-b.zip"];

/// A backup as one of its last two checkpoints left it.
pub(super) struct Generation {
    archive: Archive<File>,
    backup: Files,
}

impl Source for Generation {
    fn read(&self, path: &str, bytes_max: usize) -> io::Result<Option<Vec<u8>>> {
        match self.archive.read(path, bytes_max)? {
            None if path != unsealed::FILE => self.backup.read(path, bytes_max),
            packed => Ok(packed),
        }
    }

    fn list(&self) -> io::Result<Vec<String>> {
        self.backup.list()
    }
}

fn archive_paths(backup: &Path) -> [PathBuf; 2] {
    ARCHIVES.map(|name| backup.join(local::BACKUP_FOLDER).join(name))
}

fn open_archive(path: &Path) -> Option<Archive<File>> {
    Archive::at_top(File::open(path).ok()?).ok()
}

fn sealed_size(source: &dyn Source) -> Option<u64> {
    checkpoint(source).ok().map(|(_, sealed)| sealed.size())
}

/// Packs the files of the current checkpoint. The caller holds the backup's lock.
pub(super) fn keep(backup: &Path) -> Result<(), Failure> {
    let Some(size) = sealed_size(&verified::open(backup, [])?) else {
        return Ok(());
    };
    let packed = pack(backup, size).map_err(|error| Failure::file("read", backup, &error))?;

    // An archive beyond the checkpoint belongs to a history that was discarded.
    let rank = |path: &PathBuf| {
        let own = open_archive(path).and_then(|archive| sealed_size(&archive));
        (own != Some(size), own.filter(|own| *own < size))
    };
    let path = archive_paths(backup).into_iter().min_by_key(rank);
    let path = path.expect("there are two archives");
    if fs::read(&path).is_ok_and(|kept| kept == packed) {
        return Ok(());
    }
    folder::create(&backup.join(local::BACKUP_FOLDER))?;
    folder::replace(&path, &packed)
}

fn pack(backup: &Path, size: u64) -> io::Result<Vec<u8>> {
    let mut names = vec!["checkpoint".to_owned()];
    names.extend(partials_of(size).map(|tile| tile.to_string()));
    if backup.join(unsealed::FILE).exists() {
        names.push(unsealed::FILE.to_owned());
    }

    let mut writer = Writer::new(Vec::new());
    for name in names {
        writer.file(&name, &retrying::read(backup.join(&name))?)?;
    }
    writer.finish()
}

impl Generation {
    /// The generations that a backup has, the longest first.
    pub(super) fn all(backup: &Path) -> Vec<Generation> {
        let open = |path: &PathBuf| {
            Some(Generation {
                archive: open_archive(path)?,
                backup: verified::open(backup, []).ok()?,
            })
        };
        let mut all = Vec::from_iter(archive_paths(backup).iter().filter_map(open));
        all.sort_by_cached_key(|generation| std::cmp::Reverse(generation.entries()));
        all
    }

    /// How many entries it claims, sealed or not.
    pub(super) fn entries(&self) -> u64 {
        let sealed = sealed_size(self).unwrap_or(0);
        let unsealed = unsealed_entries(|name| self.read(name, FILE_BYTES_MAX), sealed);
        sealed + unsealed.len() as u64
    }

    /// Writes it as a backup of its own.
    pub(super) fn unpack(&self, to: &Path) -> Result<(), Failure> {
        folder::remove(to)?;
        let origin = Origin::Files(self);
        let copied = origin
            .checkpoint()
            .and_then(|note| origin.extend(&note, to, |_, _| {}));
        let sealed = copied.map_err(incomplete)?.checkpoint.size();
        write_unsealed(|name| self.read(name, FILE_BYTES_MAX), sealed, to)
    }
}

/// Copies a directory up to its newest complete checkpoint, and adds the unsealed entries in
/// `tail_directory` if they follow it.
pub(super) fn salvage(from: &Path, tail_directory: &Path, to: &Path) -> Result<(), Failure> {
    folder::remove(to)?;
    let copied = export::export_plain(&FileSource::Folder(from.to_owned()), to, |_, _| {});
    let sealed = copied.map_err(incomplete)?.checkpoint.size();
    write_unsealed(
        |name| Ok(retrying::read(tail_directory.join(name)).ok()),
        sealed,
        to,
    )
}

/// The unsealed entries after `sealed`. Those of another round leave a gap, and are left out.
pub(super) fn unsealed_entries(
    read: impl Fn(&str) -> io::Result<Option<Vec<u8>>>,
    sealed: u64,
) -> Vec<Vec<u8>> {
    let bytes = tail::joined(read).ok().flatten().unwrap_or_default();
    unsealed::decode(&bytes, sealed).unwrap_or_default()
}

fn write_unsealed(
    read: impl Fn(&str) -> io::Result<Option<Vec<u8>>>,
    sealed: u64,
    to: &Path,
) -> Result<(), Failure> {
    let bytes = unsealed::encode(sealed, &unsealed_entries(read, sealed));
    folder::replace(&to.join(unsealed::FILE), &bytes)
}

fn incomplete(error: export::ExportError) -> Failure {
    Failure::of(Exit::Verification, &error, tr!("use another backup"))
}
