//! Replays a node's own log, up to a checkpoint that the node signed.
//!
//! A node signs a head only after applying every leaf that it covers, so the signatures in the log
//! are not verified again. Every file is checked against the head, and every leaf against the
//! result of replaying the events.

use crate::ledger::{LeavesError, Ledger, SignatureCheck, begins_batch};
use wattle_formats::entry::Entry;
use wattle_formats::genesis::{Genesis, GenesisError};
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_formats::log::checkpoint::{Checkpoint, SignedCheckpointError};
use wattle_formats::log::note::{Note, SignatureType, VerifierKey, VerifierKeyError};
use wattle_formats::log::tiles::{
    BoundError, BoundTiles, TILE_WIDTH, TileBuilder, TileFile, TileKind, TilePath, parse_bundle,
};

/// A checkpoint signed with this node's own log key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OwnHead(Checkpoint);

/// Why a node's own log cannot be replayed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OwnError<E> {
    /// The head is not signed by this key.
    #[error("the checkpoint does not belong to this node")]
    NotOwn(#[source] SignedCheckpointError),
    /// The log's origin is not a valid key name.
    #[error("invalid checkpoint origin: {0}")]
    Name(#[source] VerifierKeyError),
    /// The partial tiles do not match the checkpoint.
    #[error("the partial tiles do not match the checkpoint of {size} entries: {reason}")]
    Open {
        /// The checkpoint's size, in leaves.
        size: u64,
        /// A description of the mismatch.
        reason: String,
    },
    /// A full file is missing, damaged or cannot be read.
    #[error(transparent)]
    File(#[from] BoundError<E>),
    /// Leaf 0 is not this log's genesis.
    #[error("the ledger does not start with the genesis record of {origin}")]
    Genesis {
        /// The head's origin.
        origin: String,
        /// The parse error, if the leaf is an invalid genesis.
        #[source]
        source: Option<GenesisError>,
    },
    /// Replaying the events does not reproduce the leaves.
    #[error("the ledger cannot be replayed under these rules")]
    Leaves(#[source] LeavesError),
    /// The log does not end with a seal.
    #[error("the ledger of {size} entries does not end with a seal")]
    NoSeal {
        /// The checkpoint's size, in leaves.
        size: u64,
    },
    /// The state root differs from the last seal's. Replay reports this as a mismatched leaf:
    /// [`OwnError::Leaves`].
    #[error("state root {computed} does not match {sealed} in the last seal")]
    StateRoot {
        /// The state root after replay.
        computed: Hash,
        /// The state root in the seal.
        sealed: Hash,
    },
}

impl OwnHead {
    /// Verifies that the checkpoint's log signature was made with `key`.
    ///
    /// # Errors
    /// [`OwnError::NotOwn`] and [`OwnError::Name`].
    pub fn check<E>(note: &Note, key: &SigningKey) -> Result<OwnHead, OwnError<E>> {
        let checkpoint = Checkpoint::parse(note.text());
        let checkpoint = checkpoint.map_err(|error| OwnError::NotOwn(error.into()))?;
        let origin = checkpoint.origin();
        let log_key = VerifierKey::new(origin, SignatureType::Ed25519, key.public());
        let log_key = log_key.map_err(OwnError::Name)?;
        let checkpoint = Checkpoint::verify(note, &log_key).map_err(OwnError::NotOwn)?;
        Ok(OwnHead(checkpoint))
    }

    /// Replays the log up to this head, which ends with a seal. `open` holds the partial tiles, and
    /// `read` returns a full tile, or `None` if it is missing.
    ///
    /// # Errors
    /// Any [`OwnError`].
    pub fn replay<E>(
        &self,
        open: &[TileFile],
        read: impl FnMut(&TilePath) -> Result<Option<Vec<u8>>, E>,
    ) -> Result<Ledger, OwnError<E>> {
        let size = self.0.size();
        self.check_open(open)
            .map_err(|reason| OwnError::Open { size, reason })?;
        let mut tiles = BoundTiles::new(size, open.to_vec(), read);
        let mut replay = Replay {
            head: &self.0,
            ledger: None,
            batch: Vec::new(),
        };
        for index in 0..tiles.full_bundles() {
            replay.take(tiles.bundle(index)?.leaves())?;
        }
        replay.take(open_leaves(open, size).into_iter())?;
        replay.finish()
    }

    /// Checks that the partial tiles hash to the checkpoint's root.
    fn check_open(&self, open: &[TileFile]) -> Result<(), String> {
        let builder = TileBuilder::resume(self.0.size(), open);
        let root = builder.map_err(|error| error.to_string())?.root();
        if root == *self.0.root() {
            Ok(())
        } else {
            Err(format!("their root is {root}"))
        }
    }
}

/// The leaves of the partial entry bundle, which `check_open` has verified against their hashes.
fn open_leaves(open: &[TileFile], size: u64) -> Vec<&[u8]> {
    let is_bundle = |file: &&TileFile| file.path.kind() == TileKind::Entries;
    let width = u16::try_from(size % u64::from(TILE_WIDTH)).expect("a remainder is below 256");
    let bundle = open.iter().find(is_bundle);
    let leaves = bundle.and_then(|file| parse_bundle(&file.bytes, width).ok());
    leaves.unwrap_or_default()
}

/// A replay in progress.
struct Replay<'a> {
    head: &'a Checkpoint,
    /// None before the genesis.
    ledger: Option<Ledger>,
    /// The leaves of the current batch, buffered until the next batch starts.
    batch: Vec<Vec<u8>>,
}

impl Replay<'_> {
    fn take<'l, E>(&mut self, leaves: impl Iterator<Item = &'l [u8]>) -> Result<(), OwnError<E>> {
        for leaf in leaves {
            if self.ledger.is_none() {
                self.ledger = Some(found(leaf, self.head)?);
                continue;
            }
            if begins_batch(leaf) {
                self.apply()?;
            }
            self.batch.push(leaf.to_vec());
        }
        Ok(())
    }

    fn apply<E>(&mut self) -> Result<(), OwnError<E>> {
        if let Some(ledger) = self.ledger.as_mut()
            && !self.batch.is_empty()
        {
            let applied = ledger.apply_leaves(&self.batch);
            applied.map_err(OwnError::Leaves)?;
            self.batch.clear();
        }
        Ok(())
    }

    fn finish<E>(mut self) -> Result<Ledger, OwnError<E>> {
        let size = self.head.size();
        let last = self.batch.last().map(|leaf| Entry::decode(leaf));
        if !matches!(last, Some(Ok(Entry::Seal { .. }))) {
            return Err(OwnError::NoSeal { size });
        }
        self.apply()?;
        let mut ledger = self.ledger.ok_or(OwnError::NoSeal { size })?;
        ledger.signatures = SignatureCheck::Verify;
        Ok(ledger)
    }
}

fn found<E>(leaf: &[u8], head: &Checkpoint) -> Result<Ledger, OwnError<E>> {
    let failed = |source| OwnError::Genesis {
        origin: head.origin().to_owned(),
        source,
    };
    let Ok(Entry::Genesis(signed)) = Entry::decode(leaf) else {
        return Err(failed(None));
    };
    let genesis = Genesis::parse(&signed).map_err(|error| failed(Some(error)))?;
    if genesis.origin() != head.origin() {
        return Err(failed(None));
    }
    let signatures = SignatureCheck::AlreadyVerified;
    Ok(Ledger::with_signatures(&genesis, signatures))
}
