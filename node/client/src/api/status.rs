//! Node status.

use super::{EvidenceCounts, MeterNotices, Sealing};
use serde::{Deserialize, Serialize};
use std::fmt;
use wattle_formats::hash::Hash;
use wattle_formats::registration::{MeterId, NodeId};
use wattle_market::interval::{DeliveryInterval, Timestamp};

/// `GET /v1/status`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    /// The park id.
    pub park: Hash,
    /// The park's name.
    pub name: String,
    /// The log's origin.
    pub origin: String,
    /// The responding node.
    pub node: NodeId,
    /// The node's Raft role.
    pub role: Role,
    /// The current leader, if known.
    pub leader: Option<NodeId>,
    /// Its Raft term.
    pub term: u64,
    /// The highest Raft index known to be committed.
    pub commit: u64,
    /// The highest applied Raft index.
    pub applied: u64,
    /// Park time by the node's clock.
    pub park_time_ms: Timestamp,
    /// Park clock speed relative to real time. Always 1 outside a testnet.
    pub clock_speed: u32,
    /// The current clock speed, which drops when a testnet is kept running.
    pub clock_speed_now: u32,
    /// The park time of the latest batch, used by all ledger rules.
    pub log_time_ms: Timestamp,
    /// The park's local clock, in minutes ahead of UTC.
    pub utc_offset_minutes: i16,
    /// The next interval whose gate closes.
    pub next_gate: DeliveryInterval,
    /// The next interval to be settled.
    pub next_settlement: DeliveryInterval,
    /// The number of entries in the node's ledger.
    pub tree_size: u64,
    /// The Merkle root hash.
    pub root: Hash,
    /// The state root in the last applied seal.
    pub state_root: Option<Hash>,
    /// The latest sealed checkpoint.
    pub sealed: Option<Sealed>,
    /// Sealing progress. The park can keep committing entries while sealing is stalled.
    pub sealing: Sealing,
    /// The voters.
    pub voters: Vec<NodeId>,
    /// Non-voting replicas.
    pub learners: Vec<NodeId>,
    /// The size of the uncompacted Raft log, in bytes.
    pub window_bytes: u64,
    /// The uncompacted size at which submissions are suspended.
    pub window_bytes_max: u64,
    /// The last durable snapshot.
    pub snapshot: Option<SnapshotStatus>,
    /// The Raft index up to which entries are compacted.
    pub compacted: u64,
    /// The target entry count while the node is syncing the ledger from peers.
    pub catches_up_to: Option<u64>,
    /// Counts of stored and recorded double-signing evidence.
    pub evidence: EvidenceCounts,
    /// Meters with overdue readings.
    pub silent: SilentMeters,
    /// Unreachable peers.
    pub unreached: Vec<UnreachedNode>,
    /// Free disk space for the data directory, in bytes; null if unknown.
    pub disk_free_bytes: Option<u64>,
    /// Whether `wal/` is an old copy that is missing data the node has signed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_forgotten: bool,
    /// Whether the leader contradicts entries that this node has committed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_contradicted: bool,
    /// System time minus park time, while the node ignores a step of its system clock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clock_step_ms: Option<i64>,
    /// Present while ledger time is on hold after an outage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_hold: Option<TimeHold>,
    /// Whether only retired registrar keys endorse the CA of the API certificate.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_retired_authority: bool,
    /// The API certificate's expiry, in real time; null without TLS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_ends_ms: Option<Timestamp>,
    /// Meter faults reported to this node by gateways.
    pub notices: MeterNotices,
    /// The editions of the park and the node.
    pub edition: super::Edition,
    /// The recovery key and restores.
    pub recovery: super::RecoveryStatus,
    /// The software version.
    pub version: String,
}

impl Status {
    /// The clock's current speed, in milliseconds of park time per real millisecond.
    pub fn speed(&self) -> u64 {
        u64::from(self.clock_speed_now.max(1))
    }

    /// The next interval whose gate will still be open when an event arrives: a gate that closes
    /// within a minute of real time is as good as closed.
    pub fn next_open(&self) -> DeliveryInterval {
        let arrival = self.park_time_ms.plus_millis(60_000 * self.speed());
        let next = self.next_gate;
        if next.gate_closure() > arrival {
            return next;
        }
        let soon = arrival.plus_millis(DeliveryInterval::GATE_BEFORE_START_MS);
        DeliveryInterval::containing(soon).next().max(next)
    }
}

/// A hold on ledger time.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeHold {
    /// When it expires; null if only an operator's confirmation of the time ends it.
    pub until_ms: Option<Timestamp>,
}

/// `GET /v1/trust`. Clients verify every item against the keys that they already trust.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrustUpdate {
    /// Signed events that changed administrative keys, oldest first, in hexadecimal.
    pub events: Vec<String>,
    /// CA certificates that the node served while their signer was active, in hexadecimal DER.
    pub authorities: Vec<String>,
    /// The CA certificates that it serves now.
    pub serving: Vec<String>,
}

/// An unreachable peer.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnreachedNode {
    /// The node.
    pub node: NodeId,
    /// The likely cause and remedy; null until a connection attempt fails.
    pub cause: Option<String>,
}

/// Meters with a reading at least 15 minutes overdue.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SilentMeters {
    /// The total count.
    pub count: u64,
    /// The first 20, by id.
    pub first: Vec<SilentMeter>,
}

/// A non-reporting meter.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SilentMeter {
    /// The meter.
    pub meter: MeterId,
    /// The first interval after its last reading.
    pub since: DeliveryInterval,
}

/// A snapshot from which the node starts.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotStatus {
    /// The last Raft index included.
    pub index: u64,
    /// The number of ledger entries covered.
    pub size: u64,
    /// Park time of the last batch.
    pub time_ms: Timestamp,
    /// The file size in bytes.
    pub bytes: u64,
}

/// A node's Raft role.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "RaftRole"))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Proposes batches.
    Leader,
    /// Follows a leader, or waits for one.
    Follower,
    /// Is requesting votes to become leader.
    Candidate,
}

impl fmt::Display for Role {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Role::Leader => "leader",
            Role::Follower => "follower",
            Role::Candidate => "candidate",
        })
    }
}

/// A checkpoint cosigned by a quorum.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sealed {
    /// The number of entries.
    pub size: u64,
    /// The Merkle root hash.
    pub root: Hash,
    /// The cosigning nodes.
    pub cosigners: Vec<NodeId>,
    /// The latest time in a cosignature, in milliseconds of park time.
    pub time_ms: Timestamp,
}

/// `DATA/ready.json`: where a started node listens. It is written once both sockets listen.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ready {
    /// Address of the HTTP API.
    pub api_addr: std::net::SocketAddr,
    /// Address of the peer network.
    pub p2p_addr: std::net::SocketAddr,
    /// The process.
    pub pid: u32,
}
