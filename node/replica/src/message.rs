//! Messages between replicas, in Wattle's size-limited encoding.
//!
//! Raft's protobuf decoder never sees network input. A message arrives as a [`PeerMessage`] and is
//! converted to Raft's type only after passing the guard. Messages that peers must not send
//! (proposals, leadership transfers, read requests and local messages) have no encoding. Membership
//! changes travel only as signed entries. A Raft snapshot is sent as a [`Manifest`], which
//! identifies the state without containing it.

use crate::limits::{
    APPEND_BYTES_MAX, APPEND_ENTRIES_MAX, ENTRY_OVERHEAD_BYTES, PEER_MESSAGE_BYTES_MAX,
};
use crate::output::StoredEntry;
use crate::snapshot::Manifest;
use raft::eraftpb::{self, MessageType};
use wattle_formats::change::ChangeBatch;
use wattle_formats::codec::{self, CodecError};
use wattle_formats::hash::Hash;
use wattle_formats::keys::Signature;
use wattle_formats::log::cosignature::Cosignature;
use wattle_formats::nodes::{MemberChange, NodeStanding};
use wattle_formats::registration::NodeId;

/// The prefix of an introduction that announces an edition.
const EDITION_DOMAIN: &[u8] = b"wattle/edition/v0\n";
/// The encoded variant tag of [`PeerMessage::Forward`].
const FORWARD: u32 = 1;

/// One message between two nodes. Variants are only ever appended.
#[derive(Debug, Clone, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub enum PeerMessage {
    /// A Raft message.
    Raft(RaftMessage),
    /// Pending events, forwarded to the leader.
    Forward {
        /// Body and signature of each.
        events: Vec<Vec<u8>>,
    },
    /// The sender's signatures over a checkpoint that it has computed itself.
    Cosignature(SignedCheckpoint),
    /// The leader's receipts for events that the receiver forwarded to it.
    Receipts {
        /// Body and signature of each.
        receipts: Vec<Vec<u8>>,
    },
    /// A catch-up target, sent when the leader has compacted entries that the receiver needs.
    Manifest(Manifest),
    /// A request for leaves during catch-up.
    LeavesWanted {
        /// Index of the first.
        first: u64,
        /// The size of the tree against which the leaves must be proved.
        size: u64,
    },
    /// The response to a request for leaves.
    Leaves(Piece),
    /// The first message on each connection from a node not in the genesis, proving its
    /// registration. Peers that know the node ignore the proof. The variant also carries
    /// announcements, such as the sender's [edition](PeerMessage::edition).
    Introduction {
        /// The signed registration.
        registration: Vec<u8>,
    },
}

/// A range of leaves with its consistency proof.
#[derive(Debug, Clone, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub struct Piece {
    /// Index of the first leaf.
    pub first: u64,
    /// The leaves' bytes, without a gap.
    pub leaves: Vec<Vec<u8>>,
    /// Size of the tree that they belong to.
    pub size: u64,
    /// An RFC 6962 consistency proof from the tree ending at the last leaf to the tree of `size`.
    pub proof: Vec<Hash>,
}

/// A node's two signatures over one checkpoint; the origin is the park's.
#[derive(Debug, Clone, Copy, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub struct SignedCheckpoint {
    /// Tree size.
    pub size: u64,
    /// Root hash.
    pub root: Hash,
    /// The log key's signature on the checkpoint's text (signed-note type 0x01).
    pub log_signature: Signature,
    /// The cosigner key's signature (signed-note type 0x04).
    pub cosignature: Cosignature,
    /// Whether the sender lacks the receiver's signatures of this size and wants them.
    pub wants_answer: bool,
}

/// A Raft message: the fields of `eraftpb::Message` that replicas of a park use.
#[derive(Debug, Clone, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub struct RaftMessage {
    /// The message type.
    pub kind: RaftKind,
    /// The receiver.
    pub to: NodeId,
    /// The sender, which the guard compares with the connection's.
    pub from: NodeId,
    /// The sender's term, or the one it campaigns for.
    pub term: u64,
    /// In an append, the term of the entry before the first. In a vote request, the term of the
    /// candidate's last entry. In a rejected append's response, the follower's term at the hint.
    pub log_term: u64,
    /// In an append, the index of the entry before the first. In a vote request, the index of the
    /// candidate's last entry. In a response, the last index at which the logs match.
    pub index: u64,
    /// Append: the entries, without gaps.
    pub entries: Vec<StoredEntry>,
    /// The sender's commit index.
    pub commit: u64,
    /// In a response, whether the request was rejected.
    pub reject: bool,
    /// In a rejected append's response, the index that the leader should try next.
    pub reject_hint: u64,
}

