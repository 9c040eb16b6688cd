//! Portable evidence of double-signing: a file that can be verified with the park's keys alone.
//!
//! There are two kinds. *Two events* have the same key and sequence number but different bodies,
//! although a key may sign each number only once. *Two heads* are checkpoints of one log that have
//! the same size and different roots, or of which the larger does not extend the smaller.
//! [`Evidence::judge`] determines what a file proves and against whom. The format is in
//! `docs/reference/formats.md`, section 15.
//!
//! A node that finds evidence records it in the ledger (`wattle_state::convictions`), so that it
//! cannot be lost. Evidence of a broken inclusion promise has its own format: [`crate::receipt`].
//!
//! ```
//! use wattle_formats::evidence::{Evidence, EvidenceError};
//!
//! assert_eq!(Evidence::parse(b"something"), Err(EvidenceError::OtherFile));
//! ```

mod registrations;
mod verdict;

pub use registrations::RegistrationError;
pub use verdict::{Contradiction, Head, Signer, Verdict};

use crate::codec::{self, CodecError};
use crate::event::SignedEvent;
use crate::genesis::{Genesis, GenesisError};
use crate::hash::{Hash, sha256};
use crate::keys::{KeyError, PublicKey};
use crate::limits::{EVIDENCE_BYTES_MAX, EVIDENCE_REGISTRATIONS_MAX};
use crate::log::checkpoint::{Checkpoint, CheckpointError};
use crate::log::note::{Note, NoteError};
use crate::log::policy::Policy;
use crate::log::proof::ProofError;
use crate::rejection::Rejection;
use bincode::{Decode, Encode};

/// The first bytes of every evidence file.
pub const EVIDENCE_MAGIC: &[u8] = b"wattle/evidence/v0\n";

/// The maximum number of hashes in a proof between two heads: a tree of 2^40 leaves has no more
/// levels.
const PATH_MAX: usize = 64;

/// What an evidence file holds. Its parts are read, but nothing of it is checked before
/// [`Evidence::judge`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Evidence {
    genesis: Genesis,
    registrations: Vec<SignedEvent>,
    statement: Statement,
    bytes: Vec<u8>,
}

/// The two conflicting signed statements.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Statement {
    Events(Box<[SignedEvent; 2]>),
    Heads(Box<Heads>),
}

/// Two checkpoints, ordered by size and then by root hash.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Heads {
    notes: [Note; 2],
    checkpoints: [Checkpoint; 2],
    /// The proof from the older size to the newer root. It is empty if the sizes are equal.
    path: Vec<Hash>,
}

/// The file's content after [`EVIDENCE_MAGIC`].
#[derive(Encode, Decode)]
struct File {
    genesis: Vec<u8>,
    registrations: Vec<Vec<u8>>,
    statement: Bytes,
}

/// The encoded form of a statement. Variants are only ever appended.
#[derive(Encode, Decode)]
enum Bytes {
    Events([Vec<u8>; 2]),
    Heads([Vec<u8>; 2], Vec<Hash>),
}

/// Identifies a conflict. Two files with the same subject prove the same conflict, possibly with
/// different signatures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    /// A key that signed a sequence twice.
    Events {
        /// The key.
        key: PublicKey,
        /// The sequence.
        sequence: u64,
    },
    /// Two heads of the log.
    Heads {
        /// Size and root of the smaller.
        first: (u64, Hash),
        /// Size and root of the larger.
        second: (u64, Hash),
    },
}

