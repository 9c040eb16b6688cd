//! Recognizes a damaged file of the office, and finds its good copy.

use std::fs;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::api::BackupReport;
use wattle_client::checked;
use wattle_formats::event::SignedEvent;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::Hash;
use wattle_formats::log::Policy;
use wattle_formats::saved_text;
use wattle_words::{display_name, shown};

use super::answers::{NODE_FOLDER, Progress};
use super::backup::Folder;
use super::restore::NETWORK_KEY;
use super::{mirror, versions};
use crate::operator::node::join::service::SERVICE_DIR;
use crate::shared::changes::review::warn;
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::files::folder::{self, SETUP_FILE};
use crate::shared::machines::node_config::CONFIG_FILE;
use crate::shared::terminal::failure::{Exit, Failure};

/// Holds the damaged files that were replaced.
const DAMAGED: &str = "damaged";
const EDITED: [&str; 2] = ["accounting.toml", CONFIG_FILE];

pub(super) struct DamagedFile {
    pub(super) path: PathBuf,
    pub(super) good_copy: PathBuf,
}

impl DamagedFile {
    pub(super) fn failure(&self) -> Failure {
        Failure::new(
            Exit::Failure,
            tr!("{} is damaged", self.path.display()),
            tr!(
                "check the disk, and copy the backup's good file back: cp {0} {1}",
                shown::path(&self.good_copy),
                shown::path(&self.path)
            ),
        )
    }
}

/// Whether a file parses and verifies, as far as its name says how.
pub(super) fn is_sound(path: &Path, bytes: &[u8]) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let text = std::str::from_utf8(bytes);
    match name
        .rsplit_once('.')
        .map_or(&*name, |(_, extension)| extension)
    {
        _ if versions::is_pem(&name) => text.is_ok_and(|text| text.contains("-----END")),
        _ if name.starts_with("policy") => Policy::from_file(bytes).is_ok(),
        GENESIS_FILE => Genesis::parse(bytes).is_ok(),
        _ if name == NETWORK_KEY => text.is_ok_and(|text| text.trim().parse::<Hash>().is_ok()),
        display_name::FILE => {
            display_name::parse(&saved_text::lossy(bytes)).is_some() && is_text(bytes)
        }
        "json" => checked::from_json::<serde_json::Value>(bytes).is_ok(),
        "toml" => {
            let table = saved_text::lossy(bytes).parse::<toml::Table>();
            let is_whole =
                |table: toml::Table| !table.to_string().contains(char::REPLACEMENT_CHARACTER);
            !bytes.is_empty() && table.is_ok_and(is_whole)
        }
        "event" => {
            // It is in `outbox` or below it.
            let park = genesis_in(path.ancestors().skip(2).take(2)).map(|genesis| genesis.park());
            let is_signed =
                |event: SignedEvent| park.is_none_or(|park| event.verify(&park).is_ok());
            SignedEvent::parse(bytes).is_ok_and(is_signed)
        }
        _ => true,
    }
}

/// Whether a person may have written these bytes.
fn is_text(bytes: &[u8]) -> bool {
    !bytes.is_empty() && saved_text::decode(bytes).is_ok()
}

/// The first intact genesis in these directories.
pub(super) fn genesis_in(places: impl IntoIterator<Item = impl AsRef<Path>>) -> Option<Genesis> {
    let mut places = places.into_iter();
    places.find_map(|place| read_genesis(&place.as_ref().join(GENESIS_FILE)).ok())
}

/// The places of the node, when setup's answers cannot say which it is.
fn node_directories(office: &Path) -> [PathBuf; 2] {
    [office.join(NODE_FOLDER), SERVICE_DIR.into()]
}

fn genesis_of(office: &Path) -> Option<Genesis> {
    genesis_in([office]).or_else(|| genesis_in(node_directories(office)))
}

/// The backup that the node last reported, for when setup's answers cannot name it.
fn reported_backup(office: &Path) -> Option<PathBuf> {
    node_directories(office).into_iter().find_map(|node| {
        let report: BackupReport =
            folder::read_json(&node.join("backup-reports/service")).ok()??;
        Some(Path::new(&report.destination).parent()?.to_owned())
    })
}

/// Replaces each damaged file of the office, and each that its node shares, by a good copy.
/// `restored` is the backup that is about to be restored, which needs none of them.
pub(super) fn repair(office: &Path, restored: Option<&Path>) -> Result<(), Failure> {
    let chosen = Progress::read(office).ok().flatten();
    let backup = restored.map(Path::to_owned).or_else(|| match chosen {
        Some(progress) => progress.backup,
        None => reported_backup(office),
    });
    let files = backup
        .zip(genesis_of(office))
        .and_then(|(backup, genesis)| {
            let places = backup.ancestors().take(2);
            let mut folders = places.map(|path| Folder::of(path, &genesis));
            Some(folders.find(Folder::is_present)?.files)
        });

    let node = office.join(NODE_FOLDER);
    for (directory, other) in [(office, &*node), (&*node, office)] {
        let own = [SETUP_FILE, CONFIG_FILE, NETWORK_KEY];
        let names = mirror::names(directory)?.into_iter();
        let names = names.filter(|name| mirror::is_saved(name) || own.contains(&name.as_str()));
        for name in names {
            let path = directory.join(&name);
            let Ok(bytes) = fs::read(&path) else {
                continue;
            };
            let original = files
                .as_ref()
                .and_then(|files| versions::original(files, &name, &bytes));
            // A file that people edit may only have a mistake, which its reader reports.
            let is_edited = EDITED.contains(&name.as_str()) && is_text(&bytes);
            if is_edited || is_sound(&path, &bytes) && original.is_none() {
                continue;
            }

            let saved = files.as_ref().map(|files| files.join(&name));
            let copies = [original, saved, Some(other.join(&name))].into_iter();
            let mut copies = copies.filter_map(|copy| fs::read(copy?).ok());
            let good = copies.find(|copy| is_sound(&path, copy));
            if good.is_some() || restored.is_some() {
                mirror::set_aside(&path, DAMAGED)?;
            }
            if let Some(good) = good {
                folder::replace(&path, &good)?;
                warn(&tr!(
                    "{} was damaged, and a good copy has replaced it; check the disk",
                    path.display()
                ));
            }
        }
    }
    Ok(())
}
