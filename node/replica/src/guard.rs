//! Validates peers' messages before they reach Raft.
//!
//! Raft trusts its peers: one message from an authenticated but faulty peer can make it panic,
//! accept entries from a forged sender or exhaust the term numbers. An honest peer's messages
//! pass the guard even if stale, duplicated or reordered, once this node has approached their term.
//! Any other rejection indicates a fault and raises an alarm. A faulty *leader* can still propose
//! invalid batches, which every ledger rejects when applying them. A faulty *voter* can still lie
//! about what it has stored.

mod manifest;

use crate::limits::{NUMBER_MAX, TERM_LEAD_MAX};
use crate::message::{RaftKind, RaftMessage};
use crate::output::StoredEntry;
use wattle_formats::batch::Batch;
use wattle_formats::change::ChangeBatch;
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;

/// The local Raft state that messages are checked against.
pub(crate) struct View<'a> {
    /// This node.
    pub(crate) node: NodeId,
    /// Nodes allowed to send leader and candidate messages.
    pub(crate) voters: &'a [NodeId],
    /// All other members.
    pub(crate) learners: &'a [NodeId],
    /// The present term.
    pub(crate) term: u64,
    /// The current term's leader, if known. It may be this node.
    pub(crate) leader: Option<NodeId>,
    /// The index of the last compacted entry. Earlier entries' terms are unknown.
    pub(crate) start: u64,
    /// The commit index.
    pub(crate) commit: u64,
    /// The last entry's index.
    pub(crate) last_index: u64,
    /// Looks up the term of an entry in the log.
    pub(crate) entry_term: &'a dyn Fn(u64) -> Option<u64>,
}

/// Why a message was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum GuardError {
    #[error("node {0} is not a member of this park")]
    NotAMember(NodeId),
    #[error("node {0} is not a voter of this park")]
    NotAVoter(NodeId),
    #[error("the message claims to be from node {claimed}")]
    ForgedSender { claimed: NodeId },
    #[error("the message is addressed to node {0}")]
    OtherReceiver(NodeId),
    #[error("term {0} is out of range")]
    Term(u64),
    #[error("the term is more than {TERM_LEAD_MAX} ahead of this node's")]
    TermAhead,
    #[error("a Raft index or term is out of range")]
    Number,
    #[error("this message type cannot carry entries or a rejection")]
    OtherKindsField,
    #[error("last log term {log_term} is inconsistent with last index {index} and term {term}")]
    LogTerm {
        log_term: u64,
        index: u64,
        term: u64,
    },
    #[error("found entry {found}, expected {expected}")]
    Gap { expected: u64, found: u64 },
    #[error("entry {index} has out-of-order term {term}")]
    EntryTerm { index: u64, term: u64 },
    #[error("node {leader} is already the leader for term {term}")]
    SecondLeader { term: u64, leader: NodeId },
    #[error("entry {index} conflicts with a committed entry")]
    ContradictsCommitted { index: u64 },
    #[error(
        "the commit index is {commit}, but this node's log ends at {last_index}; if the node's \
         data was restored from a copy, it must rejoin under a new id"
    )]
    CommitBeyondLog { commit: u64, last_index: u64 },
    #[error("invalid catch-up manifest: {0}")]
    Manifest(&'static str),
    #[error("the response refers to entry {index}, but the log ends at {last_index}")]
    AnswerBeyondLog { index: u64, last_index: u64 },
}

