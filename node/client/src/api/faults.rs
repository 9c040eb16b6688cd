//! The one list of a park's faults.

use serde::{Deserialize, Serialize};
use wattle_formats::registration::{NodeId, ParticipantId};

/// `GET /v1/faults`, and `GET /v1/faults/details` for the office.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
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
pub struct Fault {
    /// What is wrong.
    pub code: FaultCode,
    /// The node concerned, if any.
    pub node: Option<NodeId>,
    /// The destination, address, date or device concerned. Only the office gets that of a backup,
    /// a browser, a new address or a bug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    /// The last error and its remedy. Only the office gets them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<(String, String)>,
    /// What has stopped because of it. These are not listed as faults of their own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub consequences: Vec<FaultCode>,
}

/// The kinds of fault.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FaultCode {
    /// A member does not answer.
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
    /// Two running nodes cannot reach each other.
    LinkDown,
    /// No leader is known, so nothing can be recorded.
    NoLeader,
    /// Too few voters sign the seals.
    SealingStalled,
    /// A node is fetching entries that it missed.
    CatchingUp,
    /// A node's data is an old copy that lacks what it has signed or acknowledged.
    DataLost,
    /// The leader contradicts entries that a node has committed.
    LedgerContradicted,
    /// A node's uncompacted Raft log is over half its limit.
    RaftLogFull,
    /// A node has a damaged history file that no peer has supplied.
    HistoryDamaged,
    /// A node has a damaged index file.
    IndexDamaged,
    /// Ledger time is on hold after an outage of more than three days.
    TimeHeld,
    /// Ledger time is on hold so that no month closes within a day of an outage.
    CloseHeld,
    /// Ledger time is ahead of the clock.
    LedgerAhead,
    /// A node is ignoring a step of its system clock.
    ClockStepped,
    /// The nodes' clocks differ.
    ClockSkew,
    /// A restore has not been finished.
    RecoveryPending,
    /// The registrar has halted the market.
    MarketHalted,
    /// A tariff needs a holiday calendar that is missing.
    CalendarMissing,
    /// Spot prices have been missing for more than eight days.
    SpotPricesMissing,
    /// An interval could not be settled, or the last month could not be closed.
    SettlementHeld,
    /// Meters are not reporting.
    MetersSilent,
    /// A gateway reports a fault of a meter.
    MeterFailed,
    /// A node has evidence of double-signing that is not in the ledger.
    EvidenceUnrecorded,
    /// Meter keys are frozen for double-signing.
    KeysFrozen,
    /// A node's publicly trusted certificate has not been renewed.
    PublicCertificateExpiring,
    /// A node cannot deliver alerts to a webhook.
    WebhookFailing,
    /// A node's API is near its connection limit.
    ConnectionsFull,
    /// A gateway reports that a site with a battery has lost the grid.
    OffGrid,
    /// Two machines have run with one node's keys. The subject has the address of the one that
    /// continues, a comma, and the address of the one that stops.
    NodeCloned,
    /// Two nodes have committed different entries at the same position. The subject is the second
    /// node. Either may have the ledger that should be kept.
    LedgerForked,
    /// A bug has stopped a request or a background calculation within the last day. The subject is
    /// its source line. The node keeps running.
    InternalError,
    /// A month still awaits its approval 28 days after its end. The subject is that month.
    ApprovalOverdue,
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
            consequences: Vec::new(),
        }
    }

    /// The fault as anyone may see it.
    #[must_use]
    pub fn without_private_details(mut self) -> Fault {
        if self.code.has_private_details() {
            (self.subject, self.error) = (None, None);
        }
        self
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

    /// Whether the fault's subject and error are visible only to the office.
    pub fn has_private_details(self) -> bool {
        matches!(
            self,
            Self::BackupFailed
                | Self::BackupStopped
                | Self::BackupOnOwnDisk
                | Self::AddressChanged
                | Self::KeyExpiring
                | Self::WebhookFailing
                | Self::InternalError
                | Self::Other
        )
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
