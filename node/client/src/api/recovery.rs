//! Editions, the recovery key and restores.

use serde::{Deserialize, Serialize};
use wattle_formats::hash::Hash;
use wattle_formats::hex;
use wattle_formats::keys::PublicKey;
use wattle_formats::recovery::Request;
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;

/// Nodes of a restored park send `PARK:SEQUENCE` in this header. Each restore raises the number.
pub const RESTORED_HEADER: &str = "wattle-restored";
/// The problem name of a private read that waits for the end of a recovery.
pub const RECOVERY_PENDING: &str = "recovery_pending";

/// The editions of a park and a node.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edition {
    /// The edition that the ledger requires.
    pub park: u32,
    /// The newest edition that the responding node supports.
    pub node: u32,
}

/// A park's recovery key and restores.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryStatus {
    /// The recovery key, if one is set.
    pub key: Option<PublicKey>,
    /// The ID of the last recovery request, which the next one must name.
    pub previous: Hash,
    /// Whether payouts, month close and private reads wait for the office.
    pub pending: bool,
    /// Every restore, oldest first.
    pub restores: Vec<RestorePoint>,
}

/// A point from which the ledger was continued on new voters.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestorePoint {
    /// The ID with which regulators and witnesses accept the restore.
    pub id: Hash,
    /// The number of entries kept.
    pub size: u64,
    /// Their root hash.
    pub root: Hash,
    /// The park time of the last batch kept.
    pub time_ms: Timestamp,
}

/// `GET /v1/restores`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedRestores {
    /// The responding node.
    pub node: NodeId,
    /// The signed plan of each restore in its ledger, oldest first, in hexadecimal.
    pub plans: Vec<String>,
}

impl SignedRestores {
    /// A node's answer.
    pub fn new(node: NodeId, plans: &[Request]) -> SignedRestores {
        let plans = plans.iter().map(|plan| hex::encode(&plan.to_file()));
        SignedRestores {
            node,
            plans: plans.collect(),
        }
    }

    /// The plans that can be parsed. Their signatures are not checked.
    pub fn parsed(&self) -> impl Iterator<Item = Request> {
        let plans = self.plans.iter();
        plans.filter_map(|text| Request::from_file(&hex::decode(text).ok()?))
    }
}

/// Sequence numbers that a restore skipped. Events that carry them are not in the ledger.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Skipped {
    /// The key's last sequence number before the restore.
    pub after: u64,
    /// The last one skipped.
    pub through: u64,
}

impl Skipped {
    /// Whether any of the ranges contains a sequence number.
    pub fn any(ranges: &[Skipped], sequence: u64) -> bool {
        ranges
            .iter()
            .any(|range| range.after < sequence && sequence <= range.through)
    }
}
