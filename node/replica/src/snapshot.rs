//! Snapshots, which capture the state at a Raft entry so that the log can be compacted.
//!
//! Snapshots are never sent to peers. A lagging peer fetches leaves and replays them, so every node
//! computes its own state.

use crate::position::{EntryId, SignedHead};
use wattle_formats::hash::Hash;
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;
use wattle_state::ledger::Ledger;

/// A copy of the ledger that another thread can serialize while consensus continues.
#[derive(Debug, Clone)]
pub struct FrozenLedger {
    /// Its position in the log.
    pub head: SnapshotHead,
    /// The copy, which shares most of its memory with the replica's ledger.
    pub ledger: Ledger,
}

impl FrozenLedger {
    /// Serializes it in memory.
    pub fn into_snapshot(mut self) -> Snapshot {
        let ledger = self.ledger.snapshot().to_bytes();
        Snapshot {
            head: self.head,
            ledger,
        }
    }
}

/// The head's root determines the ledger.
impl PartialEq for FrozenLedger {
    fn eq(&self, other: &FrozenLedger) -> bool {
        self.head == other.head
    }
}

impl Eq for FrozenLedger {}

/// A snapshot, as it is written and read back.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Snapshot {
    /// The snapshot's metadata.
    pub head: SnapshotHead,
    /// The ledger, by [`wattle_state::ledger::Ledger::snapshot`].
    pub ledger: Vec<u8>,
}

/// A snapshot's metadata.
#[derive(Debug, Clone, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub struct SnapshotHead {
    /// The last applied entry, with that entry's own term.
    pub entry: EntryId,
    /// Who votes after that entry.
    pub roster: Roster,
    /// The number of leaves.
    pub size: u64,
    /// The Merkle root of the leaves.
    pub root: Hash,
    /// Park time of the last batch.
    pub time: Timestamp,
    /// The log's last seals, smallest first: a node signs the last one again when it starts.
    pub seals: Vec<SignedHead>,
}

/// The members of the Raft cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub struct Roster {
    /// The voting members.
    pub voters: Vec<NodeId>,
    /// The non-voting members.
    pub learners: Vec<NodeId>,
}

impl Roster {
    /// Whether `node` is a voter or a learner.
    pub fn contains(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.learners.contains(&node)
    }
}

/// A catch-up target for a follower whose next entry is compacted: the ledger's size and root after
/// a Raft entry. The follower fetches the missing leaves and computes the state from them.
#[derive(Debug, Clone, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub struct Manifest {
    /// The receiver.
    pub to: NodeId,
    /// The leader.
    pub from: NodeId,
    /// The leader's term.
    pub term: u64,
    /// The entry after which the log has this size and root; the term is the entry's.
    pub entry: EntryId,
    /// The members after that entry.
    pub roster: Roster,
    /// The number of leaves.
    pub size: u64,
    /// The Merkle root of the leaves.
    pub root: Hash,
}
