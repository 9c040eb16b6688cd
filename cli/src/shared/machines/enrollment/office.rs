//! The office's side of joining, which is the same for a new park, a new node and a restore.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::io::IsTerminal;
use std::net::{SocketAddr, TcpListener};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use tr::tr;
use wattle_client::Client;
use wattle_client::api::{NodeAddress, RegisteredNode, Status};
use wattle_client::clock::wall_ms;
use wattle_client::roster::Roster;
use wattle_formats::hex;
use wattle_formats::registration::NodeId;
use wattle_words::text::printable;

use super::server::{Listening, POLL, Server, State};
use super::session::{LIFETIME_MS, Session};
use super::{Answer, Application, Token};
use crate::shared::client::addresses;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::machines::authority::request::certificate_file;
use crate::shared::machines::authority::{Authority, NODE_DAYS, NewCertificate};
use crate::shared::terminal::failure::{Exit, Failure};

const ATTEMPTS_MAX: usize = 3;
/// What every node gets, if the park has it.
const PARK_FILES: [&str; 3] = ["genesis", "network.key", "display-name"];
/// How long nodes usually take to start.
const START_TIME: Duration = Duration::from_secs(15);
/// How long running nodes may take to connect to each other.
const LINK_TIME_MAX: Duration = Duration::from_secs(90);

/// The machines that a command wants.
pub(crate) struct Vacancies {
    /// The file in the data directory that keeps this command's progress.
    pub(crate) file: &'static str,
    pub(crate) listen: SocketAddr,
    pub(crate) nodes: RangeInclusive<u64>,
    pub(crate) registered: Vec<RegisteredNode>,
    /// The size of the ledger.
    pub(crate) entries: u64,
    /// What the machines' command has after its token, with a leading space.
    pub(crate) join_flags: String,
}

/// What the confirmed machines get besides the park's files.
#[derive(Default)]
pub(crate) struct Delivery {
    /// The nodes that stay.
    pub(crate) roster: Roster,
    /// The signed registration or restore plan.
    pub(crate) registration: Option<Vec<u8>>,
    pub(crate) backup: Option<PathBuf>,
    /// Reads the whole ledger of a running park, to compare it with one that a machine sets aside.
    pub(crate) reader: Option<Client>,
}

/// A session whose machines are all confirmed.
pub(crate) struct Office<'a> {
    server: Server,
    /// Frees the port and the session for the next command, when it is dropped.
    _listening: Listening,
    settings: &'a Settings,
    pub(crate) applications: Vec<Application>,
    /// Whether an earlier run may have handed out files.
    pub(crate) was_delivered: bool,
}

impl<'a> Office<'a> {
    /// Prints the tokens, and returns when a confirmed machine has used each.
    pub(crate) fn gather(vacancies: Vacancies, settings: &'a Settings) -> Result<Self, Failure> {
        let flags = vacancies.join_flags.clone();
        let (server, listening) = open(vacancies, settings)?;
        let mut announced = BTreeSet::new();
        let mut mistakes = 0;
        loop {
            let state = server.state();
            let slots = || state.session.slots.iter();
            if slots().all(|it| it.is_confirmed) {
                let applications = slots().filter_map(|it| it.application.clone()).collect();
                let was_delivered = state.session.has_delivered;
                drop(state);
                return Ok(Office {
                    server,
                    _listening: listening,
                    settings,
                    applications,
                    was_delivered,
                });
            }
            let waiting = slots().filter(|it| !it.is_confirmed);
            let waiting = Vec::from_iter(
                waiting.filter_map(|it| Some((it.token.node, it.application.clone()?))),
            );
            if waiting.is_empty() && slots().any(|it| it.has_expired(wall_ms())) {
                let next = tr!("repeat the command, which keeps the confirmed machines");
                return Err(Failure::new(
                    Exit::Failure,
                    tr!("the tokens have expired"),
                    next,
                ));
            }
            drop(state);
            for (node, application) in waiting
                .iter()
                .filter(|(_, it)| announced.insert(it.digest()))
            {
                inform!(
                    "{}",
                    tr!(
                        "Token {0} was used by {1}. Type the fingerprint on its screen:",
                        node,
                        printable(&application.api)
                    )
                );
            }
            match waiting.first() {
                Some((node, _)) => confirm(&server, *node, &flags, &mut mistakes)?,
                None => std::thread::sleep(POLL),
            }
        }
    }

