//! Records stored evidence in the ledger.
//!
//! A thread polls the evidence store, checks each file once against the current ledger, and submits
//! new evidence under the node's own key ([`crate::recorder`]). All nodes may find the same
//! evidence, so each waits for the voters listed before it, and usually only one records it.

use crate::event_loop::{Handle, LoopClosed, View};
use crate::folder;
use crate::recorder::{RecordError, Recorder};
use anyhow::Context as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use wattle_formats::event::Action;
use wattle_formats::hash::Hash;
use wattle_formats::rejection::Rejection;
use wattle_ordered::Map;

/// The polling interval.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The delay after a failure.
const PAUSE: Duration = Duration::from_secs(30);

/// The recording status of an evidence file.
enum Progress {
    /// The number of polls left before this node's turn.
    Waits(usize),
    /// It is recorded, or the ledger would refuse it.
    Done,
}

struct EvidenceRecorder {
    handle: Handle,
    runtime: tokio::runtime::Handle,
    recorder: Arc<Recorder>,
    progress: Map<Hash, Progress>,
}

/// Why nothing was recorded.
#[derive(Debug, thiserror::Error)]
enum RecordingError {
    #[error(transparent)]
    Closed(#[from] LoopClosed),
    #[error("cannot read {path}")]
    Read {
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
    #[error(transparent)]
    Record(#[from] RecordError),
}

/// Starts the thread. It ends with the process, or when the loop does.
///
/// # Errors
/// If the thread cannot be started.
pub(crate) fn start(handle: Handle, recorder: Arc<Recorder>) -> anyhow::Result<()> {
    let mut records = EvidenceRecorder {
        handle,
        runtime: tokio::runtime::Handle::current(),
        recorder,
        progress: Map::new(),
    };
    std::thread::Builder::new()
        .name("evidence".to_owned())
        .spawn(move || records.run())
        .context("cannot start the thread that records evidence")?;
    Ok(())
}

impl EvidenceRecorder {
    fn run(&mut self) {
        loop {
            let pause = match self.poll() {
                Ok(()) => POLL_INTERVAL,
                Err(RecordingError::Closed(_)) => return,
                Err(error) => {
                    let error = anyhow::Error::from(error);
                    tracing::warn!("evidence saved but not yet recorded in the ledger: {error:#}");
                    PAUSE
                }
            };
            std::thread::sleep(pause);
        }
    }

    fn poll(&mut self) -> Result<(), RecordingError> {
        let kept = self.ask(|view| {
            let files = view.evidence.list();
            let files = files.map(|(_, kept)| (kept.id, view.evidence.path(&kept.id)));
            (place(view), files.collect::<Vec<_>>())
        });
        let (place, files) = kept?;
        for (id, path) in files {
            match self.progress.get_mut(&id) {
                None => {
                    self.progress.insert(id, Progress::Waits(place));
                }
                Some(Progress::Waits(0)) => self.record(id, path)?,
                Some(Progress::Waits(looks)) => *looks -= 1,
                Some(Progress::Done) => {}
            }
        }
        Ok(())
    }

    fn record(&mut self, id: Hash, path: PathBuf) -> Result<(), RecordingError> {
        let file = match folder::read_if_there(&path) {
            Err(error) if folder::is_damage(&error) => {
                tracing::error!(path = %path.display(), %error, "cannot read evidence");
                self.progress.insert(id, Progress::Done);
                return Ok(());
            }
            file => file.map_err(|source| RecordingError::Read { path, source })?,
        };
        // A missing file was replaced by one with more signatures, under another name.
        let refused = match file {
            Some(file) => self.judge_and_record(file)?,
            None => None,
        };
        match refused {
            None => tracing::info!(evidence = %id, "evidence recorded in the ledger"),
            Some(rule) => tracing::info!(
                evidence = %id,
                "evidence will be kept only as a file: {}", rule.sentence()
            ),
        }
        self.progress.insert(id, Progress::Done);
        Ok(())
    }

    /// Submits a file, and returns the ledger's rejection, if any.
    fn judge_and_record(&self, file: Vec<u8>) -> Result<Option<Rejection>, RecordingError> {
        let bytes = file.clone();
        let judged = self.ask(move |view| {
            let ledger = view.ledger();
            ledger.state().judge_evidence(ledger.genesis(), &bytes)
        });
        if let Err(rule) = judged? {
            return Ok(Some(rule));
        }
        match self.recorder.record(Action::RecordEvidence { file }) {
            Ok(()) => Ok(None),
            // Another node was faster, or the ledger's state has changed.
            Err(RecordError::Refused {
                rule: Some(rule), ..
            }) if is_about_evidence(rule) => Ok(Some(rule)),
            Err(error) => Err(error.into()),
        }
    }

    fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(&View) -> T + Send + 'static,
    ) -> Result<T, RecordingError> {
        Ok(self.runtime.block_on(self.handle.ask(question))?)
    }
}

/// Whether the rejection is a permanent one of the evidence, rather than of the signing key.
fn is_about_evidence(rule: Rejection) -> bool {
    matches!(
        rule,
        Rejection::EvidenceTooLarge
            | Rejection::EvidenceProvesNothing
            | Rejection::EvidenceAboutStranger
            | Rejection::EvidenceKnown
            | Rejection::EvidenceConvictsNobody
    )
}

/// The number of voters listed before this node, or of all voters if it is a learner.
fn place(view: &View) -> usize {
    let voters = view.ledger().members().membership().voters;
    let own = view.replica.node();
    let place = voters.iter().position(|voter| *voter == own);
    place.unwrap_or(voters.len())
}
