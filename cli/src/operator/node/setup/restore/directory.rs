//! Brings back the office's files, and builds the new node beside the old one.

use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::{Outbox, local, system};
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::genesis::Genesis;
use wattle_formats::hex;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;
use wattle_words::{display_name, shown};

use super::copies::LedgerCopy;
use super::keys::OfficeKey;
use super::{NETWORK_KEY, Restore, STAGING};
use crate::operator::node::join::directory;
use crate::operator::node::setup::answers::{Address, NODE_FOLDER, ParkAnswers, Progress};
use crate::operator::node::setup::backup::{Folder, POSITION_FILE, Position};
use crate::operator::node::setup::{Setup, files, mirror};
use crate::shared::changes::review::warn;
use crate::shared::client::trust::{self, GENESIS_FILE, read_genesis};
use crate::shared::files::folder::{self, SETUP_FILE};
use crate::shared::files::settings::OUTBOX_FOLDER;
use crate::shared::machines::node_config::CONFIG_FILE;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::messages;

/// The settings of the old `node.toml` that need no other file, and so can be kept.
const KEPT_SETTINGS: [&str; 3] = ["clock", "public_url", "raft"];
/// Those that name files which no backup has.
const LOST_SETTINGS: [&str; 5] = ["event_key", "follow", "public_tls", "webhooks", "witness"];
/// Collects the files of another park, and then gets a number.
const LEAVING: &str = "other-park";

