//! How much of the log was committed and sealed when a response was produced.

use serde::{Deserialize, Serialize};
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;

/// Response header of a node that is cut off from the majority or catching up: the age of its last
/// entry, in milliseconds of park time.
pub const STALE_HEADER: &str = "wattle-stale-ms";

/// The ledger position that a response reflects.
///
/// *Committed* entries are stored by a quorum and applied by this node. *Sealed* entries are
/// covered by a checkpoint that a quorum has cosigned. *Final* describes an interval whose
/// settlement can no longer change.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extent {
    /// The number of committed entries reflected in the response.
    pub committed: u64,
    /// The number of sealed entries.
    pub sealed: u64,
}

impl Extent {
    /// Whether a committed entry is also sealed.
    pub fn stage(&self, entry: u64) -> Stage {
        if entry < self.sealed {
            Stage::Sealed
        } else {
            Stage::Committed
        }
    }
}

/// An entry's confirmation status.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// Stored by a quorum of nodes.
    Committed,
    /// Also covered by a checkpoint that a quorum has cosigned.
    Sealed,
}

impl Stage {
    /// The stage's name in lower case.
    pub fn name(self) -> &'static str {
        match self {
            Stage::Committed => "committed",
            Stage::Sealed => "sealed",
        }
    }
}

/// Sealing progress as seen by this node.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sealing {
    /// Signatures required for a seal.
    pub needed: usize,
    /// Voters eligible to cosign.
    pub voters: usize,
    /// Nodes known to have cosigned the latest seal.
    pub cosigners: Vec<NodeId>,
    /// The number of unsealed entries.
    pub unsealed: u64,
    /// The ledger time at which the oldest pending seal was due; null if none is pending.
    pub waiting_since_ms: Option<Timestamp>,
}
