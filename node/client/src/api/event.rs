//! Event outcomes.

use super::Extent;
use serde::{Deserialize, Serialize};
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::Role;
use wattle_formats::rejection::Rejection;

/// The header of a submission that needs no receipt (RFC 7240).
pub const NO_RECEIPT: (&str, &str) = ("prefer", "return=minimal");

/// A recorded event: `200` of `POST /v1/events`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventOutcome {
    /// SHA-256 of the event's bytes.
    pub event: Hash,
    /// The ledger entry index of the committed event.
    pub leaf: u64,
    /// The size of a sealed checkpoint that covers the entry; null if not yet sealed.
    pub sealed: Option<u64>,
    /// One result per list item, or a single result if the action is not a list or was rejected
    /// entirely.
    pub items: Vec<ItemOutcome>,
    /// The node's signed commitment to include the event in the sealed ledger on time, in hex.
    /// Returned only for the first submission.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receipt: Option<String>,
}

/// The result of one item.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemOutcome {
    /// 0 if accepted, otherwise the stable rejection code.
    pub code: u16,
    /// `accepted`, or the stable rejection name.
    pub name: String,
    /// The reason and remedy; empty if the item was accepted.
    pub sentence: String,
}

/// A pending event: the `202` response to `POST /v1/events`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventPending {
    /// SHA-256 of the event's bytes.
    pub event: Hash,
    /// The node's signed receipt, in hex. Returned only to the submitter.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receipt: Option<String>,
}

/// `GET /v1/events/{hash}/receipts`: receipts for an unsealed event.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventReceipts {
    /// SHA-256 of the event's bytes.
    pub event: Hash,
    /// Receipts in hex (`docs/reference/formats.md`, section 12): this node's first, then those of
    /// leaders it forwarded the event to.
    pub receipts: Vec<String>,
}

/// `GET /v1/events/{hash}`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "state", rename_all = "snake_case")]
pub enum EventState {
    /// Recorded in the ledger.
    Committed(EventOutcome),
    /// Stored on this node and being forwarded to the leader.
    Pending(EventPending),
}

/// `GET /v1/keys/{key}`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyStatus {
    /// The key.
    pub key: PublicKey,
    /// The key's role.
    pub role: Role,
    /// The sequence number for the next event.
    pub next_sequence: u64,
    /// The index of the entry that registered the key.
    pub added: u64,
    /// The index of the entry that revoked or replaced the key.
    pub revoked: Option<u64>,
    /// Whether the key is frozen for double-signing. Only the registrar can unfreeze it.
    pub frozen: bool,
    /// The sequence numbers that restores have skipped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skipped: Vec<super::Skipped>,
    /// The ledger position of this response.
    pub log: Extent,
}

impl EventOutcome {
    /// Builds an outcome from the ledger's code for each item: 0 or a rejection code.
    pub fn from_codes(event: Hash, leaf: u64, codes: &[u16]) -> EventOutcome {
        EventOutcome {
            event,
            leaf,
            sealed: None,
            items: codes.iter().map(|code| (*code).into()).collect(),
            receipt: None,
        }
    }

    /// Marks the outcome as sealed if the sealed part of `log` includes its leaf.
    #[must_use]
    pub fn within(self, log: &Extent) -> EventOutcome {
        let sealed = (self.leaf < log.sealed).then_some(log.sealed);
        EventOutcome { sealed, ..self }
    }

    /// The first rejected item, with its index.
    pub fn first_refusal(&self) -> Option<(usize, &ItemOutcome)> {
        self.items
            .iter()
            .enumerate()
            .find(|(_, item)| !item.is_accepted())
    }
}

impl ItemOutcome {
    /// Whether the item was accepted.
    pub fn is_accepted(&self) -> bool {
        self.code == 0
    }
}

impl From<u16> for ItemOutcome {
    fn from(code: u16) -> ItemOutcome {
        let (name, sentence) = match (code, Rejection::from_code(code)) {
            (0, _) => ("accepted", ""),
            (_, Some(rejection)) => (rejection.name(), rejection.sentence()),
            (_, None) => (
                "unknown",
                "This version does not recognize the rejection code; upgrade Wattle.",
            ),
        };
        ItemOutcome {
            code,
            name: name.to_owned(),
            sentence: sentence.to_owned(),
        }
    }
}