impl Restore<'_> {
    /// Version 0.8.0 had people save only the keys, so the other files may have to be made again.
    pub(super) fn fetch_files(
        &self,
        chosen: &LedgerCopy,
        is_local: bool,
        keys: &[OfficeKey],
    ) -> Result<(), Failure> {
        self.saved.map_or(Ok(()), Setup::halt)?;
        if self.has_other_park {
            self.set_other_park_aside()?;
        }
        // The office's keys and its CA may have been replaced on this computer since the loss.
        let is_renewed = |folder: &Folder| {
            self.local().is_none() && keys.iter().any(|key| key.supersedes(&folder.files))
        };
        match &self.folder {
            Some(folder) if is_local || is_renewed(folder) || self.was_only_tried(folder)? => {
                mirror::fetch(&folder.files, self.office, false)?;
            }
            Some(folder) => folder.fetch(self.office)?,
            None => {}
        }
        keys.iter().try_for_each(|key| key.install(self.office))?;

        let genesis = chosen.genesis();
        messages::suppressed(|| trust::pin(&self.office.join(GENESIS_FILE), genesis.clone()))?;
        let policy = self.office.join("policy");
        if !policy.exists() {
            folder::write_new(&policy, genesis.policy().to_string().as_bytes(), false)?;
        }
        Ok(())
    }

    /// Whether the folder was restored elsewhere, but the office signed nothing there except the
    /// end of that restore. This computer's outbox then has everything, also what a power cut kept
    /// from being sealed.
    fn was_only_tried(&self, folder: &Folder) -> Result<bool, Failure> {
        let [own, saved] = [self.office, &folder.files].map(|place| place.join(OUTBOX_FOLDER));
        let is_marked = self.local().is_some_and(|local| local.is_moved(folder));
        if !is_marked || !own.is_dir() || !saved.is_dir() {
            return Ok(false);
        }
        let elsewhere = Outbox::open(&saved)?.sent_without(&Outbox::open(&own)?)?;
        let is_own_end = |event: &SignedEvent| matches!(event.body().action, Action::Recovery(_));
        Ok(elsewhere.iter().all(is_own_end))
    }

    /// Somebody may have started a new park here before thinking of the backup.
    fn set_other_park_aside(&self) -> Result<(), Failure> {
        if self.saved.is_some_and(|saved| saved.progress.is_service) {
            let what = tr!("the packaged service runs another park");
            let next = tr!("choose another --data-dir");
            return Err(Failure::new(Exit::Failure, what, next));
        }

        let leaving = self.office.join(LEAVING);
        folder::create(&leaving)?;
        let own = [SETUP_FILE, NETWORK_KEY, NODE_FOLDER, POSITION_FILE];
        for name in mirror::names(self.office)? {
            if mirror::is_saved(&name) || own.contains(&name.as_str()) {
                folder::rename(&self.office.join(&name), &leaving.join(&name))?;
            }
        }

        let kept = self.free_name(LEAVING);
        folder::rename(&leaving, &kept)?;
        let text = tr!(
            "The park that this computer had is now in {}.",
            shown::path(&kept)
        );
        inform!("{text}");
        Ok(())
    }

    /// The earlier answers, for a new node on this computer whose ID follows those in `nodes`.
    pub(super) fn progress(
        &self,
        genesis: &Genesis,
        nodes: impl Iterator<Item = NodeId>,
    ) -> Result<Progress, Failure> {
        let earlier = match self.local() {
            Some(_) => Progress::read(self.office)?,
            None => self.saved_progress(),
        };
        let old = earlier.as_ref().map(|earlier| earlier.address.clone());
        let usable = old.as_ref().map(|old| match self.local() {
            Some(_) => old.clone(),
            None => old.inherited(),
        });
        let address = Address::ask(self.args, usable.as_ref(), self.settings)?;
        let mut progress = earlier.unwrap_or_else(|| {
            let park = ParkAnswers::assumed(self.args, &genesis.body().name, self.settings);
            Progress::new(park, address.clone())
        });

        if let Some(folder) = &self.folder {
            progress.backup = Some(folder.path.clone());
        }
        let marked = marked_folder(&progress, genesis).and_then(|folder| folder.position());
        let last = nodes
            .chain(marked.map(|position| position.node))
            .fold(progress.node, Ord::max);

        progress.node = NodeId(last.0 + 1);
        progress.needs_invitations |= old.is_none_or(|old| old.url() != address.url());
        progress.address = address;
        progress.installed = None;
        progress.is_service &= self.local().is_some();
        progress.has_defaults = true;
        progress.restored_until_ms = None;
        Ok(progress)
    }

    /// Makes a node in the staging directory. `admit` returns its registration.
    pub(super) fn build_node(
        &self,
        progress: &Progress,
        peers: Vec<(u64, String)>,
        admit: impl FnOnce(NodeRecord) -> Result<Vec<u8>, Failure>,
    ) -> Result<(), Failure> {
        let staging = self.office.join(STAGING);
        let mut settings = self.settings.in_directory(&staging);
        settings.passphrase_file = None;
        folder::remove(&staging)?;
        let mut node = progress.address.node(progress.node);
        let registration = admit(directory::record(&node, &settings)?.node.record())?;

        let name = self.office.join(display_name::FILE);
        if !name.exists() {
            folder::write_new(&name, format!("{}\n", progress.park.name).as_bytes(), false)?;
        }
        let mut files = files::read_files(self.office, &[NETWORK_KEY, GENESIS_FILE])?;
        files.insert("registration".to_owned(), hex::encode(&registration));
        node.peers = peers;
        directory::install(&files, node, &settings)?;
        self.keep_settings(&staging.join(CONFIG_FILE))?;

        // No other member has the records of the office's node, such as its invitations.
        let local = self.local().map(|local| &local.node);
        for records in self.records.iter().chain(local) {
            local::copy_records(records, &staging)
                .map_err(|error| Failure::file("write", &staging, &error))?;
        }
        Ok(())
    }

    /// Adds what the operator had added to the old node's configuration.
    fn keep_settings(&self, config: &Path) -> Result<(), Failure> {
        let places = [
            self.local().map(|local| &local.node),
            self.folder.as_ref().map(|folder| &folder.files),
        ];
        let read = |path: &Path| folder::read_lossy(path).ok()?.parse::<toml::Table>().ok();
        let old = places
            .into_iter()
            .flatten()
            .find_map(|place| read(&place.join(CONFIG_FILE)));
        let mut old = old.unwrap_or_default();

        let lost = Vec::from_iter(LOST_SETTINGS.into_iter().filter(|it| old.contains_key(*it)));
        if !lost.is_empty() {
            warn(&tr!(
                "add these settings to the new node.toml again: {}",
                lost.join(", ")
            ));
        }

        old.retain(|key, _| KEPT_SETTINGS.contains(&key));
        let Some(mut new) = read(config).filter(|_| !old.is_empty()) else {
            return Ok(());
        };
        new.extend(old);
        folder::replace(config, new.to_string().as_bytes())
    }

    /// Replaces the old node by the staged one.
    pub(super) fn put_in_place(
        &self,
        progress: &Progress,
        genesis: &Genesis,
    ) -> Result<(), Failure> {
        self.mark(progress, genesis)?;
        self.retire_node()?;
        progress.save(self.office)?;

        let staging = self.office.join(STAGING);
        folder::rename(&staging, &self.office.join(NODE_FOLDER))?;
        system::sync_parent(&staging).map_err(|error| Failure::file("write", self.office, &error))
    }

    /// Tells the old computer, if it still sees the folder, that the park has a new node.
    fn mark(&self, progress: &Progress, genesis: &Genesis) -> Result<(), Failure> {
        let position = Position {
            node: progress.node,
            entries: 0,
        };
        position.write(self.office)?;

        let marked = marked_folder(progress, genesis).map(|folder| position.write(&folder.files));
        if let Some(Err(_)) = marked {
            warn(&tr!(
                "the backup directory is read-only, so the old computer cannot learn of this \
                 restore"
            ));
        }
        Ok(())
    }

    /// Keeps an old node's data, which may have entries that the backup lacks.
    fn retire_node(&self) -> Result<(), Failure> {
        let old = self.office.join(NODE_FOLDER);
        if !old.exists() {
            return Ok(());
        }

        let kept = self.free_name("retired-node");
        folder::rename(&old, &kept)?;
        inform!(
            "{}",
            tr!("The old node's data is now in {}.", kept.display())
        );
        Ok(())
    }

    fn free_name(&self, stem: &str) -> PathBuf {
        let mut names = (1..).map(|number| self.office.join(format!("{stem}-{number}")));
        let free = names.find(|name| !name.exists());
        free.expect("a directory has a free name")
    }
}

fn marked_folder(progress: &Progress, genesis: &Genesis) -> Option<Folder> {
    Some(Folder::of(progress.backup.as_ref()?, genesis)).filter(Folder::is_present)
}

/// Whether the office's directory has a park of setup other than this one. Any other directory of
/// another park is left alone.
pub(super) fn has_other_park(
    office: &Path,
    is_of_setup: bool,
    genesis: &Genesis,
) -> Result<bool, Failure> {
    if office.join(LEAVING).exists() {
        return Ok(true);
    }
    if !read_genesis(&office.join(GENESIS_FILE)).is_ok_and(|own| own != *genesis) {
        return Ok(false);
    }
    if is_of_setup {
        return Ok(true);
    }
    let what = tr!("{} belongs to another park", office.display());
    let next = tr!("choose another --data-dir");
    Err(Failure::new(Exit::Verification, what, next))
}
