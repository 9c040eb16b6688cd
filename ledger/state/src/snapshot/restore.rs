//! Restores a ledger from a snapshot, chunk by chunk.

use super::{CHUNK_BYTES, SNAPSHOT_DOMAIN, SnapshotHead};
use crate::State;
use crate::ledger::{Ledger, SignatureCheck};
use crate::rows::RowError;
use wattle_formats::codec;
use wattle_formats::genesis::{Genesis, GenesisError};
use wattle_formats::hash::{Hash, RunningHash};
use wattle_formats::limits::{DECODE_BYTES_MAX, SNAPSHOT_BYTES_MAX};

/// Why a snapshot cannot be restored.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotError {
    /// The magic prefix is wrong.
    #[error("unrecognized snapshot format")]
    NoSnapshot,
    /// The snapshot is truncated.
    #[error("the snapshot is truncated")]
    Short,
    /// There are bytes after the checksum.
    #[error("the snapshot has trailing bytes")]
    Trailing,
    /// The snapshot or one of its fields exceeds the size limit.
    #[error("the snapshot exceeds the size limit")]
    TooLong,
    /// Its header is malformed.
    #[error("the snapshot header is malformed")]
    Head,
    /// Its genesis cannot be used.
    #[error("invalid genesis record in the snapshot: {0}")]
    Genesis(#[from] GenesisError),
    /// Its park ID does not match its genesis.
    #[error("the snapshot's park ID does not match its genesis record")]
    OtherPark,
    /// Its right edge does not hash to the root it names.
    #[error("the snapshot's Merkle tree does not match its recorded root")]
    Root,
    /// A row is invalid or missing.
    #[error("cannot load the snapshot: {0}")]
    Row(#[from] RowError),
    /// Its rows do not hash to the state root it names.
    #[error("the snapshot's rows do not match its recorded state root")]
    StateRoot,
    /// Its clock's leaf count differs from its tree's size.
    #[error("the snapshot's entry count does not match its Merkle tree")]
    Leaves,
    /// Its trailing checksum does not match.
    #[error("the snapshot's checksum does not match; copy the file again")]
    Digest,
}

/// The part of the snapshot being parsed.
#[derive(Debug)]
enum RestoreStage {
    /// The header is incomplete.
    Head,
    /// The header is parsed, and `left` rows remain.
    Rows { left: u64 },
}

/// An incremental restore. It accepts the output of [`Snapshot::write`](super::Snapshot::write) in
/// chunks of any length.
#[derive(Debug)]
pub struct Restoring {
    signatures: SignatureCheck,
    /// The expected genesis, if known.
    expected: Option<Genesis>,
    stage: RestoreStage,
    /// Unparsed bytes: at most one incomplete row or header, plus the latest chunk.
    waiting: Vec<u8>,
    hash: RunningHash,
    bytes: u64,
    head: Option<SnapshotHead>,
    /// Set once the header is parsed.
    begun: Option<(Genesis, State)>,
}

impl Restoring {
    /// Starts a restore. `signatures` sets how the restored ledger checks signatures.
    pub fn new(signatures: SignatureCheck) -> Restoring {
        Restoring {
            signatures,
            expected: None,
            stage: RestoreStage::Head,
            waiting: Vec::new(),
            hash: RunningHash::default(),
            bytes: 0,
            head: None,
            begun: None,
        }
    }

    /// Like [`Restoring::new`], but skips validating a genesis equal to `genesis`. Validating it,
    /// especially its keys, takes longer than restoring a small snapshot.
    pub fn of(genesis: &Genesis, signatures: SignatureCheck) -> Restoring {
        Restoring {
            expected: Some(genesis.clone()),
            ..Restoring::new(signatures)
        }
    }

    /// The root of the rows loaded so far, or `None` before the header is parsed.
    pub fn root(&mut self) -> Option<Hash> {
        self.begun.as_mut().map(|(_, state)| state.root())
    }

    /// Consumes the next chunk of the snapshot.
    ///
    /// # Errors
    /// [`SnapshotError`], after which nothing more can be read.
    pub fn push(&mut self, bytes: &[u8]) -> Result<(), SnapshotError> {
        // Chunking keeps the buffer small, however large the input is.
        bytes
            .chunks(CHUNK_BYTES)
            .try_for_each(|piece| self.take(piece))
    }

    fn take(&mut self, piece: &[u8]) -> Result<(), SnapshotError> {
        self.bytes = self.bytes.saturating_add(piece.len() as u64);
        if self.bytes > SNAPSHOT_BYTES_MAX {
            return Err(SnapshotError::TooLong);
        }
        self.waiting.extend_from_slice(piece);
        if matches!(self.stage, RestoreStage::Head) {
            self.read_head()?;
        }
        if let RestoreStage::Rows { left } = self.stage {
            self.read_rows(left)?;
        }
        Ok(())
    }

    /// Adds the first `length` buffered bytes to the checksum and discards them.
    fn drop_read(&mut self, length: usize) {
        self.hash.update(&self.waiting[..length]);
        self.waiting.drain(..length);
    }

    fn read_head(&mut self) -> Result<(), SnapshotError> {
        let known = self.waiting.len().min(SNAPSHOT_DOMAIN.len());
        if self.waiting[..known] != SNAPSHOT_DOMAIN[..known] {
            return Err(SnapshotError::NoSnapshot);
        }
        let after = &self.waiting[known..];
        let Some((bytes, length)) = field(after)? else {
            return Ok(());
        };
        let head: SnapshotHead = codec::decode(bytes).map_err(|_| SnapshotError::Head)?;
        if codec::encode(&head) != bytes {
            return Err(SnapshotError::Head);
        }
        let expected = self.expected.take();
        let genesis = match expected.filter(|known| known.signed() == head.genesis) {
            Some(known) => known,
            None => Genesis::parse(&head.genesis)?,
        };
        if genesis.park() != head.park {
            return Err(SnapshotError::OtherPark);
        }
        if head.tree.root() != head.root {
            return Err(SnapshotError::Root);
        }
        self.drop_read(known + length);
        self.stage = RestoreStage::Rows { left: head.rows };
        let state = State::without_rows(&genesis);
        self.begun = Some((genesis, state));
        self.head = Some(head);
        Ok(())
    }

    fn read_rows(&mut self, mut left: u64) -> Result<(), SnapshotError> {
        let Some((_, state)) = &mut self.begun else {
            return Ok(());
        };
        let mut at = 0;
        let mut rows = Vec::new();
        while left > 0 {
            let Some((key, key_length)) = field(&self.waiting[at..])? else {
                break;
            };
            let Some((value, length)) = field(&self.waiting[at + key_length..])? else {
                break;
            };
            rows.push((key, value));
            at += key_length + length;
            left -= 1;
        }
        state.load(rows.into_iter())?;
        self.stage = RestoreStage::Rows { left };
        self.drop_read(at);
        if left == 0 && self.waiting.len() > Hash::default().0.len() {
            return Err(SnapshotError::Trailing);
        }
        Ok(())
    }

    /// Verifies the complete snapshot and returns the restored ledger.
    ///
    /// # Errors
    /// [`SnapshotError`].
    pub fn finish(self) -> Result<Ledger, SnapshotError> {
        let (RestoreStage::Rows { left: 0 }, Some(head), Some((genesis, mut state))) =
            (self.stage, self.head, self.begun)
        else {
            return Err(SnapshotError::Short);
        };
        let digest: [u8; 32] = self.waiting.try_into().map_err(|_| SnapshotError::Short)?;
        if self.hash.finish() != Hash(digest) {
            return Err(SnapshotError::Digest);
        }
        state.complete()?;
        if state.root() != head.state_root {
            return Err(SnapshotError::StateRoot);
        }
        if state.clock().leaves != head.tree.size() {
            return Err(SnapshotError::Leaves);
        }
        Ok(Ledger::from_parts(
            genesis,
            state,
            head.tree,
            self.signatures,
        ))
    }
}

/// Parses a length-prefixed field. Returns it and the bytes consumed, or `None` if incomplete.
fn field(bytes: &[u8]) -> Result<Option<(&[u8], usize)>, SnapshotError> {
    let Some((length, rest)) = bytes.split_first_chunk::<8>() else {
        return Ok(None);
    };
    let length = usize::try_from(u64::from_le_bytes(*length))
        .ok()
        .filter(|length| *length <= DECODE_BYTES_MAX)
        .ok_or(SnapshotError::TooLong)?;
    Ok(rest.get(..length).map(|field| (field, 8 + length)))
}
