//! The runs of an index, and the thread that writes and merges them.
//!
//! A segment of the log becomes a run; eight runs of one length become one of eight times the
//! length. A log of a billion leaves has some thirty files, and no row of them is in memory.

use super::IndexError;
use super::run::{self, Run};
use super::segment::Segment;
use crate::folder;
use std::collections::VecDeque;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, SyncSender, TryRecvError};

/// The number of log entries in the shortest runs; a whole number of bundles, so that a run is
/// never ahead of the history's files.
pub(super) const SEGMENT_LEAVES: u64 = if cfg!(test) { 2_048 } else { 16_384 };
/// The number of equally long runs that are merged into one.
const MERGE_FAN_IN: usize = 8;
/// The most segments queued for writing. Beyond this, the event loop blocks.
const WAITING_MAX: usize = 4;

/// The runs, and the segments that are being written as runs.
#[derive(Debug)]
pub(super) struct Runs {
    /// In the order of the log, without a gap from leaf 0 on.
    runs: Vec<Arc<Run>>,
    writing: VecDeque<Arc<Segment>>,
    segments: SyncSender<(Arc<Segment>, u64)>,
    done: Receiver<Result<Arc<Run>, IndexError>>,
}

impl Runs {
    /// Opens the contiguous runs in a directory. Runs after a gap are removed and rebuilt.
    pub(super) fn open(folder: &Path) -> Result<Runs, IndexError> {
        let runs = open_all(folder).map_err(|source| IndexError::file(folder, source))?;
        let (segments, to_write) = mpsc::sync_channel::<(Arc<Segment>, u64)>(WAITING_MAX);
        let (report, done) = mpsc::channel();
        let mut writer = Writer {
            folder: folder.to_owned(),
            runs: runs.clone(),
        };
        std::thread::Builder::new()
            .name("index".to_owned())
            .spawn(move || {
                for (segment, end) in to_write {
                    let written = writer.write(&segment, end, &mut |run| {
                        // The receiver is gone if the node is shutting down.
                        let _ = report.send(Ok(run));
                    });
                    if let Err(error) = written {
                        let _ = report.send(Err(error));
                        return;
                    }
                }
            })
            .map_err(|_| IndexError::Thread)?;
        Ok(Runs {
            runs,
            writing: VecDeque::new(),
            segments,
            done,
        })
    }

    /// The index after the last leaf in a written run.
    pub(super) fn end(&self) -> u64 {
        self.runs.last().map_or(0, |run| run.end)
    }

    /// The runs as they are now.
    pub(super) fn files(&self) -> Vec<Arc<Run>> {
        self.runs.clone()
    }

    /// Segments that are not in a run yet, oldest first.
    pub(super) fn writing(&self) -> impl Iterator<Item = &Segment> {
        self.writing.iter().map(|segment| &**segment)
    }

    /// Hands a segment to the thread.
    pub(super) fn push(&mut self, segment: Segment, end: u64) -> Result<(), IndexError> {
        let segment = Arc::new(segment);
        self.writing.push_back(Arc::clone(&segment));
        let sent = self.segments.send((segment, end));
        match (self.poll(), sent) {
            (Err(error), _) => Err(error),
            (Ok(()), sent) => sent.map_err(|_| IndexError::Thread),
        }
    }

    /// Waits for the thread to end, so that the folder can be opened again. Returns the last run
    /// that it has written.
    pub(super) fn close(mut self) -> Result<Option<Arc<Run>>, IndexError> {
        drop(self.segments);
        let last = self.done.iter().last().transpose()?;
        Ok(last.or(self.runs.pop()))
    }

    /// Collects the runs that the writer thread has finished.
    pub(super) fn poll(&mut self) -> Result<(), IndexError> {
        loop {
            match self.done.try_recv() {
                Ok(run) => self.take(run?),
                Err(TryRecvError::Empty) => return Ok(()),
                Err(TryRecvError::Disconnected) => return Err(IndexError::Thread),
            }
        }
    }

    fn take(&mut self, run: Arc<Run>) {
        let is_new = run.first >= self.end();
        if is_new {
            self.writing.pop_front();
        } else {
            self.runs.retain(|old| old.end <= run.first);
        }
        self.runs.push(run);
    }
}

/// The writer thread's state.
struct Writer {
    folder: PathBuf,
    runs: Vec<Arc<Run>>,
}

impl Writer {
    fn write(
        &mut self,
        segment: &Segment,
        end: u64,
        report: &mut dyn FnMut(Arc<Run>),
    ) -> Result<(), IndexError> {
        let failed = |source| IndexError::file(&self.folder, source);
        let run = Arc::new(Run::write(&self.folder, segment, end).map_err(failed)?);
        self.runs.push(Arc::clone(&run));
        report(run);
        while let Some(from) = self.mergeable() {
            match self.merge(from) {
                Ok(merged) => report(merged),
                // The scrub rebuilds that run, perhaps already, and a later segment resumes this.
                Err(IndexError::File { source, .. })
                    if source.kind() == io::ErrorKind::InvalidData =>
                {
                    break;
                }
                Err(_) if self.runs[from..].iter().any(|run| run.is_damaged()) => break,
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// The index of the first of the last `MERGE_FAN_IN` runs, if they have equal lengths.
    fn mergeable(&self) -> Option<usize> {
        let from = self.runs.len().checked_sub(MERGE_FAN_IN)?;
        let length = |run: &Arc<Run>| run.end - run.first;
        let least = length(&self.runs[from]);
        let is_one = self.runs[from..].iter().all(|run| length(run) == least);
        is_one.then_some(from)
    }

    fn merge(&mut self, from: usize) -> Result<Arc<Run>, IndexError> {
        let merged = Run::merge(&self.folder, &self.runs[from..]);
        let merged = Arc::new(merged.map_err(|source| IndexError::file(&self.folder, source))?);
        for old in self.runs.drain(from..) {
            // If removal fails, the next start removes it. Current readers already have it open.
            let _ = fs::remove_file(old.path());
        }
        self.runs.push(Arc::clone(&merged));
        Ok(merged)
    }
}

/// Removes an invalid run file, which is then rebuilt from the history.
pub(super) fn remove(path: &Path) -> io::Result<()> {
    fs::remove_file(path).or_else(|_| folder::set_aside(path))
}

fn open_all(folder: &Path) -> io::Result<Vec<Arc<Run>>> {
    folder::create(folder)?;
    let mut found = Vec::new();
    for path in run::paths(folder)? {
        match Run::open(&path) {
            Ok(Some(run)) => found.push(run),
            Ok(None) => remove(&path)?,
            Err(error) if folder::is_damage(&error) => {
                tracing::error!(file = %path.display(), %error, "rebuilding an index file");
                remove(&path)?;
            }
            Err(error) => return Err(error),
        }
    }
    // Among runs with the same start, the longest was merged from the others.
    found.sort_by_key(|run| (run.first, u64::MAX - run.end));
    let mut runs: Vec<Arc<Run>> = Vec::new();
    for run in found {
        let end = runs.last().map_or(0, |last| last.end);
        if run.first == end && run.end > end {
            runs.push(Arc::new(run))
        } else {
            fs::remove_file(run.path())?
        }
    }
    Ok(runs)
}
