//! A node's evidence of double-signing.

use super::Extent;
use serde::{Deserialize, Serialize};
use wattle_formats::evidence::Subject;
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;

/// `GET /v1/evidence`: stored evidence files. Download one with `GET /v1/evidence/{id}`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EvidenceList {
    /// The files visible to the caller.
    pub evidence: Vec<EvidenceItem>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// An evidence file.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EvidenceItem {
    /// SHA-256 of the file.
    pub id: Hash,
    /// The file size in bytes.
    pub bytes: u64,
    /// The double-signing incident.
    #[serde(flatten)]
    pub about: EvidenceSubject,
    /// The incident's ledger record; null if not recorded.
    pub recorded: Option<EvidencePlace>,
}

/// The location of evidence in the ledger.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EvidencePlace {
    /// The event's ledger entry index.
    pub leaf: u64,
    /// Time of the batch that recorded it.
    pub at_ms: Timestamp,
    /// The node that recorded it.
    pub node: NodeId,
    /// SHA-256 of the recorded file, which may be a different file about the same incident.
    pub evidence: Hash,
}

/// `POST /v1/evidence`: the submission result.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct EvidenceGiven {
    /// SHA-256 of the file.
    pub id: Hash,
    /// Whether the file was stored.
    pub outcome: GivenOutcome,
}

/// The result of submitting evidence.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum GivenOutcome {
    /// The file was stored.
    Kept,
    /// Equivalent evidence is already stored or recorded.
    Known,
    /// The storage limit for this type of evidence has been reached.
    Full,
}

/// Evidence counts.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EvidenceCounts {
    /// Files stored on this node.
    pub kept: u64,
    /// Stored files whose incident is recorded in the ledger.
    pub kept_and_recorded: u64,
    /// Sequence numbers proven by recorded evidence to have been used twice.
    pub convicted_sequences: u64,
    /// Nodes proven by recorded evidence to have double-signed.
    pub convicted_nodes: Vec<NodeId>,
    /// Meter keys currently frozen because of evidence.
    pub frozen_keys: u64,
}

/// A double-signing incident. The evidence file identifies the signers.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum EvidenceSubject {
    /// A key signed two events with the same sequence number.
    Events {
        /// The key.
        key: PublicKey,
        /// The sequence number.
        sequence: u64,
    },
    /// Two conflicting checkpoints were signed.
    Heads {
        /// The smaller checkpoint.
        first: EvidenceHead,
        /// The larger checkpoint.
        second: EvidenceHead,
    },
}

/// A checkpoint's size and root.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EvidenceHead {
    /// The number of entries.
    pub size: u64,
    /// The Merkle root hash.
    pub root: Hash,
}

impl From<Subject> for EvidenceSubject {
    fn from(subject: Subject) -> EvidenceSubject {
        let head = |(size, root)| EvidenceHead { size, root };
        match subject {
            Subject::Events { key, sequence } => EvidenceSubject::Events { key, sequence },
            Subject::Heads { first, second } => EvidenceSubject::Heads {
                first: head(first),
                second: head(second),
            },
        }
    }
}