/// Why evidence is malformed or proves nothing.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum EvidenceError {
    /// The first bytes are not [`EVIDENCE_MAGIC`].
    #[error("not an evidence file: expected the header \"wattle/evidence/v0\"")]
    OtherFile,
    /// It is longer than [`EVIDENCE_BYTES_MAX`].
    #[error("the evidence file is {0} bytes, above the limit of {EVIDENCE_BYTES_MAX}")]
    TooLarge(usize),
    /// The bytes do not decode.
    #[error("cannot decode the evidence: {0}")]
    Malformed(#[from] CodecError),
    /// The embedded genesis is invalid.
    #[error("invalid genesis record in the evidence: {0}")]
    Genesis(#[from] GenesisError),
    /// An embedded event is malformed.
    #[error("invalid signed event in the evidence: {}", .0.sentence())]
    Event(Rejection),
    /// An embedded signed note is malformed.
    #[error("invalid checkpoint in the evidence: {0}")]
    Note(#[from] NoteError),
    /// A note's text is not a checkpoint.
    #[error("invalid checkpoint in the evidence: {0}")]
    Checkpoint(#[from] CheckpointError),
    /// Too many registrations or too long a path.
    #[error("the evidence has too many parts")]
    TooManyParts,
    /// The two statements are not in canonical order.
    #[error("the two signed statements are out of order, so the file has been modified")]
    Order,
    /// A registration is invalid.
    #[error("invalid registration {place} in the evidence: {error}")]
    Registration {
        /// Which one, from 1.
        place: usize,
        /// What is wrong.
        error: RegistrationError,
    },
    /// The two events are not of one key and sequence, or are one event.
    #[error(
        "the two events do not conflict: they have different keys or sequence numbers, or \
         identical content"
    )]
    NoContradiction,
    /// The author's key is not an acceptable public key.
    #[error("invalid event signing key: {0}")]
    Key(#[from] KeyError),
    /// An event's signature is invalid for this park.
    #[error("the signature of event {0} is not valid for this park")]
    EventSignature(Hash),
    /// A checkpoint's origin differs from that of the genesis.
    #[error("a checkpoint belongs to ledger {0:?}, which does not match the genesis record")]
    OtherOrigin(String),
    /// A known key's signature line is invalid.
    #[error("invalid checkpoint signature from {0}")]
    BadLine(String),
    /// One of the heads has no signature from a known key.
    #[error(
        "the checkpoint of size {0} is not signed by any key in the genesis record or trust policy"
    )]
    Unsigned(u64),
    /// One of the heads is of an empty log, which says nothing.
    #[error("an empty checkpoint cannot prove a conflict")]
    EmptyHead,
    /// The proof between the heads does not lead to the newer root.
    #[error("invalid proof between the two checkpoints: {0}")]
    Path(ProofError),
    /// The newer head continues the older one, or both are the same.
    #[error("the two checkpoints do not conflict: the later one extends the earlier one")]
    Agree,
    /// The policy trusts another log.
    #[error("the evidence concerns ledger {0:?}, which is not in the trust policy")]
    OtherPolicy(String),
}

impl Evidence {
    /// Two events of one key and sequence, in either order.
    ///
    /// # Errors
    /// If they are malformed or [`Evidence::judge`] rejects them.
    pub fn two_events(
        genesis: &Genesis,
        registrations: Vec<SignedEvent>,
        one: SignedEvent,
        other: SignedEvent,
    ) -> Result<Evidence, EvidenceError> {
        let events = if one.hash() < other.hash() {
            [one, other]
        } else {
            [other, one]
        };
        let statement = Statement::Events(Box::new(events));
        Evidence::new(genesis, registrations, statement, None)
    }

    /// Two signed heads of one log, in either order. `path` is that of
    /// [`prove_prefix`](crate::log::proof::prove_prefix), from the log with the larger head; it is
    /// empty where both have one size.
    ///
    /// # Errors
    /// If they are malformed or [`Evidence::judge`] rejects them.
    pub fn two_heads(
        genesis: &Genesis,
        registrations: Vec<SignedEvent>,
        one: Note,
        other: Note,
        path: Vec<Hash>,
    ) -> Result<Evidence, EvidenceError> {
        Evidence::of_heads(genesis, registrations, [one, other], path, None)
    }

    /// Like [`Evidence::two_heads`], but also trusts a policy's keys, such as those of voters added
    /// after the genesis. Verifying the file then requires a policy that names them.
    ///
    /// # Errors
    /// If they are malformed or [`Evidence::judge`] rejects them under this policy.
    pub fn two_heads_by(
        policy: &Policy,
        genesis: &Genesis,
        heads: [Note; 2],
        path: Vec<Hash>,
    ) -> Result<Evidence, EvidenceError> {
        Evidence::of_heads(genesis, Vec::new(), heads, path, Some(policy))
    }

    /// The same evidence with other registrations, which name nodes or keys that the genesis does
    /// not hold.
    ///
    /// # Errors
    /// If the result is malformed or [`Evidence::judge`] rejects it.
    pub fn with_registrations(
        self,
        registrations: Vec<SignedEvent>,
        policy: Option<&Policy>,
    ) -> Result<Evidence, EvidenceError> {
        Evidence::new(&self.genesis, registrations, self.statement, policy)
    }

    fn of_heads(
        genesis: &Genesis,
        registrations: Vec<SignedEvent>,
        [one, other]: [Note; 2],
        path: Vec<Hash>,
        policy: Option<&Policy>,
    ) -> Result<Evidence, EvidenceError> {
        let first = Checkpoint::parse(one.text())?;
        let second = Checkpoint::parse(other.text())?;
        let heads = if sort_key(&first) < sort_key(&second) {
            ([one, other], [first, second])
        } else {
            ([other, one], [second, first])
        };
        let heads = Heads {
            notes: heads.0,
            checkpoints: heads.1,
            path,
        };
        let statement = Statement::Heads(Box::new(heads));
        Evidence::new(genesis, registrations, statement, policy)
    }