/// The kinds of Raft messages that one peer may send to another. Variants are only ever appended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub enum RaftKind {
    /// The leader's entries.
    Append,
    /// The response to an append.
    AppendResponse,
    /// A candidate asks for a vote.
    RequestVote,
    /// The response to a vote request.
    RequestVoteResponse,
    /// A node asks whether it would get a vote.
    RequestPreVote,
    /// The response to a pre-vote request.
    RequestPreVoteResponse,
    /// The leader is alive.
    Heartbeat,
    /// The response to a heartbeat.
    HeartbeatResponse,
}

/// Why a peer's message cannot be decoded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MessageError {
    /// Longer than `PEER_MESSAGE_BYTES_MAX`.
    #[error("the message is {bytes} bytes, above the limit of {PEER_MESSAGE_BYTES_MAX}")]
    TooLarge {
        /// Its length.
        bytes: usize,
    },
    /// The bytes do not decode; the peer runs another version or is faulty.
    #[error("cannot decode the message: {0}")]
    Malformed(#[source] CodecError),
}

impl PeerMessage {
    /// Announces the sender's edition. It is encoded as an introduction because first-release nodes
    /// ignore those from known peers, but raise an alarm for every unknown message type.
    pub fn edition(edition: u32) -> PeerMessage {
        PeerMessage::Introduction {
            registration: [EDITION_DOMAIN, &edition.to_le_bytes()].concat(),
        }
    }

    /// Parses an edition announcement. Returns `None` for any other introduction.
    pub(crate) fn announced_edition(introduction: &[u8]) -> Option<u32> {
        let number = introduction.strip_prefix(EDITION_DOMAIN)?;
        Some(u32::from_le_bytes(number.try_into().ok()?))
    }

    /// The bytes to send.
    pub fn encode(&self) -> Vec<u8> {
        let bytes = codec::encode(self);
        assert!(
            bytes.len() <= PEER_MESSAGE_BYTES_MAX,
            "a message must be one that peers read"
        );
        bytes
    }

    /// The events in a `Forward` message. Other messages are skipped without being decoded.
    pub(crate) fn forwarded_events(bytes: &[u8]) -> Vec<Vec<u8>> {
        let is_forward = bytes.starts_with(&FORWARD.to_le_bytes());
        match is_forward.then(|| PeerMessage::decode(bytes)) {
            Some(Ok(PeerMessage::Forward { events })) => events,
            _ => Vec::new(),
        }
    }

    /// Reads a peer's bytes.
    ///
    /// # Errors
    /// Any [`MessageError`].
    pub fn decode(bytes: &[u8]) -> Result<PeerMessage, MessageError> {
        if bytes.len() > PEER_MESSAGE_BYTES_MAX {
            return Err(MessageError::TooLarge { bytes: bytes.len() });
        }
        codec::decode(bytes).map_err(MessageError::Malformed)
    }
}

impl RaftKind {
    fn from_raft(kind: MessageType) -> Option<RaftKind> {
        match kind {
            MessageType::MsgAppend => Some(RaftKind::Append),
            MessageType::MsgAppendResponse => Some(RaftKind::AppendResponse),
            MessageType::MsgRequestVote => Some(RaftKind::RequestVote),
            MessageType::MsgRequestVoteResponse => Some(RaftKind::RequestVoteResponse),
            MessageType::MsgRequestPreVote => Some(RaftKind::RequestPreVote),
            MessageType::MsgRequestPreVoteResponse => Some(RaftKind::RequestPreVoteResponse),
            MessageType::MsgHeartbeat => Some(RaftKind::Heartbeat),
            MessageType::MsgHeartbeatResponse => Some(RaftKind::HeartbeatResponse),
            _ => None,
        }
    }

    fn to_raft(self) -> MessageType {
        match self {
            RaftKind::Append => MessageType::MsgAppend,
            RaftKind::AppendResponse => MessageType::MsgAppendResponse,
            RaftKind::RequestVote => MessageType::MsgRequestVote,
            RaftKind::RequestVoteResponse => MessageType::MsgRequestVoteResponse,
            RaftKind::RequestPreVote => MessageType::MsgRequestPreVote,
            RaftKind::RequestPreVoteResponse => MessageType::MsgRequestPreVoteResponse,
            RaftKind::Heartbeat => MessageType::MsgHeartbeat,
            RaftKind::HeartbeatResponse => MessageType::MsgHeartbeatResponse,
        }
    }

    /// Whether only leaders and candidates, which must be voters, send this kind.
    pub(crate) fn is_from_voter(self) -> bool {
        let asks_for_votes = matches!(self, RaftKind::RequestVote | RaftKind::RequestPreVote);
        asks_for_votes || self.is_from_leader()
    }

