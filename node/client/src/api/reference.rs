//! Deposits and withdrawals, looked up by bank reference.

use super::Extent;
use serde::{Deserialize, Serialize};
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::Timestamp;
use wattle_market::units::Money;

/// The lookup key of a reference: its SHA-256 hash, so that any text fits in a URL.
pub fn reference_hash(reference: &str) -> Hash {
    sha256(&[reference.as_bytes()])
}

/// `GET /v1/references/{hash}`: all deposits and withdrawals with this reference. Requires an
/// administrative role.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct References {
    /// Transactions, in ledger order.
    pub moved: Vec<Referenced>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// A deposit or withdrawal with a reference.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Referenced {
    /// The ledger entry index.
    pub leaf: u64,
    /// The account holder.
    pub participant: ParticipantId,
    /// Positive for a deposit, negative for a withdrawal.
    pub amount: Money,
    /// When the treasurer signed it.
    pub issued_at_ms: Timestamp,
}