    /// The size of the ledger when the command was first run.
    pub(crate) fn first_entry(&self) -> u64 {
        self.server.state().session.first_entry
    }

    pub(crate) fn addresses(&self) -> Vec<NodeAddress> {
        self.applications.iter().map(Application::address).collect()
    }

    /// Sends the files, and ends the session once every node answers as a member.
    pub(crate) fn admit(
        &self,
        mut delivery: Delivery,
        authority: &Authority,
    ) -> Result<Vec<NewCertificate>, Failure> {
        let data = self.settings.data_dir()?;
        let mut certified = Vec::new();
        self.addresses()
            .iter()
            .for_each(|it| delivery.roster.insert(it));
        addresses::save(&delivery.roster, self.settings)?;
        let mut state = self.server.state();
        state.session.has_delivered = true;
        state.save()?;
        state.backup.clone_from(&delivery.backup);
        state.reader = delivery.reader.take();
        for application in &self.applications {
            if let Some(request) = application.record.request()? {
                certified.push(authority.certify(&request, NODE_DAYS, data)?);
            }
            let id = application.record.node.id;
            let mut files = files_of(id, data)?;
            files.extend(
                delivery
                    .registration
                    .iter()
                    .map(|it| ("registration".to_owned(), hex::encode(it))),
            );
            let peers = delivery
                .roster
                .peers()
                .filter(|(other, _)| *other != id.0)
                .collect();
            let has_backup = delivery.backup.is_some();
            state.answers.insert(
                application.digest(),
                Answer::Admitted {
                    files,
                    peers,
                    has_backup,
                },
            );
        }
        drop(state);
        self.wait(delivery.backup.is_none() && !io::stdin().is_terminal())?;
        folder::remove(&self.server.state().path)?;
        Ok(certified)
    }

    /// Whether every node answers as a member.
    pub(crate) fn are_running(&self) -> bool {
        self.applications.iter().all(|it| self.is_done(it))
    }

    /// A script may start its unpackaged nodes only after this command ends, so it is let go once
    /// those machines have stored their files.
    fn wait(&self, is_script: bool) -> Result<(), Failure> {
        let start = Instant::now();
        let mut reported = String::new();
        loop {
            let missing = self.applications.iter().filter(|it| !self.is_done(it));
            let missing = Vec::from_iter(missing);
            let awaits_start =
                |it: &&Application| self.server.state().awaiting_start.contains(&it.digest());
            let is_left_to_script = is_script && missing.iter().all(awaits_start);
            let missing = Vec::from_iter(
                missing
                    .iter()
                    .map(|it| format!("{} ({})", it.record.node.id, printable(&it.api))),
            );
            if missing.is_empty() {
                return self.await_links();
            }
            let what = tr!(
                "these nodes do not answer as members yet: {}",
                missing.join(", ")
            );
            if is_left_to_script && start.elapsed() > START_TIME {
                inform!(
                    "{}",
                    tr!(
                        "warning: {}. They have their files, so start them now.",
                        what
                    )
                );
                return Ok(());
            }
            let has_changed = self
                .server
                .state()
                .session
                .slots
                .iter()
                .any(|it| !it.is_confirmed);
            if has_changed || start.elapsed() > Duration::from_millis(LIFETIME_MS) {
                let next = tr!("repeat this command, and `wattle node join` on those machines");
                return Err(Failure::new(Exit::Failure, what, next));
            }
            if start.elapsed() > START_TIME && reported != what {
                inform!(
                    "{}",
                    tr!(
                        "Waiting, because {}. Check their screens, and repeat an interrupted \
                         command there with the same token.",
                        what
                    )
                );
                reported = what;
            }
            std::thread::sleep(POLL);
        }
    }

