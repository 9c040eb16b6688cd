//! Positions in the Raft log and in the park's log.

use wattle_formats::hash::Hash;

/// The place of a Raft entry in the log.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub struct EntryId {
    /// Raft index; 0 before the first entry.
    pub index: u64,
    /// Raft term.
    pub term: u64,
}

/// The last checkpoint a node has signed: it never signs one that contradicts it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, bincode::Encode, bincode::Decode)]
pub struct SignedHead {
    /// Tree size.
    pub size: u64,
    /// Root hash.
    pub root: Hash,
}
