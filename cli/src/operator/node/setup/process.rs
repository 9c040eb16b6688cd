//! Starts and stops the node that `wattle setup` has made.

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use tr::tr;
use wattle_client::api::{Ready, Status};
use wattle_client::local::REPLACED_FILE;
use wattle_client::system;
use wattle_formats::registration::NodeId;
use wattle_words::shown;

use super::units::{self, StartedUnit};
use crate::operator::node::join::service;
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::machines::node_config::CONFIG_FILE;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::messages;

/// The node's messages since its latest start.
const LOG_FILE: &str = "wattled.log";
/// Begins the line in which a node says why it exits.
pub(super) const FATAL_PREFIX: &str = "wattled: ";
/// The file in which a running node states its process.
const READY_FILE: &str = "ready.json";
/// The file that a node locks for as long as it runs.
const LOCK_FILE: &str = "wal.lock";

pub(super) const POLL: Duration = Duration::from_millis(100);
/// How long a node may make no progress while it starts or stops.
const STALL_MAX: Duration = Duration::from_secs(120);
/// How long a node may take to exit once it has released its lock.
const EXIT_MAX: Duration = Duration::from_secs(5);

/// A running node.
pub(super) struct Node {
    settings: Settings,
    log: PathBuf,
    /// What the park is restored from if the node's files are damaged.
    copy: PathBuf,
    /// Its process, if this command started it.
    child: Option<Child>,
    /// Its unit, if this command started that.
    unit: Option<StartedUnit>,
    /// Whether it stops with this command.
    pub(super) is_attached: bool,
}

/// Fails unless `wattled` can be run.
pub(super) fn check_program() -> Result<(), Failure> {
    let output = Command::new(service::program()).arg("--version").output();
    if output.is_ok_and(|it| it.status.success()) {
        return Ok(());
    }
    Err(Failure::new(
        Exit::Failure,
        tr!("a park needs the program wattled, which was not found. Nothing was created"),
        tr!("install the package wattle-node, or in a checkout run: cargo install --path node"),
    ))
}

/// Fails if the node in this directory has learned that a restore has replaced it.
pub(super) fn check_not_replaced(directory: &Path) -> Result<(), Failure> {
    if !directory.join(REPLACED_FILE).exists() {
        return Ok(());
    }
    Err(Failure::new(
        Exit::Failure,
        tr!("the park was restored on another computer, so this one has stopped recording"),
        tr!(
            "use that computer, and enter there what you entered here since the restore. Only if \
             that was a rehearsal, run: wattled reinstate --config {}",
            shown::path(directory.join(CONFIG_FILE))
        ),
    ))
}

impl Node {
    /// Starts the node in the data directory of `settings`, unless it is running.
    pub(super) fn start(
        id: NodeId,
        settings: Settings,
        copy: PathBuf,
        is_attached: bool,
    ) -> Result<Node, Failure> {
        let directory = settings.data_dir()?.to_owned();
        let mut node = Node {
            log: directory.join(LOG_FILE),
            copy,
            child: None,
            unit: None,
            is_attached: false,
            settings,
        };

        if status(&node.settings).is_some() {
            return Ok(node);
        }
        check_not_replaced(&directory)?;

        if service::is_packaged(&directory) {
            node.settings.return_files_to_owner()?;
            let started = service::start(id, &node.settings);
            check_not_replaced(&directory).and(started)?;
        } else if directory.parent().is_some_and(units::serve) {
            node.unit = Some(StartedUnit::start(&node.settings)?);
        } else if !is_running(&directory) {
            node.child = Some(spawn(&directory, &node.log, is_attached)?);
            node.is_attached = is_attached;
        }
        Ok(node)
    }

    /// Whether this command started its process.
    pub(super) fn is_own(&self) -> bool {
        self.child.is_some()
    }

    /// Waits for a status, as long as the ledger keeps growing.
    pub(super) fn wait_until(&mut self, is_done: fn(&Status) -> bool) -> Result<(), Failure> {
        let mut progressed = Instant::now();
        let mut size = None;
        while progressed.elapsed() < STALL_MAX {
            self.check_running()?;
            match status(&self.settings) {
                Some(it) if is_done(&it) => return Ok(()),
                Some(it) if size.replace(it.tree_size) != Some(it.tree_size) => {
                    progressed = Instant::now();
                }
                Some(_) => {}
                None => self.check_unit()?,
            }
            std::thread::sleep(POLL);
        }
        let what = tr!("the node does not become ready");
        Err(Failure::new(Exit::Failure, what, "wattle doctor"))
    }

    /// systemd restarts a failed unit for ever, so only this check ends the wait for it.
    fn check_unit(&self) -> Result<(), Failure> {
        let Some(unit) = &self.unit else {
            return Ok(());
        };
        let checked = unit.check(&self.settings).map_err(|failure| {
            if units::exit_code().is_some_and(needs_repair) {
                failure.with_next(self.repair_remedy())
            } else {
                failure
            }
        });
        check_not_replaced(self.settings.data_dir()?).and(checked)
    }

