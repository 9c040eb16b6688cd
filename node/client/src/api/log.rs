//! The ledger's entries as lines that people read.

use serde::{Deserialize, Serialize};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::WattHours;

use super::Extent;

/// `GET /v1/log`: consecutive entries.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogPage {
    /// One line for each entry, or for each in the participant's view, oldest first.
    pub lines: Vec<LogLine>,
    /// The `from` of the next request, which any node can answer.
    pub next: u64,
    /// The number of times that the park was restored. Pass it to the next request.
    pub restores: u64,
    /// The ledger position.
    pub log: Extent,
}

/// One entry.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogLine {
    /// Its number.
    pub entry: u64,
    /// The ledger time of its batch.
    pub time_ms: Timestamp,
    /// The name of its action or fact, such as `place_orders`.
    pub kind: String,
    /// Who signed it; null if the ledger derived it.
    pub signer: Option<String>,
    /// The participants whom it concerns, unless it concerns the whole park.
    pub participants: Vec<ParticipantId>,
    /// What happened. The wording may change between versions.
    pub text: String,
    /// Whether the nodes had sealed it when it was read.
    pub is_sealed: bool,
    /// Whether it is a meter's reading, a settlement's posting, a batch header or a seal.
    pub is_routine: bool,
    /// The interval that it settles, and the energy of that interval's surplus pool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<(DeliveryInterval, WattHours)>,
    /// Whether it is the initial settlement of a point that bought or sold in the surplus pool.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_pool_trade: bool,
}
