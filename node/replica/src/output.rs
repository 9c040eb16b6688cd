//! The outputs of a replica.
//!
//! The node must perform outputs in order and complete each before the next. In particular,
//! [`Output::Persist`] must be durable before any later output. If an output cannot be performed,
//! the node must stop.

use crate::input::ClientId;
pub use crate::position::EntryId;
pub use crate::position::SignedHead;
use crate::snapshot::{FrozenLedger, Snapshot};
use wattle_formats::event::{SignedEvent, event_hash};
use wattle_formats::evidence::Evidence;
use wattle_formats::hash::Hash;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;
use wattle_formats::rejection::Rejection;

/// An action that the node must perform for the replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Output {
    /// Must be durable before any later output is performed.
    Persist(WriteBatch),
    /// Hand bytes to a peer; may be lost.
    Send {
        /// The peer.
        to: NodeId,
        /// One encoded [`crate::message::PeerMessage`].
        bytes: Vec<u8>,
    },
    /// Append leaves to the history, of which the first has the given index.
    Append {
        /// Index of the first leaf in the log.
        first: u64,
        /// The leaves' bytes.
        leaves: Vec<Vec<u8>>,
    },
    /// Persist a snapshot, then report [`crate::input::Input::SnapshotStored`]. Other outputs need
    /// not wait. All leaves it covers have been appended. The previous snapshot must be kept.
    Snapshot(Box<Snapshot>),
    /// Replaces [`Output::Snapshot`] in a replica made by [`crate::replica::Replica::streaming`].
    Frozen(Box<FrozenLedger>),
    /// Send a peer that is catching up the leaves from `first` on, with a consistency proof against
    /// the tree of `size` leaves. Send at least one leaf, and otherwise at most
    /// [`crate::limits::PIECE_BYTES_MAX`] bytes. This output may fail.
    SendLeaves {
        /// The peer.
        to: NodeId,
        /// Index of the first leaf; below `size`.
        first: u64,
        /// The tree's size. At least this many leaves have been appended.
        size: u64,
    },
    /// A checkpoint has its quorum of cosignatures: write the partial tiles of its size if the
    /// history still has that size or more, then replace `checkpoint`. Sizes ascend, and the same
    /// size may come again with more signatures.
    Publish {
        /// The checkpoint's tree size.
        size: u64,
        /// The signed note.
        note: String,
    },
    /// Tell a client that its event is stored and will be forwarded to each new leader.
    Promise {
        /// The client of an earlier submission, which still waits for the answer.
        client: ClientId,
        /// The receipt's body and signature, if the client wants one.
        receipt: Option<Vec<u8>>,
    },
    /// Answer a client.
    Reply {
        /// The client of an earlier submission.
        client: ClientId,
        /// The answer.
        response: Response,
    },
    /// Replace the set of peers that the network accepts.
    Peers(Vec<NodeRecord>),
    /// Tell the operator; the replica goes on.
    Alarm(Alarm),
    /// Store a finding as evidence. The same finding may be reported again, even after a restart.
    Found(Finding),
    /// Stop the node, because continuing could contradict what it has signed or acknowledged.
    Stop {
        /// The cause and the remedy.
        reason: String,
    },
}

/// Two signed statements that contradict each other; every signature was checked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Finding {
    /// Two conflicting checkpoints. A later finding for the same pair may have more signatures.
    Heads(Box<Evidence>),
    /// An event whose key has already used the same sequence number for another event.
    SequenceUsed {
        /// Index of the leaf with the other event.
        leaf: u64,
        /// The event.
        event: Box<SignedEvent>,
    },
}

/// Changes that must be persisted atomically.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WriteBatch {
    /// If set, first discard all entries and continue after this one, which a snapshot covers.
    pub restarted: Option<EntryId>,
    /// Entries to append; those already stored with the same or a higher index are replaced and
    /// whatever follows them is removed, in the same atomic write.
    pub entries: Vec<StoredEntry>,
    /// Discard entries up to and including this one, which a durable snapshot covers.
    pub compacted: Option<EntryId>,
    /// The new hard state, if it changed.
    pub hard_state: Option<StoredHardState>,
    /// The checkpoint that this node has just signed or, if it is not a voter, published.
    pub signed: Option<SignedHead>,
    /// Events promised to clients, to be resent until they are applied.
    pub pending_added: Vec<PendingEvent>,
    /// Receipts for pending events, issued by this node or by leaders that it forwarded them to.
    pub receipts_added: Vec<StoredReceipt>,
    /// Hashes of events that were applied or permanently rejected. Their receipts are removed too.
    pub pending_removed: Vec<Hash>,
}

/// A Raft entry as it is stored.
#[derive(Debug, Clone, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub struct StoredEntry {
    /// Raft index, from 1.
    pub index: u64,
    /// Raft term.
    pub term: u64,
    /// An encoded batch; empty for the entry with which a leader opens its term.
    pub data: Vec<u8>,
}