    /// Whether only a leader sends it.
    pub(crate) fn is_from_leader(self) -> bool {
        matches!(self, RaftKind::Append | RaftKind::Heartbeat)
    }
}

impl RaftMessage {
    /// Converts an outgoing Raft message.
    ///
    /// An append that exceeds the message limits is truncated. The receiver acknowledges what it
    /// got, and Raft resends the rest as if it had been lost.
    ///
    /// # Panics
    /// If the message is of a type that replicas never send, which indicates a bug.
    pub(crate) fn from_raft(message: eraftpb::Message) -> RaftMessage {
        let kind = RaftKind::from_raft(message.get_msg_type())
            .expect("no transfer, read request or proposal to a leader is ever started here");
        let mut bytes = 0;
        let fitting = message
            .get_entries()
            .iter()
            .take(APPEND_ENTRIES_MAX)
            .take_while(|entry| {
                let first = bytes == 0;
                bytes += entry_bytes(entry);
                first || bytes <= APPEND_BYTES_MAX
            });
        RaftMessage {
            kind,
            to: NodeId(message.to),
            from: NodeId(message.from),
            term: message.term,
            log_term: message.log_term,
            index: message.index,
            entries: fitting.map(stored_entry).collect(),
            commit: message.commit,
            reject: message.reject,
            reject_hint: message.reject_hint,
        }
    }

    /// Converts to Raft's type. The message must have passed the guard.
    ///
    /// Vote messages drop `commit`. Raft would otherwise advance its commit index on a candidate's
    /// claim, which is useful only during membership changes.
    pub(crate) fn into_raft(self) -> eraftpb::Message {
        let mut message = eraftpb::Message::default();
        message.set_msg_type(self.kind.to_raft());
        message.to = self.to.0;
        message.from = self.from.0;
        message.term = self.term;
        message.log_term = self.log_term;
        message.index = self.index;
        let entries: Vec<eraftpb::Entry> = self.entries.into_iter().map(raft_entry).collect();
        message.set_entries(entries.into());
        message.commit = match self.kind {
            RaftKind::Append | RaftKind::AppendResponse => self.commit,
            RaftKind::Heartbeat | RaftKind::HeartbeatResponse => self.commit,
            RaftKind::RequestVote
            | RaftKind::RequestVoteResponse
            | RaftKind::RequestPreVote
            | RaftKind::RequestPreVoteResponse => 0,
        };
        message.reject = self.reject;
        message.reject_hint = self.reject_hint;
        message
    }
}

/// Converts a stored entry to Raft's type. A signed membership change goes in `context`. Its `data`
/// can stay empty, because Raft reads that only when the change is proposed locally.
pub(crate) fn raft_entry(stored: StoredEntry) -> eraftpb::Entry {
    let mut entry = eraftpb::Entry {
        index: stored.index,
        term: stored.term,
        ..eraftpb::Entry::default()
    };
    if ChangeBatch::decode(&stored.data).is_ok() {
        entry.set_entry_type(eraftpb::EntryType::EntryConfChange);
        entry.context = stored.data.into();
    } else {
        entry.data = stored.data.into();
    }
    entry
}

/// A stored entry from Raft's.
///
/// # Panics
/// If the entry is of a kind that nothing here proposes.
pub(crate) fn stored_entry(entry: &eraftpb::Entry) -> StoredEntry {
    let data = match entry.get_entry_type() {
        eraftpb::EntryType::EntryNormal => {
            assert!(entry.context.is_empty(), "a batch has no context");
            &entry.data
        }
        eraftpb::EntryType::EntryConfChange => &entry.context,
        eraftpb::EntryType::EntryConfChangeV2 => panic!("nobody proposes several steps at once"),
    };
    StoredEntry {
        index: entry.index,
        term: entry.term,
        data: data.to_vec(),
    }
}

/// An entry's stored size in bytes.
pub(crate) fn entry_bytes(entry: &eraftpb::Entry) -> u64 {
    let data = if entry.context.is_empty() {
        &entry.data
    } else {
        &entry.context
    };
    data.len() as u64 + ENTRY_OVERHEAD_BYTES
}

