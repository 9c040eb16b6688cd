//! Replica configuration and startup errors.

use wattle_formats::edition::Editions;
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::NodeId;

/// A replica's configuration.
#[derive(Debug, Clone)]
pub struct Config {
    /// The park's genesis, which lists the initial voters.
    pub genesis: Genesis,
    /// This node's ID.
    pub node: NodeId,
    /// This node's keys, which must match the genesis or its registration.
    pub keys: NodeKeys,
    /// The registrar's signed registration of a node that is not in the genesis.
    pub registration: Option<Vec<u8>>,
    /// The minimum election timeout in ticks; the actual one is up to twice as long. A round trip
    /// should take less than a third of it.
    pub election_ticks: usize,
    /// Ticks between a leader's heartbeats; less than `election_ticks`.
    pub heartbeat_ticks: usize,
    /// The seed for election timeouts.
    pub seed: u64,
    /// How far a leader's batch time may be ahead of this node's clock, in milliseconds of park
    /// time; beyond it the batch is refused.
    pub clock_ahead_max_ms: u64,
    /// The most time that a receipt allows for recording its event, in milliseconds of park time.
    pub promise_ms: u64,
    /// The limit on bytes of uncompacted Raft entries, at which new events are rejected.
    pub window_bytes_max: u64,
    /// When a snapshot is taken.
    pub snapshots: SnapshotRule,
    /// The editions that this binary supports: [`wattle_formats::edition::EDITIONS`], except in
    /// tests of partly upgraded parks.
    pub editions: Editions,
}

/// A snapshot is taken when the entries applied since the last one reach either limit. The log is
/// compacted up to the second-newest snapshot, so it holds one to two times the limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SnapshotRule {
    /// Bytes of entries.
    pub bytes: u64,
    /// Number of entries.
    pub entries: u64,
}

/// The private keys that a replica signs with.
#[derive(Debug, Clone)]
pub struct NodeKeys {
    /// Signs batch headers.
    pub batch: SigningKey,
    /// Signs checkpoints as the log.
    pub log: SigningKey,
    /// Cosigns checkpoints.
    pub cosigner: SigningKey,
    /// Signs receipts for promised events.
    pub receipt: SigningKey,
}

/// Why a replica does not start. Nothing has been changed.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// Neither the genesis nor a registration names the node.
    #[error(
        "node {0} is not in the genesis file or a registration; check the node ID and \
         `registration` in the configuration"
    )]
    UnknownNode(NodeId),
    /// A key is not the one that the genesis names.
    #[error(
        "the {role} key does not match the genesis file for node {node}; check the node's key files"
    )]
    OtherKey {
        /// This node.
        node: NodeId,
        /// What the key is for.
        role: &'static str,
    },
    /// The election or heartbeat ticks are invalid.
    #[error("election ticks must exceed heartbeat ticks, and both must be positive")]
    Ticks,
    /// The stored data contradicts itself.
    #[error(
        "the stored data is inconsistent, so the node cannot vote safely: {reason}; rejoin under \
         a new id"
    )]
    DurableInvalid {
        /// The inconsistency.
        reason: String,
    },
    /// The snapshot could be read, but its ledger cannot be restored or does not match.
    #[error(
        "invalid snapshot at Raft index {index}: {reason}; move it out of the snapshots \
         directory, keep it as evidence and restart"
    )]
    Snapshot {
        /// Its Raft index.
        index: u64,
        /// Why the snapshot is invalid.
        reason: String,
    },
    /// Raft refused its configuration.
    #[error("cannot start Raft")]
    Raft(#[source] raft::Error),
}
