//! The status of a witness, of a node's witnesses and of the logs that its park follows.

use super::Extent;
use serde::{Deserialize, Serialize};
use wattle_formats::hash::Hash;
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;

/// `GET /v1/witness` of a witness.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WitnessStatus {
    /// The witness's name.
    pub name: String,
    /// The verifier key, as used in trust policies.
    pub vkey: String,
    /// Configured logs, by ID.
    pub logs: Vec<WitnessedLog>,
}

/// A log that the witness is configured for.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WitnessedLog {
    /// The log's name.
    pub origin: String,
    /// SHA-256 of the origin, which names the log in paths.
    pub id: String,
    /// Size of the last checkpoint that it cosigned.
    pub size: Option<u64>,
    /// Its root.
    pub root: Option<Hash>,
    /// When it last cosigned it, in seconds since 1970.
    pub cosigned_at: Option<u64>,
    /// The number of conflicting checkpoint pairs stored by the witness.
    pub contradictions: u64,
}

/// A configured witness, in `GET /v1/witnesses`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AskedWitness {
    /// The witness's name.
    pub name: String,
    /// Its verifier key.
    pub vkey: String,
    /// The witness's URL.
    pub url: String,
    /// Size of the last checkpoint of this park that it cosigned for this node.
    pub size: Option<u64>,
    /// The time in that cosignature, in seconds since 1970 by the witness's clock.
    pub cosigned_at: Option<u64>,
    /// The last request's error; null if it succeeded or none was made.
    pub error: Option<String>,
}

/// `GET /v1/logs`: checkpoints recorded from other ledgers.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FollowedLogs {
    /// Followed ledgers, by origin.
    pub logs: Vec<FollowedLog>,
    /// The position of this park's ledger.
    pub log: Extent,
}

/// A ledger that the park follows.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FollowedLog {
    /// The log's name.
    pub origin: String,
    /// The trust policy used to verify its checkpoints.
    pub policy: String,
    /// The last checkpoint recorded.
    pub latest: Option<RecordedCheckpoint>,
    /// Conflicting checkpoints, if any were recorded.
    pub contradiction: Option<RecordedContradiction>,
}

/// A checkpoint recorded from another ledger.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedCheckpoint {
    /// The number of entries in the other ledger.
    pub size: u64,
    /// The Merkle root hash.
    pub root: Hash,
    /// The earliest time among its cosignatures, in seconds since 1970.
    pub cosigned_at: u64,
    /// When it was recorded, in park time.
    pub recorded_at_ms: Timestamp,
    /// The index of the entry that contains the checkpoint.
    pub leaf: u64,
    /// The node that recorded it.
    pub node: NodeId,
}

/// Two conflicting checkpoints of the same size, both signed by a followed ledger's quorum.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedContradiction {
    /// The size of both.
    pub size: u64,
    /// The root recorded first.
    pub root: Hash,
    /// The index of the entry that recorded the first root.
    pub leaf: u64,
    /// The conflicting root.
    pub other_root: Hash,
    /// The index of the entry that recorded the conflicting root.
    pub other_leaf: u64,
}