impl View<'_> {
    /// Checks that the authenticated sender is another member.
    pub(crate) fn check_sender(&self, from: NodeId) -> Result<(), GuardError> {
        let is_member = self.voters.contains(&from) || self.learners.contains(&from);
        if from == self.node || !is_member {
            return Err(GuardError::NotAMember(from));
        }
        Ok(())
    }

    /// Checks that a message is safe to pass to Raft.
    pub(crate) fn check(&self, from: NodeId, message: &RaftMessage) -> Result<(), GuardError> {
        self.check_sender(from)?;
        if message.from != from {
            return Err(GuardError::ForgedSender {
                claimed: message.from,
            });
        }
        if message.to != self.node {
            return Err(GuardError::OtherReceiver(message.to));
        }
        if message.kind.is_from_voter() && !self.voters.contains(&from) {
            return Err(GuardError::NotAVoter(from));
        }
        self.check_numbers(message)?;
        match message.kind {
            RaftKind::Append => self.check_append(message),
            RaftKind::Heartbeat => self.check_heartbeat(message),
            RaftKind::AppendResponse | RaftKind::HeartbeatResponse => self.check_answer(message),
            RaftKind::RequestVote | RaftKind::RequestPreVote => check_candidate(message),
            RaftKind::RequestVoteResponse | RaftKind::RequestPreVoteResponse => Ok(()),
        }
    }

    fn check_numbers(&self, message: &RaftMessage) -> Result<(), GuardError> {
        let term = message.term;
        self.check_term(term)?;

        let numbers = [
            message.index,
            message.log_term,
            message.commit,
            message.reject_hint,
        ];
        if numbers.into_iter().any(|number| number >= NUMBER_MAX) {
            return Err(GuardError::Number);
        }

        let is_append = message.kind == RaftKind::Append;
        let is_question = is_append
            || matches!(
                message.kind,
                RaftKind::Heartbeat | RaftKind::RequestVote | RaftKind::RequestPreVote
            );
        if (!is_append && !message.entries.is_empty()) || (is_question && message.reject) {
            return Err(GuardError::OtherKindsField);
        }

        if message.log_term > term {
            let log_term = message.log_term;
            let index = message.index;
            return Err(GuardError::LogTerm {
                log_term,
                index,
                term,
            });
        }
        Ok(())
    }

    fn check_term(&self, term: u64) -> Result<(), GuardError> {
        if term == 0 || term >= NUMBER_MAX {
            return Err(GuardError::Term(term));
        }
        if term > self.term.saturating_add(TERM_LEAD_MAX) {
            return Err(GuardError::TermAhead);
        }
        Ok(())
    }

    fn check_append(&self, message: &RaftMessage) -> Result<(), GuardError> {
        check_log_end(message)?;
        let mut previous = message.log_term;
        for (at, entry) in message.entries.iter().enumerate() {
            let expected = message.index + 1 + at as u64;
            if entry.index != expected {
                return Err(GuardError::Gap {
                    expected,
                    found: entry.index,
                });
            }
            if entry.term == 0 || entry.term < previous || entry.term > message.term {
                return Err(GuardError::EntryTerm {
                    index: entry.index,
                    term: entry.term,
                });
            }
            previous = entry.term;
        }

        self.check_leader(message.from, message.term)?;
        if message.term < self.term {
            // Raft replies with the current term and ignores the rest of the message.
            return Ok(());
        }

        // A leader has every entry that was ever committed (Raft, 5.4: leader completeness).
        let before = (message.index, message.log_term);
        let entries = message
            .entries
            .iter()
            .map(|entry| (entry.index, entry.term));
        for (index, term) in std::iter::once(before).chain(entries) {
            let is_known = index >= self.start && index <= self.commit;
            if is_known && (self.entry_term)(index) != Some(term) {
                return Err(GuardError::ContradictsCommitted { index });
            }
        }
        Ok(())
    }

    fn check_heartbeat(&self, message: &RaftMessage) -> Result<(), GuardError> {
        self.check_leader(message.from, message.term)?;
        // A leader sends what this node has acknowledged in the leader's own term, so the entries
        // are here unless this node lost them or the leader is faulty.
        if message.term >= self.term && message.commit > self.last_index {
            let commit = message.commit;
            let last_index = self.last_index;
            return Err(GuardError::CommitBeyondLog { commit, last_index });
        }
        Ok(())
    }

    fn check_leader(&self, from: NodeId, term: u64) -> Result<(), GuardError> {
        match self.leader {
            Some(leader) if term == self.term && from != leader => Err(GuardError::SecondLeader {
                term: self.term,
                leader,
            }),
            _ => Ok(()),
        }
    }

    fn check_answer(&self, message: &RaftMessage) -> Result<(), GuardError> {
        if self.leader != Some(self.node) || message.term != self.term {
            // Raft uses only the term of such a response.
            return Ok(());
        }
        // A response in this term can refer only to entries that this leader has. Even a rejection
        // hint cannot exceed the index of the rejected append.
        for index in [message.index, message.commit, message.reject_hint] {
            if index > self.last_index {
                let last_index = self.last_index;
                return Err(GuardError::AnswerBeyondLog { index, last_index });
            }
        }
        Ok(())
    }
}

fn check_candidate(message: &RaftMessage) -> Result<(), GuardError> {
    check_log_end(message)?;
    if message.log_term >= message.term {
        let log_term = message.log_term;
        let index = message.index;
        let term = message.term;
        return Err(GuardError::LogTerm {
            log_term,
            index,
            term,
        });
    }
    Ok(())
}

/// Checks that the log term is zero exactly when the index is.
fn check_log_end(message: &RaftMessage) -> Result<(), GuardError> {
    let log_term = message.log_term;
    let index = message.index;
    let term = message.term;
    if (index == 0) != (log_term == 0) {
        return Err(GuardError::LogTerm {
            log_term,
            index,
            term,
        });
    }
    Ok(())
}

/// How far the latest batch time among new entries is ahead of `now`, in milliseconds, if that
/// exceeds `max_ms`. Entries already in the log were checked on arrival.
///
/// An entry whose batch does not decode passes: every ledger refuses it when it is applied.
pub(crate) fn clock_ahead_ms(
    entries: &[StoredEntry],
    is_new: impl Fn(&StoredEntry) -> bool,
    now: Timestamp,
    max_ms: u64,
) -> Option<u64> {
    let ahead = entries
        .iter()
        .filter(|entry| !entry.data.is_empty() && is_new(entry))
        .filter_map(|entry| {
            if ChangeBatch::is_marked(&entry.data) {
                ChangeBatch::decode(&entry.data)
                    .ok()
                    .map(|batch| batch.header)
            } else {
                Batch::split_borrowed(&entry.data)
                    .ok()
                    .map(|(header, _)| header)
            }
        })
        .map(|header| header.body().time.0.saturating_sub(now.0))
        .max()?;
    (ahead > max_ms).then_some(ahead)
}

#[cfg(test)]
mod tests;