/// Converts a membership change to Raft's type.
pub(crate) fn conf_change(step: &MemberChange) -> eraftpb::ConfChange {
    let mut change = eraftpb::ConfChange::default();
    change.set_change_type(match step.standing {
        NodeStanding::Learner => eraftpb::ConfChangeType::AddLearnerNode,
        NodeStanding::Voter => eraftpb::ConfChangeType::AddNode,
        NodeStanding::Removed => eraftpb::ConfChangeType::RemoveNode,
    });
    change.node_id = step.node.0;
    change
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_are_extracted_only_from_well_formed_forward_messages() {
        let events = vec![vec![1, 2], vec![3]];
        let forward = PeerMessage::Forward {
            events: events.clone(),
        };
        assert_eq!(PeerMessage::forwarded_events(&forward.encode()), events);
        let receipts = PeerMessage::Receipts { receipts: events };
        assert!(PeerMessage::forwarded_events(&receipts.encode()).is_empty());
        assert!(PeerMessage::forwarded_events(&forward.encode()[..9]).is_empty());
    }

    fn append(entries: Vec<StoredEntry>) -> RaftMessage {
        RaftMessage {
            kind: RaftKind::Append,
            to: NodeId(2),
            from: NodeId(1),
            term: 7,
            log_term: 6,
            index: 41,
            entries,
            commit: 40,
            reject: false,
            reject_hint: 0,
        }
    }

    fn entry(index: u64, bytes: usize) -> StoredEntry {
        StoredEntry {
            index,
            term: 7,
            data: vec![0xab; bytes],
        }
    }

    #[test]
    fn peer_messages_round_trip_through_encoding() {
        let signed = SignedCheckpoint {
            size: 9,
            root: Hash([3; 32]),
            log_signature: Signature([4; 64]),
            cosignature: Cosignature {
                time: 5,
                signature: Signature([6; 64]),
            },
            wants_answer: true,
        };
        for message in [
            PeerMessage::Raft(append(vec![entry(42, 3), entry(43, 0)])),
            PeerMessage::Forward {
                events: vec![vec![1, 2, 3], vec![]],
            },
            PeerMessage::Cosignature(signed),
            PeerMessage::Receipts {
                receipts: vec![vec![4, 5], vec![]],
            },
            PeerMessage::LeavesWanted { first: 3, size: 9 },
            PeerMessage::Leaves(Piece {
                first: 3,
                leaves: vec![vec![4, 5], vec![6]],
                size: 9,
                proof: vec![Hash([7; 32])],
            }),
        ] {
            assert_eq!(PeerMessage::decode(&message.encode()), Ok(message));
        }
    }

    #[test]
    fn raft_message_conversion_round_trips() {
        let message = append(vec![entry(42, 3), entry(43, 0)]);
        assert_eq!(RaftMessage::from_raft(message.clone().into_raft()), message);
    }

    #[test]
    fn vote_request_drops_its_commit_index() {
        let vote = RaftMessage {
            kind: RaftKind::RequestVote,
            ..append(vec![])
        };
        let raft = vote.into_raft();
        assert_eq!((raft.commit, raft.commit_term), (0, 0));
    }

    #[test]
    fn largest_raft_append_message_round_trips() {
        let largest = wattle_formats::limits::BATCH_BYTES_MAX;
        let many: Vec<_> = (0..4_000).map(|at| entry(42 + at, 1)).collect();
        for entries in [vec![entry(42, largest), entry(43, 5)], many] {
            let raft = append(entries).into_raft();
            let message = PeerMessage::Raft(RaftMessage::from_raft(raft));
            assert_eq!(PeerMessage::decode(&message.encode()), Ok(message));
        }
    }

    #[test]
    fn oversized_raft_append_is_truncated_to_its_first_entries() {
        let raft = append((0..4_000).map(|at| entry(42 + at, 1)).collect()).into_raft();
        let message = RaftMessage::from_raft(raft);
        assert_eq!(message.entries.len(), APPEND_ENTRIES_MAX);
        assert_eq!(message.entries[0].index, 42);
        let raft = append(vec![entry(42, 60_000), entry(43, 60_000)]).into_raft();
        assert_eq!(RaftMessage::from_raft(raft).entries.len(), 1);
    }

    #[test]
    fn unknown_truncated_and_oversized_messages_are_rejected() {
        let mut bytes = PeerMessage::Raft(append(vec![entry(42, 3)])).encode();
        for cut in 0..bytes.len() {
            assert!(PeerMessage::decode(&bytes[..cut]).is_err(), "cut at {cut}");
        }
        // The Raft message's tag follows the outer variant's tag, and 8 is the first invalid one.
        bytes[4] = 8;
        assert!(matches!(
            PeerMessage::decode(&bytes),
            Err(MessageError::Malformed(_))
        ));
        let mut forward = PeerMessage::Forward {
            events: vec![vec![7]],
        }
        .encode();
        forward[4..12].copy_from_slice(&u64::MAX.to_le_bytes());
        assert!(matches!(
            PeerMessage::decode(&forward),
            Err(MessageError::Malformed(_))
        ));
        let long = vec![0; PEER_MESSAGE_BYTES_MAX + 1];
        assert!(matches!(
            PeerMessage::decode(&long),
            Err(MessageError::TooLarge { .. })
        ));
    }
}
