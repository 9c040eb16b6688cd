//! Replays the log through the state machine and compares the result with the recorded leaves.

use crate::claim::{Claim, Findings};
use crate::reason::{Reason, reason};
use wattle_formats::derived::Topic;
use wattle_formats::entry::Entry;
use wattle_formats::genesis::Genesis;
use wattle_formats::log::tree::HashedLeaf;
use wattle_state::ledger::{LeavesError, Ledger, SignatureCheck};

/// The checks that depend on the replay.
const RESTING: [Claim; 6] = [
    Claim::Replay,
    Claim::Trades,
    Claim::Settlement,
    Claim::Journal,
    Claim::EnergyBalance,
    Claim::Certificates,
];

/// One leaf with its index.
#[derive(Debug, Clone)]
pub(crate) struct Leaf {
    pub(crate) index: u64,
    pub(crate) raw: HashedLeaf,
    pub(crate) entry: Entry,
}

impl Leaf {
    pub(crate) fn new(index: u64, bytes: Vec<u8>, entry: Entry) -> Leaf {
        let raw = HashedLeaf::new(bytes);
        Leaf { index, raw, entry }
    }
}

/// The replay of a log, batch by batch.
#[derive(Debug)]
pub(crate) struct Replay {
    ledger: Ledger,
    pub(crate) findings: Findings,
    stopped: bool,
    sealed: bool,
}

impl Replay {
    pub(crate) fn found(genesis: &Genesis) -> Replay {
        Replay {
            // Author signatures are checked separately.
            ledger: Ledger::with_signatures(genesis, SignatureCheck::AlreadyVerified),
            findings: Findings::default(),
            stopped: false,
            sealed: false,
        }
    }

    /// Resumes from a ledger whose last leaf is a seal.
    pub(crate) fn from_ledger(ledger: Ledger) -> Replay {
        Replay {
            ledger,
            findings: Findings::default(),
            stopped: false,
            sealed: true,
        }
    }

    /// Ends the replay and returns its ledger.
    pub(crate) fn into_ledger(self) -> Ledger {
        self.ledger
    }

    /// The ledger, for a snapshot.
    pub(crate) fn ledger_mut(&mut self) -> &mut Ledger {
        &mut self.ledger
    }

    /// The ledger after the last complete batch.
    pub(crate) fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    /// Checks that the last batch ended with a seal.
    pub(crate) fn finish(&mut self) {
        if !self.stopped && !self.sealed {
            let index = self.ledger.size().checked_sub(1);
            self.findings
                .fail(Claim::Replay, index, "the last entry is not a seal");
        }
    }

    pub(crate) fn batch(&mut self, leaves: &[Leaf]) {
        let Some(first) = leaves.first() else {
            return;
        };
        if self.stopped {
            return;
        }
        let entries = leaves.iter().map(|leaf| &leaf.entry);
        let recorded: Vec<&HashedLeaf> = leaves.iter().map(|leaf| &leaf.raw).collect();
        let applied = match self.ledger.replay_hashed(entries, &recorded) {
            Ok(applied) => applied,
            Err(error) => {
                self.stop(first.index, reason_of(&error));
                return;
            }
        };
        self.sealed = applied.sealed.is_some();
        self.compare(leaves, &applied.leaves);
    }

    fn compare(&mut self, found: &[Leaf], expected: &[Vec<u8>]) {
        for (leaf, expected) in found.iter().zip(expected) {
            if leaf.raw.bytes() == expected {
                continue;
            }
            let expected = Entry::decode(expected).expect("a replay makes leaves that decode");
            self.findings.differ(leaf.index, &leaf.entry, &expected);
            let reason = reason!(
                "the recorded {0} entry differs from the {1} entry produced by replay",
                leaf.entry.kind(),
                expected.kind()
            );
            for claim in claim_on(&leaf.entry).into_iter().chain(claim_on(&expected)) {
                self.findings.fail(claim, Some(leaf.index), reason.clone());
            }
            self.findings.fail(Claim::Replay, Some(leaf.index), reason);
        }
        if found.len() != expected.len() {
            let index = found[0].index + found.len().min(expected.len()) as u64;
            let reason = reason!(
                "the batch at entry {0} has {1} entries, but replay produces {2}",
                found[0].index,
                found.len(),
                expected.len()
            );
            self.stop(index, reason);
        }
    }

    fn stop(&mut self, index: u64, reason: Reason) {
        self.stopped = true;
        self.findings.fail(Claim::Replay, Some(index), reason);
        self.findings
            .stop(&RESTING, reason!("replay stopped at entry {0}", index));
    }
}

/// Why a batch cannot be replayed. The caller supplies the entry's index.
fn reason_of(error: &LeavesError) -> Reason {
    match error {
        LeavesError::NoBatch { .. } => "the entry is not part of a batch".into(),
        LeavesError::Malformed { .. } => "the batch header is malformed".into(),
        LeavesError::Dropped { .. } => {
            "the header's list of dropped events does not match the batch".into()
        }
        LeavesError::Refused { source, .. } => reason!("the batch was rejected: {0}", source),
        _ => error.to_string().into(),
    }
}

/// The claim that a differing leaf fails besides `replay`.
fn claim_on(entry: &Entry) -> Option<Claim> {
    let Entry::Derived { fact, .. } = entry else {
        return None;
    };
    match fact.place().topic {
        Topic::Trades => Some(Claim::Trades),
        Topic::Settlement => Some(Claim::Settlement),
        Topic::Certificates => Some(Claim::Certificates),
        Topic::Money => Some(Claim::Journal),
        // Only the replay checks these topics.
        Topic::Readings | Topic::Contradictions => None,
    }
}
