//! A leaf of the log.

use crate::codec::{self, CodecError};
use crate::derived::Fact;
use crate::event::SignedEvent;
use crate::hash::Hash;
use crate::nodes::MemberChange;
use crate::recovery::Request;
use crate::registration::{NodeId, ParticipantId};
use bincode::{Decode, Encode};

/// The number with which the encoding of an [`Entry::Event`] starts.
const EVENT_VARIANT: u32 = 2;

/// The content of a leaf, whose bytes are this value's encoding. Variants are only ever appended.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub enum Entry {
    /// Leaf 0: the signed genesis.
    Genesis(Vec<u8>),
    /// The first leaf of a batch.
    Batch {
        /// The signed header.
        header: Vec<u8>,
        /// Events of the batch that were not recorded, in batch order.
        dropped: Vec<Dropped>,
    },
    /// A signed event with its outcome.
    Event {
        /// The author's bytes.
        signed: Vec<u8>,
        /// 0 or a [`crate::rejection::Rejection`]'s number, for each item in order; a single
        /// number where the action is not a list or was refused whole.
        outcome: Vec<u16>,
    },
    /// A fact derived by applying the rules.
    Derived {
        /// The participant concerned, or `None` for the whole park.
        participant: Option<ParticipantId>,
        /// A blinding value that prevents guessing a redacted leaf's content from its hash.
        blind: Hash,
        /// The fact.
        fact: Fact,
    },
    /// The last leaf of a batch that seals.
    Seal {
        /// Root of the state trie with everything before this leaf applied.
        state_root: Hash,
    },
    /// A membership change, the second leaf of its batch.
    Voters {
        /// The change.
        change: MemberChange,
        /// The voters after the change, in ascending order.
        voters: Vec<NodeId>,
        /// The learners after the change, in ascending order.
        learners: Vec<NodeId>,
    },
    /// A restore. It takes the place of a batch header, and a seal follows.
    Recovery(Box<Request>),
}

/// An event of a batch that was not recorded, because it was a duplicate, was out of sequence, or
/// was not signed by an active key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Dropped {
    /// Its index among the batch's events.
    pub place: u16,
    /// SHA-256 of its bytes.
    pub event: Hash,
}

impl Entry {
    /// The leaf's bytes.
    pub fn encode(&self) -> Vec<u8> {
        codec::encode(self)
    }

    /// Appends the same bytes to a buffer.
    pub fn encode_onto(&self, bytes: &mut Vec<u8>) {
        codec::encode_onto(self, bytes);
    }

    /// The bytes of an [`Entry::Event`], without copying its parts first.
    pub fn encode_event(event: &SignedEvent, outcome: &[u16]) -> Vec<u8> {
        let lengths = 2 * size_of::<u64>();
        let size =
            size_of_val(&EVENT_VARIANT) + lengths + event.bytes().len() + size_of_val(outcome);
        let mut bytes = Vec::with_capacity(size);
        codec::encode_onto(&(EVENT_VARIANT, event.bytes(), outcome), &mut bytes);
        bytes
    }

    /// Reads a leaf.
    pub fn decode(bytes: &[u8]) -> Result<Entry, CodecError> {
        codec::decode(bytes)
    }

    /// Whether this is the first of the entries that are applied together.
    pub fn begins_batch(&self) -> bool {
        matches!(self, Entry::Batch { .. } | Entry::Recovery(_))
    }

    /// The entry's kind in snake case, as the API and the verifier print it.
    pub fn kind(&self) -> &'static str {
        match self {
            Entry::Genesis(_) => "genesis",
            Entry::Batch { .. } => "batch",
            Entry::Event { .. } => "event",
            Entry::Derived { fact, .. } => fact.name(),
            Entry::Seal { .. } => "seal",
            Entry::Voters { .. } => "voters",
            Entry::Recovery(_) => "recovery",
        }
    }
}
