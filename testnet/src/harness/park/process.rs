//! One node as a process of its own.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use rustix::process::Signal;
use wattle_client::Client;
use wattle_client::api::Status;
use wattle_formats::registration::NodeId;
use wattle_node::config::RawConfig;
use wattle_node::process::Process;

use crate::harness::drive::STEP_TIMEOUT;

/// Linux reports CPU time in hundredths of a second on all supported architectures.
const TICK_MS: u64 = 10;
/// The timeout for a graceful stop.
const STOP_MAX: Duration = Duration::from_secs(20);

/// A node's process, which is killed on drop unless it is left running.
#[derive(Debug)]
pub struct NodeProcess {
    id: NodeId,
    program: PathBuf,
    data: PathBuf,
    config: PathBuf,
    url: String,
    /// The network namespace that it runs in, if not in this program's.
    space: Option<PathBuf>,
    /// Locked, because faults are injected while the drivers use the park.
    child: Mutex<Option<Process>>,
}

impl NodeProcess {
    /// The process ID, while it runs.
    pub(crate) fn pid(&self) -> Option<u32> {
        self.child().as_ref().map(Process::pid)
    }

    /// Writes `config` to `path`, without starting the node.
    pub(crate) fn create(
        program: &Path,
        path: PathBuf,
        config: &RawConfig,
    ) -> anyhow::Result<Self> {
        wattle_node::setup::write_config(&path, config)?;
        Ok(Self {
            id: NodeId(config.node),
            program: program.to_owned(),
            data: config.data_dir.clone(),
            config: path,
            url: format!("http://{}", config.api_listen),
            space: None,
            child: Mutex::new(None),
        })
    }

    pub(crate) fn read_config(&self) -> anyhow::Result<RawConfig> {
        Ok(toml::from_str(&fs::read_to_string(&self.config)?)?)
    }

    /// Lets it run in a network namespace, where its API has another address.
    pub(crate) fn move_to(&mut self, space: PathBuf, url: String) {
        (self.space, self.url) = (Some(space), url);
    }

