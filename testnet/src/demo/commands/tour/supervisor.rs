//! Starts the demo's worker and shell, and leaves no process or file behind when it ends.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, anyhow};
use rustix::io::Errno;
use rustix::process::{self as unix, Pid, Signal, WaitOptions};
use tokio::signal::unix::{SignalKind, signal};
use tr::tr;

use super::{control, language_code, shell};
use crate::harness::command::{Failure, park_folder, this_program};

const POLL: Duration = Duration::from_millis(50);
/// How long a shell has to end after a hangup.
const HANGUP_MAX: Duration = Duration::from_secs(5);

pub(super) fn run(has_shell: bool) -> Result<(), Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    runtime
        .context("cannot watch for signals")?
        .block_on(supervise(has_shell))
}

async fn supervise(has_shell: bool) -> Result<(), Failure> {
    let listen = |kind| signal(kind).context("cannot watch for signals");
    let mut interrupt = listen(SignalKind::interrupt())?;
    let mut terminate = listen(SignalKind::terminate())?;
    let mut hangup = listen(SignalKind::hangup())?;
    let mut session = Session::start(has_shell)?;
    let signal = tokio::select! {
        ended = session.run(has_shell) => return ended,
        _ = interrupt.recv() => Signal::INT,
        _ = terminate.recv() => Signal::TERM,
        _ = hangup.recv() => Signal::HUP,
    };
    drop(session);
    std::process::exit(128 + signal.as_raw());
}

/// The worker with its nodes, the user's shell, and their directory. Dropping it removes them.
struct Session {
    directory: PathBuf,
    /// Its input closes when this process ends, even by SIGKILL. See [`end_with_supervisor`].
    worker: Child,
    shell: Option<Child>,
}

impl Session {
    fn start(has_shell: bool) -> Result<Session, Failure> {
        let directory = std::path::absolute(park_folder()?)?;
        // The nodes become this process's children when the worker dies, so it can wait for them.
        #[cfg(target_os = "linux")]
        unix::set_child_subreaper(Some(unix::getpid())).context("cannot adopt the nodes")?;
        let worker = Command::new(this_program()?)
            .args(["demo", "--lang", language_code(), "--worker"])
            .arg(&directory)
            .args(has_shell.then_some("--shell"))
            .stdin(Stdio::piped())
            .process_group(0)
            .spawn()
            .context("cannot start the park")?;
        Ok(Session {
            directory,
            worker,
            shell: None,
        })
    }

    /// Returns when the worker or the shell has ended.
    async fn run(&mut self, has_shell: bool) -> Result<(), Failure> {
        loop {
            if let Some(status) = self.worker.try_wait()? {
                return outcome(status);
            }
            if let Some(shell) = &mut self.shell {
                if shell.try_wait()?.is_some() {
                    return Ok(());
                }
            } else if has_shell && control::is_listening(&self.directory) {
                let shell = shell::command(&self.directory)?.spawn();
                self.shell = Some(shell.context("cannot start a shell")?);
            }
            tokio::time::sleep(POLL).await;
        }
    }
}

/// A hangup lets the shell end its jobs and restore the terminal.
fn hang_up(shell: &mut Child) -> io::Result<()> {
    let start = Instant::now();
    while shell.try_wait()?.is_none() {
        let is_late = start.elapsed() > HANGUP_MAX;
        let signal = if is_late { Signal::KILL } else { Signal::HUP };
        unix::kill_process(Pid::from_child(shell), signal)?;
        std::thread::sleep(POLL);
    }
    Ok(())
}

/// Waits until a killed process group has ended.
fn wait_for_group(group: Pid) {
    while let Ok(_) | Err(Errno::INTR) = unix::waitpgid(group, WaitOptions::empty()) {}

    // Outside Linux the nodes are not adopted, and can only be polled.
    let start = Instant::now();
    while unix::test_kill_process_group(group).is_ok() && start.elapsed() < HANGUP_MAX {
        std::thread::sleep(POLL);
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        // These fail only for processes that have ended already.
        let _ = self.shell.as_mut().map(hang_up);
        let group = Pid::from_child(&self.worker);
        let _ = unix::kill_process_group(group, Signal::KILL);
        wait_for_group(group);
        match fs::remove_dir_all(&self.directory) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => eprintln!(
                "{}",
                tr!("cannot remove {0}: {1}", self.directory.display(), error)
            ),
            _ => {}
        }
    }
}

/// A worker that exits with an error has printed it.
fn outcome(status: ExitStatus) -> Result<(), Failure> {
    match status.code() {
        Some(0) => Ok(()),
        Some(_) => Err(Failure::Told),
        None => Err(anyhow!("the park's process ended with {status}").into()),
    }
}

/// Creates the worker's directory, and cleans up if the supervisor is killed before it can.
pub(super) fn end_with_supervisor(directory: &Path) -> anyhow::Result<()> {
    let created = DirBuilder::new()
        .mode(0o700)
        .recursive(true)
        .create(directory);
    created.with_context(|| format!("cannot create {}", directory.display()))?;
    let directory = directory.to_owned();
    std::thread::spawn(move || {
        // Errors are ignored, because the supervisor that would report them is gone.
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        let _ = fs::remove_dir_all(directory);
        let _ = unix::kill_current_process_group(Signal::KILL);
    });
    Ok(())
}