    /// Until the new nodes have heard from each other, they reject the events of later editions.
    fn await_links(&self) -> Result<(), Failure> {
        let unheard = |machine: &Application| {
            let list = addresses::client_of(&machine.api, self.settings)
                .ok()?
                .addresses()
                .ok()?;
            let other = self
                .applications
                .iter()
                .find(|other| list.unheard.contains(&other.record.node.id))?;
            Some(tr!(
                "node {0} cannot reach {1}",
                machine.record.node.id,
                printable(&other.p2p)
            ))
        };
        let start = Instant::now();
        while let Some(what) = self.applications.iter().find_map(unheard) {
            if start.elapsed() > LINK_TIME_MAX {
                return Err(Failure::new(
                    Exit::Failure,
                    what,
                    tr!("check the firewalls, and repeat this command"),
                ));
            }
            std::thread::sleep(POLL);
        }
        Ok(())
    }

    fn is_done(&self, application: &Application) -> bool {
        let is_sent = self.server.state().sent.contains(&application.digest());
        // A running member answers before it has its new certificate.
        if application.has_run && !is_sent && !self.was_delivered {
            return false;
        }
        let status = addresses::client_of(&application.api, self.settings)
            .ok()
            .and_then(|it| it.status().ok());
        status.is_some_and(|it| is_member(&it, application.record.node.id) && it.leader.is_some())
    }
}

/// Whether an interrupted command has handed out files, and must be repeated to finish.
pub(crate) fn is_unfinished(file: &str, settings: &Settings) -> bool {
    let path = settings.data_dir().map(|directory| directory.join(file));
    let saved = path.and_then(|path| folder::read_json::<Session>(&path));
    saved.is_ok_and(|saved| saved.is_some_and(|session| session.has_delivered))
}

/// Whether the answer is that node's, and its ledger lists it.
pub(crate) fn is_member(status: &Status, node: NodeId) -> bool {
    status.node == node
        && status
            .voters
            .iter()
            .chain(&status.learners)
            .any(|id| *id == node)
}

/// Starts or resumes the session.
fn open(vacancies: Vacancies, settings: &Settings) -> Result<(Server, Listening), Failure> {
    let data_dir = settings.data_dir()?;
    let Vacancies {
        file,
        listen,
        nodes,
        registered,
        entries,
        join_flags,
    } = vacancies;
    let next = || tr!("give this computer's own address, such as 10.0.0.9:8079");
    if listen.ip().is_unspecified() {
        return Err(Failure::usage(
            tr!("the machines cannot reach {}", listen),
            next(),
        ));
    }
    let failed = |error: io::Error| {
        Failure::new(
            Exit::Failure,
            tr!("cannot listen on {0}: {1}", listen, error),
            next(),
        )
    };
    folder::create(data_dir)?;
    let path = data_dir.join(file);
    let saved: Option<Session> = folder::read_json(&path)?;
    if saved.as_ref().is_some_and(Session::is_served) {
        return Err(Failure::new(
            Exit::Failure,
            tr!("another command on this computer is still waiting for a machine"),
            tr!("finish that one first, or stop it with Ctrl-C"),
        ));
    }

    let listener = TcpListener::bind(listen).map_err(failed)?;
    let listen = listener.local_addr().map_err(failed)?;
    if saved.is_some() {
        inform!(
            "{}",
            tr!(
                "Continuing where this command stopped. To start over, delete {}",
                path.display()
            )
        );
    }
    let session = saved
        .map_or_else(|| Session::new(listen, entries), Ok)
        .map_err(failed)?;

    let roster = Roster::read(data_dir);
    let members = roster
        .apis()
        .filter(|(node, _)| registered.iter().any(|it| it.id == *node))
        .filter_map(|(node, api)| {
            let client = addresses::client_of(api, settings).ok()?;
            Some((node, (api.to_owned(), client)))
        })
        .collect();
    let mut state = State {
        members,
        session,
        path,
        registered,
        answers: BTreeMap::new(),
        backup: None,
        reader: None,
        sent: BTreeSet::new(),
        awaiting_start: BTreeSet::new(),
    };
    state.session.listen = listen;
    // An interrupted run may have registered its machine, which then keeps its place.
    let mut slots = std::mem::take(&mut state.session.slots);
    slots.retain(|slot| match &slot.application {
        Some(it)
            if state
                .registered
                .iter()
                .any(|node| node.record() == it.record.node.record()) =>
        {
            state.rejection_reason(it).is_none()
        }
        _ => {
            nodes.contains(&slot.token.node) && !slot.has_expired(wall_ms())
                || state.session.has_delivered && slot.is_confirmed
        }
    });
    let free = Vec::from_iter(
        nodes
            .clone()
            .filter(|id| slots.iter().all(|it| it.token.node != *id)),
    );
    let wanted = nodes.count().saturating_sub(slots.len());
    state.session.slots = slots;
    for node in free.into_iter().take(wanted) {
        state.session.issue(node, wall_ms()).map_err(failed)?;
    }
    state.save()?;
    inform!(
        "{}",
        tr!("Within 30 minutes, run one of these commands on each machine:")
    );
    for slot in &mut state.session.slots {
        slot.token.office = listen.to_string();
        print(&slot.token, &join_flags);
    }
    Server::start(listener, state).map_err(failed)
}

