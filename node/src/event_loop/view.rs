//! The read-only view of the node that queries receive.

use crate::evidence::EvidenceStore;
use crate::history::History;
use crate::index::Index;
use crate::snapshots::Snapshots;
use crate::storage::Storage;
use crate::watch::Watch;
use wattle_market::interval::Timestamp;
use wattle_replica::replica::Replica;
use wattle_state::ledger::Ledger;

/// A consistent view of the node between two rounds.
pub struct View<'a> {
    /// The replica.
    pub replica: &'a Replica,
    /// The index of leaf positions.
    pub index: &'a Index,
    /// The leaves.
    pub history: &'a History,
    /// The write-ahead log.
    pub storage: &'a Storage,
    /// Stored evidence of double-signing.
    pub evidence: &'a EvidenceStore,
    /// Its snapshots.
    pub snapshots: &'a Snapshots,
    /// The monitoring state behind operator messages.
    pub watch: &'a Watch,
    /// Park time.
    pub now: Timestamp,
    /// Counters since startup.
    pub counters: Counters,
}

impl View<'_> {
    /// The ledger, as far as entries are applied.
    pub fn ledger(&self) -> &Ledger {
        self.replica.ledger()
    }
}

/// Counts since the start.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counters {
    /// Events submitted by clients.
    pub submissions: u64,
    /// Answers to them.
    pub replies: u64,
    /// Clients that wait now.
    pub waiting: u64,
    /// Messages for peers.
    pub sent: u64,
    /// Alarms.
    pub alarms: u64,
    /// Pieces of evidence that were kept, or extended.
    pub evidence: u64,
    /// Disk syncs.
    pub syncs: u64,
    /// The longest round.
    pub pause: super::Pause,
}
