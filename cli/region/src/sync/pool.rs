//! Runs each park's job in a child process, so that no park can hold up or crash the others.
//!
//! The parent writes one line of JSON to the child, and reads one line per event. The child exits
//! when its input closes, so it never outlives a killed parent.

use super::summary::{ParkReport, Usage};
use super::{Options, job};
use crate::Error;
use crate::limits::{ATTEMPTS_MAX, STEP_BYTES_MAX, STEP_BYTES_MIN};
use crate::manifest::Manifest;
use crate::manifest::transaction::Transaction;
use crate::roster::Park;
use crate::status::Condition;
use crate::store::Store;
use cpu_time::ProcessTime;
use serde::{Deserialize, Serialize};
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};
use tr::tr;
use wattle_client::system::peak_memory;
use wattle_formats::export::Progress;
use wattle_formats::keys::SigningKey;

/// How often a child's time and memory are checked.
const POLL: Duration = Duration::from_millis(50);
/// How often a long job's progress is shown.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

/// Runs jobs in child processes.
pub struct Pool<'a> {
    /// Where a stopped job's status is recorded.
    pub store: &'a Store,
    /// The limits.
    pub options: &'a Options,
    /// The regulator's private key. It is decrypted once, and reaches the children through a pipe.
    pub seed: Option<&'a [u8; 32]>,
    /// Creates the command of a process that calls [`serve`] with the same store and options.
    pub command: &'a (dyn Fn() -> Command + Sync),
    /// Receives the progress of long jobs.
    pub progress: &'a (dyn Fn(&Park, Progress) + Sync),
}

#[derive(Serialize, Deserialize)]
enum Event {
    Progress(u64, u64, Usage),
    Done(Box<ParkReport>),
}

enum Outcome {
    Done(Box<ParkReport>),
    Stopped(Condition),
}