/// Raft's hard state as it is stored.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub struct StoredHardState {
    /// The current term.
    pub term: u64,
    /// Whom this node voted for in it; 0 for nobody.
    pub vote: u64,
    /// The commit index.
    pub commit: u64,
}

/// An event that this node accepted from a client and forwards to the leader.
#[derive(Debug, Clone, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub struct PendingEvent {
    /// Body and signature.
    pub event: Vec<u8>,
}

/// A receipt for a pending event. At most one is kept per issuing node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredReceipt {
    /// SHA-256 of the event's bytes.
    pub event: Hash,
    /// The issuing node.
    pub node: NodeId,
    /// Body and signature.
    pub receipt: Vec<u8>,
}

/// The persisted state, as read at startup.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Durable {
    /// The newest intact snapshot.
    pub snapshot: Option<Box<Snapshot>>,
    /// The entry before the first one that is stored.
    pub start: EntryId,
    /// The Raft entries after it, in order.
    pub entries: Vec<StoredEntry>,
    /// The hard state.
    pub hard_state: StoredHardState,
    /// The last checkpoint signed.
    pub signed: Option<SignedHead>,
    /// Promised events that were not yet applied.
    pub pending: Vec<PendingEvent>,
    /// The receipts for them.
    pub receipts: Vec<StoredReceipt>,
}

/// The answer to a submission.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Response {
    /// The event is in the log.
    Committed {
        /// SHA-256 of its bytes.
        event: Hash,
        /// Index of its leaf.
        leaf: u64,
        /// For each item, 0 or a rejection code.
        outcome: Vec<u16>,
    },
    /// The event was not recorded, and resending the same bytes will not help. The exceptions are
    /// an unknown key, a sequence number too far ahead and an exhausted quota: a lagging node may
    /// report these prematurely, and the same bytes may be recorded later.
    Refused(Rejection),
    /// The node has too many pending events or waiting clients. Retry shortly.
    Busy,
    /// The park's window of uncompacted Raft entries is full; an operator must act.
    Full,
    /// Ledger time is on [hold](crate::time::Hold); the event was not stored. Resend it later.
    TimeHeld,
    /// The node has no usable leader, so the event was not stored. Try another node.
    NoLeader,
    /// Some nodes do not support the event, so it was not stored. It can be resent once they are
    /// upgraded.
    TooOld {
        /// Ids ascending.
        nodes: Vec<NodeId>,
    },
}

/// A condition to report to the operator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Alarm {
    /// This node was removed from the park and has no part in it any more.
    Removed,
    /// A peer's message was not acceptable and was dropped.
    PeerMessageRefused {
        /// The peer.
        from: NodeId,
        /// Why.
        reason: String,
    },
    /// A committed entry held an invalid batch and produced no leaves.
    BatchRefused {
        /// Raft index.
        index: u64,
        /// Why.
        reason: String,
    },
    /// A peer cosigned another root than this node computed at the same size.
    RootsDiffer {
        /// The peer.
        peer: NodeId,
        /// The tree size.
        size: u64,
    },
    /// This node is too far behind for the leader's entries and asks its peers for leaves.
    CatchingUp {
        /// The current ledger size.
        from: u64,
        /// The target ledger size.
        to: u64,
    },
    /// A node cannot join or be promoted until it announces support for the park's edition.
    ProgramTooOld {
        /// The node.
        node: NodeId,
    },
    /// This node has caught up.
    CaughtUp {
        /// The ledger size.
        size: u64,
    },
    /// A leader's batch time is ahead of this node's clock by more than the bound.
    LeaderClockAhead {
        /// The leader.
        leader: NodeId,
        /// By how many milliseconds of park time.
        ahead_ms: u64,
    },
}

impl Durable {
    /// Applies a write in memory, as the node's storage does on disk.
    ///
    /// # Panics
    /// If the entries leave a gap, which indicates a bug in the replica.
    pub fn store(&mut self, write: WriteBatch) {
        if let Some(start) = write.restarted {
            self.start = start;
            self.entries.clear();
        }
        if let Some(first) = write.entries.first() {
            let kept = first.index - self.start.index - 1;
            let kept = usize::try_from(kept).expect("entries in memory");
            assert!(kept <= self.entries.len(), "entries leave no gap");
            self.entries.truncate(kept);
            self.entries.extend(write.entries);
        }
        if let Some(start) = write.compacted {
            self.entries.retain(|entry| entry.index > start.index);
            self.start = start;
        }
        self.hard_state = write.hard_state.unwrap_or(self.hard_state);
        self.signed = write.signed.or(self.signed);
        let removed = |event: &Hash| write.pending_removed.contains(event);
        self.pending
            .retain(|pending| !removed(&event_hash(&pending.event)));
        self.pending.extend(write.pending_added);
        self.receipts.retain(|receipt| !removed(&receipt.event));
        self.receipts.extend(write.receipts_added);
    }
}
