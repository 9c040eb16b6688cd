//! The repeatable job that brings one park up to date, and the process pool that runs many.
//!
//! A job polls the park's `sources`, compares their checkpoints (`forks`), downloads the new
//! `tiles` from whichever source has a correct copy, and verifies and stores them one `step` at a
//! time (`replay`). It then examines unknown `voters`, and derives the status (`assess`).

mod assess;
mod extract;
mod forks;
mod job;
pub mod pool;
mod replay;
mod sources;
mod step;
mod stored;
pub mod summary;
mod tiles;
mod voters;

pub use extract::{Extracted, extract};
pub use job::run;

use std::path::PathBuf;
use std::time::Duration;
use wattle_client::Proxy;
use wattle_formats::hash::Hash;
use wattle_formats::log::{Checkpoint, Note, Policy};
use wattle_market::interval::Timestamp;

/// The settings that all jobs of a run share.
#[derive(Debug, Clone)]
pub struct Options {
    /// The regulator's clock.
    pub now: Timestamp,
    /// Reads only delivered exports.
    pub offline: bool,
    /// Looks only for split views.
    pub checkpoints_only: bool,
    /// Replays from entry 0, using the stored archives.
    pub rebuild: bool,
    /// The wall time of one job.
    pub time_limit: Duration,
    /// The resident memory of one job. Only the [`pool`] enforces it.
    pub memory_bytes: u64,
    /// A job stops at the first seal after reading this much from the park.
    pub download_bytes: u64,
    /// The time for one request to a park.
    pub timeout: Duration,
    /// The proxy for requests to parks.
    pub proxy: Option<Proxy>,
    /// The CAs for parks whose roster entry names none.
    pub ca: Option<PathBuf>,
}

/// The size and root of a Merkle tree.
type Tip = (u64, Hash);

/// A checkpoint with its signatures.
#[derive(Debug, Clone)]
struct Head {
    note: Note,
    checkpoint: Checkpoint,
}

impl Head {
    fn parse(text: &str) -> Option<Head> {
        let note = Note::parse(text.as_bytes()).ok()?;
        Some(Head {
            checkpoint: Checkpoint::parse(note.text()).ok()?,
            note,
        })
    }

    fn size(&self) -> u64 {
        self.checkpoint.size()
    }

    fn tip(&self) -> Tip {
        (self.size(), *self.checkpoint.root())
    }

    fn satisfies(&self, policy: &Policy) -> bool {
        policy.evaluate(&self.note).satisfied
    }

    /// The note without signatures by unknown keys, which `wattle verify` rejects in an export.
    /// It needs those of the ledger's `own` voters, even if the policy does not name them.
    fn note_for(&self, policy: &Policy, own: Option<&Policy>) -> String {
        let mut unknown = policy.evaluate(&self.note).unknown;
        if let Some(verdict) = own.map(|own| own.evaluate(&self.note)) {
            unknown.retain(|line| verdict.unknown.contains(line));
        }

        let mut note = self.checkpoint.to_note();
        for line in self
            .note
            .signatures()
            .iter()
            .filter(|line| !unknown.contains(line))
        {
            note.add(line.clone())
                .expect("a note accepts a subset of its own signatures");
        }
        note.to_string()
    }
}