    fn child(&self) -> MutexGuard<'_, Option<Process>> {
        self.child
            .lock()
            .expect("no thread panics while it holds a process")
    }

    /// Its id in the genesis.
    #[must_use]
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Address of its API.
    #[must_use]
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Its configuration file.
    pub(crate) fn config(&self) -> &Path {
        &self.config
    }

    /// The program that it runs.
    pub(super) fn program(&self) -> &Path {
        &self.program
    }

    /// Its data folder.
    #[must_use]
    pub fn data(&self) -> &Path {
        &self.data
    }

    /// Whether it was started and not stopped or killed since.
    #[must_use]
    pub(crate) fn is_started(&self) -> bool {
        self.child().is_some()
    }

    /// The path of its log.
    #[must_use]
    pub fn log(&self) -> PathBuf {
        self.config.with_extension("log")
    }

    /// Starts the program as a node.
    ///
    /// # Errors
    /// If the process cannot be started.
    pub fn start(&self) -> anyhow::Result<()> {
        let mut command = self.command();
        command.args(["node", "run", "--config"]).arg(&self.config);
        let child = Process::spawn_node(&mut command, &self.data, &self.log())
            .with_context(|| format!("cannot start node {}", self.id))?;
        *self.child() = Some(child);
        Ok(())
    }

    /// Starts it, and waits until it listens.
    pub(crate) fn start_and_wait(&self) -> anyhow::Result<()> {
        self.start()?;
        self.wait_until_ready(STEP_TIMEOUT)
    }

    /// The program, in its namespace.
    fn command(&self) -> Command {
        let Some(space) = &self.space else {
            return Command::new(&self.program);
        };
        let mut command = Command::new("nsenter");
        let mut net = OsString::from("--net=");
        net.push(space);
        command.arg(net).arg("--").arg(&self.program);
        command
    }

    /// Waits until it listens.
    ///
    /// # Errors
    /// If the process ends, or does not listen in time; with the end of its log.
    pub fn wait_until_ready(&self, time_max: Duration) -> anyhow::Result<()> {
        let mut child = self.child();
        let child = child.as_mut().context("the node was not started")?;
        let ready = child.wait_until_ready(&self.data, time_max);
        ready.map(drop).with_context(|| format!("node {}", self.id))
    }

    /// Fetches the node's status.
    ///
    /// # Errors
    /// If it does not respond.
    pub fn status(&self) -> anyhow::Result<Status> {
        let client = Client::new(std::slice::from_ref(&self.url))?;
        let client = client.with_timeout(Duration::from_secs(5));

        // A stall of this process can use up the time without the node being at fault.
        let started = Instant::now();
        let mut status = client.status();
        if status.is_err() && started.elapsed() > Duration::from_millis(5_500) {
            status = client.status();
        }
        status.with_context(|| format!("node {} is not responding", self.id))
    }

    /// Peak resident memory in kilobytes, if available.
    #[must_use]
    pub(crate) fn peak_memory_kb(&self) -> Option<u64> {
        status_kb(self.pid()?, "VmHWM:")
    }

    /// Current resident memory in kilobytes, if available.
    #[must_use]
    pub(crate) fn memory_kb(&self) -> Option<u64> {
        status_kb(self.pid()?, "VmRSS:")
    }

    /// The number of open files and sockets, if available.
    #[must_use]
    pub(crate) fn open_files(&self) -> Option<usize> {
        let pid = self.pid()?;
        Some(fs::read_dir(format!("/proc/{pid}/fd")).ok()?.count())
    }

    /// CPU time used so far, if available.
    #[must_use]
    pub(crate) fn processor_time(&self) -> Option<Duration> {
        stat_time(self.pid()?, 11)
    }

    /// `kill -9`.
    ///
    /// # Errors
    /// If the process cannot be killed.
    pub fn kill(&self) -> anyhow::Result<()> {
        let child = self.child().take();
        Ok(child.context("the node is not running")?.kill()?)
    }

    /// Sends a signal to the process.
    ///
    /// # Errors
    /// If the node is not running.
    pub(crate) fn signal(&self, signal: Signal) -> anyhow::Result<()> {
        let child = self.child();
        let child = child.as_ref().context("the node is not running")?;
        Ok(child.signal(signal)?)
    }

    /// Asks it to stop and waits until it has.
    ///
    /// # Errors
    /// If it ends with a failure or not in time.
    pub fn stop(&self) -> anyhow::Result<()> {
        let Some(mut child) = self.child().take() else {
            return Ok(());
        };
        child.signal(Signal::TERM)?;
        let status = child.wait(STOP_MAX);
        let status = status.with_context(|| format!("node {} had to be killed", self.id))?;
        ensure!(
            status.success(),
            "node {} exited with {status}: {}",
            self.id,
            child.log_end()
        );
        Ok(())
    }

    /// Leaves the process running on drop.
    pub(super) fn leave_running(&self) {
        std::mem::forget(self.child().take());
    }
}

/// A field of `/proc/PID/status` in kilobytes, such as `VmHWM:` for peak resident memory.
pub(crate) fn status_kb(pid: u32, name: &str) -> Option<u64> {
    let text = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix(name))?;
    line.trim().strip_suffix("kB")?.trim().parse().ok()
}

/// The user time at index `user` after the name in `/proc/PID/stat`, plus the system time after it.
pub(crate) fn stat_time(pid: u32, user: usize) -> Option<Duration> {
    let text = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The program name is in parentheses and may contain anything. The third field follows it.
    let fields: Vec<&str> = text.rsplit_once(')')?.1.split_whitespace().collect();
    let ticks = |field: usize| fields.get(field)?.parse::<u64>().ok();
    let ticks = ticks(user)? + ticks(user + 1)?;
    Some(Duration::from_millis(ticks * TICK_MS))
}
