//! What a node knows about backups.

use serde::{Deserialize, Serialize};

/// `GET /v1/backup`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct BackupStatus {
    /// Real seconds since a complete backup last reported to this node. Null if none has.
    pub age_s: Option<u64>,
    /// Whether no backup has reported for an hour of this node's running time.
    pub is_overdue: bool,
}
