//! Operations that no single office key can authorize (rules.md, section 30).
//!
//! A [`Request`] carries its own signatures, so it can be signed offline and by several people. A
//! restore is a ledger entry of its own, because no quorum exists to order it. Every other
//! operation is submitted in an event.

use crate::codec;
use crate::hash::{Hash, sha256};
use crate::keys::{PublicKey, Signature, SigningKey};
use crate::nodes::NodeRecord;
use crate::registration::Role;
use bincode::{Decode, Encode};
use serde::Serialize;
use wattle_market::interval::Timestamp;

/// Prefix of a request's signed message, and of its file.
pub(crate) const RECOVERY_DOMAIN: &[u8] = b"wattle/recovery/v0\n";

/// An operation and the signatures collected for it.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Request {
    /// The park ID.
    pub park: Hash,
    /// The ID of the last accepted request, or zero. It makes the signatures single-use.
    pub previous: Hash,
    /// What to do.
    pub operation: Operation,
    /// Signatures over [`Request::message`].
    pub approvals: Vec<(PublicKey, Signature)>,
}

/// What a request does. Variants are only ever appended.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize)]
#[serde(tag = "operation", rename_all = "snake_case")]
pub enum Operation {
    /// Adds, replaces or revokes the recovery key.
    SetKey {
        /// The new key, which must also sign. `None` leaves the park without one.
        key: Option<PublicKey>,
    },
    /// Revokes every key of an office and appoints a new one.
    ReplaceOffice {
        /// Registrar or treasurer.
        role: Role,
        /// The new key, which must also sign.
        key: PublicKey,
    },
    /// Continues the ledger on new voters.
    Restore(Restore),
    /// Confirms that the payments and revocations lost in a restore have been re-entered.
    Finish,
}

/// The point from which a ledger continues, and its new voters.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct Restore {
    /// The number of entries kept, which is also the index of the recovery entry.
    pub size: u64,
    /// Their root hash.
    pub root: Hash,
    /// The size of the last checkpoint of the former voters. It tells exporters which to fetch.
    pub sealed: u64,
    /// Every key continues after this sequence number, so none reuses that of a discarded event.
    pub sequence: u64,
    /// The new voters, in ascending ID order. All other nodes are removed.
    pub voters: Vec<NodeRecord>,
}

/// An accepted request.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct Record {
    /// The index of its entry.
    pub entry: u64,
    /// [`Request::id`].
    pub id: Hash,
    /// Park time. For a restore, that of the last batch kept.
    pub time: Timestamp,
    /// What was done.
    #[serde(flatten)]
    pub operation: Operation,
    /// Whether the recovery key authorized it. Otherwise the registrar and treasurer did.
    pub by_recovery_key: bool,
    /// The keys that signed.
    pub signers: Vec<PublicKey>,
}

impl Operation {
    /// The key that the operation registers. The recovery key has the regulator's read-only role,
    /// because released clients cannot parse a key list that contains a new role.
    pub fn new_key(&self) -> Option<(PublicKey, Role)> {
        match self {
            Operation::SetKey { key } => key.map(|key| (key, Role::Regulator)),
            Operation::ReplaceOffice { role, key } => Some((*key, *role)),
            Operation::Restore(_) | Operation::Finish => None,
        }
    }

    /// The details, if this is a restore.
    pub fn restore(&self) -> Option<&Restore> {
        match self {
            Operation::Restore(restore) => Some(restore),
            _ => None,
        }
    }
}

impl Request {
    /// An unsigned request.
    pub fn new(park: Hash, previous: Hash, operation: Operation) -> Request {
        Request {
            park,
            previous,
            operation,
            approvals: Vec::new(),
        }
    }

    /// The bytes that each approver signs.
    pub fn message(&self) -> Vec<u8> {
        let operation = codec::encode(&self.operation);
        [RECOVERY_DOMAIN, &self.park.0, &self.previous.0, &operation].concat()
    }

    /// Identifies the request, regardless of its signers.
    pub fn id(&self) -> Hash {
        sha256(&[&self.message()])
    }

    /// Adds a signature. The result does not depend on the order of signing.
    pub fn approve(&mut self, key: &SigningKey) {
        self.approvals.retain(|(signer, _)| *signer != key.public());
        self.approvals
            .push((key.public(), key.sign(&self.message())));
        self.approvals.sort_by_key(|(signer, _)| *signer);
    }

    /// The keys that claim to have signed.
    pub fn signers(&self) -> Vec<PublicKey> {
        self.approvals.iter().map(|(key, _)| *key).collect()
    }

    /// The request as a file.
    pub fn to_file(&self) -> Vec<u8> {
        [RECOVERY_DOMAIN, &codec::encode(self)].concat()
    }

    /// Parses a file without checking its signatures.
    pub fn from_file(bytes: &[u8]) -> Option<Request> {
        codec::decode(bytes.strip_prefix(RECOVERY_DOMAIN)?).ok()
    }
}