    fn new(
        genesis: &Genesis,
        registrations: Vec<SignedEvent>,
        statement: Statement,
        policy: Option<&Policy>,
    ) -> Result<Evidence, EvidenceError> {
        let file = File {
            genesis: genesis.signed().to_vec(),
            registrations: registrations
                .iter()
                .map(|event| event.bytes().to_vec())
                .collect(),
            statement: statement.bytes(),
        };
        let bytes = [EVIDENCE_MAGIC, &codec::encode(&file)].concat();
        // Parse and verify the encoded bytes, so that no file is produced that a reader would
        // reject.
        let evidence = Evidence::parse(&bytes)?;
        evidence.judge(policy)?;
        Ok(evidence)
    }

    /// Reads a file. No signature but the genesis' is checked yet.
    ///
    /// # Errors
    /// Any [`EvidenceError`] on the form of the file.
    pub fn parse(bytes: &[u8]) -> Result<Evidence, EvidenceError> {
        let rest = bytes
            .strip_prefix(EVIDENCE_MAGIC)
            .ok_or(EvidenceError::OtherFile)?;
        if bytes.len() > EVIDENCE_BYTES_MAX {
            return Err(EvidenceError::TooLarge(bytes.len()));
        }
        let file: File = codec::decode_within::<File, EVIDENCE_BYTES_MAX>(rest)?;
        if file.registrations.len() > EVIDENCE_REGISTRATIONS_MAX {
            return Err(EvidenceError::TooManyParts);
        }
        let registrations = file.registrations.iter();
        let registrations = registrations.map(|bytes| parse_event(bytes));
        Ok(Evidence {
            genesis: Genesis::parse(&file.genesis)?,
            registrations: registrations.collect::<Result<_, _>>()?,
            statement: Statement::parse(file.statement)?,
            bytes: bytes.to_vec(),
        })
    }

    /// The file's bytes.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// The evidence id: SHA-256 of its bytes.
    pub fn id(&self) -> Hash {
        sha256(&[&self.bytes])
    }

    /// The park that it is about.
    pub fn genesis(&self) -> &Genesis {
        &self.genesis
    }

    /// What it is about.
    pub fn subject(&self) -> Subject {
        match &self.statement {
            Statement::Events(events) => Subject::Events {
                key: events[0].body().author,
                sequence: events[0].body().sequence,
            },
            Statement::Heads(heads) => {
                let [first, second] = &heads.checkpoints;
                Subject::Heads {
                    first: (first.size(), *first.root()),
                    second: (second.size(), *second.root()),
                }
            }
        }
    }

    /// The number of signature lines on its heads, or 0 for events. Of two files with the same
    /// subject, the one with more lines is the stronger evidence.
    pub fn lines(&self) -> usize {
        match &self.statement {
            Statement::Events(_) => 0,
            Statement::Heads(heads) => {
                let lines = heads.notes.iter().map(|note| note.signatures().len());
                lines.sum()
            }
        }
    }
}

impl Statement {
    fn parse(bytes: Bytes) -> Result<Statement, EvidenceError> {
        match bytes {
            Bytes::Events([first, second]) => {
                let events = [parse_event(&first)?, parse_event(&second)?];
                if events[0].hash() >= events[1].hash() {
                    return Err(EvidenceError::Order);
                }
                Ok(Statement::Events(Box::new(events)))
            }
            Bytes::Heads([first, second], path) => {
                if path.len() > PATH_MAX {
                    return Err(EvidenceError::TooManyParts);
                }
                let notes = [Note::parse(&first)?, Note::parse(&second)?];
                let checkpoints = [
                    Checkpoint::parse(notes[0].text())?,
                    Checkpoint::parse(notes[1].text())?,
                ];
                if sort_key(&checkpoints[0]) > sort_key(&checkpoints[1]) {
                    return Err(EvidenceError::Order);
                }
                Ok(Statement::Heads(Box::new(Heads {
                    notes,
                    checkpoints,
                    path,
                })))
            }
        }
    }

    fn bytes(&self) -> Bytes {
        match self {
            Statement::Events(events) => {
                Bytes::Events([events[0].bytes().to_vec(), events[1].bytes().to_vec()])
            }
            Statement::Heads(heads) => {
                let note = |at: usize| heads.notes[at].to_string().into_bytes();
                Bytes::Heads([note(0), note(1)], heads.path.clone())
            }
        }
    }
}

fn sort_key(checkpoint: &Checkpoint) -> (u64, Hash) {
    (checkpoint.size(), *checkpoint.root())
}

fn parse_event(bytes: &[u8]) -> Result<SignedEvent, EvidenceError> {
    SignedEvent::parse(bytes).map_err(EvidenceError::Event)
}
