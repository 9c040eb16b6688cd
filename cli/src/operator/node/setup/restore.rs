//! `wattle setup --restore`: the declared restore of the recovery guide, on this one computer.
//!
//! The new node is built beside the old one and takes its place last, so the command can be
//! repeated after any interruption. The usual start then certifies and runs it.

use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::export::Backup;
use wattle_client::{local, system};
use wattle_formats::hex;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::NodeId;
use wattle_words::{display_name, shown};

use super::answers::{Address, NODE_FOLDER, ParkAnswers, Progress};
use super::args::SetupArgs;
use super::backup::{Folder, Position};
use super::rewind::HISTORY;
use super::summary::RestoreSummary;
use super::{Setup, files, lock, office, process, recovery_key, unlock};
use crate::operator::node::join::{directory, service};
use crate::shared::changes::review::warn;
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY};
use crate::shared::client::restore::rejected;
use crate::shared::client::trust::GENESIS_FILE;
use crate::shared::exports::backup::backups_in;
use crate::shared::exports::backup::source::Source;
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, secret};
use crate::shared::machines::node_config::CONFIG_FILE;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::{messages, question};

/// Holds the new node until it is complete.
const STAGING: &str = "restoring";
/// The settings of the old `node.toml` that need no other file, and so can be kept.
const KEPT_SETTINGS: [&str; 4] = ["clock", "hide_names", "public_url", "raft"];
/// Those that name files which no backup has.
const LOST_SETTINGS: [&str; 5] = ["event_key", "follow", "public_tls", "webhooks", "witness"];

struct Restore<'a> {
    args: &'a SetupArgs,
    settings: &'a Settings,
    office: &'a Path,
    source: Source,
    /// The folder of setup that the backup is in. A plain backup or an export has none.
    folder: Option<Folder>,
    /// The park that the office's directory already has.
    local: Option<&'a Setup<'a>>,
}

pub(super) fn run(
    from: &Path,
    args: &SetupArgs,
    saved: Option<&Setup<'_>>,
    settings: &Settings,
) -> Result<(), Failure> {
    let office = settings.data_dir()?;
    let _lock = lock(office)?;
    let local = saved.filter(|it| it.progress.installed.is_some() || it.progress.has_defaults);
    if let Some(local) = local {
        let is_built = office.join(NODE_FOLDER).exists() || local.node.join(CONFIG_FILE).exists();
        if local.progress.restored_until_ms.is_some() && is_built {
            return Ok(());
        }
        if process::is_running(&local.node) && local.check_mark().is_ok() {
            let what = tr!("the park is running on this computer");
            let next = tr!("omit --restore, or first run: wattle setup --stop");
            return Err(Failure::usage(what, next));
        }
    }

    let from = std::path::absolute(from).map_err(|error| Failure::file("read", from, &error))?;
    let source = Source::verify(&newest_at(&from), None, Vec::new(), settings)?;
    let places = source.backup.ancestors().take(2);
    let folder = places
        .map(|it| Folder::of(it, source.ledger.genesis()))
        .find(Folder::is_present);
    let restore = Restore {
        args,
        settings,
        office,
        source,
        folder,
        local,
    };
    restore.run()
}

/// A directory that got single backups before setup used it has one at its top too.
fn newest_at(from: &Path) -> PathBuf {
    let Some(top) = Backup::read(from) else {
        return from.to_owned();
    };
    let mut all = backups_in(from);
    all.retain(|it| it.origin == top.origin);
    all.push(top);
    Backup::newest(&all)
        .map_or(from, |it| &it.directory)
        .to_owned()
}

