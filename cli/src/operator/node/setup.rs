//! `wattle setup`: takes one computer from nothing to the office's page, by running the commands
//! that an operator would type. Each step first looks at what an earlier run has left.

mod answers;
pub(crate) mod args;
mod files;
mod mirror;
mod office;
mod practice;
mod process;
mod summary;

use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use tr::tr;
use wattle_client::api::Status;
use wattle_client::{Client, system};
use wattle_words::terminal::line;

use crate::client::enrollment::office::is_member;
use crate::client::failure::{Exit, Failure};
use crate::client::output::Output;
use crate::client::park::{Park, REGISTRAR_KEY};
use crate::client::review::derived;
use crate::client::settings::Settings;
use crate::client::{folder, messages, question, secret};
use crate::operator::node::join::service::{self, SERVICE_DIR};
use answers::Progress;
use args::SetupArgs;
use process::Node;
use summary::{Lifetime, Summary};

/// Runs another `wattle` command.
type Runner<'a> = &'a dyn Fn(&[String], &Settings, &mut Output<'_>) -> Result<(), Failure>;

struct Setup<'a> {
    progress: Progress,
    /// The data directory, which has the office's keys.
    office: PathBuf,
    /// The node's directory.
    node: PathBuf,
    given: &'a Settings,
    runner: Runner<'a>,
    is_verbose: bool,
}

pub(crate) fn run(
    args: &SetupArgs,
    settings: &Settings,
    runner: Runner<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let office = settings.data_dir()?;
    let office = std::path::absolute(office).map_err(|it| Failure::file("read", office, &it))?;
    let progress = if args.stop {
        Progress::read(&office)?.ok_or_else(|| {
            let what = tr!("wattle setup has made no park in {}", office.display());
            Failure::usage(what, tr!("choose another --data-dir"))
        })?
    } else {
        check_programs(args)?;
        Progress::gather(args, settings)?
    };
    let mut setup = Setup {
        node: progress.node_directory(&office),
        progress,
        office,
        given: settings,
        runner,
        is_verbose: output.is_verbose(),
    };

    if args.stop {
        process::stop(&setup.node_settings())?;
        let stopped = serde_json::json!({ "stopped": true });
        return output.print(&stopped, |writer| {
            line(writer, &tr!("The park is stopped."))
        });
    }
    let is_attended = question::is_possible(settings) && !args.background && !output.is_json();
    setup.run(is_attended, output)
}

fn check_programs(args: &SetupArgs) -> Result<(), Failure> {
    process::check_program()?;
    let directory = Path::new(SERVICE_DIR);
    if args.service && !(service::is_packaged(directory) && directory.read_dir().is_ok()) {
        return Err(Failure::new(
            Exit::Failure,
            tr!("the service needs systemd, the package wattle-node, and sudo"),
            tr!("install the package and use sudo, or leave out --service"),
        ));
    }
    Ok(())
}

