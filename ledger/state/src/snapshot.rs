//! Snapshots: a byte stream with all the ledger data needed to apply later batches.
//!
//! A snapshot holds the Merkle tree's right edge and the state's rows, so a ledger can resume from
//! it without the earlier log. It proves nothing by itself: its tree root must be compared with a
//! trusted checkpoint, and its state root with the seal that ends the tree
//! ([`Ledger::root_in_seal`]).
//!
//! ```text
//! "wattle/snapshot/v0\n" ‖ bytes head ‖ rows, each bytes key ‖ bytes value ‖ SHA-256 of all before
//! ```
//!
//! Rows are sorted by table number and then by key, so the encoding is canonical. They are
//! streamed, so memory use beyond the ledger itself is bounded.

mod restore;

pub use restore::{Restoring, SnapshotError};

use crate::ledger::{Ledger, SignatureCheck};
use bincode::{Decode, Encode};
use std::ops::ControlFlow;
use wattle_formats::codec;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::{Hash, RunningHash};
use wattle_formats::log::tree::Tree;

/// The magic prefix of a snapshot.
pub const SNAPSHOT_DOMAIN: &[u8] = b"wattle/snapshot/v0\n";
/// The chunk size for writing and reading.
const CHUNK_BYTES: usize = 64 * 1024;

/// The header that precedes a snapshot's rows.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct SnapshotHead {
    /// Park id.
    pub park: Hash,
    /// The signed genesis.
    pub genesis: Vec<u8>,
    /// The log's tree, as its right edge.
    pub tree: Tree,
    /// Root of that tree.
    pub root: Hash,
    /// Root of the state.
    pub state_root: Hash,
    /// How many rows follow.
    pub rows: u64,
}

/// A ledger's snapshot, to be written.
#[derive(Debug)]
pub struct Snapshot<'a> {
    head: SnapshotHead,
    ledger: &'a Ledger,
}

impl Ledger {
    /// A snapshot of the current state. It borrows the ledger, which cannot change meanwhile.
    pub fn snapshot(&mut self) -> Snapshot<'_> {
        let state_root = self.state_mut().root();
        let rows = self.state().by_number();
        let head = SnapshotHead {
            park: self.genesis().park(),
            genesis: self.genesis().signed().to_vec(),
            tree: self.tree().clone(),
            root: self.root(),
            state_root,
            rows: rows.values().map(|table| table.count()).sum(),
        };
        Snapshot { head, ledger: self }
    }

    /// Hashes and packs the changed rows now, so that the next seal or copy has little left to do.
    pub fn flush_changes(&mut self) {
        self.state_mut().root();
    }

    /// Restores a ledger from a complete snapshot in memory.
    ///
    /// # Errors
    /// [`SnapshotError`].
    pub fn restore(bytes: &[u8], signatures: SignatureCheck) -> Result<Ledger, SnapshotError> {
        let mut restoring = Restoring::new(signatures);
        restoring.push(bytes)?;
        restoring.finish()
    }

    /// Like `restore`, but skips validating the snapshot's genesis if it equals `genesis`.
    ///
    /// # Errors
    /// [`SnapshotError`].
    pub fn restore_of(
        genesis: &Genesis,
        bytes: &[u8],
        signatures: SignatureCheck,
    ) -> Result<Ledger, SnapshotError> {
        let mut restoring = Restoring::of(genesis, signatures);
        restoring.push(bytes)?;
        restoring.finish()
    }

    /// The state root as recorded in the last leaf, provided that leaf is a seal.
    pub fn root_in_seal(&mut self) -> Hash {
        self.state_mut().root_in_seal()
    }
}

impl Snapshot<'_> {
    /// The snapshot's header.
    pub fn head(&self) -> &SnapshotHead {
        &self.head
    }
    /// Streams the snapshot to `sink` in chunks, and returns its trailing SHA-256 checksum.
    ///
    /// # Errors
    /// The first error from `sink`.
    pub fn write<E>(&self, sink: &mut dyn FnMut(&[u8]) -> Result<(), E>) -> Result<Hash, E> {
        let mut writing = SnapshotWriter {
            piece: SNAPSHOT_DOMAIN.to_vec(),
            hash: RunningHash::default(),
            sink,
        };
        writing.field(&codec::encode(&self.head))?;
        for table in self.ledger.state().by_number().values() {
            let mut failed = None;
            let written = table.each(&mut |key, value| match writing.row(key, value) {
                Ok(()) => ControlFlow::Continue(()),
                Err(error) => {
                    failed = Some(error);
                    ControlFlow::Break(())
                }
            });
            if let (ControlFlow::Break(()), Some(error)) = (written, failed) {
                return Err(error);
            }
        }
        writing.flush()?;
        let hash = writing.hash.finish();
        sink(&hash.0)?;
        Ok(hash)
    }

    /// The whole snapshot in memory.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        let take = &mut |piece: &[u8]| {
            bytes.extend_from_slice(piece);
            Ok::<(), std::convert::Infallible>(())
        };
        match self.write(take) {
            Ok(_) => bytes,
            Err(never) => match never {},
        }
    }
}

/// A snapshot that is being written.
struct SnapshotWriter<'a, E> {
    piece: Vec<u8>,
    hash: RunningHash,
    sink: &'a mut dyn FnMut(&[u8]) -> Result<(), E>,
}

impl<E> SnapshotWriter<'_, E> {
    fn field(&mut self, bytes: &[u8]) -> Result<(), E> {
        self.piece.extend((bytes.len() as u64).to_le_bytes());
        self.piece.extend_from_slice(bytes);
        if self.piece.len() < CHUNK_BYTES {
            return Ok(());
        }
        self.flush()
    }

    fn row(&mut self, key: &[u8], value: &[u8]) -> Result<(), E> {
        self.field(key)?;
        self.field(value)
    }

    fn flush(&mut self) -> Result<(), E> {
        self.hash.update(&self.piece);
        (self.sink)(&self.piece)?;
        self.piece.clear();
        Ok(())
    }
}