impl Restore<'_> {
    fn run(mut self) -> Result<(), Failure> {
        if self.source.ledger.members().membership().voters.len() > 1 {
            return Err(self.leave_to_guide()?);
        }
        self.check_newest()?;
        let earlier = self.earlier_progress()?;
        self.confirm(earlier.as_ref())?;

        self.local.map_or(Ok(()), Setup::halt)?;
        self.fetch_files()?;
        self.source.keys = self.signers()?;
        let progress = self.progress(earlier)?;
        let staging = self.office.join(STAGING);
        self.build_node(&progress, &staging)?;

        self.mark(&progress)?;
        self.retire_node()?;
        progress.save(self.office)?;
        folder::rename(&staging, &self.office.join(NODE_FOLDER))?;
        system::sync_parent(&staging).map_err(|error| Failure::file("write", self.office, &error))
    }

    /// Other voters may have survived with newer entries, so one computer cannot decide.
    fn leave_to_guide(&self) -> Result<Failure, Failure> {
        let guide = tr!("follow docs/guides/operator/backup-and-recovery.md");
        let mut what = tr!("this park has several voters, so setup does not restore its ledger");
        if let Some(folder) = &self.folder {
            folder.fetch(self.office)?;
            let files = tr!(
                "the office's files are back in {}",
                shown::path(self.office)
            );
            what = tr!("{0}; {1}", what, files);
        }
        Ok(Failure::new(Exit::Failure, what, guide))
    }

    /// The backup's disk may have been unplugged for weeks while the park here went on.
    fn check_newest(&self) -> Result<(), Failure> {
        let Some(local) = self.local else {
            return Ok(());
        };
        let history =
            Backup::read(&local.node.join(HISTORY)).filter(|_| local.check_mark().is_ok());
        let Some(history) = history.filter(|it| it.entries > self.source.ledger.size()) else {
            return Ok(());
        };
        let what = tr!(
            "the backup in {} has more entries",
            history.directory.display()
        );
        Err(Failure::usage(
            what,
            tr!("restore that one, or move it away"),
        ))
    }

    /// Setup's answers, from this computer if it has them, and otherwise from the folder.
    fn earlier_progress(&self) -> Result<Option<Progress>, Failure> {
        match (self.local, &self.folder) {
            (Some(_), _) => Progress::read(self.office),
            (None, Some(folder)) => Progress::read(&folder.files),
            (None, None) => Ok(None),
        }
    }

    /// A computer that does not answer may only be asleep, so only the user can know.
    fn confirm(&self, earlier: Option<&Progress>) -> Result<(), Failure> {
        let address = earlier.map(|it| &it.address);
        let answers = |url: &String| {
            let client = self.settings.connect(std::slice::from_ref(url));
            let genesis = client.ok().and_then(|it| it.discover().ok());
            genesis.as_ref() == Some(self.source.ledger.genesis())
        };
        if let Some(url) = address.map(Address::url).filter(answers) {
            warn(&tr!("the park still answers at {}", url));
        }

        let prompt =
            tr!("Is the park's old computer gone, so that it will never run the park again?");
        if self.args.yes || question::ask_yes_no(self.settings, &prompt) == Some(true) {
            return Ok(());
        }
        Err(Failure::usage(
            tr!("nothing was restored, because two computers must not run one park"),
            tr!("make sure that the old computer is gone, and add --yes to --restore"),
        ))
    }

    /// Version 0.8.0 had people save only the keys, so the other files may have to be made again.
    fn fetch_files(&self) -> Result<(), Failure> {
        if let Some(folder) = &self.folder {
            folder.fetch(self.office)?;
        }
        messages::suppressed(|| self.source.prepare(self.office))?;

        let policy = self.office.join("policy");
        if !policy.exists() {
            let text = self.source.ledger.genesis().policy().to_string();
            folder::write_new(&policy, text.as_bytes(), false)?;
        }
        Ok(())
    }

    fn signers(&self) -> Result<Vec<SigningKey>, Failure> {
        if let Some(file) = &self.args.forgot_passphrase {
            let file = recovery_key::file_at(file);
            return Ok(vec![secret::read_key(self.settings, &file)?]);
        }

        let paths = [REGISTRAR_KEY, TREASURER_KEY].map(|it| self.office.join(it));
        if let Some(missing) = paths.iter().find(|it| !it.exists()) {
            let next = tr!(
                "copy the saved *.pem files into {}, or add --forgot-passphrase with the recovery \
                 key's file",
                shown::path(self.office)
            );
            return Err(Failure::usage(
                tr!("{} does not exist", missing.display()),
                next,
            ));
        }
        unlock(self.settings)?;
        paths
            .iter()
            .map(|it| secret::read_key(self.settings, it))
            .collect()
    }

    /// The earlier answers, for a new node on this computer.
    fn progress(&self, earlier: Option<Progress>) -> Result<Progress, Failure> {
        let old = earlier.as_ref().map(|it| it.address.clone());
        let usable = old.as_ref().map(|it| {
            if self.local.is_some() {
                it.clone()
            } else {
                it.inherited()
            }
        });
        let address = Address::ask(self.args, usable.as_ref(), self.settings)?;
        let mut progress = earlier.unwrap_or_else(|| {
            let name = &self.source.ledger.genesis().body().name;
            let park = ParkAnswers::assumed(self.args, name, self.settings);
            Progress::new(park, address.clone())
        });

        if let Some(folder) = &self.folder {
            progress.backup = Some(folder.path.clone());
        }
        let nodes = self.source.ledger.members().records().map(|it| it.id);
        let marked = self.marked_folder(&progress).and_then(|it| it.position());
        let last = nodes
            .chain(marked.map(|it| it.node))
            .fold(progress.node, Ord::max);

        progress.node = NodeId(last.0 + 1);
        progress.needs_invitations |= old.is_none_or(|it| it.url() != address.url());
        progress.address = address;
        progress.installed = None;
        progress.is_service &= self.local.is_some();
        progress.has_defaults = true;
        progress.restored_until_ms = Some(self.source.ledger.state().clock().time);
        Ok(progress)
    }

    /// Makes a node, signs the plan that names it, and has `wattled` build its data.
    fn build_node(&self, progress: &Progress, staging: &Path) -> Result<(), Failure> {
        let mut settings = self.settings.in_directory(staging);
        settings.passphrase_file = None;
        folder::remove(staging)?;
        let node = || progress.address.node(progress.node);
        let record = directory::record(&node(), &settings)?;

        let plan = self.source.plan(vec![record.node.record()])?;
        let authorized = self.source.ledger.state().registry.authorize(&plan);
        authorized.map_err(|rejection| {
            rejected(rejection).with_next(tr!(
                "use the keys that were active at the time of the backup, or add \
                 --forgot-passphrase with the recovery key's file"
            ))
        })?;

        let name = self.office.join(display_name::FILE);
        if !name.exists() {
            folder::write_new(&name, format!("{}\n", progress.park.name).as_bytes(), false)?;
        }
        let mut files = files::read_files(self.office, &["network.key", GENESIS_FILE])?;
        files.insert("registration".to_owned(), hex::encode(&plan.to_file()));
        directory::install(&files, node(), &settings)?;
        self.keep_settings(&staging.join(CONFIG_FILE))?;

        if let Some(local) = self.local {
            local::copy_records(&local.node, staging)
                .map_err(|error| Failure::file("write", staging, &error))?;
        }
        service::restore_from(&self.source.backup, staging)
    }

    /// Adds what the operator had added to the old node's configuration.
    fn keep_settings(&self, config: &Path) -> Result<(), Failure> {
        let places = [
            self.local.map(|it| &it.node),
            self.folder.as_ref().map(|it| &it.files),
        ];
        let read = |path: &Path| folder::read_text(path).ok()?.parse::<toml::Table>().ok();
        let old = places
            .into_iter()
            .flatten()
            .find_map(|it| read(&it.join(CONFIG_FILE)));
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

    fn marked_folder(&self, progress: &Progress) -> Option<Folder> {
        let folder = Folder::of(progress.backup.as_ref()?, self.source.ledger.genesis());
        Some(folder).filter(Folder::is_present)
    }

    /// Tells the old computer, if it still sees the folder, that the park has a new node.
    fn mark(&self, progress: &Progress) -> Result<(), Failure> {
        let position = Position {
            node: progress.node,
            entries: 0,
        };
        position.write(self.office)?;

        let marked = self
            .marked_folder(progress)
            .map(|it| position.write(&it.files));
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

        let mut names = (1..).map(|number| self.office.join(format!("retired-node-{number}")));
        let kept: PathBuf = names
            .find(|it| !it.exists())
            .expect("a directory has a free name");
        folder::rename(&old, &kept)?;
        inform!(
            "{}",
            tr!("The old node's data is now in {}.", kept.display())
        );
        Ok(())
    }
}

impl Setup<'_> {
    /// Resends what the office signed after the backup, and lifts the hold of a restore. If an
    /// event or a bill would be lost, that is left to the user.
    pub(super) fn finish_restore(&mut self) -> Result<Option<RestoreSummary>, Failure> {
        let Some(until_ms) = self.progress.restored_until_ms else {
            return Ok(None);
        };
        let settings = self.settings();
        let status = || messages::suppressed(|| Ok::<_, Failure>(Park::open(&settings)?.status));

        if status()?.recovery.is_some_and(|it| it.pending) {
            let finish = self.quietly("recovery finish --with-browsers", &[], &settings);
            let next = tr!("to see the details, run: wattle recovery finish");
            office::report(finish.map(drop).map_err(|it| it.with_next(next)));
        }
        self.progress.restored_until_ms = None;
        self.save()?;

        let recovery = status()?.recovery;
        Ok(recovery.and_then(|it| {
            Some(RestoreSummary {
                id: it.restores.last()?.id,
                until_ms,
                is_finished: !it.pending,
            })
        }))
    }
}
