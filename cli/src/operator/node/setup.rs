//! `wattle setup`: takes one computer from nothing to the office's page, by the steps
//! that an operator would take. Each step first looks at what an earlier run has left.

mod answers;
pub(crate) mod args;
mod backup;
mod backup_choice;
mod damage;
mod files;
mod keeper;
mod mirror;
mod office;
mod practice;
mod process;
mod recovery_key;
mod restore;
mod rewind;
pub(crate) mod step;
mod sudo;
mod summary;
mod units;
mod versions;
mod watch;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Child;

use serde::de::DeserializeOwned;
use tr::tr;
use wattle_client::api::Status;
use wattle_client::{Client, system};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{NodeId, ParticipantId};
use wattle_words::shown;
use wattle_words::terminal::line;

use super::next_step;
use crate::shared::changes::last_bill;
use crate::shared::changes::review::derived;
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::files::secret;
use crate::shared::files::settings::Settings;
use crate::shared::machines::enrollment::office::is_member;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use crate::shared::terminal::{messages, question};
use answers::{Address, Progress};
use args::SetupArgs;
use process::Node;
use step::{Runner, Step};
use summary::{Lifetime, Summary};

struct Setup<'a> {
    progress: Progress,
    /// The data directory, which has the office's keys.
    office: PathBuf,
    /// The node's directory.
    node: PathBuf,
    /// Where the node listens now. It is the chosen address, unless no key can certify that.
    address: Address,
    /// The process that keeps the backup current, if this command started it.
    keeper: Option<Child>,
    /// The tenants whose phones have lost their access during this command.
    uninvited: BTreeSet<ParticipantId>,
    /// Where the backup was before this command.
    earlier_backup: Option<PathBuf>,
    given: &'a Settings,
    runner: Runner,
    is_verbose: bool,
}

pub(crate) fn run(
    args: &SetupArgs,
    settings: &Settings,
    runner: Runner,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let office = sudo::office_directory(args, settings)?;
    sudo::continue_as_user(args, &office)?;
    let settings = &settings.in_directory(&office);
    let is_verbose = output.is_verbose();
    let setup = |progress: Progress| Setup {
        node: progress.node_directory(&office),
        address: progress.address.clone(),
        earlier_backup: progress.backup.clone(),
        progress,
        office: office.clone(),
        keeper: None,
        uninvited: BTreeSet::new(),
        given: settings,
        runner,
        is_verbose,
    };

    damage::repair(&office, args.restore.as_deref())?;
    let saved = Progress::read(&office)?.map(setup);
    if args.stop || args.keep_backup {
        let mut saved = saved.ok_or_else(|| {
            let what = tr!("wattle setup has made no park in {}", office.display());
            Failure::usage(what, tr!("choose another --data-dir"))
        })?;
        return if args.stop {
            saved.stop(output)
        } else {
            saved.keep_backup(!args.background)
        };
    }

    process::check_program()?;
    let is_packaged = saved
        .as_ref()
        .is_some_and(|saved| saved.progress.is_service);
    if args.service && !is_packaged && !sudo::moves_node(&office) {
        units::check(&office)?;
    }

    let prepared = || {
        match (&args.restore, &saved) {
            (Some(from), _) => restore::run(from, args, saved.as_ref(), settings)?,
            (None, Some(saved)) => saved.check_for_rewind(args)?,
            (None, None) => {}
        }
        Progress::gather(args, settings)
    };
    let is_attended = question::is_possible(settings) && !args.background && !output.is_json();
    let result = prepared().and_then(|it| setup(it).run(args, is_attended, output));
    result.and(sudo::return_files(&office))
}

/// Two commands at once would each take the other's files for those of an interrupted run.
fn lock(office: &Path) -> Result<File, Failure> {
    sudo::create_directory(office)?;
    system::lock_directory(office).map_err(|error| Failure::file("read", office, &error))
}

/// The node that setup runs in this data directory, unless it starts with the computer.
pub(super) fn desktop_node(settings: &Settings) -> Result<Option<NodeId>, Failure> {
    let office = settings.data_dir()?;
    let desktop =
        Progress::read(office)?.filter(|saved| !saved.is_service && !units::serve(office));
    Ok(desktop.map(|saved| saved.node))
}

/// The node that setup runs for this data directory.
pub(super) fn own_node(settings: &Settings) -> Result<Option<NodeId>, Failure> {
    Ok(Progress::read(settings.data_dir()?)?.map(|saved| saved.node))
}

