//! What a node knows about backups.

use serde::{Deserialize, Serialize};

/// `GET /v1/backup`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupStatus {
    /// Real seconds since a complete backup last reported to this node. Null if none has.
    pub age_s: Option<u64>,
    /// Whether no backup has reported for an hour of this node's running time.
    pub is_overdue: bool,
}

/// The body of `POST /v1/backup/report`: the result of one round.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupReport {
    /// The backup's directory.
    pub destination: String,
    /// Why the round failed, and the remedy.
    pub error: Option<(String, String)>,
    /// Whether more rounds will follow.
    pub is_continuous: bool,
    /// Whether it runs on the node's machine.
    pub is_on_node: bool,
    /// Whether it shares a file system with the node's data.
    pub is_on_own_disk: bool,
}
