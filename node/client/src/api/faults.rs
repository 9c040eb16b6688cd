//! The one list of a park's faults.

use serde::{Deserialize, Serialize};
use wattle_formats::registration::{NodeId, ParticipantId};

/// `GET /v1/faults`, and `GET /v1/faults/details` for the office.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Faults {
    /// The faults of this node, of the nodes that it reaches, and of the park.
    pub faults: Vec<Fault>,
    /// The tenants whose phones depend on this node's address. Only the office gets them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub phones: Vec<ParticipantId>,
}

/// A condition that needs the operator.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Fault {
    /// What is wrong.
    pub code: FaultCode,
    /// The node concerned, if any.
    pub node: Option<NodeId>,
    /// The destination, address, date or device concerned. Only the office gets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    /// The last error and its remedy. Only the office gets them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<(String, String)>,
}

/// The kinds of fault.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum FaultCode {
    /// A member is not connected.
    NodeUnreachable,
    /// A node has less than 1 GiB of free disk space.
    DiskLow,
    /// A backup's last round failed, or its directory has vanished.
    BackupFailed,
    /// A continuous backup has not reported for ten minutes.
    BackupStopped,
    /// No backup of the park has succeeded for ten minutes.
    BackupMissing,
    /// A backup is on its node's own disk.
    BackupOnOwnDisk,
    /// A node's TLS certificate expires within 60 days, or a retired key signed its CA.
    CertificateExpiring,
    /// A node's certificate does not cover its new address.
    AddressChanged,
    /// The access of an office browser expires within 14 days.
    KeyExpiring,
    /// The park has no recovery key.
    RecoveryKeyMissing,
    /// A fault that only a newer version knows.
    #[serde(other)]
    Other,
}

impl Fault {
    /// A fault without details.
    pub fn new(code: FaultCode, node: Option<NodeId>) -> Fault {
        Fault {
            code,
            node,
            subject: None,
            error: None,
        }
    }

    /// Names what the fault concerns.
    #[must_use]
    pub fn about(self, subject: impl ToString) -> Fault {
        Fault {
            subject: Some(subject.to_string()),
            ..self
        }
    }
}

impl FaultCode {
    /// The name in JSON, metrics and alerts.
    pub fn name(self) -> String {
        serde_json::json!(self)
            .as_str()
            .unwrap_or_default()
            .to_owned()
    }

    /// The code with this name.
    pub fn named(name: &str) -> FaultCode {
        serde_json::from_value(name.into()).unwrap_or(FaultCode::Other)
    }

    /// Whether it is a missing precaution, rather than something that has stopped working.
    pub fn is_precaution(self) -> bool {
        matches!(
            self,
            Self::BackupMissing
                | Self::BackupOnOwnDisk
                | Self::KeyExpiring
                | Self::RecoveryKeyMissing
        )
    }
}
