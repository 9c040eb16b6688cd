//! Other parks' logs that this park follows, with their trust policies and latest checkpoints.
//!
//! The registrar sets each log's policy, and nodes submit its checkpoints. Every replica verifies a
//! checkpoint against the policy and checks its consistency with the previous one, so a node cannot
//! forge one. Conflicting checkpoints are recorded as evidence.

use crate::rows::parts;
use crate::rows::table::Table;
use crate::table_number;
use bincode::{Decode, Encode};
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::limits::{
    FOLLOWED_LOGS_MAX, FOLLOWED_POLICY_BYTES_MAX, FOREIGN_NOTE_BYTES_MAX,
};
use wattle_formats::log::note::Note;
use wattle_formats::log::policy::Policy;
use wattle_formats::log::witness::{AddCheckpoint, Head, Refusal, judge, origin_of};
use wattle_formats::registration::NodeId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;

/// The last checkpoint recorded of a log.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct ForeignCheckpoint {
    /// The number of leaves in the other log.
    pub size: u64,
    /// The Merkle root at that size.
    pub root: Hash,
    /// SHA-256 of the signed note, which is stored in the event's leaf.
    pub note: Hash,
    /// The earliest time among the policy's cosignatures, in seconds since 1970.
    pub cosigned_at: u64,
    /// Time of the batch that recorded it.
    pub recorded_at: Timestamp,
    /// Index of the event's leaf.
    pub leaf: u64,
    /// The node that submitted it.
    pub node: NodeId,
}

/// Two checkpoints with the same size and different roots, which convict anyone who signed both.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Contradiction {
    /// The size of both.
    pub size: u64,
    /// Root of the one that was recorded first.
    pub root: Hash,
    /// Index of its leaf.
    pub leaf: u64,
    /// Root of the other.
    pub other_root: Hash,
    /// Index of the other's leaf.
    pub other_leaf: u64,
}

/// The submitting node, batch time and leaf index of a recorded event.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RecordingContext {
    pub(crate) node: NodeId,
    pub(crate) time: Timestamp,
    pub(crate) leaf: u64,
}

/// The logs that a park follows, by origin.
#[derive(Debug, Clone)]
pub struct ForeignLogs {
    policies: Table<String, String>,
    latest: Table<String, ForeignCheckpoint>,
    contradictions: Table<String, Contradiction>,
}

parts!(ForeignLogs {
    policies,
    latest,
    contradictions
});

impl Default for ForeignLogs {
    fn default() -> ForeignLogs {
        ForeignLogs {
            policies: Table::new(table_number::FOLLOWED_LOGS),
            latest: Table::new(table_number::FOREIGN_CHECKPOINTS),
            contradictions: Table::new(table_number::CONTRADICTIONS),
        }
    }
}

impl ForeignLogs {
    /// The policies' texts by origin.
    pub fn policies(&self) -> &Table<String, String> {
        &self.policies
    }

    /// The last checkpoints by origin.
    pub fn latest(&self) -> &Table<String, ForeignCheckpoint> {
        &self.latest
    }

    /// The first contradiction of each log that has one.
    pub fn contradictions(&self) -> &Table<String, Contradiction> {
        &self.contradictions
    }

    /// Starts following a log, or replaces the trust policy of a followed log.
    pub(crate) fn follow(&mut self, own_origin: &str, text: &str) -> Result<(), Rejection> {
        if text.len() > FOLLOWED_POLICY_BYTES_MAX {
            return Err(Rejection::LogPolicyInvalid);
        }
        let policy = Policy::parse(text).map_err(|_| Rejection::LogPolicyInvalid)?;
        let origin = origin_of(&policy).ok_or(Rejection::LogPolicyInvalid)?;
        if origin == own_origin || policy.quorum().is_none() {
            return Err(Rejection::LogPolicyInvalid);
        }
        let origin = origin.to_owned();
        if !self.policies.contains(&origin) && self.policies.len() >= FOLLOWED_LOGS_MAX {
            return Err(Rejection::LogPolicyInvalid);
        }
        self.policies.insert(origin, text.to_owned());
        Ok(())
    }

