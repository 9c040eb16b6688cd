//! Child processes of the tests and the testnet, and the files of their parks. Each process is
//! killed on drop, so that a failed run leaves nothing behind.

mod park;

pub use park::{ParkDirectory, free_address};

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use rustix::process::{Pid, Signal, kill_process};
use wattle_client::api::Ready;

const READY_FILE: &str = "ready.json";
const POLL: Duration = Duration::from_millis(10);
/// The most that one check of a condition counts toward its timeout. A longer one means that this
/// process was suspended.
const CHECK_MAX: Duration = Duration::from_secs(10);

/// A running program, and the file that takes its output.
#[derive(Debug)]
pub struct Process {
    child: Child,
    log: PathBuf,
    /// The program itself, which differs from the child once a node under a tracer is ready.
    pid: u32,
}

impl Process {
    /// Starts `command`, and appends its output to `log`.
    ///
    /// # Errors
    /// If the log cannot be opened, or the program cannot be started.
    pub fn spawn(command: &mut Command, log: &Path) -> io::Result<Process> {
        let file = File::options().create(true).append(true).open(log)?;
        command.stdout(file.try_clone()?).stderr(file);
        let child = command.stdin(Stdio::null()).spawn()?;
        Ok(Process {
            pid: child.id(),
            child,
            log: log.to_owned(),
        })
    }

    /// Starts a command that runs the node of the directory `data`.
    ///
    /// # Errors
    /// As for [`Process::spawn`].
    pub fn spawn_node(command: &mut Command, data: &Path, log: &Path) -> io::Result<Process> {
        // A killed node leaves a stale ready file.
        let _ = fs::remove_file(data.join(READY_FILE));
        Process::spawn(command, log)
    }

    /// Waits until the node of the directory `data` listens.
    ///
    /// # Errors
    /// If the process ends, or does not listen in time. The error has the end of its log.
    pub fn wait_until_ready(&mut self, data: &Path, time_max: Duration) -> anyhow::Result<Ready> {
        let waited = wait_for("the node to listen", time_max, || {
            if let Some(status) = self.child.try_wait()? {
                return Ok(Some(Err(status)));
            }
            let file = fs::read(data.join(READY_FILE))?;
            Ok(Some(Ok(serde_json::from_slice::<Ready>(&file)?)))
        });

        match waited.with_context(|| self.log_end())? {
            Ok(ready) => {
                self.pid = ready.pid;
                Ok(ready)
            }
            Err(status) => bail!("exited during startup ({status}): {}", self.log_end()),
        }
    }

    /// Waits until the process exits by itself.
    ///
    /// # Errors
    /// If it does not do so in time.
    pub fn wait(&mut self, time_max: Duration) -> anyhow::Result<ExitStatus> {
        wait_for("the process to end", time_max, || Ok(self.exit_status()?))
    }

    /// How the process ended, or `None` while it runs.
    ///
    /// # Errors
    /// If the system does not tell.
    pub fn exit_status(&mut self) -> io::Result<Option<ExitStatus>> {
        self.child.try_wait()
    }

    /// The program's process ID.
    pub fn pid(&self) -> u32 {
        self.pid
    }

    /// The last lines of its output.
    pub fn log_end(&self) -> String {
        let text = fs::read_to_string(&self.log).unwrap_or_default();
        let lines = Vec::from_iter(text.lines());
        lines[lines.len().saturating_sub(5)..].join("\n")
    }

    /// Sends a signal to the program.
    ///
    /// # Errors
    /// If it no longer exists.
    pub fn signal(&self, signal: Signal) -> io::Result<()> {
        let pid = Pid::from_raw(self.pid.cast_signed()).ok_or(io::ErrorKind::NotFound)?;
        Ok(kill_process(pid, signal)?)
    }

    /// Sends SIGKILL, and waits until the process has ended.
    ///
    /// # Errors
    /// If it cannot be killed.
    pub fn kill(&mut self) -> io::Result<()> {
        // A node would outlive its tracer. Its ID is not reused while the tracer runs.
        if self.pid != self.child.id() && self.exit_status()?.is_none() {
            let _ = self.signal(Signal::KILL);
        }
        self.child.kill()?;
        self.child.wait().map(drop)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // Nothing can be done about a failure here.
        let _ = self.kill();
    }
}

/// Polls `condition` until it returns a value. Errors are retried until the timeout.
///
/// # Errors
/// On timeout, with the condition's last error if there is one.
pub fn wait_for<T>(
    what: &str,
    time_max: Duration,
    mut condition: impl FnMut() -> anyhow::Result<Option<T>>,
) -> anyhow::Result<T> {
    let mut waited = Duration::ZERO;
    let mut checked = Instant::now();
    loop {
        let seen = condition();
        waited += checked.elapsed().min(CHECK_MAX);
        checked = Instant::now();
        match seen {
            Ok(Some(value)) => return Ok(value),
            Ok(None) if waited > time_max => {
                bail!(
                    "timed out after {} s waiting for {what}",
                    time_max.as_secs()
                )
            }
            Err(error) if waited > time_max => {
                return Err(error.context(format!("timed out waiting for {what}")));
            }
            Ok(None) | Err(_) => std::thread::sleep(POLL),
        }
    }
}