impl Pool<'_> {
    /// Runs up to `jobs` parks at a time, and calls `done` with the count so far and each result.
    /// Returns the results in the order of `parks`.
    pub fn run(
        &self,
        parks: &[Park],
        jobs: usize,
        mut done: impl FnMut(usize, &ParkReport),
    ) -> Vec<ParkReport> {
        let next = &AtomicUsize::new(0);
        let mut reports = Vec::new();
        let (sender, receiver) = mpsc::channel();
        thread::scope(|scope| {
            for sender in std::iter::repeat_n(sender, jobs.min(parks.len())) {
                scope.spawn(move || {
                    loop {
                        let index = next.fetch_add(1, Ordering::Relaxed);
                        if parks
                            .get(index)
                            .is_none_or(|park| sender.send((index, self.supervise(park))).is_err())
                        {
                            break;
                        }
                    }
                });
            }
            for (index, report) in receiver {
                done(reports.len() + 1, &report);
                reports.push((index, report));
            }
        });
        reports.sort_by_key(|(index, _)| *index);
        reports.into_iter().map(|(_, report)| report).collect()
    }

    fn supervise(&self, park: &Park) -> ParkReport {
        let started = Instant::now();
        let mut usage = Usage::default();
        let child = (self.command)()
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn();
        let outcome = child.and_then(|mut child| {
            let outcome = self.watch(&mut child, park, &mut usage);
            let _ = child.kill();
            let status = child.wait()?;
            outcome?.ok_or_else(|| io::Error::other(status.to_string()))
        });
        let mut report = match outcome {
            Ok(Outcome::Done(report)) => *report,
            Ok(Outcome::Stopped(limit)) => ParkReport::new(
                park,
                self.record(park, &limit, usage)
                    .map_err(|error| error.to_string()),
                usage,
            ),
            Err(error) => ParkReport::new(
                park,
                Err(tr!(
                    "the job ended unexpectedly ({0}); run the command again",
                    error
                )),
                usage,
            ),
        };
        report.usage.elapsed_ms = started.elapsed().as_millis() as u64;
        report
    }

    /// Returns `None` if the child died.
    fn watch(
        &self,
        child: &mut Child,
        park: &Park,
        usage: &mut Usage,
    ) -> io::Result<Option<Outcome>> {
        let started = Instant::now();
        let mut shown = Instant::now();
        let input = child.stdin.as_mut().expect("the input is piped");
        writeln!(input, "{}", serde_json::to_string(&(park, self.seed))?)?;
        let output = BufReader::new(child.stdout.take().expect("the output is piped"));
        let (sender, lines) = mpsc::channel();
        thread::spawn(move || {
            output
                .lines()
                .map_while(Result::ok)
                .try_for_each(|line| sender.send(line))
        });
        let mut progress = None;
        loop {
            match lines.recv_timeout(POLL) {
                Ok(line) => match serde_json::from_str(&line)? {
                    Event::Done(report) => return Ok(Some(Outcome::Done(report))),
                    Event::Progress(done, of, used) => {
                        (progress, *usage) = (Some(Progress { done, of }), used)
                    }
                },
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return Ok(None),
            }
            usage.peak_memory_bytes = peak_memory(child.id()).unwrap_or(usage.peak_memory_bytes);
            if usage.peak_memory_bytes > self.options.memory_bytes {
                return Ok(Some(Outcome::Stopped(Condition::MemoryLimit)));
            }
            if started.elapsed() > self.options.time_limit {
                return Ok(Some(Outcome::Stopped(Condition::TimeLimit)));
            }
            if let Some(progress) = progress.filter(|_| shown.elapsed() >= PROGRESS_INTERVAL) {
                shown = Instant::now();
                (self.progress)(park, progress);
            }
        }
    }

    /// Records that a job was stopped, and makes the next one take smaller steps.
    fn record(&self, park: &Park, limit: &Condition, usage: Usage) -> Result<Manifest, Error> {
        let attempt = |_| {
            let mut transaction = Transaction::begin(self.store, &park.id)?;
            let manifest = &mut transaction.manifest;
            let step = manifest.step_bytes.unwrap_or(STEP_BYTES_MAX);
            let tried = Some(usage.bytes_fetched)
                .filter(|it| *it > STEP_BYTES_MIN)
                .unwrap_or(step);
            manifest.step_bytes = Some((step.min(tried) / 4).max(STEP_BYTES_MIN));
            manifest.checked_at = self.options.now;
            manifest.report(vec![limit.clone()]);
            transaction.commit().map(|()| transaction.manifest)
        };
        let mut attempts = (0..ATTEMPTS_MAX).map(attempt);
        attempts
            .find(|it| !matches!(it, Err(Error::Conflict)))
            .unwrap_or(Err(Error::Conflict))
    }
}

/// The child's side: runs the job that arrives on standard input.
///
/// # Errors
/// If the pipes to the parent fail.
pub fn serve(store: &Store, options: &Options) -> io::Result<()> {
    let mut line = String::new();
    io::stdin().read_line(&mut line)?;
    let (park, seed): (Park, Option<[u8; 32]>) = serde_json::from_str(&line)?;
    thread::spawn(|| {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        std::process::exit(1);
    });
    let send = |event| writeln!(io::stdout(), "{}", serde_json::to_string(&event)?);
    let mut progress =
        |at: Progress, usage| drop(send(Event::Progress(at.done, at.of, measure(usage))));
    let key = seed.as_ref().map(SigningKey::from_seed);
    let mut report = job::run(store, &park, key.as_ref(), options, &mut progress);
    report.usage = measure(report.usage);
    send(Event::Done(Box::new(report)))
}

fn measure(usage: Usage) -> Usage {
    let cpu = ProcessTime::try_now().map_or(Duration::ZERO, |it| it.as_duration());
    Usage {
        cpu_ms: cpu.as_millis() as u64,
        peak_memory_bytes: peak_memory(std::process::id()).unwrap_or(0),
        ..usage
    }
}
