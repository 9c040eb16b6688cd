//! `wattle setup --restore`: continues a park on this computer, by one rule.
//!
//! It lists every copy of the ledger, and asks every member. A park that still has a leader is
//! rejoined. One that has other voters is never restored here. Otherwise the newest copy becomes
//! the declared restore of the recovery guide.
//!
//! The new node is built beside the old one and takes its place last, so the command can be
//! repeated after any interruption. The usual start then certifies and runs it.

mod copies;
mod directory;
mod keys;
mod members;
mod rejoin;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::local::BACKUP_FOLDER;
use wattle_client::roster::{self, Roster};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::NodeId;
use wattle_reports::checks::membership::list;
use wattle_words::shown;

use super::Step;
use super::answers::{NODE_FOLDER, Progress};
use super::args::SetupArgs;
use super::backup::Folder;
use super::summary::RestoreSummary;
use super::{Setup, lock, office, process, recovery_key};
use crate::operator::node::join::service;
use crate::operator::node::members::OFFICE_PORT;
use crate::shared::changes::review::warn;
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY};
use crate::shared::client::trust::{self, GENESIS_FILE};
use crate::shared::exports::backup::source::Source;
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, secret};
use crate::shared::machines::node_config::CONFIG_FILE;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::{messages, question};
use copies::{Copies, LedgerCopy};
use members::{Known, SilentUrl, Survey};

/// Holds the new node until it is complete.
const STAGING: &str = "restoring";
/// Holds what an attempt has downloaded or repaired. The next attempt starts without it.
const SCRATCH: &str = "restoring-copies";
pub(super) const NETWORK_KEY: &str = "network.key";

struct Restore<'a> {
    args: &'a SetupArgs,
    settings: &'a Settings,
    office: &'a Path,
    scratch: &'a Path,
    /// The folder of setup that the backup is in. A plain backup or an export has none.
    folder: Option<Folder>,
    /// The old node's records, as the newest backup has them.
    records: Option<PathBuf>,
    /// The park that the office's directory already has.
    saved: Option<&'a Setup<'a>>,
    has_other_park: bool,
}

pub(super) fn run(
    from: &Path,
    args: &SetupArgs,
    saved: Option<&Setup<'_>>,
    settings: &Settings,
) -> Result<(), Failure> {
    let office = settings.data_dir()?;
    let _lock = lock(office)?;
    let is_of_setup = saved.is_some();
    let saved = saved.filter(|it| it.progress.installed.is_some() || it.progress.has_defaults);
    if let Some(saved) = saved {
        if saved.has_unfinished_restore() {
            return Ok(());
        }
        if process::is_running(&saved.node) {
            if saved.check_mark().is_ok() {
                let what = tr!("the park is running on this computer");
                let next = tr!("omit --restore, or first run: wattle setup --stop");
                return Err(Failure::usage(what, next));
            }
            saved.halt()?;
        }
    }

    let from = std::path::absolute(from).map_err(|error| Failure::file("read", from, &error))?;
    let scratch = office.join(SCRATCH);
    folder::remove(&scratch).and_then(|()| folder::create(&scratch))?;
    let mut copies = Copies::find(&from, saved.map(|saved| saved.node.as_path()), &scratch)?;
    copies.choose_park(args.copy.as_deref(), settings)?;

    let genesis = copies.newest().genesis();
    messages::suppressed(|| trust::pin(&scratch.join(GENESIS_FILE), genesis.clone()))?;
    let mut folders = from.ancestors().take(2).map(|at| Folder::of(at, genesis));
    let backup = copies.verified.iter().find(|it| it.name != copies::LOCAL);
    let restore = Restore {
        args,
        settings,
        office,
        scratch: &scratch,
        folder: folders.find(Folder::is_present),
        records: backup.map(|backup| backup.place.join(BACKUP_FOLDER)),
        saved,
        has_other_park: directory::has_other_park(office, is_of_setup, genesis)?,
    };
    restore.run(copies)?;
    folder::remove(&scratch)
}