    /// Fails with the node's last words if it has exited.
    pub(super) fn check_running(&mut self) -> Result<(), Failure> {
        check_not_replaced(self.settings.data_dir()?)?;
        let exit = self.child.as_mut().and_then(|it| it.try_wait().ok()?);
        let Some(exit) = exit else {
            return Ok(());
        };

        self.child = None;
        check_not_replaced(self.settings.data_dir()?)?;
        let log = folder::read_lossy(&self.log).unwrap_or_default();
        let last_words = (log.lines())
            .skip_while(|line| !line.starts_with(FATAL_PREFIX))
            .flat_map(str::split_whitespace);
        let cause = Vec::from_iter(last_words.take(60)).join(" ");
        let next = if exit.code().is_some_and(needs_repair) {
            self.repair_remedy()
        } else {
            tr!(
                "read {}, and repeat this command. If a port is in use, add --api-port or \
                 --p2p-port",
                shown::path(&self.log)
            )
        };
        let what = format!("{} {cause}", tr!("the node has stopped."));
        Err(Failure::new(Exit::Failure, what.trim(), next))
    }

    fn repair_remedy(&self) -> String {
        tr!(
            "if you edited that file, correct it. Otherwise check the disk, and restore the park: \
             wattle setup --restore {}",
            shown::path(&self.copy)
        )
    }
}

/// Whether a node has exited because of its files (docs/reference/exit-codes.md).
fn needs_repair(exit_code: i32) -> bool {
    matches!(exit_code, 3 | 4)
}

impl Drop for Node {
    fn drop(&mut self) {
        let is_ending = self.is_attached && is_alone(&self.settings);
        if is_ending
            && let Some(child) = &mut self.child
            && system::terminate(child.id()).is_ok()
        {
            let _ = child.wait();
        }
    }
}

/// An attached node shares the terminal, so that Ctrl-C and closing the window reach it too.
fn spawn(directory: &Path, log: &Path, is_attached: bool) -> Result<Child, Failure> {
    // The file outlives a crash, after which another process may have that ID.
    folder::remove(&directory.join(READY_FILE))?;

    let program = service::program();
    let mut command = Command::new(&program);
    command
        .args(["run", "--config"])
        .arg(directory.join(CONFIG_FILE));

    let log = File::create(log).map_err(|error| Failure::file("write", log, &error))?;
    command.stdout(Stdio::null()).stderr(log);
    if !is_attached {
        system::detach(command.stdin(Stdio::null()));
    }
    command
        .spawn()
        .map_err(|error| Failure::file("read", &program, &error))
}

/// The node's status. Another park's node may have taken its port.
pub(super) fn status(settings: &Settings) -> Option<Status> {
    let genesis = read_genesis(&settings.data_dir().ok()?.join(GENESIS_FILE)).ok()?;
    service::status(settings).filter(|it| it.park == genesis.park())
}

/// Whether the node answers that it is the park's only one. Any other outlives setup's window,
/// because the others may need it to seal.
pub(super) fn is_alone(settings: &Settings) -> bool {
    let status = messages::suppressed(|| status(settings));
    status.is_some_and(|status| status.voters.len() + status.learners.len() == 1)
}

/// Stops the node, if it is running.
pub(super) fn stop(settings: &Settings) -> Result<(), Failure> {
    let directory = settings.data_dir()?;
    if service::is_packaged(directory) {
        return service::stop(settings);
    }

    let process = || {
        let ready: Option<Ready> = folder::read_json(&directory.join(READY_FILE)).ok()?;
        Some(ready?.pid)
    };
    if !is_running(directory) {
        return Ok(());
    }
    end(&|| is_running(directory), &process)?;

    // Removing its file is the last thing that a node does.
    let released = Instant::now();
    while process().is_some() && released.elapsed() < EXIT_MAX {
        std::thread::sleep(POLL);
    }
    Ok(())
}

/// Whether a node has this directory. One that is stalled or still starting does not answer.
pub(super) fn is_running(directory: &Path) -> bool {
    is_locked(&directory.join(LOCK_FILE))
}

pub(super) fn is_locked(path: &Path) -> bool {
    File::open(path).is_ok_and(|it| matches!(it.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

/// Terminates a process as soon as its ID is known, and waits until it has ended.
pub(super) fn end(
    is_alive: &dyn Fn() -> bool,
    process: &dyn Fn() -> Option<u32>,
) -> Result<(), Failure> {
    let failed = |what, id: Option<u32>| {
        let next = id.map_or_else(|| tr!("try again"), |id| tr!("stop process {}", id));
        Failure::new(Exit::Failure, what, next)
    };

    let began = Instant::now();
    let mut asked = None;
    while is_alive() {
        if began.elapsed() > STALL_MAX {
            return Err(failed(tr!("the park does not stop"), asked));
        }
        if asked.is_none()
            && let Some(id) = process()
        {
            asked = Some(id);
            if let Err(error) = system::terminate(id)
                && is_alive()
            {
                return Err(failed(error.to_string(), asked));
            }
        }
        std::thread::sleep(POLL);
    }
    Ok(())
}
