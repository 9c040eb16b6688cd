//! Serves each machine on a thread of its own, so that other enrollments and the operator's
//! prompts do not block it.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use tr::tr;
use wattle_client::Client;
use wattle_client::api::RegisteredNode;
use wattle_client::clock::wall_ms;
use wattle_formats::hash::Hash;
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::NodeId;

use super::session::Session;
use super::{Answer, Application, Channel, Report, retired, transfer};
use crate::shared::exports::ledger_copy::LedgerCopy;
use crate::shared::exports::verified;
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

pub(super) const POLL: Duration = Duration::from_millis(200);
/// Further connections are closed at once, and their machines try again.
const CONNECTIONS_MAX: usize = 64;

#[derive(Clone)]
pub(super) struct Server(Arc<Mutex<State>>);

pub(super) struct State {
    pub(super) session: Session,
    pub(super) path: PathBuf,
    /// The nodes that the ledger knows.
    pub(super) registered: Vec<RegisteredNode>,
    /// The members' hosts and ports, each with a client.
    pub(super) members: BTreeMap<NodeId, (String, Client)>,
    /// The files for each confirmed application, by its digest.
    pub(super) answers: BTreeMap<Hash, Answer>,
    pub(super) backup: Option<PathBuf>,
    /// Reads the whole ledger, if the park is running.
    pub(super) reader: Option<Client>,
    /// The applications whose answers were sent.
    pub(super) sent: BTreeSet<Hash>,
    /// The enrollments that are complete, but whose nodes must be started by hand.
    pub(super) awaiting_start: BTreeSet<Hash>,
}

impl State {
    pub(super) fn save(&self) -> Result<(), Failure> {
        folder::write_json(&self.path, &self.session)
    }

    /// The reason to reject an application, if any.
    pub(super) fn rejection_reason(&self, application: &Application) -> Option<Answer> {
        if ![&application.api, &application.p2p]
            .iter()
            .all(|it| wattle_client::is_host_and_port(it))
        {
            return Some(Answer::NotConfirmed);
        }
        let node = &application.record.node;

        match self
            .registered
            .iter()
            .find(|it| it.transport == node.transport)
        {
            Some(known) if known.wanted == Some(NodeStanding::Removed) => Some(Answer::Retired),
            Some(known) => (known.id != node.id).then_some(Answer::RegisteredAs(known.id.0)),
            None => application.has_run.then_some(Answer::Retired),
        }
    }
}

/// Stops accepting machines when it is dropped, so that the port can serve another session.
pub(super) struct Listening {
    address: SocketAddr,
    is_closed: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Drop for Listening {
    fn drop(&mut self) {
        self.is_closed.store(true, Ordering::Release);
        // A connection wakes the thread.
        if TcpStream::connect_timeout(&self.address, POLL).is_ok() {
            let _ = self.thread.take().map(JoinHandle::join);
        }
    }
}

impl Server {
    pub(super) fn start(listener: TcpListener, state: State) -> io::Result<(Server, Listening)> {
        let config = state.session.identity.server()?;
        let address = listener.local_addr()?;
        let server = Server(Arc::new(Mutex::new(state)));
        let shared = server.clone();
        let is_closed = Arc::new(AtomicBool::new(false));
        let must_stop = Arc::clone(&is_closed);
        let thread = std::thread::spawn(move || {
            let sockets = listener.incoming().flatten();
            for socket in sockets.take_while(|_| !must_stop.load(Ordering::Acquire)) {
                let server = shared.clone();
                let config = config.clone();
                if Arc::strong_count(&server.0) < CONNECTIONS_MAX {
                    std::thread::spawn(move || server.serve(Channel::accept(socket, config)?));
                }
            }
        });
        let listening = Listening {
            address,
            is_closed,
            thread: Some(thread),
        };
        Ok((server, listening))
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn serve(&self, mut channel: Channel) -> io::Result<()> {
        let application: Application = channel.receive()?;
        if let Err(refusal) = self.record(&application, channel.peer()?) {
            return channel.send(&refusal);
        }
        let answer = loop {
            if let Some(answer) = self.answer(&application) {
                break answer;
            }
            channel.keep_alive()?;
            std::thread::sleep(POLL);
        };
        channel.send(&answer)?;
        if let Answer::Admitted { .. } = answer {
            let backup = self.state().backup.clone();
            if let Some(backup) = backup {
                transfer::send(&backup, &mut channel).inspect_err(|error| {
                    inform!(
                        "{}",
                        tr!("warning: {}", tr!("the backup was not sent: {}", error))
                    );
                })?;
            }
            self.state().sent.insert(application.digest());
            let receipt = loop {
                match channel.receive()? {
                    Report::Installed(receipt) => break receipt,
                    Report::Retired(roots) => {
                        if let Err(failure) = self.compare(&roots, &mut channel) {
                            failure.print();
                            return Ok(());
                        }
                    }
                }
            };
            if !receipt.has_service {
                self.state().awaiting_start.insert(application.digest());
            }
        }
        Ok(())
    }

    /// The lock is held throughout, because all machines add to one list.
    fn compare(&self, roots: &[(u64, Hash)], channel: &mut Channel) -> Result<(), Failure> {
        let state = self.state();
        let park = match (&state.reader, &state.backup) {
            (Some(client), _) => LedgerCopy::Running(Box::new(client.clone())),
            (None, Some(backup)) => LedgerCopy::Backup(verified::open(backup, [])?),
            (None, None) => return Err(io::Error::from(io::ErrorKind::InvalidData).into()),
        };
        let office = state
            .path
            .parent()
            .expect("the session is in the data directory");
        retired::receive(roots, &park, office, channel)
    }

    fn record(&self, application: &Application, seen: IpAddr) -> Result<(), Answer> {
        // A connection from this computer itself has come through a tunnel, and not a router.
        let is_translated = !seen.is_loopback() && application.source.is_some_and(|it| it != seen);
        let offer = is_translated.then_some(Answer::SeenAt(seen));
        let original = self
            .running_original(application)
            .map(Answer::RunsElsewhere);

        let mut state = self.state();
        let objection = state.rejection_reason(application).or(original).or(offer);
        state.session.apply(application, objection, wall_ms())?;
        // Saving the confirmation reports any failure.
        let _ = state.save();
        Ok(())
    }

    /// The address of the member whose keys the machine has copied, if that member answers.
    fn running_original(&self, application: &Application) -> Option<String> {
        let node = application.record.node.id;
        let (api, client) = self.state().members.get(&node).cloned()?;
        let may_be_copy = application.is_stopped && api != application.api;
        (may_be_copy && client.status().is_ok_and(|it| it.node == node)).then_some(api)
    }

    fn answer(&self, application: &Application) -> Option<Answer> {
        let state = self.state();
        match state.session.slots.iter().find(|it| it.holds(application)) {
            Some(slot) => state
                .answers
                .get(&application.digest())
                .filter(|_| slot.is_confirmed)
                .cloned(),
            None => Some(Answer::NotConfirmed),
        }
    }
}
