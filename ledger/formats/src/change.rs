//! A single-node Raft membership change, encoded as a special kind of batch.
//!
//! The registrar sets each node's target status, and the leader gets there one change (step) at a
//! time. A step is signed like a batch, so that one node is accountable for it. It appends three
//! leaves: header, voters and seal.

use crate::batch::{BatchError, SignedHeader};
use crate::codec::{self, CodecError};
use crate::hash::{Hash, sha256};
use crate::keys::SigningKey;
use crate::limits::BATCH_BYTES_MAX;
use crate::nodes::MemberChange;
use crate::registration::NodeId;
use wattle_market::interval::Timestamp;

/// Prefix of the hash over a step. In the header, this hash replaces the events hash.
pub(crate) const CHANGE_DOMAIN: &[u8] = b"wattle/change/v0\n";
/// The first bytes of a step's Raft entry. In an ordinary batch they would be an impossible length.
pub(crate) const CHANGE_MARK: [u8; 8] = [0xff; 8];

/// The hash by which a header commits to its step.
pub fn change_hash(change: &MemberChange) -> Hash {
    sha256(&[CHANGE_DOMAIN, &codec::encode(change)])
}

/// A membership change and the header that commits to it. The signature is checked when the change
/// is applied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangeBatch {
    /// The header.
    pub header: SignedHeader,
    /// The step.
    pub change: MemberChange,
}

impl ChangeBatch {
    /// Signs a step as the leader of `term`.
    pub fn sign(
        park: Hash,
        leader: (NodeId, &SigningKey),
        term: u64,
        time: Timestamp,
        change: MemberChange,
    ) -> ChangeBatch {
        let header = SignedHeader::sign(park, leader, term, time, change_hash(&change));
        ChangeBatch { header, change }
    }

    /// The Raft entry's data.
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = CHANGE_MARK.to_vec();
        bytes.extend(codec::encode(&(self.header.bytes().to_vec(), self.change)));
        bytes
    }

    /// Whether a Raft entry's data says that it is a step.
    pub fn is_marked(bytes: &[u8]) -> bool {
        bytes.starts_with(&CHANGE_MARK)
    }

    /// Reads a Raft entry's data.
    ///
    /// # Errors
    /// Any [`BatchError`].
    pub fn decode(bytes: &[u8]) -> Result<ChangeBatch, BatchError> {
        if bytes.len() > BATCH_BYTES_MAX {
            return Err(BatchError::TooLarge {
                bytes: bytes.len(),
                events: 0,
            });
        }
        let Some(bytes) = bytes.strip_prefix(&CHANGE_MARK) else {
            let reason = "the membership change is missing its prefix".to_owned();
            return Err(BatchError::Malformed(CodecError::Malformed { reason }));
        };
        let (header, change): (Vec<u8>, MemberChange) =
            codec::decode(bytes).map_err(BatchError::Malformed)?;
        let header = SignedHeader::parse(&header).map_err(BatchError::Malformed)?;
        if change_hash(&change) != header.body().events {
            return Err(BatchError::EventsDiffer);
        }
        Ok(ChangeBatch { header, change })
    }
}