/// That node's URL on this computer, if it is a real park's and other computers can reach it.
pub(super) fn local_url(settings: &Settings) -> Result<Option<String>, Failure> {
    let saved = Progress::read(settings.data_dir()?)?;
    let open = saved.filter(|saved| saved.address.host.is_some() && !saved.park.is_practice());
    Ok(open.and_then(|saved| saved.address.urls().pop()))
}

/// The learners that a restore in this data directory has left behind, with their addresses.
pub(super) fn stranded_nodes(settings: &Settings) -> Result<BTreeMap<NodeId, String>, Failure> {
    let saved = Progress::read(settings.data_dir()?)?;
    Ok(saved.map(|saved| saved.stranded).unwrap_or_default())
}

impl Setup<'_> {
    fn run(
        &mut self,
        args: &SetupArgs,
        is_attended: bool,
        output: &mut Output<'_>,
    ) -> Result<(), Failure> {
        let is_backup_chosen = self.choose_backup(args.backup.as_deref())?;
        self.offer_restore(args)?;
        let has_new_keys = !self.progress.has_defaults || args.forgot_passphrase.is_some();
        let is_restored = self.progress.restored_until_ms.is_some() || args.restore.is_some();
        let needs_keys = is_attended || is_restored || has_new_keys;
        let key_file = args
            .recovery_key
            .as_deref()
            .map(|it| self.recovery_key_file(it));
        let key_file = key_file.transpose()?;

        let lock = lock(&self.office)?;
        let is_new = self.prepare(is_backup_chosen)?;
        if let Some(file) = &args.forgot_passphrase {
            self.replace_keys(&recovery_key::file_at(file))?;
        }
        // A wrong passphrase should stop the command before the node starts.
        if needs_keys {
            unlock_file(self.given, &self.office.join(REGISTRAR_KEY))?;
        }
        let has_joined = is_restored || !is_new && self.has_unfinished_restore();
        let (mut node, undone) = self.start_with_units(args.service, is_new, is_attended)?;
        let is_attended = is_attended && undone.is_none();
        if (args.service || is_backup_chosen) && units::serve(&self.office) {
            self.warn_of_unmounted_backup();
        }
        self.complete(&mut node)?;
        let restore = self.finish_restore()?;
        drop(lock);

        self.offer_recovery_key(key_file)?;
        // Whoever has just typed the province is present, also if the node is left running.
        let is_present = is_attended || is_new && args.province.is_none() && !output.is_json();
        if is_present && !is_restored {
            last_bill::offer(&self.settings());
            self.return_files()?;
        }
        // A node that has just started would be reported as out of date.
        let client = messages::suppressed(|| self.office_client(needs_keys))?;
        let mut summary = messages::suppressed(|| self.summary(&node, client.as_ref()))?;
        summary.restore = restore;
        if let Some(client) = &client {
            summary.invitation = messages::suppressed(|| self.invitation(client))?;
            summary.tenant_invitations = messages::suppressed(|| self.invite_tenants(client))?;
        }
        summary.backup = self.back_up();
        if summary
            .backup
            .as_ref()
            .is_some_and(|backup| !backup.is_current)
        {
            self.return_to_backup()?;
        }
        output.print(&summary, |writer| summary.write(writer))?;
        // Until its ID is printed, a repeated command continues the restore.
        if self.progress.restored_until_ms.take().is_some() {
            self.save()?;
        }
        if has_joined {
            office::report(next_step::print(&self.settings()));
        }
        let Some(client) = client.filter(|_| is_attended) else {
            if summary.invitation.is_some() {
                inform!("{}", office::confirmation_hint());
            }
            self.warn_of_hold();
            return undone.map_or(Ok(()), Err);
        };

        self.watch()?;
        // Without a browser, the user copies the printed link.
        let _ = system::open_browser(&summary.link());
        if summary.invitation.is_some() {
            self.confirm_browser()?;
        }
        inform!(
            "{}",
            tr!("Keep this window open. It asks here when the page needs a signature.")
        );
        let ended = self.attend(&mut node, &client);
        self.check_mark().and(ended)
    }

    /// Fails if a folder that does not work was to replace the earlier one, which then stays.
    fn return_to_backup(&mut self) -> Result<(), Failure> {
        let earlier = self.earlier_backup.clone();
        let Some(earlier) = earlier.filter(|path| !self.is_backup_at(path)) else {
            return Ok(());
        };
        let what = tr!(
            "the park is running, and its backup stays in {}",
            shown::path(&earlier)
        );
        self.progress.backup = Some(earlier);
        self.save()?;
        Err(Failure::new(
            Exit::Failure,
            what,
            tr!("choose another directory for --backup"),
        ))
    }

    /// Puts the park's files in place. Returns whether its node's certificate is new.
    fn prepare(&mut self, is_backup_chosen: bool) -> Result<bool, Failure> {
        self.move_node_to_service()?;
        self.save()?;
        let is_new = self.found()?;
        if is_backup_chosen {
            self.adopt_backup()?;
        }
        self.stamp().map(|()| is_new)
    }

    /// Starts the park, after installing its units if they are wanted. If those cannot start, it
    /// runs in the background as it did without them, and the second result says why.
    fn start_with_units(
        &mut self,
        wants_service: bool,
        has_new_certificate: bool,
        is_attended: bool,
    ) -> Result<(Node, Option<Failure>), Failure> {
        let mut earlier = None;
        if wants_service && !self.progress.is_service {
            earlier = self.install_units()?;
        }

        inform!("{}", tr!("Starting the park…"));
        let failure = match self.start(has_new_certificate, is_attended) {
            Ok(node) => return Ok((node, None)),
            Err(failure) => failure,
        };
        let Some(earlier) = earlier else {
            return Err(failure);
        };

        inform!(
            "{}",
            tr!("The service has failed, so its installation is undone.")
        );
        if let Err(undoing) = self.undo_units(&earlier) {
            failure.print();
            return Err(undoing);
        }
        let node = self.start(has_new_certificate, false)?;
        Ok((node, Some(failure)))
    }

    /// Brings up the node at its address, together with its backup.
    fn start(&mut self, has_new_certificate: bool, is_attended: bool) -> Result<Node, Failure> {
        let has_moved = self.progress.ready_address() != Some(&self.address);
        if has_moved {
            self.halt()?;
            self.install(has_new_certificate)?;
        }

        // The keeper stops the node after a last round, so the terminal must not stop it first.
        let can_grow = is_attended && self.address.host.is_some() && !self.progress.is_service;
        let has_keeper = self.progress.backup.is_some() || can_grow;
        let settings = self.node_settings();
        let copy = self.restore_source();
        let start = || {
            Node::start(
                self.progress.node,
                settings,
                copy,
                is_attended && !has_keeper,
            )
        };
        let mut node = messages::suppressed(start)?;
        node.is_attached = is_attended && node.is_own();
        if has_keeper {
            self.start_keeper(&node)?;
        }
        // A park of several nodes may lack a leader for as long as the others are off.
        messages::suppressed(|| {
            node.wait_until(|it| it.leader.is_some() || it.voters != [it.node])
        })?;

        if has_moved {
            // A node that has rejoined knows the park only once it has caught up.
            messages::suppressed(|| node.wait_until(|status| is_member(status, status.node)))?;
            self.take(Step::Login(self.address.urls()))?;
            self.progress.is_moving = false;
            let earlier = self.progress.installed.replace(self.address.clone());
            let earlier = earlier.filter(|it| it.host.is_some() && self.address.host.is_some());
            self.progress.needs_invitations |=
                earlier.is_some_and(|it| it.url() != self.address.url());
            self.save()?;
        }
        Ok(node)
    }

    /// Gives a new park its default settings.
    fn complete(&mut self, node: &mut Node) -> Result<(), Failure> {
        // Repeating `registrar start` after an upgrade would record a new edition unasked.
        if self.progress.has_defaults {
            return Ok(());
        }
        node.wait_until(has_caught_up)?;
        self.apply_defaults()?;
        self.progress.has_defaults = true;
        self.save()
    }

    /// `wattle setup --stop`.
    fn stop(&self, output: &mut Output<'_>) -> Result<(), Failure> {
        self.stop_keeper()?;
        self.shut_down()?;
        let stopped = serde_json::json!({ "stopped": true });
        output.print(&stopped, |writer| {
            line(writer, &tr!("The park is stopped."))
        })
    }

    /// Saves a last round of the backup, and stops the node.
    fn shut_down(&self) -> Result<(), Failure> {
        let was_running = process::is_running(&self.node);
        if was_running {
            self.back_up();
        }
        process::stop(&self.node_settings())?;
        if was_running {
            self.stamp()?;
        }
        self.return_files()
    }

    /// Stops the node and its keeper at once.
    fn halt(&self) -> Result<(), Failure> {
        self.stop_keeper()?;
        messages::suppressed(|| process::stop(&self.node_settings()))
    }

    fn save(&self) -> Result<(), Failure> {
        self.progress.save(&self.office)?;
        self.return_files()
    }

    fn return_files(&self) -> Result<(), Failure> {
        sudo::return_files(&self.office)
    }

    fn apply_defaults(&self) -> Result<(), Failure> {
        let settings = self.settings();
        let reading_day = self.progress.park.reading_day;
        self.take(Step::Start { reading_day })?;
        if self.progress.park.is_practice() {
            self.add_samples(Park::open(&settings)?.genesis.body())?;
        }
        Ok(())
    }

    /// A client with the registrar's key. A script starts its park without that key's passphrase.
    fn office_client(&self, may_ask: bool) -> Result<Option<Client>, Failure> {
        let settings = self.settings();
        let park = Park::open(&settings)?;
        let key = if may_ask {
            Some(park.key(REGISTRAR_KEY)?)
        } else {
            park.key_unasked(&self.office.join(REGISTRAR_KEY))?
        };
        Ok(key.map(|it| park.private_client(it)))
    }

    fn summary(&self, node: &Node, client: Option<&Client>) -> Result<Summary, Failure> {
        let billing = client.map(|it| it.billing(None)).transpose()?;
        let is_service = self.progress.is_service || units::serve(&self.office);
        let is_ending = node.is_attached && process::is_alone(&self.node_settings());
        let lifetime = match (is_service, is_ending) {
            (true, _) => Lifetime::Service,
            (_, true) => Lifetime::Command,
            _ if node.is_own() => Lifetime::Background,
            _ => Lifetime::Earlier,
        };
        Ok(Summary {
            name: self.progress.park.name.clone(),
            practice: self.progress.park.is_practice(),
            folder: self.office.clone(),
            node_folder: self.node.clone(),
            lifetime,
            url: self.address.url(),
            invitation: None,
            month: billing.and_then(|it| it.months.into_iter().next()),
            backup: None,
            restore: None,
            tenant_invitations: Vec::new(),
        })
    }

    /// The settings of one of the office's commands.
    fn settings(&self) -> Settings {
        let mut settings = self.given.in_directory(&self.office);
        settings.ca = None;
        settings.proxy = None;
        settings.questions_short_passphrase = true;
        settings.with_urls(&self.address.urls())
    }

    /// The node's keys are not encrypted, because it must start unattended.
    fn node_settings(&self) -> Settings {
        let mut settings = self.settings().in_directory(&self.node);
        settings.passphrase_file = None;
        settings
    }

    fn take(&self, step: Step) -> Result<(), Failure> {
        self.take_with(step, &self.settings()).map(drop)
    }

    /// Takes a step, and returns its JSON. Its messages need `--verbose`.
    fn take_with(&self, step: Step, settings: &Settings) -> Result<Vec<u8>, Failure> {
        let mut printed = Vec::new();
        let work = || {
            let result = (self.runner)(step, settings, &mut Output::new(true, &mut printed));
            derived::after_command(settings);
            result.and(self.return_files())
        };
        if self.is_verbose {
            work()?;
        } else {
            messages::suppressed(work)?;
        }
        Ok(printed)
    }

    fn result_of<T: DeserializeOwned>(&self, step: Step) -> Result<T, Failure> {
        let printed = self.take_with(step, &self.settings())?;
        Ok(serde_json::from_slice(&printed).expect("the command prints this type"))
    }
}

/// Reads an office key. Someone who mistypes its passphrase gets two more tries.
fn unlock_file(settings: &Settings, path: &Path) -> Result<SigningKey, Failure> {
    let read = || secret::read_key(settings, path);
    let is_typed = question::is_possible(settings) && settings.passphrase_file.is_none();
    let retries = if is_typed { 2 } else { 0 };
    for _ in 0..retries {
        match read() {
            Ok(key) => return Ok(key),
            Err(failure) => failure.print(),
        }
    }

    read().inspect_err(|_| {
        let hint = tr!(
            "If the passphrase is forgotten, add --forgot-passphrase with the recovery key's file."
        );
        inform!("{hint}");
    })
}

/// Whether a park that starts in the past has settled its days so far, or waits for the time.
fn has_caught_up(status: &Status) -> bool {
    let is_current = status.next_settlement.settlement_due() > status.park_time_ms;
    is_member(status, status.node) && (is_current || status.time_hold.is_some())
}