impl Setup<'_> {
    fn run(&mut self, is_attended: bool, output: &mut Output<'_>) -> Result<(), Failure> {
        let needs_keys = is_attended || !self.progress.has_defaults;
        let mut node = self.start(is_attended)?;

        // A node that has just started would be reported as out of date.
        let client = messages::suppressed(|| self.office_client(needs_keys))?;
        let summary = messages::suppressed(|| self.summary(&node, client.as_ref()))?;
        output.print(&summary, |writer| summary.write(writer))?;
        let Some(client) = client.filter(|_| is_attended) else {
            if summary.invitation.is_some() {
                inform!("{}", office::confirmation_hint());
            }
            return Ok(());
        };

        // Without a browser, the user copies the printed link.
        let _ = system::open_browser(&summary.link());
        if summary.invitation.is_some() {
            self.confirm_browser()?;
        }
        inform!(
            "{}",
            tr!("Keep this window open. It asks here when the page needs a signature.")
        );
        self.attend(&mut node, &client)
    }

    /// Does whatever is still missing for a running park with its default settings.
    fn start(&mut self, is_attended: bool) -> Result<Node, Failure> {
        // Two commands at once would each take the other's files for those of an interrupted run.
        folder::create(&self.office)?;
        let _lock = system::lock_directory(&self.office)
            .map_err(|error| Failure::file("read", &self.office, &error))?;
        self.progress.save(&self.office)?;
        let is_new = self.found()?;

        // A wrong passphrase should stop the command before the node starts.
        if is_attended || !self.progress.has_defaults {
            self.unlock()?;
        }
        inform!("{}", tr!("Starting the park…"));

        let address = self.progress.address.clone();
        let has_moved = self.progress.installed.as_ref() != Some(&address);
        if has_moved {
            messages::suppressed(|| process::stop(&self.node_settings()))?;
            self.install(is_new)?;
        }
        let mut node = messages::suppressed(|| Node::start(self.node_settings(), is_attended))?;
        if has_moved {
            self.quietly("login", &address.urls(), &self.settings())?;
            self.progress.installed = Some(address);
            self.progress.save(&self.office)?;
        }

        // Repeating `registrar start` after an upgrade would record a new edition unasked.
        if !self.progress.has_defaults {
            node.wait_until(has_caught_up)?;
            self.apply_defaults()?;
            self.progress.has_defaults = true;
            self.progress.save(&self.office)?;
        }
        Ok(node)
    }

    /// Reads the registrar's key. Someone who mistypes its passphrase gets two more tries.
    fn unlock(&self) -> Result<(), Failure> {
        let read = || secret::read_key(self.given, &self.office.join(REGISTRAR_KEY)).map(drop);
        let is_typed = question::is_possible(self.given) && self.given.passphrase_file.is_none();
        let retries = if is_typed { 2 } else { 0 };
        for _ in 0..retries {
            let Err(failure) = read() else { return Ok(()) };
            failure.report();
        }
        read()
    }

    fn apply_defaults(&self) -> Result<(), Failure> {
        let settings = self.settings();
        self.quietly("registrar start --yes", &[], &settings)?;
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
        let billing = client.map(|it| it.billing(None)).transpose()?.flatten();
        let lifetime = match (self.progress.is_service, node.is_attached) {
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
            url: self.progress.address.url(),
            invitation: client.map(|_| self.invitation()).transpose()?.flatten(),
            month: billing.and_then(|it| it.months.into_iter().next()),
        })
    }

    /// The settings of one of the office's commands.
    fn settings(&self) -> Settings {
        let mut settings = self.given.in_directory(&self.office);
        settings.ca = None;
        settings.proxy = None;
        settings.with_urls(&self.progress.address.urls())
    }

    /// The node's keys are not encrypted, because it must start unattended.
    fn node_settings(&self) -> Settings {
        let mut settings = self.settings().in_directory(&self.node);
        settings.passphrase_file = None;
        settings
    }

    /// Runs a command with further arguments, and returns its JSON. Its messages need `--verbose`.
    fn quietly(
        &self,
        command: &str,
        arguments: &[String],
        settings: &Settings,
    ) -> Result<Vec<u8>, Failure> {
        let words = command.split(' ').map(str::to_owned);
        let words = Vec::from_iter(words.chain(arguments.iter().cloned()));
        let mut printed = Vec::new();

        let mut work = || {
            let result = (self.runner)(&words, settings, &mut Output::new(true, &mut printed));
            derived::after_command(settings);
            result
        };
        if self.is_verbose {
            work()?;
        } else {
            messages::suppressed(work)?;
        }
        Ok(printed)
    }

    fn json<T: DeserializeOwned>(&self, command: &str, arguments: &[String]) -> Result<T, Failure> {
        let printed = self.quietly(command, arguments, &self.settings())?;
        Ok(serde_json::from_slice(&printed).expect("the command prints this type"))
    }
}

/// Whether a park that starts in the past has settled its days so far, or waits for the time.
fn has_caught_up(status: &Status) -> bool {
    let is_current = status.next_settlement.settlement_due() > status.park_time_ms;
    is_member(status, files::NODE) && (is_current || status.time_hold.is_some())
}