impl Restore<'_> {
    fn run(&self, mut copies: Copies) -> Result<(), Failure> {
        let known = &mut self.known()?;
        let survey = self.search(known, &copies)?;
        if let Some(leader) = survey.leader() {
            return self.rejoin(leader, &survey, copies.newest());
        }

        let mut doubts = Vec::from_iter(self.add_newer_copy(&survey, &mut copies));
        let chosen = copies.choose_history(self.args.copy.as_deref(), self.settings)?;
        doubts.extend(copies.doubts(&chosen));
        doubts.extend(survey.silent_urls.iter().map(SilentUrl::doubt));
        let refuse = |failure: Failure| {
            // The remedies need the office's keys.
            self.fetch_files(&chosen, chosen.name == copies::LOCAL, &[])?;
            Err(failure)
        };
        let uncertified = survey.silent_urls.iter().find_map(SilentUrl::remedy);
        if !survey.other_voters.is_empty() {
            doubts.iter().for_each(|doubt| warn(doubt));
            let failure = other_voters(&survey, &chosen);
            return refuse(uncertified.into_iter().fold(failure, Failure::with_next));
        }

        let mut silent = survey.other_learners.clone();
        silent.retain(|node| !survey.answers(*node) && !survey.is_uncertified(*node));
        if !silent.is_empty() {
            let nodes = list(&silent);
            doubts.push(tr!("these nodes do not answer: {}", nodes));
        }
        match (self.accept_doubts(&doubts), uncertified) {
            (Err(failure), Some(remedy)) => return refuse(failure.with_next(remedy)),
            (accepted, _) => accepted?,
        }
        self.restore(chosen, survey.learner_urls(known))?;

        if !survey.other_learners.is_empty() {
            warn(&tr!(
                "these nodes are no longer members, and must join again with wattle node \
                 register: {}",
                list(&survey.other_learners)
            ));
        }
        Ok(())
    }

    /// Lists the copies and the members. A backup may be older than the park's other machines, so
    /// the user is asked for their addresses until a leader is found.
    fn search(&self, known: &mut Known, copies: &Copies) -> Result<Survey, Failure> {
        let settings = self.probe_settings();
        let mut survey = Survey::take(known, copies.newest(), &settings)?;
        copies.print();

        loop {
            for member in &survey.answering {
                inform!("  {}", member.line());
            }
            if survey.leader().is_some() {
                return Ok(survey);
            }
            let Some(url) = self.ask_for_building(known, &survey) else {
                return Ok(survey);
            };

            known.stated_urls.insert(url.clone());
            survey = Survey::take(known, copies.newest(), &settings)?;
            for silent in survey.silent_urls.iter().filter(|silent| silent.url == url) {
                inform!("  {}", silent.doubt());
            }
        }
    }

    fn ask_for_building(&self, known: &Known, survey: &Survey) -> Option<String> {
        let is_uninformed = known.stated_urls.is_empty() && survey.answering.is_empty();
        if is_uninformed && !question::is_possible(self.settings) {
            warn(&tr!(
                "no other node answers. If a building has one, a restore without its address in \
                 --url may start a second ledger"
            ));
        }

        let prompt = tr!(
            "If another building has a node that is not listed, type its address. Otherwise press \
             Enter:"
        );
        question::until_valid(self.settings, &prompt, members::typed_url).flatten()
    }

    /// The park in the office's directory, if it is the one that is restored.
    fn local(&self) -> Option<&Setup<'_>> {
        self.saved.filter(|_| !self.has_other_park)
    }

    /// Setup's answers in the folder. Without them, they are asked again.
    fn saved_progress(&self) -> Option<Progress> {
        Progress::read(&self.folder.as_ref()?.files).ok()?
    }

    fn known(&self) -> Result<Known, Failure> {
        let mut known = Known::default();
        let saved = self.saved_progress();
        for progress in saved
            .iter()
            .chain(self.local().map(|local| &local.progress))
        {
            known.own_nodes.insert(progress.node);
            known.own_urls.insert(progress.address.url());
            known.stranded.extend(progress.stranded.clone());
        }
        if !self.settings.uses_login() {
            let given = self.settings.urls()?.iter();
            let given = given.map(|url| url.trim_end_matches('/').to_owned());
            known.stated_urls.extend(given);
        }

        if let Some(folder) = &self.folder {
            let marked = folder.position().map(|position| position.node);
            known.own_nodes.extend(marked);
            known.rosters.push(Roster::read(&folder.files));
        }
        if !self.has_other_park {
            known.rosters.push(Roster::read(self.office));
        }
        Ok(known)
    }

    fn office_settings(&self) -> Settings {
        let mut settings = self.settings.clone();
        (settings.ca, settings.proxy) = (None, None);
        settings
    }

    /// The settings for asking the members, which write nothing to the office's own files.
    fn probe_settings(&self) -> Settings {
        self.office_settings().in_directory(self.scratch)
    }

    /// Downloads the ledger of a member that is ahead of every copy. Returns why it could not.
    fn add_newer_copy(&self, survey: &Survey, copies: &mut Copies) -> Option<String> {
        let member = survey.answering.first()?;
        let is_named = self.args.copy == Some(member.name());
        if member.age() <= copies.newest().age() && !is_named {
            return None;
        }

        let place = self.scratch.join(member.name());
        let settings = self.probe_settings();
        let download = || {
            let client = settings.client_of(std::slice::from_ref(&member.url))?;
            let is_active = |key: &PublicKey| client.key(key).is_ok_and(|it| it.revoked.is_none());
            let registrar = self.find_key(REGISTRAR_KEY, &is_active)?;
            member.download(&registrar.file, &place, &settings)?;
            Source::read(&place, &place.with_extension("repaired"))
        };
        let cause = match self.args.forgot_passphrase.is_none().then(download) {
            Some(Ok(source)) => {
                copies.add(member.name(), place, Ok(source));
                return None;
            }
            Some(Err(failure)) => failure.cause(),
            None => tr!("the passphrase is forgotten"),
        };
        Some(tr!(
            "{0} has newer entries, which cannot be downloaded ({1}); on that machine, save them \
             in the backup directory with: wattle backup --out DIR/park-copy",
            member.name(),
            cause
        ))
    }

    fn accept_doubts(&self, doubts: &[String]) -> Result<(), Failure> {
        doubts.iter().for_each(|doubt| warn(doubt));
        let prompt = tr!("Their newer entries would be lost. Restore without them?");
        if doubts.is_empty()
            || self.args.without_missing
            || question::ask_yes_no(self.settings, &prompt) == Some(true)
        {
            return Ok(());
        }
        Err(Failure::usage(
            tr!("nothing was restored, because a copy that may be newer cannot be read"),
            tr!(
                "make it available and repeat this command, or if it is lost, add \
                 --without-missing"
            ),
        ))
    }

    /// A computer that does not answer may only be asleep, so only the user can know.
    fn confirm(&self) -> Result<(), Failure> {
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

    /// Signs the plan that names a new node, and has `wattled` build its data.
    fn restore(
        &self,
        mut chosen: LedgerCopy,
        stranded: BTreeMap<NodeId, String>,
    ) -> Result<(), Failure> {
        chosen.source.announce_end();
        self.confirm()?;

        let ledger = &chosen.source.ledger;
        let registry = &ledger.state().registry;
        let is_active = |key: &PublicKey| {
            registry
                .keys()
                .get(key)
                .is_some_and(|it| it.revoked.is_none())
        };
        let mut keys = Vec::new();
        chosen.source.keys = match &self.args.forgot_passphrase {
            Some(file) => vec![secret::read_key(
                self.settings,
                &recovery_key::file_at(file),
            )?],
            None => {
                for name in [REGISTRAR_KEY, TREASURER_KEY] {
                    keys.push(self.find_key(name, &is_active)?);
                }
                Vec::from_iter(keys.iter().map(|found| found.key.clone()))
            }
        };
        let authorized = registry.authorize(&chosen.source.signed(Vec::new()));
        authorized.map_err(|rejection| {
            Failure::from(rejection).with_next(tr!(
                "use the keys that were active at the time of the backup, or add \
                 --forgot-passphrase with the recovery key's file"
            ))
        })?;

        let nodes = ledger.members().records().map(|record| record.id);
        let mut progress = self.progress(chosen.genesis(), nodes)?;
        progress.stranded.extend(stranded);
        progress.restored_until_ms = Some(ledger.state().clock().time);
        self.fetch_files(&chosen, chosen.name == copies::LOCAL, &keys)?;
        chosen.source.prepare(self.office)?;

        self.build_node(&progress, Vec::new(), |record| {
            Ok(chosen.source.plan(vec![record])?.to_file())
        })?;
        service::restore_from(&chosen.source.backup, &self.office.join(STAGING))?;
        self.put_in_place(&progress, chosen.genesis())
    }
}

