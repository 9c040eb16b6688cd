//! Which directory a continuous backup writes to, and whether it is still there.
//!
//! The first node to use a directory owns it. Any other node or park gets a subdirectory.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::durable;
use wattle_client::export::tail;
use wattle_formats::hash::sha256;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::Note;

use super::full::state_file;
use crate::client::failure::{Exit, Failure};
use crate::client::node_config::NodeConfig;
use crate::client::park::Park;
use crate::client::{folder, verified};

const OWNER_FILE: &str = "owner";

pub(super) struct Destination {
    pub(super) directory: PathBuf,
    /// The node on whose machine the backup runs.
    pub(super) node: Option<u64>,
    owner: Option<String>,
    data_dir: PathBuf,
    /// Names the directory, once that has a backup.
    marker: PathBuf,
}

impl Destination {
    /// A single run writes where it is told, unless a continuous one has chosen a subdirectory.
    pub(super) fn choose(
        out: &Path,
        is_continuous: bool,
        park: &Park<'_>,
    ) -> Result<Destination, Failure> {
        let data_dir = park.settings.data_dir()?.to_owned();
        let named = PathBuf::from_iter(std::path::absolute(out)?.components());
        let name = sha256(&[named.as_os_str().as_encoded_bytes()]).to_string();
        let marker = data_dir.join(format!("backup-{}.destination", &name[..16]));
        let node = NodeConfig::read(&data_dir).ok().map(|it| it.node);
        let owner =
            node.map(|id| format!("park-{}-node-{id}", &park.genesis.park().to_string()[..8]));
        let directory = match (folder::read_json::<PathBuf>(&marker)?, &owner) {
            (Some(chosen), _) if chosen == named => out.to_owned(),
            (Some(chosen), _) => chosen,
            (None, Some(owner)) if is_continuous && !is_available(out, owner, park) => {
                out.join(owner)
            }
            (None, _) => out.to_owned(),
        };
        Ok(Destination {
            directory,
            node,
            owner,
            data_dir,
            marker,
        })
    }

    /// Fails if the backup has vanished, because an empty mount point must not get a new one.
    pub(super) fn claim(&self) -> Result<(), Failure> {
        let has_existed =
            self.marker.exists() || state_file(&self.directory, &self.data_dir).exists();
        if has_existed && !self.directory.join("checkpoint").exists() {
            return Err(Failure::new(
                Exit::Failure,
                tr!("the backup in {} has vanished", self.directory.display()),
                tr!(
                    "mount its disk or share again. To start a new backup there, run as the \
                     backup's user: wattle --data-dir {0} backup --out {1}",
                    self.data_dir.display(),
                    self.directory.display()
                ),
            ));
        }
        let (Some(owner), path) = (&self.owner, self.directory.join(OWNER_FILE)) else {
            return Ok(());
        };
        if fs::read_to_string(&path).is_ok_and(|it| it == *owner) {
            return Ok(());
        }
        folder::create(&self.directory)?;
        let claimed = durable::create(&path, owner.as_bytes());
        if claimed.is_err() && path.exists() {
            // Another node was first, so the next round chooses again.
            folder::remove(&self.marker)?;
        }
        claimed.map_err(|error| Failure::file("write", &path, &error))
    }

    pub(super) fn remember(&self) -> Result<(), Failure> {
        folder::write_json(&self.marker, &std::path::absolute(&self.directory)?)
    }

    pub(super) fn is_on_own_disk(&self) -> bool {
        let device = |path: &Path| fs::metadata(path).ok().map(|it| it.dev());
        device(&self.directory) == device(&self.data_dir)
    }
}

/// A backup without an owner is continued, unless it is another park's or a restore may have
/// discarded some of its entries.
fn is_available(out: &Path, owner: &str, park: &Park<'_>) -> bool {
    if let Ok(found) = fs::read_to_string(out.join(OWNER_FILE)) {
        return found == owner;
    }
    let genesis = verified::open(out, [])
        .ok()
        .and_then(|it| wattle_formats::export::genesis(&it).ok());
    let was_restored = park
        .status
        .recovery
        .as_ref()
        .is_some_and(|it| !it.restores.is_empty());
    let is_own = park
        .settings
        .data_dir()
        .is_ok_and(|data| state_file(out, data).exists());
    genesis.is_none_or(|it| it == park.genesis && (is_own || !was_restored))
}

/// The backup in a shared directory that has the most entries, among those of the same park as its
/// own. Returns `None` if that is the directory itself.
pub(in crate::operator::recovery) fn newest_in(shared: &Path) -> Option<PathBuf> {
    let extent = |backup: &Path| {
        let note = fs::read(backup.join("checkpoint")).ok()?;
        let checkpoint = Checkpoint::parse(Note::parse(&note).ok()?.text()).ok()?;
        let tail = tail::joined(|name| Ok(fs::read(backup.join(name)).ok()))
            .ok()?
            .unwrap_or_default();
        let unsealed =
            wattle_formats::export::unsealed::decode(&tail, checkpoint.size()).unwrap_or_default();
        Some((
            checkpoint.origin().to_owned(),
            checkpoint.size() + unsealed.len() as u64,
        ))
    };
    let (origin, size) = extent(shared)?;
    let others = fs::read_dir(shared)
        .ok()?
        .flatten()
        .filter_map(|it| Some((extent(&it.path())?, it.path())));
    others
        .filter(|(other, _)| other.0 == origin && other.1 > size)
        .max()
        .map(|(_, path)| path)
}
