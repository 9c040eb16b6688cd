//! One node as a process of its own.

use std::ffi::OsString;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use rustix::process::{Pid, Signal, kill_process};
use wattle_client::Client;
use wattle_client::api::{Ready, Status};
use wattle_formats::registration::NodeId;
use wattle_node::config::RawConfig;

use super::wait_for;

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
    pub fn pid(&self) -> Option<u32> {
        self.child().as_ref().map(|child| child.0.id())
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
    pub fn is_started(&self) -> bool {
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
        // A killed node leaves a stale ready file.
        let _ = fs::remove_file(self.ready_file());
        let mut command = self.command();
        command.args(["node", "run", "--config"]).arg(&self.config);
        let child = Process::spawn(&mut command, &self.log())
            .with_context(|| format!("cannot start node {}", self.id))?;
        *self.child() = Some(child);
        Ok(())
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

    fn ready_file(&self) -> PathBuf {
        self.data.join("ready.json")
    }

    /// Waits until it listens.
    ///
    /// # Errors
    /// If the process ends, or does not listen in time; with the end of its log.
    pub fn wait_until_ready(&self, time_max: Duration) -> anyhow::Result<()> {
        let path = self.ready_file();
        let mut guard = self.child();
        let Process(child) = guard.as_mut().context("the node was not started")?;
        let pid = child.id();
        let waited = wait_for("the node to listen", time_max, || {
            if let Some(status) = child.try_wait()? {
                return Ok(Some(Err(status)));
            }
            let Ok(text) = fs::read_to_string(&path) else {
                return Ok(None);
            };
            let ready: Ready = serde_json::from_str(&text)?;
            Ok((ready.pid == pid).then_some(Ok(())))
        });
        match waited {
            Ok(Ok(())) => Ok(()),
            Ok(Err(status)) => {
                bail!(
                    "node {} exited during startup ({status}): {}",
                    self.id,
                    self.log_end()
                )
            }
            Err(error) => Err(error.context(format!("node {}: {}", self.id, self.log_end()))),
        }
    }

    fn log_end(&self) -> String {
        let text = fs::read_to_string(self.log()).unwrap_or_default();
        let lines: Vec<&str> = text.lines().collect();
        lines[lines.len().saturating_sub(5)..].join("\n")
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
    pub fn peak_memory_kb(&self) -> Option<u64> {
        status_kb(self.pid()?, "VmHWM:")
    }

    /// Current resident memory in kilobytes, if available.
    #[must_use]
    pub fn memory_kb(&self) -> Option<u64> {
        status_kb(self.pid()?, "VmRSS:")
    }

    /// The number of open files and sockets, if available.
    #[must_use]
    pub fn open_files(&self) -> Option<usize> {
        let pid = self.pid()?;
        Some(fs::read_dir(format!("/proc/{pid}/fd")).ok()?.count())
    }

    /// CPU time used so far, if available.
    #[must_use]
    pub fn processor_time(&self) -> Option<Duration> {
        processor_time(self.pid()?)
    }

    /// `kill -9`.
    ///
    /// # Errors
    /// If the process cannot be killed.
    pub fn kill(&self) -> anyhow::Result<()> {
        let child = self.child().take();
        Ok(child.context("the node is not running")?.kill()?)
    }

    /// Suspends the process with SIGSTOP.
    ///
    /// # Errors
    /// If the process cannot be stopped.
    pub fn pause(&self) -> anyhow::Result<()> {
        self.signal(Signal::STOP)
    }

    /// Resumes a suspended process.
    ///
    /// # Errors
    /// If the node is not running.
    pub fn resume(&self) -> anyhow::Result<()> {
        self.signal(Signal::CONT)
    }

    fn signal(&self, signal: Signal) -> anyhow::Result<()> {
        let child = self.child();
        let child = child.as_ref().context("the node is not running")?;
        Ok(kill_process(Pid::from_child(&child.0), signal)?)
    }

    /// Asks it to stop and waits until it has.
    ///
    /// # Errors
    /// If it ends with a failure or not in time.
    pub fn stop(&self) -> anyhow::Result<()> {
        let Some(mut child) = self.child().take() else {
            return Ok(());
        };
        kill_process(Pid::from_child(&child.0), Signal::TERM)?;
        let waited = wait_for("the node to stop", STOP_MAX, || Ok(child.0.try_wait()?));
        match waited {
            Ok(status) if status.success() => Ok(()),
            Ok(status) => bail!("node {} exited with {status}: {}", self.id, self.log_end()),
            Err(error) => {
                child.kill()?;
                Err(error.context(format!("node {} had to be killed", self.id)))
            }
        }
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

/// A process's CPU time so far, if available.
pub(crate) fn processor_time(pid: u32) -> Option<Duration> {
    let text = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The program name is in parentheses and may contain anything. The third field follows it.
    let fields: Vec<&str> = text.rsplit_once(')')?.1.split_whitespace().collect();
    let ticks = |field: usize| fields.get(field)?.parse::<u64>().ok();
    let ticks = ticks(11)? + ticks(12)?;
    Some(Duration::from_millis(ticks * TICK_MS))
}

/// A child process that is killed on drop, so that a failed run leaves nothing behind.
#[derive(Debug)]
pub(crate) struct Process(pub(crate) Child);

impl Process {
    /// Starts `command` and appends its output to `log`.
    pub(crate) fn spawn(command: &mut Command, log: &Path) -> std::io::Result<Self> {
        let log = File::options().create(true).append(true).open(log)?;
        command.stdout(log.try_clone()?).stderr(log);
        command.stdin(Stdio::null()).spawn().map(Self)
    }

    pub(crate) fn kill(&mut self) -> std::io::Result<()> {
        self.0.kill()?;
        self.0.wait().map(drop)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // Nothing can be done about a failure here.
        let _ = self.kill();
    }
}
