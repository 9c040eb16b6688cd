//! Which directory a continuous backup writes to, and whether it is still there.
//!
//! A destination may be the top of a disk, or a share that other users write to. Each new
//! continuous backup therefore gets a subdirectory, and touches nothing beside it.

use std::fs;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::export::{BACKUP_PREFIX, Backup};
use wattle_client::retrying;
use wattle_client::system;
use wattle_formats::hash::sha256;
use wattle_formats::keys::PublicKey;
use wattle_words::shown;

use super::full::state_file;
use crate::shared::changes::review;
use crate::shared::client::park::Park;
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::files::folder;
use crate::shared::machines::node_config::NodeConfig;
use crate::shared::terminal::failure::{Exit, Failure};

/// Names the node whose backup an earlier version put at the top of a destination.
const OWNER_FILE: &str = "owner";

pub(super) struct Destination {
    pub(super) directory: PathBuf,
    /// The node on whose machine the backup runs.
    pub(super) node: Option<u64>,
    data_dir: PathBuf,
    /// Names the directory, once that has a backup.
    marker: PathBuf,
}

impl Destination {
    /// A single run writes where it is told, unless a continuous one has chosen a subdirectory.
    pub(super) fn choose(
        out: &Path,
        is_continuous: bool,
        key: &PublicKey,
        park: &Park<'_>,
    ) -> Result<Destination, Failure> {
        let data_dir = park.settings.data_dir()?.to_owned();
        let named = PathBuf::from_iter(std::path::absolute(out)?.components());
        let name = sha256(&[named.as_os_str().as_encoded_bytes()]).to_string();
        let marker = data_dir.join(format!("backup-{}.destination", &name[..16]));
        let node = NodeConfig::read(&data_dir).ok().map(|it| it.node);
        let writer = node.map_or_else(
            || format!("key-{}", &key.to_string()[..8]),
            |id| format!("node-{id}"),
        );
        let own = format!(
            "{BACKUP_PREFIX}{}-{writer}",
            &park.genesis.park().to_string()[..8]
        );
        let is_at_top = || match retrying::read_to_string(out.join(OWNER_FILE)) {
            Ok(owner) => owner == own,
            Err(_) => state_file(out, &data_dir).exists(),
        };
        // A damaged marker names a directory that was never chosen.
        let chosen = folder::read_json::<PathBuf>(&marker).ok().flatten();
        let chosen = chosen.filter(|chosen| chosen.starts_with(&named) && chosen.exists());
        let directory = match chosen {
            Some(chosen) if chosen != named => chosen,
            None if is_continuous && !is_at_top() => out.join(&own),
            _ => out.to_owned(),
        };
        Ok(Destination {
            directory,
            node,
            data_dir,
            marker,
        })
    }

    /// Fails if the backup has vanished, because an empty mount point must not get a new one.
    pub(super) fn check_present(&self) -> Result<(), Failure> {
        let has_existed =
            self.marker.exists() || state_file(&self.directory, &self.data_dir).exists();
        if has_existed && !self.directory.join("checkpoint").exists() {
            return Err(Failure::new(
                Exit::Failure,
                tr!("the backup in {} has vanished", self.directory.display()),
                tr!(
                    "mount its disk or share again. To start a new backup there, run as the \
                     backup's user: wattle --data-dir {0} backup --out {1}",
                    shown::path(&self.data_dir),
                    shown::path(&self.directory)
                ),
            ));
        }
        Ok(())
    }

    pub(super) fn remember(&self) -> Result<(), Failure> {
        folder::write_json(&self.marker, &std::path::absolute(&self.directory)?)
    }

    pub(super) fn is_on_own_disk(&self) -> bool {
        system::disk_of(&self.directory) == system::disk_of(&self.data_dir)
    }
}

/// Lets a data directory start new backups where its earlier ones have vanished.
pub(crate) fn forget_destinations(data_dir: &Path) -> Result<(), Failure> {
    for entry in fs::read_dir(data_dir).into_iter().flatten().flatten() {
        let name = entry.file_name();
        let name = name.to_string_lossy();
        if name.starts_with("backup-")
            && (name.ends_with(".destination") || name.ends_with(".state"))
        {
            folder::remove(&entry.path())?;
        }
    }
    Ok(())
}

/// The backups in a destination's subdirectories. One that cannot be read may be the newest.
pub(crate) fn backups_in(shared: &Path) -> Vec<Backup> {
    let entries = fs::read_dir(shared).into_iter().flatten().flatten();
    let read = |entry: fs::DirEntry| {
        let name = entry.file_name();
        let path = entry.path();
        if name.to_string_lossy().starts_with(BACKUP_PREFIX)
            && path.is_dir()
            && fs::read_dir(&path).is_err()
        {
            let owner = entry.metadata().ok().and_then(|it| system::owner_of(&it));
            review::warn(&tr!(
                "{0} cannot be read and may hold a newer backup; copy it on the file server, or \
                 as its owner with: sudo setpriv --reuid {1} cp -r",
                path.display(),
                owner.unwrap_or_default()
            ));
        }
        Backup::read(&path)
    };
    entries.filter_map(read).collect()
}

/// The backup in a shared directory that has the most entries, among those of the same park as its
/// own. Returns `None` if that is the directory itself.
pub(super) fn newest_in(shared: &Path) -> Option<PathBuf> {
    let own = Backup::read(shared)?;
    let others = backups_in(shared).into_iter();
    let longer = others.filter(|it| it.origin == own.origin && it.entries > own.entries);
    longer.max_by_key(|it| it.entries).map(|it| it.directory)
}

/// The backup that `from` stands for: itself, or else the newest in its subdirectories.
pub(super) fn select(from: &Path, data_dir: &Path) -> Result<PathBuf, Failure> {
    if from.join("checkpoint").exists() {
        return Ok(from.to_owned());
    }
    let mut backups = backups_in(from);
    if let Ok(genesis) = read_genesis(&data_dir.join(GENESIS_FILE)) {
        backups.retain(|it| it.origin == genesis.origin());
    }
    let Some(chosen) = Backup::newest(&backups) else {
        return Ok(from.to_owned());
    };
    if backups.iter().any(|it| it.origin != chosen.origin) {
        return Err(Failure::usage(
            tr!("{} holds backups of several parks", from.display()),
            tr!("name one of its subdirectories instead"),
        ));
    }
    inform!(
        "{}",
        tr!("Using the backup in {}.", chosen.directory.display())
    );
    Ok(chosen.directory.clone())
}