/// The other voters may be running out of this computer's reach.
fn other_voters(survey: &Survey, chosen: &LedgerCopy) -> Failure {
    let peer = survey.answering.first();
    let peer = peer.and_then(|member| member.url.strip_prefix("https://")?.parse().ok());
    let own = peer.and_then(roster::source_toward);
    let listen = own.map_or("ADDRESS".to_owned(), |ip| ip.to_string());

    let what = tr!(
        "the park has no leader, and setup starts no second ledger beside these voters: {}",
        list(&survey.other_voters)
    );
    let next = tr!(
        "start those machines, and repeat this command. If half of the voters are lost, first \
         follow docs/guides/operator/backup-and-recovery.md with: wattle recovery plan --from {0} \
         --machines {1} --listen {2}",
        shown::path(&chosen.source.backup),
        survey.answering.len().max(1),
        roster::host_and_port(&listen, OFFICE_PORT)
    );
    Failure::new(Exit::Failure, what, next)
}

impl Setup<'_> {
    /// Whether an interrupted `--restore` has built its node, so that only the start remains.
    pub(super) fn has_unfinished_restore(&self) -> bool {
        let progress = &self.progress;
        let is_built =
            self.office.join(NODE_FOLDER).exists() || self.node.join(CONFIG_FILE).exists();
        is_built && (progress.restored_until_ms.is_some() || progress.installed.is_none())
    }

    /// Resends what the office signed after the backup, and lifts the hold of a restore. If an
    /// event or a bill would be lost, that is left to the user.
    pub(super) fn finish_restore(&self) -> Result<Option<RestoreSummary>, Failure> {
        let Some(until_ms) = self.progress.restored_until_ms else {
            return Ok(None);
        };
        let settings = self.settings();
        let status = || messages::suppressed(|| Ok::<_, Failure>(Park::open(&settings)?.status));

        if status()?.recovery.pending {
            let finish = self.take(Step::FinishRestore);
            let next = tr!("to see the details, run: wattle recovery finish");
            office::report(finish.map_err(|it| it.with_next(next)));
        }

        let recovery = status()?.recovery;
        Ok(recovery.restores.last().map(|restore| RestoreSummary {
            id: restore.id,
            until_ms,
            is_finished: !recovery.pending,
        }))
    }
}