    /// Records a checkpoint that continues the last one, or contradicts it.
    pub(crate) fn record(
        &mut self,
        note: &[u8],
        proof: &[Hash],
        recording: RecordingContext,
    ) -> Result<(), Rejection> {
        let (request, policy) = self.read(note, proof)?;
        let checkpoint = request.checkpoint();
        let origin = checkpoint.origin().to_owned();
        let new = Head::of(checkpoint);

        let last = self.latest.get(&origin).map(|last| Head {
            size: last.size,
            root: last.root,
        });
        let judged = judge(&request, &policy, last.as_ref());
        if matches!(judged, Err(Refusal::Policy { .. })) {
            return Err(Rejection::CheckpointRefused);
        }

        let Some(last) = last else {
            let verdict = judged.map_err(|_| Rejection::CheckpointInconsistent)?;
            self.insert(
                origin,
                &new,
                note,
                verdict.cosigned.into_values(),
                recording,
            );
            return Ok(());
        };

        if new.size < last.size || new == last {
            return Err(Rejection::CheckpointNotNewer);
        }
        match judged {
            Ok(verdict) => {
                self.insert(
                    origin,
                    &new,
                    note,
                    verdict.cosigned.into_values(),
                    recording,
                );
                Ok(())
            }
            Err(Refusal::Contradiction { .. }) => self.contradict(origin, new.root, recording),
            Err(_) => Err(Rejection::CheckpointInconsistent),
        }
    }

    /// Parses a note into a witness request that extends the last recorded checkpoint, and returns
    /// it with the log's policy.
    fn read(&self, note: &[u8], proof: &[Hash]) -> Result<(AddCheckpoint, Policy), Rejection> {
        if note.len() > FOREIGN_NOTE_BYTES_MAX {
            return Err(Rejection::CheckpointRefused);
        }
        let note = Note::parse(note).map_err(|_| Rejection::CheckpointRefused)?;
        let origin = note
            .text()
            .split('\n')
            .next()
            .unwrap_or_default()
            .to_owned();
        let old = self.latest.get(&origin).map_or(0, |last| last.size);
        let text = self.policies.get(&origin);
        let policy = text.ok_or(Rejection::CheckpointRefused)?;
        let policy = Policy::parse(policy).map_err(|_| Rejection::CheckpointRefused)?;
        // Truncation is safe: an overlong proof is invalid, and remains so when truncated.
        let proof = proof
            .iter()
            .take(wattle_formats::log::witness::PROOF_HASHES_MAX);
        let request = AddCheckpoint::new(old, proof.copied().collect(), note);
        Ok((request.map_err(|_| Rejection::CheckpointRefused)?, policy))
    }

    fn insert(
        &mut self,
        origin: String,
        head: &Head,
        note: &[u8],
        cosigned: impl Iterator<Item = u64>,
        recording: RecordingContext,
    ) {
        let row = ForeignCheckpoint {
            size: head.size,
            root: head.root,
            note: sha256(&[note]),
            cosigned_at: cosigned.min().unwrap_or_default(),
            recorded_at: recording.time,
            leaf: recording.leaf,
            node: recording.node,
        };
        self.latest.insert(origin, row);
    }

    fn contradict(
        &mut self,
        origin: String,
        other_root: Hash,
        recording: RecordingContext,
    ) -> Result<(), Rejection> {
        if self.contradictions.contains(&origin) {
            return Err(Rejection::CheckpointNotNewer);
        }
        let last = self.latest.get(&origin);
        let last = last.expect("what is contradicted is recorded");
        let row = Contradiction {
            size: last.size,
            root: last.root,
            leaf: last.leaf,
            other_root,
            other_leaf: recording.leaf,
        };
        self.contradictions.insert(origin, row);
        Ok(())
    }
}