fn print(token: &Token, flags: &str) {
    inform!("  sudo wattle --data-dir /var/lib/wattle node join {token}{flags}");
}

/// Reads one fingerprint, which may be that of any machine. It is typed and not shown, so that it
/// has to come from the machine itself. After too many mistakes, the first machine is turned away.
fn confirm(server: &Server, first: u64, flags: &str, mistakes: &mut usize) -> Result<(), Failure> {
    let digits = |text: &str| {
        text.to_lowercase()
            .replace(|sign: char| !sign.is_ascii_hexdigit(), "")
    };
    let mut typed = String::new();
    if io::stdin()
        .read_line(&mut typed)
        .is_ok_and(|length| length == 0)
    {
        return Err(Failure::usage(
            tr!("nobody confirmed the machine"),
            tr!("run the command at a terminal"),
        ));
    }
    let mut state = server.state();
    let is_typed = |it: &Application| digits(&it.fingerprint()) == digits(&typed);
    if let Some(slot) = state
        .session
        .slots
        .iter_mut()
        .find(|it| it.application.as_ref().is_some_and(is_typed))
    {
        (slot.is_confirmed, *mistakes) = (true, 0);
        let text = tr!("The machine with token {} is confirmed.", slot.token.node);
        return state.save().map(|()| inform!("{text}"));
    }
    *mistakes += usize::from(!typed.trim().is_empty());
    inform!(
        "{}",
        tr!("That is not the fingerprint of the machine that connected.")
    );
    if *mistakes == ATTEMPTS_MAX && !state.session.has_delivered {
        *mistakes = 0;
        let token = state.session.issue(first, wall_ms())?;
        state.save()?;
        inform!(
            "{}",
            tr!("That machine was turned away, and its token is void. Use this one:")
        );
        print(&token, flags);
    } else if *mistakes == ATTEMPTS_MAX {
        return Err(Failure::usage(
            tr!("nobody confirmed the machine"),
            tr!("try again"),
        ));
    }
    Ok(())
}

fn files_of(node: NodeId, data: &Path) -> Result<BTreeMap<String, String>, Failure> {
    let names = PARK_FILES
        .map(str::to_owned)
        .into_iter()
        .chain([certificate_file(node)]);
    let names = names.filter(|name| data.join(name).exists());
    names
        .map(|name| Ok((name.clone(), hex::encode(&folder::read(&data.join(name))?))))
        .collect()
}
